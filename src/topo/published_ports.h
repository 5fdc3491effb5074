/* SPDX-License-Identifier: MIT */
/* The TCP and UDP ports of nodes that the key `ports:` publishes on the machine's loopback interface. */
#ifndef GN_TOPO_PUBLISHED_PORTS_H
#define GN_TOPO_PUBLISHED_PORTS_H

#include "topo/topology.h"
#include "util/ip.h"

enum { GN_PUBLISHED_PORTS_MAX = 4096 };

struct gn_published_port {
	uint32_t node;
	uint16_t port; /* in the node */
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

struct gn_planning;
struct gn_raw_node;

/* Plan the key `ports:` of the entry @n, whose nodes are those from @first on. Return: 0 or -ENOMEM. */
int gn_planning_published_ports(struct gn_planning *p, const struct gn_raw_node *n, uint32_t first);

/* Print a line such as "127.0.0.1:8080 -> web:80/tcp" after @prefix for each port or range of ports. @ports
 * may be NULL. */
void gn_published_ports_print(const struct gn_topology *t, const struct gn_published_ports *ports,
			      const char *prefix, FILE *f);

#endif
