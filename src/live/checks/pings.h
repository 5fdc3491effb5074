/* SPDX-License-Identifier: MIT */
/* Runs ping inside the nodes of a live network, and captures the packets on the links to find the path
 * that they took. */
#ifndef GN_LIVE_CHECKS_PINGS_H
#define GN_LIVE_CHECKS_PINGS_H

#include "live/checks/checks.h"
#include "live/checks/trail.h"
#include "util/ip.h"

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
};

/* Run the @n pings in @pings, and store the outcome of each one in its fields from .got_answer on. Return:
 * 0; -EINTR if canceled; or another negative errno if the pings could not be run. */
int gn_pings_run(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t n, struct gn_err *err);

/* In an agent, run those of the @n pings that start at its own nodes, and set only their .got_answer. The
 * pings have the numbers from @first on, and @n is at most GN_CONCURRENT_PINGS. Return: as gn_pings_run(). */
int gn_pings_send(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t first, uint32_t n,
		  struct gn_err *err);

#endif
