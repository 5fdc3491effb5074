/* SPDX-License-Identifier: MIT */
/*
 * Feeds the sampler with the packets that arrive at the far ends in one namespace, from a packet ring
 * (TPACKET_V3) into which the kernel copies their headers.
 *
 * Of the ways to count traffic, this is the only one that an ordinary user has in every kernel that can run a
 * network: the guest kernel has no nf_tables hooks for IP, conntrack forgets short flows and reassembles
 * fragments, and the userspace shaper does not see the links that it bypasses. It also needs no setup for
 * each node.
 *
 * Copying every header would cost a bulk transfer a sixth of its throughput. Of the large frames of a sender
 * that is that busy, the ring therefore takes a random sample, as sFlow does (RFC 3176).
 */
#pragma once

#include "live/features/usage/sampler.h"

enum { GN_BULK_SENDERS_MAX = 32 };

struct gn_header_ring {
	const struct gn_far_ends *ends; /* borrowed */
	uint32_t netns;			/* index in ends->netns */
	int fd;				/* readable when a block of packets is ready */
	uint8_t *blocks;
	uint32_t n_blocks, block; /* @block is read next */
	uint32_t index, offset;	  /* of the next packet in that block */
	uint64_t read, marked;	  /* numbers of packets since the ring was opened */
	uint64_t estimated;	  /* packets that were counted from a sample */
	uint32_t *large;	  /* by link direction: the number of large frames since @window_began */
	gn_time window_began;
	uint32_t bulk[GN_BULK_SENDERS_MAX], n_bulk; /* the link directions that are sampled */
};

/* Open a ring of @bytes in the caller's namespace, which is ends->netns[@netns]. The ring lasts until the
 * process exits. Return: 0 or -errno. */
int gn_header_ring_open(struct gn_header_ring *r, const struct gn_far_ends *ends, uint32_t netns,
			uint32_t bytes);

/* Set r->marked to the number of packets that have entered the ring. All of them become readable within some
 * tens of milliseconds. Return: how many packets found the ring full since the previous call. */
uint32_t gn_header_ring_mark(struct gn_header_ring *r);

/* Add the readable packets to @flows, but at most one block, and only while r->read is below @until. */
void gn_header_ring_read(struct gn_header_ring *r, uint64_t until, const struct gn_sampler_options *o,
			 struct gn_flows *flows);
