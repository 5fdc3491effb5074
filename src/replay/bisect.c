/* SPDX-License-Identifier: MIT */
/* Finds the moment from which a failure is inevitable: every continuation from there has the failure,
 * whatever its seed, and with or without the later faults. */
#include <inttypes.h>

#include "replay/replay.h"
#include "report/format.h"
#include "sim/sim.h"
#include "store/tree.h"
#include "util/log.h"
#include "util/spawn.h"

#define PRECISION (10 * GN_MSEC)

enum {
	PRECISION_SHARE = 50, /* of the time until the failure, if that is coarser */
	EXIT_BROKEN = 100,    /* differs from each enum gn_recurrence */
};

struct bisection {
	const struct gn_original *original;
	const struct gn_run_failure *failure;
	uint32_t runs;
	FILE *out;
	struct gn_branch escape; /* the latest continuation that has avoided the failure */
};

static struct gn_branch branch_of(const struct bisection *b, gn_time at, uint32_t i)
{
	return (struct gn_branch){ .at = at,
				   .has_seed = true,
				   .seed = i + 1,
				   .omitted.all = b->original->topology->n_actions && i % 2 == 0 };
}

/* The exit status of the child is an enum gn_recurrence. Another seed is expected to move a crash. */
static pid_t start_continuation(const struct bisection *b, struct gn_branch branch, struct gn_err *err)
{
	const pid_t pid = gn_spawn(
		&(struct gn_spawn_options){ .name = "a continuation", .death_signal = SIGKILL }, err);
	struct gn_live_options o = b->original->run;

	if (pid)
		return pid;
	o.output = gn_format("%s/continuation-%" PRIu64, o.output, branch.seed);
	o.replay.branch = branch;
	const int r = gn_replay_silently(o, err) ?: gn_run_failure_recurs(b->failure, o.output, err);

	if (r < 0)
		gn_log(GN_LOG_ERROR, "%s: %s", o.output, err->text);
	else
		gn_tree_remove(o.output);
	_exit(r < 0 ? EXIT_BROKEN : r == GN_FAILURE_SIMILAR ? GN_FAILURE_RECURS : r);
}

static void print_options(const struct gn_branch *branch, FILE *out)
{
	fprintf(out, "--seed %" PRIu64 "%s", branch->seed, branch->omitted.all ? " --without all" : "");
}

/* Execute continuations on all cores, until one lacks the failure. Return: whether none does, or -Exxx. */
static int is_inevitable(struct bisection *b, gn_time at, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) pid_t *children = gn_alloc(b->runs, sizeof(*children));
	int status = GN_FAILURE_RECURS;
	uint32_t started = 0, ended = 0, last = 0;

	fflush(b->out);
	while (status == GN_FAILURE_RECURS && ended < b->runs) {
		for (; started < GN_MIN(b->runs, ended + gn_sim_cpu_count()); started++)
			children[started] = start_continuation(b, branch_of(b, at, started), err);
		for (; ended < started; ended++) {
			const int its =
				children[ended] < 0 ? EXIT_BROKEN : gn_exit_status(gn_reap(children[ended]));

			last = status == GN_FAILURE_RECURS ? ended : last;
			status = status == GN_FAILURE_RECURS ? its : status;
		}
	}
	if (status >= EXIT_BROKEN)
		return gn_fail(err, -EIO, "a continuation from %.3f s could not be completed",
			       (double)at / 1e9);
	fprintf(b->out, "from %.3f s: ", (double)at / 1e9);
	if (status == GN_FAILURE_RECURS) {
		fprintf(b->out, "the failure recurs in %u of %u continuations\n", b->runs, b->runs);
		return true;
	}
	b->escape = branch_of(b, at, last);
	print_options(&b->escape, b->out);
	fputs(status == GN_FAILURE_GONE ? " avoids the failure\n" : " leaves the check unjudged\n", b->out);
	return false;
}

static void print_result(const struct bisection *b, gn_time from)
{
	static const char faults[] =
		"SELECT t_ns / 1e9, title FROM fault WHERE t_ns BETWEEN ? AND ? LIMIT 10";

	fprintf(b->out, "inevitable: from %.3f s on, but not yet at %.3f s\n", (double)from / 1e9,
		(double)b->escape.at / 1e9);
	GN_EACH_OPTIONAL_ROW (q, b->original->db, faults, GN_ROW(gn_ns(b->escape.at), gn_ns(from)))
		fprintf(b->out, "  the fault at %.3f s: %s\n", sqlite3_column_double(q, 0),
			GN_PRINTABLE(gn_db_string(q, 1), 200));
	fprintf(b->out, "  to see the run without the failure, replay with --from %" PRIu64 "ms ",
		b->escape.at / GN_MSEC);
	print_options(&b->escape, b->out);
	fputc('\n', b->out);
}

int gn_replay_bisect(const struct gn_original *original, const struct gn_run_failure *failure, uint32_t runs,
		     FILE *out, struct gn_err *err)
{
	struct bisection b = { original, failure, runs, .out = out };
	/* The witness of a check can precede its cause, as the acknowledgment of a lost write does. */
	const gn_time end = failure->kind == GN_FAILED_PROGRAM || failure->kind == GN_FAILED_ASSERTION
				    ? failure->at
				    : failure->end;
	gn_time from = end;
	int r = is_inevitable(&b, 0, err);

	if (r > 0)
		fputs("inevitable: from time zero on; the failure needs neither a fault nor a later coincidence\n",
		      out);
	if (r)
		return GN_MIN(r, 0);
	while (from - b.escape.at > GN_MAX(PRECISION, (end - from) / PRECISION_SHARE)) {
		const gn_time middle = (b.escape.at + from) / 2 / GN_MSEC * GN_MSEC;

		r = is_inevitable(&b, middle, err);
		if (r < 0)
			return r;
		from = r ? middle : from;
	}
	print_result(&b, from);
	return 0;
}
