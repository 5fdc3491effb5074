/* SPDX-License-Identifier: MIT */
/*
 * Publishes the gossip events that are added during a run, as by `gossipnet publish`.
 *
 * In a distributed run, a relay keeps the event tables (live/node/event_table.h) of all machines equal. The
 * coordinator numbers each event, and sends it to all agents. The origin may publish the event only when all
 * of them have confirmed it, because a datagram that carries it can be faster than a control message.
 */
#pragma once

#include "live/channel/dispatcher.h"
#include "live/collector/collector.h"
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

/**
 * gn_publish_manual() - make a node's gossip process publish an event.
 * @relay: NULL unless this is the coordinator of a distributed run.
 * @text: the node name, a space, and the payload of the event.
 *
 * Return: 0; -EINVAL if the node does not exist or does not gossip, or the payload is empty; -ESRCH if its
 * process is not running; -ENOSPC if there is no capacity for more events; or another negative errno.
 */
int gn_publish_manual(const struct gn_nodes *n, const struct gn_network *net, struct gn_event_relay *relay,
		      const char *text, struct gn_err *err);

/* Resend each request to publish a gossip event that the publishing node has not logged yet. Such a
 * request is lost if it arrives before the node's process has started, or if the socket buffer is full. */
void gn_publish_retry(const struct gn_nodes *n, const struct gn_network *net, struct gn_event_relay *relay,
		      const struct gn_collector *c);
