/* SPDX-License-Identifier: MIT */
/* Packet counters of the netem qdiscs in a running emulated network. */
#ifndef GN_LIVE_SHAPER_COUNTERS_H
#define GN_LIVE_SHAPER_COUNTERS_H

#include "live/netlink/namespace.h"
#include "live/shaper/shapes.h"

/* Packet counts of one netem qdisc, or of one queue of the userspace shaper, since its creation; or a sum of
 * such counts. */
struct gn_qdisc_counters {
	bool present;	       /* whether the queue exists */
	uint64_t sent;	       /* packets that left the qdisc */
	uint64_t dropped;      /* packets dropped by random loss or at a full queue */
	uint64_t queued;       /* packets in the queue now */
	uint64_t overlimits;   /* the kernel's generic counter; netem never increments it */
	uint64_t requeues;     /* packets that the interface did not accept */
	uint64_t pair_dropped; /* packets dropped before the queue by the loss of their pair of hosts */
};

/* Packet counts of a path between two hosts (see gn_pair_index()). A duplicated packet counts once. */
struct gn_path_counters {
	_Atomic uint64_t passed, lost;
};

/* Read the counters of all netem qdiscs into @queues, which has gn_shapes_queues() zeroed entries. */
int gn_counters_read(const struct gn_shapes *s, const struct gn_namespaces *netns,
		     struct gn_qdisc_counters *queues, struct gn_err *err);

#endif
