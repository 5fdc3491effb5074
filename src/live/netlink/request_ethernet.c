/* SPDX-License-Identifier: MIT */
#include "live/netlink/request_ethernet.h"

#include <arpa/inet.h>
#include <linux/if_bridge.h>
#include <linux/if_tunnel.h>
#include <linux/rtnetlink.h>

enum { TUNNEL_TTL = 64 }; /* traceroute fails if the tunnel inherits the inner packet's TTL */

static void put_header(struct nlmsghdr *m, uint16_t type, uint8_t family, uint32_t index)
{
	struct ifinfomsg *i = mnl_nlmsg_put_extra_header(m, sizeof(*i));

	m->nlmsg_type = type;
	i->ifi_family = family;
	i->ifi_index = (int)index;
}

static void put_ip(struct nlmsghdr *m, uint16_t type, const struct gn_ip *ip)
{
	if (ip->family)
		mnl_attr_put(m, type, gn_ip_size(ip), ip->bytes);
}

void gn_msg_switch(struct nlmsghdr *m, uint32_t index, const struct gn_setup *s)
{
	put_header(m, RTM_NEWLINK, AF_UNSPEC, index);
	const struct gn_msg_nests info = gn_msg_begin_kind(m, "bridge");

	mnl_attr_put_u32(m, IFLA_BR_FORWARD_DELAY, 200); /* hundredths of a second */
	mnl_attr_put_u32(m, IFLA_BR_HELLO_TIME, 100);
	mnl_attr_put_u32(m, IFLA_BR_MAX_AGE, 600);
	mnl_attr_put_u16(m, IFLA_BR_PRIORITY, s->priority);
	mnl_attr_put_u32(m, IFLA_BR_STP_STATE, s->stp != GN_STP_OFF);
	if (s->vlans) {
		mnl_attr_put_u8(m, IFLA_BR_VLAN_FILTERING, 1);
		mnl_attr_put_u16(m, IFLA_BR_VLAN_DEFAULT_PVID, 0);
	}
	gn_msg_end_nests(m, info);
}

void gn_msg_flush_fdb(struct nlmsghdr *m, const char *bridge)
{
	put_header(m, RTM_NEWLINK, AF_UNSPEC, 0);
	mnl_attr_put_strz(m, IFLA_IFNAME, bridge);
	const struct gn_msg_nests info = gn_msg_begin_kind(m, "bridge");

	mnl_attr_put(m, IFLA_BR_FDB_FLUSH, 0, "");
	gn_msg_end_nests(m, info);
}

void gn_msg_port_vlan(struct nlmsghdr *m, uint32_t index, uint16_t vlan, bool tagged)
{
	const struct bridge_vlan_info info = {
		.flags = tagged ? 0 : BRIDGE_VLAN_INFO_PVID | BRIDGE_VLAN_INFO_UNTAGGED, .vid = vlan
	};

	put_header(m, RTM_SETLINK, AF_BRIDGE, index);
	struct nlattr *spec = mnl_attr_nest_start(m, IFLA_AF_SPEC);
	mnl_attr_put(m, IFLA_BRIDGE_VLAN_INFO, sizeof(info), &info);
	mnl_attr_nest_end(m, spec);
}

static void put_device_data(struct nlmsghdr *m, const struct gn_interface *i)
{
	const uint32_t parent = i->parent ? i->parent->index : 0;
	const bool gre = i->type == GN_INTERFACE_GRE;

	switch (i->type) {
	case GN_INTERFACE_VXLAN:
		mnl_attr_put_u32(m, IFLA_VXLAN_ID, i->vni);
		mnl_attr_put_u16(m, IFLA_VXLAN_PORT, htons(GN_VXLAN_PORT));
		mnl_attr_put_u32(m, IFLA_VXLAN_LINK, parent);
		put_ip(m, IFLA_VXLAN_LOCAL, &i->local);
		break;
	case GN_INTERFACE_IPIP:
	case GN_INTERFACE_GRE:
		mnl_attr_put_u32(m, gre ? IFLA_GRE_LINK : IFLA_IPTUN_LINK, parent);
		mnl_attr_put_u8(m, gre ? IFLA_GRE_TTL : IFLA_IPTUN_TTL, i->inherits_ttl ? 0 : TUNNEL_TTL);
		put_ip(m, gre ? IFLA_GRE_LOCAL : IFLA_IPTUN_LOCAL, &i->local);
		put_ip(m, gre ? IFLA_GRE_REMOTE : IFLA_IPTUN_REMOTE, i->remotes);
		break;
	case GN_INTERFACE_VLAN:
		mnl_attr_put_u16(m, IFLA_VLAN_ID, i->vlan);
		break;
	case GN_INTERFACE_BRIDGE:
		mnl_attr_put_u8(m, IFLA_BR_MCAST_SNOOPING, 0);
		break;
	case GN_INTERFACE_PORT:
		break;
	}
}

void gn_msg_device(struct nlmsghdr *m, const struct gn_interface *i)
{
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	put_header(m, RTM_NEWLINK, AF_UNSPEC, i->index);
	mnl_attr_put_strz(m, IFLA_IFNAME, i->name);
	mnl_attr_put_u32(m, IFLA_GSO_MAX_SEGS, 1); /* as gn_msg_one_segment() */
	if (gn_carries_frames(i))
		mnl_attr_put(m, IFLA_ADDRESS, sizeof(i->mac), i->mac);
	if (i->mtu)
		mnl_attr_put_u32(m, IFLA_MTU, i->mtu);
	if (i->type == GN_INTERFACE_VLAN)
		mnl_attr_put_u32(m, IFLA_LINK, i->parent->index);
	const struct gn_msg_nests info = gn_msg_begin_kind(m, gn_interface_type_name(i->type));

	put_device_data(m, i);
	gn_msg_end_nests(m, info);
}

static void put_neighbour(struct nlmsghdr *m, struct ndmsg n, const struct gn_ip *ip, const uint8_t mac[6])
{
	m->nlmsg_type = RTM_NEWNEIGH;
	n.ndm_state = NUD_PERMANENT;
	*(struct ndmsg *)mnl_nlmsg_put_extra_header(m, sizeof(n)) = n;
	put_ip(m, NDA_DST, ip);
	mnl_attr_put(m, NDA_LLADDR, 6, mac);
}

void gn_msg_passthru(struct nlmsghdr *m, const char *name, uint32_t index, uint32_t lower)
{
	gn_msg_up(m, index);
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	mnl_attr_put_strz(m, IFLA_IFNAME, name);
	mnl_attr_put_u32(m, IFLA_LINK, lower);
	const struct gn_msg_nests info = gn_msg_begin_kind(m, "macvlan");

	mnl_attr_put_u32(m, IFLA_MACVLAN_MODE, MACVLAN_MODE_PASSTHRU);
	gn_msg_end_nests(m, info);
}

void gn_msg_vxlan_remote(struct nlmsghdr *m, uint32_t index, const struct gn_ip *remote)
{
	const struct ndmsg n = { .ndm_family = AF_BRIDGE, .ndm_ifindex = (int)index, .ndm_flags = NTF_SELF };
	const uint8_t unknown[6] = { 0 };

	m->nlmsg_flags = NLM_F_CREATE | NLM_F_APPEND;
	put_neighbour(m, n, remote, unknown);
}

void gn_msg_ip_neighbor(struct nlmsghdr *m, const struct gn_neighbor *n)
{
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
	put_neighbour(m,
		      (struct ndmsg){ .ndm_family = n->ip.family, .ndm_ifindex = (int)n->interface->index },
		      &n->ip, n->mac);
}

void gn_msg_proxy_arp(struct nlmsghdr *m, uint32_t index)
{
	put_header(m, RTM_NEWLINK, AF_UNSPEC, index);
	struct nlattr *spec = mnl_attr_nest_start(m, IFLA_AF_SPEC);
	struct nlattr *family = mnl_attr_nest_start(m, AF_INET);
	struct nlattr *settings = mnl_attr_nest_start(m, IFLA_INET_CONF);
	mnl_attr_put_u32(m, IPV4_DEVCONF_PROXY_ARP, 1);
	mnl_attr_nest_end(m, settings);
	mnl_attr_nest_end(m, family);
	mnl_attr_nest_end(m, spec);
}

void gn_msg_ip_address(struct nlmsghdr *m, uint32_t index, const struct gn_ip *ip)
{
	const struct gn_ip broadcast = gn_ip_last(ip);
	struct ifaddrmsg *a = mnl_nlmsg_put_extra_header(m, sizeof(*a));

	m->nlmsg_type = RTM_NEWADDR;
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
	*a = (struct ifaddrmsg){ .ifa_family = ip->family,
				 .ifa_prefixlen = ip->bits,
				 .ifa_flags = ip->family == AF_INET6 ? IFA_F_NODAD : 0,
				 .ifa_index = index };
	put_ip(m, IFA_LOCAL, ip);
	if (ip->family == AF_INET && ip->bits < 31)
		put_ip(m, IFA_BROADCAST, &broadcast);
}

void gn_msg_ip_route(struct nlmsghdr *m, const struct gn_ip_route *r)
{
	struct rtmsg *t = mnl_nlmsg_put_extra_header(m, sizeof(*t));

	m->nlmsg_type = RTM_NEWROUTE;
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
	*t = (struct rtmsg){ .rtm_family = r->to.family,
			     .rtm_dst_len = r->to.bits,
			     .rtm_table = RT_TABLE_MAIN,
			     .rtm_protocol = RTPROT_STATIC,
			     .rtm_scope = r->via.family ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK,
			     .rtm_type = r->unreachable ? RTN_UNREACHABLE : RTN_UNICAST };
	if (r->via.family && !gn_interface_ip_near(r->interface, &r->via))
		t->rtm_flags = RTNH_F_ONLINK;
	put_ip(m, RTA_DST, &r->to);
	put_ip(m, RTA_GATEWAY, &r->via);
	if (!r->unreachable)
		mnl_attr_put_u32(m, RTA_OIF, r->interface->index);
}
