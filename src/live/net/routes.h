/* SPDX-License-Identifier: MIT */
/*
 * Installs the planned routes of the hosts and routers of a topology with `lan: ethernet`.
 *
 * The kernel deletes the routes of an interface that is set down. On a machine with several uplinks, a
 * network manager adds them again when the interface comes up. A route watch does that for the nodes that
 * fail over.
 */
#pragma once

#include "live/net/network.h"
#include "live/netlink/netlink.h"
#include "util/loop.h"

/* Queue the requests for the routes and source rules of @node, whose addresses must precede them. */
void gn_routes_queue(struct gn_nl_batch *b, const struct gn_topology *t, uint32_t node);

struct gn_route_watch;

/* Return the number of file descriptors that the watch keeps open: one for each local node that fails over.
 */
uint32_t gn_route_watch_descriptors(const struct gn_topology *t);

/* Start to watch the interfaces of the local nodes that fail over. @net and @loop are borrowed until
 * gn_route_watch_free(). The caller owns *@ret, even after a failure; it is unchanged if there is no such
 * node. */
int gn_route_watch_new(struct gn_network *net, struct gn_event_loop *loop, struct gn_route_watch **ret,
		       struct gn_err *err);
struct gn_route_watch *gn_route_watch_free(struct gn_route_watch *w);
