/* SPDX-License-Identifier: MIT */
/* A live run of a study, and what it left. */
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>

#include "run/start.h"
#include "store/curves.h"
#include "store/reader.h"
#include "store/tree.h"
#include "study/outcome.h"

enum { TRIES = 3, EXIT_INVALID = 3 };

/* ---- the process ---- */

/* What a run's process says at its end, in memory that it shares with us. */
struct answer {
	int status; /* as gn_live_run() returns it */
	struct gn_err why;
};

/* It dies with us, and all that belongs to the run with it. It holds nothing that is the study's. */
static void carry_out(const struct gn_topology *t, const char *folder, pid_t parent, struct answer *ret)
{
	const struct gn_live_options o = { .topology = t,
					   .output = folder,
					   .wanted = { .quiet = true, .no_report = true } };
	int nothing = open("/dev/null", O_RDWR);
	sigset_t none;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent) /* it died before that */
		_exit(1);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		dup2(nothing, fd);
	close_range(STDERR_FILENO + 1, ~0U, 0);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	ret->status = gn_live_run(&o, &ret->why);
	_exit(0);
}

/* Return: what gn_live_run() does, or -Exxx if its process could not be or died. */
static int run_process(const struct gn_topology *t, const char *folder, struct answer *shared,
		       struct gn_err *err)
{
	const pid_t parent = getpid();
	pid_t child = fork();
	int status;

	if (child < 0)
		return gn_fail(err, -errno, "cannot start a live run: %m");
	if (!child)
		carry_out(t, folder, parent, shared);
	while (waitpid(child, &status, 0) < 0) {
		if (errno != EINTR)
			return gn_fail(err, -errno, "cannot wait for a live run: %m");
	}
	if (WIFSIGNALED(status))
		return gn_fail(err, -EIO, "the live run was ended by signal %d", WTERMSIG(status));
	if (shared->status)
		*err = shared->why;
	return shared->status;
}

/* Up to TRIES times, as a run that is not to be trusted may have had a busy machine. */
static int run_until_valid(const struct gn_topology *t, const char *folder, struct gn_study_outcome *ret,
			   struct gn_err *err)
{
	struct answer *shared =
		mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int r = EXIT_INVALID;

	if (shared == MAP_FAILED)
		return gn_fail(err, -errno, "cannot start a live run: %m");
	for (int i = 0; r == EXIT_INVALID && i < TRIES; i++) {
		gn_tree_remove(folder);
		ret->started = time(NULL);
		r = run_process(t, folder, shared, err);
	}
	munmap(shared, sizeof(*shared));
	if (r == EXIT_INVALID)
		return gn_wrap(err, -EIO, "three times in a row");
	return r > 0 ? -EIO : r;
}

/* ---- its result ---- */

static int take_per_node(sqlite3 *db, const char *counter, const char *name, double members,
			 struct gn_study_outcome *ret, struct gn_err *err)
{
	struct gn_run_counter sent;
	int r = gn_run_counter(db, counter, &sent, err);

	if (!r && members)
		gn_study_add_metric(ret, name, sent.sum / members);
	return r;
}

/* Members that watch each other: a column for each metric, as src/study/simulate.c has them. */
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

static int take_row(sqlite3 *db, const char *sql, struct gn_study_outcome *ret, struct gn_err *err)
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

static int take_curves(const struct gn_curves *stored, uint32_t n_events, struct gn_study_outcome *ret,
		       struct gn_err *err)
{
	struct gn_sim_curve *curves = calloc(GN_MAX(n_events, 1u), sizeof(*curves));
	int r = curves ? 0 : -ENOMEM;

	for (uint32_t i = 0; !r && i < n_events; i++)
		curves[i].event = i;
	for (size_t i = 0; !r && i < stored->n; i++)
		if (stored->curves[i].event <= n_events)
			r = copy_curve(&stored->curves[i], &curves[stored->curves[i].event - 1]);
	r = r ? gn_fail(err, r, "out of memory") : gn_study_take_curves(ret, curves, n_events, err);
	for (uint32_t i = 0; curves && i < n_events; i++)
		free(curves[i].points);
	free(curves);
	return r;
}

static int read_result(const struct gn_topology *t, const char *folder, struct gn_study_outcome *ret,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", folder);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const struct gn_cluster cluster = gn_cluster_of(t);
	struct gn_curves curves = { 0 };
	char verdict[16];
	int r = path ? gn_run_open(path, &db, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (!r && !t->gossip.by_programs)
		r = take_per_node(db, "datagrams_sent", "datagrams_per_node", t->gossip.n_members, ret, err);
	if (!r && !t->gossip.by_programs)
		r = take_per_node(db, "bytes_sent", "bytes_per_node", t->gossip.n_members, ret, err);
	if (!r && !t->gossip.by_programs && gn_keeps_members(t->gossip.protocol, &cluster))
		r = take_row(db, beliefs, ret, err);
	if (!r) /* without members that watch each other there are none */
		r = take_row(db, partitions, ret, err);
	if (r)
		return r;
	gn_run_meta(db, "ended_by", ret->ended_by, sizeof(ret->ended_by));
	gn_study_add_metric(ret, "ended_ns", (double)gn_run_meta_int(db, "ended_ns", 0));
	gn_run_meta(db, "verdict", verdict, sizeof(verdict));
	gn_study_add_metric(ret, "suspect", !strcmp(verdict, "suspect"));
	r = gn_curves_load_learned(db, &curves, err);
	if (!r || r == -ENODATA) /* nobody learnt of anything */
		r = take_curves(&curves, t->n_events, ret, err);
	gn_curves_done(&curves);
	return r;
}

/* ---- the run ---- */

int gn_study_emulate(const struct gn_topology *t, const char *folder, struct gn_study_outcome *ret,
		     struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *files = gn_format("%s/live", folder);
	gn_time start = gn_now();

	gn_study_outcome_begin(ret, t);
	int r = files ? run_until_valid(t, files, ret, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (!r)
		r = read_result(t, files, ret, err);
	if (files)
		gn_tree_remove(files);
	ret->wall = gn_now() - start;
	return r;
}
