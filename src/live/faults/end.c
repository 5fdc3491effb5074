/* SPDX-License-Identifier: MIT */
/* Completes the record of the schedule at the end of a run: what the faults did, and which actions and events
 * never took place. */
#include "live/faults/clock.h"
#include "live/faults/disk.h"
#include "live/faults/files.h"
#include "util/log.h"

static void record_if_unpublished(struct gn_live_faults *c, uint32_t e, gn_time now)
{
	char text[GN_PAYLOAD_MAX + 1];
	struct gn_event_plan plan;

	if (!gn_collector_event(c->o.collector, e, &plan, text) || (int64_t)plan.at > (int64_t)now)
		return;
	const bool lost = gn_collector_is_lost(c->o.collector, e, now);

	if (!lost && (!plan.scripted || plan.at > now || c->o.collector->published_events[e]))
		return;
	GN_CLEANUP(gn_free_p)
	char *detail = gn_format("event %u%s%s; %s", e + 1, *plan.label ? ": " : "", plan.label,
				 lost ? "its origin is dead" : "its origin did not report it");

	gn_store_action(c->o.store, (int64_t)plan.at, "unpublished", c->o.topology->nodes[plan.node].name,
			detail, GN_ACTION_APPLIED);
}

/* Record the packets dropped by partitions and downed links, if the run had such faults. */
static int write_drops(struct gn_live_faults *c, struct gn_err *err)
{
	struct gn_fault_hits hits = { 0 };
	const int r = c->has_cut || c->futile.n_cuts ? gn_network_fault_hits(c->o.network, &hits, err) : 0;

	if (r < 0)
		return r;
	if (c->has_cut) {
		gn_store_meta_int(c->o.store, "partition_drops", (int64_t)hits.partition);
		gn_store_meta_int(c->o.store, "down_drops", (int64_t)hits.down);
	}
	gn_no_effect_count_drops(&c->futile, NULL, hits.partition, hits.met);
	return 0;
}

static void record_idle_drops(struct gn_live_faults *c)
{
	const struct gn_topology *t = c->o.topology;

	for (uint32_t m = 0; c->has_dropped_next && m < t->gossip.n_members; m++) {
		const struct gn_slice *own = gn_shared_slice(&c->o.nodes->shared, m);
		const uint32_t node = t->gossip.members[m];

		if (!own->orders.drop_next || own->counters.ignored)
			continue;
		GN_CLEANUP(gn_free_p) char *subject = gn_format("drop-next %s", t->nodes[node].name);

		gn_store_untimed_gap(c->o.store, GN_GAP_IDLE_NETWORK_FAULT, node, subject);
	}
}

/* Record the actions that are still queued, and those that wait for a command. */
static void record_unreached(struct gn_live_faults *c)
{
	const struct gn_topology *t = c->o.topology;

	for (size_t i = c->next; i < c->n; i++) {
		const struct queued *q = &c->queue[i];

		if (q->roll)
			gn_rolls_abandon(c, q->roll);
		else if (!q->is_armed)
			gn_no_effect_unreached(
				&c->futile,
				&(struct gn_timed_action){ q->action, (int64_t)q->at, q->manual != NULL });
	}
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (!c->has_finished[t->actions[i].after] && is_executed(&t->actions[i]))
			gn_no_effect_unreached(
				&c->futile, &(struct gn_timed_action){ &t->actions[i], elapsed(c), false });
}

/* A slow command or a selector that waits can move later faults past the end of the run. */
static void warn_of_late_faults(const struct gn_live_faults *c)
{
	for (const struct queued *q = c->queue + c->next; c->queue && !c->n_armed && q < c->queue + c->n; q++)
		if (q->at >= c->o.topology->duration && !q->manual && !q->action->ends && !q->roll) {
			gn_log(GN_LOG_WARNING,
			       "the schedule was not completed: earlier entries delayed a fault until %.3f s, "
			       "after the end of the run; increase the duration",
			       (double)q->at / GN_SEC);
			return;
		}
}

int gn_live_faults_end_nodes(struct gn_live_faults *c, struct gn_err *err)
{
	gn_faults_end_clocks(c);
	gn_faults_end_disks(c);
	for (uint32_t v = 0; c->file_jobs && v < c->o.topology->n_nodes; v++)
		if (gn_faults_await_files(c, v, err) < 0)
			return gn_wrap(err, -EIO, "node %s", c->o.topology->nodes[v].name);
	return 0;
}

int gn_live_faults_end(struct gn_live_faults *c, struct gn_err *err)
{
	const gn_time now = (gn_time)elapsed(c);

	/* This must wait for the end of the run, because a paused origin may resume. */
	for (uint32_t e = 0; e < gn_collector_end_of_events(c->o.collector); e++)
		record_if_unpublished(c, e, now);
	warn_of_late_faults(c);
	record_unreached(c);
	gn_fault_log_end(c->log);
	const int r = write_drops(c, err);
	if (r)
		return r;
	record_idle_drops(c);
	return gn_faults_write_packets(c, err);
}
