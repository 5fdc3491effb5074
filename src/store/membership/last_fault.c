/* SPDX-License-Identifier: MIT */
#include "store/membership/last_fault.h"

#include <string.h>

#include "topo/check.h"
#include "topo/ethernet.h"

void gn_last_fault_init(struct gn_last_fault *l, const struct gn_topology *t)
{
	*l = (struct gn_last_fault){ .t = t };
	if (!gn_checks_eventually(t, GN_EVENTUALLY_AGREED))
		return;
	gn_reach_copy_init(&l->cuts, t->n_nodes);
	l->matters = gn_alloc(t->n_nodes, sizeof(*l->matters));
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		l->matters[v] = t->nodes[v].n_ports > 1 && (!gn_is_end_host(t->nodes[v].kind) ||
							    (t->ethernet && t->ethernet->setups[v].forwards));
	for (uint32_t m = 0; m < t->gossip.n_members; m++)
		l->matters[gn_network_owner(t, gn_node_of(t, m))] = true;
}

void gn_last_fault_done(struct gn_last_fault *l)
{
	gn_reach_copy_done(&l->cuts);
	free(l->matters);
}

/* A stop or a pause that overlaps another one changes nothing for the other members. */
void gn_last_fault_on_node(struct gn_last_fault *l, const struct gn_action *a, uint32_t node,
			   enum gn_node_change change, gn_time at)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const bool overlaps =
		change == GN_NODE_UNCHANGED && (kind == GN_FAULT_STOPPED || kind == GN_FAULT_PAUSE);

	if (l->matters && kind != GN_FAULT_LOAD &&
	    (gn_member_of(l->t, node) != GN_NONE ? !overlaps : gn_switches_power(a) && l->matters[node]))
		l->at = GN_MAX(l->at, at);
}

/* Return whether the cuts @now treat some pair of members differently from the cuts before. */
static bool cuts_differ(const struct gn_last_fault *l, const struct gn_reachability *now)
{
	for (uint32_t i = 0; i < l->t->gossip.n_members; i++) {
		for (uint32_t k = 0; k < l->t->gossip.n_members; k++) {
			const uint32_t a = gn_node_of(l->t, i), b = gn_node_of(l->t, k);

			if (a != b && gn_is_blocked(&l->cuts.reach, a, b) != gn_is_blocked(now, a, b))
				return true;
		}
	}
	return false;
}

static bool class_matters(const struct gn_last_fault *l, uint32_t class)
{
	const uint32_t *first = &l->t->matrix->first[class];

	return memchr(l->matters + first[0], 1, first[1] - first[0]);
}

static bool end_matters(const struct gn_last_fault *l, const struct gn_pair_rule *rule, int end)
{
	for (uint32_t v = rule->first[end]; v < rule->first[end] + rule->count[end]; v++)
		if (l->matters[v] && gn_pair_rule_includes(rule, end, v))
			return true;
	return false;
}

/* Return whether the members' packets may take one of the links or paths of @a. */
static bool places_matter(const struct gn_last_fault *l, const struct gn_action *a)
{
	const struct gn_topology *t = l->t;

	if (a->rule)
		return end_matters(l, a->rule, 0) && end_matters(l, a->rule, 1);
	for (uint32_t i = 0; i < a->n_targets; i++) {
		const uint32_t *ends =
			t->links[a->targets[i] / (gn_fault_kind_of(a) == GN_FAULT_SET ? 2 : 1)].node;

		if (l->matters[ends[0]] && l->matters[ends[1]])
			return true;
	}
	for (uint32_t i = 0; i < a->n_pairs; i++)
		if (class_matters(l, a->pairs[i] / t->matrix->n_classes) &&
		    class_matters(l, a->pairs[i] % t->matrix->n_classes))
			return true;
	return !a->n_targets && !a->n_pairs;
}

void gn_last_fault_on_network(struct gn_last_fault *l, const struct gn_action *a,
			      const struct gn_active_faults *active, gn_time at)
{
	const bool is_on_cuts =
		gn_fault_kind_of(a) == GN_FAULT_CUT || gn_fault_kind_of(a) == GN_FAULT_PARTITION;

	if (!l->matters)
		return;
	if (is_on_cuts ? cuts_differ(l, gn_active_faults_reach(active)) : places_matter(l, a))
		l->at = GN_MAX(l->at, at);
	if (is_on_cuts)
		gn_reach_copy_set(&l->cuts, gn_active_faults_reach(active));
}
