/* SPDX-License-Identifier: MIT */
/* Creates run.db at the start of a live run, and completes it at the end. */
#include <math.h>
#include <string.h>
#include <sys/utsname.h>

#include "live/containers.h"
#include "live/emulation.h"
#include "live/node/program/mounts.h"
#include "util/version.h"

const char *const gn_failure_names[GN_FAILURES] = { "",	     "schedule", "support", "error",
						    "crash", "disk",	 "machine" };

static int write_build_times(struct emulation *e, struct gn_err *err)
{
	const struct {
		const char *key;
		gn_dur took;
	} rows[] = {
		{ "wired_ns", e->wired - e->began },
		{ "ready_ns", e->ready - e->began },
		{ "build_namespaces_ns", gn_network_phase_time(e->net, GN_BUILD_NAMESPACES) },
		{ "build_links_ns", gn_network_phase_time(e->net, GN_BUILD_LINKS) },
		{ "build_settings_ns", gn_network_phase_time(e->net, GN_BUILD_SETTINGS) },
		{ "build_filters_ns", gn_network_phase_time(e->net, GN_BUILD_FILTERS) },
		{ "build_processes_ns", e->ready - e->wired },
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(rows); i++)
		if (!e->t->placement ||
		    strncmp(rows[i].key, "build_", strlen("build_"))) /* the agents' phases overlap */
			r = gn_store_meta_int(e->store, rows[i].key, (int64_t)rows[i].took, err);
	return r;
}

static int write_first_meta(struct emulation *e, struct gn_err *err)
{
	struct utsname u;
	struct tm tm;
	time_t now = time(NULL);
	char when[32];

	uname(&u);
	strftime(when, sizeof(when), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &tm));
	const char *const rows[][2] = {
		{ "backend", "live" },
		{ "kernel", u.release },
		{ "where", e->o->environment.is_guest ? "guest" : "host" },
		{ "shaper", gn_shaper_kind_name(e->o->environment.shaper) },
		{ "shaper_reason", e->o->environment.reason },
		{ "version", GN_VERSION },
		{ "build", gn_exact_version },
		{ "started_utc", when },
		/* Overwritten at the end, so this value remains only if the main process is killed. */
		{ "ended_by", "killed" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++) {
		int r = gn_store_meta(e->store, rows[i][0], rows[i][1], err);

		if (r < 0)
			return r;
	}
	int r = write_build_times(e, err);

	return r < 0 ? r : gn_store_commit(e->store, err);
}

int gn_emulation_open_result(struct emulation *e, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", e->o->dir);
	const struct gn_store_options so = { .path = path,
					     .own_page_cache = !e->o->environment.shares_page_cache,
					     .cancel = &e->store_cancel };

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = gn_store_create(&so, e->t, &e->store, err);

	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
	if (r == 0)
		r = gn_containers_record(e->t, e->store, err);
	if (r == 0)
		r = write_first_meta(e, err);
	if (r == 0 && e->o->on_database)
		e->o->on_database(e->o->context);
	return r;
}

static int write_losses(struct emulation *e, struct gn_err *err)
{
	double sent, missing = gn_collector_missing(&e->collector, &sent);

	if (!e->losses.directions) /* the run failed before the counters were read */
		return 0;
	if (!e->settled || e->collector.nodes_drop)
		missing = NAN;
	e->losses.fields_set = e->collector.fields_set;
	gn_losses_compare(&e->losses, e->collector.delays.changed, &e->measures);
	gn_losses_explain(&e->losses, sent, missing, &e->measures);
	return gn_losses_write(&e->losses, e->store, err);
}

/* Drain the records that remain in the nodes' rings. */
static int drain(struct emulation *e, struct gn_err *err)
{
	int r;

	while ((r = gn_collector_drain(&e->collector, GN_NEVER, err)) > 0) {
		r = gn_store_drain(e->store, err);
		if (r < 0)
			break;
	}
	return r;
}

static int end_capture(struct emulation *e, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *incomplete = NULL;
	int r = gn_live_capture_end(e->capture, &e->cancel, e->store, &incomplete, err);

	if (incomplete)
		e->o->on_error(e->o->context, incomplete);
	return r;
}

static bool member_runs(const void *context, uint32_t member)
{
	const struct emulation *e = context;
	const uint32_t node = gn_node_of(e->t, member);
	gn_time since;
	const struct gn_active_faults *f = gn_live_faults_in_force(e->faults, &since);

	return !e->collector.lifetimes[member].gone && !gn_active_fault_at(f, GN_FAULT_PAUSE, node) &&
	       !gn_active_fault_at(f, GN_FAULT_STOPPED, node);
}

static enum gn_holding member_holding(const void *context, uint32_t event, uint32_t member)
{
	const struct emulation *e = context;
	const enum gn_holding h = gn_collector_holding(&e->collector, event, member);

	return h == GN_MAY_HOLD && !gn_program_may_have_stored(e->t, gn_node_of(e->t, member), e->o->dir)
		       ? GN_LACKS
		       : h;
}

static int judge_members(struct emulation *e, struct gn_err *err)
{
	struct gn_final_state s = { .topology = e->t,
				    .end = e->ended - e->start,
				    .lost_records = e->measures.of[GN_MEASURE_RECORDS_LOST].value > 0 ||
						    e->failure == GN_FAILURE_MACHINE,
				    .context = e,
				    .runs = member_runs,
				    .holding = member_holding };
	struct gn_judgment judgments[GN_EVENTUALS];
	struct gn_beliefs *beliefs = NULL;
	int r = 0;

	if (e->collector.beliefs && gn_checks_eventually(e->t, GN_EVENTUALLY_AGREED))
		r = gn_belief_log_replay(e->collector.beliefs, s.end, &beliefs, err);
	s.faults = gn_live_faults_in_force(e->faults, &s.last_fault);
	s.beliefs = beliefs;
	if (r == 0)
		r = gn_judge_members(&s, e->store, judgments, err);
	gn_beliefs_free(beliefs);
	return r;
}

static int write_failures(struct emulation *e, struct gn_err *err)
{
	const char *const rows[][2] = { { "failure", gn_failure_names[e->failure] },
					{ "failure_reason", e->failure_reason.text },
					{ "restarted_crash", e->collector.restarted_crash.text } };
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(rows); i++)
		if (*rows[i][1])
			r = gn_store_meta(e->store, rows[i][0], rows[i][1], err);
	return r;
}

int gn_emulation_close_result(struct emulation *e, struct gn_outcome *outcome, struct gn_err *err)
{
	static const char *const names[] = {
		[GN_ENDED_DURATION] = "duration", [GN_ENDED_INFORMED] = "informed",
		[GN_ENDED_DONE] = "done",	  [GN_ENDED_INTERRUPT] = "interrupt",
		[GN_ENDED_FAILURE] = "failure",
	};
	int r = drain(e, err);

	if (r == 0)
		r = end_capture(e, err);
	if (r == 0)
		r = gn_live_faults_end(e->faults, err);
	if (r == 0 && e->collector.beliefs)
		r = gn_belief_log_write(e->collector.beliefs, err);
	if (r == 0)
		r = gn_collector_write_stats(&e->collector, &e->measures, err);
	if (r == 0)
		r = judge_members(e, err);
	if (r == 0)
		r = gn_dependencies_write(e->dependencies, e->store, e->start, err);
	if (r == 0)
		r = write_losses(e, err);
	if (r == 0)
		r = gn_usage_write(e->usage, e->store, err);
	if (r == 0)
		r = gn_fidelity_write(&e->measures, e->store, &outcome->verdict, err);
	if (r == 0)
		r = write_failures(e, err);
	if (r == 0)
		r = gn_store_meta_int(e->store, "ended_ns", (int64_t)(e->ended - e->start), err);
	if (r == 0)
		r = gn_store_meta(e->store, "ended_by", names[outcome->ending], err);
	int closed = gn_store_close(e->store, r == 0 ? err : NULL);

	e->store = NULL;
	return r < 0 ? r : closed;
}
