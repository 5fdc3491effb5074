/* SPDX-License-Identifier: MIT */
/* Builders of rtnetlink requests, as in request.h, for what only `lan: ethernet` has. */
#ifndef GN_NET_REQUEST_ETHERNET_H
#define GN_NET_REQUEST_ETHERNET_H

#include "net/request.h"
#include "topo/ethernet.h"

/* Of a bridge without ports: STP with the kernel's shortest timers, and VLANs, as @s has them. */
void gn_msg_switch(struct nlmsghdr *m, uint32_t index, const struct gn_setup *s);

/* Let a bridge forget the addresses that it has learnt. */
void gn_msg_forget(struct nlmsghdr *m, const char *bridge);

/* Let a bridge port carry a VLAN, with its tag or as the one without. */
void gn_msg_port_vlan(struct nlmsghdr *m, uint32_t index, uint16_t vlan, bool tagged);

/* A VLAN, tunnel or bridge of a node, down. */
void gn_msg_device(struct nlmsghdr *m, const struct gn_interface *i);

/* A macvlan, up, that takes all frames of the interface @lower. */
void gn_msg_passthru(struct nlmsghdr *m, const char *name, uint32_t index, uint32_t lower);

/* Let a VXLAN send to @remote, too, what it knows no place for. */
void gn_msg_vxlan_remote(struct nlmsghdr *m, uint32_t index, const struct gn_ip *remote);

void gn_msg_proxy_arp(struct nlmsghdr *m, uint32_t index);

/* Of either family; each takes the place of one that is there. An address brings the route to its network. */
void gn_msg_ip_address(struct nlmsghdr *m, uint32_t index, const struct gn_ip *ip);
void gn_msg_ip_neighbour(struct nlmsghdr *m, const struct gn_neighbour *n);
void gn_msg_ip_route(struct nlmsghdr *m, const struct gn_ip_route *r);

#endif
