/* SPDX-License-Identifier: MIT */
/*
 * Keeps the event tables (node/event_table.h) of a distributed run equal. The coordinator numbers each event
 * that is added during the run, and sends it to all agents. The origin may publish the event only when all of
 * them have confirmed it, because a datagram that carries it can be faster than a control message.
 */
#ifndef GN_LIVE_EVENT_RELAY_H
#define GN_LIVE_EVENT_RELAY_H

#include "live/channel/dispatcher.h"
#include "live/process/processes.h"

struct gn_event_relay;

/*
 * Call this function after gn_nodes_init() and before the first program starts. The relay then works from
 * @loop and the handlers of @d. *@net is read when an event is published. *@ret stays NULL if @d is NULL or
 * no events can be added. Call gn_event_relay_free() even after a failure.
 */
int gn_event_relay_new(const struct gn_nodes *nodes, struct gn_network *const *net,
		       struct gn_event_loop *loop, struct gn_dispatcher *d, struct gn_event_relay **ret,
		       struct gn_err *err);
void gn_event_relay_free(struct gn_event_relay *r);

/* In the coordinator, have @event of its table published by the gossip process of its origin. An event that
 * has been added since the last call is first sent to the agents. */
void gn_event_relay_publish(struct gn_event_relay *r, uint32_t event);

#endif
