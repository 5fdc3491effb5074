/* SPDX-License-Identifier: MIT */
/*
 * Property test of the simulator: check invariants that hold for every protocol and network, over many
 * random scenarios.
 *
 *	properties		run all scenarios
 *	properties NUMBER	rerun one scenario and keep its topology file
 *
 * The test replaces the result store of src/store with a mock that checks each row as the simulator writes
 * it; see struct gn_store.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "plugin/plugin.h"
#include "proto/proto.h"
#include "topo/schedule/active_faults.h"
#include "scenario.h"
#include "sim/sim.h"
#include "topo/load/load.h"

#define SCENARIOS   10500 /* includes some that their protocol rejects */
#define RUNS_WANTED 10000

enum property { ONCE, VIA, HOPS, DELAY, FAULTS, EVERYBODY, COUNTS, SAME, PROPERTIES };

static const char *const property_names[PROPERTIES] = {
	[ONCE] = "an event comes first exactly once to each node that it comes to",
	[VIA] = "what is passed on was known strictly before it was sent",
	[HOPS] = "a node is one hop further than the one that told it",
	[DELAY] = "nothing comes sooner than the network's delay",
	[FAULTS] = "the dead and the sleeping neither speak nor hear, nor do the parted each other",
	[EVERYBODY] = "who may be told is told in the end, whatever is lost",
	[COUNTS] = "the curves and counts are those of the rows",
	[SAME] = "run twice, every scenario gives the same rows",
};

enum state { UP, ASLEEP, LEAVING, DEAD }; /* LEAVING: leaves as soon as it is resumed */

/* A state change of a node, caused by an action. Changes are stored in chronological order. */
struct change {
	gn_time t;
	uint32_t node;
	enum state state;
};

/* The partition in effect from time t on; part is NULL if there is none. */
struct parting {
	gn_time t;
	const uint8_t *part;
};

/* An active fault: a kill or leave, a pause, or a partition (recorded under node 0). */
struct lasting {
	enum lasting_kind { GONE, PAUSED, PARTED } kind;
	uint32_t node, fault;
	const uint8_t *part;
};

/* Mock of the result store: the expectations for a run, and the state derived from its rows so far. */
struct gn_store {
	const struct gn_topology *t;
	const gn_dur *distance; /* [from * n_nodes + to]: lower bound of the delay */
	gn_time *ever;		/* [event * n_nodes + node]: first arrival, or GN_NEVER */
	gn_time *learned;	/* first arrival since the node's last restart */
	uint32_t *hop;		/* hop count of the arrival in `learned` */
	gn_time *published;	/* per event: publication time, or GN_NEVER */
	bool *never;		/* per event: its origin died before publishing it */
	gn_time *born;		/* per node: time of its last restart */
	struct change *changes;
	size_t n_changes, changes_cap;
	struct parting *partings;
	size_t n_partings, partings_cap;
	struct lasting *lasting; /* active faults, ordered by start time */
	size_t n_lasting, lasting_cap;
	uint32_t action; /* index of the next expected action in the topology */
	uint64_t calls;
	uint64_t hash; /* order-dependent hash of all rows */
	uint64_t checked[PROPERTIES];
	enum property broken;
	char fault[256]; /* description of the first violation; empty if none */
};

static GN_PRINTF(3, 4) void fail(struct gn_store *s, enum property p, const char *format, ...)
{
	va_list ap;

	if (*s->fault)
		return;
	s->broken = p;
	va_start(ap, format);
	vsnprintf(s->fault, sizeof(s->fault), format, ap);
	va_end(ap);
}

static void add_number(struct gn_store *s, uint64_t n)
{
	s->hash = gn_hash(s->hash, n);
}

static void add_text(struct gn_store *s, const char *text)
{
	for (; *text; text++)
		add_number(s, (uint8_t)*text);
}

/* ---- node states and faults ---- */

/* Return the state of @node after all actions up to and including time @t. */
static enum state state_at(const struct gn_store *s, uint32_t node, gn_time t)
{
	enum state state = UP;

	for (size_t i = 0; i < s->n_changes && s->changes[i].t <= t; i++) {
		if (s->changes[i].node == node)
			state = s->changes[i].state;
	}
	return state;
}

/* Return whether @node was up at time @t, either before or after the actions at exactly that time. */
static bool was_up(const struct gn_store *s, uint32_t node, gn_time t)
{
	enum state state = UP;
	bool up = false;

	for (size_t i = 0; i < s->n_changes && s->changes[i].t <= t; i++) {
		if (s->changes[i].node != node)
			continue;
		up |= s->changes[i].t == t && state == UP;
		state = s->changes[i].state;
	}
	return up || state == UP;
}

/* Return whether @node was resumed less than 1 us before @t. With failure detection, a resumed member
 * processes its queued datagrams one by one, 1 ns apart. */
static bool woke_up(const struct gn_store *s, uint32_t node, gn_time t)
{
	for (size_t i = 0; i < s->n_changes; i++) {
		const struct change *c = &s->changes[i];

		if (c->node == node && c->t <= t && t - c->t < GN_USEC && c->state == UP)
			return true;
	}
	return false;
}

static void change(struct gn_store *s, uint32_t node, gn_time t, enum state state)
{
	if (gn_grow(&s->changes, s->n_changes, &s->changes_cap, sizeof(*s->changes)))
		return fail(s, SAME, "out of memory");
	s->changes[s->n_changes++] = (struct change){ t, node, state };
}

/* Record that @node goes down. @state is DEAD or LEAVING. */
static void die(struct gn_store *s, uint32_t node, gn_time t, enum state state)
{
	change(s, node, t, state);
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		if (s->t->events[e].node == node && s->t->events[e].at < t && s->published[e] == GN_NEVER)
			s->never[e] = true;
	}
}

static void begin_life(struct gn_store *s, uint32_t node, gn_time t)
{
	change(s, node, t, UP);
	s->born[node] = t;
	for (uint32_t e = 0; e < s->t->n_events; e++)
		s->learned[(size_t)e * s->t->n_nodes + node] = GN_NEVER;
}

/* Return the most recent active fault of @kind at @node, or NULL. */
static const struct lasting *latest(const struct gn_store *s, enum lasting_kind kind, uint32_t node)
{
	for (size_t i = s->n_lasting; i--;) {
		if (s->lasting[i].kind == kind && s->lasting[i].node == node)
			return &s->lasting[i];
	}
	return NULL;
}

/* Update the list of active faults. A fault is active until its own end action, or until a restart, resume
 * or heal ends all faults of its kind. */
static void begin_or_end(struct gn_store *s, const struct gn_action *a, enum lasting_kind kind, uint32_t node)
{
	const bool ends_all =
		a->what == GN_ACTION_RESTART || a->what == GN_ACTION_RESUME || a->what == GN_ACTION_HEAL;
	size_t kept = 0;

	for (size_t i = 0; i < s->n_lasting && (a->ends || ends_all); i++) {
		const struct lasting *l = &s->lasting[i];

		if (l->kind != kind || l->node != node || (a->ends && l->fault != a->fault))
			s->lasting[kept++] = *l;
	}
	if (a->ends || ends_all)
		s->n_lasting = kept;
	else if (gn_grow(&s->lasting, s->n_lasting, &s->lasting_cap, sizeof(*s->lasting)))
		fail(s, SAME, "out of memory");
	else
		s->lasting[s->n_lasting++] =
			(struct lasting){ kind, node, a->fault, a->sides ? a->sides->reach.class_of : NULL };
}

static void act_on_node(struct gn_store *s, const struct gn_action *a, uint32_t node, gn_time t)
{
	const enum state state = state_at(s, node, t);

	if (a->what == GN_ACTION_KILL || a->what == GN_ACTION_LEAVE || a->what == GN_ACTION_RESTART)
		begin_or_end(s, a, GONE, node);
	else if (a->what == GN_ACTION_PAUSE || a->what == GN_ACTION_RESUME)
		begin_or_end(s, a, PAUSED, node);
	const bool gone = latest(s, GONE, node), sleeps = latest(s, PAUSED, node);

	if (gone && state <= ASLEEP)
		die(s, node, t, state == ASLEEP && a->what == GN_ACTION_LEAVE ? LEAVING : DEAD);
	else if (!gone && state >= LEAVING)
		begin_life(s, node, t);
	else if (!sleeps && (state == ASLEEP || state == LEAVING))
		change(s, node, t, UP);
	if (gone && !sleeps && state == LEAVING)
		change(s, node, t, DEAD);
	if (!gone && sleeps && state != ASLEEP)
		change(s, node, t, ASLEEP);
}

/* Process a row of the action table. An action has one row per target node; @target is that node's name. */
static void act(struct gn_store *s, gn_time t, const char *target)
{
	const struct gn_action *a = &s->t->actions[s->action];
	char name[GN_NODE_NAME_MAX + 1];

	if (t < a->at)
		fail(s, FAULTS, "an action is carried out before its time");
	if (a->what == GN_ACTION_PARTITION || a->what == GN_ACTION_HEAL) {
		begin_or_end(s, a, PARTED, 0);
		const struct lasting *l = latest(s, PARTED, 0);

		if (gn_grow(&s->partings, s->n_partings, &s->partings_cap, sizeof(*s->partings)))
			return fail(s, SAME, "out of memory");
		s->partings[s->n_partings++] = (struct parting){ t, l ? l->part : NULL };
	}
	if (!gn_verb_is_on_nodes(a->what)) {
		s->action++;
		return;
	}
	for (uint32_t i = 0; i < a->n_targets; i++) {
		if (strcmp(gn_node_name(s->t, a->targets[i], name), target))
			continue;
		act_on_node(s, a, a->targets[i], t);
		s->action += i + 1 == a->n_targets;
		return;
	}
	fail(s, FAULTS, "an action is carried out on %s", target);
}

/* Return whether a partition separated nodes @a and @b both just before and just after time @t. */
static bool are_parted(const struct gn_store *s, uint32_t a, uint32_t b, gn_time t)
{
	const uint8_t *part = NULL;

	for (size_t i = 0; i < s->n_partings && s->partings[i].t <= t; i++) {
		if (s->partings[i].t == t)
			return false;
		part = s->partings[i].part;
	}
	return part && part[a] != part[b];
}

static void check_faults(struct gn_store *s, const struct gn_arrival *a)
{
	const gn_time sent = (gn_time)a->sent, t = (gn_time)a->t;

	s->checked[FAULTS]++;
	if (!was_up(s, a->node, t) || (a->via != GN_NONE && !was_up(s, a->via, sent)))
		fail(s, FAULTS,
		     "event %u: comes to node %u at %" PRId64 " ns, but somebody is dead or asleep", a->event,
		     a->node, a->t);
	/* A datagram that was queued for a paused node may have arrived before the partition began. */
	if (a->via != GN_NONE && (are_parted(s, a->via, a->node, sent) ||
				  (are_parted(s, a->via, a->node, t) && !woke_up(s, a->node, t))))
		fail(s, FAULTS, "event %u: crosses a partition to node %u at %" PRId64 " ns", a->event,
		     a->node, a->t);
}

/* ---- mock of the result store ---- */

void gn_store_meta(struct gn_store *s, const char *key, const char *text)
{
	add_text(s, key);
	add_text(s, text);
}

void gn_store_meta_int(struct gn_store *s, const char *key, int64_t value)
{
	if (!strcmp(key, "wall_ns")) /* wall-clock time, the only row that may differ */
		return;
	add_text(s, key);
	add_number(s, (uint64_t)value);
}

void gn_store_event(struct gn_store *s, uint32_t event, const struct gn_event_plan *plan, int64_t t)
{
	add_number(s, event);
	add_number(s, (uint64_t)t);
	if ((s->t->n_actions ? (gn_time)t < plan->at || !was_up(s, plan->node, (gn_time)t)
			     : (gn_time)t != plan->at) ||
	    plan != &s->t->events[event])
		fail(s, ONCE, "event %u is published at %" PRId64 " ns, not as planned", event, t);
	s->published[event] = (gn_time)t;
}

/* Check the arrival of a first or duplicate copy that another node forwarded. */
static void check_passed_on(struct gn_store *s, const struct gn_arrival *a)
{
	const size_t from = (size_t)a->event * s->t->n_nodes + a->via;
	const gn_dur distance = s->distance[(size_t)a->via * s->t->n_nodes + a->node];

	s->checked[VIA]++;
	s->checked[HOPS]++;
	s->checked[DELAY]++;
	if (s->born[a->via] && (gn_time)a->sent <= s->born[a->via])
		; /* sent before the sender's last restart */
	else if (s->learned[from] == GN_NEVER || (gn_time)a->sent <= s->learned[from])
		fail(s, VIA, "event %u: node %u sent it to %u at %" PRId64 " ns, before it knew it", a->event,
		     a->via, a->node, a->sent);
	else if (a->hop != s->hop[from] + 1 || (!s->t->n_actions && a->hop > s->t->gossip.n_members))
		fail(s, HOPS, "event %u: came with hop %u to node %u from %u, which has it with hop %u",
		     a->event, a->hop, a->node, a->via, s->hop[from]);
	if ((gn_time)a->t < (gn_time)a->sent + distance)
		fail(s, DELAY,
		     "event %u: from node %u at %" PRId64 " ns to %u at %" PRId64 " ns, in less than %" PRIu64
		     " ns",
		     a->event, a->via, a->sent, a->node, a->t, distance);
}

void gn_store_arrival(struct gn_store *s, const struct gn_arrival *a)
{
	const uint64_t row[] = { a->event,	 a->node,	    a->via,  a->hop,
				 (uint64_t)a->t, (uint64_t)a->sent, a->first };
	const size_t at = (size_t)a->event * s->t->n_nodes + a->node;

	for (size_t i = 0; i < GN_ARRAY_LEN(row); i++)
		add_number(s, row[i]);
	s->checked[ONCE]++;
	if (a->first != (s->ever[at] == GN_NEVER))
		fail(s, ONCE, "event %u: an arrival at node %u that is%s the first", a->event, a->node,
		     a->first ? "" : " not");
	if (a->via == GN_NONE ? a->hop || a->node != s->t->events[a->event].node || !a->first ||
					(gn_time)a->t != s->published[a->event]
			      : (gn_time)a->t < s->published[a->event])
		fail(s, ONCE, "event %u: its origin is not node %u at %" PRId64 " ns", a->event, a->node,
		     a->t);
	if (a->via != GN_NONE)
		check_passed_on(s, a);
	if (s->t->n_actions)
		check_faults(s, a);
	if (s->learned[at] == GN_NEVER) {
		s->learned[at] = (gn_time)a->t;
		s->hop[at] = a->hop;
	}
	if (s->ever[at] == GN_NEVER)
		s->ever[at] = (gn_time)a->t;
}

void gn_store_action(struct gn_store *s, int64_t t, const char *what, const char *target, const char *detail,
		     enum gn_action_outcome outcome GN_UNUSED)
{
	add_number(s, (uint64_t)t);
	add_text(s, what);
	add_text(s, target ? target : "");
	add_text(s, detail ? detail : "");
	if (strcmp(what, "publish") && strcmp(what, "unpublished"))
		act(s, (gn_time)t, target);
}

void gn_store_call(struct gn_store *s, uint32_t node, uint32_t round, int64_t t, uint32_t partner)
{
	add_number(s, node);
	add_number(s, round);
	add_number(s, (uint64_t)t);
	add_number(s, partner);
	s->calls++;
}

void gn_store_coverage(struct gn_store *s, uint32_t event, uint32_t informed, int64_t t)
{
	(void)informed;
	fail(s, COUNTS, "event %u: a curve at %" PRId64 " ns, where arrivals are asked for", event, t);
}

void gn_store_node_stat(struct gn_store *s, uint32_t node, const char *key, int64_t value)
{
	add_number(s, node);
	add_text(s, key);
	add_number(s, (uint64_t)value);
}

/* Add a row of any other table to the hash. */
void gn_store_row(struct gn_store *s, enum gn_db_table table, struct gn_row row)
{
	add_number(s, table);
	for (size_t i = 0; i < row.n; i++) {
		if (row.values[i].type == GN_VALUE_TEXT)
			add_text(s, row.values[i].text);
		else
			add_number(s, (uint64_t)row.values[i].integer);
	}
}

/* The scenarios have no streams. */
void gn_store_transfer(struct gn_store *s, const struct gn_arrival *a, gn_dur wait)
{
	(void)wait;
	fail(s, COUNTS, "event %u: a transfer to node %u without streams", a->event, a->node);
}

void gn_store_message_counts(struct gn_store *s, uint32_t node, const char *const *kinds,
			     const struct gn_message_counts *counts)
{
	(void)kinds;
	(void)counts;
	fail(s, COUNTS, "node %u: counts of stream messages without streams", node);
}

int gn_store_commit(struct gn_store *s, struct gn_err *err GN_UNUSED)
{
	(void)s;
	return 0;
}

/* ---- expected values ---- */

/* Return a lower bound of a packet's delay under the shaping @s. */
static gn_dur least_delay(const struct gn_shape *s)
{
	return s->distribution || s->reorder_ppm ? 0 : s->delay - s->jitter;
}

static bool is_changed(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_actions; i++) {
		if (t->actions[i].what == GN_ACTION_SET)
			return true;
	}
	return false;
}

/* Return the minimum delays between all pairs of nodes over all unblocked links, ignoring the routes
 * (Floyd-Warshall). */
static gn_dur *distances(const struct gn_topology *t)
{
	const size_t n = t->n_nodes;
	gn_dur *d = malloc(n * n * sizeof(*d));

	for (size_t i = 0; d && i < n * n; i++)
		d[i] = i / n == i % n || is_changed(t) ? 0
		       : t->ideal		       ? least_delay(&t->network)
						       : GN_NEVER / 2;
	for (uint32_t i = 0; d && i < 2 * t->n_links; i++) {
		const struct gn_link *l = &t->links[i / 2];
		const struct gn_shape *s = &l->shape[i % 2];
		gn_dur *best = &d[l->node[i % 2] * n + l->node[1 - i % 2]];

		if (!l->blocked)
			*best = GN_MIN(*best, least_delay(s));
	}
	for (size_t k = 0; d && k < n; k++) {
		for (size_t i = 0; i < n; i++) {
			for (size_t j = 0; j < n; j++)
				d[i * n + j] = GN_MIN(d[i * n + j], d[i * n + k] + d[k * n + j]);
		}
	}
	return d;
}

/* Mark the members that are reachable from @member in the overlay. */
static void mark_reachable(const struct gn_gossip *g, uint32_t member, bool *reachable)
{
	uint32_t queue[256], n = 0;

	memset(reachable, !g->peers, g->n_members);
	reachable[member] = true;
	queue[n++] = member;
	for (uint32_t i = 0; g->peers && i < n; i++) {
		for (uint32_t k = g->first_peer[queue[i]]; k < g->first_peer[queue[i] + 1]; k++) {
			if (!reachable[g->peers[k]])
				queue[n++] = g->peers[k];
			reachable[g->peers[k]] = true;
		}
	}
}

static void check_everybody(struct gn_store *s)
{
	const struct gn_gossip *g = &s->t->gossip;
	bool reachable[256];

	for (uint32_t e = 0; e < s->t->n_events; e++) {
		mark_reachable(g, gn_member_of(s->t, s->t->events[e].node), reachable);
		for (uint32_t m = 0; m < g->n_members; m++) {
			s->checked[EVERYBODY]++;
			if (reachable[m] &&
			    s->learned[(size_t)e * s->t->n_nodes + gn_node_of(s->t, m)] == GN_NEVER)
				fail(s, EVERYBODY, "event %u never reaches member %u", e, m);
		}
	}
}

/* Return the number of counted members that ever received @event. */
static uint32_t count_informed(const struct gn_store *s, uint32_t event)
{
	const struct gn_gossip *g = &s->t->gossip;
	uint32_t n = 0;

	for (uint32_t m = 0; m < g->n_members; m++)
		n += (!g->counted || g->counted[m]) &&
		     s->ever[(size_t)event * s->t->n_nodes + gn_node_of(s->t, m)] != GN_NEVER;
	return n;
}

/* Return whether @event has reached all live members since their last restart, or can never be published. */
static bool is_complete(const struct gn_store *s, uint32_t event, gn_time now)
{
	const struct gn_gossip *g = &s->t->gossip;
	const struct gn_event_plan *plan = &s->t->events[event];
	uint32_t living = 0, informed = 0;

	if (s->published[event] == GN_NEVER)
		return plan->at <= now && (s->never[event] || state_at(s, plan->node, plan->at) >= LEAVING);
	for (uint32_t m = 0; m < g->n_members; m++) {
		const uint32_t node = gn_node_of(s->t, m);

		if ((g->counted && !g->counted[m]) || state_at(s, node, GN_NEVER) >= LEAVING)
			continue;
		living++;
		informed += s->learned[(size_t)event * s->t->n_nodes + node] != GN_NEVER;
	}
	return informed == living;
}

/* Return whether the coverage curve ascends. With the rounds clock, times must increase strictly;
 * otherwise members that are informed at the same time may each have their own point. */
static bool is_ascending(const struct gn_sim_curve *c, bool rounds)
{
	for (size_t i = 1; i < c->n; i++) {
		const struct gn_sim_point *a = &c->points[i - 1], *b = &c->points[i];

		if (b->t < a->t + rounds || b->informed <= a->informed)
			return false;
	}
	return true;
}

static void check_result(struct gn_store *s, const struct gn_sim_result *r)
{
	bool complete = true;

	for (uint32_t e = 0; e < r->n_curves; e++) {
		const struct gn_sim_curve *c = &r->curves[e];
		const uint32_t informed = count_informed(s, e);

		s->checked[COUNTS]++;
		complete = complete && (s->t->n_actions ? is_complete(s, e, r->ended)
							: informed == s->t->gossip.n_counted);
		if (c->informed != informed || (c->n && c->points[c->n - 1].informed != informed))
			fail(s, COUNTS, "event %u: %u members know it, its curve says %u", e, informed,
			     c->informed);
		if (!is_ascending(c, s->t->gossip.clock == GN_CLOCK_ROUNDS))
			fail(s, COUNTS, "event %u: its curve goes down or back", e);
	}
	if ((r->ending == GN_SIM_INFORMED) != complete)
		fail(s, COUNTS, "the run ended %s everybody was informed",
		     complete ? "long after" : "before");
	if (s->t->log == GN_RECORDS_CALLS && r->calls != s->calls)
		fail(s, COUNTS, "%" PRIu64 " calls were recorded, %" PRIu64 " made", s->calls, r->calls);
	const uint64_t numbers[] = { r->datagrams,
				     r->bytes,
				     r->lost,
				     r->queue_drops,
				     r->calls,
				     r->steps,
				     r->largest_fan_out,
				     r->largest_in_degree,
				     r->ended,
				     (uint64_t)r->ending };

	for (size_t i = 0; i < GN_ARRAY_LEN(numbers); i++)
		add_number(s, numbers[i]);
}

/* ---- running one scenario ---- */

static int run_once(struct gn_store *s, const struct gn_topology *t, const gn_dur *distance,
		    struct gn_err *err)
{
	const size_t n = (size_t)t->n_events * t->n_nodes;
	GN_CLEANUP(gn_free_p) gn_time *learned = malloc(n * sizeof(*learned));
	GN_CLEANUP(gn_free_p) gn_time *ever = malloc(n * sizeof(*ever));
	GN_CLEANUP(gn_free_p) gn_time *born = calloc(t->n_nodes, sizeof(*born));
	GN_CLEANUP(gn_free_p) bool *never = calloc(t->n_events, sizeof(*never));
	GN_CLEANUP(gn_free_p) uint32_t *hop = calloc(n, sizeof(*hop));
	GN_CLEANUP(gn_free_p) gn_time *published = malloc(t->n_events * sizeof(*published));
	const struct gn_sim_options o = { .topology = t, .store = s };
	struct gn_sim_result result = { 0 };
	int r;

	if (!learned || !ever || !born || !never || !hop || !published)
		return gn_fail(err, -ENOMEM, "out of memory");
	memset(learned, 0xff, n * sizeof(*learned));
	memset(ever, 0xff, n * sizeof(*ever));
	memset(published, 0xff, t->n_events * sizeof(*published));
	*s = (struct gn_store){
		.t = t,
		.distance = distance,
		.ever = ever,
		.learned = learned,
		.hop = hop,
		.published = published,
		.never = never,
		.born = born,
	};
	r = gn_sim_run(&o, &result, err);
	if (!r)
		check_result(s, &result);
	if (!r && !t->n_actions && t->gossip.protocol->endless && !t->gossip.forget_after &&
	    !t->gossip.lost_interest_ppm)
		check_everybody(s);
	gn_sim_result_done(&result);
	free(s->changes);
	free(s->partings);
	free(s->lasting);
	return r;
}

static int run_twice(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) gn_dur *distance = distances(t);
	struct gn_store again;
	int r = distance ? run_once(s, t, distance, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (!r)
		r = run_once(&again, t, distance, err);
	s->checked[SAME]++;
	if (!r && again.hash != s->hash)
		fail(s, SAME, "the second run is another");
	return r;
}

static int load(const char *file, struct gn_topology **ret, struct gn_err *err)
{
	const struct gn_load_options o = { .file = file,
					   .find_protocol = gn_plugin_find,
					   .protocol_at = gn_protocol_at };
	struct gn_diag_lines mistakes = { 0 };
	int r = gn_topology_load(&o, ret, &mistakes);

	if (r)
		gn_fail(err, r, "%s", mistakes.n ? mistakes.lines[0] : "it cannot be read");
	gn_diag_lines_done(&mistakes);
	return r;
}

/* ---- running all scenarios ---- */

struct tally {
	uint64_t checked[PROPERTIES], broken[PROPERTIES];
	uint64_t done, refused,
		unusable; /* scenarios: all; rejected by their protocol; failed to load or run */
};

static bool write_scenario(uint64_t number, const char *file)
{
	GN_CLEANUP(gn_free_p) char *pairs_file = gn_format("%s.pairs", file);
	GN_CLEANUP(gn_free_p) char *pairs_name = gn_format("%" PRIu64 ".yaml.pairs", number);
	FILE *yaml = fopen(file, "w"), *pairs = pairs_file ? fopen(pairs_file, "w") : NULL;
	bool good = yaml && pairs && pairs_name;

	if (good)
		scenario_write(number, yaml, pairs, pairs_name);
	if (yaml)
		good = !fclose(yaml) && good;
	if (pairs)
		good = !fclose(pairs) && good;
	return good;
}

static void remove_scenario(const char *file)
{
	GN_CLEANUP(gn_free_p) char *pairs = gn_format("%s.pairs", file);

	unlink(file);
	if (pairs)
		unlink(pairs);
}

/* Return whether the diagnostic @fault comes from a protocol, as in "FILE:8:20: plumtree: ...". A protocol
 * may reject a combination of values that are each valid. */
static bool is_refused(const char *fault)
{
	const struct gn_protocol *p;
	char said[64];

	for (size_t i = 0; (p = gn_protocol_at(i)); i++) {
		snprintf(said, sizeof(said), ": %s: ", p->name);
		if (strstr(fault, said))
			return true;
	}
	return false;
}

/* Run a scenario. Return true if all properties hold; otherwise print the violation. */
static bool try_scenario(uint64_t number, const char *file, struct tally *tally)
{
	struct gn_topology *t = NULL;
	struct gn_store s = { 0 };
	struct gn_err err = { "its file cannot be written" };
	int r = write_scenario(number, file) ? load(file, &t, &err) : -EIO;

	tally->done++;
	if (r == -EINVAL && is_refused(err.text)) {
		tally->refused++;
		return true;
	}
	if (!r)
		r = run_twice(&s, t, &err);
	gn_topology_free(t);
	for (int p = 0; p < PROPERTIES; p++)
		tally->checked[p] += s.checked[p];
	tally->unusable += r != 0;
	if (!r && *s.fault)
		tally->broken[s.broken]++;
	if (r || *s.fault)
		printf("# scenario %" PRIu64 ": %s\n", number, r ? err.text : s.fault);
	return !r && !*s.fault;
}

/* Run every @stride-th scenario, starting at @first. Keep the files of the scenarios that fail. */
static void try_many(uint64_t first, uint64_t stride, const char *folder, struct tally *tally)
{
	for (uint64_t i = first; i <= SCENARIOS; i += stride) {
		GN_CLEANUP(gn_free_p) char *file = gn_format("%s/%" PRIu64 ".yaml", folder, i);

		if (file && try_scenario(i, file, tally))
			remove_scenario(file);
	}
}

/* Run all scenarios, with one process per CPU. Return nonzero if a process cannot be started or fails. */
static int try_all(const char *folder, struct tally *sum)
{
	const long processors = GN_MAX(1, sysconf(_SC_NPROCESSORS_ONLN));
	struct tally *tallies = mmap(NULL, (size_t)processors * sizeof(*tallies), PROT_READ | PROT_WRITE,
				     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int bad = tallies == MAP_FAILED;

	fflush(stdout);
	for (long i = 0; !bad && i < processors; i++) {
		const pid_t child = fork();

		if (!child) {
			try_many(1 + (uint64_t)i, (uint64_t)processors, folder, &tallies[i]);
			exit(0);
		}
		bad = child < 0 ? -1 : 0;
	}
	for (int status; wait(&status) > 0;)
		bad = status ? -1 : bad;
	for (long i = 0; !bad && i < processors; i++) {
		for (int p = 0; p < PROPERTIES; p++) {
			sum->checked[p] += tallies[i].checked[p];
			sum->broken[p] += tallies[i].broken[p];
		}
		sum->done += tallies[i].done;
		sum->refused += tallies[i].refused;
		sum->unusable += tallies[i].unusable;
	}
	return bad;
}

static int report(const struct tally *t, const char *self)
{
	int bad = 0;

	for (int p = 0; p < PROPERTIES; p++) {
		const bool holds = !t->broken[p] && t->checked[p];

		printf("%s - %s: %" PRIu64 " times checked, broken in %" PRIu64 " scenarios\n",
		       holds ? "ok" : "not ok", property_names[p], t->checked[p], t->broken[p]);
		bad |= !holds;
	}
	const uint64_t run = t->done - t->refused - t->unusable;
	const bool all = t->done == SCENARIOS && run >= RUNS_WANTED && !t->unusable;

	printf("%s - %" PRIu64 " scenarios were run, %" PRIu64 " refused by their protocol, %" PRIu64
	       " not usable\n",
	       all ? "ok" : "not ok", run, t->refused, t->unusable);
	bad |= !all;
	if (bad)
		printf("# the files are in %s.scenarios; one of them again: %s NUMBER\n", self, self);
	return bad;
}

static int one_again(const char *number, const char *folder)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/%s.yaml", folder, number);
	struct tally tally = { 0 };

	if (!file)
		return 1;
	const bool good = try_scenario(strtoull(number, NULL, 10), file, &tally);

	printf("%s - scenario %s: its file is %s\n", good ? "ok" : "not ok", number, file);
	return !good;
}

int main(int argc, char **argv)
{
	GN_CLEANUP(gn_free_p) char *folder = gn_format("%s.scenarios", argv[0]);
	struct tally tally = { 0 };

	if (argc > 2 || !folder || (mkdir(folder, 0777) && errno != EEXIST)) {
		fprintf(stderr, "usage: %s [NUMBER]; scenarios go to the folder %s\n", argv[0], folder);
		return 2;
	}
	setlinebuf(stdout); /* several processes share stdout */
	if (argc == 2)
		return one_again(argv[1], folder);
	if (try_all(folder, &tally)) {
		printf("not ok - a process of this test failed\n");
		return 1;
	}
	return report(&tally, argv[0]);
}
