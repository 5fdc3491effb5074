/* SPDX-License-Identifier: MIT */
/*
 * The hooks for filters at the ends of links: a clsact qdisc, with a block of filters for each way.
 *
 * The kernel keeps one list of all blocks of the machine, for drivers of hardware that may come later, and
 * goes through all of it for each new one. It takes a block off the list when any interface lets go of it. So
 * the blocks of a large network have numbers, by which `lo` takes each of them, too, and lets go at once.
 * tc(8) then wants `block NUMBER` instead of `dev NAME` for their filters, which small networks are spared.
 */
#ifndef GN_NET_HOOKS_H
#define GN_NET_HOOKS_H

#include "net/netlink.h"

/* Queue "give the interface @index its hooks". It is down, and so is `lo`. @links: of the whole network. */
void gn_hooks_queue(struct gn_nl_batch *b, uint32_t links, uint32_t index, const char *what);

/* gn_nl_end() for a request about a filter at such hooks. */
void gn_hooks_end(struct gn_nl_batch *b, uint32_t links, struct nlmsghdr *filter);

#endif
