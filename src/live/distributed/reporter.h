/* SPDX-License-Identifier: MIT */
/* Sends to the coordinator what the nodes of an agent do: their log records, their output, and the state and
 * the counters of their processes. The coordinator keeps a copy of each (mirror.h). */
#ifndef GN_LIVE_DISTRIBUTED_REPORTER_H
#define GN_LIVE_DISTRIBUTED_REPORTER_H

struct gn_reporter;

/* Send all records that the nodes have logged so far, and all changes of their processes. @r may be NULL. */
void gn_reporter_flush(struct gn_reporter *r);

#endif
