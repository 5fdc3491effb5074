/* SPDX-License-Identifier: MIT */
/* Loads the firewall and NAT rules for the topology keys `masquerade`, `forward` and `drop` with iptables,
 * and checks beforehand that the machine can do so. Legacy iptables is tried first, because the guest
 * kernel has nf_tables only for bridges. Its nftables variant is the alternative: the kernel loads those
 * modules on demand, even for an ordinary user, whereas ip_tables and ip6_tables take modprobe. */
#pragma once

#include "topo/ethernet.h"

/* Return whether any node of the topology has firewall rules that drop packets by port. */
bool gn_firewall_has_drops(const struct gn_topology *t);

/* Return whether the topology needs such rules for IPv6 too. */
bool gn_firewall_has_ipv6(const struct gn_topology *t);

/* Return 0, or -ENOENT if the topology needs iptables and iptables is not installed. */
int gn_firewall_installed(const struct gn_topology *t, struct gn_err *err);

/* Test iptables or ip6tables by loading one rule of each kind into the caller's network namespace. Return: 0;
 * -EOPNOTSUPP if the kernel rejects a rule; -ENOPKG if iptables is not installed. */
int gn_firewall_probe(bool ipv6, struct gn_err *err);

/* Load the iptables rules of @node and those of nat.h, if it has any. @t must have `lan: ethernet`. The
 * node's interfaces need not exist yet. */
int gn_firewall_load(const struct gn_topology *t, uint32_t node, int netns, struct gn_err *err);
