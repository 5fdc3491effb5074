/* SPDX-License-Identifier: MIT */
/* What the network of a finished run was like at any moment: the topology, read again, and all that the
 * schedule, or a person, did to links and nodes. */
#ifndef GN_VIEW_HISTORY_H
#define GN_VIEW_HISTORY_H

#include <sqlite3.h>

#include "topo/in_force.h"
#include "topo/ways.h"

/* A fault that lasted from @begin until @end, ns since the run's start. */
struct gn_past_fault {
	gn_time begin, end; /* GN_NEVER: it had no end */
	enum gn_fault_kind kind;
	uint32_t target, number;
	const uint8_t *part; /* of a partition, by node id */
};

struct gn_history {
	struct gn_topology *topology; /* NULL: it could not be read again, and nothing is known */
	struct gn_ways ways;
	struct gn_delay_change { /* a direction has another delay from then on; in the order of time */
		gn_time at;
		gn_dur delay;
		uint32_t direction;
	} * changes;
	size_t n_changes, cap_changes;
	struct gn_past_fault *faults; /* but those that only give links other values; by their beginning */
	size_t n_faults, cap_faults;
	struct gn_actions *hands; /* by hand; what faults point to is in them */
	size_t n_hands, cap_hands;
};

/**
 * gn_history_load() - @folder: of the result.
 * @ret: zeros; gn_history_done() releases it, also after a failure.
 *
 * Return: 0; -EINVAL: the topology is gone, or names what is gone; -ENOMEM.
 */
int gn_history_load(const char *folder, sqlite3 *db, struct gn_history *ret, struct gn_err *err);
void gn_history_done(struct gn_history *h);

/* The way of a datagram, from one node to another. */
struct gn_past_way {
	uint32_t directions[256]; /* 2 * link + which */
	uint32_t n;		  /* none: of an ideal network, or it is not known */
	gn_dur delay;		  /* all that its links were configured to delay */
	/* The direction that has the largest part of that; GN_NONE: of an ideal network, or none has any. */
	uint32_t slowest;
	gn_dur slowest_delay;
};

/* For a datagram that left node @from for node @to at @sent, ns since the run's start. */
void gn_history_way(struct gn_history *h, uint32_t from, uint32_t to, gn_time sent, struct gn_past_way *ret);

/* What kept two nodes from each other, or one of them from working, for the longest part of that time.
 * *ret_for: how much of it. NULL: nothing did. */
const struct gn_past_fault *gn_history_hindrance(const struct gn_history *h, uint32_t from, uint32_t to,
						 const struct gn_past_way *way, gn_time begin, gn_time end,
						 gn_dur *ret_for);

/* The network of the run in @folder alone. @ret: the caller's, for gn_topology_free(). Return: 0 or -Exxx. */
int gn_history_topology(const char *folder, struct gn_topology **ret, struct gn_err *err);

#endif
