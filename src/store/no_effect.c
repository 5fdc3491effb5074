/* SPDX-License-Identifier: MIT */
#include "store/no_effect.h"

#include <string.h>

#include "topo/schedule/components.h"
#include "topo/schedule/selectors.h"
#include "topo/load/warnings.h"

enum progress { NOT_DUE, EXECUTED, UNREACHED };

const char gn_live_only_reason[] = "the simulator does not model it";

void gn_no_effect_done(struct gn_no_effect_log *log)
{
	gn_components_free(log->reach);
	free(log->cuts);
	free(log->entries);
}

/* The end of a duration, a delayed start and the limits under `nodes:` are not what an entry asks for. */
static bool is_requested(const struct gn_action *a)
{
	return a->entry && !a->ends;
}

static void write_row(struct gn_no_effect_log *log, const struct gn_timed_action *e, uint32_t node,
		      const char *reason, bool missed)
{
	const struct gn_action *a = e->action;
	char name[GN_NODE_NAME_MAX + 1];
	const char *target = node != GN_NONE ? gn_node_name(log->t, node, name)
			     : a->selection  ? a->selection->text
			     : *a->target    ? a->target
					     : a->detail;

	if (missed && !e->manual && !*log->missed.text && reason != gn_live_only_reason)
		gn_fail(&log->missed, 0, "%s %s at %.2f s had no effect: %s", gn_action_name(a->what), target,
			(double)e->t / GN_SEC, reason);
	if (!log->store)
		return;
	gn_store_row(log->store, GN_TABLE_NO_EFFECT,
		     GN_ROW(gn_integer(e->t), e->manual ? GN_NULL : gn_integer(a->entry),
			    gn_text(gn_action_name(a->what)), gn_text(target), gn_text(reason),
			    gn_integer(missed)));
}

void gn_no_effect_add(struct gn_no_effect_log *log, const struct gn_timed_action *e, uint32_t node,
		      const char *reason, bool wholly)
{
	if (is_requested(e->action))
		write_row(log, e, node, reason, wholly && !gn_verbs[e->action->what].is_idempotent);
}

static uint8_t *progress_of(struct gn_no_effect_log *log, uint32_t entry)
{
	while (log->n_entries <= entry)
		*GN_APPEND(log->entries, log->n_entries, log->cap_entries) = NOT_DUE;
	return &log->entries[entry];
}

/* Return whether the faults in log->reach already block what the cut or partition @r blocks. Two hosts stand
 * for each of its classes. */
static bool is_in_force(const struct gn_no_effect_log *log, const struct gn_reachability *r)
{
	const struct gn_topology *t = log->t;
	uint32_t first[GN_REACH_CLASSES], last[GN_REACH_CLASSES];
	bool any = false;

	memset(first, 0xff, sizeof(first));
	for (const struct gn_group *g = t->groups; g < t->groups + t->n_groups; g++) {
		for (uint32_t v = g->first; gn_is_end_host(g->kind) && v < g->first + g->count; v++) {
			first[r->class_of[v]] = GN_MIN(first[r->class_of[v]], v);
			last[r->class_of[v]] = v;
		}
	}
	for (uint32_t i = 0; i < r->n_classes * r->n_classes; i++) {
		const uint32_t a = i / r->n_classes, b = i % r->n_classes;

		if (!r->blocked[i] || first[a] == GN_NONE || first[b] == GN_NONE ||
		    gn_network_owner(t, first[a]) == gn_network_owner(t, last[b]))
			continue;
		if (!gn_components_blocks(log->reach, first[a], last[b]))
			return false;
		any = true;
	}
	return any;
}

/* Return whether @a is a cut or partition that finds its condition in force. The action has been applied to
 * @active, so the cuts in log->reach stay one action behind until that is decided. */
static bool overlaps(struct gn_no_effect_log *log, const struct gn_active_faults *active,
		     const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind != GN_FAULT_CUT && kind != GN_FAULT_PARTITION) {
		log->links_changed |= gn_may_change_reach(log->t, a);
		return false;
	}
	if (!log->reach && gn_components_new(log->t, &log->reach))
		gn_out_of_memory();
	if (log->links_changed)
		gn_components_update_links(log->reach, active);
	log->links_changed = false;
	const bool found = a->sides && is_requested(a) && is_in_force(log, &a->sides->reach);

	gn_components_update_cuts(log->reach, active);
	return found;
}

static bool impairs_port(const struct gn_active_faults *active, const struct gn_action *a)
{
	return a->rule && a->rule->port && gn_active_faults_impairs_port(active, a->fault);
}

void gn_no_effect_executed(struct gn_no_effect_log *log, const struct gn_active_faults *active,
			   const struct gn_timed_action *e)
{
	*progress_of(log, e->manual ? 0 : e->action->entry) = EXECUTED;
	if (!(log->store && overlaps(log, active, e->action)) && is_requested(e->action) &&
	    (e->action->sides || impairs_port(active, e->action)))
		*GN_APPEND(log->cuts, log->n_cuts, log->cap_cuts) = *e;
}

void gn_no_effect_unreached(struct gn_no_effect_log *log, const struct gn_timed_action *e)
{
	uint8_t *progress = progress_of(log, e->action->entry);

	if (e->manual || !is_requested(e->action) || *progress == UNREACHED)
		return;
	const bool wholly = *progress == NOT_DUE;

	*progress = UNREACHED;
	gn_no_effect_add(log, e, GN_NONE, "the run ended before it was due", wholly);
}

static bool lasts(const struct gn_active_faults *active, const struct gn_action *a)
{
	const struct gn_fault *partition = gn_active_fault_at(active, GN_FAULT_PARTITION, 0);

	return a->what == GN_ACTION_CUT ? gn_active_faults_has_additive(active, a->fault)
					: partition && partition->number == a->fault;
}

void gn_no_effect_count_drops(struct gn_no_effect_log *log, const struct gn_active_faults *active,
			      uint64_t drops, uint64_t port_hits)
{
	const size_t n = log->n_cuts;

	log->n_cuts = 0;
	for (size_t i = 0; i < n; i++) {
		const struct gn_timed_action e = log->cuts[i];

		if (e.action->sides ? drops > log->drops : port_hits > log->port_hits)
			continue;
		if (active && (e.action->sides ? lasts : impairs_port)(active, e.action))
			log->cuts[log->n_cuts++] = e;
		else if (!e.action->sides)
			write_row(log, &e, GN_NONE, "no packet had that port", false);
		else if (gn_separates_nodes(log->t, &e.action->sides->reach, false))
			write_row(log, &e, GN_NONE, "it dropped no packet", false);
		else
			write_row(log, &e, GN_NONE, "it separates no hosts", true);
	}
	log->drops = drops;
	log->port_hits = port_hits;
}
