/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/stream_frame.h"

#include "proto/core/format.h"

enum { EVENT = 0, LENGTH = 4, SIZE = 8, KIND = 10, RESERVED = 11, WAIT = 12, DATA = GN_STREAM_FRAME_HEADER };

size_t gn_stream_frame_write(uint8_t head[GN_STREAM_HEAD_MAX], const struct gn_queued_message *m)
{
	put32(head + EVENT, m->event);
	put32(head + LENGTH, m->length);
	put16(head + SIZE, m->size);
	head[KIND] = m->kind;
	head[RESERVED] = 0;
	put64(head + WAIT, m->wait);
	memcpy(head + DATA, m->data, m->size);
	return DATA + (size_t)m->size;
}

static bool is_valid(const struct gn_stream_frame *f, const struct gn_stream_rules *rules)
{
	const struct gn_topology *t = rules->topology;

	for (unsigned kind = 0; kind <= f->kind; kind++)
		if (!t->gossip.protocol->message_kinds[kind])
			return false;
	if (f->event < t->n_events && t->events[f->event].at > rules->elapsed) /* not published yet */
		return false;
	return (f->event < rules->max_events || f->event == GN_NO_EVENT) &&
	       f->length == gn_large_payload_of(t, f->event) && f->size && f->size <= GN_DATAGRAM_MAX &&
	       f->wait <= rules->elapsed;
}

static bool accept_header(struct gn_stream_parser *p, const struct gn_stream_rules *rules)
{
	p->frame = (struct gn_stream_frame){ .event = get32(p->head + EVENT),
					     .length = get32(p->head + LENGTH),
					     .size = (uint16_t)get16(p->head + SIZE),
					     .kind = p->head[KIND],
					     .wait = get64(p->head + WAIT),
					     .data = p->head + DATA };
	return !p->head[RESERVED] && is_valid(&p->frame, rules);
}

/* Copy at most @n bytes, until the frame has @end bytes. Return: the number of copied bytes. */
static size_t fill(struct gn_stream_parser *p, uint32_t end, const uint8_t *bytes, size_t n)
{
	if (p->have >= end)
		return 0;
	n = GN_MIN(n, (size_t)(end - p->have));
	memcpy(p->head + p->have, bytes, n);
	p->have += (uint32_t)n;
	return n;
}

uint32_t gn_stream_payload_left(const struct gn_stream_parser *p)
{
	const uint32_t payload = DATA + (uint32_t)p->frame.size;

	return p->have < payload ? 0 : payload + p->frame.length - p->have;
}

int gn_stream_parse(struct gn_stream_parser *p, const struct gn_stream_rules *rules, const uint8_t *bytes,
		    size_t n, size_t *ret_used)
{
	size_t used = *ret_used = fill(p, DATA, bytes, n);

	if (p->have < DATA)
		return 0;
	if (used && !accept_header(p, rules))
		return -EBADMSG;
	const uint32_t payload = DATA + (uint32_t)p->frame.size;

	used += fill(p, payload, bytes + used, n - used);
	const uint32_t skipped = (uint32_t)GN_MIN(n - used, (size_t)gn_stream_payload_left(p));

	*ret_used = used + skipped;
	p->have += skipped;
	if (p->have < payload + p->frame.length)
		return 0;
	p->have = 0;
	return 1;
}
