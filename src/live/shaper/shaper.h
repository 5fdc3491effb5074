/* SPDX-License-Identifier: MIT */
/*
 * The shaper of a network, which delays, drops, cuts and captures the packets on its links. There are two
 * implementations: netem and eBPF in the kernel (netem_shaper.h), and a process that runs the simulator's
 * link model (user/user_shaper.h). live/net/network.h describes what each operation means.
 *
 * netem is the first choice, and defines what a link key means. The process takes its place without root, on
 * a kernel without netem, and for keys that netem lacks. That leaves one model to keep faithful to netem.
 */
#pragma once

#include "live/shaper/readback.h"
#include "live/shaper/tap.h"
#include "topo/schedule/active_faults.h"
#include "util/loop.h"

struct gn_tunnel_counters;

/* How well the userspace shaper has kept up with the traffic since the start of the run. */
struct gn_shaper_load {
	uint64_t packets; /* packets that the shaper passed on to the kernel */
	uint64_t missed;  /* packets that were lost because the shaper could not read or store them */
	gn_dur lateness_p99, lateness_max; /* how long after their departure time those packets left */
	gn_dur saturated;		   /* time during which the busiest thread hardly ever slept */
	uint64_t peak_rate;		   /* highest number of packets read per second */
};

/* How many packets the faults have met so far. */
struct gn_fault_hits {
	uint64_t partition, down; /* dropped by partitions and cuts, and by links that were down */
	uint64_t met[GN_RULE_COUNTERS],
		lost[GN_RULE_COUNTERS]; /* by the rules for ports and pairs of hosts */
};

/* The part that both implementations begin with. */
struct gn_shaper {
	const struct gn_shaper_ops *ops;
	const struct gn_topology *t;	   /* borrowed, like @netns */
	const struct gn_namespaces *netns; /* filled while the network is built */
	struct gn_shapes shapes;
	struct gn_path_counters *paths; /* by gn_pair_index(); NULL without a hidden switch */
};

struct gn_shaper_ops {
	/* Apply the entries of s->shapes for @n link directions, and the shared rates that they affect. */
	int (*change)(struct gn_shaper *s, const uint32_t *directions, uint32_t n, struct gn_err *err);
	int (*down)(struct gn_shaper *s, const uint32_t *links, uint32_t n, bool down, struct gn_err *err);
	int (*partition)(struct gn_shaper *s, const struct gn_reachability *reach, struct gn_err *err);
	int (*capture)(struct gn_shaper *s, const struct gn_tap_options *o, struct gn_tap **ret,
		       struct gn_err *err);
	int (*verify)(struct gn_shaper *s, struct gn_err *err);
	/* Read the counters of all queues into @queues, which has gn_shapes_queues() zeroed entries. */
	int (*counters)(struct gn_shaper *s, struct gn_qdisc_counters *queues, struct gn_err *err);
	int (*fault_hits)(struct gn_shaper *s, struct gn_fault_hits *ret, struct gn_err *err);
	void (*free)(struct gn_shaper *s);

	/* Like @counters, but only @n link directions must be read. NULL if that would not be faster. */
	int (*some_counters)(struct gn_shaper *s, const uint32_t *directions, uint32_t n,
			     struct gn_qdisc_counters *queues, struct gn_err *err);

	/* The remaining operations are NULL for netem, which leaves these jobs to the kernel. */
	int (*watch)(struct gn_shaper *s, struct gn_event_loop *loop, struct gn_err *err);
	int (*begin)(struct gn_shaper *s, gn_time start, struct gn_err *err);
	int (*check)(struct gn_shaper *s, struct gn_err *err);
	int (*load)(struct gn_shaper *s, struct gn_shaper_load *ret, struct gn_err *err);
	void (*expose_switches)(struct gn_shaper *s);
	int (*change_paths)(struct gn_shaper *s, const uint32_t *pairs, uint32_t n,
			    const struct gn_shape *shapes, struct gn_err *err);
	int (*pair_rules)(struct gn_shaper *s, const struct gn_pair_rules *rules, struct gn_err *err);
	/* Pass a change of the carrier at one end of @link on to the other end. */
	void (*pass_carrier)(struct gn_shaper *s, uint32_t link);
	/* Read the counters of an agent's tunnels into @ret, which has an entry for each machine. */
	int (*tunnel_counters)(struct gn_shaper *s, struct gn_tunnel_counters *ret, struct gn_err *err);
};
