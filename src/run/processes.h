/* SPDX-License-Identifier: MIT */
/* The node processes of a run, seen from their parent: all that is equal for whatever
 * runs in a node (node/process.h). */
#ifndef GN_RUN_PROCESSES_H
#define GN_RUN_PROCESSES_H

#include <sys/types.h>

#include "run/cgroups.h"
#include "node/process.h"
#include "node/shared.h"
#include "net/network.h"
#include "topo/topology.h"
#include "util/loop.h"

struct gn_node_process {
	const struct gn_process_type *type; /* NULL: nothing runs in this node */
	void *common;			    /* the type's own */
	struct gn_node_process *beside;	    /* the program's, where a gossip process runs, too; or NULL */
	uint32_t member;		    /* that it is, or GN_NONE */
	pid_t pid;			    /* 0: it does not run */
	uint32_t life;			    /* how many it had before this one */
	gn_time born;			    /* this one, if it is not the first */
	bool ending; /* the schedule has killed it, or told it to leave: its end is no fault */
	bool absent; /* and it has ended */
	bool paused;
	pid_t standby; /* made ahead of time for its next life, and waits; 0: none */
};

/* What forks the first processes of one type: starter.c. */
struct gn_starter {
	pid_t pid; /* 0: there is none */
	int socket;
	uint32_t next;	/* node to ask it for */
	uint32_t asked; /* and not answered */
	int failure;
	struct gn_err why;
};

struct gn_nodes {
	const struct gn_topology *topology; /* borrowed, as the next one */
	const struct gn_cgroups *cgroups;
	struct gn_shared shared; /* where the processes write down what they learn, for the collector */
	void *common[GN_PROCESS_TYPES_MAX]; /* of each type: from its open() */
	struct gn_node_process *processes;  /* by node; behind them those that are beside one */
	uint32_t pairs;			    /* .. of those */
	uint32_t total;			    /* nodes in which something runs */
	pid_t group;	      /* their process group: no Ctrl-C reaches them, and only they are reaped here */
	uint32_t alive;	      /* processes, as in the next three */
	uint32_t first_lives; /* that run from the start */
	uint32_t standbys;
	uint32_t absent; /* ended by the schedule and not started again */
	int ready_fd;	 /* one process of each node writes a byte here */
	uint32_t ready;
	uint32_t last_found; /* the node whose process was reaped last */
	struct gn_starter starters[GN_PROCESS_TYPES_MAX];
};

/* Find out what runs where; before the network is built. @folder: of the result, absolute. @guest: we are
 * inside the guest kernel. Also after a failure, gn_nodes_done() gives back what @n has. */
int gn_nodes_init(struct gn_nodes *n, const struct gn_topology *t, const struct gn_cgroups *cgroups,
		  const char *folder, bool guest, struct gn_err *err);

/* Have some more processes forked; does not wait. To be called until .alive is .first_lives. @wired: as told
 * while the network is built; GN_NONE once it is. */
int gn_nodes_start(struct gn_nodes *n, const struct gn_network *net, uint32_t wired, struct gn_err *err);

/* Count the nodes that have become ready; does not wait. */
void gn_nodes_count_ready(struct gn_nodes *n);

/* All are ready: wake them, and wait until they are awake. */
void gn_nodes_wake(struct gn_nodes *n, const struct gn_patience *patience);

/* Wake them again, to tell them the run's time zero (CLOCK_MONOTONIC). */
void gn_nodes_go(struct gn_nodes *n, gn_time start);

/* The process of a node's program; the node has one. */
static inline const struct gn_node_process *gn_nodes_program(const struct gn_nodes *n, uint32_t node)
{
	const struct gn_node_process *p = &n->processes[node];

	return p->beside ? p->beside : p;
}

/* The mount namespace of a node's program, to be closed; -1: none runs there. */
int gn_nodes_program_files(const struct gn_nodes *n, const char *name);

/* Reap what has ended by itself; what the schedule has ended is reaped on the way. Return: the node, with a
 * sentence in @err; -1: none (call until then). @ret_member: that has ended with it, or GN_NONE. */
int gn_nodes_reap(struct gn_nodes *n, uint32_t *ret_member, struct gn_err *err);

/* What the schedule does to a node's processes while the run lasts. Return: false: no effect, as none runs
 * (resume: is not paused; pause: is paused; drop_next: is of a type that has no use for it). */
bool gn_nodes_kill(struct gn_nodes *n, uint32_t node);
bool gn_nodes_leave(struct gn_nodes *n, uint32_t node);
bool gn_nodes_pause(struct gn_nodes *n, uint32_t node);
bool gn_nodes_resume(struct gn_nodes *n, uint32_t node);
bool gn_nodes_drop_next(struct gn_nodes *n, uint32_t node, uint32_t datagrams);

/* The next three are for nodes in which something runs at the start. */

/* One of its processes has died by itself, or has done its work and only waits. */
bool gn_nodes_lacks_process(const struct gn_nodes *n, uint32_t node);

/* Wait until nothing is left of what the schedule has ended, so that the node can be restarted. One that
 * sleeps, or takes its time to leave, is killed. */
void gn_nodes_finish(struct gn_nodes *n, uint32_t node);

/* A node is going to be restarted: if its process is gone and has no standby, make one, which takes
 * milliseconds. Return: 1: made; 0: there is nothing to do; -Exxx. */
int gn_nodes_prepare(struct gn_nodes *n, uint32_t node, const struct gn_network *net, struct gn_err *err);

/* Start new processes in a node whose last ones are gone: standbys, or others. @born: CLOCK_MONOTONIC; what
 * was to be published before is not. */
int gn_nodes_restart(struct gn_nodes *n, uint32_t node, gn_time born, const struct gn_network *net,
		     struct gn_err *err);

/* The run is over: nodes send nothing more. Return: what has come in, at all of them. */
uint64_t gn_nodes_hush(const struct gn_nodes *n);

/* Then wait until what is under way has arrived: until nothing has for @pause, two seconds at most. Return:
 * whether it has. */
bool gn_nodes_quiet(struct gn_nodes *n, gn_dur pause, const struct gn_patience *patience);

/* Ask all to end, and kill the rest when no more do; when @patience ends, at once and without waiting for
 * them. Harmless before gn_nodes_start() and a second time. Return: one of those that did not answer, or
 * GN_NONE. */
uint32_t gn_nodes_stop(struct gn_nodes *n, const struct gn_patience *patience);

/* Stop them, if that has not been done, and give back what they had in common. */
void gn_nodes_done(struct gn_nodes *n);

/* ---- between node_process.c, processes.c and starter.c ---- */

int gn_starters_open(struct gn_nodes *n, struct gn_err *err);
void gn_starters_catch_up(struct gn_nodes *n); /* wait until all that were asked for are known */
void gn_starters_close(struct gn_nodes *n);

/* As fork(), with more @flags of clone(). Return: as that; -errno for gn_nodes_cannot_fork() to explain. */
pid_t gn_nodes_clone(const struct gn_process_type *type, int flags);
int gn_nodes_cannot_fork(const struct gn_nodes *n, uint32_t node, int code, struct gn_err *err);

/* Put a child into the process group of the nodes. */
void gn_nodes_join_group(struct gn_nodes *n, pid_t pid);

/* One has ended and is reaped. Return: was that the schedule's doing? */
bool gn_nodes_note_end(struct gn_nodes *n, struct gn_node_process *p);

#endif
