/* SPDX-License-Identifier: MIT */
/* Serializes the nodes' current counters for clients that monitor a live run. */
#ifndef GN_LIVE_COUNTS_H
#define GN_LIVE_COUNTS_H

#include "live/process/processes.h"
#include "live/channel/pack.h"

/*
 * Append the current counters of the node processes to the reply @p (GN_MESSAGE_COUNTED), starting at
 * process number @first and adding as many as fit into one message. The counters are read from shared
 * memory, so the nodes do no extra work.
 */
void gn_counts_pack(const struct gn_nodes *n, uint32_t first, struct gn_pack *p);

#endif
