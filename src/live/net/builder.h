/* SPDX-License-Identifier: MIT */
/* The state and the phases of gn_network_build(), which creates the kernel objects of an emulated network.
 * build.c runs the phases; the build_*.c files and wait.c implement them. */
#pragma once

#include "live/net/bridges.h"
#include "live/net/namespace_pool.h"
#include "live/net/state.h"
#include "live/netlink/offload.h"
#include "live/shaper/netem_shaper.h"

#define GN_PROGRESS_INTERVAL (20 * GN_MSEC)

struct builder {
	const struct gn_topology *t;
	struct gn_network *net;
	struct gn_build_options o;
	bool shaper_addresses_frames;  /* see gn_network_needs_shaper_for_switches() */
	bool pins_neighbors;	       /* see gn_build_needs_permanent_neighbors() */
	struct gn_netem_shaper *netem; /* net->shaper is one of these two, and the other is NULL */
	struct gn_user_shaper *user;
	struct gn_bridge_plan plan;
	struct gn_nl_batch *batch;
	struct gn_netns_pool *pool;
	int switches;			/* rtnetlink socket in the namespace of the switches, or -1 */
	bool ipv6;			/* whether the kernel supports IPv6 */
	bool lacks_vxlan, lacks_bridge; /* found out while creating the devices of `networks:` */
	struct gn_offload offload;
	uint32_t wired;	      /* number of nodes configured so far */
	gn_time reported;     /* time of the last progress callback */
	gn_time counted;      /* time up to which net->phase_time has been updated */
	gn_time rstp_changed; /* time of the last port change in Open vSwitch */
};

/* Return whether the Ethernet of @t could overflow the kernel's neighbor table, and warn if so. */
bool gn_build_needs_permanent_neighbors(const struct gn_topology *t);

/* Create the switches: their bridges, the nf_tables rule that replaces ARP, the queues for links that
 * share one rate limit, and the links between switches. */
int gn_build_switches(struct builder *b, struct gn_err *err);

/* Create the veth pairs of the host or router @node that do not exist yet. @socket is an rtnetlink socket
 * in the node's namespace. Call gn_build_ports() next. */
int gn_build_links(struct builder *b, uint32_t node, int socket, struct gn_err *err);

/* Create the local switch ports to which the links of the host or router @node lead. gn_build_links()
 * includes this step, which is the only one besides gn_build_ports() for a node of another machine. */
int gn_build_links_to_switches(struct builder *b, uint32_t node, struct gn_err *err);

/* Configure the switch ports to which the links of the host or router @node lead. */
int gn_build_ports(struct builder *b, uint32_t node, struct gn_err *err);

/* Add the static forwarding entries to the bridges, after all nodes are built. */
int gn_build_entries(struct builder *b, struct gn_err *err);

/* Attach the tc filters to both ends of all links: the eBPF programs for fault injection, if the kernel
 * supports them, and the redirects to a common queue for links that share one rate limit. With the
 * userspace shaper, attach its bypasses instead. */
int gn_build_filters(struct builder *b, struct gn_err *err);

/* Load the eBPF program that forwards frames directly between the ports of the switch @node, bypassing its
 * bridges. @ret receives the program's file descriptor, which the caller owns. */
int gn_shortcut_load(const struct gn_topology *t, const struct gn_bridge_plan *plan, uint32_t node, int *ret,
		     struct gn_err *err);

/* Start Open vSwitch if any switch needs it to run RSTP. */
int gn_build_rstp(struct builder *b, struct gn_err *err);

/* Return a positive number while the RSTP spanning trees in Open vSwitch are still converging, 0 once they
 * have converged, or a negative errno. */
int gn_build_rstp_unsettled(struct builder *b, struct gn_err *err);

/* Wait until both ends of every link that is not blocked can carry frames. */
int gn_build_wait_up(struct builder *b, struct gn_err *err);

/* Configure the interfaces and routes of the host or router @node. @socket is an rtnetlink socket in the
 * node's namespace. */
int gn_build_direct_node(struct builder *b, uint32_t node, int socket, struct gn_err *err);

/* Bring up the ports of @node in a topology with `lan: ethernet`. @socket is an rtnetlink socket in the
 * node's namespace. gn_build_ethernet_nodes() completes the configuration later. */
int gn_build_ethernet_ports(struct builder *b, uint32_t node, int socket, struct gn_err *err);

/* Complete the configuration of all nodes once the links are up: an interface such as a VLAN that is created
 * on a port without carrier takes a second to notice the carrier. */
int gn_build_ethernet_nodes(struct builder *b, struct gn_err *err);

/* Apply the nodes' own sysctls. Call this function last, because they may name any interface and override
 * any default. */
int gn_build_sysctls(struct builder *b, struct gn_err *err);

/* Call the network build's progress callback if the next report is due. Return: the callback's result, or
 * 0 if it was not called. */
static inline int gn_build_report(struct builder *b, struct gn_err *err)
{
	const gn_time now = gn_now();

	if (!b->o.progress || now < b->reported + GN_PROGRESS_INTERVAL)
		return 0;
	b->reported = now;
	return b->o.progress(b->o.context, b->net, b->t->ethernet ? 0 : b->wired, err);
}

/* Return whether the node at the end @end (0 or 1) of @link is a switch. */
static inline bool gn_build_is_switch(const struct builder *b, uint32_t link, int end)
{
	return gn_bridges(b->t->nodes[b->t->links[link].node[end]].kind);
}

enum { GN_LINK_NAME_MAX = 192 };

/* Format the name of a link for error messages: "link A - B". Return: @name. */
static inline const char *gn_build_link_name(const struct builder *b, uint32_t link,
					     char name[GN_LINK_NAME_MAX])
{
	const uint32_t *ends = b->t->links[link].node;

	snprintf(name, GN_LINK_NAME_MAX, "link %s - %s", b->t->nodes[ends[0]].name,
		 b->t->nodes[ends[1]].name);
	return name;
}

/* Queue a netlink request that makes the interface @index a port of the bridge b->plan.bridges[@bridge].
 * @element names the link in error messages. */
void gn_build_queue_enslave(struct builder *b, const char *element, uint32_t index, uint32_t bridge);

/*
 * Create the interfaces at the local ends of @link, which stay down, or queue the requests for that. The
 * builder's netlink socket must be in the namespace of the end @near (0 or 1). If one end is at a switch,
 * @near must be that end.
 */
int gn_build_queue_link(struct builder *b, uint32_t link, int near, struct gn_err *err);

/* Disable the offloads of a link end and queue the qdiscs that it needs. Do this while the interface is
 * down, because later each change would cost an RCU grace period. */
int gn_build_queue_end(struct builder *b, uint32_t link, int end, struct gn_err *err);
void gn_build_queue_hooks(struct builder *b, uint32_t link, int end);
