/* SPDX-License-Identifier: MIT */
/* The namespaces of a network's hosts and routers, made by a thread ahead of the builder. Links are made one
 * at a time, under one lock of the kernel; most of a namespace needs no lock. */
#ifndef GN_NET_SUPPLY_H
#define GN_NET_SUPPLY_H

#include "topo/topology.h"

struct gn_supply;

/* @namespaces: by node, filled in that order; the descriptors are the caller's. Borrowed, as @t. */
int gn_supply_new(const struct gn_topology *t, int *namespaces, struct gn_supply **ret, struct gn_err *err);

/* Wait for the namespace of @node. Return: 0; 1: not there within @patience; -Exxx: it will never be. */
int gn_supply_wait(struct gn_supply *s, uint32_t node, gn_dur patience, struct gn_err *err);

/* No more are made. */
struct gn_supply *gn_supply_free(struct gn_supply *s);

#endif
