/* SPDX-License-Identifier: MIT */
/* Carries each struct gn_network_change from an agent through the coordinator to the other agents. */
#ifndef GN_LIVE_DISTRIBUTED_NETWORK_CHANGES_H
#define GN_LIVE_DISTRIBUTED_NETWORK_CHANGES_H

#include "live/channel/dispatcher.h"
#include "live/net/network.h"

/* In the coordinator, pass each change on to the other agents. */
void gn_network_changes_relay(struct gn_dispatcher *agents);

/* In an agent, send and follow the changes of @net. Call this function before the barrier that follows the
 * build, and again with NULL before @net is freed. */
void gn_network_changes_exchange(struct gn_dispatcher *coordinator, struct gn_network *net);

#endif
