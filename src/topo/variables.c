/* SPDX-License-Identifier: MIT */
#include "topo/variables.h"

#include <ctype.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "config/program_keys.h"
#include "topo/container.h"
#include "topo/planning.h"

/* The kernel's limit for "NAME=value" and its NUL byte (MAX_ARG_STRLEN with pages of 4 KiB). */
enum { VARIABLE_MAX = 128 << 10 };

/* ---- the variables of a node ---- */

/* Return the node's IPv4 address or, if it has only IPv6, its first address that is not link-local. The
 * address of a DHCP client is not known in advance, and is 0.0.0.0. */
static struct gn_ip own_address(const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *s = t->ethernet && !t->nodes[node].ip ? &t->ethernet->setups[node] : NULL;
	const struct gn_ip ipv4 = gn_ip_from_u32(t->nodes[node].ip, 32), *ipv6 = NULL;

	for (uint32_t i = 0; s && i < s->n_interfaces; i++) {
		const struct gn_interface *interface = &s->interfaces[i];

		if (interface->dhcp_client)
			return ipv4;
		for (uint32_t k = 0; !ipv6 && k < interface->n_ips; k++)
			if (interface->ips[k].family == AF_INET6 && !gn_ip_is_link_local(&interface->ips[k]))
				ipv6 = &interface->ips[k];
	}
	return ipv6 ? *ipv6 : ipv4;
}

void gn_node_variables(const struct gn_topology *t, uint32_t node, struct gn_node_variables *ret)
{
	const struct gn_ip address = own_address(t, node);

	*ret = (struct gn_node_variables){
		.all = { { "NAME", t->nodes[node].name }, { "IP", ret->ip }, { "INDEX", ret->index } }
	};
	gn_ip_text(&address, ret->ip);
	snprintf(ret->index, sizeof(ret->index), "%u", gn_number_in_group(gn_group_of(t, node), node));
}

/* Return the value of the node variable whose name starts at @text, or NULL. @ret receives the name's
 * length. */
static const char *value_at(const char *text, size_t n, const struct gn_node_variables *v, size_t *ret)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(v->all); i++) {
		*ret = strlen(v->all[i].name);
		if (n >= *ret && !memcmp(text, v->all[i].name, *ret) &&
		    (n == *ret || (!isalnum((unsigned char)text[*ret]) && text[*ret] != '_')))
			return v->all[i].text;
	}
	return NULL;
}

void gn_node_variables_expand(const struct gn_topology *t, uint32_t node, const char *text, size_t n,
			      FILE *to)
{
	const char *const end = text + n;
	struct gn_node_variables v;
	size_t length;

	gn_node_variables(t, node, &v);
	while (text < end) {
		const char c = *text++;
		const char *value = c == '$' ? value_at(text, (size_t)(end - text), &v, &length) : NULL;

		if (value) {
			fputs(value, to);
			text += length;
		} else {
			fputc(c, to);
		}
	}
}

/* ---- the variables of a group ---- */

static bool defines(const struct gn_program *program, const char *name)
{
	for (uint32_t i = 0; program && i < program->n_environment; i++)
		if (!strcmp(program->environment[i].name, name))
			return true;
	return false;
}

void gn_group_variables(const struct gn_topology *t, uint32_t node,
			void (*take)(void *context, const char *name, const char *value), void *context)
{
	const struct gn_program *program = t->nodes[node].program;
	const struct gn_group *g = gn_group_of(t, node);
	struct gn_node_variables own;
	char size[16];

	gn_node_variables(t, node, &own);
	snprintf(size, sizeof(size), "%u", g->count);
	const struct gn_named_text all[] = {
		{ "GROUP_SIZE", size },
		{ "GROUP_NAMES", g->count == 1 ? t->nodes[node].name : g->names },
		{ "GROUP_IPS", g->count == 1 ? own.ip : g->ips },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(all); i++)
		if (all[i].text && !defines(program, all[i].name))
			take(context, all[i].name, all[i].text);
	for (uint32_t i = 0; program && i < program->n_environment; i++) {
		const struct gn_named_text *v = &program->environment[i];

		if (program->is_from_group[i] || gn_has_word("GROUP_SIZE GROUP_NAMES GROUP_IPS", v->name))
			take(context, v->name, v->text);
	}
}

/* ---- planning ---- */

/* Expand @each for the nodes of the @n @ranges, with @separator between them, and stop once the text is
 * longer than any variable can be. Return: the text in the arena, or NULL if out of memory. */
static const char *join(struct gn_planning *p, const struct gn_name *ranges, uint32_t n, const char *each,
			const char *separator)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	const char *before = "";
	size_t size;
	FILE *f = open_memstream(&text, &size);

	if (!f)
		return NULL;
	for (uint32_t i = 0; i < n; i++) {
		for (uint32_t k = 0; k < ranges[i].count && ftell(f) < VARIABLE_MAX; k++) {
			fputs(before, f);
			gn_node_variables_expand(&p->t, ranges[i].first + k, each, strlen(each), f);
			before = separator;
		}
	}
	return fclose(f) || !text ? NULL : gn_arena_copy(&p->arena, text, size);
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

/* ---- variables that stay as they are written ---- */

#define NODE_VARIABLES "NAME IP INDEX"
#define VARIABLE_TEXT  64

/* Return whether @text has one of the variables @names as ${X} or, if @any_form, as $X. @ret receives X. */
static bool find_variable(const char *text, const char *names, bool any_form, char ret[VARIABLE_TEXT])
{
	while ((text = strchr(text, '$'))) {
		const bool braces = *++text == '{';
		int n = 0;

		for (text += braces; isalnum((unsigned char)text[n]) || text[n] == '_';)
			n++;
		snprintf(ret, VARIABLE_TEXT, "%.*s", n, text);
		if (n && (braces || any_form) && gn_has_word(names, ret))
			return true;
	}
	return false;
}

static void warn_of_braces(struct gn_planning *p, struct gn_location at, const char *where, const char *text)
{
	static const char *const names[] = { "NAME", "IP", "INDEX" };
	char name[VARIABLE_TEXT];

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		if (find_variable(text, names[i], false, name))
			gn_yaml_warn(p->reader, at, "${%s} in %s is not replaced; write $%s, without braces",
				     name, where, name);
}

void gn_planning_warn_of_braces(struct gn_planning *p, const struct gn_yaml *y)
{
	if (y->kind == GN_YAML_SCALAR)
		warn_of_braces(p, y->loc, y->key ? y->key : "this text", y->text);
	for (const struct gn_yaml *child = y->first; child; child = child->next)
		gn_planning_warn_of_braces(p, child);
}

/* A script finds all variables in its environment, and a file larger than 1 MiB is no template. */
static void check_file(struct gn_planning *p, const struct gn_program *program, const struct gn_yaml *y,
		       const char *path)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	char name[VARIABLE_TEXT];

	if (fd < 0 || fstat(fd, &st) || !S_ISREG(st.st_mode) || st.st_size > 1 << 20)
		return;
	GN_CLEANUP(gn_free_p) char *text = calloc(1, (size_t)st.st_size + 1);

	if (gn_diag_oom(p->diag, text) || read(fd, text, (size_t)st.st_size) < 0 || !strncmp(text, "#!", 2))
		return;
	warn_of_braces(p, y->loc, y->text, text);
	bool found = find_variable(text, "GROUP_SIZE GROUP_NAMES GROUP_IPS", true, name);

	for (uint32_t i = 0; !found && i < program->n_environment; i++)
		found = find_variable(text, program->environment[i].name, true, name);
	if (found)
		gn_yaml_warn(
			p->reader, y->loc,
			"$%s in %s is not replaced, because \"files\" replaces only $NAME, $IP and $INDEX; unless "
			"the program expands it, let the command write the file",
			name, y->text);
}

/* A word with spaces may be the script of a shell. */
static void check_words(struct gn_planning *p, const struct gn_field *written, gn_strv words, bool expands)
{
	char name[VARIABLE_TEXT];

	for (; written->at && words && *words; words++)
		if (strpbrk(*words, " \n"))
			continue;
		else if (expands)
			warn_of_braces(p, written->at->loc, written->at->key, *words);
		else if (written->at->kind == GN_YAML_LIST &&
			 find_variable(*words, NODE_VARIABLES, true, name))
			gn_yaml_warn(p->reader, written->at->loc,
				     "$%s is not replaced in a list of arguments; write %s as one string",
				     name, written->at->key);
}

static void warn_of_literals(struct gn_planning *p, const struct gn_raw_node *n,
			     const struct gn_program *program)
{
	const struct gn_field *files = n->files.items, *variables = n->environment.items;
	const struct gn_container *c = program->container;
	char name[VARIABLE_TEXT];

	for (uint32_t i = 0; files && i < program->n_files; i++)
		check_file(p, program, files[i].at, program->files[i].text);
	for (uint32_t i = 0; variables && i < program->n_environment; i++)
		if (!program->is_from_group[i] &&
		    find_variable(program->environment[i].text, NODE_VARIABLES, true, name))
			gn_yaml_warn(
				p->reader, variables[i].at->loc,
				"$%s is not replaced in the value of %s; set that variable in a shell command",
				name, program->environment[i].name);
	check_words(p, &n->command, c ? c->arguments : program->command, c && c->expands_arguments);
	if (c)
		check_words(p, &n->entrypoint, c->entrypoint, c->expands_entrypoint);
}

/* ---- lists of nodes ---- */

/* Compute the value of a variable that is written as a map. @own: the nodes of the entry. */
static int plan_joined(struct gn_planning *p, const struct gn_field *written, const struct gn_name *own,
		       struct gn_named_text *ret)
{
	const struct gn_raw_group_variable *v = written->items;
	const struct gn_field *of = v->of.items;
	const uint32_t n = v->of.at ? v->of.n : 1;
	struct gn_name *ranges = gn_arena_alloc(&p->arena, (n + 1) * sizeof(*ranges));

	if (!ranges)
		return -ENOMEM;
	ranges[0] = *own;
	if (!n)
		gn_diag_error(p->diag, v->of.at->loc, "the list \"of\" is empty; name a group or a node");
	for (uint32_t i = 0; i < n; i++) {
		if (v->of.at && !gn_planning_resolve(p, &of[i], &ranges[i]))
			return 0;
		warn_of_missing_address(p, &v->each, &ranges[i]);
	}
	ret->text = join(p, ranges, n, v->each.text, v->join.text);
	if (!ret->text)
		return -ENOMEM;
	if (strlen(ret->name) + strlen(ret->text) + 2 > VARIABLE_MAX)
		gn_diag_error(p->diag, written->at->key_loc,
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
	return 0;
}

static int plan_entry(struct gn_planning *p, const struct gn_raw_node *n)
{
	const struct gn_field *items = n->environment.items;
	const struct gn_name *own = gn_names_find(&p->names, n->name.text);
	const struct gn_program *program = p->nodes[own->first].program;
	int r = 0;

	if (program)
		warn_of_literals(p, n, program);
	for (uint32_t i = 0; !r && program && i < program->n_environment; i++)
		if (program->is_from_group[i])
			r = plan_joined(p, &items[i], own, (struct gn_named_text *)&program->environment[i]);
	return r;
}

/* Warn if @command, which runs in @node, names a list that the node's group is too large to have. Return:
 * whether there was a warning. */
static bool warn_of_missing_list(struct gn_planning *p, uint32_t node, const char *command)
{
	static const char *const lists[] = { "GROUP_NAMES", "GROUP_IPS" };
	const struct gn_group *g = gn_group_of(&p->t, node);

	for (size_t i = 0; g->count > GN_GROUP_LISTED_MAX && i < GN_ARRAY_LEN(lists); i++) {
		const struct gn_name *entry = gn_names_find(&p->names, g->name);

		if (!strstr(command, lists[i]) || defines(p->nodes[node].program, lists[i]))
			continue;
		gn_yaml_warn(p->reader, entry ? entry->place : gn_planning_start(p),
			     "%s is not set in the group %s, which has more than %d nodes; define "
			     "the variable under \"environment\" with the key \"each\"",
			     lists[i], g->name, GN_GROUP_LISTED_MAX);
		return true;
	}
	return false;
}

static int plan_lists(struct gn_planning *p, struct gn_group *g)
{
	const struct gn_name all = { .first = g->first, .count = g->count };

	if (g->count && p->nodes[g->first].program)
		warn_of_missing_list(p, g->first, p->nodes[g->first].program->command_text);
	if (g->count < 2 || g->count > GN_GROUP_LISTED_MAX)
		return 0;
	g->names = join(p, &all, 1, "$NAME", " ");
	g->ips = join(p, &all, 1, "$IP", " ");
	return g->names && g->ips ? 0 : -ENOMEM;
}

int gn_planning_variables(struct gn_planning *p)
{
	const struct gn_raw_node *entries = p->raw->nodes.items;
	int r = 0;

	for (uint32_t i = 0; !r && i < p->t.n_groups; i++)
		r = plan_lists(p, &p->groups[i]);
	for (uint32_t i = 0; !r && i < p->raw->nodes.n; i++)
		r = plan_entry(p, &entries[i]);
	for (uint32_t i = 0; i < p->t.n_commands; i++) {
		const struct gn_command_plan *c = &p->t.commands[i];

		for (uint32_t k = 0; k < c->n_nodes; k++)
			if (warn_of_missing_list(p, c->nodes[k], c->command_text))
				break;
	}
	return r;
}
