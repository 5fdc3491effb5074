/* SPDX-License-Identifier: MIT */
/*
 * Packs frames into the datagrams of a tunnel, and unpacks them. This module makes no system calls.
 *
 * A payload is a sequence of pieces, each a header and a part of one frame. A frame that does not fit
 * continues in the next datagram, so frames of any size cross any path. All datagrams of a train but the last
 * have the same size, which lets the kernel treat the train as one packet (UDP_SEGMENT). The pieces of a
 * frame may arrive in any order.
 */
#pragma once

#include "live/shaper/frame.h"
#include "live/shaper/tunnel/datagram.h"

/* The kernel's limits for UDP_SEGMENT. */
enum { GN_TRAIN_BYTES = 65000, GN_TRAIN_DATAGRAMS = 64 };

struct gn_packer {
	struct gn_sealer sealer;
	uint32_t datagram_bytes;
	uint32_t sealed, filled; /* bytes in the complete datagrams, and in the payload of the next one */
	uint32_t split;		 /* number of frames that have been split */
	uint8_t train[GN_TRAIN_BYTES];
};

/* Call gn_sealer_done() on p->sealer to free the packer. */
void gn_packer_init(struct gn_packer *p, const struct gn_tunnels *t, uint32_t to, uint32_t lane, gn_time now);

/* Add the frame @f, which must not be empty, from the byte *@offset on, which starts at 0. Return:
 * false if the train is full; send it, and call this function again. */
bool gn_packer_add(struct gn_packer *p, const struct gn_frame *f, gn_time time, gn_dur age, uint32_t *offset);

/* Complete the train, which stays valid until the next frame is added. Return: its size, which may be 0. */
size_t gn_packer_finish(struct gn_packer *p);

struct gn_unpacker {
	struct gn_opener opener;
	struct gn_partial_frame *partial;
	/* Takes over a frame, with the values that were given to gn_packer_add(). Only f->size and f->origin
	 * have been checked. */
	void (*take)(void *context, struct gn_frame *f, gn_time time, gn_dur age);
	void *context;
};

/* The caller sets @take and @context. */
void gn_unpacker_init(struct gn_unpacker *u, const struct gn_tunnels *t, struct gn_tunnel_counters *counters);
void gn_unpacker_done(struct gn_unpacker *u);

/* Handle any @size bytes from the network, which are overwritten. */
void gn_unpack(struct gn_unpacker *u, uint8_t *datagram, size_t size);
