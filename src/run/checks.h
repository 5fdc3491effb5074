/* SPDX-License-Identifier: MIT */
/* Judging `checks:` at the end of a run, in the network as the schedule has left it. */
#ifndef GN_RUN_CHECKS_H
#define GN_RUN_CHECKS_H

#include "net/network.h"
#include "store/store.h"
#include "util/loop.h"

enum { GN_PINGS_AT_ONCE = 8 };

/* All borrowed. */
struct gn_checks_options {
	const struct gn_topology *topology;
	struct gn_network *network;
	const char *folder; /* the result's, absolute */
	const struct gn_patience *patience;
};

/* Fill the table `grade`, for all checks or for none. Return: 0; -EINTR: patience has ended; -Exxx. */
int gn_checks_judge(const struct gn_checks_options *o, struct gn_store *store, struct gn_err *err);

#endif
