/* SPDX-License-Identifier: MIT */
/* The TCP and UDP ports of nodes that the key `ports:` publishes on the machine's loopback interface. */
#pragma once

#include "topo/topology.h"
#include "util/ip.h"

enum { GN_PUBLISHED_PORTS_MAX = 4096 };

struct gn_published_port {
	uint32_t node, from; /* the traffic enters the network at @from, which may be @node */
	uint16_t port;	     /* in the node */
	/* The machine's port is the first free one from @host_port to @host_last. If both are 0, it is any.
	 */
	uint16_t host_port, host_last;
	bool udp;
	struct gn_ip address; /* a loopback address; with family 0, both 127.0.0.1 and ::1 */
};

struct gn_published_ports {
	uint32_t n;
	struct gn_published_port all[GN_PUBLISHED_PORTS_MAX];
};
