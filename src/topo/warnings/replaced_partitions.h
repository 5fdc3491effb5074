/* SPDX-License-Identifier: MIT */
/* Warning about a scheduled partition that starts while another one lasts. Only the later partition
 * applies, so it reconnects nodes that the earlier one appears to keep apart. */
#ifndef GN_TOPO_WARNINGS_REPLACED_PARTITIONS_H
#define GN_TOPO_WARNINGS_REPLACED_PARTITIONS_H

#include "topo/schedule/reachability.h"
#include "topo/schedule/schedule.h"

/* Add a warning about the first such partition in the sorted schedule @s. A partition that only splits the
 * current parts further reconnects nothing and is not reported. Return: 0 or -ENOMEM. */
int gn_warn_replaced_partitions(const struct gn_schedule *s);

/* Find two nodes that the partition @before separates and the partition @after does not. Return: whether
 * there are such nodes. */
bool gn_find_reconnected(const struct gn_topology *t, const struct gn_reachability *before,
			 const struct gn_reachability *after, uint32_t ret[2]);

#endif
