/* SPDX-License-Identifier: MIT */
/*
 * The packet socket through which one thread of the userspace shaper receives and sends the frames of all
 * links. It receives through a memory-mapped ring (TPACKET_V2), which costs no system call and holds 16 MiB
 * whatever the limit of socket buffers is. It sends in batches, and merges consecutive TCP segments.
 *
 * An ordinary user can have such a ring, whereas TAP may be reserved for root and AF_XDP needs eBPF. Sending
 * costs the most, because the kernel runs the receiver's network stack within the call, so saving system
 * calls with io_uring would gain little.
 */
#pragma once

#include "live/shaper/user/links.h"

#define GN_SEND_BATCH 128 /* frames */

struct gn_packet_io {
	int fd;
	uint8_t *ring;
	uint32_t slot_size, slots_per_block, n_slots;
	uint32_t next_slot;
	uint32_t merges_up_to; /* size of the largest frame that may be merged with others */

	/* The frames to send, in order, and the packets into which they are merged. */
	struct gn_outgoing {
		struct gn_frame *frame;
		gn_time due;
		uint32_t skipped;	  /* bytes of headers that the packet has already */
		struct gn_outgoing *next; /* the next frame of the same packet, or NULL */
	} outgoing[GN_SEND_BATCH];
	struct gn_outgoing_packet {
		struct gn_segments segments;
		struct gn_outgoing *first, *last;
	} packets[GN_SEND_BATCH];
	uint32_t n_outgoing, n_packets;
};

/* Open a socket in the current network namespace. It receives nothing before gn_packet_io_select(). */
int gn_packet_io_open(struct gn_packet_io *io, const struct gn_topology *t, struct gn_err *err);

/* Make the socket receive the part @k of @n of the link directions that are not bypassed. It may receive
 * some bypassed directions too. Return: 0 or -Exxx. */
int gn_packet_io_select(struct gn_packet_io *io, const struct gn_links *l, uint32_t k, uint32_t n);

/* Return the time (CLOCK_REALTIME) at which the kernel received the oldest unread frame, or GN_NEVER. */
gn_time gn_packet_io_peek(const struct gn_packet_io *io);

/* Remove the oldest unread frame, which must exist, from the ring. Return: a frame for the caller, with its
 * direction set, or NULL if the frame was too large or memory is exhausted. */
struct gn_frame *gn_packet_io_receive(struct gn_packet_io *io);

/* Return the number of frames that the kernel has dropped since the previous call, because the ring was
 * full. */
uint32_t gn_packet_io_overflows(const struct gn_packet_io *io);

/* Take over a frame and add it to the batch, which must not be full. @due is only kept for the caller. */
void gn_packet_io_add(struct gn_packet_io *io, struct gn_frame *f, gn_time due);

/* Send and free the frames of the batch. A frame that the receiving interface rejects is dropped, as on a
 * veth. io->outgoing[].due stays readable until the next frame is added. */
void gn_packet_io_send(struct gn_packet_io *io);
