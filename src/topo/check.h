/* SPDX-License-Identifier: MIT */
/* One validated entry of `checks:` in a topology file: an assertion about the network or a service, such as
 * "h1 reaches h2", that is tested at the end of a run. The topology owns this data. */
#pragma once

#include "config/check_keys.h"
#include "topo/topology.h"
#include "util/ip.h"

/* A check fails only if the run proves a violation. A check that is not judged does not pass either. */
enum gn_check_outcome { GN_CHECK_PASSED, GN_CHECK_FAILED, GN_CHECK_UNJUDGED };

/* The values of the key `eventually`. */
enum gn_eventual { GN_EVENTUALLY_INFORMED, GN_EVENTUALLY_AGREED, GN_EVENTUALLY_SERVED, GN_EVENTUALLY_READY };
enum { GN_EVENTUALS = GN_EVENTUALLY_READY + 1 };

struct gn_check {
	const struct gn_check_kind *kind;
	const char *title, *hint; /* hint may be NULL */
	bool has_title;		  /* the file sets the title */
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
	/* A check that bounds a metric of the service uses only these fields. */
	const char *subject;	   /* name of the client or state; NULL for all */
	double bound;		   /* ns, a fraction or a count */
	uint32_t percentile;	   /* in millionths */
	enum gn_eventual eventual; /* for GN_CLAIM_EVENTUALLY */
};

/* Return whether the check is evaluated from the recorded results, after the run. */
static inline bool gn_check_uses_records(const struct gn_check *c)
{
	return !c->failure_reason &&
	       (c->kind->claim == GN_CLAIM_BOUND || c->kind->claim == GN_CLAIM_EVENTUALLY);
}

static inline bool gn_check_limits(const struct gn_check *c, enum gn_metric_id metric)
{
	return !c->failure_reason && c->kind->claim == GN_CLAIM_BOUND && c->kind->metric == metric;
}

/* Return whether the check is about the success or the latency of the clients' requests. */
static inline bool gn_check_concerns_requests(const struct gn_check *c)
{
	return gn_check_uses_records(c) &&
	       (c->kind->claim == GN_CLAIM_BOUND ? c->kind->needs == GN_WITH_CLIENT
						 : c->eventual == GN_EVENTUALLY_SERVED);
}

/* Return whether the check is about what the clients have written and read. */
static inline bool gn_check_concerns_data(const struct gn_check *c)
{
	return !c->failure_reason && c->kind->claim == GN_CLAIM_BOUND && c->kind->needs > GN_WITH_CLIENT &&
	       c->kind->needs != GN_WITH_STATE && c->kind->needs != GN_WITH_LEADER;
}

static inline bool gn_check_pings(const struct gn_check *c)
{
	return !c->failure_reason &&
	       (c->kind->claim == GN_CLAIM_REACHES || c->kind->claim == GN_CLAIM_DOES_NOT_REACH);
}

static inline bool gn_any_check_pings(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		if (gn_check_pings(&t->checks[i]))
			return true;
	return false;
}

/* Return whether the topology has what the property concerns: events; a membership protocol or states; or
 * clients. */
bool gn_eventual_applies(const struct gn_topology *t, enum gn_eventual e);

/* Return whether the topology has a check of the property @e. */
bool gn_checks_eventually(const struct gn_topology *t, enum gn_eventual e);

/* Return the one model that @what asks for, or NULL. */
const struct gn_consistency_model *gn_prerequisite_model(enum gn_prerequisite what);

/* Return whether the topology has @what. A client or state must be called @name, unless that is NULL. */
bool gn_topology_has(const struct gn_topology *t, enum gn_prerequisite what, const char *name);
