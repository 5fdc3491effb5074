/* SPDX-License-Identifier: MIT */
/* Who speaks OSPF with whom, for one family of addresses. All are in area 0. */
#ifndef GN_NET_OSPF_AREA_H
#define GN_NET_OSPF_AREA_H

#include "topo/services.h"

struct gn_ospf_area {
	const struct gn_topology *t;
	uint8_t family;
	uint32_t *routers; /* by segment: the interfaces that take part */
	uint32_t *parts;   /* by node, then by segment: the same for those that hear of each other */
};

/* Return: 0 or -ENOMEM; to be released either way. */
int gn_ospf_area_init(struct gn_ospf_area *a, const struct gn_topology *t, uint8_t family);
void gn_ospf_area_done(struct gn_ospf_area *a);

/* Are the networks of an interface announced? Has a node any such? */
bool gn_ospf_announces(const struct gn_topology *t, const struct gn_interface *i, uint8_t family);
bool gn_ospf_runs_in(const struct gn_topology *t, uint32_t node, uint8_t family);

/* With how many a router becomes adjacent at least. */
uint32_t gn_ospf_adjacencies(const struct gn_ospf_area *a, uint32_t node);

/* For its ospfd or ospf6d; the caller's, or NULL without memory. */
char *gn_ospf_configuration(const struct gn_ospf_area *a, uint32_t node);

#endif
