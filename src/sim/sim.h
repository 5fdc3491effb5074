/* SPDX-License-Identifier: MIT */
/*
 * The simulator: runs the same topology and the same protocol code as a live run, in simulated time.
 *
 * Timers, datagrams and faults are processed in order of time, and at equal times in the order in which
 * they were scheduled. The same topology and seed give identical results on any machine and with any
 * compiler, because no decision depends on floating point.
 */
#pragma once

#include "judge/judge.h"
#include "store/membership/beliefs.h"
#include "store/messages.h"
#include "topo/topology.h"

struct gn_sim_progress {
	gn_time now; /* simulated time since the start of the run, ns */
	/* newest event that is still spreading; numbers of all, published and fully spread events */
	uint32_t event, n_events, published, complete;
	uint32_t informed, members;
	double steps_per_second; /* per second of wall-clock time */
	double left_seconds;	 /* estimated remaining wall-clock time; negative: unknown */
};

/* One sample of how far an event has spread: @informed members knew the event @t ns after its publication. */
struct gn_sim_point {
	gn_time t;
	uint32_t informed;
};

/*
 * The coverage curve of one event: the number of members that know the event, as a function of time.
 *
 * With `clock: rounds`, the curve has a point for every time at which a member learned the event.
 * Otherwise it is downsampled to the first and last 256 arrivals and about 1000 evenly spaced ones. It
 * also keeps the arrivals at and just before 50, 90, 99 and 100 % of the members (rounded up), so those
 * quantiles are exact.
 */
struct gn_sim_curve {
	uint32_t event;
	gn_time published;
	struct gn_sim_point *points; /* ascending; the first point is {0, 1}, the origin */
	size_t n, cap;
	gn_dur round; /* length of a round with `clock: rounds`, otherwise 0 */
	/* members that knew the event at the end, among those included in the statistics */
	uint32_t informed;
};

struct gn_sim_result {
	struct gn_sim_curve *curves; /* per event; a curve has no points if its event was never published */
	uint32_t n_curves;
	/* number of members that are included in the statistics (the topology's n_counted) */
	uint32_t counted;
	uint64_t datagrams, bytes;	      /* sent by all members */
	uint64_t lost, queue_drops;	      /* random loss, and drops at full queues */
	uint64_t corrupted;		      /* packets rejected because of a flipped bit */
	uint64_t partition_drops, down_drops; /* dropped by a partition, and by links that were down */
	uint64_t mtu_drops;		      /* packets dropped because they exceeded an MTU */
	uint64_t calls;			      /* gossip exchanges started */
	/* The largest number of unsolicited datagrams (not replies) that one member sent, and that one
	 * member received, within one round or period. */
	uint32_t largest_fan_out, largest_in_degree;
	struct gn_message_totals messages; /* of the streams */
	/* the members' views of which other members are alive; NULL without a membership protocol */
	struct gn_beliefs *beliefs;
	/* inputs passed to the protocol, not counting datagrams that were skipped as having no effect */
	uint64_t steps;
	gn_time ended; /* simulated time */
	enum gn_sim_ending { GN_SIM_DURATION, GN_SIM_INFORMED, GN_SIM_STOPPED } ending;
	uint64_t wall_ns; /* wall-clock time of the simulation itself */
	struct gn_simulated_evidence evidence;
};

struct gn_sim_options {
	const struct gn_topology *topology;
	struct gn_store *store; /* receives the rows; may be NULL */
	int capture_fd;		/* file descriptor for the packet capture; 0: no capture */
	unsigned threads;	/* maximum number of threads (0 means 1); does not affect the result */
	void *context;
	/* Optional progress callback, called about five times a second. A nonzero return stops the run
	 * with GN_SIM_STOPPED. */
	int (*on_progress)(void *context, const struct gn_sim_progress *p);
};

/* Return the number of CPUs that this process may use. */
unsigned gn_sim_cpu_count(void);

/**
 * gn_sim_run() - simulate a topology.
 * @ret: zeroed by the caller, and released with gn_sim_result_done() even after a failure.
 *
 * Return: 0; -EPROTO if the protocol violated its contract (the message names the protocol, node, time and
 * violation); -ENOMEM; or an error from the database.
 */
int gn_sim_run(const struct gn_sim_options *o, struct gn_sim_result *ret, struct gn_err *err);
void gn_sim_result_done(struct gn_sim_result *r);

/*
 * Return the time, in ns after the event's publication, at which the curve @c reaches @informed members,
 * or a negative value if it never does. @informed may be fractional: the time is interpolated linearly
 * between the points of the curve. With `clock: rounds`, the interpolation spans at most one round.
 */
double gn_sim_crossing(const struct gn_sim_curve *c, double informed);
