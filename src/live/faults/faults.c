/* SPDX-License-Identifier: MIT */
/* The queue of the fault injector, which decides what is executed and when. It takes scheduled and manual
 * actions, postpones those that wait for a selector or a roll, and has restarts prepared ahead of their
 * time. The injector is created and freed with it. */
#include <math.h>
#include <string.h>

#include "live/faults/clock.h"
#include "live/faults/disk.h"
#include "live/faults/files.h"
#include "live/faults/orders.h"
#include "live/node/triggers.h"

/* Processes for scheduled restarts are forked up to PREPARE_AHEAD in advance, in batches of PREPARE_BATCH,
 * and never within PREPARE_MARGIN of the next action. */
#define PREPARE_AHEAD  (3 * GN_SEC)
#define PREPARE_BATCH  (15 * GN_MSEC)
#define PREPARE_MARGIN (30 * GN_MSEC)

const struct gn_active_faults *gn_live_faults_in_force(const struct gn_live_faults *c, gn_time *ret_since)
{
	*ret_since = c->last_fault.at;
	return c->in_force;
}

struct gn_measure gn_live_faults_lateness(const struct gn_live_faults *c)
{
	return c->lateness;
}

/* ---- the queue ---- */

/* Merge the @n sorted actions of @added into the queue, each after the pending actions with the same time.
 * The end of a fault on chosen nodes goes before the faults that start at its time, as it would in a sorted
 * schedule. */
static void enqueue_sorted(struct gn_live_faults *c, const struct queued *added, size_t n)
{
	size_t i = c->n;

	for (size_t k = 0; k < n; k++)
		*GN_APPEND(c->queue, c->n, c->cap) = added[k];
	while (n--) {
		const struct queued q = added[n];
		const bool overtakes = q.action->choice && q.action->ends;

		for (;
		     i > c->next && c->queue[i - 1].at + (overtakes && !c->queue[i - 1].action->ends) > q.at;
		     i--)
			c->queue[i + n] = c->queue[i - 1];
		c->queue[i + n] = q;
	}
}

void gn_faults_enqueue(struct gn_live_faults *c, struct queued q)
{
	enqueue_sorted(c, &q, 1);
}

/* Queue the actions that wait for @command, which finished at @t. */
static void enqueue_followers(struct gn_live_faults *c, uint32_t command, gn_time t)
{
	c->has_finished[command] = true;
	for (uint32_t i = 0; i < c->o.topology->n_actions; i++) {
		const struct gn_action *a = &c->o.topology->actions[i];

		if (a->after == command && is_executed(a))
			gn_faults_enqueue(c, (struct queued){ .action = a, .at = t + a->at });
	}
}

void gn_live_faults_follow(struct gn_live_faults *c, uint32_t command, gn_time *finished)
{
	for (uint32_t i = 0; c->issuer && i < c->o.topology->n_actions; i++) {
		if (c->o.topology->actions[i].after == command) {
			*finished = c->o.start + gn_issuer_soonest(c);
			break;
		}
	}
	enqueue_followers(c, command, *finished - c->o.start);
}

static bool selects_by_state(const struct gn_action *a)
{
	for (uint32_t i = 0; a->chooses && i < a->selection->n; i++)
		if (a->selection->selectors[i].state)
			return true;
	return false;
}

/* Return how long before its time @a is decided. A choice by state is made as late as possible. */
static gn_dur lead_of(const struct gn_live_faults *c, const struct gn_action *a)
{
	return !c->issuer ? 0 : selects_by_state(a) ? gn_issuer_shortest_lead(c) : gn_issuer_lead(c);
}

gn_time gn_live_faults_next(const struct gn_live_faults *c)
{
	if (c->runner)
		return gn_order_runner_next(c);
	if (c->next == c->n)
		return GN_NEVER;
	const struct queued *q = &c->queue[c->next];

	if (q->is_armed && q->at >= c->o.topology->duration)
		return GN_NEVER;
	/* The effect of an earlier order on the state of a program cannot be anticipated. */
	if (c->issuer && (c->is_settling || q->at > c->o.topology->duration ||
			  (selects_by_state(q->action) && gn_issuer_changes_nodes(c))))
		return GN_NEVER;
	return c->o.start + q->at - lead_of(c, q->action);
}

gn_time gn_live_faults_pending(const struct gn_live_faults *c)
{
	const gn_time queued = c->next < c->n ? c->queue[c->next].at : GN_NEVER;
	gn_time at = GN_MIN(queued, c->issuer ? gn_issuer_oldest(c) : GN_NEVER);

	/* A command must not overtake a `restart` entry that is waiting. */
	for (size_t i = c->next; i < c->n && c->queue[i].at <= c->last_retry; i++)
		if (!c->queue[i].action->chooses && !c->queue[i].action->ends && !c->queue[i].manual)
			at = GN_MIN(at, c->queue[i].at - c->queue[i].waited);
	return at == GN_NEVER ? GN_NEVER : c->o.start + at;
}

gn_time gn_faults_next_attempt(struct gn_live_faults *c, gn_time now, gn_dur waited, gn_time deadline)
{
	const gn_time soonest = now + GN_CHOICE_RETRY, latest = GN_MIN(deadline, c->o.topology->duration - 1);
	const gn_time next = GN_MIN(now + gn_activity_backoff(GN_CHOICE_RETRY, waited), latest);

	c->is_backing_off |= next > soonest;
	return GN_MAX(next, soonest);
}

bool gn_live_faults_are_backing_off(const struct gn_live_faults *c)
{
	return c->is_backing_off;
}

static void hasten_retries(struct gn_live_faults *c)
{
	const gn_time now = (gn_time)elapsed(c);

	for (size_t i = c->next; c->is_backing_off && i < c->n; i++)
		if (c->queue[i].is_retry && c->queue[i].at > now + GN_CHOICE_RETRY)
			gn_faults_hasten(c, i, now);
	c->is_backing_off = false;
}

/* A restart that must wait is queued again; the supervisor enforces the stop timeout of its program.
 * @ret_t: non-NULL for a manual action, which has no planned time. */
static int act(struct gn_live_faults *c, const struct queued *q, int64_t *ret_t, struct gn_err *err)
{
	if (q->action->operation && q->action->ends) /* see operations.c */
		return 0;
	if (!gn_faults_must_wait(c, q->action))
		return (c->issuer ? gn_issuer_send : gn_faults_act)(c, q, ret_t, err);
	const gn_time now = GN_MAX(q->at, (gn_time)elapsed(c) + lead_of(c, q->action));
	struct queued later = *q;

	later.is_retry = true;
	later.at = gn_faults_next_attempt(c, now, q->waited, GN_NEVER);
	c->last_retry = GN_MAX(c->last_retry, later.at);
	later.waited += later.at - q->at;
	c->longest_wait = GN_MAX(c->longest_wait, q->manual ? 0 : later.waited);
	gn_faults_enqueue(c, later);
	return 0;
}

static int choose_or_wait(struct gn_live_faults *c, struct queued *q, struct gn_err *err);

int gn_live_faults_due(struct gn_live_faults *c, struct gn_err *err)
{
	if (c->runner)
		return gn_order_runner_due(c, err);
	int r = c->issuer ? gn_issuer_check(c, err) : 0;

	gn_faults_advance_fired(c);
	hasten_retries(c);
	while (r == 0 && gn_live_faults_next(c) <= gn_now()) {
		struct queued q = c->queue[c->next++];

		if (gn_faults_omits(c, &q))
			continue;
		r = q.action->chooses ? choose_or_wait(c, &q, err) : act(c, &q, NULL, err);
		if (r < 0)
			return gn_wrap(err, r, "%s", gn_action_name(q.action->what));
	}
	gn_triggers_release();
	return r ? r : gn_faults_count_packets(c, err);
}

/* Tell the agents which processes to fork in advance, and when an order will arrive at short notice. */
static void announce(struct gn_live_faults *c, gn_time until)
{
	for (size_t i = c->next; i < c->n && c->o.start + c->queue[i].at < until; i++) {
		const struct gn_action *a = c->queue[i].action;

		if (!c->queue[i].is_announced && (gn_verb_starts_processes(a->what) || selects_by_state(a)))
			gn_issuer_announce(c, &c->queue[i]);
		c->queue[i].is_announced = true;
	}
}

/* Fork the next process for one node that restarts before @until and has none yet. Return: 1 if a process
 * was forked; 0 if none is needed; or a negative errno. */
static int prepare_one(struct gn_live_faults *c, gn_time until, struct gn_err *err)
{
	int r = 0;

	for (size_t i = c->next; r == 0 && i < c->n && c->o.start + c->queue[i].at < until; i++) {
		const struct gn_action *a = c->queue[i].action;

		for (uint32_t k = 0; r == 0 && gn_verb_starts_processes(a->what) && k < a->n_targets; k++)
			if (gn_is_local(c->o.topology, a->targets[k]))
				r = gn_nodes_prepare(c->o.nodes, a->targets[k], c->o.network, err);
	}
	return r;
}

int gn_live_faults_prepare(struct gn_live_faults *c, struct gn_err *err)
{
	const gn_time end = gn_now() + PREPARE_BATCH;
	int r = 1;

	if (c->issuer) {
		announce(c, gn_now() + PREPARE_AHEAD);
		return 0;
	}
	const gn_time next = GN_MIN(gn_live_faults_next(c), gn_live_faults_pending(c));

	while (r > 0 && gn_now() < end && next > gn_now() + PREPARE_MARGIN)
		r = prepare_one(c, gn_now() + PREPARE_AHEAD, err);
	return r < 0 ? r : 0;
}

/* ---- actions that are planned during the run ---- */

/* Check that the values of all actions due at @now, applied in order, are compatible with the current
 * settings. */
static int check_shapes(struct gn_live_faults *c, const struct gn_actions *parsed, gn_time now,
			struct gn_err *err)
{
	const char *note;
	int r = 0;
	uint32_t n = 0;

	for (; r == 0 && n < parsed->n && parsed->actions[n].at <= now; n++) {
		const struct gn_action *a = &parsed->actions[n];
		GN_CLEANUP(gn_free_p)
		struct gn_shape *shapes = gn_alloc(gn_action_places(a), sizeof(*shapes));

		if (!changes_shaping(a))
			continue;
		gn_active_faults_apply(c->planned, a, &note);
		r = gn_faults_find_shapes(c->planned, a, shapes, err);
	}
	for (uint32_t i = 0; i < n; i++)
		if (changes_shaping(&parsed->actions[i]))
			gn_active_faults_revert(c->planned, &parsed->actions[i]);
	return r;
}

struct gn_actions gn_faults_plan(const struct gn_live_faults *c, uint32_t plan)
{
	const struct gn_topology *t = c->o.topology;

	return plan ? c->manual_actions[plan - 1]
		    : (struct gn_actions){ .actions = (struct gn_action *)t->actions, .n = t->n_actions };
}

void gn_faults_adopt(struct gn_live_faults *c, struct gn_actions *parsed)
{
	for (uint32_t i = 0; i < parsed->n; i++)
		parsed->actions[i].fault += c->next_fault;
	c->next_fault += parsed->n;
	/* The queue points into these actions. */
	*GN_APPEND(c->manual_actions, c->n_manual, c->cap_manual) = *parsed;
}

int gn_faults_act_now(struct gn_live_faults *c, const struct gn_actions *parsed, gn_time planned,
		      const struct queued *when, int64_t *ret_t, struct gn_err *err)
{
	const char *key = gn_actions_beyond_netem(parsed->actions, parsed->n);

	if (key && c->o.shaper == GN_SHAPER_NETEM)
		return gn_fail(
			err, -EINVAL,
			"this run uses netem, which does not support %s; start the run with --shaper user",
			key);
	GN_CLEANUP(gn_free_p) struct queued *later = gn_alloc(parsed->n + 1u, sizeof(*later));
	size_t n_later = 0;
	int r = check_shapes(c, parsed, planned, err);
	bool done = false;

	if (when->manual)
		*GN_APPEND(c->uncleared, c->n_uncleared, c->cap_uncleared) = when->plan;
	for (uint32_t i = 0; i < parsed->n && (r == 0 || done); i++) {
		const struct gn_action *a = &parsed->actions[i];
		const struct queued q = { .action = a,
					  .at = a->at - planned + when->at,
					  .plan = when->plan,
					  .manual = when->manual };

		if (a->at > planned) {
			later[n_later++] = q;
		} else if (r == 0) {
			r = act(c, &q, ret_t, err);
			done |= r == 0;
			c->set_manually |= r == 0 && q.manual && changes_shaping(a);
		}
	}
	enqueue_sorted(c, later, n_later);
	return r == -EINVAL && done ? -EIO : r;
}

/* ---- selectors ---- */

int gn_faults_act_on_chosen(struct gn_live_faults *c, struct queued *q, struct gn_acted *reply,
			    struct gn_err *err)
{
	const struct gn_action *stand_in = q->action;
	const struct gn_choice *choice;
	struct gn_actions parsed;
	int r = gn_faults_choose(c, stand_in->selection, q, stand_in->at, &choice, err);

	if (r == 0)
		r = gn_selection_plan(c->o.topology, stand_in->selection, choice, stand_in->at, &parsed, err);
	if (r == 0)
		gn_faults_adopt(c, &parsed);
	if (r < 0)
		return r;
	if (c->issuer)
		gn_issuer_share_choice(c, q, choice);
	for (uint32_t i = 0; i < parsed.n; i++)
		parsed.actions[i].after = stand_in->after;
	const struct queued when = { .at = q->at, .plan = (uint32_t)c->n_manual, .manual = q->manual };

	r = stand_in->upgrade
		    ? gn_rolls_begin(c, q, err)
		    : gn_faults_act_now(c, &parsed, stand_in->at, &when, reply ? &reply->t : NULL, err);
	if (r < 0)
		return r == -ENOENT ? -EIO : r;
	if (reply && choice->n)
		snprintf(reply->chosen, sizeof(reply->chosen), "%s (%s)", choice->names, choice->label);
	gn_store_choice(c->o.store, (int64_t)q->at, stand_in->selection, q->manual, choice, NULL);
	return 0;
}

static bool follows(const struct gn_selection *s, uint32_t entry)
{
	return entry > s->entry && entry <= s->last_follower;
}

void gn_faults_postpone(struct gn_live_faults *c, const struct queued *q, gn_dur step)
{
	const struct gn_topology *t = c->o.topology;
	const struct gn_selection *s = q->action->selection;
	const bool is_first = q->action->chooses && q->action->at == s->first_at;
	GN_CLEANUP(gn_free_p) struct queued *moved = gn_alloc(c->n - c->next + 1, sizeof(*moved));
	size_t n = 0, kept = --c->next; /* the slot of @q is free */

	if (q->is_retry && q->action->chooses && !(q->roll && q->manual))
		c->delay += step;
	moved[n] = *q;
	moved[n++].waited += step;
	for (size_t i = c->next + 1; i < c->n; i++) {
		if (is_first && !c->queue[i].manual && follows(s, c->queue[i].action->entry))
			moved[n++] = c->queue[i];
		else
			c->queue[kept++] = c->queue[i];
	}
	c->n = kept;
	for (size_t i = 0; i < n; i++) {
		moved[i].at += step;
		gn_faults_enqueue(c, moved[i]);
	}
	for (uint32_t i = 0; is_first && i < t->n_commands; i++)
		c->command_delays[i] += follows(s, t->commands[i].entry) ? step : 0;
}

void gn_faults_hasten(struct gn_live_faults *c, size_t i, gn_time now)
{
	const struct queued q = c->queue[i];

	memmove(c->queue + c->next + 1, c->queue + c->next, (i - c->next) * sizeof(q));
	c->next++;
	gn_faults_postpone(c, &q, now - q.at); /* the step wraps around */
}

static int continue_roll(struct gn_live_faults *c, const struct queued *q, struct gn_err *err)
{
	const gn_time now = GN_MAX(q->at, (gn_time)elapsed(c) + lead_of(c, q->action));
	const int r = gn_rolls_advance(c, q->roll, now, err);

	if (r <= 0)
		return r;
	gn_faults_postpone(c, q,
			   gn_faults_next_attempt(c, now, q->waited, gn_rolls_deadline(q->roll)) - q->at);
	return 0;
}

static int choose_or_wait(struct gn_live_faults *c, struct queued *q, struct gn_err *err)
{
	const struct gn_selection *s = q->action->selection;
	struct gn_err why;

	if (s->trigger && !q->has_fired && (!gn_faults_await_trigger(c, q) || gn_faults_omits(c, q)))
		return 0;
	const int r = q->roll ? 0 : gn_faults_act_on_chosen(c, q, NULL, &why);

	q->is_retry = true;
	if (q->roll)
		return continue_roll(c, q, err);
	if (r != -ENOENT && r != -EINVAL)
		return r < 0 ? gn_fail(err, r, "%s", why.text) : 0;
	const gn_time now = (gn_time)elapsed(c) + lead_of(c, q->action);
	const gn_time retry = r == -ENOENT ? gn_faults_retry_time(c, s, q->at - q->waited, now) : GN_NEVER;

	if (retry == GN_NEVER) {
		gn_faults_record_miss(c, s, gn_action_name(q->action->what), q->manual, q->at, r, why.text);
		return 0;
	}
	gn_faults_postpone(c, q, retry - q->at);
	return 0;
}

gn_dur gn_live_faults_delay(const struct gn_live_faults *c, uint32_t command)
{
	return command == GN_NONE ? c->delay + c->longest_wait : c->command_delays[command];
}

/* ---- creation and destruction ---- */

struct gn_live_faults *gn_live_faults_new(const struct gn_live_faults_options *o)
{
	struct gn_live_faults *c = gn_alloc(1, sizeof(*c));

	c->o = *o;
	c->lateness.value = NAN;
	c->instant_planned = GN_NEVER;
	c->next_fault = o->topology->n_actions;
	for (uint32_t i = 0; o->topology->hidden_switch && i < gn_pair_count(o->topology); i++) {
		const struct gn_pair_shape *path = &o->topology->matrix->pairs[i];

		c->longest_path = GN_MAX(c->longest_path, path->delay + path->jitter);
	}
	c->command_delays = gn_alloc(o->topology->n_commands + 1u, sizeof(*c->command_delays));
	c->has_finished = gn_alloc(o->topology->n_commands + 1u, sizeof(*c->has_finished));
	c->futile = (struct gn_no_effect_log){ .t = o->topology, .store = o->store };
	c->in_force = c->planned = gn_active_faults_new(o->topology);
	c->log = gn_fault_log_new(o->topology, c->in_force, o->store);
	gn_last_fault_init(&c->last_fault, o->topology);
	if (o->distribute)
		o->distribute(c);
	if (!c->runner)
		enqueue_followers(c, 0, 0);
	return c;
}

struct gn_live_faults *gn_live_faults_free(struct gn_live_faults *c)
{
	if (!c)
		return NULL;
	gn_issuer_free(c);
	gn_order_runner_free(c);
	gn_faults_files_done(c);
	gn_faults_clocks_done(c);
	gn_faults_disks_done(c);
	gn_rolls_done(c);
	gn_operations_done(c);
	for (size_t i = 0; i < c->n_manual; i++)
		gn_actions_done(&c->manual_actions[i]);
	free(c->manual_actions);
	free(c->uncleared);
	free(c->packets.all);
	free(c->packets.pending);
	free(c->packets.uses);
	free(c->queue);
	free(c->marks);
	free(c->command_delays);
	free(c->has_finished);
	free(c->is_omitted);
	gn_last_fault_done(&c->last_fault);
	gn_no_effect_done(&c->futile);
	gn_arena_done(&c->choices);
	free(c->shapes);
	gn_fault_log_free(c->log);
	free(c->crashes);
	free(c->counts_memory);
	gn_active_faults_free(c->in_force);
	free(c);
	return NULL;
}
