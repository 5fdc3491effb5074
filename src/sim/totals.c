/* SPDX-License-Identifier: MIT */
/* Records the end of a simulation: its totals, its unreached faults, and the members' counters. */
#include "sim/faults.h"
#include "sim/streams.h"

static bool targets_router(const struct gn_topology *t, const struct gn_action *a)
{
	for (uint32_t i = 0; t->nodes && i < a->n_targets; i++)
		if (gn_forwards(t->nodes[a->targets[i]].kind))
			return true;
	return false;
}

static bool was_cut(const struct gn_simulation *s)
{
	for (uint32_t i = 0; i < s->t->n_actions && s->t->actions[i].at <= s->in.now; i++) {
		const enum gn_fault_kind kind = gn_verbs[s->t->actions[i].what].kind;

		if (kind == GN_FAULT_DOWN || kind == GN_FAULT_PARTITION || kind == GN_FAULT_CUT)
			return true;
		if (s->t->actions[i].what == GN_ACTION_POWER_OFF && targets_router(s->t, &s->t->actions[i]))
			return true;
	}
	return false;
}

static void write_meta(struct gn_simulation *s)
{
	static const char *const endings[] = {
		[GN_SIM_DURATION] = "duration", [GN_SIM_INFORMED] = "informed", [GN_SIM_STOPPED] = "interrupt"
	};
	const struct gn_sim_result *r = s->result;
	const bool cut = was_cut(s);
	const struct {
		const char *key;
		uint64_t value;
		bool omitted;
	} rows[] = {
		{ "datagrams", r->datagrams, false },
		{ "bytes", r->bytes, false },
		{ "lost", r->lost, false },
		{ "queue_drops", r->queue_drops, false },
		{ "calls", r->calls, false },
		{ "largest_fan_out", r->largest_fan_out, false },
		{ "largest_in_degree", r->largest_in_degree, false },
		{ "steps", r->steps, false },
		{ "ended_ns", r->ended, false },
		{ "wall_ns", r->wall_ns, false },
		{ "partition_drops", r->partition_drops, !cut },
		{ "down_drops", r->down_drops, !cut },
		{ "corrupted", r->corrupted, !r->corrupted },
		{ "mtu_drops", r->mtu_drops, !r->mtu_drops },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++)
		if (!rows[i].omitted)
			gn_store_meta_int(s->o->store, rows[i].key, (int64_t)rows[i].value);
	gn_store_meta(s->o->store, "ended_by", endings[r->ending]);
}

static void write_counters(struct gn_simulation *s, uint32_t member)
{
	const struct gn_sim_counters *c = &s->counters[member];
	const struct {
		const char *key;
		uint64_t value;
	} rows[] = {
		{ "datagrams_sent", c->datagrams_sent },
		{ "datagrams_received", c->datagrams_received },
		{ "bytes_sent", c->bytes_sent },
		{ "bytes_received", c->bytes_received },
		{ "malformed", c->malformed },
		{ "calls", c->calls },
		{ "timers", c->timers },
		{ "informed", c->informed },
		{ "phase_ns", c->phase_ns },
		{ "ignored", c->ignored },
	};
	const size_t n = GN_ARRAY_LEN(rows) - !s->t->n_actions;

	for (size_t i = 0; i < n; i++)
		gn_store_node_stat(s->o->store, gn_node_of(s->t, member), rows[i].key,
				   (int64_t)rows[i].value);
}

/* Sum up the stream messages in the result, and store those of each member at every log level. */
static void record_messages(struct gn_simulation *s)
{
	const char *const *kinds = s->protocol->message_kinds;
	struct gn_message_totals *t = &s->result->messages;

	t->members = s->cluster.members;
	for (uint32_t e = 0; e < s->result->n_curves; e++)
		t->events += s->result->curves[e].n > 0;
	for (; kinds[t->n_kinds]; t->n_kinds++)
		snprintf(t->names[t->n_kinds], sizeof(t->names[0]), "%s", kinds[t->n_kinds]);
	for (uint32_t m = 0; m < s->cluster.members; m++) {
		const struct gn_message_counts *counts = gn_sim_streams_counts(s, m);

		for (uint32_t k = 0; k < t->n_kinds; k++)
			gn_messages_add(&t->kinds[k], &counts[k]);
		if (s->o->store)
			gn_store_message_counts(s->o->store, gn_node_of(s->t, m), kinds, counts);
	}
}

void gn_sim_write_totals(struct gn_simulation *s)
{
	if (s->o->store)
		write_meta(s);
	if (s->faults)
		gn_sim_faults_end(s);
	for (uint32_t m = 0; s->counters && m < s->cluster.members; m++)
		write_counters(s, m);
	if (s->streams)
		record_messages(s);
}
