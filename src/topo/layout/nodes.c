/* SPDX-License-Identifier: MIT */
/* Plans `nodes:`: creates the nodes and groups under unique names, and gives each node the program and the
 * other settings of its entry. */
#include <string.h>

#include "topo/layout/layout.h"
#include "topo/programs/programs.h"
#include "topo/schedule/schedule.h"

static void report_duplicate(struct gn_planning *p, const char *name, struct gn_location at,
			     struct gn_location by)
{
	char where[GN_LOCATION_TEXT];

	gn_diag_error(p->diag, at, "the name \"%s\" is already used by the entry at %s", name,
		      gn_location_text(p->diag, by, where));
}

void gn_planning_add_name(struct gn_planning *p, const struct gn_name *name)
{
	const struct gn_name *taken = gn_names_add(&p->names, name);

	if (taken)
		report_duplicate(p, name->text, name->place, taken->place);
}

/* Report entries whose name equals the name of a member of another group. */
static void check_names(struct gn_planning *p)
{
	const struct gn_names *t = &p->names;
	uint32_t number;

	for (size_t i = 0; i < t->n; i++) {
		const struct gn_name *name = &t->names[i], *group = gn_names_group_of(t, name->text, &number);

		if (group && !group->broken)
			report_duplicate(p, name->text, GN_MAX(name, group)->place,
					 GN_MIN(name, group)->place);
	}
}

static void add_node(struct gn_planning *p, const char *name, const char *group, enum gn_kind kind)
{
	*GN_APPEND(p->nodes, p->t.n_nodes, p->cap_nodes) = (struct gn_node){ .name = name,
									     .group = group,
									     .kind = kind,
									     .member = GN_NONE,
									     .uplink = GN_NONE,
									     .lan = GN_NONE };
	p->t.nodes = p->nodes;
}

/* Create the nodes of a group. An ideal network stores only the group. */
static void add_nodes(struct gn_planning *p, const struct gn_group *g)
{
	*GN_APPEND(p->groups, p->t.n_groups, p->cap_groups) = *g;
	p->t.groups = p->groups;
	if (p->t.ideal)
		p->t.n_nodes += g->count;
	else if (g->single)
		add_node(p, g->name, g->name, g->kind);
	else
		for (uint32_t i = 1; i <= g->count; i++)
			add_node(p, gn_arena_format(&p->arena, "%s%u", g->name, i - g->from_zero), g->name,
				 g->kind);
}

/* Return the number of a member whose name is too long, or 0. */
static uint32_t first_too_long(const struct gn_group *g)
{
	size_t room = GN_NODE_NAME_MAX - strlen(g->name);
	const uint32_t last = g->count - (g->count && g->from_zero);
	uint64_t first = 1; /* the smallest number with room + 1 digits */

	for (; room && first <= last; room--)
		first *= 10;
	return g->single || first > last ? 0 : (uint32_t)first;
}

/* Like gn_planning_add_group(), with the kind and the form of the names in @group. */
static void add_group(struct gn_planning *p, const struct gn_raw *raw, const struct gn_field *name,
		      uint64_t count, struct gn_group group)
{
	const uint32_t max = p->t.ideal ? p->limits->ideal_nodes : p->limits->nodes;
	struct gn_name entry = { .text = name->text,
				 .first = p->t.n_nodes,
				 .group = !group.single,
				 .from_zero = group.from_zero,
				 .broken = raw->bad,
				 .place = gn_location_of(name, raw) };

	group.name = name->text;
	group.first = p->t.n_nodes;
	p->nodes_missing |= raw->bad;
	if (!group.name || (raw->bad && !name->at)) /* the error has been reported */
		return;
	if (count > max - p->t.n_nodes) {
		gn_diag_error(p->diag, entry.place, "the topology has more than %u nodes%s", max,
			      p->raw->regions.at ? GN_USE_MATRIX : "");
		entry.broken = true;
		count = 0;
	}
	entry.count = group.count = (uint32_t)count;
	uint32_t too_long = entry.broken ? 0 : first_too_long(&group);

	if (too_long) {
		gn_diag_error(p->diag, entry.place, "the name \"%s%u\" is longer than %d characters",
			      group.name, too_long, GN_NODE_NAME_MAX);
		entry.broken = true;
	}
	p->nodes_missing |= entry.broken;
	gn_planning_add_name(p, &entry);
	if (!entry.broken)
		add_nodes(p, &group);
}

void gn_planning_add_group(struct gn_planning *p, const struct gn_raw *raw, const struct gn_field *name,
			   uint64_t count, bool single, enum gn_kind kind)
{
	add_group(p, raw, name, count, (struct gn_group){ .kind = kind, .single = single });
}

static void add_entry(struct gn_planning *p, const struct gn_raw_node *n)
{
	const uint32_t first = p->t.n_nodes;
	const struct gn_group group = { .kind = (enum gn_kind)n->kind.number,
					.single = !n->count.at,
					.from_zero = n->count.at && !n->first.number };
	const struct gn_yaml *for_groups = n->classes.at ? n->classes.at : n->first.at;

	if (group.single && for_groups)
		gn_key_error(p, for_groups, "the key \"%s\" applies only to a group; add the key \"count\"",
			     for_groups->key);
	add_group(p, &n->raw, &n->name, group.single ? 1 : n->count.number, group);
	gn_planning_classes(p, n, first);
}

static void check_any_nodes(struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;

	if (p->t.n_nodes || p->nodes_missing)
		return;
	p->nodes_missing = true; /* suppress follow-up errors */
	if (raw->nodes.bad || raw->generate.bad || raw->raw.bad)
		return;
	gn_diag_error(p->diag, gn_planning_start(p),
		      "the topology has no nodes; add the key \"nodes\" or \"generate\"");
}

/* The switch is not in the name table, so neither the file nor an injected fault can refer to it. */
static void add_hidden_switch(struct gn_planning *p)
{
	struct gn_group g = {
		.name = "network", .kind = GN_SWITCH, .first = p->t.n_nodes, .count = 1, .single = true
	};

	while (gn_names_find(&p->names, g.name))
		g.name = gn_arena_format(&p->arena, "%s_", g.name);
	add_nodes(p, &g);
}

void gn_planning_nodes(struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;

	gn_planning_form(p);
	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		const struct gn_raw_node *n = &nodes[i];

		if (gn_is_pairwise(&p->t) && !n->raw.bad && !gn_is_end_host(n->kind.number))
			gn_value_error(p, n->kind.at,
				       "a %s requires links; a topology without links can have only hosts",
				       n->kind.text);
		if (n->shared.number && !gn_bridges(n->kind.number))
			gn_value_error(p, n->shared.at,
				       "the key \"shared\" applies only to a switch, "
				       "whose links then share one rate limit");
		uint32_t first = p->t.n_nodes;

		add_entry(p, n);
		struct gn_program *program = gn_planning_program(p, n);
		const struct gn_program *variables = program ? NULL : gn_planning_node_variables(p, n);

		if (program)
			gn_planning_preparations(p, n, program);
		const struct gn_sysctl *sysctls = gn_planning_sysctls(p, n);

		gn_planning_published_ports(p, n, first);
		for (uint32_t v = first; p->nodes && v < p->t.n_nodes; v++) {
			p->nodes[v].shared = n->shared.number;
			p->nodes[v].pinned_to = n->machine.text;
			p->nodes[v].program = program;
			p->nodes[v].variables = variables;
			p->nodes[v].prepared = program ? program->prepared : 0;
			p->nodes[v].sysctls = sysctls;
			p->nodes[v].mtu = (uint32_t)n->mtu.number;
		}
	}
	gn_generate_nodes(p);
	check_any_nodes(p);
	gn_planning_region_routers(p);
	check_names(p);
	if (p->t.hidden_switch)
		add_hidden_switch(p);
}
