/* SPDX-License-Identifier: MIT */
/*
 * Packet capture with eBPF, for links that netem shapes.
 *
 * A program at egress, before anything can drop the packet, numbers each packet and copies it into the ring.
 * A program at the other end of the link records the number again on arrival. The number travels in the
 * packet's flow hash (skb->hash).
 */
#pragma once

#include "live/netlink/namespace.h"
#include "live/shaper/tap.h"

struct gn_tap_attachment {
	const struct gn_topology *topology; /* borrowed until gn_tap_free(), like @netns */
	const struct gn_namespaces *netns;
	int packet_counter; /* eBPF array from which all taps of a network draw packet numbers */
	uint32_t handle;    /* tc filter handle, unique among the taps of a network */
};

/* Start a tap on the links that @o selects. Their interfaces must already have clsact qdiscs. The caller owns
 * *@ret. */
int gn_tap_attach(const struct gn_tap_attachment *at, const struct gn_tap_options *o, struct gn_tap **ret,
		  struct gn_err *err);
