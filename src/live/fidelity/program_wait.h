/* SPDX-License-Identifier: MIT */
/*
 * Measures how long the program of each node waits for a CPU, with all its threads and child processes. The
 * kernel keeps this time per thread and discards it when the thread exits, so the threads are sampled
 * throughout the run. The measurement runs on the kernel that schedules the programs, which may be the guest.
 */
#pragma once

#include "live/fidelity/threads.h"
#include "live/process/processes.h"

struct gn_program_wait {
	uint32_t node;
	bool is_excluded;
	pid_t supervisor;	   /* at the last sample; 0 if the node was down */
	gn_time sampled;	   /* time of the last sample */
	gn_dur total;		   /* waiting time up to the last sample */
	struct gn_thread *threads; /* the last sample, sorted by thread ID */
	size_t n_threads;
};

struct gn_program_waits {
	const struct gn_nodes *nodes; /* borrowed */
	struct gn_program_wait *of;   /* one for each node that has a program */
	uint32_t n, next;	      /* @next is sampled next */
	gn_time not_before;	      /* limits the CPU time that sampling takes */
	bool is_known;		      /* the kernel has reported a waiting time */
	bool node_went_down;	      /* a node with a program was killed or has left */
};

/* Start or restart the measurement. */
void gn_program_waits_begin(struct gn_program_waits *w, const struct gn_nodes *nodes);

/* Sample the programs that are due. Over time, the calls take at most 1 % of one CPU. Set @in_guest in the
 * guest kernel. */
void gn_program_waits_poll(struct gn_program_waits *w, bool in_guest);

/* Take a last sample. Return: the program that waited longest, or NULL if that is unknown. */
const struct gn_program_wait *gn_program_waits_end(struct gn_program_waits *w);

void gn_program_waits_done(struct gn_program_waits *w);
