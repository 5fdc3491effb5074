/* SPDX-License-Identifier: MIT */
/* Dynamic routing for `routing: ospf`: configures and runs FRR's zebra, ospfd and ospf6d in each node that
 * forwards packets, and waits until the routes have converged. */
#pragma once

#include "live/net/network.h"
#include "util/loop.h"

/* Return the number of FRR daemons that the local nodes need. */
uint32_t gn_ospf_daemons(const struct gn_topology *t);

/* Start the FRR daemons and wait until all local routers have their OSPF neighbors and routes. Return: 0; 1
 * if the daemons run but OSPF has not converged, with a warning in @err; or -Exxx. */
int gn_ospf_start(struct gn_network *net, const struct gn_cancel_check *waiter, struct gn_err *err);
