/* SPDX-License-Identifier: MIT */
/*
 * Finds the changes of the reach between nodes. This code runs in the main loop, so it keeps no state for
 * each pair of nodes. It compares the network before and after an action instead, and examines only one node
 * of each block of consecutive nodes that are alike.
 */
#include "store/separation.h"

#include "topo/check.h"
#include "topo/client.h"
#include "topo/schedule/components.h"

enum change { UNCHANGED, BLOCKED, UNBLOCKED };

struct block {
	uint32_t first, last;
	enum change change; /* of the packets from the block that is being examined to this one */
};

struct gn_separation_log {
	const struct gn_topology *t;
	struct gn_store *store;
	struct gn_components *planned, *before, *now;
	bool *is_observed; /* by node */
	struct block *blocks;
	size_t n_blocks, cap_blocks;
};

/* ---- finding the changes ---- */

static void find_blocks(struct gn_separation_log *log)
{
	struct block *b = NULL;

	log->n_blocks = 0;
	for (uint32_t v = 0; v < log->t->n_nodes; v++) {
		if (!log->is_observed[v])
			continue;
		if (!b || b->last + 1 != v || !gn_components_are_alike(log->now, b->last, v) ||
		    !gn_components_are_alike(log->before, b->last, v) ||
		    !gn_components_are_alike(log->planned, b->last, v)) {
			b = GN_APPEND(log->blocks, log->n_blocks, log->cap_blocks);
			b->first = v;
		}
		b->last = v;
	}
}

static enum change change_between(struct gn_separation_log *log, uint32_t from, uint32_t to)
{
	const bool is_blocked = gn_components_blocks(log->now, from, to);

	if (is_blocked == gn_components_blocks(log->before, from, to) ||
	    !gn_components_reaches(log->planned, from, to))
		return UNCHANGED;
	return is_blocked ? BLOCKED : UNBLOCKED;
}

/* Write the rows of the node @src, with ranges that are as long as possible and leave @src itself out. */
static void write_rows(const struct gn_separation_log *log, uint32_t src, int64_t t, uint32_t fault)
{
	for (const struct block *b = log->blocks, *end = b + log->n_blocks; b < end; b++) {
		const uint32_t first = b->first;

		if (!b->change)
			continue;
		while (b + 1 < end && b[1].change == b->change && b[1].first == b->last + 1)
			b++;
		const uint32_t ranges[2][2] = { { first, GN_MIN(b->last + 1, src) },
						{ GN_MAX(first, src + 1), b->last + 1 } };

		for (int i = 0; i < 2; i++)
			if (ranges[i][0] < ranges[i][1])
				gn_store_row(log->store, GN_TABLE_SEPARATION,
					     GN_ROW(gn_integer(t), gn_id(src), gn_id(ranges[i][0]),
						    gn_id(ranges[i][1] - 1), gn_integer(b->change == BLOCKED),
						    gn_id(fault)));
	}
}

void gn_separation_log_update(struct gn_separation_log *log, const struct gn_active_faults *active, int64_t t,
			      uint32_t fault)
{
	if (!gn_components_update(log->now, active))
		return;
	find_blocks(log);
	for (const struct block *from = log->blocks; from < log->blocks + log->n_blocks; from++) {
		bool any = false;

		for (struct block *to = log->blocks; to < log->blocks + log->n_blocks; to++) {
			to->change = change_between(log, from->first, to->last);
			any |= to->change != UNCHANGED;
		}
		for (uint32_t src = from->first; any && src <= from->last; src++)
			write_rows(log, src, t, fault);
	}
	gn_components_update(log->before, active);
}

/* ---- creation and destruction ---- */

bool gn_records_separation(const struct gn_topology *t)
{
	return t->n_clients || gn_topology_has(t, GN_WITH_STATE, NULL);
}

static void observe(struct gn_separation_log *log, const uint32_t *nodes, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (nodes[i] != GN_NONE && !gn_bridges(gn_group_of(log->t, nodes[i])->kind))
			log->is_observed[nodes[i]] = true;
}

static void find_observed(struct gn_separation_log *log)
{
	const struct gn_topology *t = log->t;

	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		observe(log, &v, t->nodes[v].program != NULL);
	for (uint32_t i = 0; i < t->n_commands; i++)
		observe(log, t->commands[i].nodes, t->commands[i].n_nodes);
	for (const struct gn_client_plan *c = t->clients; c < t->clients + t->n_clients; c++) {
		observe(log, c->nodes, c->n_nodes);
		observe(log, c->targets, c->n_targets);
		observe(log, c->workload.replicas, c->workload.n_replicas);
		for (uint32_t k = 0; k < GN_CLIENT_EXCHANGES; k++)
			if (gn_client_exchange(c, k)->kind)
				observe(log, &gn_client_exchange(c, k)->server, 1);
	}
}

struct gn_separation_log *gn_separation_log_new(const struct gn_topology *t, struct gn_store *store)
{
	struct gn_separation_log *log = gn_alloc(1, sizeof(*log));

	*log = (struct gn_separation_log){ t, store, .is_observed = gn_alloc(t->n_nodes, sizeof(bool)) };
	if (gn_components_new(t, &log->planned) || gn_components_new(t, &log->before) ||
	    gn_components_new(t, &log->now))
		gn_out_of_memory();
	find_observed(log);
	return log;
}

struct gn_separation_log *gn_separation_log_free(struct gn_separation_log *log)
{
	if (!log)
		return NULL;
	gn_components_free(log->planned);
	gn_components_free(log->before);
	gn_components_free(log->now);
	free(log->is_observed);
	free(log->blocks);
	free(log);
	return NULL;
}
