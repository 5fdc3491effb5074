/* SPDX-License-Identifier: MIT */
/* An entry of `checks:`. Plain data, as all of topology.h. */
#ifndef GN_TOPO_CHECK_H
#define GN_TOPO_CHECK_H

#include "topo/topology.h"
#include "util/ip.h"

struct gn_check {
	enum gn_claim claim;
	const char *title, *hint; /* hint: or NULL */
	double points;
	const char *hopeless; /* why it fails whatever the network does; then nothing below counts. Or NULL */
	uint32_t node, other; /* hosts or routers; GN_CLAIM_HAS_ADDRESS has no other */
	struct gn_ip network; /* of has_address, where family 0 is private; of pings, where it is any */
	const uint32_t *path; /* the nodes between the two; NULL: any */
	uint32_t n_path;
	gn_dur timeout;
};

static inline bool gn_check_pings(const struct gn_check *c)
{
	return !c->hopeless && c->claim <= GN_CLAIM_DOES_NOT_REACH;
}

static inline bool gn_any_check_pings(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		if (gn_check_pings(&t->checks[i]))
			return true;
	return false;
}

#endif
