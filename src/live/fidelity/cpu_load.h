/* SPDX-License-Identifier: MIT */
/*
 * Measures the CPU load during a live run: the idle time of the CPUs that the run may use, and how long the
 * run's processes waited for one. For a run in the guest kernel it is measured twice: on the host, which sees
 * the competing processes, and in the guest, which has a single CPU however many the host has. An overload
 * also shows in the kernel's drop counters, which kernel_drops.c reads.
 */
#pragma once

#include <sched.h>

#include "util/time.h"
#include "util/util.h"

/* The sampling interval of gn_cpu_load_poll(). It is short enough to detect a brief overload, and spans 50
 * kernel clock ticks. */
#define GN_CPU_LOAD_WINDOW (500 * GN_MSEC)

/* The CPUs count as saturated during a sampling window if their combined idle time is less than this
 * fraction of the window. A process that wakes up in such a window finds no free CPU. */
#define GN_CPU_LOAD_SATURATED 0.1

/* CPU load over an interval. It contains no pointers, because the host sends it to the guest kernel
 * unchanged. */
struct gn_cpu_stats {
	gn_dur elapsed;
	uint32_t machine_cpus;
	uint32_t cpus; /* CPUs that the affinity mask and the cpuset allow; 0 if /proc/stat is unreadable */
	gn_dur idle, busy, steal; /* summed over these CPUs */
	gn_dur saturated;	  /* total length of the saturated windows */
	gn_dur throttled;	  /* by the CPU quotas of this process's cgroups, summed over the CPUs */
	bool has_own;		  /* /proc/PID/schedstat was readable, so the next three fields are valid */
	gn_dur own_cpu;		  /* CPU time of this process and its descendants */
	gn_dur own_wait;	  /* time that their main threads waited in the run queue */
	uint32_t processes;	  /* number of these processes */
	bool has_pressure;	  /* /proc/pressure/cpu was readable */
	gn_dur pressure;	  /* time during which any process on the machine waited for a CPU */
};

/* The processes whose CPU use is measured. */
enum gn_cpu_scope {
	GN_CPU_NO_PROCESSES,
	GN_CPU_CHILDREN,    /* this process and its children */
	GN_CPU_DESCENDANTS, /* their descendants too, which is much slower */
};

struct gn_cpu_load {
	enum gn_cpu_scope scope;
	cpu_set_t allowed;
	struct gn_cpu_stats first, last; /* absolute counters; .elapsed is a timestamp */
	gn_dur saturated;
};

/* Start measuring the load of the CPUs that this process may use, and the CPU use of the run. */
void gn_cpu_load_begin(struct gn_cpu_load *m, enum gn_cpu_scope scope);
/* Sample the CPU statistics if GN_CPU_LOAD_WINDOW has passed since the last sample. */
void gn_cpu_load_poll(struct gn_cpu_load *m);
/* Return the CPU load since gn_cpu_load_begin(). */
struct gn_cpu_stats gn_cpu_load_end(struct gn_cpu_load *m);

/* The kernel's network drop counters since boot, for all namespaces together. */
struct gn_kernel_drops {
	uint64_t softnet;    /* packets dropped at a full per-CPU input queue (net.core.netdev_max_backlog) */
	uint64_t neighbours; /* neighbor table overflows (net.ipv4.neigh.default.gc_thresh3) */
};
struct gn_kernel_drops gn_kernel_drops(void);
