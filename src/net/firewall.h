/* SPDX-License-Identifier: MIT */
/*
 * `masquerade`, `forward` and `drop`, as rules of iptables in its legacy form: the guest's kernel has
 * nf_tables for bridges only.
 */
#ifndef GN_NET_FIREWALL_H
#define GN_NET_FIREWALL_H

#include "topo/ethernet.h"
#include "topo/topology.h"

/* Does any node translate addresses? Does any drop ports? */
bool gn_firewall_has_nat(const struct gn_topology *t);
bool gn_firewall_has_drops(const struct gn_topology *t);

/* Return: 0, or -ENOENT: the topology needs iptables, which is not installed. */
int gn_firewall_installed(const struct gn_topology *t, struct gn_err *err);

/* Try one rule of each kind in the caller's namespace. Return: 0; -EOPNOTSUPP; -ENOPKG: no iptables. */
int gn_firewall_probe(struct gn_err *err);

/* Give a node its rules, if it has any. Its interfaces need not be there yet. */
int gn_firewall_load(const struct gn_topology *t, uint32_t node, int netns, struct gn_err *err);

#endif
