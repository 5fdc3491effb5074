/* SPDX-License-Identifier: MIT */
/* How a live run records the resources and the traffic of its nodes: the keys `resource_interval` and
 * `port_names`, and the names of well-known ports. */
#pragma once

#include "topo/topology.h"

struct gn_port_name {
	uint16_t port;
	uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP; 0 for both */
	const char *name;
};

struct gn_usage_plan {
	gn_dur interval; /* 0: nothing is recorded */
	bool interval_written;
	const struct gn_port_name *names; /* from the file */
	uint32_t n_names;
};

/* Return entry @i of all port names of @t, or NULL after the last. Of two entries for the same port, the
 * first counts. The entry may be stored in @buf. */
const struct gn_port_name *gn_port_name_at(const struct gn_topology *t, size_t i, struct gn_port_name *buf);

/* Return the name of the service on @port of the IP @protocol, or NULL. */
const char *gn_port_service(const struct gn_topology *t, unsigned protocol, unsigned port);
