/* SPDX-License-Identifier: MIT */
/* Pings in a running network, as commands of their nodes, and what really became of their packets. */
#ifndef GN_RUN_PINGS_H
#define GN_RUN_PINGS_H

#include "run/checks.h"
#include "run/trail.h"
#include "util/ip.h"

struct gn_ping {
	uint32_t check; /* the caller's */
	uint32_t from, to;
	struct gn_ip ip;
	gn_dur timeout;

	bool got_answer; /* from anybody */
	bool answered;	 /* @to has sent one */
	bool obscure;	 /* there was a storm, or more packets than could be looked at */
	uint32_t end, way[GN_TRAIL_WAY_MAX], n_way; /* see trail.h */
};

/* Fill in their second part. Return: 0; -EINTR; -Exxx: they could not be tried. */
int gn_pings_try(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t n, struct gn_err *err);

#endif
