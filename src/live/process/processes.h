/* SPDX-License-Identifier: MIT */
/*
 * Manages the node processes of a live run from their parent: start, fault injection, reaping and
 * shutdown. The behavior specific to each process type is in live/node/process.h.
 *
 * Fork servers create the initial node processes, one server per process type, as children of the main
 * process (CLONE_PARENT). The main process holds a file descriptor per node, which each direct child would
 * have to copy and close. A fork server has none of these descriptors, does the common setup of its type only
 * once, and works while the network is being built.
 *
 * A node in a shared gossip process (pool.h) has the same life cycle, with orders in place of signals.
 */
#pragma once

#include "live/net/network.h"
#include "live/node/process.h"
#include "live/node/shared.h"
#include "live/process/cgroups.h"

struct gn_node_process {
	const struct gn_process_type *type; /* NULL if nothing runs in this node */
	void *common;			    /* state shared by all processes of @type */
	/* If the node runs both a gossip process and a user program, the program's process; otherwise
	 * NULL. */
	struct gn_node_process *beside;
	uint32_t member;     /* member index, or GN_NONE */
	pid_t pid;	     /* 0 if it is not running */
	uint32_t generation; /* number of restarts */
	gn_time restarted;   /* time of the last restart */
	bool ending;	     /* a scheduled fault is stopping the process, so its exit is not an error */
	bool absent;	     /* the schedule has stopped the process or not yet started it */
	bool paused;
	bool is_shared;	  /* @pid also serves other nodes */
	gn_time signaled; /* time of the last order to such a node */
	pid_t standby;	  /* process forked in advance for the next restart, or 0 */
	int mounts;	  /* the mount namespace of the last program that a fault has stopped, or -1 */
};

/* A fork server: a helper process that forks the initial node processes of one type on request. */
struct gn_fork_server {
	pid_t pid; /* 0 if it is not running */
	int socket;
	uint32_t next;	  /* next node to request */
	uint32_t pending; /* requests without a reply */
	int failure;
	struct gn_err why;
};

struct gn_nodes {
	const struct gn_topology *topology; /* borrowed, like the next one */
	const struct gn_cgroups *cgroups;
	struct gn_shared shared;	    /* shared memory in which the processes log for the collector */
	void *common[GN_PROCESS_TYPES_MAX]; /* per type: the state returned by its open() */
	/* One entry per node, followed by one for each program that runs beside a gossip process in the
	 * same node. */
	struct gn_node_process *processes;
	uint32_t pairs; /* number of nodes that run both a gossip process and a program */
	uint32_t total; /* number of nodes that run a process */
	/* The process group of all node processes. A separate group keeps Ctrl-C from reaching them, and
	 * lets the parent reap them without reaping its other children. */
	pid_t group;
	uint32_t alive;	    /* number of running processes */
	uint32_t n_initial; /* number of processes that run from the start */
	uint32_t standbys;
	uint32_t absent; /* number of processes that the schedule has stopped or not yet started */
	int ready_fd;	 /* pipe to which each node writes one byte when it is ready */
	uint32_t ready;
	uint32_t last_found; /* the node whose process was reaped last */
	struct gn_fork_server fork_servers[GN_PROCESS_TYPES_MAX];
	struct gn_gossip_pool *pool; /* NULL if no node shares a process */
	uint32_t next_shared;	     /* the next node to add to the pool */
	/* The search for nodes of the pool that have ended. @status is that of a shared process, or -1. */
	struct {
		uint32_t next, left;
		int status;
	} search;
	/* Unless NULL, this is called before a fault sends @signal to the supervisor of @node. */
	void (*before_signal)(void *context, uint32_t node, int signal);
	void *context;
};

/*
 * Determine which processes run in which nodes. @dir is the absolute path of the result directory. An agent
 * has only the processes of its own nodes. A coordinator has all, but starts none; see
 * live/distributed/mirror.h. Call gn_nodes_done() even after a failure.
 */
int gn_nodes_init(struct gn_nodes *n, const struct gn_topology *t, const struct gn_cgroups *cgroups,
		  const char *dir, const struct gn_environment *environment, struct gn_err *err);

/* Start the helper processes that will fork the nodes' processes. Call this before the network is built. */
int gn_fork_servers_open(struct gn_nodes *n, struct gn_err *err);

/* Start more processes, without blocking. Repeat the call until n->alive equals n->n_initial. @wired is the
 * number of nodes connected so far, or GN_NONE once the network is built. */
int gn_nodes_start(struct gn_nodes *n, const struct gn_network *net, uint32_t wired, struct gn_err *err);

/* Update n->ready, the number of node processes that have completed their setup, without blocking. */
void gn_nodes_count_ready(struct gn_nodes *n);

/* Wake the node processes, which sleep after their setup, and wait until they respond. Call this function
 * once all are ready, before gn_nodes_go(). */
void gn_nodes_wake(struct gn_nodes *n, const struct gn_cancel_check *cancel);

/* Give all node processes the time @start (CLOCK_MONOTONIC) at which the run begins. */
void gn_nodes_go(struct gn_nodes *n, gn_time start);

/* Return the process of a node's program. The node must have a program. */
static inline const struct gn_node_process *gn_nodes_program(const struct gn_nodes *n, uint32_t node)
{
	const struct gn_node_process *p = &n->processes[node];

	return p->beside ? p->beside : p;
}

/* Return the process that logs into the ring buffer @runner, an index into gossip.members. */
static inline struct gn_node_process *gn_nodes_runner(const struct gn_nodes *n, uint32_t runner)
{
	const struct gn_gossip *g = &n->topology->gossip;
	struct gn_node_process *p = &n->processes[g->members[runner]];

	return p->beside && runner >= g->n_members ? p->beside : p;
}

/* Open the mount namespace of a node's program. Return: a file descriptor that the caller closes, or -1 if
 * the node has no program or it has never started. */
int gn_nodes_program_mntns(const struct gn_nodes *n, const char *name);

/*
 * Reap exited node processes until one is found whose exit was unexpected, that is, not caused by a
 * scheduled fault. Call this function until it returns -1. Return: the node of that process, with a
 * description of the exit in @err and its gossip member index (or GN_NONE) in @ret_member; or -1 if there
 * is no such process. If a shared process has died, only the first of its nodes has a description.
 */
int gn_nodes_reap(struct gn_nodes *n, uint32_t *ret_member, struct gn_err *err);

/* Kill the processes of @node, as an injected fault. Return: false if none is running. */
bool gn_nodes_kill(struct gn_nodes *n, uint32_t node);

/* Kill the processes of @node that gn_nodes_leave() has asked to exit. */
void gn_nodes_kill_leaving(struct gn_nodes *n, uint32_t node);

/* Make the processes of @node leave the cluster gracefully and exit. Return: false if none is running. */
bool gn_nodes_leave(struct gn_nodes *n, uint32_t node);

/* Pause the processes of @node. Return: false if none is running or the node is already paused. */
bool gn_nodes_pause(struct gn_nodes *n, uint32_t node);

/* Resume the paused processes of @node. Return: false if none is running or the node is not paused. */
bool gn_nodes_resume(struct gn_nodes *n, uint32_t node);

/* Make @node drop the next @datagrams datagrams that it receives. Return: false if no process is running
 * in the node, or if its type of process cannot drop datagrams. */
bool gn_nodes_drop_next(struct gn_nodes *n, uint32_t node, uint32_t datagrams);

/* Return whether one of the processes of @node has died, or has finished its work and is only waiting. The
 * node must be configured to run a process. */
bool gn_nodes_lacks_process(const struct gn_nodes *n, uint32_t node);

/* Return whether @node has a program whose supervisor has not exited. */
bool gn_nodes_has_supervisor(const struct gn_nodes *n, uint32_t node);

/* Wait until the stopped processes of @node have exited, so that the node can be restarted. A process that
 * is paused or slow to exit is killed. The node must be configured to run a process. */
void gn_nodes_finish(struct gn_nodes *n, uint32_t node);

/*
 * Fork a standby process for an upcoming restart of @node, unless the node has a running or standby
 * process. Forking takes milliseconds, so doing it in advance keeps the restart on time. The node must be
 * configured to run a process. Return: 1 if a process was forked; 0 if none is needed; or a negative
 * errno.
 */
int gn_nodes_prepare(struct gn_nodes *n, uint32_t node, const struct gn_network *net, struct gn_err *err);

/* Restart @node, whose processes have exited, with those from gn_nodes_prepare() if there are any. The node
 * does not publish events that were planned before @born, the time of the restart (CLOCK_MONOTONIC). */
int gn_nodes_restart(struct gn_nodes *n, uint32_t node, gn_time born, const struct gn_network *net,
		     struct gn_err *err);

/* Make the node processes stop sending at the end of the run. Return: a count of the traffic that they
 * have received so far, which stops growing once no packets are in flight. */
uint64_t gn_nodes_stop_sending(const struct gn_nodes *n);

/* Stop all sending, and wait until no node has received anything for @pause, but at most two seconds.
 * Return: whether the network became silent. */
bool gn_nodes_wait_idle(struct gn_nodes *n, gn_dur pause, const struct gn_cancel_check *cancel);

/*
 * Send SIGTERM to all node processes and wait as long as they keep exiting, then send SIGKILL to those
 * that remain. If @cancel cancels the wait, kill them immediately without waiting for them. It is safe to
 * call this function before gn_nodes_start(), and more than once. Return: one of the nodes that had to be
 * killed, or GN_NONE.
 */
uint32_t gn_nodes_stop(struct gn_nodes *n, const struct gn_cancel_check *cancel);

/* Stop the node processes if necessary, and release their shared resources. */
void gn_nodes_done(struct gn_nodes *n);

/* Wait until the fork servers have answered all pending requests to fork node processes. */
void gn_fork_servers_sync(struct gn_nodes *n);
