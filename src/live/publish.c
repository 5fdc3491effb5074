/* SPDX-License-Identifier: MIT */
#include "live/publish.h"

#include <sched.h>
#include <string.h>

#include "live/netlink/namespace.h"
#include "live/node/ipc_socket.h"
#include "live/node/enter.h"

#define RETRY_AFTER (100 * GN_MSEC) /* the collector normally sees an event within one tick */
enum { MAX_RETRIES_PER_CALL = 16 };

void gn_publish_send(const struct gn_topology *t, const struct gn_network *net, uint32_t node, uint32_t event,
		     const char *text)
{
	const struct gn_ipc_message m = { .kind = GN_IPC_PUBLISH, .event = event };
	GN_NETNS_GUARD guard = { -1 };
	struct gn_err err;

	if (gn_netns_guard_open(&guard, &err) < 0 || setns(gn_network_netns(net, node), CLONE_NEWNET) < 0)
		return;
	GN_CLEANUP(gn_close_p) int fd = gn_ipc_connect(t, node);

	if (fd >= 0)
		gn_ipc_request(fd, &m, text, strlen(text));
}

int gn_publish_manual(const struct gn_nodes *n, const struct gn_network *net, struct gn_event_relay *relay,
		      const char *text, struct gn_err *err)
{
	const struct gn_topology *t = n->topology;
	const char *space = strchr(text, ' ');
	GN_CLEANUP(gn_free_p) char *name = space ? strndup(text, (size_t)(space - text)) : gn_strdup(text);
	uint32_t node, event;

	if (!name)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (gn_node_find(t, name, &node, err) < 0)
		return -EINVAL;
	if (!gn_gossips(t, node))
		return gn_fail(err, -EINVAL,
			       "node %s cannot publish an event because it runs no gossip process", name);
	if (gn_is_cut_off(t, node))
		return gn_fail(err, -EINVAL, "%s " GN_CUT_OFF, name);
	if (!n->processes[node].pid || n->processes[node].ending)
		return gn_fail(err, -ESRCH,
			       "node %s cannot publish an event because its process is not running", name);
	if (!n->shared.event_table)
		return gn_fail(err, -ENOSPC,
			       "cannot publish: protocol %s fixes the number of events "
			       "at startup; set \"gossip.spare_events\" to reserve more",
			       t->gossip.protocol->name);
	const char *payload = space ? space + 1 : "";
	int r = gn_event_table_add(n->shared.event_table, node, payload, strlen(payload), &event, err);

	if (r == 0 && relay)
		gn_event_relay_publish(relay, event);
	else if (r == 0)
		gn_publish_send(t, net, node, event, payload);
	return r;
}

void gn_publish_retry(const struct gn_nodes *n, const struct gn_network *net, struct gn_event_relay *relay,
		      const struct gn_collector *c)
{
	const struct gn_topology *t = n->topology;
	const gn_time now = gn_now() - c->start;
	char text[GN_PAYLOAD_MAX + 1];
	struct gn_event_plan plan;

	for (uint32_t e = t->n_events, sent = 0;
	     sent < MAX_RETRIES_PER_CALL && e < gn_collector_end_of_events(c); e++) {
		if (c->published_events[e] || !gn_collector_event(c, e, &plan, text) ||
		    now < plan.at + RETRY_AFTER || !gn_gossips(t, plan.node) ||
		    gn_collector_is_lost(c, e, now))
			continue;
		const struct gn_node_process *p = &n->processes[plan.node];

		if (!p->pid || p->ending || p->paused)
			continue;
		if (relay)
			gn_event_relay_publish(relay, e);
		else
			gn_publish_send(t, net, plan.node, e, text);
		sent++;
	}
}
