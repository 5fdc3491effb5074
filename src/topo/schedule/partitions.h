/* SPDX-License-Identifier: MIT */
/* Warnings about partitions and cuts that do not separate the nodes that their author expects. */
#pragma once

#include "topo/schedule/active_faults.h"

struct gn_schedule;

enum { GN_PARTITION_TEXT = 256 };

/* Return whether @r blocks packets between any two hosts or gossiping nodes. With @routers, all routers count
 * too. */
bool gn_separates_nodes(const struct gn_topology *t, const struct gn_reachability *r, bool routers);
#define GN_SEPARATES_NO_HOSTS \
	"does not separate any hosts, because routers keep forwarding; name the hosts behind the router"

/*
 * Format a warning about the first scheduled partition or cut that does not separate any hosts. Users who
 * name a router often mean the hosts behind it. Return false, with the text "", if there is no such fault.
 */
bool gn_partition_warning(const struct gn_topology *t, char ret[GN_PARTITION_TEXT]);

/*
 * Add a warning about the first partition in the sorted schedule @s that starts while another one lasts. Only
 * the later one applies, so it reconnects nodes. A partition that only splits the current parts further
 * reconnects nothing and is not reported.
 */
void gn_warn_replaced_partitions(const struct gn_schedule *s);

/* Find two nodes that the partition @before separates and the partition @after does not. Return: whether
 * there are such nodes. */
bool gn_find_reconnected(const struct gn_topology *t, const struct gn_reachability *before,
			 const struct gn_reachability *after, uint32_t ret[2]);
