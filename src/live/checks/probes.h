/* SPDX-License-Identifier: MIT */
/* Probes the network for the checks: sends pings from the nodes, and reads their addresses. That needs a
 * node's own machine, so the coordinator of a distributed run asks its agents. */
#pragma once

#include "live/channel/dispatcher.h"
#include "live/checks/addresses.h"
#include "live/checks/trail.h"
#include "util/loop.h"

struct gn_active_faults;

enum { GN_CONCURRENT_PINGS = 8 };

/* The inputs for evaluating the assertions (`checks:`) of a topology. All pointers are borrowed. */
struct gn_checks_options {
	const struct gn_topology *topology;
	struct gn_network *network;
	const char *dir; /* result directory, an absolute path */
	const struct gn_cancel_check *cancel;
	struct gn_dispatcher *dispatcher;      /* of a distributed run, or NULL */
	const struct gn_active_faults *faults; /* NULL in an agent */
};

/* Like gn_held_addresses_read(), for a node on any machine. */
int gn_probes_read_addresses(const struct gn_checks_options *o, uint32_t node, struct gn_held_addresses *ret,
			     struct gn_err *err);

/* Run the @n pings in @pings, and store the outcome of each one in its fields from .got_answer on. Return:
 * 0; -EINTR if canceled; or another negative errno if the pings could not be run. */
int gn_probes_ping(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t n, struct gn_err *err);

/* The payload of GN_MESSAGE_CHECK to an agent. */
struct gn_check_request {
	uint32_t node; /* whose addresses to read, or GN_NONE */
	uint32_t first, n;
	struct gn_ping pings[GN_CONCURRENT_PINGS];
};

/* In an agent, execute @request and send the answer. This takes time, so it must not be called from a
 * handler.
 */
int gn_check_request_answer(const struct gn_checks_options *o, struct gn_check_request *request,
			    struct gn_err *err);
