/* SPDX-License-Identifier: MIT */
/*
 * A NAT for UDP with the mapping, the filtering and the timeout of RFC 4787, for `masquerade` with options.
 *
 * Connection tracking knows only flows between two endpoints, so it cannot express a mapping that several
 * peers share. The state is therefore in nf_tables sets, whose elements each outbound packet refreshes:
 *
 *	mappings	inside endpoint, and a part of the remote one -> external port
 *	owners		external endpoint -> inside endpoint
 *	permitted	external port, and a part of the remote endpoint
 *	taken		external ports, for twice the timeout, by when no tracked flow refers to them
 *
 * Connection tracking only rewrites the packets, and the ICMP errors about them. Inbound packets are tracked
 * in a zone whose number is their external port. They thus never refresh an outbound flow or collide with
 * one, and the result does not depend on which side sends first.
 *
 * The rules precede those of firewall.h, which keep the other protocols, the forwarded ports and the router's
 * own traffic. They are netlink messages, because the language of nft(8) cannot use a random number as a
 * port.
 */
#pragma once

#include "topo/ethernet.h"

/* Install the rules for @i->nat in the network namespace @netns. The interface need not exist yet. */
int gn_nat_install(const struct gn_interface *i, int netns, struct gn_err *err);

/* Read how many packets that NAT has dropped for lack of a port or of memory. @ret stays unchanged if the
 * node has removed the rules. */
int gn_nat_count_dropped(const struct gn_interface *i, int netns, uint64_t *ret, struct gn_err *err);
