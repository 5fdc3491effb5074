/* SPDX-License-Identifier: MIT */
/* Latency breakdown for the HTML report: the chain of nodes that relayed a gossip event to the last node
 * to receive it, and to the node with the median latency. See PATHS in gossipnet-view(7). */
#pragma once

#include "report/json.h"
#include "report/past.h"

/*
 * Write the JSON array `paths` of the HTML report, which lists the node-to-node hops by which the slowest
 * gossip events spread. @events is the number of events to describe, chosen from the SQL table
 * temp.page_event. The nodes on the paths are added to temp.page_node, so that the report includes them.
 */
int gn_paths_write(sqlite3 *db, struct gn_past *h, int events, struct gn_json *j, struct gn_err *err);
