/* SPDX-License-Identifier: MIT */
#include "sim/simulated_run.h"

#include <fcntl.h>
#include <inttypes.h>

#include "plugin/isolate.h"
#include "proto/proto.h"
#include "report/grades.h"
#include "sim/sim.h"
#include "store/cache.h"
#include "topo/load/inputs.h"
#include "topo/load/load.h"
#include "topo/load/warnings.h"
#include "util/log.h"
#include "util/signals.h"
#include "util/version.h"

struct simulation {
	const struct gn_topology *topology;
	struct gn_result_dir dir;
	struct gn_store *store; /* NULL until run.db exists */
	struct gn_signals signals;
	struct gn_progress progress;
	struct gn_result_options wanted;
	bool is_latest;
	bool has_warned; /* the run logged a warning, which a cached result would not repeat */
};

/* Mark the result directory as the latest one. Called once the configuration has been accepted. */
static void publish(struct simulation *s)
{
	struct gn_err warning;

	if (!s->is_latest && gn_result_dir_set_latest(&s->dir, &warning) < 0)
		gn_log(GN_LOG_WARNING, "%s", warning.text);
	s->is_latest = true;
}

static int on_progress(void *context, const struct gn_sim_progress *p)
{
	struct simulation *s = context;
	const struct gn_status status = {
		.phase = "simulating",
		.members = p->members,
		.n_events = p->n_events,
		.published = p->published,
		.complete = p->complete,
		.event = p->event,
		.informed = p->informed,
		.elapsed = p->now,
		.duration = s->topology->duration,
		.steps_per_second = p->steps_per_second,
		.left_seconds = p->left_seconds,
	};

	publish(s);
	if (!s->wanted.quiet)
		gn_progress_show(&s->progress, &status, gn_now());
	return gn_signals_read(&s->signals) != GN_SIGNALS_NO_REQUEST;
}

static int write_first_meta(struct gn_store *store, struct gn_err *err)
{
	char when[GN_DATE_TEXT];
	const char *const rows[][2] = {
		{ "backend", "sim" },
		{ "version", GN_VERSION },
		{ "build", gn_exact_version },
		{ "started_utc", gn_format_date(when, time(NULL)) },
		/* Overwritten at the end, so this value remains only if the process is killed. */
		{ "ended_by", "killed" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++)
		gn_store_meta(store, rows[i][0], rows[i][1]);
	return gn_store_commit(store, err);
}

static int open_result(struct simulation *s, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", s->dir.path);
	const struct gn_store_options so = { .path = path };

	int r = gn_store_create(&so, s->topology, &s->store, err);

	return r ? r : write_first_meta(s->store, err);
}

static int open_capture(const struct simulation *s, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_CAPTURE_FILE, s->dir.path);

	if (!s->topology->capture)
		return 0;
	*ret = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	return *ret < 0 ? gn_fail(err, -errno, "cannot create %s/" GN_CAPTURE_FILE ": %m", s->dir.path) : 0;
}

/* Run the simulation into the open database. Return: the exit status, or -Exxx. */
static int simulate(struct simulation *s, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int captured = -1;
	GN_CLEANUP(gn_sim_result_done) struct gn_sim_result result = { 0 };
	int r = open_capture(s, &captured, err);
	const struct gn_sim_options o = { .topology = s->topology,
					  .store = s->store,
					  .capture_fd = GN_MAX(captured, 0),
					  .threads = gn_sim_cpu_count(),
					  .context = s,
					  .on_progress = on_progress };

	if (!r)
		r = gn_sim_run(&o, &result, err);

	if (r != -EINVAL)
		publish(s);
	/* After an error the database may be unusable; keep the first error message. */
	if (r)
		gn_store_meta(s->store, "ended_by", "failure");
	else
		gn_store_meta(s->store, "verdict", "valid");
	int closed = gn_store_close(s->store, r ? NULL : err);

	if (r || closed)
		return r ? r : closed;
	if (result.mtu_drops)
		gn_log(GN_LOG_WARNING,
		       "%" PRIu64
		       " %s dropped for exceeding the MTU of the next link, because switches never "
		       "fragment and routers drop until the sender has learned the path MTU; "
		       "set the same mtu on the sender's link to avoid this",
		       result.mtu_drops, result.mtu_drops == 1 ? "packet was" : "packets were");
	if (result.ending != GN_SIM_STOPPED)
		return 0;
	gn_log(GN_LOG_WARNING, "interrupted; the partial result is kept");
	return 1;
}

/* Return: 0 if all checks passed; 1 after reporting the total; or -Exxx. */
static int report_checks(const struct simulation *s, struct gn_err *err)
{
	GN_CLEANUP(gn_grades_done) struct gn_grades g = { 0 };
	char total[GN_GRADES_TEXT];
	const int r = gn_grades_read_directory(s->dir.path, &g, err);

	if (r || g.passed == g.n)
		return r;
	fflush(stdout);
	gn_log(GN_LOG_ERROR, "%s", gn_grades_total(&g, total));
	gn_fail(err, 0, "%s", total); /* a worker sends this text to the submitter */
	return 1;
}

static int run_in_directory(struct simulation *s, struct gn_err *err)
{
	int r;

	gn_log_set_file(s->dir.log_fd);
	gn_progress_init(&s->progress, stderr);
	r = gn_signals_open(&s->signals, err);
	if (!r)
		r = open_result(s, err);
	if (!r)
		r = simulate(s, err);
	gn_signals_close(&s->signals);
	s->has_warned = lseek(s->dir.log_fd, 0, SEEK_END) > 0;
	if (!s->wanted.quiet)
		gn_progress_end(&s->progress);
	if (s->store)
		gn_result_dir_chown(&s->dir);
	if (r >= 0) {
		int shown = gn_result_show(&s->dir, &s->wanted, err);

		r = shown < 0 ? shown : r;
	}
	if (!r && s->topology->n_checks)
		r = report_checks(s, err);
	gn_log_set_file(-1);
	return r;
}

static int run_unless_cached(struct simulation *s, enum gn_cache_use use, struct gn_err *err)
{
	struct gn_sha256 digest;
	uint64_t limit = 0;
	int r = use == GN_CACHE_NONE ? 0 : gn_cache_limit(&limit, err);

	if (r)
		return r;
	if (!limit || gn_topology_digest(s->topology, &digest))
		return run_in_directory(s, err);
	if (use == GN_CACHE_USE && gn_cache_restore(&digest, s->dir.path, !s->wanted.no_report)) {
		gn_log(GN_LOG_INFO, "this result comes from the cache; --fresh simulates it again");
		gn_result_dir_chown(&s->dir);
		publish(s);
		return gn_result_show(&s->dir, &s->wanted, err);
	}
	r = run_in_directory(s, err);
	if (!r && !s->has_warned)
		gn_cache_store(&digest, s->dir.path);
	return r;
}

/* A plugin may crash the process, so run it under gn_isolate(). Built-in protocols run in this process. */
static int isolate(const struct gn_protocol *protocol, int *ret_status, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *what = NULL;

	if (gn_protocol_find(protocol->name) == protocol)
		return 0;
	what = gn_format("the protocol %s", protocol->name);
	return gn_isolate(what, ret_status, err);
}

int gn_simulated_run(const struct gn_simulated_options *o, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct simulation s = { .topology = t, .signals = GN_SIGNALS_NONE, .wanted = o->wanted };
	int status = 0, r = gn_topology_check_sim(t, err);

	for (size_t i = 0; !r && gn_ignored_key_warning(t, GN_BACKEND_SIM, i); i++)
		gn_log(GN_LOG_WARNING, "%s", gn_ignored_key_warning(t, GN_BACKEND_SIM, i));
	if (!r && t->capture && gn_cluster_of(t).streams)
		gn_log(GN_LOG_WARNING,
		       "the packet capture of a simulation omits the TCP segments of streams; "
		       "use gossipnet run to capture them");
	if (!r && !o->is_isolated)
		r = isolate(t->gossip.protocol, &status, err);
	if (r)
		return r < 0 ? r : status;
	r = gn_result_dir_create(&s.dir, t, o->output, gn_topology_resolved(t), err);
	if (r < 0)
		return r;
	r = run_unless_cached(&s, o->cache, err);
	/* -EINVAL means that the protocol rejected the configuration. Invalid input leaves no result
	 * directory. */
	if (r == -EINVAL || (r < 0 && !s.store))
		gn_result_dir_remove(&s.dir);
	gn_result_dir_done(&s.dir);
	return r;
}
