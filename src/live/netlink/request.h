/* SPDX-License-Identifier: MIT */
/* Builders of rtnetlink requests. Each function fills an empty header from gn_nl_request() and makes no
 * system call. IPv4 addresses are in host byte order. */
#pragma once

#include <net/if.h>

#include "live/netlink/netlink.h"
#include "topo/ethernet.h"

#define GN_LOOPBACK 1 /* index of `lo` in every network namespace */

struct gn_veth_end {
	char name[IFNAMSIZ];
	uint32_t index; /* interface index, chosen by the caller */
	uint8_t mac[6];
	int netns;    /* -1: the namespace of the socket */
	uint32_t mtu; /* 0: the kernel's default */
};

/* Create a bridge without STP or multicast snooping. @alias is only shown to the user. */
void gn_msg_bridge(struct nlmsghdr *m, const char *name, uint32_t index, const uint8_t mac[6],
		   const char *alias);

/* Create a veth pair with both ends down. end[0] must be in the socket's namespace, and becomes a port of
 * the bridge @master unless @master is 0. */
void gn_msg_veth(struct nlmsghdr *m, const struct gn_veth_end end[2], uint32_t master);

/* Delete the interface @index; for a veth, both ends. */
void gn_msg_remove_link(struct nlmsghdr *m, uint32_t index);

/* Assign the ID (nsid) by which the socket's namespace refers to the namespace @netns. */
void gn_msg_netns_id(struct nlmsghdr *m, int netns, uint32_t id);

void gn_msg_enslave(struct nlmsghdr *m, uint32_t index, uint32_t master);

void gn_msg_get_link(struct nlmsghdr *m, uint32_t index);

/*
 * Configure an interface that is still down: set @forwarding, and disable reverse path filtering and
 * redirects. With @ipv6, also disable IPv6 address generation, so that the interface sends no neighbor
 * discovery.
 */
void gn_msg_settings(struct nlmsghdr *m, uint32_t index, bool forwarding, bool ipv6);

void gn_msg_up(struct nlmsghdr *m, uint32_t index);

void gn_msg_down(struct nlmsghdr *m, uint32_t index);

/* Limit an interface to one TCP segment per packet. Even with offloads disabled, TCP otherwise passes many
 * segments as one packet, and netem would delay and drop them together. */
void gn_msg_one_segment(struct nlmsghdr *m, uint32_t index);

/* Bring up a bridge port with MAC learning disabled. With @flood, the port gets unknown unicast frames. */
void gn_msg_port_up(struct nlmsghdr *m, uint32_t index, bool flood);

/* Add a static forwarding entry: @mac is reached through the bridge port @index. */
void gn_msg_fdb(struct nlmsghdr *m, uint32_t index, const uint8_t mac[6]);

/* Add a clsact qdisc, whose ingress and egress hooks take tc filters. Egress comes before the root qdisc. */
void gn_msg_clsact(struct nlmsghdr *m, uint32_t index);
void gn_msg_remove_clsact(struct nlmsghdr *m, uint32_t index);

/* Attach the eBPF program with the file descriptor @program to a clsact hook. Packets for which the
 * program returns no verdict continue to the next filter. */
void gn_msg_program(struct nlmsghdr *m, uint32_t index, bool ingress, int program);

/* Attach an eBPF forwarding program to the ingress hook, after all other filters. */
void gn_msg_shortcut(struct nlmsghdr *m, uint32_t index, int program);

/* Attach the capture @program: at egress before any filter can drop a packet, or at @ingress after the filter
 * for faults, so that it sees only real arrivals. @handle distinguishes several captures. */
void gn_msg_tap(struct nlmsghdr *m, uint32_t index, bool ingress, int program, uint32_t handle);

/* Build a request that detaches the packet capture program with the tc handle @handle from the interface
 * @index. */
void gn_msg_untap(struct nlmsghdr *m, uint32_t index, bool ingress, uint32_t handle);

/* Create an ifb device, which queues the packets redirected to it and then returns them to their origin. */
void gn_msg_ifb(struct nlmsghdr *m, const char *name, uint32_t index, const char *alias);

/* Build a request for a tc filter that redirects all ingress or egress packets of the interface @index
 * to the egress of the interface @to. The filter runs after the eBPF program for fault injection. */
void gn_msg_redirect(struct nlmsghdr *m, uint32_t index, bool ingress, uint32_t to);
void gn_msg_remove_redirect(struct nlmsghdr *m, uint32_t index, bool ingress);

/* Add an IPv4 address without the prefix route that the kernel normally adds. */
void gn_msg_address(struct nlmsghdr *m, uint32_t index, uint32_t ip, uint8_t bits);

/* Add a permanent neighbor entry, which needs no ARP, never expires and does not count toward gc_thresh. */
void gn_msg_neighbor(struct nlmsghdr *m, uint32_t index, uint32_t ip, const uint8_t mac[6]);

struct gn_msg_route {
	uint32_t prefix;
	uint8_t bits;
	uint32_t index; /* outgoing interface */
	/* Next hop, which is assumed to be on-link. The route has no gateway if this is 0 or equals a /32
	 * @prefix. */
	uint32_t gateway;
	uint32_t source; /* preferred source address */
};
void gn_msg_route(struct nlmsghdr *m, const struct gn_msg_route *r);

/* ---- only for `lan: ethernet` ---- */

/* Configure STP, with the kernel's shortest timers, and VLAN filtering on a bridge that has no ports yet. */
void gn_msg_switch(struct nlmsghdr *m, uint32_t index, const struct gn_setup *s);

void gn_msg_flush_fdb(struct nlmsghdr *m, const char *bridge);

/* Add a bridge port to a VLAN, either tagged or as the port's untagged VLAN. */
void gn_msg_port_vlan(struct nlmsghdr *m, uint32_t index, uint16_t vlan, bool tagged);

/* Build a netlink request that creates the VLAN, tunnel or bridge interface that @i describes. The
 * interface stays down. */
void gn_msg_device(struct nlmsghdr *m, const struct gn_interface *i);

/* Create and bring up a passthru macvlan, which receives all frames of the interface @lower. */
void gn_msg_passthru(struct nlmsghdr *m, const char *name, uint32_t index, uint32_t lower);

/* Add @remote to the endpoints to which a VXLAN interface floods frames with an unknown destination. */
void gn_msg_vxlan_remote(struct nlmsghdr *m, uint32_t index, const struct gn_ip *remote);

void gn_msg_proxy_arp(struct nlmsghdr *m, uint32_t index);
/* Let another address of the same subnet take over when the first address of an interface is removed. */
void gn_msg_promote_secondaries(struct nlmsghdr *m, uint32_t index);

/* Build a request that adds or replaces an IPv4 or IPv6 address, with its prefix route, on the interface
 * @index. */
void gn_msg_ip_address(struct nlmsghdr *m, uint32_t index, const struct gn_ip *ip);

/* Build a request that adds or replaces the IPv4 or IPv6 neighbor entry @n. */
void gn_msg_ip_neighbor(struct nlmsghdr *m, const struct gn_neighbor *n);

/* Build a request that adds or replaces the IPv4 or IPv6 route @r. */
void gn_msg_ip_route(struct nlmsghdr *m, const struct gn_ip_route *r);

/* Add a rule that looks up packets from the prefix @from in @table. The rules of longer prefixes come first,
 * and all precede that of the main table. */
void gn_msg_source_rule(struct nlmsghdr *m, const struct gn_ip *from, uint32_t table);
