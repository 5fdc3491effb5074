/* SPDX-License-Identifier: MIT */
/*
 * Translates a shape into a netem request, and checks the kernel's reply against it. Each shaped link
 * direction has a netem qdisc at the root of its sending interface.
 *
 * The kernel stores times in nanoseconds (64 bits; jitter at most 2.147 s), probabilities in units of
 * 2^-32, the rate in bytes per second and the limit in packets. Values are rounded to the nearest nonzero
 * unit, and the values read back must then match exactly. The kernel does not report distribution tables.
 *
 * `order: kept` is implemented as a rate too high to delay any packet: with any rate, netem sends no
 * packet before the one queued last. The child pfifo that tc-netem(8) recommends does not work, because
 * since Linux 3.3 it receives packets only after their delay, when they are already reordered.
 */
#pragma once

#include "live/netlink/netlink.h"
#include "topo/topology.h"

/* A netem rate, in bytes per second, so high that 64 KB take less than 1 ns. Setting any rate stops netem
 * from reordering packets, and this one does so without adding delay. */
#define GN_NETEM_ORDER_RATE UINT64_C(1000000000000000)

/* A probability and its correlation with the previous random draw, both scaled so that UINT32_MAX is 1. */
struct gn_netem_probability {
	uint32_t probability, correlation;
};

/* The shaping parameters of a link direction (struct gn_shape), converted to netem's units. */
struct gn_netem {
	int64_t latency, jitter; /* ns */
	uint32_t correlation;	 /* of the delay, in units of 2^-32 */
	const struct gn_distribution *distribution;
	struct gn_netem_probability loss, duplicate, corrupt, reorder;
	uint32_t gap; /* 0: no reordering */
	enum gn_loss_model loss_model;
	uint32_t loss_states[5]; /* in units of 2^-32, ordered as in struct gn_shape */
	uint64_t rate;		 /* bytes per second; 0: unlimited */
	int32_t packet_overhead, cell_overhead;
	uint32_t cell_size;
	struct gn_slot slot;
	uint32_t limit; /* packets */
	bool ecn;
	uint64_t seed; /* random seed; used by Linux 6.6 and later */
	bool seeded;   /* whether the kernel reported a seed */
};

/*
 * Convert the link settings @shape to netem's units; empty settings give a netem that does nothing.
 * netem's random seed is derived from the topology's @seed, the link @direction and the number of earlier
 * @changes. netem restarts its random generator at each change, so an unchanged seed would repeat the same
 * pattern of losses.
 */
void gn_netem_of(const struct gn_shape *shape, uint64_t seed, uint32_t direction, uint32_t changes,
		 struct gn_netem *ret);

/* Return whether the link settings @shape themselves require loading a delay distribution table into
 * netem. A table left from earlier settings is not considered. */
bool gn_netem_needs_table(const struct gn_shape *shape);

/*
 * How to install a netem qdisc. GN_NETEM_NEW requires that the interface has none. The other two modes
 * also accept an existing netem, which takes all new values and keeps its queued packets. Use
 * GN_NETEM_CHANGE if that netem never had a delay distribution table. Otherwise use GN_NETEM_REPLACE: the
 * kernel cannot remove a table, so this mode overwrites an unwanted one with a uniform table of 4096
 * steps.
 */
enum gn_netem_mode { GN_NETEM_NEW, GN_NETEM_CHANGE, GN_NETEM_REPLACE };

/* Queue a netlink request that installs or changes the root netem qdisc of the interface @index, with the
 * parameters @n. @what describes the request in error messages. */
int gn_netem_queue(struct gn_nl_batch *b, uint32_t index, const struct gn_netem *n, enum gn_netem_mode mode,
		   const char *what, struct gn_err *err);

/* If the qdisc dump message @m describes a root netem, store its interface index in *@ret_index and return
 * its attribute @type. Return NULL for any other qdisc, or if the attribute is missing. */
const struct nlattr *gn_netem_attribute(const struct nlmsghdr *m, uint16_t type, uint32_t *ret_index);

/* Parse a qdisc dump message into its interface index and netem parameters. Return whether the message
 * describes a root netem. */
bool gn_netem_parse(const struct nlmsghdr *m, uint32_t *ret_index, struct gn_netem *ret);

/* Compare two sets of netem parameters. Return: 0, or -EIO with the first difference in @err. */
int gn_netem_compare(const struct gn_netem *expected, const struct gn_netem *actual, struct gn_err *err);
