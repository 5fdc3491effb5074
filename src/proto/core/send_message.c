/* SPDX-License-Identifier: MIT */
/* Sends events to a peer: a single copy, or a selection that is ordered and packed into datagrams. */
#include "proto/core/send_message.h"

#include "util/heap.h"

struct choice {
	/* Sort keys: the transmission count, then the complement of the event number. */
	uint64_t key[GN_MESSAGE_DATAGRAMS_MAX * GN_WIRE_RECORDS_MAX];
	size_t n, max; /* @max: the most events that the message can carry */
};

static unsigned datagrams_of(const struct gn_cluster *c)
{
	return c->message_datagrams - 1 < GN_MESSAGE_DATAGRAMS_MAX ? c->message_datagrams
								   : GN_MESSAGE_DATAGRAMS;
}

static uint32_t event_of(const struct choice *c, size_t i)
{
	return ~(uint32_t)c->key[i];
}

/* The largest key is at the top. */
GN_DEFINE_HEAP(keys, uint64_t *, uint64_t, h[i], *a > *b, 0)

static void make_heap(struct choice *c)
{
	for (size_t i = c->n / 2; i-- > 0;)
		keys_down(c->key, c->n, i, c->key[i]);
}

/* Keep the @c->max smallest keys. The array becomes a heap once it is full. */
static void consider(struct choice *c, uint64_t key)
{
	if (c->n < c->max) {
		c->key[c->n++] = key;
		if (c->n == c->max)
			make_heap(c);
	} else if (key < c->key[0]) {
		keys_down(c->key, c->n, 0, key);
	}
}

static void sort(struct choice *c)
{
	make_heap(c);
	for (size_t n = c->n; n > 1; n--)
		c->key[n - 1] = keys_pop(c->key, n);
}

static void choose(struct gn_rumors t, const struct gn_input *in, const struct gn_wire_digest *asked,
		   struct choice *ret)
{
	const uint32_t none = t.cluster->max_events;

	for (uint32_t e = next_to_send(t, in, asked, 0); e != none; e = next_to_send(t, in, asked, e + 1))
		consider(ret, (uint64_t)rumor_of(t, e)->sent << 32 | (uint32_t)~e);
	sort(ret);
}

uint32_t gn_send_several(struct gn_rumors t, const struct gn_input *in, const struct gn_output *out,
			 const struct gn_message *m)
{
	struct gn_wire_writer w; /* large, like @choice, and therefore not zeroed */
	struct choice choice;
	unsigned left = datagrams_of(t.cluster);

	choice.n = 0;
	choice.max = left * (size_t)GN_WIRE_RECORDS_MAX;
	choose(t, in, m->asked, &choice);
	gn_wire_begin(&w, m->kind, m->note, m->number, in->now);
	if (m->digest)
		gn_wire_put_digest(&w, m->digest);
	for (size_t i = 0; i < choice.n; i++) {
		struct gn_wire_record r = record_of(t, event_of(&choice, i));

		if (!gn_wire_put_record(&w, &r)) {
			out->send(out->host, m->to, w.data, w.size);
			if (--left == 0)
				return (uint32_t)i;
			gn_wire_begin(&w, m->kind, m->note, m->number, in->now);
			gn_wire_put_record(&w, &r);
		}
		count_transmission(rumor_of(t, r.event));
	}
	out->send(out->host, m->to, w.data, w.size);
	return (uint32_t)choice.n;
}

uint32_t gn_send_message(struct gn_rumors t, const struct gn_input *in, const struct gn_output *out,
			 const struct gn_message *m)
{
	return send_message(t, in, out, m);
}

/* Not inlined, so that gn_send_event() needs no stack frame for a datagram. */
static __attribute__((noinline)) void queue_copy(const struct gn_output *out, uint32_t to, size_t size,
						 uint32_t event)
{
	const struct gn_stream_message m = { .to = to, .event = event, .data = out->room, .size = size };

	out->stream(out->host, &m);
}

void gn_send_event(struct gn_rumors t, const struct gn_input *in, const struct gn_output *out, uint32_t to,
		   uint8_t kind, uint32_t number, uint32_t event)
{
	const struct gn_wire_record r = record_of(t, event);
	size_t size = write_header(out->room, kind, 0, number, in->now);

	size = write_record(out->room, size, 1, &r);
	count_transmission(rumor_of(t, event));
	if (t.cluster->streams)
		queue_copy(out, to, size, event);
	else
		out->send(out->host, to, out->room, size);
}
