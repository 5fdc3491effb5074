/* SPDX-License-Identifier: MIT */
/*
 * Monitors the CPU load and the kernel's drop counters during a live run. At the end of the run, it writes
 * the fidelity verdict, which states whether the emulation was accurate enough to trust. The verdict also
 * covers how long programs waited for a CPU, and whether the userspace shaper kept up.
 */
#pragma once

#include "live/fidelity/cpu_load.h"
#include "live/fidelity/program_wait.h"
#include "live/fidelity/verdict.h"
#include "store/store.h"

struct gn_fidelity_monitor {
	bool computes_instantly; /* no process ever waits for a CPU, so the load is not measured */
	gn_dur limited;		 /* total time that scheduled CPU limits throttled the nodes */
	bool in_guest; /* the run is in the guest kernel, and the host measures the machine's CPU load */
	gn_dur sampling_time;	   /* how long gn_fidelity_begin() takes; the caller measures that */
	struct gn_cpu_load kernel; /* CPU load of the kernel that runs the nodes */
	struct gn_program_waits programs;
	struct gn_kernel_drops drops; /* counters at the start of the run */
	char shaper_rate[64];	      /* text that gives the packet rate that the shaper managed */
	char cpu_use[160];	      /* text that describes which processes used the CPUs */
	char waiting[128];	      /* text that names the node whose program waited longest */
};

/* Start monitoring, or start over. @w must be zeroed before the first call, and borrows @nodes. */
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

/* Take the final measures, while the node processes are still alive. In the guest kernel, @machine is the CPU
 * load that the host measured; otherwise it is NULL. @ret borrows strings from @w. */
void gn_fidelity_end(struct gn_fidelity_monitor *w, const struct gn_cpu_stats *machine,
		     struct gn_measures *ret);

/* Judge @measures. Write them to the table `fidelity`, and the verdict and its reason to `meta`. */
void gn_fidelity_write(const struct gn_measures *measures, struct gn_store *store,
		       struct gn_fidelity_verdict *ret);

/* Name the key `gossip.processes` as the remedy of an overload, if that key would help. */
void gn_fidelity_advise(const struct gn_topology *t, struct gn_measures *measures);
