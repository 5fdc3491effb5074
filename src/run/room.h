/* SPDX-License-Identifier: MIT */
/* Has this machine room for a run: files, processes, namespaces, memory? */
#ifndef GN_RUN_ROOM_H
#define GN_RUN_ROOM_H

#include "topo/topology.h"

/**
 * gn_room_make() - raise the limits that are too low, before anything is built.
 *
 * A setting of the kernel stays raised, and the log says so. What a control group allows is somebody's
 * decision, and stays. Return: 0; -ENOSPC: @err names every limit that cannot be raised, with its remedy.
 */
int gn_room_make(const struct gn_topology *t, struct gn_err *err);

/* The part of that which an ethernet needs in the guest, too. Few runs need all: a lack is a warning. */
void gn_room_make_for_neighbours(const struct gn_topology *t, bool guest);

#endif
