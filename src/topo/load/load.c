/* SPDX-License-Identifier: MIT */
/* Loads a topology: reads its file, applies the overrides and the default name, and runs the planning steps
 * in order. The memory of the resulting plan is released here too. */
#include <inttypes.h>
#include <string.h>

#include "proto/proto.h"
#include "topo/load/load.h"
#include "topo/ethernet/planning.h"
#include "topo/evaluation/evaluation.h"
#include "topo/gossip/gossip.h"
#include "topo/layout/layout.h"
#include "topo/programs/programs.h"
#include "topo/routing/routing.h"
#include "topo/schedule/schedule.h"
#include "topo/load/warnings.h"

bool gn_override_has_key(const char *assignment, const char *keys)
{
	char key[32];

	snprintf(key, sizeof(key), "%.*s", (int)strcspn(assignment, ".="), assignment);
	return *key && gn_has_word(keys, key);
}

/* Apply the overrides of the keys on which the translation of a Compose project depends, or the others. */
static void apply_sets(struct gn_yaml_reader *r, struct gn_yaml *root, const struct gn_load_options *o,
		       bool early)
{
	for (size_t i = 0; i < o->n_sets; i++) {
		if (early != gn_override_has_key(o->sets[i], "compose regions"))
			continue;
		GN_CLEANUP(gn_free_p) char *what = gn_format("--set %s", o->sets[i]);

		gn_yaml_set(r, root, o->sets[i], gn_diag_add_source(r->diag, what));
	}
}

/* Replace the names of the topology's regions, and keep its other settings for them. */
static void apply_regions(struct gn_yaml_reader *r, struct gn_yaml *root, const char *names)
{
	const struct gn_yaml *old = gn_yaml_get(root, "regions");
	GN_CLEANUP(gn_free_p)
	char *set = gn_format("regions%s=[%s]", old && old->kind == GN_YAML_MAP ? ".names" : "", names);

	gn_yaml_set(r, root, set, gn_diag_add_source(r->diag, "--regions"));
}

static void expand_compose(struct gn_yaml_reader *r, struct gn_yaml *root, const struct gn_load_options *o)
{
	const struct gn_compose_choice *c = &o->compose;
	const struct gn_yaml *key = gn_yaml_get(root, "compose");

	if (key && o->expand_compose)
		o->expand_compose(r, root, o);
	else if (key)
		gn_diag_error(
			r->diag, key->key_loc,
			"the services of a Compose file can be neither simulated nor graded; use gossipnet run");
	else if ((c->files && *c->files) || (c->profiles && *c->profiles) || (c->env_files && *c->env_files))
		gn_diag_error(
			r->diag, root->loc,
			"--file, --profile and --env-file need a Compose file or a topology with the key \"compose\"");
}

/* Return: false if the tree is incomplete because of an error in a Compose project. */
static bool apply_options(struct gn_yaml_reader *r, struct gn_yaml *root, const struct gn_load_options *o)
{
	apply_sets(r, root, o, true);
	if (o->regions)
		apply_regions(r, root, o->regions);
	const size_t errors = gn_diag_count(r->diag);

	expand_compose(r, root, o);
	if (r->diag->no_memory || gn_diag_count(r->diag) > errors)
		return false;
	apply_sets(r, root, o, false);
	if (o->seed) {
		char text[24];

		snprintf(text, sizeof(text), "%" PRIu64, *o->seed);
		gn_yaml_put(root, gn_yaml_scalar(r, "seed", text,
						 (struct gn_location){
							 .source = gn_diag_add_source(r->diag, "--seed") }));
	}
	return true;
}

void gn_name_of_file(const char *file, char ret[GN_NODE_NAME_MAX + 1])
{
	static const char *const suffixes[] = { ".yaml", ".yml" };
	const char *base = strrchr(file, '/') ? strrchr(file, '/') + 1 : file;
	size_t n = strlen(base);

	for (size_t i = 0; i < GN_ARRAY_LEN(suffixes); i++) {
		size_t suffix = strlen(suffixes[i]);

		if (n > suffix && !strcmp(base + n - suffix, suffixes[i])) {
			n -= suffix;
			break;
		}
	}
	snprintf(ret, GN_NODE_NAME_MAX + 1, "%.*s", (int)n, base);
	for (char *c = ret; *c; c++) {
		const char one[2] = { *c, '\0' };

		if (gn_name_error(one) && (c == ret || (*c != '-' && *c != '.')))
			*c = '_';
	}
	if (!*ret)
		snprintf(ret, GN_NODE_NAME_MAX + 1, "topology");
}

static void plan_top(struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;

	p->t.seed = raw->seed.number;
	gn_planning_until(p);
	gn_planning_dates(p);
	p->t.log = (enum gn_record_level)raw->log.number;
	p->t.name = raw->name.text ? gn_arena_copy(&p->arena, raw->name.text, strlen(raw->name.text)) : "";
}

/* When a step runs. Only the steps marked ALWAYS run after an error, so that one load reports many errors. */
enum {
	ALWAYS = 0,
	LINKED = 1 << 0,       /* in a topology with links */
	IDEAL = 1 << 1,	       /* in one without */
	NETWORK_ONLY = 1 << 2, /* in one with links, for gn_load_options.network_only */
};

/* A step has .try_plan instead of .plan if it can end the planning. */
static const struct step {
	unsigned when;
	void (*plan)(struct gn_planning *p);
	int (*try_plan)(struct gn_planning *p);
} steps[] = {
	{ ALWAYS, .plan = gn_planning_nodes },
	{ ALWAYS, .plan = gn_planning_sidecars },
	{ ALWAYS, .try_plan = gn_planning_nets },
	{ ALWAYS, .plan = gn_planning_net_addresses },
	{ ALWAYS, .try_plan = gn_planning_links },
	{ ALWAYS, .try_plan = gn_planning_regions },
	{ ALWAYS, .try_plan = gn_planning_net_links },
	{ ALWAYS, .try_plan = gn_planning_region_links },
	{ ALWAYS, .plan = gn_planning_class_links },
	{ ALWAYS, .plan = gn_planning_lan_kind },
	{ ALWAYS, .plan = gn_planning_states },
	{ ALWAYS, .plan = gn_planning_lifecycle },
	{ ALWAYS, .plan = gn_planning_access },
	{ ALWAYS, .try_plan = gn_planning_network },
	{ ALWAYS, .try_plan = gn_planning_members },
	{ ALWAYS, .try_plan = gn_planning_gossip },
	{ ALWAYS, .try_plan = gn_planning_events },
	{ ALWAYS, .plan = gn_planning_streams },
	{ ALWAYS, .plan = gn_planning_clients },
	{ ALWAYS, .try_plan = gn_planning_schedule },
	{ ALWAYS, .plan = gn_planning_hunt },
	{ ALWAYS, .plan = gn_planning_port_entries },
	{ IDEAL, .plan = gn_planning_naming },
	{ LINKED | NETWORK_ONLY, .try_plan = gn_planning_ports },
	{ LINKED | NETWORK_ONLY, .plan = gn_planning_lans },
	{ LINKED | NETWORK_ONLY, .plan = gn_planning_addresses },
	{ LINKED | IDEAL, .try_plan = gn_planning_overlay },
	{ LINKED | IDEAL, .try_plan = gn_planning_origins },
	{ LINKED | IDEAL, .try_plan = gn_planning_prepare },
	{ LINKED | NETWORK_ONLY, .try_plan = gn_planning_routes },
	{ LINKED | NETWORK_ONLY, .plan = gn_planning_ethernet },
	{ LINKED | NETWORK_ONLY, .plan = gn_planning_naming },
	{ LINKED, .plan = gn_planning_new_addresses },
	{ LINKED | IDEAL, .plan = gn_planning_configured },
	{ LINKED | IDEAL | NETWORK_ONLY, .plan = gn_planning_capture },
	{ LINKED | IDEAL, .plan = gn_planning_checks },
	{ LINKED, .plan = gn_planning_pairs },
	{ LINKED, .plan = gn_planning_variables },
	{ LINKED, .plan = gn_planning_power },
	{ LINKED, .plan = gn_planning_outbound_only },
	{ LINKED, .plan = gn_planning_client_addresses },
	{ LINKED, .plan = gn_planning_debuggers },
};

static bool applies(const struct gn_planning *p, const struct step *s)
{
	if (p->options->network_only)
		return !p->t.ideal && s->when & NETWORK_ONLY;
	return s->when & (p->t.ideal ? IDEAL : LINKED);
}

static int run_steps(struct gn_planning *p)
{
	int r = 0;

	plan_top(p);
	gn_planning_usage(p);
	for (const struct step *s = steps; !r && s < steps + GN_ARRAY_LEN(steps); s++) {
		if (s->when != ALWAYS && (!applies(p, s) || gn_diag_has_errors(p->diag)))
			continue;
		if (s->plan)
			s->plan(p);
		else
			r = s->try_plan(p);
	}
	return r;
}

static void free_planning_state(struct gn_planning *p)
{
	free(gn_steal_ptr(&p->ends));
	free(gn_steal_ptr(&p->generated));
	free(gn_steal_ptr(&p->link_places));
	free(gn_steal_ptr(&p->shapes));
	free(gn_steal_ptr(&p->lans));
	free(gn_steal_ptr(&p->lan_members));
	free(gn_steal_ptr(&p->by_address));
	p->raw = NULL;
	p->reader = NULL;
	p->diag = NULL;
	p->limits = NULL;
	p->options = NULL;
}

struct gn_topology *gn_topology_free(struct gn_topology *t)
{
	struct gn_planning *p = (struct gn_planning *)t; /* t is the first member */

	if (!p)
		return NULL;
	free_planning_state(p);
	free(p->nodes);
	free(p->groups);
	free(p->links);
	free(p->ports);
	free(p->routes);
	free(p->members);
	free(p->first_peer);
	free(p->peers);
	free(p->events);
	free(p->actions);
	free(p->origin);
	free(p->files);
	free(p->resolved);
	gn_names_done(&p->names);
	gn_arena_done(&p->arena);
	free(p);
	return NULL;
}

static void plan_free_p(struct gn_planning **p)
{
	gn_topology_free((struct gn_topology *)*p);
}

/* Remove all events and all `gossip:` keys except `on`, for gn_load_options.network_only. */
static void strip_gossip(struct gn_yaml *tree)
{
	struct gn_yaml *gossip = gn_yaml_get(tree, "gossip"), *events = gn_yaml_get(tree, "events");
	struct gn_yaml *on = gossip ? gn_yaml_get(gossip, "on") : NULL;

	if (gossip) {
		gossip->first = gossip->last = on;
		gossip->n = on != NULL;
	}
	if (on)
		on->next = NULL;
	if (events) {
		events->first = events->last = NULL;
		events->n = 0;
	}
}

/* Discard a decoded link; the caller decodes it only to collect diagnostics. */
static int ignore_link(void *ctx GN_UNUSED, const void *decoded GN_UNUSED)
{
	return 0;
}

static int plan_tree(struct gn_planning *p, struct gn_yaml_reader *r, const struct gn_load_options *o)
{
	GN_CLEANUP(gn_arena_done) struct gn_arena scratch = { 0 };
	struct gn_raw_topology *raw = gn_arena_alloc(&scratch, sizeof(*raw));
	bool file_errors = gn_diag_has_errors(p->diag);
	char name[GN_NODE_NAME_MAX + 1];

	if (!apply_options(r, p->tree, o))
		return 0;
	p->origin = realpath(o->file, NULL);
	gn_name_of_file(o->file, name);
	if (!gn_yaml_get(p->tree, "name")) {
		struct gn_yaml *y = gn_yaml_scalar(r, "name", o->name ? o->name : name, p->tree->loc);

		y->quoted = gn_yaml_is_null(y); /* as for null.yaml */
		gn_yaml_put(p->tree, y);
	}
	if (o->network_only)
		strip_gossip(p->tree);
	int result;

	gn_profiles_apply(r, p->tree);
	gn_schema_walk_as(&gn_topology_schema, p->tree, raw, &scratch, p->diag);
	p->raw = raw;
	/* Skip planning after a file error: names defined in an unreadable include would be reported as
	 * unknown. */
	if (!file_errors && !p->diag->no_memory)
		result = run_steps(p);
	else
		result = gn_schema_each(&gn_link_schema, raw->links.bad ? NULL : raw->links.at, p->diag,
					ignore_link, NULL);
	if (!result && !gn_diag_has_errors(p->diag)) {
		gn_find_unsupported_keys(p);
		gn_make_paths_absolute(p);
	}
	free_planning_state(p);
	return result;
}

static int load(const struct gn_load_options *o, const char *text, size_t n, const struct gn_limits *limits,
		struct gn_diagnostics *diag, struct gn_topology **ret)
{
	GN_CLEANUP(plan_free_p) struct gn_planning *p = gn_alloc(1, sizeof(*p));
	int r = 0;

	struct gn_yaml_reader reader = {
		.editor = o->editor,
		.arena = &p->arena,
		.diag = diag,
		.limits = limits,
		.root_key = o->within,
		.translate = o->translate,
		.sets_once = o->sets_once,
		.empty_error = "the file is empty: a topology needs the key \"nodes\" or \"generate\"",
		.profile_dir = o->profile_dir,
		.not_map_error = "a topology must be a YAML map, with lines such as \"duration: 10s\"",
	};

	p->t.names = &p->names;
	p->reader = diag->reader = &reader;
	p->diag = diag;
	p->limits = limits;
	p->options = o;
	p->tree = text ? gn_yaml_read_text(&reader, o->file, text, n) : gn_yaml_read_file(&reader, o->file);
	if (p->tree && o->editor)
		o->editor->on_merged(o->editor->context, &reader, p->tree);
	if (p->tree)
		r = plan_tree(p, &reader, o);
	diag->reader = NULL;
	p->tables = reader.tables;
	p->t.warnings = reader.warnings;
	p->t.n_warnings = reader.n_warnings;
	if (r || diag->no_memory)
		return r == -E2BIG ? 0 : -ENOMEM; /* -E2BIG has been recorded in the report */
	if (!gn_diag_has_errors(diag))
		*ret = &((struct gn_planning *)gn_steal_ptr(&p))->t;
	return 0;
}

int gn_topology_load_text(const struct gn_load_options *o, const char *text, size_t n,
			  const struct gn_limits *limits, struct gn_topology **ret,
			  struct gn_diag_lines *errors)
{
	struct gn_diagnostics diag = { .suggestions_left = 500000,
				       .sets_from = o->sets_from,
				       .root = o->root };
	struct gn_load_options filled = *o;

	filled.find_protocol = o->find_protocol ?: gn_plugin_find;
	filled.protocol_at = o->protocol_at ?: gn_protocol_at;
	filled.profile_dir = o->profile_dir ?: gn_profile_dir;
	int r = load(&filled, text, n, limits, &diag, ret);

	if (!r)
		r = gn_diag_format(&diag, errors);
	gn_diag_done(&diag);
	return r;
}

int gn_topology_load(const struct gn_load_options *o, struct gn_topology **ret, struct gn_diag_lines *errors)
{
	return gn_topology_load_text(o, NULL, 0, gn_limits_default(), ret, errors);
}
