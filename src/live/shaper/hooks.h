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
#pragma once

#include "live/netlink/netlink.h"

/* Add a clsact qdisc to the interface @index, which must be down, like `lo`. The network's number of @links
 * decides whether the blocks are numbered. @what describes the request in error messages. */
void gn_hooks_queue(struct gn_nl_batch *b, uint32_t links, uint32_t index, const char *what);

/* Readdress the tc @filter request from its interface to the numbered filter block, if the number of @links
 * in the network is large enough for those. */
void gn_hooks_address(uint32_t links, struct nlmsghdr *filter);
