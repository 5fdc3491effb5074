/* SPDX-License-Identifier: MIT */
/*
 * The coordinator's copy of the nodes that run on its agents, and the reporter through which each agent keeps
 * that copy current. The mirror updates an ordinary struct gn_nodes, with all times converted, so that the
 * code which reads the processes, counters and ring buffers of a local run also serves a distributed one.
 */
#pragma once

#include "live/collector/collector.h"
#include "live/distributed/clocks.h"
#include "live/process/processes.h"

/* ---- an agent, which reports the records, output, states and counters of its processes ---- */

struct gn_reporter;

/* The arguments are borrowed. @dir has the nodes' directories. */
struct gn_reporter *gn_reporter_new(const struct gn_nodes *nodes, const char *dir,
				    struct gn_dispatcher *coordinator);
void gn_reporter_free(struct gn_reporter *r);

/* Begin to send records, which stay in the ring buffers until the coordinator has its collector. */
void gn_reporter_begin(struct gn_reporter *r);

/* Send all records that the nodes have logged so far, and all changes of their processes. @r may be NULL. */
void gn_reporter_flush(struct gn_reporter *r);

/* Like gn_reporter_flush(), and also send the counters of all processes. */
void gn_reporter_flush_counters(struct gn_reporter *r);

/* Like gn_reporter_flush(), unless the connection has a backlog. Return: whether a ring buffer was filling
 * up, so that the caller should return soon. */
bool gn_reporter_poll(struct gn_reporter *r);

/* ---- the coordinator ---- */

struct gn_mirror {
	struct gn_nodes *nodes; /* all borrowed */
	struct gn_collector *collector;
	const struct gn_agent_clocks *clocks;
};

/* Apply a GN_MESSAGE_PROCESSES from @machine. Return: 0 or -EBADMSG. */
int gn_mirror_processes(const struct gn_mirror *m, uint32_t machine,
			const struct gn_channel_message *message);

/* Append the records of a GN_MESSAGE_RECORDS to the ring buffers, and drain those that are full. */
int gn_mirror_records(const struct gn_mirror *m, uint32_t machine, const struct gn_channel_message *message);

/* Have all agents report their counters, and wait for them. */
void gn_mirror_refresh_counters(struct gn_dispatcher *agents);
