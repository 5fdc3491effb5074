/* SPDX-License-Identifier: MIT */
/* Whose address is it? On either kind of LAN. */
#ifndef GN_TOPO_OWNERS_H
#define GN_TOPO_OWNERS_H

#include "topo/ethernet.h"

struct gn_owner {
	struct gn_ip ip;
	uint32_t node;
};

/* The addresses, fixed or reserved, that one node alone has, ascending. Released with free(); NULL without
 * memory. */
struct gn_owner *gn_owners_list(const struct gn_topology *t, uint32_t *ret_n);

/* The node, or GN_NONE. */
uint32_t gn_owners_find(const struct gn_owner *owners, uint32_t n, const struct gn_ip *ip);

#endif
