/* SPDX-License-Identifier: MIT */
#include "live/shaper/tunnel/packing.h"

#include <endian.h>
#include <string.h>

enum { FRAME_MAX = 128 << 10, PARTIAL_PER_LANE = 32 };

/* The header of a piece, little-endian. The piece ends with its frame or with the payload. */
struct frame_piece {
	uint64_t time, age;
	uint32_t direction, size, offset;
	uint32_t split; /* identifies the frame, if it has several pieces */
	uint8_t stage, offload_flags, gso_type;
	uint16_t hdr_len, gso_size, csum_start, csum_offset;
	uint32_t sender, delay_us; /* struct gn_frame_history */
} __attribute__((packed));

struct gn_partial_frame {
	struct gn_frame *frame;
	uint32_t split;
	uint32_t missing, written; /* the bytes that have not arrived, and the end of the last one that has */
};

/* Convert to or from little-endian. */
static struct frame_piece swap_piece(struct frame_piece h)
{
	return (struct frame_piece){ htole64(h.time),
				     htole64(h.age),
				     htole32(h.direction),
				     htole32(h.size),
				     htole32(h.offset),
				     htole32(h.split),
				     h.stage,
				     h.offload_flags,
				     h.gso_type,
				     htole16(h.hdr_len),
				     htole16(h.gso_size),
				     htole16(h.csum_start),
				     htole16(h.csum_offset),
				     htole32(h.sender),
				     htole32(h.delay_us) };
}

/* ---- packing ---- */

void gn_packer_init(struct gn_packer *p, const struct gn_tunnels *t, uint32_t to, uint32_t lane, gn_time now)
{
	gn_sealer_init(&p->sealer, t, to, lane, now);
	p->datagram_bytes = t->peers[to].path.datagram_bytes;
	p->sealed = p->filled = p->split = 0;
}

static void seal(struct gn_packer *p)
{
	gn_datagram_seal(&p->sealer, p->train + p->sealed, GN_DATAGRAM_OVERHEAD + p->filled);
	p->sealed += GN_DATAGRAM_OVERHEAD + p->filled;
	p->filled = 0;
}

static void add_piece(struct gn_packer *p, const struct frame_piece *h, const uint8_t *data, uint32_t n)
{
	const struct frame_piece little = swap_piece(*h);
	uint8_t *at = p->train + p->sealed + GN_DATAGRAM_HEADER + p->filled;

	memcpy(at, &little, sizeof(little));
	memcpy(at + sizeof(little), data, n);
	p->filled += (uint32_t)sizeof(little) + n;
	const uint32_t room = p->datagram_bytes - GN_DATAGRAM_OVERHEAD - p->filled;

	if (room > sizeof(little))
		return;
	memset(at + sizeof(little) + n, 0, room);
	p->filled += room;
	seal(p);
}

bool gn_packer_add(struct gn_packer *p, const struct gn_frame *f, gn_time time, gn_dur age, uint32_t *offset)
{
	const uint32_t most = GN_MIN((uint32_t)GN_TRAIN_BYTES, GN_TRAIN_DATAGRAMS * p->datagram_bytes);
	const struct virtio_net_hdr *o = &f->offload;
	struct frame_piece h = {
		time,	     age,	    f->direction,   f->size,	       0,
		p->split,    f->stage,	    o->flags,	    o->gso_type,       o->hdr_len,
		o->gso_size, o->csum_start, o->csum_offset, f->history.sender, f->history.delay_us
	};

	while (*offset < f->size) {
		if (p->sealed + p->datagram_bytes > most)
			return false;
		const uint32_t room =
			p->datagram_bytes - GN_DATAGRAM_OVERHEAD - p->filled - (uint32_t)sizeof(h);
		const uint32_t n = GN_MIN(room, f->size - *offset);

		h.offset = *offset;
		add_piece(p, &h, f->data + *offset, n);
		*offset += n;
	}
	p->split += h.offset > 0;
	return true;
}

size_t gn_packer_finish(struct gn_packer *p)
{
	if (p->filled)
		seal(p);
	const size_t size = p->sealed;

	p->sealed = 0;
	return size;
}

/* ---- unpacking ---- */

static size_t count_partial(const struct gn_tunnels *t)
{
	return (size_t)t->n_machines * GN_FRAME_LANES * PARTIAL_PER_LANE;
}

void gn_unpacker_init(struct gn_unpacker *u, const struct gn_tunnels *t, struct gn_tunnel_counters *counters)
{
	u->partial = gn_alloc(count_partial(t), sizeof(*u->partial));
	gn_opener_init(&u->opener, t, counters);
}

void gn_unpacker_done(struct gn_unpacker *u)
{
	for (size_t i = 0; u->partial && i < count_partial(u->opener.tunnels); i++)
		free(u->partial[i].frame);
	free(gn_steal_ptr(&u->partial));
	gn_opener_done(&u->opener);
}

static struct gn_partial_frame begin_frame(const struct frame_piece *h, uint32_t from)
{
	struct gn_frame *f = malloc(sizeof(*f) + h->size);

	if (f)
		*f = (struct gn_frame){ .history = { h->sender, h->delay_us },
					.direction = h->direction,
					.size = h->size,
					.origin = (uint16_t)(from + 1),
					.stage = h->stage,
					.offload = { h->offload_flags, h->gso_type, h->hdr_len, h->gso_size,
						     h->csum_start, h->csum_offset } };
	return (struct gn_partial_frame){ f, h->split, h->size, 0 };
}

/* A frame that has lost a piece stays until a later frame needs its place. */
static void take_piece(struct gn_unpacker *u, const struct gn_tunnel_payload *p, const struct frame_piece *h,
		       const uint8_t *data, uint32_t n)
{
	const size_t place =
		(p->from * GN_FRAME_LANES + p->lane) * PARTIAL_PER_LANE + h->split % PARTIAL_PER_LANE;
	struct gn_partial_frame whole = { .frame = NULL };
	struct gn_partial_frame *partial = n == h->size ? &whole : &u->partial[place];

	if (!partial->frame || partial->split != h->split || partial->frame->size != h->size) {
		free(partial->frame);
		*partial = begin_frame(h, p->from);
	}
	if (!partial->frame)
		return;
	/* Overlapping pieces must not leave a gap that reveals the shaper's memory to a node. */
	if (h->offset > partial->written)
		memset(partial->frame->data + partial->written, 0, h->offset - partial->written);
	memcpy(partial->frame->data + h->offset, data, n);
	partial->written = GN_MAX(partial->written, h->offset + n);
	partial->missing -= GN_MIN(n, partial->missing);
	if (!partial->missing && partial->written == h->size)
		u->take(u->context, gn_steal_ptr(&partial->frame), h->time, h->age);
}

void gn_unpack(struct gn_unpacker *u, uint8_t *datagram, size_t size)
{
	struct gn_tunnel_payload p;
	struct frame_piece h;

	/* Probes may still be on their way when the run begins. */
	if (!gn_datagram_open(&u->opener, datagram, size, &p) || p.lane == GN_PROBE_LANE)
		return;
	for (size_t at = 0; p.size - at > sizeof(h);) {
		memcpy(&h, p.data + at, sizeof(h));
		h = swap_piece(h);
		at += sizeof(h);
		if (h.size > FRAME_MAX || h.offset >= h.size) {
			u->opener.counters[p.from].forged++;
			return;
		}
		const uint32_t n = (uint32_t)GN_MIN((size_t)(h.size - h.offset), p.size - at);

		take_piece(u, &p, &h, p.data + at, n);
		at += n;
	}
}
