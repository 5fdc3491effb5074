/* SPDX-License-Identifier: MIT */
/*
 * Checks that a protocol's output obeys the contract in gossipnet/protocol.h. A protocol may be a
 * third-party plugin, so the simulator and the gossip process run these checks before they act on the
 * output of a step.
 *
 * Each check returns NULL, or a constant description of the violation without a subject, such as "sent a
 * datagram to itself". The caller adds the protocol, node and time. The checks are inline because the
 * simulator runs them for every datagram.
 */
#pragma once

#include "gossipnet/protocol.h"

/* Check that a datagram that the protocol sends while handling @in has a valid destination and size. @n_sent
 * is the number of datagrams already sent for this input, which is limited too. */
static inline const char *gn_output_check_send(const struct gn_cluster *c, const struct gn_input *in,
					       uint32_t to, const uint8_t *data, size_t size, uint32_t n_sent)
{
	if (to == in->self)
		return "sent a datagram to itself";
	if (to >= c->members)
		return "sent a datagram to a member that does not exist";
	if (!data || !size)
		return "sent an empty datagram";
	if (size > GN_DATAGRAM_MAX)
		return "sent a datagram larger than GN_DATAGRAM_MAX, 1400 bytes";
	if (n_sent >= GN_STEP_DATAGRAMS_MAX)
		return "sent more datagrams in one step than GN_STEP_DATAGRAMS_MAX, 16777216";
	return NULL;
}

/* Check that a protocol may use the stream to the member @to. */
static inline const char *gn_output_check_stream(const struct gn_cluster *c, const struct gn_input *in,
						 uint32_t to)
{
	if (!c->streams)
		return "used a stream although gn_cluster.streams is not set";
	if (to == in->self)
		return "used a stream to itself";
	return to < c->members ? NULL : "used a stream to a member that does not exist";
}

/* Check a message that the protocol @p appends to a stream. @known says whether the sender knows the
 * message's event, and @n_sent is the number of messages already sent for this input. */
static inline const char *gn_output_check_message(const struct gn_protocol *p, const struct gn_cluster *c,
						  const struct gn_input *in,
						  const struct gn_stream_message *m, bool known,
						  uint32_t n_sent)
{
	const char *violation = gn_output_check_stream(c, in, m->to);

	if (violation)
		return violation;
	if (m->event != GN_NO_EVENT && !known)
		return "sent a copy of an event that it has not delivered";
	for (unsigned kind = 0; kind <= m->kind; kind++) {
		if (!p->message_kinds[kind])
			return "sent a message of a kind that gn_protocol.message_kinds does not name";
	}
	return gn_output_check_send(c, in, m->to, m->data, m->size, n_sent);
}

/* Check that the gossip @peer that a protocol reports through gn_output.call() is an existing member other
 * than the reporting one. */
static inline const char *gn_output_check_call(const struct gn_cluster *c, const struct gn_input *in,
					       uint32_t peer)
{
	if (peer == in->self)
		return "chose itself as a peer";
	if (peer >= c->members)
		return "chose a peer that does not exist";
	return NULL;
}

/*
 * Check the sender and hop count in a protocol's report @d that an event has arrived. The member that
 * publishes the event must report no sender and hop 0; any other must report another member and a positive
 * hop count.
 */
static inline const char *gn_output_check_origin(const struct gn_cluster *c, const struct gn_input *in,
						 const struct gn_delivery *d)
{
	bool published = in->type == GN_PUBLISH && d->event == in->event;

	if (d->via == GN_NO_MEMBER)
		return !published ? "delivered an event as its origin without having published it"
		       : d->hop	  ? "delivered an event at its origin with a hop other than 0"
				  : NULL;
	if (d->via == in->self)
		return "delivered an event as received from itself";
	if (d->via >= c->members)
		return "delivered an event as received from a member that does not exist";
	return d->hop ? NULL : "delivered a received event with hop 0";
}

/* Check that a protocol's report @d of an arrived event has a valid event number, payload and sender, so that
 * the caller can use the numbers as array indices. */
static inline const char *gn_output_check_deliver(const struct gn_cluster *c, const struct gn_input *in,
						  const struct gn_delivery *d)
{
	if (d->event >= c->max_events)
		return "delivered an event that does not exist";
	if (d->size > c->max_payload || (d->size && !d->payload))
		return "delivered an event with an oversized or NULL payload";
	return gn_output_check_origin(c, in, d);
}

/* Check a protocol's report @d of an arrived event against the history of the run. The event must have been
 * @published, and @d->first must be set exactly if the event was not already @known to this member. */
static inline const char *gn_output_check_first(const struct gn_delivery *d, bool published, bool known)
{
	if (!published)
		return "delivered an event that has not been published yet";
	if (d->first && known)
		return "delivered the first copy of an event twice";
	if (!d->first && !known)
		return "delivered a duplicate of an event before the first copy";
	return NULL;
}

/* Check that a protocol's report @b about another member's state names an existing member, a valid state and
 * a valid reason. Only a protocol that tracks membership (@has_membership) may make such reports. */
static inline const char *gn_output_check_believe(const struct gn_cluster *c, const struct gn_input *in,
						  bool has_membership, const struct gn_belief *b)
{
	if (!has_membership)
		return "reported a member's state without declaring membership support";
	if (b->subject == in->self)
		return "reported a membership state for itself";
	if (b->subject >= c->members)
		return "reported the state of a member that does not exist";
	if ((unsigned)b->state > GN_LEFT || (unsigned)b->why > GN_BY_EXCHANGE)
		return "reported a membership change with an invalid state or reason";
	return NULL;
}

/* Check that the member state that a protocol reports in @b differs from the @previous one, which is an enum
 * gn_state, or -1 if the member was unknown. */
static inline const char *gn_output_check_change(const struct gn_belief *b, int previous)
{
	return (int)b->state == previous ? "reported a membership change although the state is unchanged"
					 : NULL;
}

/* Check the value @returned by a protocol's step(). It must be 0, or -1 to reject a datagram; a step that
 * rejects must not have sent datagrams or delivered events (@n_outputs counts both). */
static inline const char *gn_output_check_return(const struct gn_input *in, int returned, uint64_t n_outputs)
{
	if (!returned)
		return NULL;
	if (returned != -1)
		return "returned a value other than 0 or -1 from step()";
	if (in->type != GN_DATAGRAM)
		return "rejected an input that is not a datagram";
	return n_outputs ? "rejected a datagram after already producing output for it" : NULL;
}

/* Check that a protocol's step() did not move its timer deadline into the past. @before and @after are the
 * deadlines before and after the step. */
static inline const char *gn_output_check_deadline(const struct gn_input *in, uint64_t before, uint64_t after)
{
	/* A datagram may be processed while the timer is already overdue. A step that leaves such a past
	 * deadline unchanged is not at fault. */
	if (after > in->now || (in->type != GN_TIMER && after == before))
		return NULL;
	if (in->type == GN_TIMER && before < in->now && after > before)
		return NULL;
	return "asked for a deadline in the past";
}
