/* SPDX-License-Identifier: MIT */
/*
 * Reads the netem qdiscs back from the kernel, both to compare their parameters with the requested ones and
 * to get their packet counters.
 */
#pragma once

#include "live/netlink/namespace.h"
#include "live/shaper/shapes.h"

struct gn_found_netem {
	bool present;
	struct gn_netem netem;
};

struct gn_readback {
	const struct gn_shapes *shapes; /* the expected shaping; borrowed */
	struct gn_found_netem *found;
};

/* Prepare to read the netem qdiscs back from the kernel and compare them with the expected link settings
 * @s, which are borrowed. */
void gn_readback_init(struct gn_readback *r, const struct gn_shapes *s);
void gn_readback_done(struct gn_readback *r);

/* Read the netem qdiscs of the network namespace @netns into @r. The calling thread enters that namespace
 * and stays there. */
int gn_readback_read(struct gn_readback *r, int netns, struct gn_err *err);

/* Compare the netem parameters that the kernel reported for @queue with the expected ones.
 * Return: 0, or -EIO if they differ. */
int gn_readback_check(const struct gn_readback *r, uint32_t queue, struct gn_err *err);

/* Read the netem qdiscs of all namespaces from the kernel, and compare them with the expected link
 * settings @s. Return: 0; -EIO if they differ; or another negative errno. */
int gn_readback_verify(const struct gn_shapes *s, const struct gn_namespaces *netns, struct gn_err *err);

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

static inline void gn_qdisc_counters_add(struct gn_qdisc_counters *sum, const struct gn_qdisc_counters *c)
{
	sum->present |= c->present;
	sum->sent += c->sent;
	sum->dropped += c->dropped;
	sum->queued += c->queued;
	sum->overlimits += c->overlimits;
	sum->requeues += c->requeues;
	sum->pair_dropped += c->pair_dropped;
}

/* Packet counts of a path between two hosts (see gn_pair_index()). A duplicated packet counts once. */
struct gn_path_counters {
	_Atomic uint64_t passed, lost;
};

/* Read the counters of all netem qdiscs into @queues, which has gn_shapes_queues() zeroed entries. */
int gn_counters_read(const struct gn_shapes *s, const struct gn_namespaces *netns,
		     struct gn_qdisc_counters *queues, struct gn_err *err);

/* Like gn_counters_read(), for the network namespace @netns. The calling thread stays in that namespace. */
int gn_counters_read_in(const struct gn_topology *t, int netns, struct gn_qdisc_counters *queues,
			struct gn_err *err);
