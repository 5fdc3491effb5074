/* SPDX-License-Identifier: MIT */
#include "topo/submission.h"

#include <string.h>

#include "config/keys.h"
#include "topo/load_text.h"
#include "util/printable.h"

enum { MISTAKES_MAX = 200, NODES_MAX = 1000, LINKS_MAX = 2000, BYTES_MAX = 1 << 20 };

struct grading {
	const char *tasks;
	struct gn_place wrong[MISTAKES_MAX]; /* in the student's file, as they were found */
	size_t n_wrong;
	size_t n_left_out; /* by the last reading */
};

/* ---- the network alone, and the tasks ---- */

/* Those of @words stay, those of ethernets, and unknown ones, which are to be named as mistakes. */
static void keep_keys(struct gn_yaml *map, const struct gn_schema *s, const char *words)
{
	for (struct gn_yaml *y = map->kind == GN_YAML_MAP ? map->first : NULL; y; y = y->next) {
		const struct gn_key *k = gn_key_find(s, y->key);

		if (k && !k->kinds && !gn_has_word(words, k->name))
			gn_yaml_remove(map, y);
	}
}

/* Return: how many entries the list has. */
static uint32_t keep_keys_in(struct gn_yaml *list, const struct gn_schema *s, const char *words)
{
	for (struct gn_yaml *y = list ? list->first : NULL; y; y = y->next)
		keep_keys(y, s, words);
	return list ? list->n : 0;
}

static void put(struct gn_yaml_reader *r, struct gn_yaml *tree, const char *key, const char *text)
{
	struct gn_yaml *y = gn_yaml_scalar(r, key, text, tree->place);

	if (y)
		gn_yaml_put(tree, y);
}

static void add_tasks(const struct gn_yaml_reader *students, struct gn_yaml *tree, const char *file)
{
	static const char needed[] = "tasks need checks, such as checks: [{node: h1, reaches: h2}]";
	struct gn_yaml_reader r = { .arena = students->arena,
				    .report = students->report,
				    .limits = gn_limits_default(),
				    .if_empty = needed,
				    .if_no_map = needed };
	const struct gn_yaml *tasks = gn_yaml_read_file(&r, file),
			     *checks = tasks ? gn_yaml_get(tasks, "checks") : NULL;

	if (tasks && (!checks || !checks->n))
		gn_mistake_at(r.report, tasks->place, needed);
	for (struct gn_yaml *y = tasks ? tasks->first : NULL, *next; y; y = next) {
		next = y->next;
		if (!gn_key_find(gn_schema_topology(), y->key))
			gn_key_unknown(gn_schema_topology(), y, r.report);
		else if (gn_has_word("checks routing", y->key))
			gn_yaml_put(tree, y);
	}
}

/* Links lose their shaping: with enough delay nobody reaches anybody, and with loss points are luck. */
static void on_merged(void *context, struct gn_yaml_reader *r, struct gn_yaml *tree)
{
	const struct grading *g = context;

	keep_keys(tree, gn_schema_topology(), "nodes links generate seed lan routing tuned");
	keep_keys_in(gn_yaml_get(tree, "nodes"), gn_schema_node(), "name count kind mtu label");
	const uint32_t links = keep_keys_in(gn_yaml_get(tree, "links"), gn_schema_link(),
					    "between spread over mtu a b label");
	const uint32_t graphs = keep_keys_in(
		gn_yaml_get(tree, "generate"), gn_schema_generate(),
		"graph name kind nodes rows columns branching depth degree probability edges rewire");

	add_tasks(r, tree, g->tasks);
	if ((!links && !graphs) || gn_yaml_get(tree, "routing"))
		put(r, tree, "lan", "ethernet");
	put(r, tree, "strict", "false");
}

/* ---- mistakes ---- */

static bool is_at(struct gn_place a, struct gn_place b)
{
	return a.line == b.line && a.col == b.col;
}

/* These keys would be given a right value if they were left out: they get a useless one. Return: whether @y
 * has. */
static bool make_useless(struct gn_yaml *y)
{
	const char *useless = !strcmp(y->key, "ip") ? "none" : "0.0.0.0";

	if (!gn_has_word("ip gateway via", y->key) || (y->text && !strcmp(y->text, useless)))
		return false;
	y->kind = GN_YAML_SCALAR;
	y->text = useless;
	y->first = y->last = NULL;
	y->n = 0;
	return true;
}

/* The smallest thing that begins there. */
static bool leave_out(struct gn_yaml *parent, struct gn_place at)
{
	for (struct gn_yaml *y = parent->first; y; y = y->next) {
		if (leave_out(y, at))
			return true;
		if (!is_at(y->place, at) && !(y->key && is_at(y->key_place, at)))
			continue;
		if (!y->key || !make_useless(y))
			gn_yaml_remove(parent, y);
		if (!parent->n && parent->key)
			make_useless(parent);
		return true;
	}
	return false;
}

static void on_parsed(void *context, struct gn_yaml *root)
{
	struct grading *g = context;

	for (size_t i = 0; root->place.source == 0 && i < g->n_wrong; i++)
		g->n_left_out += leave_out(root, g->wrong[i]);
}

/* Of a @line "FILE:LINE:COL: sentence". Return: whether it is of @file. */
static bool place_of(const char *line, const char *file, struct gn_place *ret)
{
	const size_t n = strlen(file);
	const bool ours = !strncmp(line, file, n) && line[n] == ':';

	if (!ours || sscanf(line + n, ":%u:%u:", &ret->line, &ret->col) != 2)
		*ret = (struct gn_place){ .line = 0 };
	return ours;
}

/* Unless its place had a mistake before: then it comes of what was left out there. */
static int tell(const struct grading *g, const char *file, const char *line, struct gn_mistakes *ret)
{
	struct gn_place at;

	if (ret->n && !strcmp(line, ret->lines[ret->n - 1]))
		return 0;
	place_of(line, file, &at);
	for (size_t i = 0; i < g->n_wrong; i++)
		if (is_at(g->wrong[i], at))
			return 0;
	if (gn_grow(&ret->lines, ret->n, &ret->cap, sizeof(*ret->lines)) ||
	    !(ret->lines[ret->n] = gn_strdup(line)))
		return -ENOMEM;
	gn_make_printable(ret->lines[ret->n++]);
	return 0;
}

/* One mistake at a time: the others may follow from it. */
static int load_network(struct grading *g, const struct gn_load_options *o, struct gn_submission *ret)
{
	struct gn_limits limits = *gn_limits_default();
	int r = 0;

	limits.file_bytes = BYTES_MAX;
	limits.nodes = limits.ideal_nodes = NODES_MAX;
	limits.links = LINKS_MAX;
	limits.include = false;
	while (r == 0 && g->n_wrong < MISTAKES_MAX) {
		GN_CLEANUP(gn_mistakes_done) struct gn_mistakes found = { 0 };

		g->n_left_out = 0;
		r = gn_topology_load_text(o, NULL, 0, &limits, &ret->topology, &found);
		if (r != -EINVAL)
			return r;
		if (g->n_left_out < g->n_wrong) /* the last one is of nothing that can be left out */
			return 0;
		r = tell(g, o->file, found.lines[0], &ret->mistakes);
		if (!place_of(found.lines[0], o->file, &g->wrong[g->n_wrong++]))
			return -EINVAL;
	}
	return r;
}

int gn_submission_load(const struct gn_load_options *o, const char *tasks, struct gn_submission *ret)
{
	static const char nothing[] = "nodes: [{name: nobody}]";
	struct grading g = { .tasks = tasks };
	const struct gn_yaml_editor editor = { on_parsed, on_merged, &g };
	const struct gn_load_options alone = { .file = tasks, .editor = &editor };
	struct gn_load_options edited = *o;
	int r = gn_topology_load_text(&alone, nothing, strlen(nothing), gn_limits_default(), &ret->tasks,
				      &ret->mistakes);

	edited.editor = &editor;
	if (r == 0)
		r = load_network(&g, &edited, ret);
	for (uint32_t i = 0; r == 0 && ret->topology && i < ret->topology->n_warnings; i++)
		r = tell(&g, o->file, ret->topology->warnings[i], &ret->mistakes);
	return r;
}

void gn_submission_done(struct gn_submission *s)
{
	gn_topology_free(s->tasks);
	gn_topology_free(s->topology);
	gn_mistakes_done(&s->mistakes);
}
