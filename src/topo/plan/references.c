/* SPDX-License-Identifier: MIT */
/* Resolves the references to nodes, groups, classes and regions in a topology file. */
#include <string.h>
#include "topo/plan/planning.h"

/* Return false after reporting that @name, which the file mentions at @written, is a class without nodes. */
static bool check_class(struct gn_planning *p, const struct gn_field *written, const struct gn_name *name)
{
	if (!name->only || memchr(name->only, 1, name->count))
		return true;
	gn_value_error(p, written->at, "the class %s has no nodes; raise its weight or the group's count",
		       name->text);
	return false;
}

/* Suggest a name that is similar to @word, or to @word without its member number. */
static const char *suggest(struct gn_planning *p, const char *word)
{
	const struct gn_names *t = &p->names;
	const char *suggestion = GN_SUGGEST(p->diag, word, t->names, t->n, text);
	size_t n = strlen(word);
	char base[GN_NODE_NAME_MAX + 1];

	while (n && word[n - 1] >= '0' && word[n - 1] <= '9')
		n--;
	if (*suggestion || !word[n] || n > GN_NODE_NAME_MAX)
		return suggestion;
	snprintf(base, sizeof(base), "%.*s", (int)n, word);
	return GN_SUGGEST(p->diag, base, t->names, t->n, text);
}

bool gn_planning_resolve_any(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret)
{
	if (gn_names_resolve(&p->names, written->text, ret))
		return check_class(p, written, ret);
	const struct gn_name *group = gn_names_find(&p->names, written->text);
	uint32_t number;

	if (!group)
		group = gn_names_group_of(&p->names, written->text, &number);
	if (!group)
		group = gn_names_group_like(&p->names, written->text);
	if (group && group->broken)
		return false;
	if (group)
		gn_value_error(p, written->at, "unknown node \"%s\": the group %s has the nodes %s%d to %s%u",
			       written->text, group->text, group->text, !group->from_zero, group->text,
			       group->count - group->from_zero);
	else
		gn_value_error(p, written->at, "unknown node or group \"%s\"%s", written->text,
			       suggest(p, written->text));
	return false;
}

bool gn_planning_resolve(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret)
{
	if (!gn_planning_resolve_any(p, written, ret))
		return false;
	if (ret->only)
		gn_value_error(p, written->at,
			       "the class %s cannot be used here; name a node, or the whole group %s",
			       written->text, gn_group_of(&p->t, ret->first)->name);
	return !ret->only;
}

/* The owners of a group of sidecars are consecutive nodes, or one node. */
bool gn_planning_resolve_ends(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret)
{
	if (!(gn_is_pairwise(&p->t) ? gn_planning_resolve : gn_planning_resolve_any)(p, written, ret))
		return false;
	if (ret->count && !ret->only) {
		const uint32_t last = gn_network_owner(&p->t, ret->first + ret->count - 1);

		ret->first = gn_network_owner(&p->t, ret->first);
		ret->count = last - ret->first + 1;
	}
	return true;
}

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
		return gn_is_end_host(n->kind) && !n->sidecar_of;
	case GN_REGION_PROCESSES:
		return n->program || n->member != GN_NONE;
	case GN_REGION_MEMBERS:
		return n->member != GN_NONE;
	case GN_REGION_STATEFUL:
		return n->program && n->program->n_states;
	}
	return false;
}

static void append_node(const struct gn_planning *p, uint32_t node, struct gn_name_list *list)
{
	*GN_APPEND(list->of, list->n, list->cap) =
		(struct gn_name){ .text = p->t.nodes[node].name, .first = node, .count = 1 };
}

/* A class has no router, and its nodes are all of one kind, which the caller checks as for a group. */
static int append_class(struct gn_planning *p, const struct gn_field *written, const struct gn_name *name,
			enum gn_region_part part, struct gn_name_list *list)
{
	const bool all = part == GN_REGION_ROUTER || part == GN_REGION_HOSTS;
	const size_t before = list->n;

	for (uint32_t v = name->first; v < name->first + name->count; v++)
		if (gn_name_includes(name, v) && (all || is_in_part(&p->t.nodes[v], part)))
			append_node(p, v, list);
	if (list->n == before && (!p->members_invalid || !gn_diag_has_errors(p->diag)))
		gn_value_error(p, written->at, "the class %s has no %s; name another class", name->text,
			       wanted[part]);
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

	if (!region) {
		*GN_APPEND(list->of, list->n, list->cap) = name;
		return 0;
	}
	for (const uint32_t *v = region->nodes; v < region->nodes + region->n_nodes; v++)
		if (is_in_part(&p->t.nodes[*v], part))
			append_node(p, *v, list);
	if (list->n > before)
		return 0;
	if (!p->members_invalid || !gn_diag_has_errors(p->diag))
		gn_value_error(p, written->at,
			       "the region %s has no %s; place one there with the key \"region\"",
			       region->name, wanted[part]);
	return -EINVAL;
}
