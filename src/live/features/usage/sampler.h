/* SPDX-License-Identifier: MIT */
/*
 * The sampler: an unprivileged process that measures the resources and the traffic of all nodes, and the
 * memory that it shares with the main process.
 *
 * The main process sends a byte on the socket when it has set a time. The sampler sends one for each
 * enum gn_sampler_stage that it reaches.
 */
#pragma once

#include <stdatomic.h>

#include "live/features/usage/tcp_events.h"
#include "live/net/far_ends.h"
#include "live/node/shared.h"

enum gn_sampler_stage {
	GN_SAMPLER_READY = 1, /* it sees all packets from now on */
	GN_SAMPLER_SAMPLED,   /* it has taken the last sample of the nodes' processes */
	GN_SAMPLER_FINISHED,  /* it has queued its last row */
};

/* A row of the table `traffic` if it has an interval, otherwise of `resource`. */
struct gn_usage_row {
	gn_dur t, interval;
	union {
		struct gn_flow flow;
		struct {
			uint32_t node;
			bool has_process, has_bytes;
			uint64_t cpu, memory, sent, received;
		} resource;
	};
};

struct gn_connection_row {
	gn_dur t;
	uint32_t src, dst;
	uint16_t port, event; /* enum gn_tcp_event */
};

enum { GN_CONNECTION_ROWS = 1024 }; /* the size of their ring buffer, and their limit per second */

/* The processes that run in a node at present, or 0. */
struct gn_node_pids {
	_Atomic pid_t gossip, supervisor;
	pid_t shared;	  /* the shared gossip process; set before gn_sampler_memory.start */
	uint32_t sharers; /* the number of its nodes */
};

struct gn_sampler_memory {
	/* Written by the main process. The times are CLOCK_MONOTONIC, and 0 until they are known. */
	_Atomic uint64_t start, end, next_fault;
	_Atomic uint64_t tail; /* rows taken */
	_Atomic uint64_t connections_taken;

	/* Written by the sampler. */
	_Atomic uint64_t head;		    /* rows queued */
	gn_dur longest_interval;	    /* that it chose for resources */
	uint64_t missed, merged, estimated; /* packets */
	struct gn_err resource_warning, traffic_warning;
	_Atomic uint64_t connections_queued, connections_left_out;
	struct gn_connection_row connections[GN_CONNECTION_ROWS];
	struct gn_usage_row rows[]; /* a ring buffer */
};

/* Return the most rows that one sample produces. */
static inline uint32_t gn_sample_rows(const struct gn_topology *t)
{
	return t->n_nodes + gn_flows_max(t);
}

/* The ring buffer holds an unread sample, the current one, and the last one, which is never skipped. */
static inline uint32_t gn_sampler_capacity(const struct gn_topology *t)
{
	return 3 * gn_sample_rows(t);
}

struct gn_sampler_options {
	const struct gn_topology *t;
	const struct gn_far_ends *ends;
	struct gn_sampler_memory *memory;
	const struct gn_node_pids *pids; /* by node; also in shared memory */
	const struct gn_shared *shared;	 /* with the nodes */
	int socket;
	pid_t parent;
	bool in_guest, skips_idle_time; /* as in struct gn_environment */
};

/* Queue the event that a segment shows, if there is one. @sent is a time of CLOCK_REALTIME. */
void gn_sampler_add_segment(struct gn_sampler_memory *m, const struct gn_tcp_segment *s, gn_time sent);

/* Run the sampler in a new child process, until the run has ended or the socket closes. */
_Noreturn void gn_sampler_run(const struct gn_sampler_options *o);
