/* SPDX-License-Identifier: MIT */
/*
 * Which member dials the TCP connection of a stream, for the simulator and the gossip process. Normally that
 * is the sender. A GossipSub member whose firewall drops the gossip port cannot be dialed, so its peers send
 * over the connections that it has dialed, as in libp2p. The plan decides this, and not a failed attempt, so
 * that both ends agree and the streams between all other members are unaffected.
 */
#pragma once

#include "proto/proto.h"
#include "topo/ethernet.h"

/* Return whether the key `drop` keeps all TCP connections from the gossip port of @member. */
static inline bool gn_is_outbound_only(const struct gn_topology *t, uint32_t member)
{
	const struct gn_setup *s = t->ethernet ? &t->ethernet->setups[gn_node_of(t, member)] : NULL;

	for (uint32_t i = 0; s && i < s->n_drops; i++)
		if (s->drops[i].tcp && s->drops[i].number == t->gossip.port)
			return true;
	return false;
}

/* Return whether the stream from the member @from to @to uses the connection that @to has dialed. */
static inline bool gn_is_return_stream(const struct gn_topology *t, uint32_t from, uint32_t to)
{
	return gn_is_outbound_only(t, to) && !gn_is_outbound_only(t, from) &&
	       gn_dials_all_peers(t->gossip.protocol);
}
