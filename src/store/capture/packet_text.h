/* SPDX-License-Identifier: MIT */
/* Produces a one-line, human-readable summary of a captured packet. The packet's bytes are untrusted. */
#pragma once

#include "topo/ethernet.h"

#define GN_PACKET_TEXT 120

struct gn_packet_text {
	struct gn_ip src, dst; /* family is 0 if the packet has no IP address */
	bool gossips;	       /* the packet is a gossip datagram */
	char what[GN_PACKET_TEXT];
};

/* Summarize an Ethernet frame, of which @frame holds the first @n bytes. */
void gn_packet_describe(const struct gn_topology *t, const uint8_t *frame, size_t n,
			struct gn_packet_text *ret);
