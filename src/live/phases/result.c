/* SPDX-License-Identifier: MIT */
/* Writes what run.db says about a live run as a whole: its metadata and build times when the file is created,
 * and its losses, judgments, verdict, gaps and failures before the file is closed. */
#include <math.h>
#include <string.h>
#include <sys/utsname.h>

#include "judge/members.h"
#include "live/node/mounts.h"
#include "live/phases/emulation.h"
#include "store/gaps.h"
#include "store/store.h"
#include "util/version.h"

const char *const gn_failure_names[GN_FAILURES] = { "",	     "assertion", "schedule", "support", "error",
						    "crash", "disk",	  "machine",  "memory" };

static void write_build_times(struct emulation *e)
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

	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++)
		if (!e->t->placement ||
		    strncmp(rows[i].key, "build_", strlen("build_"))) /* the agents' phases overlap */
			gn_store_meta_int(e->store, rows[i].key, (int64_t)rows[i].took);
}

static void write_first_meta(struct emulation *e)
{
	struct utsname u;
	char when[GN_DATE_TEXT];

	uname(&u);
	const char *const rows[][2] = {
		{ "backend", "live" },
		{ "kernel", u.release },
		{ "where", e->o->environment.is_guest ? "guest" : "host" },
		{ "shaper", gn_shaper_kind_name(e->o->environment.shaper) },
		{ "shaper_reason", e->o->environment.reason },
		{ "version", GN_VERSION },
		{ "build", gn_exact_version },
		{ "started_utc", gn_format_date(when, time(NULL)) },
		/* Overwritten at the end, so this value remains only if the main process is killed. */
		{ "ended_by", "killed" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++)
		gn_store_meta(e->store, rows[i][0], rows[i][1]);
	if (e->t->gossip.shares_processes)
		gn_store_meta(e->store, "gossip_processes", "shared");
}

int gn_emulation_open_result(struct emulation *e, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", e->o->dir);
	const struct gn_store_options so = { .path = path,
					     .own_page_cache = !e->o->environment.shares_page_cache,
					     .cancel = &e->store_cancel };

	int r = gn_store_create(&so, e->t, &e->store, err);

	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
	if (r < 0)
		return r;
	GN_FEATURES_DO(e->o->features, describe);
	write_first_meta(e);
	write_build_times(e);
	return gn_store_commit(e->store, err);
}

static void write_losses(struct emulation *e)
{
	double sent, missing = gn_collector_missing(&e->collector, &sent);

	if (!e->losses.directions) /* the run failed before the counters were read */
		return;
	if (!e->settled || e->collector.nodes_drop)
		missing = NAN;
	e->losses.fields_set = e->collector.fields_set;
	gn_losses_compare(&e->losses, e->collector.delays.changed, &e->measures);
	gn_losses_explain(&e->losses, sent, missing, &e->measures);
	gn_losses_write(&e->losses, e->store);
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

static int examine_members(struct emulation *e, struct gn_err *err)
{
	struct gn_final_state s = { .topology = e->t,
				    .end = e->ended - e->start,
				    .lost_records = e->measures.of[GN_MEASURE_RECORDS_LOST].value > 0 ||
						    e->outcome.failure == GN_FAILURE_MACHINE,
				    .context = e,
				    .runs = member_runs,
				    .holding = member_holding };
	struct gn_evidence evidence[GN_EVENTUALS];
	struct gn_beliefs *beliefs = NULL;
	int r = 0;

	if (e->collector.beliefs && gn_checks_eventually(e->t, GN_EVENTUALLY_AGREED))
		r = gn_belief_log_replay(e->collector.beliefs, s.end, &beliefs, err);
	s.faults = gn_live_faults_in_force(e->faults, &s.last_fault);
	s.beliefs = beliefs;
	if (r == 0)
		r = gn_examine_members(&s, e->store, evidence, err);
	gn_beliefs_free(beliefs);
	return r;
}

static void write_gaps(struct emulation *e)
{
	if (gn_verdict_has_disturbed_programs(&e->outcome.verdict))
		gn_store_untimed_gap(e->store, GN_GAP_INVALID_RUN, GN_NONE, "the run");
	if (e->measures.of[GN_MEASURE_RECORDS_LOST].value > 0)
		gn_store_untimed_gap(e->store, GN_GAP_LOST_RECORDS, GN_NONE, "the run");
}

static void write_failures(struct emulation *e)
{
	struct gn_err crashes = e->collector.restarted_crash;

	if (e->collector.n_restarted_crashes > 1)
		gn_fail(&crashes, 0, "%s; the run had %u such crashes", e->collector.restarted_crash.text,
			e->collector.n_restarted_crashes);
	const char *const rows[][2] = { { "failure", gn_failure_names[e->outcome.failure] },
					{ "failure_reason", e->outcome.reason.text },
					{ "restarted_crash", crashes.text } };

	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++)
		if (*rows[i][1])
			gn_store_meta(e->store, rows[i][0], rows[i][1]);
}

int gn_emulation_close_result(struct emulation *e, struct gn_err *err)
{
	static const char *const names[] = {
		[GN_ENDED_DURATION] = "duration", [GN_ENDED_INFORMED] = "informed",
		[GN_ENDED_DONE] = "done",	  [GN_ENDED_INTERRUPT] = "interrupt",
		[GN_ENDED_FAILURE] = "failure",
	};
	int r = 0;

	while (r == 0 && !gn_collector_drain(&e->collector, GN_NEVER))
		r = gn_store_drain(e->store, err);

	if (r == 0)
		r = gn_live_faults_end(e->faults, err);
	if (e->outcome.failure && e->outcome.ending != GN_ENDED_INTERRUPT) /* as by an unfinished roll */
		e->outcome.ending = GN_ENDED_FAILURE;
	if (r == 0 && e->collector.beliefs)
		r = gn_belief_log_write(e->collector.beliefs, err);
	if (r == 0) {
		gn_collector_write_stats(&e->collector, &e->measures);
		r = examine_members(e, err);
	}
	if (r == 0) {
		gn_dependencies_write(e->dependencies, e->store, e->start);
		write_losses(e);
		gn_fidelity_advise(e->t, &e->measures);
		gn_fidelity_write(&e->measures, e->store, &e->outcome.verdict);
		write_gaps(e);
		r = GN_FEATURES_TRY(e->o->features, write, err);
	}
	if (r == 0) {
		write_failures(e);
		gn_store_meta_int(e->store, "ended_ns", (int64_t)(e->ended - e->start));
		gn_store_meta(e->store, "ended_by", names[e->outcome.ending]);
	}
	const int closed = gn_store_close(gn_steal_ptr(&e->store), r == 0 ? err : NULL);

	return r < 0 ? r : closed;
}
