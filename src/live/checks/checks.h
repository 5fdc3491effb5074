/* SPDX-License-Identifier: MIT */
/* Evaluates the assertions that a topology file lists under `checks:`, such as whether one node can ping
 * another. They are evaluated at the end of a live run, with any faults that are still in effect. */
#ifndef GN_LIVE_CHECKS_CHECKS_H
#define GN_LIVE_CHECKS_CHECKS_H

#include "live/channel/dispatcher.h"
#include "live/net/network.h"
#include "store/judgment.h"
#include "util/loop.h"

enum { GN_CONCURRENT_PINGS = 8 };

/* The inputs for evaluating the assertions (`checks:`) of a topology. All pointers are borrowed. */
struct gn_checks_options {
	const struct gn_topology *topology;
	struct gn_network *network;
	const char *dir; /* result directory, an absolute path */
	const struct gn_cancel_check *cancel;
	struct gn_dispatcher *dispatcher; /* of a distributed run, or NULL */
};

/*
 * Evaluate the topology's assertions (`checks:`) about the running network, and write the results to the
 * database table `grade`. Either all results are written or none. Return: 0; -EINTR if o->cancel canceled
 * the evaluation; or another negative errno.
 */
int gn_checks_evaluate(const struct gn_checks_options *o, struct gn_store *store, struct gn_err *err);

#endif
