/* SPDX-License-Identifier: MIT */
/* Drains the nodes' ring buffers: validates each record, and writes it to run.db or passes it to the tracker
 * of its kind. The collector owns the memory of those trackers. */
#include "live/collector/collector.h"

#include <fcntl.h>
#include <string.h>

#include "live/collector/states.h"
#include "live/node/exchange/exchange.h"
#include "live/node/program/supervisor.h"
#include "topo/client.h"
#include "topo/machines/protocol_clock.h"
#include "util/printable.h"

/* Records to drain between two clock readings: about 1 ms of work. */
enum { RECORDS_PER_CLOCK_READ = 1000 };

uint32_t gn_collector_end_of_events(const struct gn_collector *c)
{
	return c->shared->event_table ? gn_event_table_end(c->shared->event_table) : c->topology->n_events;
}

bool gn_collector_event(const struct gn_collector *c, uint32_t event, struct gn_event_plan *ret,
			char text[GN_PAYLOAD_MAX + 1])
{
	if (event >= c->topology->n_events)
		return c->shared->event_table &&
		       gn_event_table_get(c->shared->event_table, event, c->start, ret, text);
	*ret = c->topology->events[event];
	return true;
}

static int open_belief_log(struct gn_collector *c)
{
	const struct gn_cluster cluster = gn_live_cluster_of(c->topology);

	return gn_tracks_membership(c->topology->gossip.protocol, &cluster)
		       ? gn_belief_log_new(c->topology, c->store, &c->beliefs)
		       : 0;
}

int gn_collector_init(struct gn_collector *c, const struct gn_topology *t, const struct gn_shared *shared,
		      struct gn_store *store, const char *dir, gn_time start, struct gn_err *err)
{
	const uint32_t events = gn_collector_max_events(t, shared);
	size_t bits = (size_t)events * t->gossip.n_members;

	*c = (struct gn_collector){
		.topology = t, .shared = shared, .store = store, .dir = dir, .start = start, .output = -1
	};
	c->informed = calloc(events + 1, sizeof(*c->informed));
	c->forgotten = calloc(events + 1, sizeof(*c->forgotten));
	c->seen = calloc(bits / 64 + 1, sizeof(*c->seen));
	c->lifetimes = calloc(shared->n + 1, sizeof(*c->lifetimes));
	c->published_events = calloc(events + 1, sizeof(*c->published_events));
	c->living = t->gossip.n_members;
	gn_delays_init(&c->delays, t);
	if (!c->informed || !c->forgotten || !c->seen || !c->lifetimes || !c->published_events ||
	    open_belief_log(c) || gn_notices_init(&c->notices, t, events)) {
		gn_collector_done(c);
		return gn_fail(err, -ENOMEM, "out of memory while tracking %u events at %u nodes", events,
			       t->gossip.n_members);
	}
	for (uint32_t m = t->gossip.n_members; m < shared->n; m++)
		c->lifetimes[m].uncounted = true;
	/* Members that no event can reach are not counted. */
	for (uint32_t m = 0; t->gossip.counted && m < t->gossip.n_members; m++) {
		if (t->gossip.counted[m])
			continue;
		c->lifetimes[m].uncounted = true;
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
	for (uint32_t m = 0; c->crashes && m < c->topology->gossip.n_runners; m++)
		free(c->crashes[m]);
	free(c->crashes);
	free(c->lifetimes);
	free(c->published_events);
	gn_delays_done(&c->delays);
	free(c->notices.publications);
	free(c->notices.mentions);
	gn_belief_log_free(c->beliefs);
	gn_close_p(&c->output);
	*c = (struct gn_collector){ .output = -1 };
}

static void record_publish(struct gn_collector *c, uint32_t event, int64_t t)
{
	char text[GN_PAYLOAD_MAX + 1];
	struct gn_event_plan plan;

	if (!gn_collector_event(c, event, &plan, text))
		return;
	GN_CLEANUP(gn_free_p)
	char *detail = gn_format("event %u%s%s", event + 1, *plan.label ? ": " : "", plan.label);

	gn_store_event(c->store, event, &plan, t);
	c->published++;
	c->published_events[event] = 1;
	gn_store_action(c->store, t, "publish", c->topology->nodes[plan.node].name, detail,
			GN_ACTION_APPLIED);
}

/* Return whether a node's timestamp lies between the start of the run and now. The clock is read only when
 * necessary, because that is a system call in the guest kernel. */
static bool is_plausible(struct gn_collector *c, gn_time t)
{
	if (t > c->now)
		c->now = gn_now();
	return t >= c->start && t <= c->now;
}

/* Validate an arrival record. Nodes are untrusted, so impossible values must not reach the tables. */
static bool is_valid_arrival(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const struct gn_topology *t = c->topology;
	struct gn_event_plan plan;

	if (member >= t->gossip.n_members || !gn_collector_event(c, r->arrival.event, &plan, NULL) ||
	    r->t < c->start + gn_earliest_publication(t, plan.at) || !is_plausible(c, r->t))
		return false;
	if (t->gossip.by_programs && r->arrival.hop == GN_HOP_UNKNOWN)
		return r->arrival.via == GN_NO_MEMBER;
	if (r->arrival.via == GN_NO_MEMBER)
		return t->gossip.members[member] == plan.node && r->arrival.hop == 0;
	return r->arrival.via < t->gossip.n_members && r->arrival.hop > 0 &&
	       is_plausible(c, r->arrival.sent) && r->arrival.sent <= r->t;
}

/*
 * Return whether the origin of an event has published it. The origin logs the event before sending it, so
 * its record has either been read or is still in its ring. Otherwise the event is forged, and the real one
 * may still follow. In a distributed run, the record may also be on its way from another machine.
 */
static bool is_published(struct gn_collector *c, uint32_t event)
{
	const struct gn_record *run[2];
	struct gn_event_plan plan;
	size_t len[2];

	if (c->published_events[event] || c->topology->placement)
		return true;
	if (!gn_collector_event(c, event, &plan, NULL))
		return false;
	const uint32_t origin = gn_collector_origin(c, &plan);

	gn_ring_peek(gn_shared_slice(c->shared, origin), c->shared->capacity, run, len);
	for (int i = 0; i < 2; i++) {
		for (size_t k = 0; k < len[i] && !c->published_events[event]; k++) {
			const struct gn_record r = run[i][k];

			c->published_events[event] =
				r.type == GN_RECORD_ARRIVAL && r.arrival.event == event &&
				r.arrival.via == GN_NO_MEMBER && is_valid_arrival(c, origin, &r);
		}
	}
	return c->published_events[event];
}

/* Record a one-way delay, unless the datagram may have waited for a paused node to resume. */
static void record_delay(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const uint32_t *members = c->topology->gossip.members;
	const struct gn_orders *orders = &gn_shared_slice(c->shared, member)->orders;
	const struct gn_delay_sample s = {
		.from = members[r->arrival.via],
		.to = members[member],
		.sent = r->arrival.sent - c->start,
		.delay = r->t - r->arrival.sent,
		.over_stream = r->arrival.transport == GN_BY_STREAM,
	};

	if (r->t > atomic_load_explicit(&orders->resumed, memory_order_relaxed))
		gn_delays_add(&c->delays, &s);
}

static void handle_arrival(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const uint32_t *members = c->topology->gossip.members;
	const bool observed = r->arrival.hop == GN_HOP_UNKNOWN,
		   origin = r->arrival.via == GN_NO_MEMBER && !observed;

	if (!is_valid_arrival(c, member, r) || (!origin && !is_published(c, r->arrival.event))) {
		c->refused++;
		return;
	}
	struct gn_arrival a = {
		.event = r->arrival.event,
		.node = members[member],
		.via = origin || observed ? GN_NONE : members[r->arrival.via],
		.hop = r->arrival.hop,
		.t = (int64_t)(r->t - c->start),
		.sent = origin || observed ? 0 : (int64_t)(r->arrival.sent - c->start),
	};

	gn_collector_mark_first(c, member, &a);
	gn_notices_arrival(&c->notices, member, &a);
	if (!origin && !observed && r->arrival.transport != GN_BY_TCP)
		record_delay(c, member, r);
	if (origin && a.first)
		record_publish(c, r->arrival.event, a.t);
	if (a.via != GN_NONE && r->arrival.transport == GN_BY_STREAM)
		gn_store_transfer(c->store, &a, c->lifetimes[member].wait);
	gn_store_arrival(c->store, &a);
}

static void handle_belief(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const struct gn_belief b = r->belief;

	if (!c->beliefs || member >= c->topology->gossip.n_members || b.subject == member ||
	    b.subject >= c->topology->gossip.n_members || (unsigned)b.state > GN_LEFT ||
	    (unsigned)b.why > GN_BY_EXCHANGE || !is_plausible(c, r->t)) {
		c->refused++;
		return;
	}
	gn_belief_log_add(c->beliefs, r->t - c->start, member, &b);
}

/* ---- records from programs ---- */

/* Return a cached file descriptor for the node's output file, or -1. */
static int open_output(struct gn_collector *c, uint32_t node)
{
	GN_CLEANUP(gn_free_p)
	char *path = gn_format("%s/nodes/%s/output", c->dir, c->topology->nodes[node].name);

	if (c->output >= 0 && c->output_of == node)
		return c->output;
	gn_close_p(&c->output);
	c->output_of = node;
	return c->output = open(path, O_RDONLY | O_CLOEXEC);
}

/* Store a line of a program's output. Lines written during startup have a negative time. */
static void handle_output(struct gn_collector *c, uint32_t node, const struct gn_record *r)
{
	static const char *const streams[] = { "stdout", "stderr", "gossipnet" };
	const size_t n = GN_MIN(r->output.length, (uint32_t)GN_OUTPUT_TEXT_MAX);
	char line[GN_OUTPUT_TEXT_MAX + 1];
	const ssize_t got = pread(open_output(c, node), line, n, (off_t)r->output.offset);

	if (got < 0 || r->output.stream >= GN_ARRAY_LEN(streams))
		return;
	line[got] = '\0';
	gn_make_printable(line);
	gn_store_row(c->store, GN_TABLE_OUTPUT,
		     GN_ROW(gn_id(node), gn_integer((int64_t)(r->t - c->start)),
			    gn_text(streams[r->output.stream]), gn_text(line)));
}

static void handle_sample(struct gn_collector *c, uint32_t node, const struct gn_record *r)
{
	char name[GN_SAMPLE_NAME_MAX + 1] = "";

	memcpy(name, r->sample.name, sizeof(r->sample.name));
	gn_make_printable(name);
	gn_store_row(c->store, GN_TABLE_SAMPLE,
		     GN_ROW(gn_id(node), gn_integer((int64_t)(r->t - c->start)), gn_text(name),
			    gn_real(r->sample.value)));
}

/* Store a request that a program reported through the node API, for a client with `api: true`. */
static void handle_request(struct gn_collector *c, uint32_t node, const struct gn_record *r)
{
	const struct gn_topology *t = c->topology;
	const struct gn_client_plan *plan =
		r->request.client < t->n_clients ? &t->clients[r->request.client] : NULL;
	const uint32_t instance = plan && !plan->exchange.kind ? gn_client_instance(plan, node) : GN_NONE;
	const gn_dur latency = r->request.latency;

	if (instance == GN_NONE || r->t < c->start || r->t > gn_now() || latency > r->t - c->start ||
	    r->request.outcome >= GN_REPLY_UNFINISHED ||
	    (r->request.target != GN_NONE && r->request.target >= t->n_nodes)) {
		c->refused++;
		return;
	}
	gn_store_row(c->store, GN_TABLE_REQUEST,
		     GN_ROW(gn_id(instance), gn_integer((int64_t)(r->t - c->start - latency)),
			    gn_integer((int64_t)latency), gn_id(r->request.target),
			    gn_text(gn_exchange_outcome_name(r->request.outcome)),
			    gn_text(r->request.outcome ? "reported by the program" : NULL), GN_NULL,
			    GN_NULL));
}

static void handle_record(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const uint32_t *members = c->topology->gossip.members;

	switch ((enum gn_record_type)r->type) {
	case GN_RECORD_OUTPUT:
		handle_output(c, members[member], r);
		return;
	case GN_RECORD_SAMPLE:
		handle_sample(c, members[member], r);
		return;
	case GN_RECORD_STATE_TEXT:
	case GN_RECORD_STATE:
		gn_live_states_record(c->states, members[member], r, &c->refused);
		return;
	case GN_RECORD_REQUEST:
		handle_request(c, members[member], r);
		return;
	case GN_RECORD_RESTART:
		gn_collector_add_restart(c, member, r);
		return;
	case GN_RECORD_CRASH_TEXT:
		gn_collector_add_crash_text(c, member, r);
		return;
	case GN_RECORD_CRASH:
		if (r->crash.kind >= GN_CRASH_KINDS)
			break;
		gn_collector_add_crash(c, member, r);
		return;
	case GN_RECORD_ARRIVAL:
		handle_arrival(c, member, r);
		return;
	case GN_RECORD_WAIT:
		if (!is_plausible(c, r->t) || r->wait > r->t - c->start)
			break;
		c->lifetimes[member].wait = r->wait;
		return;
	case GN_RECORD_BELIEF:
		handle_belief(c, member, r);
		return;
	case GN_RECORD_NOTICE:
		c->refused += !gn_notices_add(&c->notices, member, r, (int64_t)(r->t - c->start));
		return;
	case GN_RECORD_CALL:
		if (r->call.peer >= c->topology->gossip.n_members || !is_plausible(c, r->t))
			break;
		gn_store_call(c->store, members[member], r->call.round, (int64_t)(r->t - c->start),
			      members[r->call.peer]);
		return;
	}
	c->refused++;
}

size_t gn_collector_drain_one(struct gn_collector *c, uint32_t member)
{
	struct gn_slice *slice = gn_shared_slice(c->shared, member);
	const struct gn_record *run[2];
	size_t len[2], n = gn_ring_peek(slice, c->shared->capacity, run, len);

	for (int i = 0; i < 2; i++) {
		for (size_t k = 0; k < len[i]; k++) {
			/* Copy the record, because the node could change it between check and use. */
			struct gn_record r = run[i][k];

			handle_record(c, member, &r);
		}
	}
	gn_ring_release(slice, n);
	return n;
}

bool gn_collector_drain(struct gn_collector *c, gn_time until)
{
	for (size_t m = 0, moved = 0, fullest = 0; m < c->shared->n; m++) {
		if (gn_store_has_backlog(c->store))
			return false;
		const size_t n = gn_collector_drain_one(c, c->next_drain);

		c->next_drain = (c->next_drain + 1) % c->shared->n;
		fullest = GN_MAX(fullest, n);
		if (fullest)
			c->under_pressure = fullest >= c->shared->capacity / 4;
		moved += n;
		if (moved < RECORDS_PER_CLOCK_READ)
			continue;
		if (gn_now() >= until)
			return false;
		moved = 0;
	}
	return true;
}
