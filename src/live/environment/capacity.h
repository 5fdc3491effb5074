/* SPDX-License-Identifier: MIT */
/* Reserves this machine's capacity for a live run: estimates the file descriptors, processes, namespaces,
 * neighbor entries and memory that it needs, raises the limits that are too low, and reports what is
 * lacking. */
#pragma once

#include "topo/topology.h"
#include "util/environment.h"

/* Estimate the bytes of memory that the streams of all gossip processes need for their sockets and buffers.
 */
uint64_t gn_capacity_stream_memory(const struct gn_topology *t);

/**
 * gn_capacity_reserve() - raise the resource limits that are too low for a topology, before its network is
 * built.
 *
 * A raised sysctl stays raised after the run, and the change is logged. Cgroup limits are the
 * administrator's decision and are never changed.
 *
 * Return: 0, or -ENOSPC; @err then lists every limit that cannot be raised, with its remedy.
 */
int gn_capacity_reserve(const struct gn_topology *t, const struct gn_environment *environment,
			struct gn_err *err);

/* Return 0, or -ENOMEM if this is a guest kernel that has killed a process for lack of memory. */
int gn_capacity_check_guest_memory(const struct gn_environment *environment, struct gn_err *err);

/* Like gn_capacity_reserve(), but only for the limits that the guest kernel avoids, and without changing a
 * sysctl. The soft resource limits of the calling process are raised. */
int gn_capacity_check_limits(const struct gn_topology *t, const struct gn_environment *environment,
			     struct gn_err *err);

/*
 * Raise the kernel's limits on the neighbor (ARP) table and the packet input backlog to what the Ethernet
 * topology @t needs. This part of gn_capacity_reserve() is needed in the guest kernel too. Few runs reach
 * these limits, so a limit that cannot be raised causes only a warning.
 */
void gn_capacity_reserve_neighbors(const struct gn_topology *t, const struct gn_environment *environment);
