/* SPDX-License-Identifier: MIT */
/*
 * A switch that is several bridges would cost a frame three of them. An eBPF program at its ports does at
 * once what their entries and the rule of nft.h would come to: it hands the frame to the port behind which
 * its destination is. All else, such as a broadcast, it leaves to the bridges.
 */
#ifndef GN_NET_SHORTCUT_H
#define GN_NET_SHORTCUT_H

#include "net/bridges.h"

/* Load the program for the switch @node. @ret: a descriptor, the caller's. */
int gn_shortcut_load(const struct gn_topology *t, const struct gn_plan *plan, uint32_t node, int *ret,
		     struct gn_err *err);

#endif
