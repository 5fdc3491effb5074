/* SPDX-License-Identifier: MIT */
/* The exchange state machine: calls and replies of push, pull, push-pull and power-law. Declared in
 * gossipnet/protocol.h. */
#include "proto/core/send_message.h"

/* Stored in a member's body, before the protocol's own state and the event table. With GN_CLOCK_ROUNDS it
 * is omitted unless avoid_last is set. */
struct call_state {
	uint32_t round; /* number of the next round */
	uint32_t last;	/* peer of the previous call + 1 */
};

GN_HOT bool has_call_state(const struct gn_cluster *c)
{
	return c->clock != GN_CLOCK_ROUNDS || c->avoid_last;
}

GN_HOT size_t call_state_size(const struct gn_cluster *c)
{
	return has_call_state(c) ? sizeof(struct call_state) : 0;
}

void gn_exchange_sizes(const struct gn_cluster *c, const struct gn_exchange *x, struct gn_sizes *ret)
{
	*ret = (struct gn_sizes){
		.head = sizeof(struct gn_rumors_head),
		.body = call_state_size(c) + x->own + gn_rumors_size(c, x->extra),
	};
}

void *gn_exchange_own(const struct gn_cluster *c, const struct gn_exchange *x, void *body)
{
	return x->own ? (uint8_t *)body + call_state_size(c) : NULL;
}

GN_HOT struct gn_rumors rumors_of(const struct gn_cluster *c, const struct gn_exchange *x, void *head,
				  void *body)
{
	return (struct gn_rumors){
		.cluster = c,
		.head = head,
		.body = (uint8_t *)body + call_state_size(c) + x->own,
		.extra = x->extra,
	};
}

struct gn_rumors gn_exchange_rumors(const struct gn_cluster *c, const struct gn_exchange *x, void *head,
				    void *body)
{
	return rumors_of(c, x, head, body);
}

/* ---- calls ---- */

static bool has_another(const struct gn_cluster *c, uint32_t self, uint32_t last)
{
	if (!c->peers)
		return c->members > 2;
	for (uint32_t i = c->first_peer[self]; i < c->first_peer[self + 1]; i++) {
		if (c->peers[i] != last)
			return true;
	}
	return false;
}

uint32_t gn_draw_another(const struct gn_cluster *c, const struct gn_input *in, uint32_t *last)
{
	uint32_t partner = gn_draw_partner(c, in);

	if (partner == GN_NO_MEMBER)
		return partner;
	if (partner + 1 == *last && has_another(c, in->self, partner)) {
		while (partner + 1 == *last)
			partner = gn_draw_partner(c, in);
	}
	*last = partner + 1;
	return partner;
}

/* Count a round of forwarding @event, and stop forwarding it if `forget:` says so. */
GN_HOT void age(struct gn_rumors t, const struct gn_input *in, uint32_t event)
{
	struct gn_rumor *r = rumor_of(t, event);

	if (r->size_and_flags & FORGOTTEN ||
	    !stops_forwarding(t.cluster, event, in->self, r->next_or_rounds++))
		return;
	r->size_and_flags |= FORGOTTEN;
	if (t.cluster->clock == GN_CLOCK_ROUNDS)
		r->next_or_rounds = in->round; /* see is_silent() */
}

static void forget(struct gn_rumors t, const struct gn_input *in)
{
	for (uint32_t e = next_settled(t, 0); e != t.cluster->max_events; e = next_settled(t, e + 1))
		age(t, in, e);
}

/* The content of one round's calls. */
struct calls {
	uint32_t round;
	uint32_t event; /* first event to send, or max_events */
	bool several;	/* there are more events, so the calls may differ between peers */
	struct gn_wire_digest digest;
};

GN_HOT void compose(struct gn_rumors t, unsigned directions, const struct gn_input *in, struct calls *calls)
{
	calls->event = t.cluster->max_events;
	calls->several = false;
	if (directions & GN_EXCHANGE_PULL)
		digest_of(t, calls->round, &calls->digest);
	if (!(directions & GN_EXCHANGE_PUSH) || !t.head->settled)
		return;
	calls->event = next_to_send(t, in, NULL, 0);
	calls->several = calls->event != t.cluster->max_events && !is_last(t, calls->event) &&
			 next_to_send(t, in, NULL, calls->event + 1) != t.cluster->max_events;
}

/* Return: the size of the datagram, or 0 if there is nothing to send or one datagram is not enough. */
GN_HOT size_t write_call(struct gn_rumors t, unsigned directions, const struct gn_input *in,
			 const struct calls *calls, uint8_t *data)
{
	const bool has_event = calls->event != t.cluster->max_events, pulls = directions & GN_EXCHANGE_PULL;
	struct gn_wire_record r;
	size_t size;

	if (calls->several || (!has_event && !pulls))
		return 0;
	if (has_event)
		r = record_of(t, calls->event); /* read first: the writes below may alias the table */
	size = write_header(data, GN_EXCHANGE_CALL, 0, calls->round, in->now);
	if (pulls)
		size = write_digest(data, &calls->digest);
	return has_event ? write_record(data, size, 1, &r) : size;
}

/* Send a call with several events, or with one that does not fit next to the digest. */
static void call_with_several(struct gn_rumors t, const struct gn_exchange *x, const struct gn_input *in,
			      const struct gn_output *out, const struct calls *calls, uint32_t to)
{
	const struct gn_message m = {
		.to = to,
		.kind = GN_EXCHANGE_CALL,
		.number = calls->round,
		.events = true,
		.digest = x->directions & GN_EXCHANGE_PULL ? &calls->digest : NULL,
	};

	gn_send_several(t, in, out, &m);
}

GN_HOT void call(struct gn_rumors t, const struct gn_exchange *x, const struct gn_input *in,
		 const struct gn_output *out, const struct calls *calls, uint32_t to)
{
	const bool has_event = calls->event != t.cluster->max_events;
	const size_t size = write_call(t, x->directions, in, calls, out->room);

	if (size) {
		if (has_event)
			count_transmission(rumor_of(t, calls->event));
		out->send(out->host, to, out->room, size);
	} else if (has_event) {
		call_with_several(t, x, in, out, calls, to);
	}
}

GN_HOT void act(struct gn_rumors t, const struct gn_exchange *x, struct call_state *call_state, void *own,
		const struct gn_input *in, const struct gn_output *out)
{
	const struct gn_cluster *c = t.cluster;
	const uint32_t n = x->calls ? x->calls(c, own, in) : c->fanout;
	struct calls calls;

	calls.round = c->clock == GN_CLOCK_ROUNDS ? in->round : call_state->round++;
	compose(t, x->directions, in, &calls);
	for (uint32_t i = 0; i < n; i++) {
		uint32_t to =
			c->avoid_last ? gn_draw_another(c, in, &call_state->last) : gn_draw_partner(c, in);

		if (to == GN_NO_MEMBER)
			return;
		if (out->call)
			out->call(out->host, calls.round, to);
		call(t, x, in, out, &calls, to);
	}
	if (t.head->settled && (c->forget_after || c->lost_interest_ppm))
		forget(t, in);
}

void gn_exchange_piggyback(const struct gn_cluster *c, const struct gn_exchange *x, void *head, void *body,
			   const struct gn_input *in, const struct gn_output *out)
{
	const struct gn_rumors t = rumors_of(c, x, head, body);
	const struct call_state *call_state = body;
	struct calls calls = { .round = call_state->round };

	settle(t, in->now);
	compose(t, x->directions, in, &calls);
	call(t, x, in, out, &calls, in->from);
}

/* ---- inputs ---- */

/* Return true if a member that runs the same protocol could have sent this datagram. */
GN_HOT bool is_valid(const struct gn_exchange *x, const struct gn_wire_datagram *d)
{
	if (d->note)
		return false;
	if (d->kind == GN_EXCHANGE_REPLY)
		return x->directions & GN_EXCHANGE_PULL && !d->has_digest && d->n_records;
	if (d->has_digest)
		return x->directions & GN_EXCHANGE_PULL &&
		       (!d->n_records || x->directions & GN_EXCHANGE_PUSH);
	return x->directions & GN_EXCHANGE_PUSH && d->n_records;
}

GN_HOT int receive(struct gn_rumors t, const struct gn_exchange *x, void *own, const struct gn_input *in,
		   const struct gn_output *out)
{
	struct gn_wire_datagram d;
	const bool other = x->other && in->size > 3 && in->data[3] >= GN_EXCHANGE_KINDS;

	if (in->from >= t.cluster->members || in->from == in->self ||
	    read_datagram(t.cluster, in->data, in->size, &d))
		return -1;
	if (other) {
		settle(t, in->now);
		return x->other(t.cluster, t, own, in, out, &d);
	}
	if ((d.kind != GN_EXCHANGE_CALL && d.kind != GN_EXCHANGE_REPLY) || !is_valid(x, &d))
		return -1;
	settle(t, in->now);
	for (uint32_t i = 0; i < d.n_records; i++) {
		struct gn_wire_record copy;

		d.records = read_record(d.records, &copy);
		if (take_record(t, in, out, &d, &copy) && x->learned)
			x->learned(t.cluster, t, own, in, copy.event);
	}
	if (d.has_digest && t.head->settled) {
		const struct gn_message reply = {
			.kind = GN_EXCHANGE_REPLY,
			.to = in->from,
			.number = d.number,
			.events = true,
			.asked = &d.digest,
		};

		send_message(t, in, out, &reply);
	}
	return 0;
}

static int publish(struct gn_rumors t, const struct gn_exchange *x, void *own, const struct gn_input *in,
		   const struct gn_output *out)
{
	if (in->event >= t.cluster->max_events || in->size > t.cluster->max_payload)
		return -1;
	const bool is_new = !gn_rumors_knows(t, in->event);

	settle(t, in->now);
	gn_take_publish(t, in, out);
	if (is_new && x->learned)
		x->learned(t.cluster, t, own, in, in->event);
	return 0;
}

/* Bytes copied from a template at once; the excess is overwritten or not sent. */
#define TEMPLATE_SIZE 32

/* Templates of a round's calls, without the event record. */
struct call_templates {
	uint8_t nothing[TEMPLATE_SIZE],
		first[TEMPLATE_SIZE]; /* for a member that knows no event, and only event 0 */
	size_t nothing_size, first_size;
	bool pushes;
};

static void write_templates(struct call_templates *u, bool pushes, const struct gn_input *in)
{
	static const uint8_t one = 1;
	static const struct gn_wire_digest nothing = { .end = true },
					   first = { .bits = 1, .end = true, .map = &one };

	*u = (struct call_templates){ .pushes = pushes };
	write_header(u->nothing, GN_EXCHANGE_CALL, 0, in->round, in->now);
	write_header(u->first, GN_EXCHANGE_CALL, 0, in->round, in->now);
	put16(u->first + AT_RECORDS, pushes);
	u->nothing_size = write_digest(u->nothing, &nothing);
	u->first_size = write_digest(u->first, &first);
}

/* Fast path of act() with the same result, for the two cases that dominate large simulations: the member
 * knows no event and pulls, or knows only event 0. */
GN_HOT void act_fast(struct gn_rumors t, const struct call_templates *u, const bool knows,
		     const struct gn_input *in, const struct gn_output *out)
{
	const struct gn_cluster *c = t.cluster;
	uint32_t left = c->fanout;

	do {
		const uint32_t to = gn_draw_partner(c, in);

		if (to == GN_NO_MEMBER)
			return;
		if (out->call)
			out->call(out->host, in->round, to);
		const bool pushes = knows && u->pushes;
		const struct gn_wire_record r = pushes ? record_of(t, 0) : (struct gn_wire_record){ 0 };
		uint8_t *data = out->room;
		size_t size = knows ? u->first_size : u->nothing_size;

		if (pushes)
			count_transmission(rumor_of(t, 0));
		memcpy(data, knows ? u->first : u->nothing, TEMPLATE_SIZE);
		if (pushes)
			size += put_record(data + size, &r);
		out->send(out->host, to, data, size);
	} while (--left);
	if (knows && (c->forget_after || c->lost_interest_ppm))
		age(t, in, 0);
}

uint32_t gn_exchange_rounds(const struct gn_cluster *c, const struct gn_exchange *x,
			    const struct gn_members *m, struct gn_input *in, const struct gn_output *out)
{
	const bool pulls = x->directions & GN_EXCHANGE_PULL && !x->calls && c->clock == GN_CLOCK_ROUNDS &&
			   !c->avoid_last;
	const bool tells = has_few(c);
	const uint32_t most = GN_STEP_DATAGRAMS_MAX / c->fanout;
	struct gn_rumors t = rumors_of(c, x, m->heads, m->bodies);
	uint32_t self = in->self, end = m->end - self <= most ? m->end : self + most;
	struct call_templates u;

	if (!pulls)
		return self;
	write_templates(&u, x->directions & GN_EXCHANGE_PUSH, in);
	for (bool changed = false; self != end && !changed;) {
		in->self = self;
		if (t.head->fresh) {
			settle(t, in->now);
			if (t.head->fresh)
				break;
			changed = true;
		}
		if (!t.head->settled)
			act_fast(t, &u, false, in, out);
		else if (tells && t.head->settled == 1 && !(rumor_of(t, 0)->size_and_flags & FORGOTTEN))
			act_fast(t, &u, true, in, out);
		else
			break;
		self++;
		in->random++;
		t.head = (struct gn_rumors_head *)(void *)((uint8_t *)t.head + m->head_step);
		t.body += m->body_step;
	}
	return self;
}

/* Try the fast path of gn_exchange_rounds() for a single member. Return: true if it handled the round. */
static bool try_fast_round(const struct gn_cluster *c, const struct gn_exchange *x, void *head, void *body,
			   const struct gn_input *in, const struct gn_output *out)
{
	const struct gn_members one = { .heads = head, .bodies = body, .end = in->self + 1 };
	struct gn_input own = *in;

	return gn_exchange_rounds(c, x, &one, &own, out) == one.end;
}

int gn_exchange_step(const struct gn_cluster *c, const struct gn_exchange *x, void *head, void *body,
		     const struct gn_input *in, const struct gn_output *out, uint64_t *deadline)
{
	const struct gn_rumors t = rumors_of(c, x, head, body);
	void *own = x->own ? (uint8_t *)body + call_state_size(c) : NULL;

	switch (in->type) {
	case GN_START:
		if (*deadline == GN_NO_DEADLINE)
			*deadline = gn_first_round(c, in);
		if (!t.head->settled && !t.head->fresh)
			t.head->tag = GN_TAG_NOTHING;
		return 0;
	case GN_TIMER:
		settle(t, in->now);
		for (unsigned i = 0; i < GN_ROUNDS_AT_ONCE && *deadline <= in->now; i++) {
			if (c->clock != GN_CLOCK_ROUNDS || !try_fast_round(c, x, head, body, in, out))
				act(t, x, body, own, in, out);
			*deadline = c->clock == GN_CLOCK_ROUNDS ? in->now + c->period
								: gn_next_round(c, in, *deadline);
		}
		return 0;
	case GN_DATAGRAM:
		return receive(t, x, own, in, out);
	case GN_PUBLISH:
		return publish(t, x, own, in, out);
	}
	return -1;
}
