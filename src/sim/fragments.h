/* SPDX-License-Identifier: MIT */
/*
 * The state that IPv4 fragmentation needs in the simulated end hosts, as in Linux: the path MTU that a
 * sender has learned for each destination (RFC 1191), and the receiver's reassembly queues (RFC 791).
 * network.c splits and drops the packets.
 */
#pragma once

#include "topo/topology.h"

enum { GN_SIM_ETHERNET_BYTES = 14, GN_SIM_IP_BYTES = 20, GN_SIM_UDP_BYTES = 8 }; /* header sizes */

/* The IP header of a packet: a whole datagram, a fragment, or an ICMP error about a datagram. */
struct gn_sim_ip {
	uint32_t source, destination; /* nodes of the datagram */
	uint32_t router;	      /* ICMP: the node that reports the error to @source */
	uint16_t mtu;		      /* ICMP: the MTU that the datagram exceeded; 0 in all other packets */
	uint16_t total;		      /* bytes of the whole datagram, including the UDP header */
	uint16_t offset;	      /* of this fragment, in bytes */
	uint16_t id;
	bool may_fragment; /* the DF flag is clear */
};

/* A zeroed struct needs no initialization. */
struct gn_sim_fragments {
	void *pairs; /* tsearch() tree, by source and destination */
};

void gn_sim_fragments_done(struct gn_sim_fragments *f);

/* Prepare the datagram @ip for sending at time @now: lower *@mtu, the MTU of the first link, to the path
 * MTU, and set the ID and the DF flag. */
void gn_sim_fragments_send(struct gn_sim_fragments *f, struct gn_sim_ip *ip, gn_time now, uint32_t *mtu);

/* Process a packet with @size bytes of IP payload at the node that it is addressed to. Return: whether a
 * datagram is now complete. */
bool gn_sim_fragments_receive(struct gn_sim_fragments *f, const struct gn_sim_ip *ip, uint32_t size,
			      gn_time now);
