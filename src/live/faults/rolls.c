/* SPDX-License-Identifier: MIT */
/*
 * Rolling restarts and upgrades. A roll has two actions for each node, which stop and start it. The roll's
 * stand-in stays in the queue, where it holds back the entries that follow it, and executes each action once
 * the nodes allow it. An upgrade replaces the node's program in the main process's plan, which the next
 * supervisor inherits.
 */
#include "live/collector/states.h"
#include "live/faults/orders.h"
#include "live/faults/programs.h"
#include "live/node/container/container.h"
#include "live/node/program/health.h"
#include "live/node/program/process.h"
#include "topo/states.h"
#include "util/log.h"
#include "util/printable.h"

#define BLOCKED_TIMEOUT (60 * GN_SEC) /* how long other faults or dependencies may hold up a step */

struct gn_roll {
	struct gn_roll *previous;
	struct queued stand_in;
	uint32_t plan;
	struct gn_action *first, *step, *end; /* step[0] stops the current node, and step[1] starts it */
	bool is_superseded;
	enum { PHASE_DUE, PHASE_STOPPING, PHASE_STARTING, PHASE_OVER } phase;
	gn_time advanced;
	gn_time settles;    /* GN_NEVER unless the current node is ready */
	gn_time gives_up;   /* GN_NEVER unless it is blocked */
	int64_t step_began; /* when the current node was asked to stop */
	struct gn_err failure;
};

/* ---- upgrades ---- */

static const struct gn_container *upgrade_container(struct gn_arena *arena, const struct gn_container *old,
						    const struct gn_container *upgrade)
{
	struct gn_container *c = gn_arena_alloc(arena, sizeof(*c));

	*c = *old;
	if (upgrade->image.text)
		c->image = upgrade->image;
	if (upgrade->arguments) {
		c->arguments = upgrade->arguments;
		c->expands_arguments = upgrade->expands_arguments;
	}
	return c;
}

/* The next supervisor is forked from this process, and so finds the new program in its topology. */
void gn_rolls_upgrade(struct gn_live_faults *c, uint32_t node, const struct gn_program *upgrade)
{
	struct gn_node *n = (struct gn_node *)&c->o.topology->nodes[node];
	const struct gn_program *old = n->program;
	const uint32_t kept = old->n_environment, all = kept + upgrade->n_environment;
	struct gn_program *p = gn_arena_alloc(&c->choices, sizeof(*p));
	struct gn_named_text *variables = gn_arena_alloc(&c->choices, (all + 1) * sizeof(*variables));
	bool *is_from_group = gn_arena_alloc(&c->choices, all + 1);

	for (uint32_t i = 0; i < all; i++) { /* the last value of a variable counts */
		variables[i] = i < kept ? old->environment[i] : upgrade->environment[i - kept];
		is_from_group[i] =
			i < kept && old->is_from_group[i] && !gn_program_defines(upgrade, variables[i].name);
	}
	*p = *old;
	p->original = old->original ?: old;
	p->environment = variables;
	p->is_from_group = is_from_group;
	p->n_environment = all;
	p->command = upgrade->command ?: old->command;
	if (old->container && upgrade->container)
		p->container = upgrade_container(&c->choices, old->container, upgrade->container);
	n->program = p;
}

void gn_rolls_done(struct gn_live_faults *c)
{
	struct gn_node *nodes = (struct gn_node *)c->o.topology->nodes;

	for (struct gn_node *n = nodes; n < nodes + c->o.topology->n_nodes; n++)
		if (n->program && n->program->original)
			n->program = n->program->original;
}

/* ---- steps ---- */

/* End @roll before its last node is ready. Return: 0. */
static int stop(struct gn_live_faults *c, struct gn_roll *roll, const char *why, bool fails_run)
{
	const struct queued *q = &roll->stand_in;
	const struct gn_selection *s = q->action->selection;

	roll->phase = PHASE_OVER;
	gn_fail(&roll->failure, 0, "%s%sthe roll stopped at node %s (%s): %s", q->manual ? "" : s->place,
		q->manual ? "" : ": ", roll->step->target, roll->step->detail, why);
	gn_make_printable(roll->failure.text);
	if (fails_run)
		c->o.on_missed(c->o.context, roll->failure.text);
	else
		gn_log(GN_LOG_WARNING, "%s", roll->failure.text);
	return 0;
}

static bool is_blocked(const struct gn_live_faults *c, uint32_t node)
{
	return gn_active_fault_at(c->planned, GN_FAULT_STOPPED, node) ||
	       gn_active_fault_at(c->planned, GN_FAULT_PAUSE, node);
}

/* Return the crashes of the current node if it has crashed during its step, and otherwise NULL. */
static const struct gn_crashes *crashes_in_step(const struct gn_live_faults *c, const struct gn_roll *roll)
{
	return roll->phase == PHASE_DUE
		       ? NULL
		       : gn_collector_crashes(c->o.collector, *roll->step->targets, roll->step_began);
}

static int stop_for_crashes(struct gn_live_faults *c, struct gn_roll *roll, const struct gn_crashes *crashes)
{
	GN_CLEANUP(gn_free_p) char *why = gn_format("its program %s", crashes->text.text);

	return stop(c, roll, why, true);
}

void gn_rolls_abandon(struct gn_live_faults *c, struct gn_roll *roll)
{
	const bool is_too_short = !roll->stand_in.manual && elapsed(c) >= (int64_t)c->o.topology->duration;
	const struct gn_crashes *crashes = crashes_in_step(c, roll);

	if (is_too_short && roll->phase != PHASE_STOPPING && is_blocked(c, *roll->step->targets))
		stop(c, roll, "another fault kept the node stopped or paused until the run ended", true);
	else if (is_too_short && crashes)
		stop_for_crashes(c, roll, crashes);
	else if (is_too_short)
		stop(c, roll, "the run ended; increase the duration", true);
	else if (!roll->stand_in.manual && c->o.topology->until_command)
		stop(c, roll, "the test command ended; let it call \"gossipnet fault roll\", which waits",
		     true);
	else
		stop(c, roll, "the run ended", false);
}

/* Name the role that the node of @step has now, instead of the selectors that chose it when the roll began.
 */
static void label(struct gn_live_faults *c, struct gn_action *step)
{
	const struct gn_program *p = c->o.topology->nodes[*step->targets].program;

	gn_live_states_refresh(c->o.collector->states);
	step[0].choice = step[1].choice = NULL;
	for (uint32_t i = 0; i < p->n_states; i++)
		if (p->states[i].leader &&
		    gn_live_states_has(c->o.collector->states, *step->targets, p->states[i].leader))
			step->detail =
				gn_arena_format(&c->choices, "%s, %s", p->states[i].leader, step->detail);
}

/* Execute the action that ends the current phase. Return: 1, or a negative errno. */
static int execute(struct gn_live_faults *c, struct gn_roll *roll, gn_time at, struct gn_err *err)
{
	const struct queued q = { .action = &roll->step[roll->phase == PHASE_STOPPING],
				  .at = at,
				  .plan = roll->plan,
				  .manual = roll->stand_in.manual };

	if (roll->phase++ == PHASE_DUE)
		roll->step_began = elapsed(c);
	roll->settles = roll->gives_up = GN_NEVER;
	return (c->issuer ? gn_issuer_send : gn_faults_act)(c, &q, NULL, err) ?: 1;
}

static int wait_while_blocked(struct gn_live_faults *c, struct gn_roll *roll, gn_time at)
{
	roll->settles = GN_NEVER;
	roll->gives_up = GN_MIN(roll->gives_up, at + BLOCKED_TIMEOUT);
	return at < roll->gives_up
		       ? 1
		       : stop(c, roll, "another fault or a dependency has held it up for 60 s", true);
}

/* The supervisor enforces the time limit for becoming ready. */
static int await_ready(struct gn_live_faults *c, struct gn_roll *roll, gn_time at)
{
	const uint32_t node = *roll->step->targets;
	const struct gn_counters *counters =
		&gn_shared_slice(&c->o.nodes->shared, gn_runner_of(c->o.topology, node))->counters;
	const unsigned progress = (unsigned)GN_MAX(gn_faults_progress(c, node), 0);
	const struct gn_crashes *crashes = crashes_in_step(c, roll);
	struct gn_err why;

	if (crashes && crashes->kind == GN_CRASH_WHILE_STOPPING &&
	    c->o.topology->nodes[node].program->expect != GN_EXPECT_ANY)
		return stop_for_crashes(c, roll, crashes);
	if (!gn_nodes_has_supervisor(c->o.nodes, node))
		return stop(c, roll, "its program has failed", true);
	if (!progress)
		return wait_while_blocked(c, roll, at);
	if (progress & GN_PROGRAM_UNREADY) {
		gn_fail(&why, 0, "%.*s", (int)sizeof(counters->setback), counters->setback);
		return stop(c, roll, why.text, true);
	}
	roll->gives_up = GN_NEVER;
	roll->settles =
		progress & GN_PROGRAM_READY ? GN_MIN(roll->settles, at + roll->step->value) : GN_NEVER;
	if (at >= roll->settles)
		roll->phase = (roll->step += 2) == roll->end ? PHASE_OVER : PHASE_DUE;
	return roll->phase != PHASE_OVER;
}

/* Return an earlier step of @roll whose program has crashed since, or NULL. */
static const struct gn_action *find_crashed(const struct gn_live_faults *c, const struct gn_roll *roll)
{
	for (const struct gn_action *a = roll->first; a < roll->step; a += 2)
		if ((unsigned)GN_MAX(gn_faults_progress(c, *a->targets), 0) & GN_PROGRAM_CRASHED)
			return a;
	return NULL;
}

int gn_rolls_advance(struct gn_live_faults *c, struct gn_roll *roll, gn_time at, struct gn_err *err)
{
	roll->advanced = at;
	if (c->issuer && gn_issuer_changes_nodes(c))
		return 1;
	if (roll->phase == PHASE_STOPPING)
		return gn_faults_must_wait(c, &roll->step[1]) ? 1 : execute(c, roll, at, err);
	if (roll->is_superseded) {
		gn_store_gap(c->o.store, (struct gn_gap){ GN_GAP_REPLACED_FAULT, (int64_t)at, GN_NONE,
							  .subject = "a roll" });
		return stop(c, roll, "a later roll of the same nodes has replaced it", false);
	}
	const struct gn_action *crashed = find_crashed(c, roll);
	struct gn_err why;

	if (crashed) {
		gn_fail(&why, 0, "the program of %s has crashed after its step", crashed->target);
		return stop(c, roll, why.text, true);
	}
	if (is_blocked(c, *roll->step->targets))
		return wait_while_blocked(c, roll, at);
	if (roll->phase == PHASE_STARTING)
		return await_ready(c, roll, at);
	label(c, roll->step);
	return execute(c, roll, at, err);
}

gn_time gn_rolls_deadline(const struct gn_roll *roll)
{
	return GN_MIN(roll->settles, roll->gives_up);
}

/* ---- beginning and result ---- */

/* The images of the schedule were loaded before the run. */
static int load_manual_image(const struct gn_live_faults *c, const struct gn_program *upgrade,
			     struct gn_err *err)
{
	if (!gn_image_source_of(upgrade))
		return 0;
	if (c->issuer)
		return gn_fail(err, -EINVAL,
			       "agents receive images only before the run; put this roll into the schedule");
	if (upgrade->container->distrust)
		return gn_fail(err, -EINVAL, "%s", upgrade->container->distrust);
	return gn_containers_receive(upgrade, NULL, err) < 0 ? -EINVAL : 0;
}

/* Without a probe, the next node may stop while the previous one is still starting. */
static void record_missing_probe(const struct gn_live_faults *c, const struct gn_roll *roll)
{
	for (const struct gn_action *a = roll->step; a + 2 < roll->end; a += 2) {
		const struct gn_program *p = c->o.topology->nodes[*a->targets].program;

		if (gn_program_has_ready_condition(p) || gn_healthcheck_of(p).command)
			continue;
		GN_CLEANUP(gn_free_p) char *subject = gn_format("the roll of %s", a->target);

		gn_store_gap(c->o.store, (struct gn_gap){ GN_GAP_UNPROBED_ROLL, elapsed(c), *a->targets,
							  .subject = subject });
		return;
	}
}

static bool share_nodes(const struct gn_roll *a, const struct gn_roll *b)
{
	for (const struct gn_action *x = a->step; x < a->end; x += 2)
		for (const struct gn_action *y = b->step; y < b->end; y += 2)
			if (*x->targets == *y->targets)
				return true;
	return false;
}

int gn_rolls_begin(struct gn_live_faults *c, struct queued *q, struct gn_err *err)
{
	const struct gn_actions steps = gn_faults_plan(c, (uint32_t)c->n_manual);
	const int r = q->manual ? load_manual_image(c, q->action->upgrade, err) : 0;

	if (r < 0)
		return r;
	q->roll = gn_arena_alloc(&c->choices, sizeof(*q->roll));
	*q->roll = (struct gn_roll){ .previous = c->rolls,
				     .stand_in = *q,
				     .plan = (uint32_t)c->n_manual,
				     .first = steps.actions,
				     .step = steps.actions,
				     .end = steps.actions + steps.n,
				     .settles = GN_NEVER,
				     .gives_up = GN_NEVER };
	for (struct gn_roll *earlier = c->rolls; earlier; earlier = earlier->previous)
		earlier->is_superseded |= earlier->phase != PHASE_OVER && share_nodes(earlier, q->roll);
	c->rolls = q->roll;
	record_missing_probe(c, q->roll);
	return 0;
}

int gn_rolls_result(const struct gn_live_faults *c, gn_time t, struct gn_acted *ret, struct gn_err *err)
{
	const struct gn_roll *roll = c->rolls;

	while (roll && !(roll->stand_in.manual && roll->stand_in.action->at == t))
		roll = roll->previous;
	if (!roll)
		return gn_fail(err, -ENOENT, "no roll began at that time");
	if (roll->phase != PHASE_OVER)
		return gn_fail(err, -EINPROGRESS, "the roll has not finished yet");
	ret->t = (int64_t)roll->advanced;
	return *roll->failure.text ? gn_fail(err, -ECHILD, "%s", roll->failure.text) : 0;
}
