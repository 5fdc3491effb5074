/* SPDX-License-Identifier: MIT */
/*
 * What can run in a node, as the run sees it that starts and ends it: a type for each kind of process, and a
 * row for it in process.c. What is equal for all, from the fork to the last SIGKILL, is in src/run; what a
 * type's processes share with their parent is the type's own.
 */
#ifndef GN_NODE_PROCESS_H
#define GN_NODE_PROCESS_H

#include <stdbool.h>
#include <sys/types.h>

#include "topo/topology.h"
#include "util/err.h"
#include "util/loop.h"
#include "util/time.h"

struct gn_shared;

/* What a run has for all its processes. Borrowed. */
struct gn_process_setting {
	const struct gn_topology *topology;
	const struct gn_shared
		*shared;    /* a slice for each of the topology's gossip.members, up to n_runners */
	const char *folder; /* the result's, absolute */
	bool guest;	    /* we are inside the guest kernel */
};

/* One process, about to live. */
struct gn_node_job {
	const struct gn_topology *topology; /* inherited through the fork */
	uint32_t node;
	int netns;    /* its network namespace; -1: the one that the caller is in */
	int ready_fd; /* a byte is written here when nothing that it needs can fail any more; or -1 */
	pid_t parent_pid;
	uint32_t life; /* how many the node had before; later ones begin in the middle of the run */
	bool standby;  /* made ahead of its time: it gets everything ready and waits for begin() */
	gn_time born;  /* of a later life: when it began, CLOCK_MONOTONIC */
};

/* Functions get what open() gave as @common. But for prepare() and live(), they are the parent's. */
struct gn_process_type {
	/* It is the first process of a PID namespace of its own, and all others there end with it. */
	bool own_pids;
	/* It sends nothing before go(), so it may start before the network is whole. */
	bool waits_for_go;

	/* What a run's processes of this type have in common, before the first of
	 * them; closed after the last. */
	int (*open)(const struct gn_process_setting *s, void **ret, struct gn_err *err);
	void (*close)(void *common); /* NULL is fine */

	bool (*runs_in)(const struct gn_topology *t, uint32_t node);

	/* In a process that is going to fork many: do once what they can inherit. Else live() does it, and
	 * says what fails. May be NULL. */
	void (*prepare)(void *common);

	/* In the new process, right after the fork: all of its life. SIGTERM asks it to
	 * end. Return: its exit status. */
	int (*live)(void *common, const struct gn_node_job *job);

	/* All are ready. Wake them and wait until they are awake; then tell them the
	 * run's start, CLOCK_MONOTONIC. */
	void (*wake)(void *common, const struct gn_patience *patience);
	void (*go)(void *common, gn_time start);

	/* A later life of a node begins, at @born (CLOCK_MONOTONIC): its process is a standby, or is forked
	 * next. NULL: there are no standbys of this type. */
	void (*begin)(void *common, uint32_t node, uint32_t life, gn_time born);

	/* Send SIGTERM (leave the cluster), SIGSTOP, SIGCONT or SIGKILL to a node's process, and tell it what
	 * it has to know of that. */
	void (*signal)(void *common, uint32_t node, pid_t pid, int signal);

	/* Have it ignore the next datagrams. NULL: it gets none that could be ignored. */
	void (*drop_next)(void *common, uint32_t node, uint32_t datagrams);

	/* Has it done what it was there for? NULL: it never has. */
	bool (*is_done)(void *common, uint32_t node);

	/* Why its process gave up, in its own words: "" or anything. */
	void (*last_words)(void *common, uint32_t node, char *ret, size_t size);

	/* The run is over: nothing more is to be sent. Return: how much has come in up to now, in any unit;
	 * asked again until that does not grow. */
	uint64_t (*quiet)(void *common);
};

enum { GN_PROCESS_TYPES_MAX = 8 };
extern const struct gn_process_type *const gn_process_types[GN_PROCESS_TYPES_MAX]; /* NULL behind the last */

#endif
