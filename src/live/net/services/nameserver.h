/* SPDX-License-Identifier: MIT */
/*
 * Storage of an emulated node's DNS server address in topologies with `lan: ethernet`. DHCP can change the
 * address at any time, and a process that enters the node must find it given only the node's network
 * namespace. The address is therefore stored in that namespace, as the interface alias of `lo`.
 */
#pragma once

#include "live/netlink/netlink.h"
#include "util/ip.h"

/* Queue a netlink request that stores a node's DNS server address as the interface alias of `lo`. A
 * @server of address family 0 means that the node has no DNS server. */
void gn_nameserver_store(struct gn_nl_batch *b, const struct gn_ip *server);

/* Read the DNS server address stored in the current network namespace. Return whether one was stored. */
bool gn_nameserver_read(struct gn_ip *ret);
