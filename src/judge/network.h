/* SPDX-License-Identifier: MIT */
/* The evidence for the checks of the network, from the probes that live/checks makes at the end of a run. */
#pragma once

#include "judge/judgment.h"
#include "topo/addresses.h"
#include "topo/schedule/components.h"

enum { GN_TRAIL_PATH_MAX = 255 };

struct gn_held_addresses {
	struct gn_held_address {
		struct gn_ip ip;
		struct gn_attachment at;
	} * all; /* the caller frees it, even after a failure */
	size_t n, cap;
};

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

struct gn_probed_network {
	const struct gn_topology *t;
	const struct gn_active_faults *faults;
	struct gn_components *reach;	/* NULL without pings */
	struct gn_held_addresses *held; /* indexed by node; filled only for nodes that checks name */
	struct gn_ping *pings;
	size_t n_pings, cap_pings;
};

/* Append the pings that a check needs, once @net has the addresses of its nodes. */
void gn_choose_pings(struct gn_probed_network *net, uint32_t check);

void gn_examine_pings(const struct gn_probed_network *net, const struct gn_check *c, struct gn_evidence *e);
void gn_examine_addresses(const struct gn_probed_network *net, const struct gn_check *c,
			  struct gn_evidence *e);

/* Return the provisional judgment of @c. gn_judge_check() applies the gaps once all of them are known. */
struct gn_judgment gn_judge_probes(const struct gn_probed_network *net, const struct gn_check *c);
