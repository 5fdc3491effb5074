/* SPDX-License-Identifier: MIT */
/* Executes one live run of a study in a child process and reads the outcome from its run.db. */
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

#include "live/node/container/container.h"
#include "live/start.h"
#include "store/curves.h"
#include "store/service/derive.h"
#include "store/service/metrics.h"
#include "store/tree.h"
#include "study/analysis/metrics.h"
#include "study/outcome.h"
#include "util/spawn.h"

enum { TRIES = 3, EXIT_INVALID = 3 };

/* ---- the child process ---- */

/* The result of the child process, in shared memory. */
struct child_result {
	int status; /* return value of gn_live_run() */
	struct gn_err why;
};

static int run_process(const struct gn_live_options *o, struct child_result *shared, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	const struct gn_spawn_options options = { .name = "a live run",
						  .death_signal = SIGKILL,
						  .stdio = (const int[]){ null, null, null },
						  .keep = GN_FDS(0, 1, 2) };
	const pid_t child = gn_spawn(&options, err);
	sigset_t none;

	if (child < 0)
		return child;
	if (!child) {
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
		shared->status = gn_live_run(o, &shared->why);
		_exit(0);
	}
	const int status = gn_reap(child);

	if (status < 0)
		return gn_fail(err, status, "cannot wait for a live run of the study to finish: %s",
			       strerror(-status));
	if (status)
		return gn_wrap(err, gn_fail_wait_status(status, err), "the live run failed");
	if (shared->status)
		*err = shared->why;
	return shared->status;
}

int gn_study_run_live(const struct gn_live_options *o, struct gn_err *err)
{
	struct child_result *shared =
		mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED)
		return gn_fail(err, -errno, "cannot start a live run: %m");
	const int r = run_process(o, shared, err);

	munmap(shared, sizeof(*shared));
	return r;
}

/* Retry an invalid run, up to TRIES attempts in all, because the machine may have been busy only briefly. */
static int run_until_valid(const struct gn_live_options *o, struct gn_study_outcome *ret, struct gn_err *err)
{
	int r = EXIT_INVALID;

	for (int i = 0; r == EXIT_INVALID && i < TRIES; i++) {
		gn_tree_remove(o->output);
		ret->started = time(NULL);
		r = gn_study_run_live(o, err);
	}
	if (r == EXIT_INVALID)
		return gn_wrap(
			err, -EIO,
			"three consecutive attempts at a live run had the fidelity verdict \"invalid\"");
	return r > 0 ? -EIO : r;
}

/* ---- reading the result ---- */

static int add_per_node_metric(sqlite3 *db, const char *counter, const char *name, double members,
			       struct gn_study_outcome *ret, struct gn_err *err)
{
	struct gn_run_counter sent;
	int r = gn_run_counter(db, counter, &sent, err);

	if (!r && members)
		gn_study_add_metric(ret, name, sent.sum / members);
	return r;
}

/* Failure detection metrics, one per column. They must match those of src/study/simulate.c. */
static const char beliefs[] =
	"SELECT departures, returns,"
	" CASE WHEN suspected = departures THEN suspected_ns END AS suspected_ns,"
	" CASE WHEN first = departures THEN first_ns END AS detected_ns,"
	" CASE WHEN everybody = departures THEN t100_ns END AS all_detected_ns,"
	" CASE WHEN back = returns THEN back_ns END AS back_ns,"
	" (SELECT count(*) FROM false_alarm) AS false_alarms,"
	" (SELECT total(believing) FROM false_alarm) AS false_deaths,"
	" (SELECT total(believing) FROM false_alarm WHERE node NOT IN"
	"   (SELECT node FROM detection WHERE node IS NOT NULL)) AS false_deaths_healthy"
	" FROM (SELECT count(*) AS departures, count(until_ns) AS returns,"
	"   count(suspected_ns) AS suspected, avg(suspected_ns) AS suspected_ns,"
	"   count(first_ns) AS first, avg(first_ns) AS first_ns,"
	"   count(t100_ns) AS everybody, avg(t100_ns) AS t100_ns, count(back_ns) AS back, avg(back_ns) AS back_ns"
	"   FROM detection WHERE what IN ('kill', 'leave'))";

static const char partitions[] =
	"SELECT nullif(count(*), 0) AS partitions, avg(1.0 * changed / beliefs) AS gone_across,"
	" CASE WHEN count(back_ns) = count(*) THEN avg(back_ns) END AS healed_ns"
	" FROM detection WHERE what = 'partition' AND beliefs > 0";

static int add_metrics_of_row(sqlite3 *db, const char *sql, struct gn_study_outcome *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(db, sql, &q, err);

	if (r)
		return r;
	step = sqlite3_step(q);
	for (int i = 0; i < sqlite3_column_count(q) && step == SQLITE_ROW; i++)
		if (sqlite3_column_type(q, i) != SQLITE_NULL)
			gn_study_add_metric(ret, sqlite3_column_name(q, i), sqlite3_column_double(q, i));
	return step == SQLITE_ROW ? 0 : gn_run_end(db, step, err);
}

/* A value that is only a lower bound has another key, and the absence of its own marks it as censored. */
static int add_service_metrics(sqlite3 *db, struct gn_study_outcome *ret, struct gn_err *err)
{
	const char *recorded = "";
	int r = gn_run_derive_missing(db, err);

	for (int i = 0; !r && i < GN_SERVICE_METRICS; i++) {
		const struct gn_service_metric_kind *kind = &gn_service_metric_kinds[i];
		struct gn_service_value v;
		char key[GN_METRIC_KEY];

		r = gn_service_measure(db, i, NULL, &v, err);
		if (r || isnan(v.value))
			continue;
		if (strcmp(recorded, kind->applies))
			gn_study_add_metric(ret, recorded = kind->applies, 1);
		snprintf(key, sizeof(key), "%s%s", *v.unknown ? GN_METRIC_AT_LEAST : "", kind->key);
		gn_study_add_metric(ret, key, v.value);
	}
	return r;
}

static int copy_curve(const struct gn_curve *from, struct gn_sim_curve *ret)
{
	ret->points = calloc(from->n + 1, sizeof(*ret->points));
	if (!ret->points)
		return -ENOMEM;
	for (; ret->n < from->n; ret->n++)
		ret->points[ret->n] = (struct gn_sim_point){
			.t = (gn_time)from->points[ret->n].t,
			.informed = (uint32_t)from->points[ret->n].informed,
		};
	return 0;
}

static int convert_curves(const struct gn_curves *stored, uint32_t n_events, struct gn_study_outcome *ret,
			  struct gn_err *err)
{
	struct gn_sim_curve *curves = calloc(GN_MAX(n_events, 1u), sizeof(*curves));
	int r = curves ? 0 : -ENOMEM;

	for (uint32_t i = 0; !r && i < n_events; i++)
		curves[i].event = i;
	for (size_t i = 0; !r && i < stored->n; i++)
		if (stored->curves[i].event <= n_events)
			r = copy_curve(&stored->curves[i], &curves[stored->curves[i].event - 1]);
	r = r ? gn_fail(err, r, "out of memory") : gn_study_outcome_set_curves(ret, curves, n_events, err);
	for (uint32_t i = 0; curves && i < n_events; i++)
		free(curves[i].points);
	free(curves);
	return r;
}

int gn_study_measure_result(const struct gn_topology *t, const char *dir, struct gn_study_outcome *ret,
			    struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const struct gn_cluster cluster = gn_cluster_of(t);
	struct gn_curves curves = { 0 };
	struct gn_message_totals messages;
	char verdict[16];
	int r = path ? gn_run_open(path, &db, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (!r && !t->gossip.by_programs && !cluster.streams)
		r = add_per_node_metric(db, "datagrams_sent", "datagrams_per_node", t->gossip.n_members, ret,
					err);
	if (!r && !t->gossip.by_programs)
		r = add_per_node_metric(db, "bytes_sent", "bytes_per_node", t->gossip.n_members, ret, err);
	if (!r && !t->gossip.by_programs && gn_tracks_membership(t->gossip.protocol, &cluster))
		r = add_metrics_of_row(db, beliefs, ret, err);
	if (!r) /* only membership protocols record partitions */
		r = add_metrics_of_row(db, partitions, ret, err);
	if (!r)
		r = add_service_metrics(db, ret, err);
	if (!r)
		r = gn_run_messages(db, &messages, err);
	if (r)
		return r;
	gn_study_add_message_metrics(ret, &messages);
	gn_run_meta(db, "ended_by", ret->ended_by, sizeof(ret->ended_by));
	gn_study_add_metric(ret, "ended_ns", (double)gn_run_meta_int(db, "ended_ns", 0));
	gn_run_meta(db, "verdict", verdict, sizeof(verdict));
	gn_study_add_metric(ret, "suspect", !strcmp(verdict, "suspect"));
	r = gn_curves_load_learned(db, &curves, err);
	if (!r || r == -ENODATA) /* ENODATA: no event reached any node */
		r = convert_curves(&curves, t->n_events, ret, err);
	gn_curves_done(&curves);
	return r;
}

/* ---- the run ---- */

int gn_study_emulate(const struct gn_topology *t, const char *kernel, const char *shaper, const char *dir,
		     struct gn_study_outcome *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *files = gn_format("%s/live", dir);
	const struct gn_live_options o = { .topology = t,
					   .output = files,
					   .kernel = kernel,
					   .shaper = shaper,
					   .wanted = { .quiet = true, .no_report = true } };
	gn_time start = gn_now();

	gn_study_outcome_begin(ret, t);
	/* All runs of the study inherit the images, even if a name refers to another image later. */
	int r = files ? gn_containers_load(t, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (!r)
		r = run_until_valid(&o, ret, err);
	if (!r)
		r = gn_study_measure_result(t, files, ret, err);
	if (!r) /* a failed run keeps its logs until the study is resumed */
		gn_tree_remove(files);
	ret->wall = gn_now() - start;
	return r;
}
