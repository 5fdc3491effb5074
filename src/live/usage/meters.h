/* SPDX-License-Identifier: MIT */
/* Turns the kernel's counters, which vanish with a process or an interface, into totals that only grow. */
#ifndef GN_LIVE_USAGE_METERS_H
#define GN_LIVE_USAGE_METERS_H

#include "live/fidelity/threads.h"
#include "live/net/far_ends.h"

/* The resources of a gossip process, or of the successive runs of a program. */
struct gn_process_meter {
	pid_t pid;
	struct gn_proc_files files;
	gn_dur cpu;	 /* total so far */
	gn_dur current;	 /* the part of @cpu that the kernel still attributes to @pid */
	uint64_t memory; /* resident bytes */
};

/* Update @m from the process @pid, which is 0 while the node is down. For @reaped_cpu, see
 * gn_process_usage(). */
void gn_process_meter_read(struct gn_process_meter *m, pid_t pid, const _Atomic uint64_t *reaped_cpu);

struct gn_byte_counts {
	uint64_t sent, received;
};

/* Update @counts, indexed by the link direction in which a node sends, from the far ends in one namespace.
 * @socket is an rtnetlink socket in ends->netns[@netns]. */
int gn_byte_counts_read(struct gn_byte_counts *counts, const struct gn_far_ends *ends, uint32_t netns,
			int socket, struct gn_err *err);

#endif
