/* SPDX-License-Identifier: MIT */
/* Startup of gossipnet as the init process of the User-Mode Linux guest kernel. */
#pragma once

#include "live/channel/channel.h"
#include "topo/topology.h"

/* Return whether this is the kernel of virtual_kernel.h, which has no modules. */
bool gn_guest_has_virtual_time(void);

int gn_guest_load_base_modules(struct gn_err *err);
/* Load the additional modules that the topology @t needs into the guest kernel. */
int gn_guest_load_modules_for(const struct gn_topology *t, struct gn_err *err);

/**
 * gn_guest_start() - initialize the guest: mounts, kernel modules, limits and the channel to the host.
 * @ret: receives the channel, on which HELLO has been sent. The caller owns it.
 *
 * Call this as init (PID 1); it returns in a child process. Init itself reaps orphans, and powers off when
 * that child exits. The guest has its own /proc, /sys and /dev. Everything else, including /tmp, is the
 * host's file system, because a topology or a result may be anywhere. Writes reach the host within a
 * second.
 *
 * Return: 0, or a negative errno with a message. In both cases, the guest powers off when the caller
 * exits.
 */
int gn_guest_start(struct gn_channel **ret, struct gn_err *err);
