/* SPDX-License-Identifier: MIT */
#include "live/collector/states.h"

#include <string.h>

#include "live/collector/collector.h"
#include "live/node/program/health.h"
#include "live/node/program/state_watcher.h"
#include "live/process/processes.h"
#include "topo/states.h"
#include "util/printable.h"

/* The column `reason` of the table `state`. */
static const char *const reasons[GN_STATE_STATUSES] = {
	[GN_STATE_STARTING] = "starting", [GN_STATE_STOPPED] = "stopped",   [GN_STATE_PAUSED] = "paused",
	[GN_STATE_NO_REPLY] = "no reply", [GN_STATE_NO_MATCH] = "no match",
};

struct observation {
	enum gn_state_status status;
	char text[GN_STATE_VALUE_MAX + 1];
};

struct slot {
	struct observation reported; /* by the supervisor */
	struct observation stored;   /* in the last row; it differs from @reported during a pause */
	struct observation failure;  /* the last poll without a value; GN_STATE_KNOWN if there was none */
	gn_time t;		     /* of the last row, or 0 */
	bool had_value;
};

enum phase { RUNNING, PAUSED, STOPPED };

struct tracked_node {
	uint32_t id; /* must be first, for gn_compare_ids() */
	uint32_t generation;
	enum phase phase;
	const struct gn_program *program;
	const void *latest;		     /* the program that was last examined for a health check */
	char pieces[GN_STATE_VALUE_MAX + 1]; /* the text of the next record */
	struct slot *slots;		     /* one per state, and a last one for a health check */
	uint32_t n_slots;
};

struct gn_live_states {
	struct gn_collector *collector;
	const struct gn_nodes *processes;
	struct tracked_node *nodes; /* the nodes that may have states, by ascending ID */
	size_t n, cap;
};

static struct tracked_node *find(const struct gn_live_states *s, uint32_t id)
{
	return s && s->n ? bsearch(&id, s->nodes, s->n, sizeof(*s->nodes), gn_compare_ids) : NULL;
}

static enum phase phase_of(const struct gn_node_process *p)
{
	return !p->pid || p->ending ? STOPPED : p->paused ? PAUSED : RUNNING;
}

/* ---- rows ---- */

static const char *name_of(const struct tracked_node *node, uint32_t i)
{
	return i < node->program->n_states ? node->program->states[i].name : GN_HEALTH_STATE;
}

/* Write a row if state @i of @node has changed since its last row. */
static void store(struct gn_live_states *s, struct tracked_node *node, uint32_t i, gn_time earliest,
		  gn_time t)
{
	static const struct observation paused = { .status = GN_STATE_PAUSED },
					stopped = { .status = GN_STATE_STOPPED };
	struct slot *slot = &node->slots[i];
	const struct observation *now = node->phase == RUNNING	? &slot->reported
					: node->phase == PAUSED ? &paused
								: &stopped;
	const bool is_known = now->status == GN_STATE_KNOWN;
	const gn_time start = s->collector->start;

	if (slot->t && now->status == slot->stored.status &&
	    (!is_known || !strcmp(now->text, slot->stored.text)))
		return;
	slot->stored = *now;
	slot->t = GN_MAX(slot->t, t);
	gn_store_row(s->collector->store, GN_TABLE_STATE,
		     GN_ROW(gn_id(node->id), gn_integer((int64_t)(slot->t - start)),
			    gn_text(name_of(node, i)), gn_text(is_known ? now->text : NULL),
			    gn_integer((int64_t)(earliest - start)), gn_text(reasons[now->status])));
}

static void enter_phase(struct gn_live_states *s, struct tracked_node *node, enum phase phase, gn_time t)
{
	node->phase = phase;
	for (uint32_t i = 0; i < node->n_slots; i++)
		store(s, node, i, t, t);
}

/* Forget the values of a node whose supervisor has been replaced. */
static void enter_generation(struct gn_live_states *s, struct tracked_node *node, uint32_t generation,
			     gn_time t)
{
	node->generation = generation;
	for (uint32_t i = 0; i < node->n_slots; i++)
		node->slots[i].reported.status = GN_STATE_STOPPED;
	enter_phase(s, node, RUNNING, t);
}

/* Add the slot of the health check, which may come with the image that a roll installs. */
static void follow_health(struct gn_live_states *s, struct tracked_node *node)
{
	const struct gn_program *program = s->collector->topology->nodes[node->id].program;

	if (node->latest == program || node->n_slots > program->n_states)
		return;
	const struct gn_healthcheck check = gn_healthcheck_of(program);

	node->latest = program;
	if (!check.command)
		return;
	node->n_slots++;
	gn_store_row(s->collector->store, GN_TABLE_STATE_SOURCE,
		     GN_ROW(gn_id(node->id), gn_text(GN_HEALTH_STATE), gn_text("healthcheck"),
			    gn_integer((int64_t)check.interval), GN_NULL, GN_NULL));
}

/* ---- records ---- */

static bool is_valid_change(const struct gn_live_states *s, const struct tracked_node *node,
			    const struct gn_record *r)
{
	return r->state.index < node->n_slots && r->state.status < GN_STATE_STATUSES &&
	       r->state.generation <= gn_nodes_program(s->processes, node->id)->generation &&
	       r->state.earliest <= r->t && r->t <= gn_now();
}

static void record_change(struct gn_live_states *s, struct tracked_node *node, const struct gn_record *r)
{
	const gn_time ended =
		atomic_load_explicit(&gn_shared_control(s->collector->shared)->ended, memory_order_relaxed);
	struct slot *slot = &node->slots[r->state.index];

	if (r->state.generation < node->generation || (ended && r->t > ended))
		return;
	if (r->state.generation > node->generation)
		enter_generation(s, node, r->state.generation, r->t);
	if (r->state.status == GN_STATE_OVERDUE) {
		const gn_time start = s->collector->start;

		gn_store_row(s->collector->store, GN_TABLE_SLOW_POLL,
			     GN_ROW(gn_id(node->id), gn_text(name_of(node, r->state.index)),
				    gn_integer((int64_t)(r->state.earliest - start)),
				    gn_integer((int64_t)(r->t - start))));
		return;
	}
	slot->reported.status = r->state.status;
	snprintf(slot->reported.text, sizeof(slot->reported.text), "%.*s", r->state.length, node->pieces);
	gn_make_printable(slot->reported.text);
	slot->had_value |= r->state.status == GN_STATE_KNOWN;
	if (r->state.status == GN_STATE_NO_REPLY || r->state.status == GN_STATE_NO_MATCH)
		slot->failure = slot->reported;
	store(s, node, r->state.index, r->state.earliest, r->t);
}

void gn_live_states_record(struct gn_live_states *s, uint32_t id, const struct gn_record *r,
			   uint64_t *refused)
{
	struct tracked_node *node = find(s, id);

	if (node && r->type == GN_RECORD_STATE_TEXT) {
		const size_t at = r->state_text.offset;

		memcpy(node->pieces + at, r->state_text.bytes,
		       GN_MIN(sizeof(r->state_text.bytes), sizeof(node->pieces) - at));
		return;
	}
	if (node)
		follow_health(s, node);
	if (node && is_valid_change(s, node, r))
		record_change(s, node, r);
	else
		++*refused;
}

/* ---- processes ---- */

static void drain(struct gn_live_states *s, const struct tracked_node *node)
{
	gn_collector_drain_one(s->collector, gn_runner_of(s->collector->topology, node->id));
}

static void follow_process(struct gn_live_states *s, struct tracked_node *node, gn_time now)
{
	const struct gn_node_process *p = gn_nodes_program(s->processes, node->id);

	if (phase_of(p) == node->phase && p->generation == node->generation)
		return;
	drain(s, node); /* the changes before this one */

	if (p->generation != node->generation)
		enter_generation(s, node, p->generation, now);
	enter_phase(s, node, phase_of(p), now);
}

void gn_live_states_follow_processes(struct gn_live_states *s)
{
	const gn_time now = s && s->n ? gn_now() : 0;

	for (uint32_t i = 0; s && i < s->n; i++)
		follow_process(s, &s->nodes[i], now);
}

void gn_live_states_refresh(struct gn_live_states *s)
{
	gn_live_states_follow_processes(s);

	for (uint32_t i = 0; s && i < s->n; i++)
		drain(s, &s->nodes[i]);
}

bool gn_live_states_has(const struct gn_live_states *s, uint32_t id, const char *value)
{
	const struct tracked_node *node = find(s, id);
	/* Consult the process, which an action may have stopped a moment ago. */
	const struct gn_node_process *p = node ? gn_nodes_program(s->processes, id) : NULL;

	if (!p || phase_of(p) != RUNNING || p->generation != node->generation)
		return false;
	for (uint32_t i = 0; i < node->n_slots; i++) {
		const struct observation *o = &node->slots[i].reported;

		if (o->status == GN_STATE_KNOWN && !strcmp(o->text, value))
			return true;
	}
	return false;
}

/* ---- warnings ---- */

/* Describe in @ret why state @i never had a value in the @n nodes of a group. Return: false if it had one. */
static bool explain_no_value(const struct gn_live_states *s, const struct tracked_node *group, uint32_t n,
			     uint32_t i, struct gn_err *ret)
{
	const struct gn_state_plan *plan = &group->program->states[i];
	const struct observation *failure = NULL;

	for (uint32_t k = 0; k < n; k++) {
		if (group[k].slots[i].had_value)
			return false;
		if (group[k].slots[i].failure.status != GN_STATE_KNOWN)
			failure = &group[k].slots[i].failure;
	}
	const char *why = !gn_state_is_polled(plan)		 ? "no line of the output matches \"output\""
			  : !failure				 ? "no poll has completed"
			  : failure->status == GN_STATE_NO_MATCH ? "the reply does not match: "
								 : "the poll failed: ";

	gn_fail(ret, 0, "the state \"%s\" of %s never had a value; %s%s", plan->name,
		s->collector->topology->nodes[group->id].group, why, failure ? failure->text : "");
	return true;
}

void gn_live_states_warn(const struct gn_live_states *s, void (*warn)(void *context, const char *text),
			 void *context)
{
	struct gn_err why;

	for (uint32_t first = 0, n; s && first < s->n; first += n) {
		const struct tracked_node *group = &s->nodes[first];

		n = gn_group_of(s->collector->topology, group->id)->count;
		for (uint32_t i = 0; i < group->program->n_states; i++)
			if (explain_no_value(s, group, n, i, &why))
				warn(context, why.text);
	}
}

/* ---- creation and destruction ---- */

static void add_node(struct gn_live_states *s, uint32_t id, const struct gn_program *program)
{
	const uint32_t n = program->n_states;
	struct slot *slots = gn_alloc(n + 1, sizeof(*slots));

	*GN_APPEND(s->nodes, s->n, s->cap) =
		(struct tracked_node){ .id = id, .program = program, .slots = slots, .n_slots = n };
	for (uint32_t i = 0; i <= n; i++)
		slots[i].reported.status = GN_STATE_STOPPED;
	for (uint32_t i = 0; i < n; i++) {
		const struct gn_state_plan *plan = &program->states[i];
		const char *kind =
			gn_state_is_polled(plan) ? gn_client_kinds[plan->poll.kind].name : "output";
		GN_CLEANUP(gn_free_p) char *key = gn_format("otherwise_%s", plan->name);

		gn_store_row(s->collector->store, GN_TABLE_STATE_SOURCE,
			     GN_ROW(gn_id(id), gn_text(plan->name), gn_text(kind),
				    gn_state_is_polled(plan) ? gn_integer((int64_t)plan->every) : GN_NULL,
				    gn_text(plan->leader),
				    plan->leaders ? gn_integer(plan->leaders) : GN_NULL));
		if (plan->otherwise)
			gn_store_meta(s->collector->store, key, plan->otherwise);
	}
	follow_health(s, &s->nodes[s->n - 1]);
}

struct gn_live_states *gn_live_states_new(struct gn_collector *c, const struct gn_nodes *nodes)
{
	const struct gn_topology *t = c->topology;
	struct gn_live_states *s = gn_alloc(1, sizeof(*s));

	s->collector = c;
	s->processes = nodes;
	for (uint32_t id = 0; id < t->n_nodes; id++) {
		const struct gn_program *program = t->nodes[id].program;

		if (program && (program->n_states || program->healthcheck))
			add_node(s, id, program);
	}
	return s;
}

struct gn_live_states *gn_live_states_free(struct gn_live_states *s)
{
	for (uint32_t i = 0; s && i < s->n; i++)
		free(s->nodes[i].slots);
	if (s)
		free(s->nodes);
	free(s);
	return NULL;
}
