/* SPDX-License-Identifier: MIT */
/* Warning about a partition or cut that does not separate any hosts. Users who name a router in a
 * partition often mean the hosts behind that router. */
#ifndef GN_TOPO_WARNINGS_PARTITIONS_H
#define GN_TOPO_WARNINGS_PARTITIONS_H

#include "topo/schedule/reachability.h"
#include "topo/topology.h"

enum { GN_PARTITION_TEXT = 256 };

/* Return whether @r blocks packets between any two hosts or gossiping nodes. With @routers, all routers count
 * too. */
bool gn_separates_nodes(const struct gn_topology *t, const struct gn_reachability *r, bool routers);
#define GN_SEPARATES_NO_HOSTS \
	"does not separate any hosts, because routers keep forwarding; name the hosts behind the router"

/* Format a warning about the first scheduled partition or cut that does not separate any hosts. Return false,
 * with the text "", if there is no such fault. */
bool gn_partition_warning(const struct gn_topology *t, char ret[GN_PARTITION_TEXT]);

#endif
