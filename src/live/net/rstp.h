/* SPDX-License-Identifier: MIT */
/*
 * Switches with `stp: rstp`. The kernel bridge lacks RSTP, so these switches are user-space Open vSwitch
 * bridges.
 *
 * Open vSwitch reads frames through AF_PACKET, before any tc filter, and removes qdiscs that it does not
 * know. So its ports are not the link ends themselves but passthru macvlans on them, which pass on all
 * frames and the carrier state.
 */
#pragma once

#include <net/if.h>

#include "topo/ethernet.h"

/* Return whether the switch @node runs on Open vSwitch. Always false if Open vSwitch is not installed, or if
 * the switch is on another machine. */
bool gn_rstp_uses_ovs(const struct gn_topology *t, uint32_t node);

/* Like gn_rstp_uses_ovs(), but assume that the other machines have Open vSwitch. */
bool gn_rstp_may_use_ovs(const struct gn_topology *t, uint32_t node);

bool gn_rstp_any_uses_ovs(const struct gn_topology *t);

/* Return 0, or -ENOENT with a warning in @err if the topology asks for RSTP and Open vSwitch is missing. */
int gn_rstp_installed(const struct gn_topology *t, struct gn_err *err);

/* Format the name of the macvlan that Open vSwitch uses for the switch port @i. */
void gn_rstp_port_name(const struct gn_interface *i, char name[IFNAMSIZ]);
