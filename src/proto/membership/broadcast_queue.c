/* SPDX-License-Identifier: MIT */
/*
 * The broadcast queue and its push-pull repair. The queue has the order of memberlist's TransmitLimitedQueue:
 * fewest transmissions first, then the largest event that fits, then the newest. As in serf, events learned
 * through push-pull are not queued.
 */
#include "proto/membership/broadcast_queue.h"

/* Per-event state. */
struct queued {
	uint32_t next; /* next event in the queue + 1, or 0 */
	uint32_t transmits;
};

size_t gn_broadcast_size(const struct gn_cluster *c)
{
	return gn_rumors_size(c, sizeof(struct queued));
}

uint32_t gn_transmit_limit(const struct gn_cluster *c, uint32_t mult)
{
	uint32_t digits = 0; /* smallest value with 10^digits >= members + 1 */

	for (uint64_t power = 1; power < (uint64_t)c->members + 1; power *= 10)
		digits++;
	return mult * digits;
}

struct gn_broadcast gn_broadcast(const struct gn_cluster *c, struct gn_broadcast_head *head, void *body,
				 uint32_t mult)
{
	return (struct gn_broadcast){
		.table = { .cluster = c,
			   .head = &head->rumors,
			   .body = body,
			   .extra = sizeof(struct queued) },
		.head = head,
		.limit = gn_transmit_limit(c, mult),
	};
}

/* ---- the queue ---- */

static struct queued *queued(struct gn_rumors t, uint32_t event)
{
	return gn_rumors_extra(t, event);
}

static bool is_before(struct gn_rumors t, uint32_t a, uint32_t b)
{
	const uint32_t transmits_a = queued(t, a)->transmits, transmits_b = queued(t, b)->transmits;
	const size_t size_a = gn_rumors_record(t, a).size, size_b = gn_rumors_record(t, b).size;

	if (transmits_a != transmits_b)
		return transmits_a < transmits_b;
	return size_a != size_b ? size_a > size_b : a > b;
}

/* Merge the sorted @list of events into the queue. */
static void enqueue(struct gn_broadcast n, uint32_t list)
{
	uint32_t *at = &n.head->queue;

	while (list) {
		struct queued *q = queued(n.table, list - 1);
		const uint32_t rest = q->next;

		while (*at && is_before(n.table, *at - 1, list - 1))
			at = &queued(n.table, *at - 1)->next;
		q->next = *at;
		*at = list;
		at = &q->next;
		list = rest;
	}
}

/* Every event taken gains one transmission, so the list of events to requeue stays sorted. */
void gn_broadcast_fill(struct gn_broadcast n, struct gn_wire_writer *w, size_t end)
{
	uint32_t back = 0, *last = &back, *at = &n.head->queue;

	while (*at && w->size + GN_WIRE_RECORD_HEADER <= end) {
		const uint32_t event = *at - 1;
		const struct gn_wire_record r = gn_rumors_record(n.table, event);
		struct queued *q = queued(n.table, event);

		if (!gn_rumors_is_settled(n.table, event) || w->size + GN_WIRE_RECORD_HEADER + r.size > end ||
		    !gn_wire_put_record(w, &r)) {
			at = &q->next;
			continue;
		}
		*at = q->next;
		if (++q->transmits == n.limit)
			continue;
		*last = event + 1;
		last = &q->next;
		*last = 0;
	}
	enqueue(n, back);
}

/* ---- push-pull ---- */

uint64_t gn_push_pull_interval(const struct gn_cluster *c, uint64_t interval)
{
	uint32_t bits = 5; /* smallest value, at least 5, with 2^bits >= members */

	while (UINT64_C(1) << bits < c->members)
		bits++;
	interval *= bits - 4;
	return c->clock == GN_CLOCK_ROUNDS ? (interval + c->period - 1) / c->period * c->period : interval;
}

uint64_t gn_first_push_pull(const struct gn_cluster *c, const struct gn_input *in, uint64_t interval)
{
	const unsigned __int128 draw = gn_random_next(in->random);
	const uint64_t at = in->now + (uint64_t)(draw * interval >> 64) + gn_push_pull_interval(c, interval);

	return c->clock == GN_CLOCK_ROUNDS ? at + c->period - 1 - (at - 1) % c->period : at;
}

void gn_broadcast_start_sync(struct gn_broadcast n, const struct gn_input *in, const struct gn_output *out,
			     uint32_t to)
{
	const struct gn_wire_digest digest = gn_rumors_digest(n.table, n.head->turn);
	const struct gn_message ask = {
		.to = to, .kind = GN_MSG_DIGEST, .number = n.head->turn++, .digest = &digest
	};

	gn_send_message(n.table, in, out, &ask);
}

static void answer(struct gn_broadcast n, const struct gn_input *in, const struct gn_output *out,
		   const struct gn_wire_datagram *d)
{
	const struct gn_wire_digest digest = gn_rumors_digest(n.table, d->number);
	const struct gn_message m = {
		.to = in->from,
		.kind = d->kind == GN_MSG_DIGEST ? GN_MSG_ANSWER : GN_MSG_REST,
		.number = d->number,
		.digest = d->kind == GN_MSG_DIGEST ? &digest : NULL,
		.events = true,
		.asked = &d->digest,
	};
	struct gn_cluster limits = *n.table.cluster;

	limits.message_datagrams = n.sync_datagrams;
	n.table.cluster = &limits;
	gn_send_message(n.table, in, out, &m);
}

/* ---- inputs ---- */

bool gn_broadcast_is_valid(const struct gn_wire_datagram *d)
{
	switch (d->kind) {
	case GN_MSG_DIGEST:
		return !d->note && d->has_digest && !d->n_records;
	case GN_MSG_ANSWER:
		return !d->note && (d->has_digest || d->n_records);
	case GN_MSG_GOSSIP:
	case GN_MSG_REST:
		return !d->note && !d->has_digest && d->n_records;
	}
	return false;
}

void gn_broadcast_receive(struct gn_broadcast n, const struct gn_input *in, const struct gn_output *out,
			  struct gn_wire_datagram *d)
{
	gn_rumors_settle(n.table, in->now);
	for (uint32_t i = 0; i < d->n_records; i++) {
		struct gn_wire_record copy;

		d->records = gn_wire_next(d->records, &copy);
		if (gn_take_record(n.table, in, out, d, &copy) && d->kind != GN_MSG_ANSWER &&
		    d->kind != GN_MSG_REST)
			enqueue(n, copy.event + 1);
	}
	if (d->has_digest)
		answer(n, in, out, d);
}

int gn_broadcast_publish(struct gn_broadcast n, const struct gn_input *in, const struct gn_output *out)
{
	const bool is_new = in->event < n.table.cluster->max_events && !gn_rumors_knows(n.table, in->event);

	gn_rumors_settle(n.table, in->now);
	if (gn_take_publish(n.table, in, out))
		return -1;
	if (is_new)
		enqueue(n, in->event + 1);
	return 0;
}
