/* SPDX-License-Identifier: MIT */
/* The schema and the decoded form of an entry of `checks:` in a topology file. A check is an assertion about
 * the network or a service, such as "h1 reaches h2", that is tested at the end of a run. */
#pragma once

#include "config/consistency.h"
#include "config/keys.h"
#include "config/metric_id.h"

/* How a check is evaluated. */
enum gn_claim {
	GN_CLAIM_REACHES,
	GN_CLAIM_DOES_NOT_REACH,
	GN_CLAIM_HAS_ADDRESS,
	GN_CLAIM_SAME_NETWORK,
	GN_CLAIM_SAME_VLAN,
	GN_CLAIM_DIFFERENT_VLAN,
	GN_CLAIM_BOUND, /* on a metric of the service */
	GN_CLAIM_EVENTUALLY,
};

/* What a topology must have for a check or a metric to apply. */
enum gn_prerequisite {
	GN_WITH_EVENTS,
	GN_WITH_MEMBERSHIP, /* the members run a membership protocol */
	GN_WITH_CLIENT,
	GN_WITH_VERIFY,	  /* a client that reads its writes back, or whose model accumulates them */
	GN_WITH_MODEL,	  /* a client with registers or a set */
	GN_WITH_REPLICAS, /* a history whose final reads go to several replicas */
	GN_WITH_STATE,
	GN_WITH_LEADER, /* a state that may be a role with a single leader */
#define GN_WITH(id, ...) GN_WITH_##id,
	GN_MODELS(GN_WITH) /* a client with that model; GN_WITH_REGISTER is the first */
};

/* What an assertion key, such as `reaches` or `max_outage`, means. */
struct gn_check_kind {
	enum gn_claim claim;
	const char *keys;    /* the other keys that the check accepts, separated by spaces */
	const char *phrase;  /* for the default title; NULL for a bound of 0 that is written as `true` */
	const char *finding; /* the name of a hunt's finding */
	/* For GN_CLAIM_BOUND: */
	enum gn_metric_id metric;
	enum gn_prerequisite needs;
	const char *if_zero; /* the default title if the bound is 0, or NULL */
};

/* What `max_anomalies` means with each choice of the key `kind`. */
extern const struct gn_check_kind gn_anomaly_checks[GN_N_GUARANTEES];

enum { GN_CHECK_KINDS_MAX = 24 };

struct gn_raw_check {
	struct gn_raw raw;
	struct gn_field claim[GN_CHECK_KINDS_MAX], eventually;
	struct gn_field node, client, state, kind, percentile, path, address, timeout, points, hint, title;
};

/* The YAML keys that an entry of `checks:` in a topology file accepts. The assertion keys have .check. */
extern const struct gn_schema gn_check_schema;
