/* SPDX-License-Identifier: MIT */
/* A network under construction: what the phases of gn_network_build() share. */
#ifndef GN_NET_BUILDER_H
#define GN_NET_BUILDER_H

#include "net/internal.h"
#include "net/netlink.h"
#include "net/offload.h"
#include "net/supply.h"
#include "topo/ethernet.h"

struct builder {
	const struct gn_topology *t;
	struct gn_network *net;
	struct gn_plan plan;
	struct gn_nl_batch *batch;
	struct gn_steps *steps;
	struct gn_supply *supply;
	int switches; /* rtnetlink in their namespace, or -1 */
	bool ipv6;    /* the kernel has it */
	struct gn_offload offload;
	uint32_t wired; /* nodes */
	gn_network_progress *progress;
	gn_time reported;     /* to that, last */
	gn_time counted;      /* up to here the time is in net->took */
	gn_time rstp_changed; /* a port of Open vSwitch, last */
	void *context;
};

/* Before the nodes: bridges and their rule, shared queues, links between switches. */
int gn_build_switches(struct builder *b, struct gn_err *err);

/* For each host or router in turn; @socket: rtnetlink in its namespace. */
int gn_build_links(struct builder *b, uint32_t node, int socket,
		   struct gn_err *err);					  /* those it still lacks */
int gn_build_ports(struct builder *b, uint32_t node, struct gn_err *err); /* their ends at switches */
int gn_build_node(struct builder *b, uint32_t node, int socket, struct gn_err *err); /* interfaces, routes */

/* After the nodes: which address is behind which port. */
int gn_build_entries(struct builder *b, struct gn_err *err);

/* At all hooks: what can cut a link, if this kernel can, and the way to where a switch's members share their
 * rate. */
int gn_build_filters(struct builder *b, struct gn_err *err);

/* Start the switches of Open vSwitch, if there are any. Are they still looking for their spanning trees?
 * Return: positive if so, 0 or -Exxx. */
int gn_build_rstp(struct builder *b, struct gn_err *err);
int gn_build_rstp_unsettled(struct builder *b, struct gn_err *err);

/* Wait until every end of every link that is to carry frames does. */
int gn_build_wait_up(struct builder *b, struct gn_err *err);

/* On an ethernet, in place of gn_build_node(): the ports; and all else of all nodes once the links are up, as
 * what stands on a port without a carrier would take a second to notice that it has come. */
int gn_build_ethernet_ports(struct builder *b, uint32_t node, int socket, struct gn_err *err);
int gn_build_ethernet_nodes(struct builder *b, struct gn_err *err);

/* What a bridge needs before it has ports; and a port, which is raised. */
void gn_build_queue_ethernet_switch(struct builder *b, const struct gn_bridge *bridge);
void gn_build_queue_ethernet_port(struct builder *b, const char *element, const struct gn_interface *i);

/* Tell the caller how far the build is, if it is time to. Return: his answer. */
int gn_build_report(struct builder *b, struct gn_err *err);

/* Is the node at an end (0, 1) of a link a switch? */
bool gn_build_is_switch(const struct builder *b, uint32_t link, int end);

/* "link A - B", for error texts. */
#define GN_LINK_NAME_MAX 192
void gn_build_link_name(const struct builder *b, uint32_t link, char name[GN_LINK_NAME_MAX]);

/* MAC address of an interface of a switch: the second byte tells it from a node's. */
void gn_build_switch_mac(uint32_t index, uint8_t mac[6]);

/* Make a port, whose link is @element in error texts, part of a bridge of the plan. */
void gn_build_queue_enslave(struct builder *b, const char *element, uint32_t index, uint32_t bridge);

/* A veth pair, both ends down, through a socket at its end @near. Where there is a switch, it is that end. */
void gn_build_queue_link(struct builder *b, uint32_t link, int near);

/* What an end gets while it is down, as it would cost a grace period later: no offloads, netem, hooks. */
int gn_build_queue_end(struct builder *b, uint32_t link, int end, struct gn_err *err);
void gn_build_queue_hooks(struct builder *b, uint32_t link, int end);

#endif
