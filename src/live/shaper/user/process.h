/* SPDX-License-Identifier: MIT */
/*
 * The process of the userspace shaper, and the requests that it takes from the main process.
 *
 * A request is a struct gn_shaper_request on a stream socket, followed by @size bytes. The reply is an int: 0
 * or a negative errno. All frames that were sent before a request are handled before the request is.
 */
#pragma once

#include "live/shaper/shaper.h"
#include "live/shaper/user/links.h"

enum gn_shaper_verb {
	GN_SHAPER_SELECT,     /* read the diversions again */
	GN_SHAPER_TABLE,      /* @value: the address of a distribution or trace in the main process; data: its
				 values */
	GN_SHAPER_SHAPE,      /* data: struct gn_queue_change[], whose tables have been sent before */
	GN_SHAPER_PATHS,      /* data: struct gn_path_change[], likewise */
	GN_SHAPER_DOWN,	      /* @value: 1 for down, 0 for up; data: the links, as uint32_t[] */
	GN_SHAPER_PARTITION,  /* @value: the number of classes, or 0 to block nothing; data: the arrays of a
				 struct gn_reachability */
	GN_SHAPER_PAIR_RULES, /* data: struct gn_pair_rule[], whose tables have been sent before */
	GN_SHAPER_TAP,	  /* @value: ID << 32 | snapshot length; data: bool[] by link; with the ring's fd */
	GN_SHAPER_UNTAP,  /* @value: ID */
	GN_SHAPER_BEGIN,  /* @value: the start of the run */
	GN_SHAPER_REPORT, /* fill the struct gn_shaper_report */
};

struct gn_shaper_request {
	enum gn_shaper_verb verb;
	uint32_t size;
	uint64_t value;
};

struct gn_queue_change {
	uint32_t queue, changes; /* as for gn_links_shape() */
	struct gn_shape shape;
};

/* Memory in which the shaper answers. */
struct gn_shaper_report {
	struct gn_err error; /* why the shaper could not start */
	struct gn_shaper_load load;
	struct gn_fault_hits hits;
	struct gn_tunnel_counters tunnels[GN_MACHINES_MAX];
	struct gn_qdisc_counters queues[]; /* see gn_shapes_queues() */
};

struct gn_shaper_process {
	const struct gn_shapes *shapes; /* the initial shaping */
	const struct gn_diversions *diversions;
	struct gn_shaper_report *report;
	struct gn_path_counters *paths;
	int netns;  /* the wire namespace */
	int socket; /* the first reply tells whether the shaper has started */
	pid_t parent;
	const struct gn_tunnels *tunnels; /* NULL in a local run */
	bool has_exact_timers;
};

/* Run the shaper in a new child process, without privileges, until its socket closes. */
_Noreturn void gn_shaper_process_run(const struct gn_shaper_process *p);
