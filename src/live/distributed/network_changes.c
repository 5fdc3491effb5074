/* SPDX-License-Identifier: MIT */
#include "live/distributed/network_changes.h"

#include <string.h>

static int relay(void *agents, uint32_t from, const struct gn_channel_message *m,
		 struct gn_err *err GN_UNUSED)
{
	for (uint32_t to = 0; to < gn_dispatcher_count(agents); to++)
		if (to != from)
			gn_dispatcher_send(agents, to, GN_MESSAGE_NETWORK_CHANGE, m->data, m->len);
	return 0;
}

void gn_network_changes_relay(struct gn_dispatcher *agents)
{
	gn_dispatcher_on(agents, GN_MESSAGE_NETWORK_CHANGE, relay, agents);
}

static void send_change(void *coordinator, const struct gn_network_change *n)
{
	gn_dispatcher_send(coordinator, 0, GN_MESSAGE_NETWORK_CHANGE, n, sizeof(*n));
}

static int follow(void *net, uint32_t from GN_UNUSED, const struct gn_channel_message *m, struct gn_err *err)
{
	struct gn_network_change n;

	if (m->len != sizeof(n))
		return gn_fail(err, -EBADMSG, "the report of a change in the network is malformed");
	memcpy(&n, m->data, sizeof(n));
	gn_network_follow(net, &n);
	return 0;
}

void gn_network_changes_exchange(struct gn_dispatcher *coordinator, struct gn_network *net)
{
	gn_dispatcher_on(coordinator, GN_MESSAGE_NETWORK_CHANGE, net ? follow : NULL, net);
	if (net)
		gn_network_on_change(net, send_change, coordinator);
}
