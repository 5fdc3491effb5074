/* SPDX-License-Identifier: MIT */
/* The host's side of the protocol interface, common to all simulation engines: starts the members, publishes
 * events, checks and records what the protocol outputs, and decides what an ideal network loses of it. */
#include "sim/faults.h"

static void write_event_action(struct gn_simulation *s, uint32_t event, gn_time t, const char *what,
			       const char *note)
{
	const struct gn_event_plan *plan = &s->t->events[event];
	char name[GN_NODE_NAME_MAX + 1];
	GN_CLEANUP(gn_free_p) char *detail = NULL;

	if (!s->o->store || s->failed)
		return;
	detail = gn_format("event %u%s%s%s", event + 1, *plan->label ? ": " : "", plan->label, note);
	gn_store_action(s->o->store, (int64_t)t, what, gn_node_name(s->t, plan->node, name), detail,
			GN_ACTION_APPLIED);
}

/* Record in run.db that the current member (s->in.self) publishes @event at the current simulated time. */
static void write_event(struct gn_simulation *s, uint32_t event)
{
	if (s->o->store && !s->failed)
		gn_store_event(s->o->store, event, &s->t->events[event], (int64_t)s->in.now);
	write_event_action(s, event, s->in.now, "publish", "");
}

void gn_sim_write_unpublished(struct gn_simulation *s, uint32_t event)
{
	write_event_action(s, event, s->t->events[event].at, "unpublished", "; its origin is dead");
}

/* Return the stream message that caused the delivery @d, or NULL. */
static const struct gn_queued_message *transfer_of(const struct gn_simulation *s, const struct gn_delivery *d)
{
	const struct gn_queued_message *message = s->stream_input;

	return message && message->event == d->event && d->via != GN_NO_MEMBER ? message : NULL;
}

/* Record in run.db that a copy of an event has arrived at the current member. @first is true if the member
 * has never had the event, not even before a restart. */
static void write_arrival(struct gn_simulation *s, const struct gn_delivery *d, bool first)
{
	const struct gn_queued_message *message = transfer_of(s, d);
	const bool origin = d->via == GN_NO_MEMBER;
	const struct gn_arrival a = {
		.event = d->event,
		.node = gn_node_of(s->t, s->in.self),
		.via = origin ? GN_NONE : gn_node_of(s->t, d->via),
		.hop = d->hop,
		.t = (int64_t)s->in.now,
		.sent = (int64_t)(message ? message->queued : d->sent),
		.first = first,
	};

	if (!s->failed)
		gn_store_arrival(s->o->store, &a);
	if (!s->failed && message)
		gn_store_transfer(s->o->store, &a, message->wait);
}

/* If the first arrival @d came over a stream, add its wait in the queue to the result. */
static void count_wait(struct gn_simulation *s, const struct gn_delivery *d)
{
	const struct gn_queued_message *message = transfer_of(s, d);

	if (!message)
		return;
	s->result->messages.first_arrivals++;
	s->result->messages.first_wait += message->wait;
}

void gn_sim_violation(struct gn_simulation *s, const char *what)
{
	if (!what || s->violation)
		return;
	s->violation = what;
	s->violation_member = s->in.self;
	s->violation_time = s->in.now;
}

/* Return whether the current member knew the event, and mark the event as known if @set is true. */
static bool test_and_set_known(struct gn_simulation *s, uint32_t event, bool set)
{
	const size_t bit = gn_sim_known_bit(s, event, s->in.self);
	uint64_t mask = UINT64_C(1) << bit % 64, *word = &s->known[bit / 64];
	bool was = *word & mask;

	if (set && !was)
		*word |= mask;
	return was;
}

static bool is_published(const struct gn_simulation *s, uint32_t event)
{
	return s->faults ? gn_sim_faults_is_published(s, event) : event < s->published;
}

void gn_sim_deliver(void *host, const struct gn_delivery *d)
{
	struct gn_simulation *s = host;
	const char *violation = gn_output_check_deliver(&s->cluster, &s->in, d);
	bool first = d->first;

	s->last_delivery = s->steps;
	if (!violation)
		violation = gn_output_check_first(d, is_published(s, d->event),
						  test_and_set_known(s, d->event, d->first));
	if (GN_UNLIKELY(violation)) {
		gn_sim_violation(s, violation);
		return;
	}
	if (s->faults && first)
		first = gn_sim_faults_learn(s, d->event);
	if (first && gn_sim_is_counted(s, s->in.self))
		gn_sim_curve_learn(s, d->event);
	if (first && s->streams)
		count_wait(s, d);
	if (!s->logs_arrivals)
		return;
	s->counters[s->in.self].informed += d->first != 0;
	if (d->first || s->t->log != GN_RECORDS_FIRST)
		write_arrival(s, d, first);
}

void gn_sim_count_call(void *host, uint32_t round GN_UNUSED, uint32_t partner)
{
	struct gn_simulation *s = host;

	if (GN_UNLIKELY(partner >= s->cluster.members || partner == s->in.self))
		gn_sim_violation(s, gn_output_check_call(&s->cluster, &s->in, partner));
	s->calls++;
}

void gn_sim_log_call(void *host, uint32_t round, uint32_t partner)
{
	struct gn_simulation *s = host;
	const char *violation = gn_output_check_call(&s->cluster, &s->in, partner);

	if (violation) {
		gn_sim_violation(s, violation);
		return;
	}
	s->calls++;
	s->counters[s->in.self].calls++;
	if (s->t->log == GN_RECORDS_CALLS && !s->failed)
		gn_store_call(s->o->store, gn_node_of(s->t, s->in.self), round, (int64_t)s->in.now,
			      gn_node_of(s->t, partner));
}

/* A call is lost as a whole, however many datagrams it has. The decision is a hash of the caller, the
 * peer, the time and the number of calls so far, so it needs no state. */
static bool call_is_lost(const struct gn_simulation *s, uint32_t to)
{
	if (!s->t->call_loss_ppm || s->in.type == GN_DATAGRAM)
		return false;
	uint64_t draw = gn_hash(gn_hash(s->call_seed ^ s->in.now, s->calls), (uint64_t)s->in.self << 32 | to);

	return ((draw >> 32) * 1000000) >> 32 < s->t->call_loss_ppm;
}

unsigned gn_sim_copies(struct gn_simulation *s, uint32_t to)
{
	if (!s->chance)
		return 1;
	if (call_is_lost(s, to)) {
		s->result->lost++;
		return 0;
	}
	const unsigned copies = gn_pair_copies(gn_sim_pair(s, to), &s->rand);

	s->result->lost += !copies;
	return copies;
}

static uint32_t refuse_cancel(void *host, uint32_t to, uint32_t event GN_UNUSED)
{
	struct gn_simulation *s = host;

	gn_sim_violation(s, gn_output_check_stream(&s->cluster, &s->in, to));
	return 0;
}

static void refuse_stream(void *host, const struct gn_stream_message *m)
{
	refuse_cancel(host, m->to, m->event);
}

static struct gn_stream_backlog refuse_backlog(void *host, uint32_t to)
{
	return (struct gn_stream_backlog){ .messages = refuse_cancel(host, to, GN_NO_EVENT) };
}

void gn_sim_forbid_streams(struct gn_simulation *s)
{
	s->output.stream = refuse_stream;
	s->output.backlog = refuse_backlog;
	s->output.cancel = refuse_cancel;
}

void gn_sim_publish(struct gn_simulation *s, uint32_t event)
{
	uint8_t payload[GN_PAYLOAD_MAX];
	const struct gn_event_plan *plan = &s->t->events[event];
	const uint32_t length = gn_large_payload_of(s->t, event), size = length ? 0 : plan->size;

	if (s->faults && !gn_sim_faults_publish(s, event))
		return;
	/* The payload is arbitrary, but must equal that of a live run. */
	for (uint32_t i = 0; i < size; i++)
		payload[i] = (uint8_t)(event + i);
	s->in.type = GN_PUBLISH;
	s->in.self = gn_member_of(s->t, plan->node);
	s->in.from = GN_NO_MEMBER;
	s->in.event = event;
	s->in.data = payload;
	s->in.size = size;
	s->in.length = length;
	gn_sim_curve_publish(s, event);
	write_event(s, event);
	s->engine->feed(s);
	s->in.length = 0;
}

void gn_sim_start(struct gn_simulation *s)
{
	for (uint32_t m = 0; m < s->cluster.members && !s->violation; m++) {
		s->in = (struct gn_input){ .type = GN_START, .self = m, .from = GN_NO_MEMBER };
		s->engine->feed(s);
	}
}
