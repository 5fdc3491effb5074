/* SPDX-License-Identifier: MIT */
/*
 * Memory layout and inline accessors of a member's rumor table (struct gn_rumors), which stores the events
 * that the member knows. The accessors are inline because a simulation calls them about ten times per
 * member and round. Internal to src/proto.
 *
 * The memory at gn_rumors.body holds, in order:
 *
 * - struct body;
 * - only if max_events exceeds FEW: struct many, with its bitmap of the settled (forwardable) events,
 * lowest bit first. Otherwise that bitmap is gn_rumors_head.settled;
 * - one struct gn_rumor per event;
 * - the protocol-specific bytes of each event;
 * - the payload of each event.
 */
#pragma once

#include "proto/core/format.h"

struct body {
	uint64_t fresh_since; /* arrival time of the events that are still too new to be forwarded */
};

struct many {
	/* lowest event number that is not settled (not yet known, or too new to be forwarded) */
	uint32_t first_gap;
	uint32_t end; /* one more than the highest number of a settled (forwardable) event */
	uint8_t map[];
};

enum { SIZE = 0x7ff, FORGOTTEN = 0x4000, KNOWN = 0x8000 }; /* fields of gn_rumor.size_and_flags */

/* With at most this many events, a member's bitmap of forwardable events fits in the single byte
 * gn_rumors_head.settled. */
#define FEW 8

GN_HOT bool has_few(const struct gn_cluster *c)
{
	return c->max_events <= FEW;
}

GN_HOT size_t rumors_at(const struct gn_cluster *c)
{
	if (has_few(c))
		return sizeof(struct body);
	return sizeof(struct body) + sizeof(struct many) + ((size_t)c->max_events + 63) / 64 * 8;
}

GN_HOT size_t extra_at(const struct gn_cluster *c)
{
	return rumors_at(c) + c->max_events * sizeof(struct gn_rumor);
}

GN_HOT struct body *body_of(struct gn_rumors t)
{
	return (struct body *)(void *)t.body;
}

/* Return the struct many of the rumor table @t, which holds its event bitmap. Only tables for more than
 * FEW events have one. */
GN_HOT struct many *many_of(struct gn_rumors t)
{
	return (struct many *)(void *)(t.body + sizeof(struct body));
}

GN_HOT uint8_t *map_of(struct gn_rumors t)
{
	return has_few(t.cluster) ? &t.head->settled : many_of(t)->map;
}

GN_HOT uint32_t first_gap(struct gn_rumors t)
{
	return has_few(t.cluster) ? (uint32_t)__builtin_ctz(~(uint32_t)t.head->settled)
				  : many_of(t)->first_gap;
}

/* Return one more than the highest event number in the rumor table @t that is settled (old enough to be
 * forwarded), or 0 if no event is settled. */
GN_HOT uint32_t end_of(struct gn_rumors t)
{
	if (!t.head->settled)
		return 0;
	return has_few(t.cluster) ? 32 - (uint32_t)__builtin_clz(t.head->settled) : many_of(t)->end;
}

GN_HOT struct gn_rumor *rumor_of(struct gn_rumors t, uint32_t event)
{
	return (struct gn_rumor *)(void *)(t.body + rumors_at(t.cluster)) + event;
}

GN_HOT uint8_t *payload_of(struct gn_rumors t, uint32_t event)
{
	return t.body + extra_at(t.cluster) + (size_t)t.cluster->max_events * t.extra +
	       (size_t)event * t.cluster->max_payload;
}

GN_HOT bool is_settled(struct gn_rumors t, uint32_t event)
{
	return event < end_of(t) && map_of(t)[event / 8] >> event % 8 & 1;
}

/* Return the lowest event number, at least @from, that is settled (old enough to be forwarded) in the
 * rumor table @t, or max_events if there is none. */
GN_HOT uint32_t next_settled(struct gn_rumors t, uint32_t from)
{
	if (has_few(t.cluster)) {
		unsigned left = from < FEW ? (unsigned)t.head->settled >> from : 0;

		return left ? from + (uint32_t)__builtin_ctz(left) : t.cluster->max_events;
	}
	const uint32_t end = end_of(t);

	if (from < end && from < many_of(t)->first_gap)
		return from;
	while (from < end) {
		unsigned left = many_of(t)->map[from / 8] >> from % 8;

		if (left)
			return from + (uint32_t)__builtin_ctz(left);
		from = (from / 8 + 1) * 8;
	}
	return t.cluster->max_events;
}

/* Settle the events that the member learned before @now, which makes them eligible for forwarding. This
 * inline version of gn_rumors_settle() makes no function call for tables of at most FEW events. */
GN_HOT void settle(struct gn_rumors t, uint64_t now)
{
	uint8_t settled = t.head->settled;

	if (!t.head->fresh || now <= body_of(t)->fresh_since)
		return;
	if (!has_few(t.cluster)) {
		gn_rumors_settle_slowly(t, now);
		return;
	}
	for (uint32_t event = t.head->fresh; event;) {
		struct gn_rumor *r = rumor_of(t, event - 1);

		settled |= (uint8_t)(1u << (event - 1));
		event = r->next_or_rounds;
		r->next_or_rounds = 0;
	}
	t.head->fresh = 0;
	t.head->settled = settled;
	if (settled == (1u << t.cluster->max_events) - 1)
		t.head->tag = GN_TAG_ALL;
}

GN_HOT struct gn_wire_record record_of(struct gn_rumors t, uint32_t event)
{
	const struct gn_rumor *r = rumor_of(t, event);
	struct gn_wire_record record;

	record.event = event;
	record.origin = r->origin;
	record.hop = r->hop;
	record.note = 0;
	record.size = r->size_and_flags & SIZE;
	record.payload = record.size ? payload_of(t, event) : NULL;
	return record;
}

GN_HOT bool learn(struct gn_rumors t, uint64_t now, const struct gn_wire_record *copy, uint32_t hop)
{
	struct gn_rumor *r = rumor_of(t, copy->event);

	if (is_settled(t, copy->event) || r->size_and_flags & KNOWN)
		return false;
	*r = (struct gn_rumor){
		.origin = copy->origin,
		.hop = hop,
		.next_or_rounds = t.head->fresh,
		.size_and_flags = (uint16_t)(copy->size | KNOWN),
	};
	t.head->fresh = copy->event + 1;
	/* The member keeps this tag until settle() next runs, which may be long after time has advanced. */
	t.head->tag = t.cluster->max_events == 1 ? GN_TAG_FRESH : GN_TAG_NONE;
	body_of(t)->fresh_since = now;
	if (copy->size)
		memcpy(payload_of(t, copy->event), copy->payload, copy->size);
	return true;
}

GN_HOT bool take_record(struct gn_rumors t, const struct gn_input *in, const struct gn_output *out,
			const struct gn_wire_datagram *d, const struct gn_wire_record *copy)
{
	struct gn_delivery delivery = {
		.event = copy->event,
		.via = in->from,
		.sent = d->sent,
		.hop = copy->hop < GN_WIRE_HOP_MAX ? copy->hop + 1 : GN_WIRE_HOP_MAX,
		.payload = copy->payload,
		.size = copy->size,
	};

	delivery.first = learn(t, in->now, copy, delivery.hop);
	out->deliver(out->host, &delivery);
	return delivery.first;
}

/*
 * Build the digest (bitmap of known events) of the rumor table @t in @ret; the inline version of
 * gn_rumors_digest(). If the member's events are numbered without gaps, the digest is all ones, so the
 * table's own bitmap is not read.
 */
GN_HOT void digest_of(struct gn_rumors t, uint32_t turn, struct gn_wire_digest *ret)
{
	static const uint8_t ones = 0xff;
	const uint32_t gap = first_gap(t), end = end_of(t);
	uint32_t part = 0, parts = 1;

	ret->base = gap / 8 * 8;
	ret->map = &ones;
	if (gap < end) {
		parts = (end - ret->base) / GN_WIRE_DIGEST_BITS + 1;
		part = turn % parts;
		ret->base += part * GN_WIRE_DIGEST_BITS;
		ret->map = map_of(t) + ret->base / 8;
	}
	ret->end = part == parts - 1;
	ret->bits = ret->end ? end - ret->base : GN_WIRE_DIGEST_BITS;
}
