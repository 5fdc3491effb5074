/* SPDX-License-Identifier: MIT */
#include "sim/faults.h"

#include <string.h>

#include "judge/no_effect.h"
#include "sim/beliefs.h"
#include "sim/schedule.h"
#include "sim/streams.h"
#include "store/fault_log.h"
#include "store/membership/last_fault.h"

/* LEAVING: told to leave while paused; the member leaves when it resumes. */
enum state { RUNNING, PAUSED, LEAVING, GONE };

struct member {
	enum state state;
	uint32_t life;	  /* number of restarts */
	uint64_t to_drop; /* incoming datagrams still to be dropped */
	struct gn_sim_datagram **waiting;
	size_t n_waiting, cap;
};

struct event {
	enum { PLANNED, WAITING, NEVER, PUBLISHED } state; /* WAITING: the event's origin is paused */
	uint32_t informed;  /* counted, living members that know the event in their current generation */
	uint32_t forgotten; /* informed members that the current action has stopped */
	bool complete;
};

struct gn_sim_faults {
	struct member *members;
	struct event *events;
	uint64_t *ever;	 /* like gn_simulation.known, but not cleared by a restart */
	uint32_t living; /* counted members that are not gone */
	struct gn_active_faults *in_force;
	struct gn_last_fault last_fault;
	struct gn_sim_schedule schedule;
	struct gn_fault_log *log; /* NULL without a store */
	struct gn_no_effect_log futile;
	uint32_t n_executed; /* actions */
};

/* Record in run.db that @a is executed now, on @node or, for GN_NONE, on the network. @note is why the action
 * had no effect, "" if it had one, or NULL if the simulator does not model it. */
static void write_action(struct gn_simulation *s, const struct gn_action *a, uint32_t node, const char *note)
{
	char name[GN_NODE_NAME_MAX + 1];
	GN_CLEANUP(gn_free_p) char *detail = NULL;

	if (!s->o->store || s->failed)
		return;
	const char *lead = !note ? "no effect in virtual time" : *note ? "no effect: " : "";

	detail = gn_format("%s%s%s%s%s%s", a->detail, *a->detail && *lead ? "; " : "", lead, note ? note : "",
			   a->choice && (*a->detail || *lead) ? "; " : "", a->choice ? "by selector" : "");
	gn_store_action(s->o->store, (int64_t)s->in.now, gn_action_name(a->what),
			node == GN_NONE ? a->target : gn_node_name(s->t, node, name), detail,
			*lead ? GN_ACTION_HAD_NO_EFFECT : GN_ACTION_APPLIED);
}

/* ---- informed members ---- */

static void update_complete(struct gn_simulation *s, uint32_t event)
{
	struct event *e = &s->faults->events[event];
	const bool complete =
		e->state == NEVER || (e->state == PUBLISHED && e->informed == s->faults->living);

	s->complete += complete;
	s->complete -= e->complete;
	e->complete = complete;
}

/* Update the counts when a member stops and loses its events, or restarts without any. */
static void count_member(struct gn_simulation *s, uint32_t member, bool living)
{
	struct gn_sim_faults *f = s->faults;
	const bool counts = gn_sim_is_counted(s, member);

	if (counts)
		f->living += living ? 1 : UINT32_MAX;
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		if (counts && !living && gn_sim_knows(s, e, member)) {
			f->events[e].informed--;
			f->events[e].forgotten++;
		}
		update_complete(s, e);
	}
}

/* Called once per action, however many members the action stopped. */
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
	const bool never = !(s->faults->ever[bit / 64] & mask), counts = gn_sim_is_counted(s, s->in.self);

	s->faults->ever[bit / 64] |= mask;
	s->faults->events[event].informed += counts;
	if (!never && counts)
		gn_sim_curve_forget(s, event, -1);
	update_complete(s, event);
	return never;
}

bool gn_sim_faults_publish(struct gn_simulation *s, uint32_t event)
{
	static const int becomes[] = {
		[RUNNING] = PUBLISHED, [PAUSED] = WAITING, [LEAVING] = NEVER, [GONE] = NEVER
	};
	const uint32_t origin = gn_member_of(s->t, s->t->events[event].node);
	struct event *e = &s->faults->events[event];

	e->state = becomes[s->faults->members[origin].state];
	if (e->state == NEVER)
		gn_sim_write_unpublished(s, event);
	update_complete(s, event);
	return e->state == PUBLISHED;
}

bool gn_sim_faults_is_published(const struct gn_simulation *s, uint32_t event)
{
	return s->faults->events[event].state == PUBLISHED;
}

/* ---- members ---- */

bool gn_sim_faults_runs(const struct gn_simulation *s, uint32_t member)
{
	return s->faults->members[member].state == RUNNING;
}

bool gn_sim_faults_exists(const struct gn_simulation *s, uint32_t member)
{
	return s->faults->members[member].state != GONE;
}

bool gn_sim_faults_has_power(const struct gn_simulation *s, uint32_t member)
{
	return !gn_active_faults_powered_off(s->faults->in_force, gn_node_of(s->t, member));
}

/* Hold a datagram for a paused member. Return: false if out of memory. */
static bool hold_datagram(struct gn_simulation *s, struct member *m, struct gn_sim_datagram *d)
{
	if (gn_grow(&m->waiting, m->n_waiting, &m->cap, sizeof(*m->waiting))) {
		s->failed = gn_fail(s->err, -ENOMEM,
				    "out of memory for the datagrams queued for a paused member");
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
		return hold_datagram(s, m, d) ? GN_SIM_HELD : GN_SIM_LOST;
	if (!m->to_drop)
		return GN_SIM_ACCEPTED;
	m->to_drop--;
	return GN_SIM_IGNORED;
}

/* Stop counting the member, and cancel the events that were waiting for it to publish them. */
static void remove_from_counts(struct gn_simulation *s, uint32_t member)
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

static void stop_member(struct gn_simulation *s, uint32_t member, bool gracefully)
{
	struct member *m = &s->faults->members[member];

	for (size_t i = 0; i < m->n_waiting; i++)
		gn_sim_events_drop(s, m->waiting[i]);
	m->n_waiting = 0;
	m->to_drop = 0;
	m->state = GONE;
	gn_sim_events_stop(s, member);
	if (s->streams)
		gn_sim_streams_stop(s, member, gracefully);
}

/* Let a leaving member send its last datagrams: its leave announcement, or else those of its next round. */
static void send_last_datagrams(struct gn_simulation *s, uint32_t member)
{
	if (!gn_tracks_membership(s->protocol, &s->cluster)) {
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

/* A member that leaves sends its last datagrams first; a killed member does not. */
static void leave_or_kill(struct gn_simulation *s, uint32_t member, bool leaves)
{
	struct member *m = &s->faults->members[member];

	if (leaves && m->state == PAUSED) {
		m->state = LEAVING;
	} else {
		if (leaves)
			send_last_datagrams(s, member);
		stop_member(s, member, leaves);
	}
	remove_from_counts(s, member);
}

static void restart(struct gn_simulation *s, uint32_t member)
{
	struct member *m = &s->faults->members[member];

	m->state = RUNNING;
	m->life++;
	memset(gn_sim_head(s, member), 0, s->tail_at);
	memset(gn_sim_body(s, member), 0, s->body_size);
	gn_sim_random(s, member)->state =
		gn_rand_seed(s->t->seed, GN_RAND_PROTOCOL, gn_rand_generation_index(member, m->life));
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

/* Use the same order as a live gossip process: the timer, then pending publications, then received
 * datagrams. */
static void resume(struct gn_simulation *s, uint32_t member)
{
	struct member *m = &s->faults->members[member];
	const bool leaves = m->state == LEAVING;
	const size_t n = m->n_waiting;

	m->state = RUNNING;
	if (leaves) {
		send_last_datagrams(s, member);
		stop_member(s, member, true);
		return;
	}
	gn_sim_events_run_timer(s, member);
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		if (s->faults->events[e].state == WAITING &&
		    gn_member_of(s->t, s->t->events[e].node) == member)
			gn_sim_publish(s, e);
	}
	m->n_waiting = 0;
	/* With a membership protocol, deliver the datagrams 1 ns apart, so that the reply to each one
	 * reflects the previous ones. */
	for (size_t i = 0; i < n; i++) {
		if (s->beliefs)
			gn_sim_events_arrive_later(s, m->waiting[i], i + 1);
		else
			gn_sim_events_arrive(s, m->waiting[i]);
	}
	if (s->streams)
		gn_sim_streams_resume(s, member);
}

/* ---- the network ---- */

bool gn_sim_faults_partitioned(struct gn_simulation *s, uint32_t from, uint32_t to)
{
	if (!gn_is_blocked(gn_active_faults_reach(s->faults->in_force), from, to))
		return false;
	s->result->partition_drops++;
	return true;
}

struct gn_pair_effect gn_sim_faults_pair(const struct gn_simulation *s, uint32_t from, uint32_t to)
{
	return gn_pair_rules_find(gn_active_faults_pair_rules(s->faults->in_force), from, to);
}

/* Apply the current link parameters to a link direction or to a path of the ideal network. Return: as
 * gn_sim_network_shape(). */
static int shape(struct gn_simulation *s, uint32_t target, uint32_t fields)
{
	struct gn_shape now;
	int r = gn_active_faults_shape(s->faults->in_force, target, fields, &now, s->err);

	if (r == 0 && s->t->ideal)
		s->pairs[target] = gn_pair_shape_of(&now);
	else if (r == 0)
		r = gn_sim_network_shape(gn_sim_events_network(s), target, &now, s->in.now);
	return r;
}

static void log_no_effect(struct gn_simulation *s, const struct gn_action *a, uint32_t node, const char *why,
			  bool wholly)
{
	const struct gn_timed_action e = { a, (int64_t)s->in.now, false };

	if (!s->failed)
		gn_no_effect_add(&s->faults->futile, &e, node, why, wholly);
}

static int act_on_network(struct gn_simulation *s, const struct gn_action *a)
{
	const char *note;
	const struct gn_active_faults *f = s->faults->in_force;
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	bool moved = false;
	const char *futile = gn_active_faults_why_futile(f, a);
	int r = gn_active_faults_apply(s->faults->in_force, a, &note);

	if (r)
		return gn_fail(s->err, r, "%s", note);
	write_action(s, a, GN_NONE, note);
	if (futile)
		log_no_effect(s, a, GN_NONE, futile, true);
	else
		gn_last_fault_on_network(&s->faults->last_fault, a, f, s->in.now);
	for (uint32_t i = 0; r == 0 && kind == GN_FAULT_SET && i < gn_action_places(a); i++) {
		r = shape(s, gn_action_place(a, i), a->fields);
		moved |= r > 0;
		r = GN_MIN(r, 0);
	}
	if (moved)
		gn_sim_events_retime(s);
	for (uint32_t i = 0; r == 0 && kind == GN_FAULT_DOWN && i < a->n_targets; i++)
		gn_sim_network_down(gn_sim_events_network(s), a->targets[i],
				    gn_active_faults_link_down(f, a->targets[i]));
	gn_sim_beliefs_network(s, a);
	return r;
}

/* ---- actions ---- */

static void drop_next(struct gn_simulation *s, uint32_t member, const struct gn_action *a)
{
	if (gn_sim_faults_runs(s, member))
		s->faults->members[member].to_drop = a->value;
}

/* By verb: what it does to a member, other than starting, stopping, pausing or resuming it. */
static void (*const operations[GN_N_VERBS])(struct gn_simulation *s, uint32_t member,
					    const struct gn_action *a) = {
	[GN_ACTION_DROP_NEXT] = drop_next,
	[GN_ACTION_RESET_CONNECTIONS] = gn_sim_streams_reset,
};

/* Return whether the simulator models the action @a on nodes. Only streams have connections to reset. */
static bool is_modeled(const struct gn_simulation *s, const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (a->what == GN_ACTION_RESET_CONNECTIONS)
		return s->streams;
	return kind == GN_FAULT_STOPPED || kind == GN_FAULT_PAUSE || operations[a->what];
}

/* Return why the action @a with the @note did nothing to a node, or "". */
static const char *why_futile(const struct gn_simulation *s, const struct gn_action *a, const char *note)
{
	if (is_modeled(s, a))
		return gn_did_nothing(a, note) ? note : "";
	return a->what == GN_ACTION_RESET_CONNECTIONS ? "it has no such connection" : gn_live_only_reason;
}

/* Apply the change of a node's state to its member. */
static void act_on_member(struct gn_simulation *s, const struct gn_action *a, uint32_t member,
			  enum gn_node_change change)
{
	struct member *m = &s->faults->members[member];

	switch (change) {
	case GN_NODE_UNCHANGED:
		if (operations[a->what] && is_modeled(s, a))
			operations[a->what](s, member, a);
		return;
	case GN_NODE_STOPS:
		leave_or_kill(s, member, a->what == GN_ACTION_LEAVE);
		return;
	case GN_NODE_STARTS:
		if (m->state == LEAVING)
			stop_member(s, member, false);
		restart(s, member);
		if (gn_active_fault_at(s->faults->in_force, GN_FAULT_PAUSE, gn_node_of(s->t, member)))
			m->state = PAUSED;
		return;
	case GN_NODE_PAUSES:
		m->state = PAUSED;
		return;
	case GN_NODE_RESUMES:
		resume(s, member);
		return;
	}
}

/* The links of a router are down while it has no power. For a host, a power loss is only a kill. */
static void switch_router(struct gn_simulation *s, const struct gn_action *a, uint32_t node)
{
	const struct gn_node *n = &s->t->nodes[node];

	for (uint32_t i = 0; i < n->n_ports; i++) {
		const uint32_t link = s->t->ports[n->first_port + i].link;

		gn_sim_network_down(gn_sim_events_network(s), link,
				    gn_active_faults_link_down(s->faults->in_force, link));
	}
	gn_sim_beliefs_network(s, a);
}

/* @hit receives the targets on which the action had an effect. */
static void act_on_nodes(struct gn_simulation *s, const struct gn_action *a, uint32_t *hit, uint32_t *n_hit)
{
	GN_CLEANUP(gn_free_p) const char **reasons = gn_alloc(a->n_targets, sizeof(*reasons));

	for (uint32_t i = 0; i < a->n_targets; i++) {
		const char *note;
		const enum gn_node_change change =
			gn_active_faults_apply_node(s->faults->in_force, a, i, &note);

		write_action(s, a, a->targets[i], is_modeled(s, a) ? note : NULL);
		reasons[i] = why_futile(s, a, note);
		if (!*reasons[i]) {
			hit[(*n_hit)++] = a->targets[i];
			gn_last_fault_on_node(&s->faults->last_fault, a, a->targets[i], change, s->in.now);
		}
		gn_sim_beliefs_act(s, s->faults->in_force, a, a->targets[i], change);
		if (gn_member_of(s->t, a->targets[i]) != GN_NONE)
			act_on_member(s, a, gn_member_of(s->t, a->targets[i]), change);
		if (gn_switches_power(a) && s->t->nodes && gn_forwards(s->t->nodes[a->targets[i]].kind))
			switch_router(s, a, a->targets[i]);
	}
	for (uint32_t i = 0; i < a->n_targets; i++)
		if (*reasons[i])
			log_no_effect(s, a, a->targets[i], reasons[i], !*n_hit);
}

static gn_time time_of(const struct gn_simulation *s, uint32_t action)
{
	const gn_time at = s->faults->schedule.actions[action].at;
	const gn_dur period = s->cluster.period;

	return s->cluster.clock == GN_CLOCK_ROUNDS ? (at + period - 1) / period * period : at;
}

static int execute(struct gn_simulation *s, const struct gn_action *a)
{
	GN_CLEANUP(gn_free_p) uint32_t *hit = gn_alloc(a->n_targets, sizeof(*hit));
	struct gn_executed_action e = { .action = a, .t = (int64_t)s->in.now, .nodes = hit };

	if (a->chooses) {
		if (s->o->store)
			gn_store_choice(s->o->store, e.t, a->selection, NULL, a->choice, NULL);
		return 0;
	}
	struct gn_sim_faults *f = s->faults;
	int r = 0;

	if (gn_verb_is_on_nodes(a->what))
		act_on_nodes(s, a, hit, &e.n_nodes);
	else
		r = act_on_network(s, a);
	if (r || s->failed)
		return r;
	gn_no_effect_executed(&f->futile, f->in_force, &(struct gn_timed_action){ a, e.t, false });
	gn_no_effect_count_drops(&f->futile, f->in_force, s->result->partition_drops, NULL);
	if (f->log)
		gn_fault_log_add(f->log, &e);
	return 0;
}

void gn_sim_faults_end(struct gn_simulation *s)
{
	struct gn_sim_faults *f = s->faults;

	gn_no_effect_count_drops(&f->futile, NULL, s->result->partition_drops, NULL);
	for (uint32_t i = f->n_executed; i < f->schedule.n; i++) {
		const struct gn_timed_action e = { &f->schedule.actions[i], (int64_t)time_of(s, i), false };

		if (!e.action->chooses)
			gn_no_effect_unreached(&f->futile, &e);
	}
	s->result->evidence.missed = f->futile.missed;
}

void gn_sim_faults_act(struct gn_simulation *s, uint32_t action)
{
	const int r = execute(s, &s->faults->schedule.actions[action]);

	s->faults->n_executed = action + 1;
	write_forgotten(s);
	if (r && !s->failed)
		s->failed = r;
	if (action + 1 == s->faults->schedule.n || time_of(s, action + 1) != time_of(s, action))
		gn_sim_beliefs_settle(s, s->faults->in_force);
}

const struct gn_active_faults *gn_sim_faults_in_force(const struct gn_simulation *s, gn_time *ret_since)
{
	*ret_since = s->faults->last_fault.at;
	return s->faults->in_force;
}

/* ---- setup and teardown ---- */

int gn_sim_faults_init(struct gn_simulation *s)
{
	const size_t members = s->cluster.members, events = s->t->n_events;
	struct gn_sim_faults *f = s->faults = gn_alloc(1, sizeof(*f));

	f->members = calloc(members, sizeof(*f->members));
	f->events = gn_alloc(events, sizeof(*f->events));
	f->ever = calloc(members * events / 64 + 1, sizeof(*f->ever));
	f->in_force = gn_active_faults_new(s->t);
	gn_last_fault_init(&f->last_fault, s->t);
	if (!f->members || !f->ever)
		return gn_fail(s->err, -ENOMEM, "out of memory for the schedule");
	f->living = s->result->counted;
	f->futile = (struct gn_no_effect_log){ .t = s->t, .store = s->o->store };
	if (s->o->store)
		f->log = gn_fault_log_new(s->t, f->in_force, s->o->store);
	const int r = gn_sim_schedule_init(&f->schedule, s->t, s->err);

	for (uint32_t i = 0; r == 0 && i < f->schedule.n; i++)
		gn_sim_events_schedule_action(s, time_of(s, i), i);
	return r;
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
	gn_fault_log_free(f->log);
	gn_last_fault_done(&f->last_fault);
	gn_no_effect_done(&f->futile);
	gn_sim_schedule_done(&f->schedule);
	gn_active_faults_free(f->in_force);
	free(f);
	s->faults = NULL;
}
