/* SPDX-License-Identifier: MIT */
/* Completes the environment variables of groups once the addresses are known: computes the values that list
 * nodes, and reports the variables that would be missing, unused or unexpanded. */
#include <string.h>

#include "topo/client.h"
#include "topo/programs/programs.h"
#include "topo/variables.h"

/* The kernel's limit for "NAME=value" and its NUL byte (MAX_ARG_STRLEN with pages of 4 KiB). */
enum { VARIABLE_MAX = 128 << 10 };

/* Expand @each for the nodes of the @n @ranges, with @separator between them, and stop once the text is
 * longer than any variable can be. Return: the text in the arena. */
static const char *join(struct gn_planning *p, const struct gn_name *ranges, uint32_t n, const char *each,
			const char *separator)
{
	struct gn_string s;
	FILE *f = gn_string_begin(&s);
	const char *before = "";

	for (uint32_t i = 0; i < n; i++) {
		for (uint32_t k = 0; k < ranges[i].count && ftell(f) < VARIABLE_MAX; k++) {
			fputs(before, f);
			gn_node_variables_expand(&p->t, ranges[i].first + k, each, strlen(each), f);
			before = separator;
		}
	}
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&s);

	return gn_arena_copy(&p->arena, text, s.n);
}

static void warn_of_missing_address(struct gn_planning *p, const struct gn_field *each,
				    const struct gn_name *range)
{
	struct gn_node_variables v;

	for (uint32_t k = 0; strstr(each->text, "$IP") && k < range->count; k++) {
		gn_node_variables(&p->t, range->first + k, &v);
		if (strcmp(v.ip, "0.0.0.0"))
			continue;
		gn_yaml_warn(p->reader, each->at->loc,
			     "%s has no address before the run, so its $IP is 0.0.0.0; use $NAME",
			     p->nodes[range->first + k].name);
		return;
	}
}

/* Compute the value of a variable that is written as a map. @own: the nodes of the entry. */
static void plan_joined(struct gn_planning *p, const struct gn_field *written, const struct gn_name *own,
			struct gn_named_text *ret)
{
	const struct gn_raw_group_variable *v = written->items;
	const struct gn_field *of = v->of.items;
	const uint32_t n = v->of.at ? v->of.n : 1;
	struct gn_name *ranges = gn_arena_alloc(&p->arena, (n + 1) * sizeof(*ranges));

	ranges[0] = *own;
	if (!n)
		gn_value_error(p, v->of.at, "the list \"of\" is empty; name a group or a node");
	for (uint32_t i = 0; i < n; i++) {
		if (v->of.at && !gn_planning_resolve(p, &of[i], &ranges[i]))
			return;
		warn_of_missing_address(p, &v->each, &ranges[i]);
	}
	ret->text = join(p, ranges, n, v->each.text, v->join.text);
	if (strlen(ret->name) + strlen(ret->text) + 2 > VARIABLE_MAX)
		gn_key_error(p, written->at,
			     "the variable %s would exceed the kernel's limit of 128 KiB; list fewer nodes "
			     "with the key \"of\", or let the program read /etc/hosts",
			     ret->name);
	else if (!strstr(v->each.text, "$NAME") && !strstr(v->each.text, "$IP") &&
		 !strstr(v->each.text, "$INDEX"))
		gn_yaml_warn(p->reader, v->each.at->loc,
			     "\"each\" gives the same text for every node; write $NAME, $IP or $INDEX, "
			     "without braces");
	else
		gn_planning_warn_of_braces(p, v->each.at);
}

static bool includes_any(const struct gn_name *group, const uint32_t *nodes, uint32_t n)
{
	while (n && !gn_name_includes(group, nodes[n - 1]))
		n--;
	return n;
}

/* Return whether the schedule or a client may start a process in a node of @group. */
static bool runs_commands(const struct gn_topology *t, const struct gn_name *group)
{
	const bool clients_do =
		gn_clients_use(t, GN_EXCHANGE_COMMAND) || gn_clients_use(t, GN_EXCHANGE_DRIVER);
	bool runs = false;

	for (uint32_t i = 0; i < gn_all_commands(t); i++)
		runs |= includes_any(group, t->commands[i].nodes, t->commands[i].n_nodes);
	for (uint32_t i = 0; clients_do && i < t->n_clients; i++)
		runs |= includes_any(group, t->clients[i].nodes, t->clients[i].n_nodes);
	return runs;
}

static void plan_entry(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_field *items = n->environment.items;
	const struct gn_name *own = gn_names_find(&p->names, n->name.text);
	const struct gn_program *program = p->nodes[own->first].program ?: p->nodes[own->first].variables;

	if (p->nodes[own->first].variables && !runs_commands(&p->t, own))
		gn_key_error(
			p, n->environment.at,
			"the key \"environment\" applies only to a node that runs a program, a driver or commands; "
			"add the key \"command\" or \"image\"");
	if (program)
		gn_planning_warn_of_literals(p, n, program);
	for (uint32_t i = 0; program && i < program->n_environment; i++)
		if (program->is_from_group[i])
			plan_joined(p, &items[i], own, (struct gn_named_text *)&program->environment[i]);
}

/* Warn if @command, which runs in @node, names a list that the node's group is too large to have. Return:
 * whether there was a warning. */
static bool warn_of_missing_list(struct gn_planning *p, uint32_t node, const char *command)
{
	static const char *const lists[] = { "GROUP_NAMES", "GROUP_IPS" };
	const struct gn_group *g = gn_group_of(&p->t, node);

	for (size_t i = 0; g->count > GN_GROUP_LISTED_MAX && i < GN_ARRAY_LEN(lists); i++) {
		const struct gn_name *entry = gn_names_find(&p->names, g->name);

		if (!strstr(command, lists[i]) || gn_program_defines(p->nodes[node].program, lists[i]))
			continue;
		gn_yaml_warn(p->reader, entry ? entry->place : gn_planning_start(p),
			     "%s is not set in the group %s, which has more than %d nodes; define "
			     "the variable under \"environment\" with the key \"each\"",
			     lists[i], g->name, GN_GROUP_LISTED_MAX);
		return true;
	}
	return false;
}

static void plan_lists(struct gn_planning *p, struct gn_group *g)
{
	const struct gn_name all = { .first = g->first, .count = g->count };

	if (g->count && p->nodes[g->first].program)
		warn_of_missing_list(p, g->first, p->nodes[g->first].program->command_text);
	if (g->count < 2 || g->count > GN_GROUP_LISTED_MAX)
		return;
	g->names = join(p, &all, 1, "$NAME", " ");
	g->ips = join(p, &all, 1, "$IP", " ");
}

void gn_planning_variables(struct gn_planning *p)
{
	const struct gn_raw_node *entries = p->raw->nodes.items;

	for (uint32_t i = 0; i < p->t.n_groups; i++)
		plan_lists(p, &p->groups[i]);
	for (uint32_t i = 0; i < p->raw->nodes.n; i++)
		plan_entry(p, &entries[i]);
	for (uint32_t i = 0; i < gn_all_commands(&p->t); i++) {
		const struct gn_command_plan *c = &p->t.commands[i];

		for (uint32_t k = 0; k < c->n_nodes; k++)
			if (warn_of_missing_list(p, c->nodes[k], c->command_text))
				break;
	}
}
