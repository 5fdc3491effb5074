/* SPDX-License-Identifier: MIT */
/* The definition of struct gn_network, the state of an emulated network. Only the code in live/net, which
 * builds and changes the network, uses this header. */
#pragma once

#include "live/net/daemons/daemon.h"
#include "live/net/network.h"
#include "live/netlink/namespace.h"
#include "live/shaper/user/user_shaper.h"
#include "util/buffer.h"

/* The state of a link for the fault that simulates unplugging its cable (gn_network_unplug()). */
struct gn_cable {
	bool pulled;
	struct gn_buffer lost; /* netlink messages that restore the addresses, neighbors and routes */
};

struct gn_network {
	const struct gn_topology *topology; /* borrowed until the network is freed */
	struct gn_namespaces netns;
	struct gn_shaper *shaper;
	struct gn_cable *cables; /* by link; NULL until a cable is first unplugged */
	struct gn_daemons daemons;
	struct gn_ovs *ovs; /* NULL if no switch runs on Open vSwitch */
	gn_dur phase_time[GN_BUILD_PHASES];
	struct gn_tree_watch *trees;	    /* while one exists; borrowed */
	bool lacks_multicast, lacks_routes; /* these become gaps of the run */
	/* Only an agent has the remaining fields. */
	struct gn_barrier barrier;
	gn_network_notify *notify;
	void *notify_context;
};

/* Report a change to the other agents of a distributed run, if there are any. */
static inline void gn_network_tell_agents(const struct gn_network *net, struct gn_network_change n)
{
	if (net->notify)
		net->notify(net->notify_context, &n);
}

static inline struct gn_wire *gn_network_wire(const struct gn_network *net)
{
	return &((struct gn_user_shaper *)net->shaper)->wire;
}

/* Return the flags, such as IFF_UP, of an interface in the namespace of @socket; 0 if it does not exist. */
int gn_interface_flags(int socket, uint32_t index);

/* Allocate a network without a shaper or any kernel objects. */
struct gn_network *gn_network_new(const struct gn_topology *t);

/* Return the namespace that has the ends of the links of @node. For a sidecar, it is not gn_network_netns().
 */
int gn_network_link_netns(const struct gn_network *net, uint32_t node);
