/* SPDX-License-Identifier: MIT */
/* Inline fast path of gn_send_message() for messages with at most one event, which covers every message in
 * a simulation of a single event. */
#pragma once

#include "proto/core/table.h"

GN_HOT void count_transmission(struct gn_rumor *r)
{
	r->sent += r->sent < UINT16_MAX;
}

/*
 * Return true if @member stops forwarding @event after a round, which is preceded by @rounds others in which
 * it has forwarded the event. `forget:` disregards what the peers knew (the "blind" variant in Demers et al.,
 * PODC 1987, section 1.4). The coin is a hash, because the choice of peers must depend only on the seed and
 * the round.
 */
GN_HOT bool stops_forwarding(const struct gn_cluster *c, uint32_t event, uint32_t member, uint32_t rounds)
{
	if (rounds + 1 == c->forget_after)
		return true;
	if (!c->lost_interest_ppm)
		return false;
	const uint64_t draw = gn_hash(gn_hash(c->seed, event), (uint64_t)member << 32 | rounds);

	return (draw >> 32) * 1000000 >> 32 < c->lost_interest_ppm;
}

/*
 * Return true if the member must not send @event because it has stopped forwarding (forgotten) it. There
 * is one exception with synchronous rounds, where a round must depend only on the state before it: an
 * event that was forgotten during the current round is still sent in reply to a peer's request @asked.
 */
GN_HOT bool is_silent(struct gn_rumors t, const struct gn_input *in, const struct gn_wire_digest *asked,
		      uint32_t event)
{
	const struct gn_cluster *c = t.cluster;
	const struct gn_rumor *r = rumor_of(t, event);

	if (!(r->size_and_flags & FORGOTTEN))
		return false;
	return !asked || c->clock != GN_CLOCK_ROUNDS || (!c->forget_after && !c->lost_interest_ppm) ||
	       r->next_or_rounds != in->round;
}

/*
 * Return the lowest event number, at least @from, that the member may send now, or max_events if there is
 * none. If @asked, a peer's bitmap of known events, is not NULL, only the events that the peer lacks
 * qualify.
 */
GN_HOT uint32_t next_to_send(struct gn_rumors t, const struct gn_input *in,
			     const struct gn_wire_digest *asked, uint32_t from)
{
	uint32_t e = next_settled(t, from);

	while (e != t.cluster->max_events &&
	       ((asked && !(lacks(asked, e / 8) >> e % 8 & 1)) || is_silent(t, in, asked, e)))
		e = next_settled(t, e + 1);
	return e;
}

/* Return true if @event has the highest number among the events that the member may forward. */
GN_HOT bool is_last(struct gn_rumors t, uint32_t event)
{
	return event + 1 == end_of(t);
}

/* The general case of gn_send_message(), for a message with several events or datagrams. */
uint32_t gn_send_several(struct gn_rumors t, const struct gn_input *in, const struct gn_output *out,
			 const struct gn_message *m);

GN_HOT uint32_t send_message(struct gn_rumors t, const struct gn_input *in, const struct gn_output *out,
			     const struct gn_message *m)
{
	const uint32_t none = t.cluster->max_events;
	const uint32_t event = m->events && t.head->settled ? next_to_send(t, in, m->asked, 0) : none;
	uint8_t *data = out->room;
	size_t size;

	if (event != none && !is_last(t, event) && next_to_send(t, in, m->asked, event + 1) != none)
		return gn_send_several(t, in, out, m);
	if (event == none && !m->digest)
		return 0;
	size = write_header(data, m->kind, m->note, m->number, in->now);
	if (m->digest)
		size = write_digest(data, m->digest);
	if (event != none) {
		const struct gn_wire_record r = record_of(t, event);

		size = write_record(data, size, 1, &r);
		if (!size)
			return gn_send_several(t, in, out, m);
		count_transmission(rumor_of(t, event));
	}
	out->send(out->host, m->to, data, size);
	return event != none;
}

/* Implement gn_piggyback() for the protocols push, pull and push-pull. */
void gn_exchange_piggyback(const struct gn_cluster *c, const struct gn_exchange *x, void *head, void *body,
			   const struct gn_input *in, const struct gn_output *out);
