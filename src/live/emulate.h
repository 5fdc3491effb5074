/* SPDX-License-Identifier: MIT */
/* Executes a live run in the current kernel: builds the network, starts the nodes, runs the schedule and
 * the collector, and writes run.db. */
#ifndef GN_LIVE_EMULATE_H
#define GN_LIVE_EMULATE_H

#include "live/collector.h"
#include "live/fidelity/cpu_load.h"
#include "live/environment.h"

struct gn_live_faults;
struct gn_network;
struct gn_nodes;

/* The reason why a run ended, stored as `ended_by` in table `meta`. */
enum gn_ending { GN_ENDED_DURATION, GN_ENDED_INFORMED, GN_ENDED_DONE, GN_ENDED_INTERRUPT, GN_ENDED_FAILURE };

/* The causes for which a run ends as failed, in ascending order of precedence. The key `failure` in table
 * `meta` stores the name of the highest one. */
enum gn_failure {
	GN_FAILURE_NONE,
	GN_FAILURE_SCHEDULE, /* an entry found no node, or did not cause the crash that it expects */
	GN_FAILURE_SUPPORT,  /* a daemon or a client died, or a dependency was not met */
	GN_FAILURE_ERROR,    /* an error ended the run early */
	GN_FAILURE_CRASH,    /* a node's process died, hung, or did not end as its `expect` key requires */
	GN_FAILURE_DISK,     /* the nodes ran out of disk space */
	GN_FAILURE_MACHINE,  /* a machine of a distributed run was lost */
	GN_FAILURES
};

extern const char *const gn_failure_names[GN_FAILURES];

/* How a live run ended, and its fidelity verdict: whether the emulation was accurate enough to trust. */
struct gn_outcome {
	enum gn_ending ending;
	struct gn_judgement verdict;
	uint32_t failed_node; /* the last node whose process died unexpectedly, or GN_NONE */
};

struct gn_emulation_options {
	const struct gn_topology *topology;
	const char *dir; /* result directory, in which run.db is created; an absolute path */
	struct gn_environment environment;
	/* In a distributed run, the connections to the agents or to the coordinator; otherwise NULL. */
	struct gn_dispatcher *dispatcher;
	struct gn_tunnels *tunnels; /* of an agent; otherwise NULL */

	/* Callbacks, which gn_emulate() calls with @context. */
	void *context;
	void (*on_status)(void *context,
			  const struct gn_status *s); /* about ten times per second, and at each new phase */
	void (*on_error)(void *context, const char *text);
	void (*on_warning)(void *context, const char *text);
	void (*on_database)(void *context); /* run.db has been created; may be NULL */
	/* Called with the fault injector once the run can execute a user's manual faults, and with NULL
	 * when it no longer can. An agent does not need this callback. */
	void (*on_faults)(void *context, struct gn_live_faults *faults);
	/* Called when the network has been built, and with @net NULL just before the network is destroyed. */
	void (*on_network)(void *context, const struct gn_network *net, const struct gn_nodes *nodes);
	/* In the guest kernel, fetch the CPU load of the host and return whether the host replied. If
	 * NULL, the load is measured locally. */
	bool (*get_host_load)(void *context, struct gn_cpu_stats *ret);
	/* An additional file descriptor for the event loop (-1 for none), and its read handler. The
	 * handler returns 1 to end the run, and 0 otherwise. */
	int extra_fd;
	int (*on_extra)(void *context);
};

/**
 * gn_emulate() - execute a live run. SIGINT and SIGTERM end it early, and the result is kept.
 * @ret: how the run ended and its fidelity verdict, set on success; .failed_node is always set.
 *
 * Return: 0, or a negative errno with a message in @err. After an error, run.db, if it exists, holds the
 * data recorded so far.
 */
int gn_emulate(const struct gn_emulation_options *o, struct gn_outcome *ret, struct gn_err *err);

#endif
