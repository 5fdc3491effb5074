/* SPDX-License-Identifier: MIT */
/* Executes one live run of a study in a child process and reads the outcome from its run.db. */
#include <signal.h>
#include <string.h>
#include <time.h>

#include "live/environment/environment.h"
#include "live/roles/start.h"
#include "metrics/derive.h"
#include "metrics/metrics.h"
#include "store/curves.h"
#include "store/tree.h"
#include "study/outcome.h"
#include "util/spawn.h"

enum { TRIES = 3, EXIT_INVALID = 3 };

/* ---- the child process ---- */

static int run_unblocked(const void *options, struct gn_err *err)
{
	sigprocmask(SIG_SETMASK, GN_SIGSET(0), NULL);
	return gn_live_run(options, err);
}

int gn_study_run_live(const struct gn_live_options *o, void (*poll)(void *context, pid_t child),
		      struct gn_err *err)
{
	struct gn_child_call c = { .spawn = { .name = "a live run",
					      .death_signal = SIGKILL,
					      .stdio = GN_STDIO_ALL_NULL,
					      .keep = GN_FDS(0, 1, 2) },
				   .function = run_unblocked,
				   .context = o,
				   .poll = poll,
				   .poll_context = o->context };
	const int r = gn_call_in_child(&c, err);

	return c.has_died ? gn_wrap(err, r, "the live run failed") : r;
}

/* Retry an invalid run, up to TRIES attempts in all, because the machine may have been busy only briefly. */
static int run_until_valid(const struct gn_live_options *o, struct gn_study_outcome *ret, struct gn_err *err)
{
	int r = EXIT_INVALID;

	for (int i = 0; r == EXIT_INVALID && i < TRIES; i++) {
		gn_tree_remove(o->output);
		ret->started = time(NULL);
		r = gn_study_run_live(o, NULL, err);
	}
	if (r == EXIT_INVALID)
		return gn_wrap(
			err, -EIO,
			"three consecutive attempts at a live run had the fidelity verdict \"invalid\"");
	return r > 0 ? -EIO : r;
}

/* ---- reading the result ---- */

static bool has_metric(const struct gn_study_outcome *o, const char *key)
{
	for (uint32_t i = 0; i < o->n_metrics; i++)
		if (!strcmp(o->metrics[i].key, key))
			return true;
	return false;
}

/* A value that is only a lower bound has another key, and the absence of its own marks it as censored. */
static int add_service_metrics(sqlite3 *db, struct gn_study_outcome *ret, struct gn_err *err)
{
	int r = gn_run_derive_missing(db, err);

	for (int id = 0; !r && id < GN_METRICS; id++) {
		const struct gn_metric *m = &gn_metrics[id];
		struct gn_measurement v = { .value = NAN };
		char key[sizeof(ret->metrics[0].key)];

		if (m->source == GN_FROM_SERVICE && m->uses & GN_FOR_STUDY)
			r = gn_metric_measure(db, id, NULL, &v, err);
		if (m->of_history && *v.unknown)
			v.value = fmax(v.value, 0);
		if (r || isnan(v.value))
			continue;
		if (!has_metric(ret, m->expected_if))
			gn_study_add_metric(ret, m->expected_if, 1);
		snprintf(key, sizeof(key), "%s%s", *v.unknown ? GN_METRIC_AT_LEAST : "", m->key);
		gn_study_add_metric(ret, key, v.value);
	}
	return r;
}

static void convert_curves(const struct gn_curves *stored, uint32_t n_events, struct gn_study_outcome *ret)
{
	GN_CLEANUP(gn_free_p) struct gn_sim_curve *curves = gn_alloc(n_events, sizeof(*curves));

	for (size_t i = 0; i < stored->n; i++) {
		const struct gn_curve *from = &stored->curves[i];

		if (from->event > n_events)
			continue;
		struct gn_sim_curve *to = &curves[from->event - 1];

		to->event = (uint32_t)(from->event - 1);
		to->points = gn_alloc(from->n, sizeof(*to->points));
		for (; to->n < from->n; to->n++)
			to->points[to->n] = (struct gn_sim_point){ (gn_time)from->points[to->n].t,
								   (uint32_t)from->points[to->n].informed };
	}
	gn_study_outcome_set_curves(ret, curves, n_events);
	for (uint32_t i = 0; i < n_events; i++)
		free(curves[i].points);
}

int gn_study_measure_result(const struct gn_topology *t, const char *dir, struct gn_study_outcome *ret,
			    struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_curves_done) struct gn_curves curves = { 0 };
	struct gn_message_totals messages;
	struct gn_totals totals;
	int r = gn_result_open(dir, &db, err);

	if (!r)
		r = gn_totals_read(db, &totals, &messages, err);
	if (!r)
		r = add_service_metrics(db, ret, err);
	if (r)
		return r;
	if (t->gossip.by_programs) /* their traffic is not counted */
		totals.of[GN_METRIC_DATAGRAMS] = totals.of[GN_METRIC_BYTES] = NAN;
	gn_study_add_totals(ret, &totals, &messages);
	gn_run_meta(db, "ended_by", ret->ended_by, sizeof(ret->ended_by));
	r = gn_curves_load_learned(db, &curves, err);
	if (r && r != -ENODATA) /* ENODATA: no event reached any node */
		return r;
	convert_curves(&curves, t->n_events, ret);
	return 0;
}

/* ---- the run ---- */

int gn_study_emulate(const struct gn_topology *t, const char *kernel, const char *shaper, const char *files,
		     struct gn_study_outcome *ret, struct gn_err *err)
{
	const struct gn_live_options o = { .topology = t,
					   .output = files,
					   .kernel = kernel,
					   .shaper = shaper,
					   .wanted = { .quiet = true, .no_report = true } };
	gn_time start = gn_now();

	gn_study_outcome_begin(ret, t);
	int r = gn_live_check_trust(t, err);

	/* All runs of the study inherit the images, even if a name refers to another image later. */
	if (!r)
		r = gn_environment_load_images(t, kernel, err);
	if (!r)
		r = run_until_valid(&o, ret, err);
	if (!r)
		r = gn_study_measure_result(t, files, ret, err);
	if (!r) /* a failed run keeps its logs until the study is resumed */
		gn_tree_remove(files);
	ret->wall = gn_now() - start;
	return r;
}
