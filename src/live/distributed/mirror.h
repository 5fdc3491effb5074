/* SPDX-License-Identifier: MIT */
/*
 * The coordinator's copy of the nodes that run on its agents; see reporter.h. The mirror updates an ordinary
 * struct gn_nodes, with all times converted, so that the code which reads the processes, counters and ring
 * buffers of a local run also serves a distributed one.
 */
#ifndef GN_LIVE_DISTRIBUTED_MIRROR_H
#define GN_LIVE_DISTRIBUTED_MIRROR_H

#include "live/collector.h"
#include "live/distributed/clocks.h"
#include "live/process/processes.h"

struct gn_mirror {
	struct gn_nodes *nodes; /* all borrowed */
	struct gn_collector *collector;
	const struct gn_agent_clocks *clocks;
};

/* Apply a GN_MESSAGE_PROCESSES from @machine. Return: 0 or -EBADMSG. */
int gn_mirror_processes(const struct gn_mirror *m, uint32_t machine,
			const struct gn_channel_message *message);

/* Append the records of a GN_MESSAGE_RECORDS to the ring buffers, and drain those that are full. */
int gn_mirror_records(const struct gn_mirror *m, uint32_t machine, const struct gn_channel_message *message,
		      struct gn_err *err);

/* Have all agents report their counters, and wait for them. */
void gn_mirror_refresh_counters(struct gn_dispatcher *agents);

#endif
