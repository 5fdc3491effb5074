/* SPDX-License-Identifier: MIT */
/* Publishes a gossip event from a node of a running network at the user's request (`gossipnet publish`). */
#ifndef GN_LIVE_PUBLISH_H
#define GN_LIVE_PUBLISH_H

#include "live/net/network.h"
#include "live/collector.h"
#include "live/event_relay.h"
#include "live/process/processes.h"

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

/* Send a publish request to the IPC socket of the gossip process of the local @node. */
void gn_publish_send(const struct gn_topology *t, const struct gn_network *net, uint32_t node, uint32_t event,
		     const char *text);

/* Resend each request to publish a gossip event that the publishing node has not logged yet. Such a
 * request is lost if it arrives before the node's process has started, or if the socket buffer is full. */
void gn_publish_retry(const struct gn_nodes *n, const struct gn_network *net, struct gn_event_relay *relay,
		      const struct gn_collector *c);

#endif
