/* SPDX-License-Identifier: MIT */
#include "sim/sim_beliefs.h"

#include <stdlib.h>
#include <string.h>

#include "sim/recorder.h"
#include "topo/in_force.h"

/* LEAVING: told to leave while it slept, it does when it wakes up. */
enum state { RUNS, PAUSED, LEAVING, GONE };

struct member {
	enum state state;
	uint32_t life;	  /* how often it was started anew */
	uint64_t ignores; /* so many of the datagrams that come in */
	struct gn_sim_datagram **waiting;
	size_t n_waiting, cap;
};

struct event {
	enum { PLANNED, WAITING, NEVER, PUBLISHED } state; /* WAITING: its origin is paused */
	uint32_t informed;  /* members that count, are not gone, and know it in their present life */
	uint32_t forgotten; /* so many of them are gone by the action at hand */
	bool complete;
};

struct gn_sim_faults {
	struct member *members;
	struct event *events;
	uint64_t *ever;	 /* as gn_simulation.known, but for all lives of a member */
	uint32_t living; /* members that count and are not gone */
	struct gn_in_force *in_force;
};

/* ---- who knows what ---- */

static void renew_complete(struct gn_simulation *s, uint32_t event)
{
	struct event *e = &s->faults->events[event];
	const bool complete =
		e->state == NEVER || (e->state == PUBLISHED && e->informed == s->faults->living);

	s->complete += complete;
	s->complete -= e->complete;
	e->complete = complete;
}

/* The member is gone, with all that it knew, or is back and knows nothing. */
static void count_member(struct gn_simulation *s, uint32_t member, bool living)
{
	struct gn_sim_faults *f = s->faults;
	const bool counts = gn_sim_counts(s, member);

	if (counts)
		f->living += living ? 1 : UINT32_MAX;
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		if (counts && !living && gn_sim_knows(s, e, member)) {
			f->events[e].informed--;
			f->events[e].forgotten++;
		}
		renew_complete(s, e);
	}
}

/* Once for each action, of however many members. */
static void write_forgotten(struct gn_simulation *s)
{
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		struct event *event = &s->faults->events[e];

		if (event->forgotten)
			gn_sim_curve_forget(s, e, (int32_t)event->forgotten);
		event->forgotten = 0;
	}
}

uint32_t gn_sim_faults_informed(const struct gn_simulation *s, uint32_t event, uint32_t *ret_living)
{
	*ret_living = s->faults->living;
	return s->faults->events[event].informed;
}

bool gn_sim_faults_learn(struct gn_simulation *s, uint32_t event)
{
	const size_t bit = gn_sim_known_bit(s, event, s->in.self);
	const uint64_t mask = UINT64_C(1) << bit % 64;
	const bool never = !(s->faults->ever[bit / 64] & mask), counts = gn_sim_counts(s, s->in.self);

	s->faults->ever[bit / 64] |= mask;
	s->faults->events[event].informed += counts;
	if (!never && counts)
		gn_sim_curve_forget(s, event, -1);
	renew_complete(s, event);
	return never;
}

bool gn_sim_faults_publish(struct gn_simulation *s, uint32_t event)
{
	static const int becomes[] = {
		[RUNS] = PUBLISHED, [PAUSED] = WAITING, [LEAVING] = NEVER, [GONE] = NEVER
	};
	const uint32_t origin = gn_member_of(s->t, s->t->events[event].node);
	struct event *e = &s->faults->events[event];

	e->state = becomes[s->faults->members[origin].state];
	if (e->state == NEVER)
		gn_sim_write_unpublished(s, event);
	renew_complete(s, event);
	return e->state == PUBLISHED;
}

bool gn_sim_faults_is_published(const struct gn_simulation *s, uint32_t event)
{
	return s->faults->events[event].state == PUBLISHED;
}

/* ---- members ---- */

bool gn_sim_faults_runs(const struct gn_simulation *s, uint32_t member)
{
	return s->faults->members[member].state == RUNS;
}

/* Return: false: there is no memory to keep it. */
static bool keep_waiting(struct gn_simulation *s, struct member *m, struct gn_sim_datagram *d)
{
	if (gn_grow(&m->waiting, m->n_waiting, &m->cap, sizeof(*m->waiting))) {
		s->failed =
			gn_fail(s->err, -ENOMEM, "out of memory for the datagrams that wait for a member");
		return false;
	}
	m->waiting[m->n_waiting++] = d;
	return true;
}

enum gn_sim_admission gn_sim_faults_admit(struct gn_simulation *s, uint32_t member, struct gn_sim_datagram *d)
{
	struct member *m = &s->faults->members[member];

	if (m->state >= LEAVING)
		return GN_SIM_LOST;
	if (m->state == PAUSED)
		return keep_waiting(s, m, d) ? GN_SIM_WAITS : GN_SIM_LOST;
	if (!m->ignores)
		return GN_SIM_TAKEN;
	m->ignores--;
	return GN_SIM_IGNORED;
}

/* It counts no more, and what it was to publish does not come. */
static void count_out(struct gn_simulation *s, uint32_t member)
{
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		if (s->faults->events[e].state != WAITING ||
		    gn_member_of(s->t, s->t->events[e].node) != member)
			continue;
		s->faults->events[e].state = NEVER;
		gn_sim_write_unpublished(s, e);
	}
	if (s->counters)
		s->counters[member].informed = 0;
	count_member(s, member, false);
}

static void end(struct gn_simulation *s, uint32_t member)
{
	struct member *m = &s->faults->members[member];

	for (size_t i = 0; i < m->n_waiting; i++)
		gn_sim_events_drop(s, m->waiting[i]);
	m->n_waiting = 0;
	m->ignores = 0;
	m->state = GONE;
	gn_sim_events_stop(s, member);
}

static void kill_member(struct gn_simulation *s, uint32_t member)
{
	end(s, member);
	count_out(s, member);
}

/* A last word: that it leaves, or what it would say in its next round. */
static void say_farewell(struct gn_simulation *s, uint32_t member)
{
	if (!gn_keeps_members(s->protocol, &s->cluster)) {
		gn_sim_events_run_timer_early(s, member);
		return;
	}
	s->in.type = GN_LEAVE;
	s->in.self = member;
	s->in.from = GN_NO_MEMBER;
	s->in.data = NULL;
	s->in.size = 0;
	s->engine->feed(s);
}

static void leave(struct gn_simulation *s, uint32_t member)
{
	struct member *m = &s->faults->members[member];

	if (m->state == PAUSED) {
		m->state = LEAVING;
	} else {
		say_farewell(s, member);
		end(s, member);
	}
	count_out(s, member);
}

static void restart(struct gn_simulation *s, uint32_t member)
{
	struct member *m = &s->faults->members[member];

	m->state = RUNS;
	m->life++;
	memset(gn_sim_head(s, member), 0, s->tail_at);
	memset(gn_sim_body(s, member), 0, s->body_size);
	gn_sim_random(s, member)->state =
		gn_rand_seed(s->t->seed, GN_RAND_PROTOCOL, gn_rand_life(member, m->life));
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		const size_t bit = gn_sim_known_bit(s, e, member);

		s->known[bit / 64] &= ~(UINT64_C(1) << bit % 64);
	}
	count_member(s, member, true);
	s->in = (struct gn_input){
		.type = GN_START,
		.self = member,
		.from = GN_NO_MEMBER,
		.now = s->in.now,
		.round = s->in.round,
		.life = m->life,
	};
	s->engine->feed(s);
}

/* As the live node, which looks at what is due first: a timer, then its events, then its socket. */
static void resume(struct gn_simulation *s, uint32_t member)
{
	struct member *m = &s->faults->members[member];
	const bool leaves = m->state == LEAVING;
	const size_t n = m->n_waiting;

	m->state = RUNS;
	if (leaves) {
		say_farewell(s, member);
		end(s, member);
		return;
	}
	gn_sim_events_run_timers(s, member);
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		if (s->faults->events[e].state == WAITING &&
		    gn_member_of(s->t, s->t->events[e].node) == member)
			gn_sim_publish(s, e);
	}
	m->n_waiting = 0;
	/* One after the other: what a member that watches others makes of the first one is in its answer to
	 * the next. */
	for (size_t i = 0; i < n; i++) {
		if (s->beliefs)
			gn_sim_events_arrive_later(s, m->waiting[i], i + 1);
		else
			gn_sim_events_arrive(s, m->waiting[i]);
	}
}

/* ---- the network ---- */

bool gn_sim_faults_part(struct gn_simulation *s, uint32_t from, uint32_t to)
{
	const struct gn_fault *f = gn_in_force_at(s->faults->in_force, GN_FAULT_PARTITION, 0);

	if (!f || f->part[gn_node_of(s->t, from)] == f->part[gn_node_of(s->t, to)])
		return false;
	s->result->partition_drops++;
	return true;
}

/* A link's direction, or an ideal network. */
static int shape(struct gn_simulation *s, uint32_t target, uint32_t fields)
{
	struct gn_shape now;
	int r = gn_in_force_shape(s->faults->in_force, target, fields, &now, s->err);

	if (r == 0 && s->t->ideal)
		s->network = now;
	else if (r == 0)
		r = gn_sim_network_shape(gn_sim_events_network(s), target, &now, s->err);
	return r;
}

/* Return: 0; or what is wrong. */
static int act_on_network(struct gn_simulation *s, const struct gn_action *a)
{
	const char *note;
	const struct gn_in_force *f = s->faults->in_force;
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	int r = gn_in_force_take(s->faults->in_force, a, &note);

	gn_sim_write_action(s, a, GN_NONE, note);
	for (uint32_t i = 0; r == 0 && kind == GN_FAULT_SET && i < GN_MAX(a->n_targets, 1u); i++)
		r = shape(s, a->n_targets ? a->targets[i] : 0, a->fields);
	for (uint32_t i = 0; r == 0 && kind == GN_FAULT_DOWN && i < a->n_targets; i++)
		gn_sim_network_down(gn_sim_events_network(s), a->targets[i],
				    gn_in_force_at(f, kind, a->targets[i]) != NULL);
	if (kind == GN_FAULT_PARTITION || kind == GN_FAULT_DOWN)
		gn_sim_beliefs_part(s, f);
	return r;
}

/* ---- actions ---- */

/* What has changed at a node comes to the member. */
static void act_on_member(struct gn_simulation *s, const struct gn_action *a, uint32_t member,
			  enum gn_node_change change)
{
	struct member *m = &s->faults->members[member];

	switch (change) {
	case GN_NODE_SAME:
		if (a->what == GN_ACTION_DROP_NEXT && m->state == RUNS)
			m->ignores = a->value;
		return;
	case GN_NODE_ENDS:
		if (a->what == GN_ACTION_LEAVE)
			leave(s, member);
		else
			kill_member(s, member);
		return;
	case GN_NODE_STARTS:
		if (m->state == LEAVING)
			end(s, member);
		restart(s, member);
		if (gn_in_force_at(s->faults->in_force, GN_FAULT_PAUSE, gn_node_of(s->t, member)))
			m->state = PAUSED;
		return;
	case GN_NODE_SLEEPS:
		m->state = PAUSED;
		return;
	case GN_NODE_WAKES:
		resume(s, member);
		return;
	}
}
/* A processor and memory are what a simulated node does not use. */
static const char *note_of(const struct gn_action *a, const char *note)
{
	return a->what == GN_ACTION_CPU || a->what == GN_ACTION_MEMORY ? "no effect in virtual time" : note;
}

static int act_on_nodes(struct gn_simulation *s, const struct gn_action *a)
{
	for (uint32_t i = 0; i < a->n_targets; i++) {
		const char *note;
		int change = gn_in_force_act(s->faults->in_force, a, i, &note);

		if (change < 0)
			return gn_fail(s->err, change, "out of memory for the schedule");
		gn_sim_write_action(s, a, a->targets[i], note_of(a, note));
		gn_sim_beliefs_act(s, s->faults->in_force, a, a->targets[i], (enum gn_node_change)change);
		act_on_member(s, a, gn_member_of(s->t, a->targets[i]), (enum gn_node_change)change);
	}
	return 0;
}

void gn_sim_faults_act(struct gn_simulation *s, uint32_t action)
{
	const struct gn_action *a = &s->t->actions[action];
	const int r = a->what <= GN_ACTION_HEAL ? act_on_network(s, a) : act_on_nodes(s, a);

	write_forgotten(s);
	if (r && !s->failed)
		s->failed = r;
}

/* ---- the beginning and the end ---- */

static void schedule(struct gn_simulation *s)
{
	const bool rounds = s->cluster.clock == GN_CLOCK_ROUNDS;
	const gn_dur period = s->cluster.period;

	for (uint32_t i = 0; i < s->t->n_actions; i++) {
		const gn_time at = s->t->actions[i].at;

		gn_sim_events_schedule_action(s, rounds ? (at + period - 1) / period * period : at, i);
	}
}

int gn_sim_faults_init(struct gn_simulation *s)
{
	const size_t members = s->cluster.members, events = s->t->n_events;
	struct gn_sim_faults *f = calloc(1, sizeof(*f));

	s->faults = f;
	if (f) {
		f->members = calloc(members, sizeof(*f->members));
		f->events = calloc(events + 1, sizeof(*f->events));
		f->ever = calloc(members * events / 64 + 1, sizeof(*f->ever));
	}
	if (!f || !f->members || !f->events || !f->ever || gn_in_force_new(s->t, &f->in_force))
		return gn_fail(s->err, -ENOMEM, "out of memory for the schedule");
	f->living = s->result->counted;
	schedule(s);
	return 0;
}

void gn_sim_faults_done(struct gn_simulation *s)
{
	struct gn_sim_faults *f = s->faults;

	if (!f)
		return;
	for (uint32_t m = 0; f->members && m < s->cluster.members; m++)
		free(f->members[m].waiting);
	free(f->members);
	free(f->events);
	free(f->ever);
	gn_in_force_free(f->in_force);
	free(f);
	s->faults = NULL;
}
