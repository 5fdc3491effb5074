/* SPDX-License-Identifier: MIT */
#include "link/stream_queue.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

void gn_stream_queue_put(struct gn_stream_queue *q, const struct gn_stream_message *m, uint32_t length,
			 gn_time now)
{
	struct gn_queued_message *previous = m->urgent ? q->last_urgent : q->last;
	struct gn_queued_message **at = previous ? &previous->next : &q->first;
	struct gn_queued_message *copy = gn_resize(NULL, 1, sizeof(*copy) + m->size);

	*copy = (struct gn_queued_message){
		.next = *at,
		.queued = now,
		.event = m->event,
		.length = length,
		.size = (uint16_t)m->size,
		.kind = m->kind,
		.urgent = m->urgent,
	};
	memcpy(copy->data, m->data, m->size);
	*at = copy;
	if (m->urgent)
		q->last_urgent = copy;
	if (!copy->next)
		q->last = copy;
	q->backlog.messages++;
	q->backlog.bytes += gn_queued_bytes(copy);
}

/* Remove and return the message after @previous, or the first message if @previous is NULL. */
static struct gn_queued_message *unlink_after(struct gn_stream_queue *q, struct gn_queued_message *previous)
{
	struct gn_queued_message **at = previous ? &previous->next : &q->first, *m = *at;

	*at = m->next;
	m->next = NULL;
	if (q->last_urgent == m)
		q->last_urgent = previous;
	if (q->last == m)
		q->last = previous;
	q->backlog.messages--;
	q->backlog.bytes -= gn_queued_bytes(m);
	return m;
}

struct gn_queued_message *gn_stream_queue_take(struct gn_stream_queue *q, gn_time now)
{
	if (!q->first)
		return NULL;
	q->first->wait = now - q->first->queued;
	return unlink_after(q, NULL);
}

uint32_t gn_stream_queue_cancel(struct gn_stream_queue *q, uint32_t event, struct gn_message_counts *counts)
{
	const uint32_t before = q->backlog.messages;
	struct gn_queued_message *previous = NULL;

	for (struct gn_queued_message *m;
	     event != GN_NO_EVENT && (m = previous ? previous->next : q->first);) {
		if (m->event != event) {
			previous = m;
			continue;
		}
		counts[m->kind].canceled++;
		free(unlink_after(q, previous));
	}
	return before - q->backlog.messages;
}

void gn_stream_queue_clear(struct gn_stream_queue *q)
{
	while (q->first)
		free(unlink_after(q, NULL));
}
