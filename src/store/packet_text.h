/* SPDX-License-Identifier: MIT */
/* What a packet is, in words for people. Its bytes are anybody's. */
#ifndef GN_STORE_PACKET_TEXT_H
#define GN_STORE_PACKET_TEXT_H

#include "topo/ethernet.h"

#define GN_PACKET_TEXT 120

struct gn_packet_text {
	struct gn_ip src, dst; /* family 0: it has none */
	bool gossips;	       /* a datagram of gossip: what follows "gossip" is in the text */
	char what[GN_PACKET_TEXT];
};

/* @frame: @n bytes of a frame of Ethernet, its first ones. */
void gn_packet_describe(const struct gn_topology *t, const uint8_t *frame, size_t n,
			struct gn_packet_text *ret);

#endif
