/* SPDX-License-Identifier: MIT */
/* Replaces the name of a region or class with the nodes that it stands for. */
#include "topo/planning.h"
#include "topo/regions/regions.h"

static const char *const wanted[] = {
	[GN_REGION_HOSTS] = "host",
	[GN_REGION_PROCESSES] = "node with a gossip process or program",
	[GN_REGION_MEMBERS] = "node that gossips",
	[GN_REGION_STATEFUL] = "node with a state",
};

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

static int append_node(const struct gn_planning *p, uint32_t node, struct gn_name_list *list)
{
	return append(list, (struct gn_name){ .text = p->t.nodes[node].name, .first = node, .count = 1 });
}

/* A class has no router, and its nodes are all of one kind, which the caller checks as for a group. */
static int append_class(struct gn_planning *p, const struct gn_field *written, const struct gn_name *name,
			enum gn_region_part part, struct gn_name_list *list)
{
	const bool all = part == GN_REGION_ROUTER || part == GN_REGION_HOSTS;
	const size_t before = list->n;

	for (uint32_t v = name->first; v < name->first + name->count; v++)
		if (gn_name_includes(name, v) && (all || is_in_part(&p->t.nodes[v], part)) &&
		    append_node(p, v, list))
			return -ENOMEM;
	if (list->n == before && (!p->members_invalid || !gn_diag_has_errors(p->diag)))
		gn_diag_error(p->diag, written->at->loc, "the class %s has no %s; name another class",
			      name->text, wanted[part]);
	return list->n > before ? 0 : -EINVAL;
}

int gn_planning_expand(struct gn_planning *p, const struct gn_field *written, enum gn_region_part part,
		       struct gn_name_list *list)
{
	const size_t before = list->n;
	struct gn_name name;

	if (!gn_planning_resolve_any(p, written, &name))
		return -EINVAL;
	if (name.only)
		return append_class(p, written, &name, part, list);
	const struct gn_region *region = part == GN_REGION_ROUTER ? NULL : gn_region_named(&p->t, &name);

	if (!region)
		return append(list, name);
	for (const uint32_t *v = region->nodes; v < region->nodes + region->n_nodes; v++)
		if (is_in_part(&p->t.nodes[*v], part) && append_node(p, *v, list))
			return -ENOMEM;
	if (list->n > before)
		return 0;
	if (!p->members_invalid || !gn_diag_has_errors(p->diag))
		gn_diag_error(p->diag, written->at->loc,
			      "the region %s has no %s; place one there with the key \"region\"",
			      region->name, wanted[part]);
	return -EINVAL;
}
