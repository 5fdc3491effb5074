/* SPDX-License-Identifier: MIT */
/* The parts of the checks that need a node's own machine. In a distributed run, the coordinator has the
 * agents execute them. */
#ifndef GN_LIVE_CHECKS_REMOTE_H
#define GN_LIVE_CHECKS_REMOTE_H

#include "live/checks/addresses.h"
#include "live/checks/pings.h"

/* Like gn_held_addresses_read(). */
int gn_remote_addresses_read(const struct gn_checks_options *o, uint32_t node, struct gn_held_addresses *ret,
			     struct gn_err *err);

/* Have the agents call gn_pings_send(), and call @while_waiting until all of them have finished. When this
 * function returns, the packets of the pings have reached the coordinator's taps. */
int gn_remote_pings_send(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t first, uint32_t n,
			 const struct gn_cancel_check *while_waiting, struct gn_err *err);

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
