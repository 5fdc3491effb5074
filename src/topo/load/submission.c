/* SPDX-License-Identifier: MIT */
#include "topo/load/submission.h"

#include <string.h>

#include "config/keys.h"
#include "util/printable.h"

enum { ERRORS_MAX = 200, NODES_MAX = 1000, LINKS_MAX = 2000, BYTES_MAX = 1 << 20 };

struct grading {
	const char *tasks;
	struct gn_location
		error_places[ERRORS_MAX]; /* error positions in the student's file, in discovery order */
	size_t n_errors;
	size_t n_removed; /* settings removed during the latest load */
};

/* ---- reducing the file to its network, and adding the checks ---- */

/* Remove all keys except those listed in @words, the Ethernet keys, and unknown keys, which are reported
 * later. */
static void keep_keys(struct gn_yaml *map, const struct gn_schema *s, const char *words)
{
	for (struct gn_yaml *y = map->kind == GN_YAML_MAP ? map->first : NULL; y; y = y->next) {
		const struct gn_key *k = gn_key_find(s, y->key);

		if (k && !k->kinds && !gn_has_word(words, k->name))
			gn_yaml_remove(map, y);
	}
}

/* Apply keep_keys() to each entry of a list, and return the number of entries. */
static uint32_t keep_keys_in(struct gn_yaml *list, const struct gn_schema *s, const char *words)
{
	for (struct gn_yaml *y = list ? list->first : NULL; y; y = y->next)
		keep_keys(y, s, words);
	return list ? list->n : 0;
}

static void add_tasks(const struct gn_yaml_reader *student, struct gn_yaml *tree, const char *file)
{
	static const char needed[] = "the tasks file needs checks, such as checks: [{node: h1, reaches: h2}]";
	struct gn_yaml_reader r = { .arena = student->arena,
				    .diag = student->diag,
				    .limits = gn_limits_default(),
				    .empty_error = needed,
				    .not_map_error = needed };
	const struct gn_yaml *tasks = gn_yaml_read_file(&r, file),
			     *checks = tasks ? gn_yaml_get(tasks, "checks") : NULL;

	if (tasks && (!checks || !checks->n))
		gn_diag_error(r.diag, tasks->loc, needed);
	for (struct gn_yaml *y = tasks ? tasks->first : NULL, *next; y; y = next) {
		next = y->next;
		if (!gn_key_find(&gn_topology_schema, y->key))
			gn_key_report_unknown(&gn_topology_schema, y, r.diag);
		else if (gn_has_word("checks routing", y->key))
			gn_yaml_put(tree, y);
	}
}

/* Reduce the student's file to its network. Shaping is removed, because a long delay would fake
 * unreachability and loss would make the score random. */
static void on_merged(void *context, struct gn_yaml_reader *r, struct gn_yaml *tree)
{
	const struct grading *g = context;

	keep_keys(tree, &gn_topology_schema, "nodes links generate seed lan routing tuned");
	keep_keys_in(gn_yaml_get(tree, "nodes"), &gn_node_schema, "name count first kind mtu label");
	const uint32_t links = keep_keys_in(gn_yaml_get(tree, "links"), &gn_link_schema,
					    "between spread over mtu a b label");
	const uint32_t graphs = keep_keys_in(
		gn_yaml_get(tree, "generate"), &gn_generate_schema,
		"graph name kind nodes rows columns branching depth degree probability edges rewire");

	add_tasks(r, tree, g->tasks);
	if ((!links && !graphs) || gn_yaml_get(tree, "routing"))
		gn_yaml_put(tree, gn_yaml_scalar(r, "lan", "ethernet", tree->loc));
	gn_yaml_put(tree, gn_yaml_scalar(r, "strict", "false", tree->loc));
}

/* ---- error recovery ---- */

static bool is_at(struct gn_location a, struct gn_location b)
{
	return a.line == b.line && a.col == b.col;
}

/* Give an invalid ip, gateway or via a value that does not work, because removing the key would make the
 * planner choose a correct value. Return whether @y was changed. */
static bool neutralize(struct gn_yaml *y)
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

/* Remove the innermost YAML node that starts at @at. Return whether one was found. */
static bool remove_at(struct gn_yaml *parent, struct gn_location at)
{
	for (struct gn_yaml *y = parent->first; y; y = y->next) {
		if (remove_at(y, at))
			return true;
		if (!is_at(y->loc, at) && !(y->key && is_at(y->key_loc, at)))
			continue;
		if (!y->key || !neutralize(y))
			gn_yaml_remove(parent, y);
		if (!parent->n && parent->key)
			neutralize(parent);
		return true;
	}
	return false;
}

static void on_parsed(void *context, struct gn_yaml *root)
{
	struct grading *g = context;

	for (size_t i = 0; root->loc.source == 0 && i < g->n_errors; i++)
		g->n_removed += remove_at(root, g->error_places[i]);
}

/* Parse the position from a diagnostic of the form "FILE:LINE:COL: message". Return whether FILE equals
 * @file. */
static bool place_of(const char *line, const char *file, struct gn_location *ret)
{
	const size_t n = strlen(file);
	const bool ours = !strncmp(line, file, n) && line[n] == ':';

	if (!ours || sscanf(line + n, ":%u:%u:", &ret->line, &ret->col) != 2)
		*ret = (struct gn_location){ .line = 0 };
	return ours;
}

/* Record a diagnostic, unless an earlier error had the same position: removing that setting caused this
 * diagnostic. */
static void add_diagnostic(const struct grading *g, const char *file, const char *line,
			   struct gn_diag_lines *ret)
{
	struct gn_location at;

	if (ret->n && !strcmp(line, ret->lines[ret->n - 1]))
		return;
	place_of(line, file, &at);
	for (size_t i = 0; i < g->n_errors; i++)
		if (is_at(g->error_places[i], at))
			return;
	gn_diag_lines_add(ret, gn_strdup(line));
	gn_make_printable(ret->lines[ret->n - 1]);
}

/* Load the file repeatedly, removing only the first error each time, because the other errors may follow
 * from it. */
static int load_network(struct grading *g, const struct gn_load_options *o, struct gn_submission *ret)
{
	struct gn_limits limits = *gn_limits_default();
	int r;

	limits.file_bytes = BYTES_MAX;
	limits.nodes = limits.ideal_nodes = NODES_MAX;
	limits.links = LINKS_MAX;
	limits.include = false;
	while (g->n_errors < ERRORS_MAX) {
		GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines found = { 0 };

		g->n_removed = 0;
		r = gn_topology_load_text(o, NULL, 0, &limits, &ret->topology, &found);
		if (r != -EINVAL)
			return r;
		if (g->n_removed < g->n_errors) /* the last error has no setting that can be removed */
			return 0;
		add_diagnostic(g, o->file, found.lines[0], &ret->diagnostics);
		if (!place_of(found.lines[0], o->file, &g->error_places[g->n_errors++]))
			return -EINVAL;
	}
	return 0;
}

int gn_submission_load(const struct gn_load_options *o, const char *tasks, struct gn_submission *ret)
{
	static const char nothing[] = "nodes: [{name: nobody}]";
	struct grading g = { .tasks = tasks };
	const struct gn_yaml_editor editor = { on_parsed, on_merged, &g };
	const struct gn_load_options alone = { .file = tasks, .editor = &editor };
	struct gn_load_options edited = *o;
	int r = gn_topology_load_text(&alone, nothing, strlen(nothing), gn_limits_default(), &ret->tasks,
				      &ret->diagnostics);

	edited.editor = &editor;
	if (r == 0)
		r = load_network(&g, &edited, ret);
	for (uint32_t i = 0; r == 0 && ret->topology && i < ret->topology->n_warnings; i++)
		add_diagnostic(&g, o->file, ret->topology->warnings[i], &ret->diagnostics);
	return r;
}

void gn_submission_done(struct gn_submission *s)
{
	gn_topology_free(s->tasks);
	gn_topology_free(s->topology);
	gn_diag_lines_done(&s->diagnostics);
}
