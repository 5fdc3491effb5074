/* SPDX-License-Identifier: MIT */
/* Plans the supervision of programs: what each waits for (`depends_on`), when it counts as healthy
 * (`healthcheck`, or `ready`), and how often it starts again (`max_restarts`). */
#include <string.h>

#include "topo/programs/programs.h"
#include "topo/states.h"

/* The planning state of the program of one group. */
struct entry {
	const struct gn_raw_node *raw;
	struct gn_program *program; /* NULL if the group has none */
	struct gn_location *places; /* by dependency */
	bool completes;		    /* another program waits for its completion */
	/* The search for cycles: the group that led here, and the next dependency to follow. */
	enum { UNSEEN, OPEN, CLOSED } mark;
	struct entry *parent;
	uint32_t next;
};

static struct entry *entry_of(const struct gn_planning *p, struct entry *all, uint32_t node)
{
	return &all[gn_group_of(&p->t, node) - p->t.groups];
}

/* ---- health checks and restarts ---- */

static void plan_healthcheck(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	static const struct gn_raw_healthcheck of_image;
	const struct gn_field *f = &n->healthcheck;
	const struct gn_raw_healthcheck *raw = f->items ? f->items : &of_image;

	if (f->at ? !f->items && !f->number : !ret->container)
		return;
	struct gn_healthcheck *h = gn_arena_alloc(&p->arena, sizeof(*h));

	*h = (struct gn_healthcheck){ .interval = raw->interval.number,
				      .timeout = raw->timeout.number,
				      .start_period = raw->start_period.number,
				      .start_interval = raw->start_interval.number,
				      .retries = (uint32_t)raw->retries.number };
	ret->healthcheck = h;
	if (!ret->container && !raw->command.at)
		gn_value_error(p, f->at,
			       "\"healthcheck\" needs the key \"command\", because the node has no image");
	for (uint32_t i = 0; i < ret->n_states; i++)
		if (!strcmp(ret->states[i].name, GN_HEALTH_STATE))
			gn_value_error(p, n->state.at,
				       "the state \"" GN_HEALTH_STATE
				       "\" records the node's health check; choose "
				       "another name, or write \"healthcheck: false\"");
	gn_planning_command(p, &raw->command, &h->command);
}

static void plan_restarts(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	ret->max_restarts = (uint32_t)n->max_restarts.number;
	if (n->max_restarts.at && ret->restart == GN_RESTART_NEVER)
		gn_key_error(p, n->max_restarts.at,
			     "\"max_restarts\" needs a restart policy; add \"restart: on-failure\"");
}

/* ---- dependencies ---- */

/* Decode an item of `depends_on`, which @has_key in the map form. Return: whether it is valid. */
static bool decode_dependency(struct gn_planning *p, const struct gn_yaml *y, bool has_key,
			      struct gn_dependency *ret)
{
	struct gn_yaml name = { .kind = GN_YAML_SCALAR, .text = y->key, .loc = y->key_loc };
	const struct gn_field written = { .at = has_key ? &name : y, .text = has_key ? y->key : y->text };
	struct gn_raw_dependency raw = { .required.number = true };
	struct gn_name nodes;

	if (!has_key && y->kind != GN_YAML_SCALAR) {
		gn_value_error(p, y, "depends_on must be a list of names, or a map such as {db: healthy}");
		return false;
	}
	if (has_key && y->kind == GN_YAML_MAP)
		gn_schema_walk_as(&gn_dependency_schema, y, &raw, &p->arena, p->diag);
	else if (has_key)
		raw.raw.bad = !gn_schema_decode(gn_dependency_schema.keys, y, &raw.condition, p->diag);
	if (!gn_planning_resolve(p, &written, &nodes) || raw.raw.bad || !nodes.count)
		return false;
	*ret = (struct gn_dependency){ written.text, nodes.first, nodes.count,
				       (enum gn_condition)raw.condition.number, raw.required.number };
	return true;
}

/* Check that @target can meet the condition of @d. Return: false if it has no program. */
static bool await(struct gn_planning *p, const struct entry *waiting, const struct gn_dependency *d,
		  struct entry *target, struct gn_location at)
{
	struct gn_program *program = target->program;

	if (!program) {
		if (gn_region_named(&p->t, &(struct gn_name){ .first = d->first, .count = d->count }))
			gn_diag_error(p->diag, at, "%s is a region; \"depends_on\" takes nodes and groups",
				      d->name);
		else if (!target->raw || !target->raw->raw.bad)
			gn_diag_error(p->diag, at,
				      "%s runs no program to wait for; give it a \"command\" or "
				      "an \"image\", or remove it from \"depends_on\"",
				      d->name);
		return false;
	}
	program->is_awaited = true;
	if (d->condition == GN_HEALTHY && !program->healthcheck && !gn_program_has_ready_condition(program))
		gn_diag_error(p->diag, at, GN_NO_HEALTH_FORMAT, waiting->raw->name.text, d->name);
	if (d->condition != GN_COMPLETED)
		return true;
	target->completes = true;
	if (!target->raw->expect.at)
		program->expect = GN_EXPECT_NO_FAILURE;
	else if (program->expect == GN_EXPECT_RUNNING)
		gn_diag_error(p->diag, at,
			      "%s cannot complete, because it has \"expect: running\"; remove that key",
			      d->name);
	return true;
}

static void plan_dependencies(struct gn_planning *p, struct entry *all, struct entry *e)
{
	const struct gn_yaml *written = e->raw->depends_on.at;
	const bool is_single = written->kind == GN_YAML_SCALAR, is_map = written->kind == GN_YAML_MAP;
	struct gn_dependency *list = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*list));

	e->places = gn_arena_alloc(&p->arena, (written->n + 1) * sizeof(*e->places));
	e->program->dependencies = list;
	for (const struct gn_yaml *y = is_single ? written : written->first; y;
	     y = is_single ? NULL : y->next) {
		const uint32_t i = e->program->n_dependencies;

		e->places[i] = is_map ? y->key_loc : y->loc;
		if (decode_dependency(p, y, is_map, &list[i]) &&
		    await(p, e, &list[i], entry_of(p, all, list[i].first), e->places[i]))
			e->program->n_dependencies++;
	}
}

/* Report the cycle that the last dependency followed from @last closes by leading back to @first. */
static void report_cycle(struct gn_planning *p, const struct entry *first, const struct entry *last)
{
	enum { SHOWN = 8 };
	const char *path = first->raw->name.text;
	const struct entry *e = last;

	for (int n = 0; e != first && n < SHOWN; e = e->parent, n++)
		path = gn_arena_format(&p->arena, "%s -> %s", e->raw->name.text, path);
	gn_diag_error(p->diag, last->places[last->next - 1],
		      "the dependencies form a cycle: %s -> %s%s; remove one of them", first->raw->name.text,
		      e == first ? "" : "... -> ", path);
}

/* Time zero cannot wait for a program that waits for a delayed one, so such a program is delayed as well. */
static void inherit_delay(const struct gn_topology *t, const struct entry *e)
{
	for (uint32_t i = 0; !e->raw->start.at && i < e->program->n_dependencies; i++) {
		const struct gn_dependency *d = &e->program->dependencies[i];
		const uint32_t last = d->first + d->count - 1;

		e->program->delayed_start |= t->nodes[last].program->delayed_start;
		e->program->start = GN_MAX(e->program->start, gn_program_start_time(t, last));
	}
}

/* Search depth first from @e, without recursion, because a chain may be as long as the file. */
static void search(struct gn_planning *p, struct entry *all, struct entry *e)
{
	while (e) {
		e->mark = OPEN;
		if (e->next == e->program->n_dependencies) {
			inherit_delay(&p->t, e);
			e->mark = CLOSED;
			e = e->parent;
			continue;
		}
		struct entry *target = entry_of(p, all, e->program->dependencies[e->next++].first);

		if (target->mark == OPEN)
			report_cycle(p, target, e);
		if (target->mark == UNSEEN) {
			target->parent = e;
			e = target;
		}
	}
}

/* ---- the planning step ---- */

/* A `ready` without a condition only sets the time limit of a health check or of a job. */
static void check_ready(struct gn_planning *p, const struct entry *e)
{
	const struct gn_raw_ready *ready = e->raw->ready.items;

	if (ready && !ready->output.at && !ready->port.at && !ready->command.at && !e->program->speaks &&
	    !(ready->timeout.at && (e->program->healthcheck || e->completes)))
		gn_diag_error(p->diag, ready->raw.loc, GN_READY_KEYS_MESSAGE);
}

static void plan_entries(struct gn_planning *p, struct entry *all)
{
	const struct gn_raw_node *written = p->raw->nodes.items;

	for (const struct gn_raw_node *n = written; n < written + p->raw->nodes.n; n++) {
		struct gn_name name;

		if (!n->name.text || !gn_names_resolve(&p->names, n->name.text, &name) || !name.count)
			continue;
		struct entry *e = entry_of(p, all, name.first);

		if (e->raw) /* the name is a duplicate */
			continue;
		e->raw = n;
		e->program = n->raw.bad ? NULL : (struct gn_program *)p->nodes[name.first].program;
		if (!e->program)
			continue;
		plan_restarts(p, n, e->program);
		plan_healthcheck(p, n, e->program);
	}
}

void gn_planning_lifecycle(struct gn_planning *p)
{
	if (!p->nodes || !p->raw->nodes.items || !p->t.n_groups)
		return;
	GN_CLEANUP(gn_free_p) struct entry *all = gn_alloc(p->t.n_groups, sizeof(*all));
	plan_entries(p, all);

	for (uint32_t g = 0; g < p->t.n_groups; g++)
		if (all[g].program && all[g].raw->depends_on.at)
			plan_dependencies(p, all, &all[g]);
	for (uint32_t g = 0; g < p->t.n_groups; g++) {
		if (all[g].program && all[g].mark == UNSEEN)
			search(p, all, &all[g]);
		if (all[g].program)
			check_ready(p, &all[g]);
	}
}
