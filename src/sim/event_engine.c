/* SPDX-License-Identifier: MIT */
/* The general discrete-event engine, for any clock and any network. Its queue is ordered by (time,
 * sequence) and holds the members' timers, the schedule entries and the datagrams in flight. */
#include <string.h>

#include "sim/event_engine.h"
#include "sim/capture.h"
#include "sim/faults.h"
#include "proto/membership/transport.h"
#include "sim/pool.h"
#include "sim/streams.h"
#include "sim/wheel.h"

/* Queue entries processed between two checks of the wall clock. */
#define TICK_EVENTS 1024

/* The engine's per-member state. A queued timer that does not match @deadline is stale. */
struct tail {
	gn_time deadline;
	uint32_t sent, received; /* calls in the current period */
};

struct gn_sim_datagram {
	gn_time sent;
	struct gn_sim_flight flight; /* position in the network; unused on an ideal network */
	uint32_t from, to;	     /* members */
	uint16_t size;
	uint16_t answers; /* length of the chain of replies at this instant that led to this datagram */
	bool call;	  /* not a reply to another datagram */
	bool arrived;	  /* was queued for a paused member, so the network can no longer lose it */
	/* the sender's enum gn_tag; GN_TAG_NONE if even ineffective datagrams must be delivered */
	uint8_t tag;
	uint8_t data[];
};

enum { KIND_BITS = 3, KIND_MASK = 7 };
/* Stored in the low bits of a queue entry. The other bits hold the address of a datagram, TCP packet or
 * connection, or a member, event or action number. */
enum kind { DATAGRAM, TIMER, PUBLICATION, ACTION, TCP_PACKET, TCP_TIMER };

struct events {
	struct gn_wheel wheel;
	struct gn_pool pool;
	struct gn_sim_network *network;	 /* NULL for an ideal network */
	struct gn_sim_datagram *leaving; /* the datagram being moved through the network */
	bool landed;			 /* @leaving has been rescheduled */
	uint16_t answers;		 /* gn_sim_datagram.answers for replies to the current input */
	uint8_t room[GN_DATAGRAM_MAX];	 /* gn_output.room */
	gn_time window_end;		 /* when the members' call counters are reset */
	bool window_used;
	bool filters_tcp;		/* the protocol uses TCP, and the network has firewalls */
	bool has_pair_rules;		/* the schedule may set delay or loss between hosts without a link */
	struct gn_sim_capture *capture; /* NULL without packet capture */
	struct gn_sim_ip *ip;		/* see gn_sim_network_ip(); NULL if nothing is fragmented */
	/* Each datagram's data is followed by its frame number if @capture is set, and then by its IP header
	 * if @ip is set. These are the sizes of the number, and of both together. */
	uint32_t capture_bytes, trailer_bytes;
};

static inline struct tail *tail_of(const struct gn_simulation *s, uint32_t member)
{
	return (void *)((uint8_t *)gn_sim_head(s, member) + s->tail_at);
}

static void schedule(struct gn_simulation *s, gn_time t, enum kind kind, uint64_t what)
{
	struct events *e = s->state;

	gn_wheel_put(&e->wheel, t, what | kind);
}

/* ---- datagrams ---- */

/* Return a member's tag. GN_TAG_FRESH is ignored: it holds for one instant only, and few datagrams arrive
 * without delay. */
static uint8_t tag_of(const uint8_t *head)
{
	return *head == GN_TAG_FRESH ? GN_TAG_NONE : *head;
}

static struct gn_sim_datagram *new_datagram(struct gn_simulation *s, const struct gn_sim_datagram *prototype,
					    const uint8_t *data)
{
	struct events *e = s->state;
	struct gn_sim_datagram *d = gn_pool_alloc(&e->pool, sizeof(*d) + prototype->size + e->trailer_bytes);

	*d = *prototype;
	memcpy(d->data, data, prototype->size);
	return d;
}

static void free_datagram(struct events *e, struct gn_sim_datagram *d)
{
	gn_pool_release(&e->pool, d, sizeof(*d) + d->size + e->trailer_bytes);
}

static void schedule_datagram(struct gn_simulation *s, gn_time t, const struct gn_sim_datagram *d)
{
	schedule(s, t, DATAGRAM, (uintptr_t)d);
}

static void note_captured(const struct events *e, struct gn_sim_datagram *d)
{
	const uint32_t number = gn_sim_network_captured(e->network);

	memcpy(d->data + d->size, &number, sizeof(number));
}

static void save_ip(const struct events *e, struct gn_sim_datagram *d)
{
	memcpy(d->data + d->size + e->capture_bytes, e->ip, sizeof(*e->ip));
}

static void load_ip(const struct events *e, const struct gn_sim_datagram *d)
{
	memcpy(e->ip, d->data + d->size + e->capture_bytes, sizeof(*e->ip));
}

/* Return the initial state of a datagram that the current member sends, and set its IP header. */
static struct gn_sim_flight begin_flight(struct gn_simulation *s, uint32_t to, size_t size)
{
	const struct events *e = s->state;
	const struct gn_sim_flight f =
		gn_sim_flight(gn_node_of(s->t, s->in.self), gn_node_of(s->t, to), size);

	if (e->ip)
		*e->ip = (struct gn_sim_ip){ .source = f.at,
					     .destination = f.to,
					     .total = (uint16_t)(GN_SIM_UDP_BYTES + size) };
	return f;
}

/* Callback of the network: a copy or fragment of the datagram e->leaving, or an ICMP error about it, reaches
 * a node at @when. Each of them carries the whole payload. */
static void land(void *host, const struct gn_sim_flight *f, gn_time when)
{
	struct gn_simulation *s = host;
	struct events *e = s->state;
	struct gn_sim_datagram *d = e->leaving;

	if (e->landed)
		d = new_datagram(s, d, d->data);
	e->landed = true;
	d->flight = *f;
	if (e->capture)
		note_captured(e, d);
	if (e->ip)
		save_ip(e, d);
	schedule_datagram(s, when, d);
}

static void move(struct gn_simulation *s, struct gn_sim_datagram *d)
{
	struct events *e = s->state;
	const struct gn_sim_flight from = d->flight;

	e->leaving = d;
	e->landed = false;
	if (e->capture)
		gn_sim_capture_datagram(e->capture, gn_node_of(s->t, d->from), gn_node_of(s->t, d->to),
					d->data);
	if (e->has_pair_rules)
		gn_sim_network_pair(e->network, gn_sim_faults_pair(s, gn_node_of(s->t, d->from),
								   gn_node_of(s->t, d->to)));
	int r = gn_sim_network_move(e->network, &from, s->in.now, land, s, s->failed ? NULL : s->err);

	if (!s->failed)
		s->failed = r;
	if (!e->landed)
		free_datagram(e, d);
}

static void count_call(struct gn_simulation *s)
{
	struct events *e = s->state;
	uint32_t sent = ++tail_of(s, s->in.self)->sent;

	e->window_used = true;
	if (sent > s->result->largest_fan_out)
		s->result->largest_fan_out = sent;
}

static void capture_partition_drop(struct gn_simulation *s, uint32_t to, const uint8_t *data, size_t size)
{
	struct events *e = s->state;
	const struct gn_sim_flight f = begin_flight(s, to, size);

	gn_sim_capture_datagram(e->capture, f.at, f.to, data);
	gn_sim_network_stop(e->network, &f, s->in.now);
}

static void on_send(void *host, uint32_t to, const uint8_t *data, size_t size)
{
	struct gn_simulation *s = host;
	struct events *e = s->state;
	struct gn_sim_datagram prototype = {
		.sent = s->in.now, .from = s->in.self, .to = to, .size = (uint16_t)size
	};

	if (!gn_sim_may_send(s, to, data, size))
		return;
	prototype.call = s->in.type != GN_DATAGRAM;
	if (s->protocol->tagged && !s->counters)
		prototype.tag = tag_of(gn_sim_head(s, s->in.self));
	prototype.answers = prototype.call ? 0 : e->answers;
	if (prototype.call)
		count_call(s);
	if (s->faults && gn_sim_faults_partitioned(s, gn_node_of(s->t, s->in.self), gn_node_of(s->t, to))) {
		if (e->capture)
			capture_partition_drop(s, to, data, size);
		return;
	}
	if (e->network) {
		prototype.flight = begin_flight(s, to, size);
		if (e->filters_tcp && gn_is_tcp_message(data, size))
			prototype.flight.target = prototype.call ? GN_SIM_TCP_PORT : GN_SIM_NO_PORT;
		move(s, new_datagram(s, &prototype, data));
		return;
	}
	for (unsigned copies = gn_sim_copies(s, to); copies; copies--) {
		struct gn_sim_datagram *d = new_datagram(s, &prototype, data);

		schedule_datagram(s, s->in.now + gn_pair_delay(gn_sim_pair(s, to), &s->rand), d);
	}
}

/* ---- inputs ---- */

static void feed(struct gn_simulation *s)
{
	struct tail *tail = tail_of(s, s->in.self);
	gn_time after = tail->deadline;

	gn_sim_check_return(s,
			    gn_sim_step(s, gn_sim_head(s, s->in.self), gn_sim_body(s, s->in.self), &after));
	if (s->streams)
		gn_sim_streams_flush(s);
	if (after == tail->deadline && s->in.type != GN_TIMER)
		return;
	gn_sim_violation(s, gn_output_check_deadline(&s->in, tail->deadline, after));
	if (s->counters && s->in.type == GN_START && !s->in.now) /* not a restart */
		s->counters[s->in.self].phase_ns = after;
	tail->deadline = after;
	/* A missed deadline fires as soon as the member may forward what it has learned so far. */
	if (after != GN_NO_DEADLINE)
		schedule(s, after > s->in.now ? after : gn_soon(&s->cluster, s->in.now), TIMER,
			 (uint64_t)s->in.self << KIND_BITS);
}

static void receive(struct gn_simulation *s, const struct gn_sim_datagram *d)
{
	struct events *e = s->state;
	struct tail *tail = tail_of(s, d->to);

	if (d->call && ++tail->received > s->result->largest_in_degree)
		s->result->largest_in_degree = tail->received;
	e->window_used |= d->call;
	gn_sim_count_received(s, d->to, d->size);
	if (d->tag && d->tag == tag_of(gn_sim_head(s, d->to)))
		return;
	e->answers = d->sent == s->in.now ? d->answers + 1 : 0;
	s->in.type = GN_DATAGRAM;
	s->in.self = d->to;
	s->in.from = d->from;
	s->in.event = s->streams ? GN_NO_EVENT : s->in.event;
	s->in.data = d->data;
	s->in.size = d->size;
	feed(s);
	if (e->answers > GN_SIM_ANSWERS_MAX)
		gn_sim_violation(s, "sent an endless chain of replies without any time passing");
}

/* The member may have changed its deadline since this timer was queued, or missed the deadline while it
 * was paused. */
void gn_sim_events_run_timer(struct gn_simulation *s, uint32_t member)
{
	if (tail_of(s, member)->deadline > s->in.now || (s->faults && !gn_sim_faults_runs(s, member)))
		return;
	if (s->counters)
		s->counters[member].timers++;
	s->in.type = GN_TIMER;
	s->in.self = member;
	s->in.from = GN_NO_MEMBER;
	s->in.data = NULL;
	s->in.size = 0;
	feed(s);
}

/* ---- for faults.c and the streams ---- */

struct gn_sim_network *gn_sim_events_network(struct gn_simulation *s)
{
	return ((struct events *)s->state)->network;
}

void gn_sim_events_schedule_action(struct gn_simulation *s, gn_time t, uint32_t action)
{
	schedule(s, t, ACTION, (uint64_t)action << KIND_BITS);
}

void gn_sim_events_schedule_packet(struct gn_simulation *s, gn_time t, struct gn_tcp_packet *p)
{
	schedule(s, t, TCP_PACKET, (uintptr_t)p);
}

void gn_sim_events_schedule_connection(struct gn_simulation *s, gn_time t, struct gn_connection *c)
{
	schedule(s, t, TCP_TIMER, (uintptr_t)c);
}

void gn_sim_events_arrive(struct gn_simulation *s, struct gn_sim_datagram *d)
{
	switch (s->faults ? gn_sim_faults_admit(s, d->to, d) : GN_SIM_ACCEPTED) {
	case GN_SIM_HELD:
		return;
	case GN_SIM_ACCEPTED:
		receive(s, d);
		break;
	case GN_SIM_IGNORED:
		gn_sim_count_received(s, d->to, d->size);
		if (s->counters)
			s->counters[d->to].ignored++;
		break;
	case GN_SIM_LOST:
		break;
	}
	free_datagram(s->state, d);
}

void gn_sim_events_drop(struct gn_simulation *s, struct gn_sim_datagram *d)
{
	free_datagram(s->state, d);
}

void gn_sim_events_arrive_later(struct gn_simulation *s, struct gn_sim_datagram *d, gn_dur later)
{
	d->arrived = true;
	schedule_datagram(s, s->in.now + later, d);
}

void gn_sim_events_run_timer_early(struct gn_simulation *s, uint32_t member)
{
	struct tail *tail = tail_of(s, member);

	if (tail->deadline == GN_NO_DEADLINE)
		return;
	tail->deadline = GN_MIN(tail->deadline, s->in.now);
	gn_sim_events_run_timer(s, member);
}

void gn_sim_events_stop(struct gn_simulation *s, uint32_t member)
{
	tail_of(s, member)->deadline = GN_NO_DEADLINE;
}

static gn_time retime_datagram(struct gn_simulation *s, const struct gn_sim_datagram *d, gn_time t)
{
	const struct events *e = s->state;
	const struct gn_pair_effect pair =
		gn_sim_faults_pair(s, gn_node_of(s->t, d->from), gn_node_of(s->t, d->to));
	const gn_time moved =
		d->arrived ? t : gn_sim_network_retime(e->network, &d->flight, pair, t, s->in.now);
	uint32_t number = 0;

	/* A capture shows the arrival at a switch before its shared queue. */
	if (e->capture && moved != t && !s->t->nodes[d->flight.at].shared) {
		memcpy(&number, d->data + d->size, e->capture_bytes);
		gn_sim_capture_arrives(e->capture, number, moved);
	}
	return moved;
}

void gn_sim_events_retime(struct gn_simulation *s)
{
	struct events *e = s->state;
	struct gn_wheel old = e->wheel;
	struct gn_wheel_entry next;

	e->wheel = (struct gn_wheel){ .approach = old.approach, .host = s };
	while (gn_wheel_take(&old, &next)) {
		void *packet = (void *)(uintptr_t)(next.what & ~(uint64_t)KIND_MASK);

		if ((next.what & KIND_MASK) == DATAGRAM)
			next.t = retime_datagram(s, packet, next.t);
		else if ((next.what & KIND_MASK) == TCP_PACKET)
			next.t = gn_sim_streams_retime(s, packet, next.t);
		gn_wheel_put(&e->wheel, next.t, next.what);
	}
	gn_wheel_done(&old);
	gn_sim_network_end_retiming(e->network);
}

/* Return true if a datagram in flight reaches its next node, false if the network was cut in the meantime. */
static bool survives_cut(struct gn_simulation *s, const struct gn_sim_datagram *d)
{
	const struct events *e = s->state;

	if (e->network && !gn_sim_network_arrives(e->network, &d->flight))
		return false;
	if (e->ip && e->ip->mtu)
		return !gn_sim_faults_partitioned(s, e->ip->router, e->ip->source);
	return !gn_sim_faults_partitioned(s, gn_node_of(s->t, d->from), gn_node_of(s->t, d->to));
}

/* ---- main loop ---- */

/* Start a new period for measuring largest_fan_out and largest_in_degree. */
static void begin_window(struct gn_simulation *s)
{
	struct events *e = s->state;

	e->window_end = s->in.now - s->in.now % s->cluster.period + s->cluster.period;
	if (e->window_end < s->in.now)
		e->window_end = GN_NEVER;
	if (!e->window_used)
		return;
	for (uint32_t m = 0; m < s->cluster.members; m++)
		tail_of(s, m)->sent = tail_of(s, m)->received = 0;
	e->window_used = false;
}

static void lose(struct events *e, struct gn_sim_datagram *d)
{
	uint32_t number = 0;

	if (e->capture) {
		memcpy(&number, d->data + d->size, e->capture_bytes);
		gn_sim_capture_arrives(e->capture, number, GN_NEVER);
	}
	free_datagram(e, d);
}

static void dispatch(struct gn_simulation *s, uint64_t what)
{
	struct events *e = s->state;

	switch ((enum kind)(what & KIND_MASK)) {
	case DATAGRAM: {
		struct gn_sim_datagram *d = (struct gn_sim_datagram *)(uintptr_t)what;

		if (e->ip)
			load_ip(e, d);
		if (s->faults && !d->arrived && !survives_cut(s, d))
			lose(e, d);
		else if (e->network && d->flight.at != d->flight.to)
			move(s, d);
		else if (e->ip && !d->arrived && !gn_sim_network_receive(e->network, &d->flight, s->in.now))
			free_datagram(e, d);
		else
			gn_sim_events_arrive(s, d);
		return;
	}
	case TIMER:
		gn_sim_events_run_timer(s, (uint32_t)(what >> KIND_BITS));
		return;
	case PUBLICATION:
		gn_sim_publish(s, (uint32_t)(what >> KIND_BITS));
		return;
	case ACTION:
		gn_sim_faults_act(s, (uint32_t)(what >> KIND_BITS));
		return;
	case TCP_PACKET:
		gn_sim_streams_packet(s, (struct gn_tcp_packet *)(uintptr_t)(what - TCP_PACKET));
		return;
	case TCP_TIMER:
		gn_sim_streams_timer(s, (struct gn_connection *)(uintptr_t)(what - TCP_TIMER));
		return;
	}
}

/* Load a cache line. Independent loads overlap, and measure faster than the same number of prefetches. */
static inline void touch(const void *at)
{
	(void)*(const volatile uint8_t *)at;
}

/* A slot may span two cache lines. */
static inline void fetch_member(const struct gn_simulation *s, uint32_t member)
{
	const uint8_t *slot = gn_sim_head(s, member);

	touch(slot);
	touch(slot + s->slot_size - 1);
	if (s->body_step == s->body_size && s->body_size < GN_SIM_SPARSE)
		__builtin_prefetch(gn_sim_body(s, member), 1);
}

static void fetch_packets(const struct gn_simulation *s, const struct gn_wheel_entry *next, size_t n)
{
	const struct gn_tcp_packet *packets[GN_WHEEL_APPROACH];
	size_t n_packets = 0;

	for (size_t i = 0; i < n; i++) {
		packets[n_packets] = (const void *)(uintptr_t)(next[i].what - TCP_PACKET);
		n_packets += (next[i].what & KIND_MASK) == TCP_PACKET;
	}
	if (n_packets)
		gn_sim_streams_prefetch(s, packets, n_packets);
}

/* Prefetch the data that the next queue entries need. Entries are split by kind without branches, because
 * mispredictions would serialize the loads. */
static void on_approach(void *host, const struct gn_wheel_entry *next, size_t n)
{
	const struct gn_simulation *s = host;
	const struct gn_sim_datagram *datagrams[GN_WHEEL_APPROACH];
	uint32_t members[GN_WHEEL_APPROACH];
	size_t n_datagrams = 0, n_timers = 0;

	if (s->streams)
		fetch_packets(s, next, n);
	for (size_t i = 0; i < n; i++) {
		datagrams[n_datagrams] = (const void *)(uintptr_t)next[i].what;
		members[n_timers] = (uint32_t)(next[i].what >> KIND_BITS);
		n_datagrams += (next[i].what & KIND_MASK) == DATAGRAM;
		n_timers += (next[i].what & KIND_MASK) == TIMER;
	}
	for (size_t i = 0; i < n_datagrams; i++) {
		touch(datagrams[i]);
		members[n_timers + i] = datagrams[i]->to;
	}
	for (size_t i = 0; i < n_timers + n_datagrams; i++)
		fetch_member(s, members[i]);
}

static void start(struct gn_simulation *s)
{
	for (uint32_t m = 0; m < s->cluster.members; m++)
		tail_of(s, m)->deadline = GN_NO_DEADLINE;
	if (s->t->n_actions) /* scheduled first, so that faults precede other entries with the same time */
		s->failed = gn_sim_faults_init(s);
	for (uint32_t i = 0; i < s->t->n_events; i++)
		schedule(s, s->t->events[i].at, PUBLICATION, (uint64_t)i << KIND_BITS);
	begin_window(s);
	gn_sim_start(s);
}

static void run_events(struct gn_simulation *s)
{
	struct events *e = s->state;
	struct gn_wheel_entry next;

	start(s);
	for (uint64_t n = 0; !(s->t->until_informed && gn_sim_is_informed(s)); n++) {
		if ((n % TICK_EVENTS == 0 && gn_sim_tick(s)) || s->failed || s->violation)
			return;
		if (!gn_wheel_take(&e->wheel, &next) || next.t > s->t->duration) {
			s->in.now = s->t->duration;
			return;
		}
		s->in.now = next.t;
		if (s->cluster.clock == GN_CLOCK_ROUNDS)
			s->in.round = (uint32_t)(next.t / s->cluster.period);
		if (next.t >= e->window_end)
			begin_window(s);
		dispatch(s, next.what);
	}
}

static void copy_counts(struct gn_simulation *s, const struct gn_sim_network_counts *c)
{
	s->result->lost = c->lost;
	s->result->queue_drops = c->queue_drops;
	s->result->corrupted = c->corrupted;
	s->result->down_drops = c->down_drops;
	s->result->mtu_drops = c->mtu_drops;
}

static int begin_capture(struct gn_simulation *s, struct events *e)
{
	int r = gn_sim_capture_new(s->t, s->o->capture_fd, &e->capture, s->err);

	if (!r) {
		e->capture_bytes = sizeof(uint32_t);
		gn_sim_network_capture(e->network, e->capture);
	}
	return r;
}

static int run(struct gn_simulation *s)
{
	struct events e = { .wheel = { .approach = on_approach, .host = s } };
	int r = 0;

	s->state = &e; /* cppcheck-suppress autoVariables ; until the end of this function */
	s->output.room = e.room;
	e.filters_tcp = s->t->ethernet && gn_uses_tcp(s->protocol);
	if (e.filters_tcp)
		gn_set_tcp_mode(&s->cluster, (void *)s->cluster.shared, GN_TCP_FILTERED);
	/* A selector may choose a host that lacks the link which others of its group have. */
	for (const struct gn_action *a = s->t->actions; !s->t->ideal && a < s->t->actions + s->t->n_actions;
	     a++)
		e.has_pair_rules |= a->rule || (a->selection && a->what == GN_ACTION_SET);
	if (!s->t->ideal)
		r = gn_sim_network_new(s->t, &e.network, s->err);
	if (!r && e.network && s->t->capture && s->o->capture_fd)
		r = begin_capture(s, &e);
	e.ip = e.network ? gn_sim_network_ip(e.network) : NULL;
	e.trailer_bytes = e.capture_bytes + (e.ip ? sizeof(*e.ip) : 0);
	if (!r && s->cluster.streams)
		r = gn_sim_streams_init(s);
	if (!r)
		run_events(s);
	if (!r && !s->failed && e.capture)
		r = gn_sim_capture_end(e.capture, s->in.now, s->o->store, s->err);
	gn_sim_capture_free(e.capture);
	if (e.network)
		copy_counts(s, gn_sim_network_counts(e.network));
	gn_sim_network_free(e.network);
	gn_arena_done(&e.pool.arena);
	gn_wheel_done(&e.wheel);
	s->state = s->output.room = NULL;
	return r ? r : s->failed;
}

const struct gn_sim_engine gn_sim_events = {
	.tail = sizeof(struct tail),
	.in_any_order = true,
	.run = run,
	.feed = feed,
	.send = on_send,
	.send_slowly = on_send,
};
