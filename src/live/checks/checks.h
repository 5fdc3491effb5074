/* SPDX-License-Identifier: MIT */
/* Evaluates the assertions that a topology file lists under `checks:`, such as whether one node can ping
 * another. They are evaluated at the end of a live run, with any faults that are still in effect. */
#ifndef GN_LIVE_CHECKS_CHECKS_H
#define GN_LIVE_CHECKS_CHECKS_H

#include "live/channel/dispatcher.h"
#include "live/net/network.h"
#include "live/shaper/tap.h"
#include "store/judgment.h"
#include "topo/check.h"
#include "topo/addresses.h"
#include "util/ip.h"
#include "util/loop.h"

struct gn_active_faults;

enum { GN_CONCURRENT_PINGS = 8, GN_TRAIL_PATH_MAX = 255 };

/* The inputs for evaluating the assertions (`checks:`) of a topology. All pointers are borrowed. */
struct gn_checks_options {
	const struct gn_topology *topology;
	struct gn_network *network;
	const char *dir; /* result directory, an absolute path */
	const struct gn_cancel_check *cancel;
	struct gn_dispatcher *dispatcher;      /* of a distributed run, or NULL */
	const struct gn_active_faults *faults; /* NULL in an agent */
};

/*
 * Evaluate the topology's assertions (`checks:`) about the running network, and write the results to the
 * database table `grade`. Either all results are written or none. Return: 0; -EINTR if o->cancel canceled
 * the evaluation; or another negative errno.
 */
int gn_checks_evaluate(const struct gn_checks_options *o, struct gn_store *store, struct gn_err *err);

/* One ping of a check, and the path that its packets took. */
struct gn_ping {
	uint32_t check; /* index of the `checks:` entry that needs this ping; for the caller's use */
	uint32_t from, to;
	struct gn_ip ip;
	gn_dur timeout;

	bool got_answer;   /* ping received a reply from any node */
	bool answered;	   /* node @to sent a reply */
	bool inconclusive; /* a broadcast storm occurred, or the packet capture missed packets */
	/* @end is the last node that the echo request reached; @hops lists the @n_hops intermediate nodes. */
	uint32_t end, hops[GN_TRAIL_PATH_MAX], n_hops;
	/* The packets that entered a link; those that did not leave it; and those that a node did not pass
	 * on. */
	uint32_t n_sent, n_missing, n_absorbed;
};

/* The parts of the checks that need a node's own machine. In a distributed run, the coordinator has the
 * agents execute them. */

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

#endif
