/* SPDX-License-Identifier: MIT */
/*
 * The execution environment of a live run: the kernel that carries the network, and the capabilities that the
 * run has there. It is determined once, before anything is built, and passed to the code that depends on it.
 * That code tests the capability that it needs, not the user ID or the kind of kernel.
 *
 * Network features such as netem and eBPF are not stored here. A probe costs a namespace and may load a
 * kernel module, so only the features that the topology uses are probed (live/environment/environment.h).
 */
#pragma once

#include <stdbool.h>

/* The implementation that shapes, cuts and captures the links; see live/shaper/shaper.h. */
enum gn_shaper_kind { GN_SHAPER_NETEM, GN_SHAPER_USER };

struct gn_environment {
	enum gn_shaper_kind shaper;
	bool is_guest;	       /* the network is inside the User-Mode Linux guest kernel */
	bool has_virtual_time; /* in that guest, the clock advances only while all processes wait */
	bool is_rootless;      /* the run has its capabilities from a user namespace that it creates itself */
	bool is_real_root;     /* root in the initial user namespace, to which RLIMIT_NPROC does not apply */
	bool shares_page_cache; /* readers of run.db share the page cache and file locks with its writer */
	bool shares_session;	/* the shaper may not raise its priority; see gn_priority_share_session() */
	bool owns_sysctls;	/* nothing but this run depends on the kernel's settings */

	/* What virtual time changes; live/environment/virtual_time.c sets these. */
	bool computes_instantly; /* computation takes no time, so neither CPU time nor load can be measured */
	bool has_exact_timers;	 /* no process ever wakes up late */
	bool skips_idle_time;	 /* the run takes real time only for what happens in it */
	bool is_repeatable;   /* a run repeats exactly, whatever the load, and can wait for a driver between
				 steps */
	bool has_memory_disk; /* the nodes' files are in the guest's memory */
	bool is_sealed;	      /* no process of the machine can interact with the nodes */
	bool lacks_time_namespaces;

	char reason[256]; /* from gn_environment_plan(): why the run does not use netem on the host kernel */
};

/* Return the name of @shaper in the option --shaper and in run.db. */
static inline const char *gn_shaper_kind_name(enum gn_shaper_kind shaper)
{
	return shaper == GN_SHAPER_USER ? "user" : "netem";
}

/* The environment inside the guest kernel, which accesses the result directory through hostfs. */
#define GN_GUEST_ENVIRONMENT                            \
	((struct gn_environment){ .is_guest = true,     \
				  .is_real_root = true, \
				  .owns_sysctls = true, \
				  .lacks_time_namespaces = true })
