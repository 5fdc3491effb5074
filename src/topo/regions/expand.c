/* SPDX-License-Identifier: MIT */
/* Replaces the name of a region with the nodes that it stands for. */
#include "topo/planning.h"
#include "topo/regions/regions.h"

static bool is_in_part(const struct gn_node *n, enum gn_region_part part)
{
	switch (part) {
	case GN_REGION_ROUTER:
		break;
	case GN_REGION_HOSTS:
		return gn_is_end_host(n->kind);
	case GN_REGION_PROCESSES:
		return n->program || n->member != GN_NONE;
	case GN_REGION_MEMBERS:
		return n->member != GN_NONE;
	case GN_REGION_STATEFUL:
		return n->program && n->program->n_states;
	}
	return false;
}

static int append(struct gn_name_list *list, struct gn_name name)
{
	if (gn_grow(&list->of, list->n, &list->cap, sizeof(*list->of)))
		return -ENOMEM;
	list->of[list->n++] = name;
	return 0;
}

int gn_planning_expand(struct gn_planning *p, const struct gn_field *written, enum gn_region_part part,
		       struct gn_name_list *list)
{
	static const char *const wanted[] = {
		[GN_REGION_HOSTS] = "host",
		[GN_REGION_PROCESSES] = "node with a gossip process or program",
		[GN_REGION_MEMBERS] = "node that gossips",
		[GN_REGION_STATEFUL] = "node with a state",
	};
	const size_t before = list->n;
	struct gn_name name;

	if (!gn_planning_resolve(p, written, &name))
		return -EINVAL;
	const struct gn_region *region = part == GN_REGION_ROUTER ? NULL : gn_region_named(&p->t, &name);

	if (!region)
		return append(list, name);
	for (const uint32_t *v = region->nodes; v < region->nodes + region->n_nodes; v++)
		if (is_in_part(&p->t.nodes[*v], part) &&
		    append(list, (struct gn_name){ .text = p->t.nodes[*v].name, .first = *v, .count = 1 }))
			return -ENOMEM;
	if (list->n > before)
		return 0;
	if (!p->members_invalid || !gn_diag_has_errors(p->diag))
		gn_diag_error(p->diag, written->at->loc,
			      "the region %s has no %s; place one there with the key \"region\"",
			      region->name, wanted[part]);
	return -EINVAL;
}
