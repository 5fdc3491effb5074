/* SPDX-License-Identifier: MIT */
#include "replay/replay.h"

#include <string.h>

#include "report/format.h"
#include "store/directory.h"
#include "store/reader.h"
#include "util/log.h"
#include "util/spawn.h"

/* A trace is large, so a run keeps only its digest, and a replay keeps it only after a difference. */
#define TRACE "system-calls.txt"

enum { EXIT_DIFFERS = 3 };

/* A run that was killed, interrupted or stopped has no digest. */
static bool is_complete(sqlite3 *db)
{
	return gn_run_meta_is(db, "system_calls_digest", NULL);
}

/* A replay may well fail, as its original did. Return: 0 if it has a result to compare, -ECHILD if the guest
 * has left none, or another error. */
static int execute(const void *options, struct gn_err *err)
{
	const struct gn_live_options *o = options;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *snapshot = gn_format("%s/" GN_SNAPSHOT_FILE, o->output);
	const int status = gn_live_run(o, err);

	if (status == -EINVAL || gn_result_open(o->output, &db, NULL) ||
	    (!is_complete(db) && access(snapshot, F_OK)))
		return status < 0 ? status : gn_wrap(err, -ECHILD, "the replay is incomplete");
	return 0;
}

int gn_replay_silently(struct gn_live_options o, struct gn_err *err)
{
	struct gn_child_call call = {
		{ .name = "a replay", .death_signal = SIGKILL, .stdio = GN_STDIO_ALL_NULL },
		execute,
		.context = &o
	};

	o.wanted = (struct gn_result_options){ .quiet = true, .no_report = true };
	return gn_call_in_child(&call, err);
}

/* Tell a program that behaves differently each time from one that has changed since the original. */
static int print_cause(const struct gn_live_options *first, FILE *out, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/second", first->output);
	GN_CLEANUP(gn_free_p) char *trace_a = gn_format("%s/" TRACE, first->output);
	GN_CLEANUP(gn_free_p) char *trace_b = gn_format("%s/" TRACE, dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	struct gn_live_options second = *first;

	second.output = dir;
	fflush(out);
	gn_log(GN_LOG_INFO, "replaying once more, to find the cause");
	const int r = gn_replay_silently(second, err) ?: gn_result_open(dir, &db, err);

	if (r)
		return r;
	GN_CLEANUP(gn_free_p)
	char *call = gn_first_different_call(trace_a, trace_b, (gn_time)gn_run_meta_int(db, "zero_ns", 0));

	if (call)
		fprintf(out, "two replays differ from each other too, beginning with this system call:\n%s",
			call);
	else
		fputs("two replays are equal to each other, so an input that gossipnet does not record has changed since the original\n",
		      out);
	return 0;
}

static int print_stopped(const char *dir, const struct gn_replay_options *o, FILE *out, struct gn_err *err)
{
	static const char *const lines[] = {
		"SELECT 'fault in effect: ' || title FROM fault WHERE t_ns <= ?1 AND ifnull(until_ns, ?1) >= ?1",
		"SELECT name || ': ' || group_concat(node || ' ' || ifnull(value, 'unknown'), ', ') FROM"
		" (SELECT n.name AS node, s.name, value, max(s.rowid) FROM state AS s JOIN node AS n ON id = s.node"
		"  WHERE t_ns <= ?1 GROUP BY s.name, id) GROUP BY name",
	};
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_SNAPSHOT_FILE, dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const int r = gn_result_open(dir, &db, err);

	if (r)
		return r;
	if (access(path, R_OK))
		return gn_fail(err, -EIO, "the replay has ended before the time of --at; see %s/log", dir);
	if (o->command)
		return 0;
	fprintf(out, "time: %.6f s\n", (double)o->stop_at / 1e9);
	for (size_t i = 0; i < GN_ARRAY_LEN(lines); i++) {
		GN_EACH_OPTIONAL_ROW (q, db, lines[i], GN_ROW(gn_ns(o->stop_at))) {
			GN_CLEANUP(gn_free_p) char *line = gn_printable(gn_db_string(q, 0), SIZE_MAX);

			fprintf(out, "%s\n", line);
		}
	}
	GN_CLEANUP(gn_fclose_p) FILE *snapshot = fopen(path, "re");

	for (int c; snapshot && (c = getc(snapshot)) != EOF;)
		putc(c, out);
	return 0;
}

static int print_recurrence(const struct gn_run_failure *before, const char *dir, FILE *out,
			    struct gn_err *err)
{
	struct gn_run_failure now;
	const int r = gn_run_failure_read(dir, &now, err) ?: gn_run_failure_recurs(before, dir, err);

	if (r < 0)
		return r;
	if (before->kind == GN_FAILED_NOTHING)
		fputs(now.kind ? "failure: NEW; the original had none\n"
			       : "failure: none, as in the original\n",
		      out);
	else if (r == GN_FAILURE_RECURS)
		fputs("failure: the same failure recurred\n", out);
	else if (r == GN_FAILURE_SIMILAR)
		fputs("failure: POSSIBLY the same; only the status of the crash is known to be equal\n", out);
	else if (r == GN_FAILURE_UNJUDGED)
		fputs("failure: UNKNOWN; the replay could not judge what had failed\n", out);
	else
		fprintf(out, "failure: did NOT recur%s\n",
			now.kind ? ", but the replay has another one" : "");
	const bool is_equal = before->at == now.at && !strcmp(before->text.text, now.text.text);

	if (before->kind)
		fprintf(out, "  %sat %.3f s, %s\n", is_equal ? "" : "original: ", (double)before->at / 1e9,
			before->text.text);
	if (now.kind && !is_equal)
		fprintf(out, "  replay:   at %.3f s, %s\n", (double)now.at / 1e9, now.text.text);
	return 0;
}

/* Print what the options of the replay @o have done to it. */
static void print_effects(const struct gn_live_options *o, FILE *out)
{
	static const char omitted[] =
		"SELECT detail, min(t_ns) / 1e9, iif(count(*) > 1, ' and later', '') FROM action"
		" WHERE what = 'omitted' GROUP BY detail ORDER BY 2";
	const struct gn_omitted_faults *wanted = &o->replay.branch.omitted;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	bool has_omitted = false;
	struct gn_err why;

	if (gn_result_open(o->output, &db, NULL))
		return;
	const int64_t waited = gn_run_meta_int(db, "ended_ns", 0) - (int64_t)o->replay.stop_at;

	GN_EACH_OPTIONAL_ROW (q, db, omitted, GN_NO_ARGS) {
		fprintf(out, "omitted: %s, at %.3f s%s\n", gn_db_string(q, 0), sqlite3_column_double(q, 1),
			gn_db_string(q, 2));
		has_omitted = true;
	}
	if ((wanted->all || wanted->n) && !has_omitted)
		fputs("omitted: nothing, because no such fault was still to begin\n", out);
	if (o->replay.command && waited > 0)
		fprintf(out, "the cluster ran for %s while the command waited\n", GN_DURATION(waited));
	if (o->replay.command && gn_run_meta_is(db, "failure", "error") &&
	    gn_run_meta(db, "failure_reason", why.text, sizeof(why.text)))
		fprintf(out, "it could not go on: %s\n", GN_PRINTABLE(why.text, sizeof(why.text)));
}

static void print_exactness(const struct gn_replay_options *o, gn_time until, const char *row, FILE *out)
{
	if (row)
		fprintf(out, "replay: NOT exact; %s", row);
	else if (until == GN_NEVER)
		fputs("replay: exact; all tables and all system calls equal those of the original\n", out);
	else
		fprintf(out,
			"replay: %s; up to then, the output and the states equal those of the original\n",
			gn_branches(&o->branch) ? "branched" : "stopped");
}

int gn_replay(const struct gn_original *original, const struct gn_run_failure *failure, FILE *out,
	      struct gn_err *err)
{
	struct gn_live_options o = original->run;
	GN_CLEANUP(gn_free_p) char *trace = gn_format("%s/" TRACE, o.output);
	GN_CLEANUP(gn_free_p) char *row = NULL;
	const gn_time until = gn_branches(&o.replay.branch) ? o.replay.branch.at
			      : o.replay.stops		    ? o.replay.stop_at
							    : GN_NEVER;
	int status = EXIT_FAILURE;

	o.trace = TRACE;
	o.replay.command_status = &status;
	int r = execute(&o, err);

	if (r == -ECHILD) {
		fputs("failure: UNKNOWN; the replay did not get to its end\n", out);
		gn_original_print_changes(original, o.output, out);
	}
	r = r ?: gn_first_different_row(original->dir, o.output, until, &row, err);
	if (!r)
		r = o.replay.stops ? print_stopped(o.output, &o.replay, out, err)
				   : print_recurrence(failure, o.output, out, err);
	if (!row)
		unlink(trace);
	if (r)
		return r;
	print_exactness(&o.replay, until, row, out);
	print_effects(&o, out);
	if (!gn_original_print_changes(original, o.output, out) && row && !o.replay.command)
		r = print_cause(&o, out, err);
	if (!o.wanted.quiet && !o.replay.stops)
		fprintf(out, "result: %s\n", o.output);
	return r ?: o.replay.command ? status : row ? EXIT_DIFFERS : 0;
}
