/* SPDX-License-Identifier: MIT */
/* One validated entry of `checks:` in a topology file: an assertion about the network, such as "h1 reaches
 * h2", that is tested at the end of a run. The topology owns this data. */
#ifndef GN_TOPO_CHECK_H
#define GN_TOPO_CHECK_H

#include "topo/topology.h"
#include "util/ip.h"

struct gn_check {
	enum gn_claim claim;
	const char *title, *hint; /* hint may be NULL */
	double points;
	/* If not NULL, the reason why the check always fails, such as a missing node. The fields below are
	 * then unused. */
	const char *failure_reason;
	uint32_t node, other; /* hosts or routers; GN_CLAIM_HAS_ADDRESS does not use other */
	/* Address or network to test. Family 0 means any private address for has_address, and any address
	 * for a ping. */
	struct gn_ip network;
	const uint32_t *path; /* expected intermediate nodes; NULL accepts any path */
	uint32_t n_path;
	gn_dur timeout;
	/* A check that bounds a figure of the service uses only these fields. */
	const char *subject; /* name of the client or state; NULL for all */
	double bound;	     /* ns, a fraction or a count */
	uint32_t percentile; /* in millionths */
};

/* Return whether the check is evaluated from the recorded requests and states, after the run. */
static inline bool gn_check_is_bound(const struct gn_check *c)
{
	return !c->failure_reason && c->claim >= GN_CLAIM_MAX_OUTAGE;
}

static inline bool gn_check_pings(const struct gn_check *c)
{
	return !c->failure_reason && c->claim <= GN_CLAIM_DOES_NOT_REACH;
}

static inline bool gn_any_check_pings(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		if (gn_check_pings(&t->checks[i]))
			return true;
	return false;
}

#endif
