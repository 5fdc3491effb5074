/* SPDX-License-Identifier: MIT */
/*
 * Monitors the CPU load and the kernel's drop counters during a live run. At the end of the run, it writes
 * the fidelity verdict, which states whether the emulation was accurate enough to trust. The verdict also
 * covers how long programs waited for a CPU, and whether the userspace shaper kept up.
 */
#ifndef GN_LIVE_FIDELITY_MONITOR_H
#define GN_LIVE_FIDELITY_MONITOR_H

#include <stdbool.h>

#include "live/fidelity/cpu_load.h"
#include "live/fidelity/threads.h"
#include "live/fidelity/verdict.h"
#include "live/net/network.h"
#include "live/process/processes.h"
#include "store/store.h"

/*
 * Measures how long the program of each node waits for a CPU, with all its threads and child processes.
 * The kernel keeps this time per thread and discards it when the thread exits, so the threads are sampled
 * throughout the run. The measurement runs on the kernel that schedules the programs, which may be the guest.
 */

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

struct gn_fidelity_monitor {
	gn_dur limited; /* total time that scheduled CPU limits throttled the nodes */
	bool in_guest;	/* the run is in the guest kernel, and the host measures the machine's CPU load */
	gn_dur sampling_time;	   /* how long gn_fidelity_begin() takes; the caller measures that */
	struct gn_cpu_load kernel; /* CPU load of the kernel that runs the nodes */
	struct gn_program_waits programs;
	struct gn_kernel_drops drops; /* counters at the start of the run */
	char shaper_rate[64];	      /* text that gives the packet rate that the shaper managed */
	char cpu_use[160];	      /* text that describes which processes used the CPUs */
	char waiting[128];	      /* text that names the node whose program waited longest */
};

/*
 * Start monitoring the CPU load and the kernel's packet drops at the start of the run. A second call starts
 * over. @w must be zeroed before the first call, and borrows @nodes. Set @in_guest for a run in the guest
 * kernel.
 */
void gn_fidelity_begin(struct gn_fidelity_monitor *w, const struct gn_nodes *nodes, bool in_guest);
void gn_fidelity_done(struct gn_fidelity_monitor *w);

/* Record that a scheduled CPU limit throttled @node for @time, which must not count against the run. */
void gn_fidelity_limited(struct gn_fidelity_monitor *w, uint32_t node, gn_dur time);

/* Sample the CPU load. Call it about ten times per second. */
void gn_fidelity_poll(struct gn_fidelity_monitor *w);

/* Store the measures of the userspace shaper, which borrow a text from @w, for a run that has lasted
 * @elapsed. They stay unknown with netem. */
void gn_measure_shaper(struct gn_fidelity_monitor *w, const struct gn_network *net, gn_dur elapsed,
		       struct gn_measures *measures);

/*
 * Store the run's CPU load and the kernel's packet drops in @ret. Call this function at the end of the
 * run, while the node processes are still alive. For a run in the guest kernel, @machine is the CPU load
 * that the host measured; otherwise it is NULL. @ret borrows strings from @w.
 */
void gn_fidelity_end(struct gn_fidelity_monitor *w, const struct gn_cpu_stats *machine,
		     struct gn_measures *ret);

/*
 * Compute the run's fidelity verdict (valid, suspect or invalid) from @measures, and store it in @ret.
 * Also write the measures to the database table `fidelity`, and the verdict and its reason to table
 * `meta`.
 */
void gn_fidelity_write(const struct gn_measures *measures, struct gn_store *store, struct gn_judgement *ret);

#endif
