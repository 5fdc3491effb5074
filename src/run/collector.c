/* SPDX-License-Identifier: MIT */
#include "run/collector.h"

#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "gossipnet/protocol.h"
#include "node/program_output.h"
#include "util/printable.h"

/* Records between two looks at the clock: some 1 ms of work. */
enum { MOVED_PER_LOOK = 1000 };

/* A machine that has nothing else to do may let a process wait so long, however short the periods are. */
#define HICCUP (50.0 * GN_MSEC)

/* Those of the file, and those that are published while the run lasts. */
static uint32_t max_events(const struct gn_topology *t, const struct gn_shared *shared)
{
	return t->n_events + (shared->board ? shared->board->room : 0);
}

uint32_t gn_collector_end_of_events(const struct gn_collector *c)
{
	return c->shared->board ? gn_board_end(c->shared->board) : c->topology->n_events;
}

bool gn_collector_event(const struct gn_collector *c, uint32_t event, struct gn_event_plan *ret,
			char text[GN_PAYLOAD_MAX + 1])
{
	if (event >= c->topology->n_events)
		return c->shared->board && gn_board_event(c->shared->board, event, c->start, ret, text);
	*ret = c->topology->events[event];
	return true;
}

static int open_opinions(struct gn_collector *c)
{
	const struct gn_cluster cluster = gn_live_cluster_of(c->topology);

	return gn_keeps_members(c->topology->gossip.protocol, &cluster)
		       ? gn_opinions_new(c->topology, c->store, &c->opinions)
		       : 0;
}

int gn_collector_init(struct gn_collector *c, const struct gn_topology *t, const struct gn_shared *shared,
		      struct gn_store *store, const char *folder, gn_time start, struct gn_err *err)
{
	const uint32_t events = max_events(t, shared);
	size_t bits = (size_t)events * t->gossip.n_members;

	*c = (struct gn_collector){ .topology = t,
				    .shared = shared,
				    .store = store,
				    .folder = folder,
				    .start = start,
				    .output = -1 };
	c->informed = calloc(events + 1, sizeof(*c->informed));
	c->forgotten = calloc(events + 1, sizeof(*c->forgotten));
	c->seen = calloc(bits / 64 + 1, sizeof(*c->seen));
	c->lives = calloc(shared->n + 1, sizeof(*c->lives));
	c->published_events = calloc(events + 1, sizeof(*c->published_events));
	c->living = t->gossip.n_members;
	if (!c->informed || !c->forgotten || !c->seen || !c->lives || !c->published_events ||
	    gn_delays_init(&c->delays, t) || open_opinions(c)) {
		gn_collector_done(c);
		return gn_fail(err, -ENOMEM, "out of memory for %u events at %u nodes", events,
			       t->gossip.n_members);
	}
	for (uint32_t m = t->gossip.n_members; m < shared->n; m++)
		c->lives[m].uncounted = true;
	/* Nobody waits for those that no event can reach. */
	for (uint32_t m = 0; t->gossip.counted && m < t->gossip.n_members; m++) {
		if (t->gossip.counted[m])
			continue;
		c->lives[m].uncounted = true;
		c->living--;
	}
	return 0;
}

void gn_collector_done(struct gn_collector *c)
{
	free(c->informed);
	free(c->forgotten);
	free(c->seen);
	free(c->before);
	free(c->lives);
	free(c->published_events);
	gn_delays_done(&c->delays);
	c->opinions = gn_opinions_free(c->opinions);
	gn_close_p(&c->output);
	c->output = -1;
	c->informed = c->forgotten = NULL;
	c->seen = c->before = NULL;
	c->lives = NULL;
	c->published_events = NULL;
}

static size_t bit_of(const struct gn_collector *c, uint32_t event, uint32_t member)
{
	return (size_t)event * c->topology->gossip.n_members + member;
}

static bool is_set(const uint64_t *bits, size_t bit)
{
	return bits[bit / 64] >> (bit % 64) & 1;
}

static bool counts(const struct gn_collector *c, uint32_t member)
{
	return !c->lives[member].gone && !c->lives[member].uncounted;
}

/* @members: that count; negative: they have learned it again. */
static int write_forgotten(const struct gn_collector *c, uint32_t event, int64_t t, int64_t members,
			   struct gn_err *err)
{
	return gn_store_row(c->store, GN_TABLE_FORGOTTEN,
			    GN_ROW(gn_id(event), gn_integer(t), gn_integer(members)), err);
}

/* A member has learned an event that it did not know in its present life. @again: in a former one it did.
 * What it logged before its end may be read after that. */
static int learn(struct gn_collector *c, uint32_t event, uint32_t member, int64_t t, bool again,
		 struct gn_err *err)
{
	const struct gn_life *life = &c->lives[member];
	int r = 0;

	if (life->uncounted)
		return 0;
	c->informed[event] += !life->gone;
	if (again)
		r = write_forgotten(c, event, t, -1, err);
	if (r == 0 && life->gone)
		r = write_forgotten(c, event, GN_MAX(t, life->ended), 1, err);
	return r;
}

/* first = 1 is once per event and node, in whichever of its lives, whatever a node may have written. */
static int take_first(struct gn_collector *c, uint32_t member, struct gn_arrival *a, struct gn_err *err)
{
	size_t bit = bit_of(c, a->event, member);

	if (is_set(c->seen, bit))
		return 0;
	c->seen[bit / 64] |= UINT64_C(1) << (bit % 64);
	a->first = !c->before || !is_set(c->before, bit);
	c->first_arrivals += a->first;
	return learn(c, a->event, member, a->t, !a->first, err);
}

static int take_publish(struct gn_collector *c, uint32_t event, int64_t t, struct gn_err *err)
{
	char text[GN_PAYLOAD_MAX + 1];
	struct gn_event_plan plan;

	if (!gn_collector_event(c, event, &plan, text))
		return 0;
	GN_CLEANUP(gn_free_p)
	char *detail = gn_format("event %u%s%s", event + 1, *plan.label ? ": " : "", plan.label);
	int r = gn_store_event(c->store, event, &plan, t, err);

	if (r < 0)
		return r;
	c->published++;
	c->published_events[event] = 1;
	return gn_store_action(c->store, t, "publish", c->topology->nodes[plan.node].name,
			       detail ? detail : "", err);
}

/* A moment that a node can honestly have written: not before the run, not in the future. The clock is read
 * only when it must be: in the guest that is a call into the kernel. */
static bool is_plausible(struct gn_collector *c, gn_time t)
{
	if (t > c->now)
		c->now = gn_now();
	return t >= c->start && t <= c->now;
}

/* Nodes are not trusted: what no honest node writes must not reach the tables. */
static bool is_honest(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const struct gn_topology *t = c->topology;
	struct gn_event_plan plan;

	if (member >= t->gossip.n_members || !gn_collector_event(c, r->event, &plan, NULL) ||
	    r->t < c->start + plan.at || !is_plausible(c, r->t))
		return false;
	if (t->gossip.by_programs && r->hop == GN_HOP_UNKNOWN)
		return r->via == GN_NO_MEMBER;
	if (r->via == GN_NO_MEMBER)
		return t->gossip.members[member] == plan.node && r->hop == 0;
	return r->via < t->gossip.n_members && r->hop > 0 && is_plausible(c, r->sent) && r->sent <= r->t;
}

static uint32_t origin_of(const struct gn_collector *c, const struct gn_event_plan *event)
{
	return c->topology->nodes[event->node].member;
}

/* A node can have an event only from its origin, which writes it down before anybody hears of it: it is known
 * here, or waits in the origin's ring. Else somebody has made it up, and the true one may still come. */
static bool is_published(struct gn_collector *c, uint32_t event)
{
	const struct gn_record *run[2];
	struct gn_event_plan plan;
	size_t len[2];

	if (c->published_events[event])
		return true;
	if (!gn_collector_event(c, event, &plan, NULL))
		return false;
	const uint32_t origin = origin_of(c, &plan);

	gn_ring_peek(gn_shared_slice(c->shared, origin), c->shared->capacity, run, len);
	for (int i = 0; i < 2; i++) {
		for (size_t k = 0; k < len[i] && !c->published_events[event]; k++) {
			const struct gn_record r = run[i][k];

			c->published_events[event] = r.type == GN_RECORD_ARRIVAL && r.event == event &&
						     r.via == GN_NO_MEMBER && is_honest(c, origin, &r);
		}
	}
	return c->published_events[event];
}

/* What came while the node was paused arrived when it was resumed. */
static void take_delay(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const uint32_t *members = c->topology->gossip.members;
	const struct gn_orders *orders = &gn_shared_slice(c->shared, member)->orders;
	const struct gn_delay_sample s = {
		.from = members[r->via],
		.to = members[member],
		.sent = r->sent - c->start,
		.delay = r->t - r->sent,
	};

	if (r->t > atomic_load_explicit(&orders->resumed, memory_order_relaxed))
		gn_delays_take(&c->delays, &s);
}

static int take_arrival(struct gn_collector *c, uint32_t member, const struct gn_record *r,
			struct gn_err *err)
{
	const uint32_t *members = c->topology->gossip.members;
	const bool observed = r->hop == GN_HOP_UNKNOWN, origin = r->via == GN_NO_MEMBER && !observed;

	if (!is_honest(c, member, r) || (!origin && !is_published(c, r->event))) {
		c->refused++;
		return 0;
	}
	struct gn_arrival a = {
		.event = r->event,
		.node = members[member],
		.via = origin || observed ? GN_NONE : members[r->via],
		.hop = r->hop,
		.t = (int64_t)(r->t - c->start),
		.sent = origin || observed ? 0 : (int64_t)(r->sent - c->start),
	};
	int e = take_first(c, member, &a, err);

	if (!origin && !observed)
		take_delay(c, member, r);
	if (e == 0 && origin && a.first)
		e = take_publish(c, r->event, a.t, err);
	return e < 0 ? e : gn_store_arrival(c->store, &a, err);
}

static int take_belief(struct gn_collector *c, uint32_t member, const struct gn_record *r, struct gn_err *err)
{
	const struct gn_belief b = gn_belief_of(r);

	if (!c->opinions || member >= c->topology->gossip.n_members || b.subject == member ||
	    b.subject >= c->topology->gossip.n_members || (unsigned)b.state > GN_LEFT ||
	    (unsigned)b.why > GN_BY_EXCHANGE || !is_plausible(c, r->t)) {
		c->refused++;
		return 0;
	}
	return gn_opinions_take(c->opinions, r->t - c->start, member, &b, err);
}

/* What a member knew in this life was in a former one from now on. */
static int forget(struct gn_collector *c, uint32_t member, struct gn_err *err)
{
	size_t words = (size_t)max_events(c->topology, c->shared) * c->topology->gossip.n_members / 64 + 1;

	if (!c->before)
		c->before = calloc(words, sizeof(*c->before));
	if (!c->before)
		return gn_fail(err, -ENOMEM, "out of memory for the former lives of nodes");
	for (uint32_t e = 0; e < gn_collector_end_of_events(c); e++) {
		size_t bit = bit_of(c, e, member);

		c->before[bit / 64] |= c->seen[bit / 64] & UINT64_C(1) << (bit % 64);
		c->seen[bit / 64] &= ~(UINT64_C(1) << (bit % 64));
	}
	return 0;
}

static int begin_life(struct gn_collector *c, uint32_t member, gn_time born, struct gn_err *err)
{
	struct gn_life *life = &c->lives[member];
	int r = member < c->topology->gossip.n_members ? forget(c, member, err) : 0;

	if (r < 0)
		return r;
	*life = (struct gn_life){ .began = born - c->start, .uncounted = life->uncounted };
	c->living += !life->uncounted;
	return 0;
}

/* ---- of programs ---- */

/* Where the node's lines are. Return: a descriptor, or -1. */
static int open_output(struct gn_collector *c, uint32_t node)
{
	GN_CLEANUP(gn_free_p)
	char *path = gn_format("%s/nodes/%s/output", c->folder, c->topology->nodes[node].name);

	if (c->output >= 0 && c->output_of == node)
		return c->output;
	gn_close_p(&c->output);
	c->output_of = node;
	return c->output = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
}

/* A line of a program. What it wrote while it started has a time before 0. */
static int take_output(struct gn_collector *c, uint32_t node, const struct gn_record *r, struct gn_err *err)
{
	static const char *const streams[] = { "stdout", "stderr", "gossipnet" };
	const size_t n = GN_MIN(r->event, (uint32_t)GN_OUTPUT_TEXT_MAX);
	char line[GN_OUTPUT_TEXT_MAX + 1];
	const ssize_t got = pread(open_output(c, node), line, n, (off_t)r->sent);

	if (got < 0 || r->hop >= GN_ARRAY_LEN(streams))
		return 0;
	line[got] = '\0';
	gn_make_printable(line);
	return gn_store_row(c->store, GN_TABLE_OUTPUT,
			    GN_ROW(gn_id(node), gn_integer((int64_t)(r->t - c->start)),
				   gn_text(streams[r->hop]), gn_text(line)),
			    err);
}

/* It has ended by itself and is started again: it knows nothing. */
static int take_reborn(struct gn_collector *c, uint32_t member, const struct gn_record *r, struct gn_err *err)
{
	const gn_time born = GN_MAX(r->t, c->start);
	const int64_t t = (int64_t)(born - c->start);
	const char *name = c->topology->nodes[c->topology->gossip.members[member]].name;
	int e = gn_store_action(c->store, t, "restart", name, "it ended by itself", err);

	if (e < 0 || c->lives[member].gone) /* the schedule has ended it meanwhile */
		return e;
	gn_collector_ended(c, member, t, false);
	e = gn_collector_forget(c, t, err);
	return e < 0 ? e : begin_life(c, member, born, err);
}

/* A number that a program wants to have kept. */
static int take_sample(struct gn_collector *c, uint32_t node, const struct gn_record *r, struct gn_err *err)
{
	char name[GN_SAMPLE_NAME_MAX + 1] = "";
	struct gn_sample s;

	memcpy(&s, &r->sent, sizeof(s.value) + sizeof(s.name));
	memcpy(name, s.name, sizeof(s.name));
	gn_make_printable(name);
	return gn_store_row(
		c->store, GN_TABLE_SAMPLE,
		GN_ROW(gn_id(node), gn_integer((int64_t)(r->t - c->start)), gn_text(name), gn_real(s.value)),
		err);
}

static int take_record(struct gn_collector *c, uint32_t member, const struct gn_record *r, struct gn_err *err)
{
	const uint32_t *members = c->topology->gossip.members;

	switch ((enum gn_record_type)r->type) {
	case GN_RECORD_OUTPUT:
		return take_output(c, members[member], r, err);
	case GN_RECORD_SAMPLE:
		return take_sample(c, members[member], r, err);
	case GN_RECORD_REBORN:
		return take_reborn(c, member, r, err);
	case GN_RECORD_ARRIVAL:
		return take_arrival(c, member, r, err);
	case GN_RECORD_BELIEF:
		return take_belief(c, member, r, err);
	case GN_RECORD_CALL:
		if (r->via < c->topology->gossip.n_members && is_plausible(c, r->t))
			return gn_store_call(c->store, members[member], r->event, (int64_t)(r->t - c->start),
					     members[r->via], err);
	}
	c->refused++;
	return 0;
}

/* Return: how many records it had, or -Exxx. */
static int drain_ring(struct gn_collector *c, uint32_t member, struct gn_err *err)
{
	struct gn_slice *slice = gn_shared_slice(c->shared, member);
	const struct gn_record *run[2];
	size_t len[2], n = gn_ring_peek(slice, c->shared->capacity, run, len);

	for (int i = 0; i < 2; i++) {
		for (size_t k = 0; k < len[i]; k++) {
			/* A copy: the node could change the record between check and use. */
			struct gn_record r = run[i][k];
			int e = take_record(c, member, &r, err);

			if (e < 0)
				return e;
		}
	}
	gn_ring_release(slice, n);
	return (int)n;
}

int gn_collector_drain(struct gn_collector *c, gn_time until, struct gn_err *err)
{
	for (uint32_t m = 0, moved = 0, fullest = 0; m < c->shared->n; m++) {
		if (gn_store_is_behind(c->store))
			return 1;
		int r = drain_ring(c, c->next_drain, err);

		if (r < 0)
			return r;
		c->next_drain = (c->next_drain + 1) % c->shared->n;
		fullest = GN_MAX(fullest, (uint32_t)r);
		if (fullest)
			c->pressing = fullest >= c->shared->capacity / 4;
		moved += (uint32_t)r;
		if (moved < MOVED_PER_LOOK)
			continue;
		if (gn_now() >= until)
			return 1;
		moved = 0;
	}
	return 0;
}

void gn_collector_ended(struct gn_collector *c, uint32_t member, int64_t t, bool for_good)
{
	if (member == GN_NONE)
		return;
	const bool counted = counts(c, member);

	if (!c->lives[member].gone)
		c->lives[member].ended = t;
	c->lives[member].gone = true;
	c->lives[member].for_good = for_good;
	if (!counted)
		return;
	c->living--;
	for (uint32_t e = 0; e < gn_collector_end_of_events(c) && member < c->topology->gossip.n_members;
	     e++) {
		const bool knew = is_set(c->seen, bit_of(c, e, member));

		c->informed[e] -= knew;
		c->forgotten[e] += knew;
	}
}

int gn_collector_forget(struct gn_collector *c, int64_t t, struct gn_err *err)
{
	int r = 0;

	for (uint32_t e = 0; r == 0 && e < gn_collector_end_of_events(c); e++) {
		if (c->forgotten[e])
			r = write_forgotten(c, e, t, c->forgotten[e], err);
		c->forgotten[e] = 0;
	}
	return r;
}

int gn_collector_restarted(struct gn_collector *c, uint32_t member, gn_time born, struct gn_err *err)
{
	if (member == GN_NONE)
		return 0;
	int r = drain_ring(c, member, err);

	return r < 0 ? r : begin_life(c, member, born, err);
}

/* Of a former life everything was read when it was started again. */
static bool has_more_to_say(const struct gn_collector *c, uint32_t member)
{
	const struct gn_record *run[2];
	size_t len[2];

	return c->lives[member].gone &&
	       gn_ring_peek(gn_shared_slice(c->shared, member), c->shared->capacity, run, len) > 0;
}

bool gn_collector_is_lost(const struct gn_collector *c, uint32_t event, gn_time now)
{
	struct gn_event_plan plan;

	if (c->published_events[event] || !gn_collector_event(c, event, &plan, NULL) ||
	    has_more_to_say(c, origin_of(c, &plan)))
		return false;
	const struct gn_life *life = &c->lives[origin_of(c, &plan)];

	return life->for_good || (plan.at <= now && (life->gone || life->began > plan.at));
}

bool gn_collector_all_informed(const struct gn_collector *c)
{
	const gn_time now = gn_now() - c->start;

	for (uint32_t e = 0; e < gn_collector_end_of_events(c); e++) {
		const bool all = c->published_events[e] && c->informed[e] >= c->living;
		struct gn_event_plan plan;

		/* Of one that is just getting its number nobody knows. */
		if (!all && gn_collector_event(c, e, &plan, NULL) && !gn_collector_is_lost(c, e, now))
			return false;
	}
	return true;
}

enum { OF_GOSSIP = 1, OF_PROGRAM = 2, OF_ALL = 3, OF_MAELSTROM = 4 };

#define COUNTER(field, of)                                           \
	{                                                            \
#field, offsetof(struct gn_counters, field), OF_##of \
	}

static const struct {
	const char *key;
	size_t offset;
	int of; /* whose: of others it says nothing */
} counters[] = {
	COUNTER(datagrams_sent, GOSSIP),
	COUNTER(datagrams_received, GOSSIP),
	COUNTER(bytes_sent, GOSSIP),
	COUNTER(bytes_received, GOSSIP),
	COUNTER(malformed, GOSSIP),
	COUNTER(send_errors, GOSSIP),
	COUNTER(socket_drops, GOSSIP),
	COUNTER(log_dropped, ALL),
	COUNTER(calls, GOSSIP),
	COUNTER(timers, GOSSIP),
	COUNTER(informed, ALL),
	COUNTER(ignored, GOSSIP),
	COUNTER(packets_sent, PROGRAM),
	COUNTER(packet_bytes_sent, PROGRAM),
	COUNTER(lines_left_out, PROGRAM),
	COUNTER(messages_sent, MAELSTROM),
	COUNTER(messages_received, MAELSTROM),
	COUNTER(messages_lost, MAELSTROM),
	{ "phase_ns", offsetof(struct gn_counters, phase), OF_GOSSIP },
	{ "timer_lateness_max_ns", offsetof(struct gn_counters, lateness_max), OF_ALL },
};

static uint64_t counter(const struct gn_counters *c, size_t i)
{
	const void *at = (const char *)c + counters[i].offset;

	return atomic_load_explicit((const _Atomic uint64_t *)at, memory_order_relaxed);
}

/* Keep the worst of all nodes, and whose it is. */
static void take_worst(struct gn_measure *f, double value, const char *node)
{
	if (!(value <= f->value)) /* also when none is known yet */
		*f = (struct gn_measure){ .value = value, .detail = node };
}

/* How late the node was, for the judge. One that is given too little time is late because the schedule wants
 * it. */
static void take_lateness(const struct gn_collector *c, uint32_t member, uint64_t own[GN_LATENESS_BUCKETS],
			  struct gn_measures *measures)
{
	const struct gn_counters *n = &gn_shared_slice(c->shared, member)->counters;
	const char *name = c->topology->nodes[c->topology->gossip.members[member]].name;

	take_worst(&measures->of[GN_MEASURE_STALLED],
		   (double)atomic_load_explicit(&n->stalled, memory_order_relaxed), name);
	measures->of[GN_MEASURE_STALLED].allowance = HICCUP;
	if (gn_lateness_quantile(own, 50) < 0)
		return;
	take_worst(&measures->of[GN_MEASURE_TIMER_LATENESS_NODE], (double)gn_lateness_quantile(own, 50),
		   name);
	take_worst(&measures->of[GN_MEASURE_TIMER_LATENESS_MAX],
		   (double)atomic_load_explicit(&n->lateness_max, memory_order_relaxed), name);
}

static int write_node_stats(struct gn_collector *c, uint32_t member, uint64_t all[GN_LATENESS_BUCKETS],
			    struct gn_measures *measures, struct gn_err *err)
{
	struct gn_counters *n = &gn_shared_slice(c->shared, member)->counters;
	const uint32_t node = c->topology->gossip.members[member];
	uint64_t own[GN_LATENESS_BUCKETS];

	if (c->lives[member].gone) /* with what it knew */
		atomic_store_explicit(&n->informed, 0, memory_order_relaxed);
	const bool both = gn_gossips(c->topology, node) && c->topology->nodes[node].program;
	const bool gossip = member < c->topology->gossip.n_members && gn_gossips(c->topology, node);
	const int of = gossip			       ? OF_GOSSIP
		       : c->topology->gossip.maelstrom ? OF_PROGRAM | OF_MAELSTROM
						       : OF_PROGRAM;

	for (size_t i = 0; i < GN_ARRAY_LEN(counters); i++) {
		/* Of a program that does not say what it knows, nobody can say it. */
		if (!(counters[i].of & of) || (both && !gossip && counters[i].of == OF_ALL) ||
		    (member >= c->topology->gossip.n_members && !strcmp(counters[i].key, "informed")))
			continue;
		int r = gn_store_node_stat(c->store, node, counters[i].key, (int64_t)counter(n, i), err);

		if (r < 0)
			return r;
	}
	for (unsigned b = 0; b < GN_LATENESS_BUCKETS; b++) {
		own[b] = atomic_load_explicit(&n->lateness[b], memory_order_relaxed);
		all[b] += c->lives[member].limited ? 0 : own[b];
	}
	if (!c->lives[member].limited)
		take_lateness(c, member, own, measures);
	const int64_t p99 = gn_lateness_quantile(own, 99);
	const int64_t max = (int64_t)atomic_load_explicit(&n->lateness_max, memory_order_relaxed);

	if (p99 < 0 || (both && !gossip))
		return 0;
	/* The bound of a bucket may lie above all that is in it. */
	return gn_store_node_stat(c->store, node, "timer_lateness_p99_ns", GN_MIN(p99, max), err);
}

/* The sum of a counter over all nodes. */
static double total(const struct gn_collector *c, const char *key)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(counters); i++) {
		if (strcmp(counters[i].key, key))
			continue;
		for (uint32_t m = 0; m < c->shared->n; m++)
			sum += counter(&gn_shared_slice(c->shared, m)->counters, i);
	}
	return (double)sum;
}

static bool corrupts(const struct gn_collector *c)
{
	const struct gn_topology *t = c->topology;

	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		if (t->links[d / 2].shape[d % 2].corrupt_ppm)
			return true;
	return c->fields_set & GN_SHAPE_CORRUPT;
}

/* A datagram that was corrupted is dropped by the socket as well, and one that comes to a node that is paused
 * finds its buffer full some day: both were asked for. */
static void judge_socket_drops(const struct gn_collector *c, struct gn_measure *ret)
{
	ret->value = 0;
	for (uint32_t m = 0; m < c->shared->n; m++) {
		struct gn_slice *s = gn_shared_slice(c->shared, m);

		if (!atomic_load_explicit(&s->orders.resumed, memory_order_relaxed))
			ret->value +=
				(double)atomic_load_explicit(&s->counters.socket_drops, memory_order_relaxed);
	}
	if (corrupts(c)) {
		ret->allowance = INFINITY;
		ret->detail = "links corrupt datagrams";
	}
}

double gn_collector_missing(const struct gn_collector *c, double *ret_sent)
{
	bool ended = c->before != NULL; /* somebody was started again */

	for (uint32_t m = 0; m < c->topology->gossip.n_members; m++)
		ended |= c->lives[m].gone;
	*ret_sent = total(c, "datagrams_sent");
	return ended || c->topology->gossip.by_programs
		       ? NAN
		       : *ret_sent - total(c, "datagrams_received") - total(c, "socket_drops");
}

int gn_collector_write_stats(struct gn_collector *c, struct gn_measures *measures, struct gn_err *err)
{
	uint64_t all[GN_LATENESS_BUCKETS] = { 0 };

	for (uint32_t m = 0; m < c->shared->n; m++) {
		int r = write_node_stats(c, m, all, measures, err);

		if (r < 0)
			return r;
	}
	measures->of[GN_MEASURE_RECORDS_LOST].value = total(c, "log_dropped") + (double)c->refused;
	judge_socket_drops(c, &measures->of[GN_MEASURE_SOCKET_DROPS]);
	measures->of[GN_MEASURE_SEND_ERRORS].value = total(c, "send_errors");
	if (c->nodes_drop)
		measures->of[GN_MEASURE_SEND_ERRORS].allowance = total(c, "send_errors");
	const double max = measures->of[GN_MEASURE_TIMER_LATENESS_MAX].value;
	int64_t p99 = gn_lateness_quantile(all, 99);

	if (p99 > max)
		p99 = (int64_t)max;
	int r = gn_delays_compare(&c->delays, measures, err);

	if (p99 >= 0)
		measures->of[GN_MEASURE_TIMER_LATENESS_P99].value = (double)p99;
	if (r == 0 && p99 >= 0)
		r = gn_store_meta_int(c->store, "timer_lateness_p99_ns", p99, err);

	return r == 0 && c->refused ? gn_store_meta_int(c->store, "records_refused", (int64_t)c->refused, err)
				    : r;
}

void gn_collector_status(const struct gn_collector *c, struct gn_status *s)
{
	s->n_events = gn_collector_end_of_events(c);
	s->published = c->published;
	s->first_arrivals = c->first_arrivals;
	s->members = c->living;
	s->complete = 0;
	s->event = 0;
	s->informed = 0;
	for (uint32_t e = 0; e < s->n_events; e++) {
		if (!c->informed[e])
			continue;
		if (c->informed[e] >= c->living) {
			s->complete++;
			continue;
		}
		s->event = e + 1;
		s->informed = c->informed[e];
	}
}
