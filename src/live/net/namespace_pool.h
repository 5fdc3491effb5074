/* SPDX-License-Identifier: MIT */
/*
 * A thread that creates the network namespaces of hosts and routers ahead of the network builder. This is
 * faster because creating links is serialized by one kernel lock, whereas creating a namespace mostly is
 * not.
 */
#pragma once

#include "topo/topology.h"

struct gn_netns_pool;

/* Start the thread that creates namespaces. It stores their file descriptors, owned by the caller, in
 * @namespaces in node order. @given is as for gn_network_build(). The arguments are borrowed. */
int gn_netns_pool_new(const struct gn_topology *t, const int *given, int *namespaces,
		      struct gn_netns_pool **ret, struct gn_err *err);

/* Wait for the network namespace of @node. Return: 0; 1 if @timeout expired; -Exxx if its creation failed. */
int gn_netns_pool_wait(struct gn_netns_pool *s, uint32_t node, gn_dur timeout, struct gn_err *err);

/* Stop creating namespaces, join the thread and free the pool. */
struct gn_netns_pool *gn_netns_pool_free(struct gn_netns_pool *s);
