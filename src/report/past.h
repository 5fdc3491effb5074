/* SPDX-License-Identifier: MIT */
/*
 * Reconstructs the state of a finished run's network at any time, by reloading its topology file and
 * replaying the scheduled and interactive actions on its links and nodes. run.db records who informed
 * whom, but not the delays and faults on the path. The replay also works for results of earlier versions,
 * and loads no plugin.
 */
#pragma once

#include <sqlite3.h>

#include "topo/paths.h"
#include "topo/schedule/active_faults.h"
#include "util/arena.h"

/* A fault that was in effect from @begin to @end, in ns since the start of the run. */
struct gn_past_fault {
	gn_time begin, end; /* @end is GN_NEVER if the fault never ended */
	enum gn_fault_kind kind;
	uint32_t target, number;
	const struct gn_sides *sides;	 /* for a partition or cut */
	const struct gn_pair_rule *rule; /* for settings between hosts that have no link */
};

struct gn_past {
	struct gn_topology *topology; /* NULL if the topology file could not be reloaded */
	struct gn_paths ways;
	struct gn_delay_change { /* a change of a link direction's delay; sorted by time */
		gn_time at;
		gn_dur delay;
		uint32_t direction;
	} * changes;
	size_t n_changes, cap_changes;
	struct gn_past_fault *faults; /* sorted by start time; excludes changes of links' settings */
	size_t n_faults, cap_faults;
	struct gn_actions *interactive; /* actions given interactively or planned for chosen nodes; @faults
					   points into them */
	size_t n_interactive, cap_interactive;
	struct gn_arena choices; /* the nodes that selectors chose */
};

/**
 * gn_past_load() - reconstruct when faults were in effect and when link delays changed during a
 * finished run.
 * @directory: the run's result directory; @db is its open database.
 * @ret: must be zeroed. Release it with gn_past_done(), even after a failure.
 *
 * Return: 0, -EINVAL if the topology file or a file that it refers to is missing, or -ENOMEM.
 */
int gn_past_load(const char *directory, sqlite3 *db, struct gn_past *ret, struct gn_err *err);
void gn_past_done(struct gn_past *h);

/* The path of a datagram from one node to another. */
struct gn_past_path {
	uint32_t directions[256]; /* link directions: 2 * link index + (0 or 1) */
	uint32_t n;		  /* 0 if the path is unknown or the network is ideal (has no links) */
	gn_dur delay;		  /* sum of the configured delays on the path */
	/* The link direction with the largest delay; GN_NONE if the network is ideal or no link has a
	 * delay. */
	uint32_t slowest;
	gn_dur slowest_delay;
};

/* Find the path of a datagram that node @from sent to node @to at the time @sent, in ns since the start of
 * the run. */
void gn_past_find_path(struct gn_past *h, uint32_t from, uint32_t to, gn_time sent, struct gn_past_path *ret);

/*
 * Find the injected fault that blocked communication between the nodes @from and @to for the longest time
 * between @begin and @end, by separating the nodes or stopping one of them. @path is the route between the
 * nodes. Store that time in *@ret_duration and return the fault, or return NULL if there was none.
 */
const struct gn_past_fault *gn_past_longest_fault(const struct gn_past *h, uint32_t from, uint32_t to,
						  const struct gn_past_path *path, gn_time begin, gn_time end,
						  gn_dur *ret_duration);

/* Load the topology of the finished run stored in @directory, without its gossip protocol settings. For
 * @live, see struct gn_load_options. Free *@ret with gn_topology_free(). Return: 0 or -Exxx. */
int gn_past_topology(const char *directory, bool live, struct gn_topology **ret, struct gn_err *err);
