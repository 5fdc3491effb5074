/* SPDX-License-Identifier: MIT */
/*
 * When a spanning tree changes, switches must forget where addresses were (IEEE 802.1D-2004, 17.11). Neither
 * kind does so reliably, and hosts stay cut off until they ask by broadcast again:
 *
 *  - the kernel's bridge shortens its ageing time, but may not look at its table for minutes;
 *  - Open vSwitch moves all that it has learnt at its old root port to the new one.
 *
 * So their ports are watched, and at a change all switches with STP or RSTP are told to forget.
 */
#ifndef GN_NET_TREE_WATCH_H
#define GN_NET_TREE_WATCH_H

#include "net/network.h"
#include "util/loop.h"

struct gn_tree_watch;

/* @net, @loop: borrowed until gn_tree_watch_free(). @ret: the caller's; untouched if there is no tree. */
int gn_tree_watch_new(const struct gn_network *net, struct gn_event_loop *loop, struct gn_tree_watch **ret,
		      struct gn_err *err);
struct gn_tree_watch *gn_tree_watch_free(struct gn_tree_watch *w);

#endif
