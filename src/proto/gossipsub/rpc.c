/* SPDX-License-Identifier: MIT */
/* Encodes, queues and parses the messages of GossipSub; enum gn_gossipsub_kind describes their format. */
#include "proto/gossipsub/gossipsub.h"

/*
 * A queue is full at the limits of go-libp2p-pubsub: 32 messages, and the stream multiplexer's window of
 * 256 KiB. The library then drops any message. Only gossip is dropped here, because it recurs at every
 * heartbeat, whereas a dropped copy can lose an event for good.
 */
enum { QUEUE_MESSAGES = 32, QUEUE_BYTES = 256 << 10 };

static bool is_full(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *to)
{
	const struct gn_stream_backlog backlog = g->out->backlog(g->out->host, to->member);

	return backlog.messages >= QUEUE_MESSAGES && backlog.bytes >= QUEUE_BYTES;
}

static void enqueue(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *to,
		    enum gn_gossipsub_kind kind, uint32_t event, const struct gn_wire_writer *w)
{
	const struct gn_stream_message m = {
		.to = to->member,
		.event = event,
		.data = w->data,
		.size = w->size,
		.kind = (uint8_t)kind,
		.urgent = kind == IDONTWANT,
	};

	if ((kind != IHAVE && kind != IWANT) || !is_full(g, to))
		g->out->stream(g->out->host, &m);
}

void gn_gossipsub_send(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *to,
		       enum gn_gossipsub_kind kind, const uint32_t *words, uint32_t n_words)
{
	struct gn_wire_writer w;

	gn_wire_begin(&w, (uint8_t)kind, 0, 0, g->in->now);
	for (uint32_t i = 0; i < n_words; i++) {
		const uint8_t bytes[] = { (uint8_t)(words[i] >> 24), (uint8_t)(words[i] >> 16),
					  (uint8_t)(words[i] >> 8), (uint8_t)words[i] };

		gn_wire_put_own(&w, bytes, sizeof(bytes));
	}
	enqueue(g, to, kind, GN_NO_EVENT, &w);
}

void gn_gossipsub_send_event(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *to, uint32_t event)
{
	const struct gn_wire_record record = gn_rumors_record(g->rumors, event);
	struct gn_wire_writer w;

	gn_wire_begin(&w, MESSAGE, 0, 0, g->in->now);
	gn_wire_put_record(&w, &record);
	enqueue(g, to, MESSAGE, event, &w);
}

static bool are_events(const struct gn_cluster *c, const struct gn_gossipsub_rpc *rpc)
{
	for (uint32_t i = 0; i < rpc->n_words; i++) {
		if (rpc->words[i] >= c->max_events)
			return false;
	}
	return rpc->n_words > 0;
}

static bool has_valid_words(const struct gn_cluster *c, const struct gn_gossipsub_rpc *rpc)
{
	switch (rpc->header.kind) {
	case MESSAGE:
		return !rpc->n_words && !rpc->record.note;
	case GRAFT:
	case PRUNE:
		return !rpc->n_words;
	case SUBSCRIBE:
		return rpc->n_words == 4;
	case IHAVE:
	case IWANT:
		return are_events(c, rpc);
	case IDONTWANT:
		return rpc->n_words == 1 && are_events(c, rpc);
	}
	return false;
}

int gn_gossipsub_parse(const struct gn_cluster *c, const struct gn_input *in, struct gn_gossipsub_rpc *ret)
{
	const struct gn_wire_datagram *d = &ret->header;
	const uint8_t *at;
	size_t size;

	if (gn_wire_read_own(c, in->data, in->size, &ret->header, &at, &size) || size % 4)
		return -1;
	if (d->note || d->number || d->has_digest || d->n_records != (d->kind == MESSAGE) ||
	    !gn_wire_matches_stream(d, in))
		return -1;
	for (ret->n_words = 0; ret->n_words < size / 4; at += 4)
		ret->words[ret->n_words++] =
			(uint32_t)at[0] << 24 | (uint32_t)(at[1] << 16 | at[2] << 8 | at[3]);
	if (d->kind == MESSAGE)
		gn_wire_next(d->records, &ret->record);
	return has_valid_words(c, ret) ? 0 : -1;
}
