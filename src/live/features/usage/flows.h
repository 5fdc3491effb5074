/* SPDX-License-Identifier: MIT */
/*
 * Sums the packets that nodes send by source, destination, protocol and server port, in bounded memory. A
 * program can send any bytes, so any content and any size is accepted. This module makes no system calls.
 */
#pragma once

#include "topo/topology.h"

enum {
	GN_FLOWS_DETAILED = 16384, /* beyond this many flows, new ones lose their destination */
	GN_FLOWS_PAIR_PORTS = 32,  /* beyond this many unnamed ports of a pair, new flows lose their port */
	GN_FLOW_HEADER_BYTES = 80, /* IPv6, two short extension headers, and TCP up to its flags */
};

/* Values of gn_flow.protocol besides the IP protocol numbers. */
enum { GN_FLOW_ARP = 256, GN_FLOW_OTHER };

struct gn_flow {
	uint32_t src, dst; /* node IDs; @dst may be GN_NONE */
	uint16_t protocol;
	uint16_t port;	/* the server's; 0 for none */
	uint32_t ports; /* internal: in the flow without a port, the number of the pair's unnamed ports */
	uint64_t packets, bytes;
};

struct gn_sent_packet {
	uint32_t node; /* the host or router that sent or forwarded the packet */
	uint16_t ethertype;
	uint32_t size;	       /* of the whole frame */
	const uint8_t *header; /* what follows the Ethernet header */
	uint32_t header_size;
	uint32_t count; /* the number of packets that this one stands for; at least 1 */
};

struct gn_tcp_segment {
	const uint8_t *header; /* at least 20 bytes, within the packet's header */
	uint32_t size;	       /* including the TCP header */
	uint32_t src, dst;     /* node IDs */
	uint16_t port;	       /* the server's */
};

struct gn_flows;

/* Return an empty table that borrows @t. */
struct gn_flows *gn_flows_new(const struct gn_topology *t);
void gn_flows_free(struct gn_flows *f);

/* Return the largest number of flows that the table of @t can hold. */
uint32_t gn_flows_max(const struct gn_topology *t);

/* Count a packet, unless its node merely forwards it, and learn the servers' ports from it.
 * Return: its TCP segment for another node; otherwise .header is NULL. */
struct gn_tcp_segment gn_flows_add(struct gn_flows *f, const struct gn_sent_packet *p);

/* Return the number of flows that have packets. */
uint32_t gn_flows_count(const struct gn_flows *f);

/* Empty the table, passing each flow to @take unless that is NULL. What was learned about ports is kept.
 * Return: the number of these packets that lost their destination or port to a limit. */
uint64_t gn_flows_flush(struct gn_flows *f, void (*take)(void *context, const struct gn_flow *flow),
			void *context);

/* Return the name of a gn_flow.protocol. A protocol without a name is written to @buf as its number. */
const char *gn_flow_protocol_name(uint16_t protocol, char buf[8]);
