/* SPDX-License-Identifier: MIT */
/* Decides whether a topology file, which may come from an untrusted source, needs --trust. */
#pragma once

#include "topo/topology.h"

/* Reject a topology that requires --trust, because it names a user of this machine or gives a container
 * access to the machine. Return: 0 or -EINVAL. */
int gn_live_check_trust(const struct gn_topology *t, struct gn_err *err);
