/* SPDX-License-Identifier: MIT */
/*
 * Flushing MAC tables after a spanning tree change (IEEE 802.1D-2004, 17.11). Neither kind of switch does
 * this reliably, so hosts would stay unreachable until their next broadcast:
 *
 *	- the kernel bridge shortens its aging time, but may not scan its table for minutes;
 *	- Open vSwitch moves all addresses learned on the old root port to the new one.
 *
 * This module watches the ports and, on any change, flushes all switches that run STP or RSTP. In a
 * distributed run, it tells the other agents to do the same.
 */
#pragma once

#include "live/net/network.h"
#include "util/loop.h"

struct gn_tree_watch;

/* Start to watch for spanning tree changes. @net and @loop are borrowed until gn_tree_watch_free(). The
 * caller owns *@ret, which is left unchanged if no local switch runs STP or RSTP. */
int gn_tree_watch_new(struct gn_network *net, struct gn_event_loop *loop, struct gn_tree_watch **ret,
		      struct gn_err *err);
struct gn_tree_watch *gn_tree_watch_free(struct gn_tree_watch *w);

/* Flush the MAC tables of the local switches that run STP or RSTP. */
void gn_tree_watch_flush(struct gn_tree_watch *w);

/* Return whether a switch of any machine runs STP or RSTP. */
bool gn_any_switch_runs_stp(const struct gn_topology *t);
