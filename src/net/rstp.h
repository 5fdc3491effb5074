/* SPDX-License-Identifier: MIT */
/*
 * Switches with `stp: rstp`, which the kernel's bridge does not speak: bridges of Open vSwitch in user space.
 *
 * It reads frames by AF_PACKET, before any filter has seen them, and removes qdiscs that it does not know. So
 * its ports are not the ends of links but macvlans on them, which hand on all frames and the carrier.
 */
#ifndef GN_NET_RSTP_H
#define GN_NET_RSTP_H

#include "net/bridges.h"
#include "topo/ethernet.h"

/* Is this node, is any node a bridge of Open vSwitch? None is where that is not installed. */
bool gn_rstp_serves(const struct gn_topology *t, uint32_t node);
bool gn_rstp_serves_any(const struct gn_topology *t);

/* Return: 0, or -ENOENT with a warning: switches that are to speak RSTP will speak STP. */
int gn_rstp_installed(const struct gn_topology *t, struct gn_err *err);

/* Of the macvlan on a switch's port. */
void gn_rstp_port_name(const struct gn_interface *i, char name[IFNAMSIZ]);

/* What fills the database, as ovs-vswitchd.conf.db(5) has it. Return: the caller's; NULL without memory. */
struct json_t *gn_rstp_transaction(const struct gn_topology *t, const struct gn_plan *plan);

#endif
