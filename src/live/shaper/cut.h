/* SPDX-License-Identifier: MIT */
/*
 * Fault injection in a running network: links that go down, partitions and cuts.
 *
 * Every interface has two small eBPF programs, one at egress (before the netem queue) and one at ingress.
 * All programs read the same maps, so one write takes effect at every interface at once. Packets are
 * dropped silently: the sender gets no error and the interface stays up.
 *
 * The egress program also writes the send time (the field `sent` of gossipnet/protocol.h) into each gossip
 * datagram that leaves its originating node.
 */
#pragma once

#include "live/netlink/netlink.h"
#include "topo/schedule/active_faults.h"

struct gn_cut;

/**
 * gn_cut_new() - load the eBPF programs for link failures and partitions, with all links up.
 * @t: read only during the call; must have at least one link.
 * @relays: also load the program for ports of Open vSwitch; see gn_cut_queue().
 * @ret: owned by the caller. Attached programs keep working after gn_cut_free().
 *
 * Return: 0 or -Exxx.
 */
int gn_cut_new(const struct gn_topology *t, bool relays, struct gn_cut **ret, struct gn_err *err);
struct gn_cut *gn_cut_free(struct gn_cut *c);

/*
 * Queue the netlink requests that attach the eBPF programs for link failures and partitions to an
 * interface that has a clsact qdisc. @index must come from gn_link_ifindex(), because the programs derive
 * the link from it. The programs also stamp the send time into locally generated gossip datagrams. Set
 * @relays for a port of Open vSwitch to prevent that, because frames that it forwards look locally
 * generated. @what describes the request in error messages.
 */
void gn_cut_queue(struct gn_nl_batch *b, const struct gn_cut *c, uint32_t index, bool relays,
		  const char *what);

/* Take @n links down, or bring them up, all at once. A link that goes down loses its packets in flight,
 * even if it is up again before they would arrive. Return: 0 or -Exxx. */
int gn_cut_links(struct gn_cut *c, const uint32_t *links, uint32_t n, bool down, struct gn_err *err);

/* Drop the packets that @reach blocks, or none if it is NULL. The change applies to all packets at once,
 * including those in flight. Return: 0 or a negative errno. */
int gn_cut_partition(struct gn_cut *c, const struct gn_reachability *reach, struct gn_err *err);

/* Read how many packets partitions and down links have dropped so far. Return: 0 or -Exxx. */
int gn_cut_drops(const struct gn_cut *c, uint64_t *ret_partition, uint64_t *ret_down, struct gn_err *err);
