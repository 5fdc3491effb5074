/* SPDX-License-Identifier: MIT */
/*
 * Attachment points for tc filters at the ends of links: a clsact qdisc with an ingress and an egress
 * filter block.
 *
 * The kernel keeps all filter blocks in one system-wide list and scans that list for each new block, which
 * makes building a large network slow. However, a block leaves the list as soon as any interface unbinds
 * it. In a large network, each block therefore gets a number, and `lo` binds the block and immediately
 * unbinds it, which keeps the list short. To show the filters of a numbered block, tc(8) needs `block
 * NUMBER` instead of `dev NAME`, so small networks do not use this workaround.
 */
#ifndef GN_LIVE_SHAPER_HOOKS_H
#define GN_LIVE_SHAPER_HOOKS_H

#include "live/netlink/netlink.h"

/*
 * Queue the netlink requests that add a clsact qdisc to the interface @index. That interface and `lo` must
 * be down. @links is the number of links in the whole network, which decides whether the qdisc uses
 * numbered filter blocks (large networks only). @what describes the request in error messages.
 */
void gn_hooks_queue(struct gn_nl_batch *b, uint32_t links, uint32_t index, const char *what);

/* Readdress the tc @filter request from its interface to the numbered filter block, if the number of @links
 * in the network is large enough for those. */
void gn_hooks_address(uint32_t links, struct nlmsghdr *filter);

#endif
