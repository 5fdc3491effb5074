/* SPDX-License-Identifier: MIT */
#include "topo/schedule/partitions.h"

#include "config/units.h"
#include "topo/schedule/schedule.h"

bool gn_separates_nodes(const struct gn_topology *t, const struct gn_reachability *r, bool routers)
{
	uint32_t count[GN_REACH_CLASSES] = { 0 };

	for (const struct gn_group *g = t->groups; g < t->groups + t->n_groups; g++)
		for (uint32_t v = g->first; !gn_bridges(g->kind) && v < g->first + g->count; v++)
			count[r->class_of[v]] +=
				!gn_is_sidecar(t, v) &&
				(routers || gn_is_end_host(g->kind) || gn_member_of(t, v) != GN_NONE);
	for (uint32_t a = 0; a < r->n_classes; a++)
		for (uint32_t b = 0; b < r->n_classes; b++)
			if (r->blocked[a * r->n_classes + b] && count[a] && count[b] > (a == b))
				return true;
	return false;
}

bool gn_partition_warning(const struct gn_topology *t, char ret[GN_PARTITION_TEXT])
{
	*ret = '\0';
	for (uint32_t i = 0; i < t->n_actions && !*ret; i++) {
		const struct gn_action *a = &t->actions[i];

		if (a->sides && !gn_separates_nodes(t, &a->sides->reach, false))
			snprintf(ret, GN_PARTITION_TEXT, "the %s %s%s " GN_SEPARATES_NO_HOSTS,
				 gn_action_name(a->what), a->after ? "after a command" : "at ",
				 a->after ? "" : GN_AS_DURATION(a->at));
	}
	return *ret;
}

/* The first node of each combination of a class before and a class after. */
struct examples {
	uint8_t seen[GN_REACH_CLASSES][GN_REACH_CLASSES / 8];
	uint32_t nodes[GN_REACH_CLASSES * GN_REACH_CLASSES], n;
};

/* Return an earlier node that is reconnected with @node, or GN_NONE. */
static uint32_t find_partner(struct examples *e, const struct gn_reachability *before,
			     const struct gn_reachability *after, uint32_t node)
{
	uint8_t *seen = &e->seen[before->class_of[node]][after->class_of[node] / 8];
	const uint8_t bit = (uint8_t)(1 << after->class_of[node] % 8);

	if (*seen & bit)
		return GN_NONE;
	*seen |= bit;
	for (uint32_t i = 0; i < e->n; i++)
		if (gn_is_blocked(before, e->nodes[i], node) && !gn_is_blocked(after, e->nodes[i], node))
			return e->nodes[i];
	e->nodes[e->n++] = node;
	return GN_NONE;
}

/* A pair of end hosts is preferred, because routers keep forwarding across a partition. */
bool gn_find_reconnected(const struct gn_topology *t, const struct gn_reachability *before,
			 const struct gn_reachability *after, uint32_t ret[2])
{
	GN_CLEANUP(gn_free_p) struct examples *e = gn_alloc(1, sizeof(*e));

	for (int routers = 0; routers < 2; routers++) {
		for (const struct gn_group *g = t->groups; g < t->groups + t->n_groups; g++) {
			if (gn_bridges(g->kind) || gn_is_end_host(g->kind) == routers)
				continue;
			for (ret[1] = g->first; ret[1] < g->first + g->count; ret[1]++) {
				ret[0] = find_partner(e, before, after, ret[1]);
				if (ret[0] != GN_NONE)
					return true;
			}
		}
	}
	return false;
}

static void warn(const struct gn_schedule *s, const struct gn_draft_action *later, uint32_t earlier_fault,
		 const uint32_t nodes[2])
{
	const struct gn_draft_action *earlier = s->drafts;
	char place[GN_LOCATION_TEXT];

	while (earlier->number != earlier_fault)
		earlier++;
	gn_yaml_warn(s->p->reader, later->place,
		     "this partition replaces the one at %s, which still lasts, and so reconnects %s and %s; "
		     "use \"cut\", which adds to a partition, or end the earlier one first",
		     gn_location_text(s->p->diag, earlier->place, place), GN_NODE_NAME(&s->p->t, nodes[0]),
		     GN_NODE_NAME(&s->p->t, nodes[1]));
}

void gn_warn_replaced_partitions(const struct gn_schedule *s)
{
	struct gn_active_faults *faults = gn_active_faults_new(&s->p->t);

	for (size_t i = 0; i < s->n; i++) {
		const struct gn_action *a = &s->drafts[i].action;
		const char *note;
		uint32_t nodes[2];

		if (gn_fault_kind_of(a) != GN_FAULT_PARTITION || a->selection)
			continue;
		const struct gn_fault *current = gn_active_fault_at(faults, GN_FAULT_PARTITION, 0);

		if (current && a->sides &&
		    gn_find_reconnected(&s->p->t, &current->sides->reach, &a->sides->reach, nodes)) {
			warn(s, &s->drafts[i], current->number, nodes);
			break;
		}
		gn_active_faults_apply(faults, a, &note);
	}
	gn_active_faults_free(faults);
}
