/* SPDX-License-Identifier: MIT */
#include "live/netlink/request.h"

#include <arpa/inet.h>

#include <linux/fib_rules.h>
#include <linux/if_addr.h>
#include <linux/if_bridge.h>
#include <linux/if_ether.h>
#include <linux/if_link.h>
#include <linux/if_tunnel.h>
#include <linux/ip.h>
#include <linux/neighbour.h>
#include <linux/net_namespace.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <linux/tc_act/tc_mirred.h>
#include <linux/veth.h>

/* The order of the tc filters at a clsact hook. */
enum { PRIORITY_SENT = 1, PRIORITY_PROGRAM, PRIORITY_ARRIVED, PRIORITY_REDIRECT, PRIORITY_SHORTCUT };

static struct ifinfomsg *put_link_header(struct nlmsghdr *m, uint32_t index, uint32_t flags)
{
	struct ifinfomsg *i = mnl_nlmsg_put_extra_header(m, sizeof(*i));

	*i = (struct ifinfomsg){ .ifi_index = (int)index, .ifi_flags = flags, .ifi_change = flags };
	return i;
}

static void new_link(struct nlmsghdr *m, uint32_t index, uint32_t flags)
{
	m->nlmsg_type = RTM_NEWLINK;
	put_link_header(m, index, flags);
}

/* Begin the nested netlink attributes that are specific to interfaces of type @kind, such as "bridge".
 * Pass the result to gn_msg_end_nests() to end them. */
static struct gn_msg_nests msg_begin_kind(struct nlmsghdr *m, const char *kind)
{
	struct nlattr *info = mnl_attr_nest_start(m, IFLA_LINKINFO);

	mnl_attr_put_strz(m, IFLA_INFO_KIND, kind);
	return (struct gn_msg_nests){ info, mnl_attr_nest_start(m, IFLA_INFO_DATA) };
}

void gn_msg_bridge(struct nlmsghdr *m, const char *name, uint32_t index, const uint8_t mac[6],
		   const char *alias)
{
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	new_link(m, index, IFF_UP);
	mnl_attr_put_strz(m, IFLA_IFNAME, name);
	/* With a fixed address, the kernel does not search all ports for the lowest one at each new port. */
	mnl_attr_put(m, IFLA_ADDRESS, 6, mac);
	mnl_attr_put_strz(m, IFLA_IFALIAS, alias);
	const struct gn_msg_nests info = msg_begin_kind(m, "bridge");

	mnl_attr_put_u32(m, IFLA_BR_STP_STATE, 0);
	mnl_attr_put_u8(m, IFLA_BR_MCAST_SNOOPING, 0);
	gn_msg_end_nests(m, info);
}

/* Use a single queue: more queues slow down the creation and bring no benefit here. */
static void put_end(struct nlmsghdr *m, const struct gn_veth_end *end)
{
	mnl_attr_put_strz(m, IFLA_IFNAME, end->name);
	mnl_attr_put(m, IFLA_ADDRESS, sizeof(end->mac), end->mac);
	mnl_attr_put_u32(m, IFLA_NUM_TX_QUEUES, 1);
	mnl_attr_put_u32(m, IFLA_NUM_RX_QUEUES, 1);
	if (end->mtu)
		mnl_attr_put_u32(m, IFLA_MTU, end->mtu);
	if (end->netns >= 0)
		mnl_attr_put_u32(m, IFLA_NET_NS_FD, (uint32_t)end->netns);
}

void gn_msg_veth(struct nlmsghdr *m, const struct gn_veth_end end[2], uint32_t master)
{
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	new_link(m, end[0].index, 0);
	put_end(m, &end[0]);
	if (master)
		mnl_attr_put_u32(m, IFLA_MASTER, master);
	const struct gn_msg_nests info = msg_begin_kind(m, "veth");
	struct nlattr *peer = mnl_attr_nest_start(m, VETH_INFO_PEER);
	put_link_header(m, end[1].index, 0);
	put_end(m, &end[1]);
	mnl_attr_nest_end(m, peer);
	gn_msg_end_nests(m, info);
}

void gn_msg_netns_id(struct nlmsghdr *m, int netns, uint32_t id)
{
	m->nlmsg_type = RTM_NEWNSID;
	mnl_nlmsg_put_extra_header(m, sizeof(struct rtgenmsg));
	mnl_attr_put_u32(m, NETNSA_FD, (uint32_t)netns);
	mnl_attr_put_u32(m, NETNSA_NSID, id);
}

void gn_msg_get_link(struct nlmsghdr *m, uint32_t index)
{
	m->nlmsg_type = RTM_GETLINK;
	put_link_header(m, index, 0);
	mnl_attr_put_u32(m, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
}

void gn_msg_remove_link(struct nlmsghdr *m, uint32_t index)
{
	m->nlmsg_type = RTM_DELLINK;
	put_link_header(m, index, 0);
}

void gn_msg_enslave(struct nlmsghdr *m, uint32_t index, uint32_t master)
{
	new_link(m, index, 0);
	mnl_attr_put_u32(m, IFLA_MASTER, master);
}

static struct gn_msg_nests begin_ipv4_settings(struct nlmsghdr *m)
{
	struct nlattr *family = mnl_attr_nest_start(m, AF_INET);

	return (struct gn_msg_nests){ family, mnl_attr_nest_start(m, IFLA_INET_CONF) };
}

void gn_msg_settings(struct nlmsghdr *m, uint32_t index, bool forwarding, bool ipv6)
{
	new_link(m, index, 0);
	struct nlattr *spec = mnl_attr_nest_start(m, IFLA_AF_SPEC);
	const struct gn_msg_nests ipv4 = begin_ipv4_settings(m);

	mnl_attr_put_u32(m, IPV4_DEVCONF_FORWARDING, forwarding);
	mnl_attr_put_u32(m, IPV4_DEVCONF_RP_FILTER, 0);
	mnl_attr_put_u32(m, IPV4_DEVCONF_SEND_REDIRECTS, 0);
	gn_msg_end_nests(m, ipv4);
	if (ipv6) {
		struct nlattr *family = mnl_attr_nest_start(m, AF_INET6);

		mnl_attr_put_u8(m, IFLA_INET6_ADDR_GEN_MODE, IN6_ADDR_GEN_MODE_NONE);
		mnl_attr_nest_end(m, family);
	}
	mnl_attr_nest_end(m, spec);
}

void gn_msg_one_segment(struct nlmsghdr *m, uint32_t index)
{
	new_link(m, index, 0);
	mnl_attr_put_u32(m, IFLA_GSO_MAX_SEGS, 1);
}

void gn_msg_up(struct nlmsghdr *m, uint32_t index)
{
	new_link(m, index, IFF_UP);
}

void gn_msg_down(struct nlmsghdr *m, uint32_t index)
{
	new_link(m, index, 0);
	((struct ifinfomsg *)mnl_nlmsg_get_payload(m))->ifi_change = IFF_UP;
}

void gn_msg_port_up(struct nlmsghdr *m, uint32_t index, bool flood)
{
	new_link(m, index, IFF_UP);
	struct nlattr *info = mnl_attr_nest_start(m, IFLA_LINKINFO);
	mnl_attr_put_strz(m, IFLA_INFO_SLAVE_KIND, "bridge");
	struct nlattr *data = mnl_attr_nest_start(m, IFLA_INFO_SLAVE_DATA);
	mnl_attr_put_u8(m, IFLA_BRPORT_LEARNING, 0);
	mnl_attr_put_u8(m, IFLA_BRPORT_UNICAST_FLOOD, flood);
	mnl_attr_nest_end(m, data);
	mnl_attr_nest_end(m, info);
}

static void new_neighbor(struct nlmsghdr *m, uint8_t family, uint32_t index, uint16_t state, uint8_t flags,
			 const uint8_t mac[6])
{
	m->nlmsg_type = RTM_NEWNEIGH;
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	struct ndmsg *n = mnl_nlmsg_put_extra_header(m, sizeof(*n));

	*n = (struct ndmsg){
		.ndm_family = family, .ndm_ifindex = (int)index, .ndm_state = state, .ndm_flags = flags
	};
	mnl_attr_put(m, NDA_LLADDR, 6, mac);
}

void gn_msg_fdb(struct nlmsghdr *m, uint32_t index, const uint8_t mac[6])
{
	new_neighbor(m, AF_BRIDGE, index, NUD_NOARP, NTF_MASTER, mac);
}

void gn_msg_neighbor(struct nlmsghdr *m, uint32_t index, uint32_t ip, const uint8_t mac[6])
{
	new_neighbor(m, AF_INET, index, NUD_PERMANENT, 0, mac);
	mnl_attr_put_u32(m, NDA_DST, htonl(ip));
}

static void new_tc(struct nlmsghdr *m, uint16_t type, struct tcmsg header)
{
	m->nlmsg_type = type;
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	*(struct tcmsg *)mnl_nlmsg_put_extra_header(m, sizeof(header)) = header;
}

void gn_msg_clsact(struct nlmsghdr *m, uint32_t index)
{
	new_tc(m, RTM_NEWQDISC,
	       (struct tcmsg){ .tcm_ifindex = (int)index,
			       .tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
			       .tcm_parent = TC_H_CLSACT });
	mnl_attr_put_strz(m, TCA_KIND, "clsact");
}

void gn_msg_remove_clsact(struct nlmsghdr *m, uint32_t index)
{
	gn_msg_clsact(m, index);
	m->nlmsg_type = RTM_DELQDISC;
	m->nlmsg_flags = 0;
}

static void new_filter(struct nlmsghdr *m, uint32_t index, bool ingress, uint32_t priority)
{
	new_tc(m, RTM_NEWTFILTER,
	       (struct tcmsg){ .tcm_ifindex = (int)index,
			       .tcm_parent =
				       TC_H_MAKE(TC_H_CLSACT, ingress ? TC_H_MIN_INGRESS : TC_H_MIN_EGRESS),
			       .tcm_info = TC_H_MAKE(priority << 16, htons(ETH_P_ALL)) });
}

static void put_program(struct nlmsghdr *m, int program)
{
	mnl_attr_put_strz(m, TCA_KIND, "bpf");
	struct nlattr *options = mnl_attr_nest_start(m, TCA_OPTIONS);
	mnl_attr_put_u32(m, TCA_BPF_FD, (uint32_t)program);
	mnl_attr_put_strz(m, TCA_BPF_NAME, "gossipnet");
	mnl_attr_put_u32(m, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
	mnl_attr_nest_end(m, options);
}

void gn_msg_program(struct nlmsghdr *m, uint32_t index, bool ingress, int program)
{
	new_filter(m, index, ingress, PRIORITY_PROGRAM);
	put_program(m, program);
}

void gn_msg_shortcut(struct nlmsghdr *m, uint32_t index, int program)
{
	new_filter(m, index, true, PRIORITY_SHORTCUT);
	put_program(m, program);
}

static void select_tap(struct nlmsghdr *m, uint32_t index, bool ingress, uint32_t handle)
{
	new_filter(m, index, ingress, ingress ? PRIORITY_ARRIVED : PRIORITY_SENT);
	((struct tcmsg *)mnl_nlmsg_get_payload(m))->tcm_handle = handle;
}

void gn_msg_tap(struct nlmsghdr *m, uint32_t index, bool ingress, int program, uint32_t handle)
{
	select_tap(m, index, ingress, handle);
	put_program(m, program);
}

void gn_msg_untap(struct nlmsghdr *m, uint32_t index, bool ingress, uint32_t handle)
{
	select_tap(m, index, ingress, handle);
	m->nlmsg_type = RTM_DELTFILTER;
	m->nlmsg_flags = 0;
	mnl_attr_put_strz(m, TCA_KIND, "bpf");
}

void gn_msg_ifb(struct nlmsghdr *m, const char *name, uint32_t index, const char *alias)
{
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	new_link(m, index, 0);
	mnl_attr_put_strz(m, IFLA_IFNAME, name);
	mnl_attr_put_strz(m, IFLA_IFALIAS, alias);
	/* All packets must share one queue. */
	mnl_attr_put_u32(m, IFLA_NUM_TX_QUEUES, 1);
	mnl_attr_put_u32(m, IFLA_NUM_RX_QUEUES, 1);
	struct nlattr *info = mnl_attr_nest_start(m, IFLA_LINKINFO);
	mnl_attr_put_strz(m, IFLA_INFO_KIND, "ifb");
	mnl_attr_nest_end(m, info);
}

void gn_msg_redirect(struct nlmsghdr *m, uint32_t index, bool ingress, uint32_t to)
{
	const struct tc_mirred mirred = { .action = TC_ACT_STOLEN,
					  .eaction = TCA_EGRESS_REDIR,
					  .ifindex = to };
	const struct tc_u32_sel all = { .flags = TC_U32_TERMINAL };

	new_filter(m, index, ingress, PRIORITY_REDIRECT);
	mnl_attr_put_strz(m, TCA_KIND, "u32"); /* more kernels have it than have matchall */
	struct nlattr *options = mnl_attr_nest_start(m, TCA_OPTIONS);
	mnl_attr_put(m, TCA_U32_SEL, sizeof(all), &all);
	struct nlattr *actions = mnl_attr_nest_start(m, TCA_U32_ACT);
	struct nlattr *action = mnl_attr_nest_start(m, 1); /* the first action */
	mnl_attr_put_strz(m, TCA_ACT_KIND, "mirred");
	struct nlattr *parameters = mnl_attr_nest_start(m, TCA_ACT_OPTIONS);
	mnl_attr_put(m, TCA_MIRRED_PARMS, sizeof(mirred), &mirred);
	mnl_attr_nest_end(m, parameters);
	mnl_attr_nest_end(m, action);
	mnl_attr_nest_end(m, actions);
	mnl_attr_nest_end(m, options);
}

void gn_msg_remove_redirect(struct nlmsghdr *m, uint32_t index, bool ingress)
{
	new_filter(m, index, ingress, PRIORITY_REDIRECT);
	m->nlmsg_type = RTM_DELTFILTER;
	m->nlmsg_flags = 0;
}

void gn_msg_address(struct nlmsghdr *m, uint32_t index, uint32_t ip, uint8_t bits)
{
	m->nlmsg_type = RTM_NEWADDR;
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	struct ifaddrmsg *a = mnl_nlmsg_put_extra_header(m, sizeof(*a));
	*a = (struct ifaddrmsg){ .ifa_family = AF_INET, .ifa_prefixlen = bits, .ifa_index = index };
	mnl_attr_put_u32(m, IFA_LOCAL, htonl(ip));
	mnl_attr_put_u32(m, IFA_ADDRESS, htonl(ip));
	mnl_attr_put_u32(m, IFA_FLAGS, IFA_F_NOPREFIXROUTE);
	if (bits < 31) /* RFC 3021: a /31 has no broadcast address */
		mnl_attr_put_u32(m, IFA_BROADCAST, htonl(ip | UINT32_MAX >> bits));
}

void gn_msg_route(struct nlmsghdr *m, const struct gn_msg_route *r)
{
	const bool on_link = !r->gateway || (r->bits == 32 && r->prefix == r->gateway);

	m->nlmsg_type = RTM_NEWROUTE;
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	struct rtmsg *t = mnl_nlmsg_put_extra_header(m, sizeof(*t));
	t->rtm_family = AF_INET;
	t->rtm_dst_len = r->bits;
	t->rtm_table = RT_TABLE_MAIN;
	t->rtm_protocol = RTPROT_STATIC;
	t->rtm_scope = on_link ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
	t->rtm_type = RTN_UNICAST;
	if (r->bits)
		mnl_attr_put_u32(m, RTA_DST, htonl(r->prefix));
	mnl_attr_put_u32(m, RTA_OIF, r->index);
	mnl_attr_put_u32(m, RTA_PREFSRC, htonl(r->source));
	if (on_link)
		return;
	t->rtm_flags = RTNH_F_ONLINK;
	mnl_attr_put_u32(m, RTA_GATEWAY, htonl(r->gateway));
}

enum { TUNNEL_TTL = 64 }; /* traceroute fails if the tunnel inherits the inner packet's TTL */

static void put_ip(struct nlmsghdr *m, uint16_t type, const struct gn_ip *ip)
{
	if (ip->family)
		mnl_attr_put(m, type, gn_ip_size(ip), ip->bytes);
}

void gn_msg_switch(struct nlmsghdr *m, uint32_t index, const struct gn_setup *s)
{
	new_link(m, index, 0);
	const struct gn_msg_nests info = msg_begin_kind(m, "bridge");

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
	new_link(m, 0, 0);
	mnl_attr_put_strz(m, IFLA_IFNAME, bridge);
	const struct gn_msg_nests info = msg_begin_kind(m, "bridge");

	mnl_attr_put(m, IFLA_BR_FDB_FLUSH, 0, "");
	gn_msg_end_nests(m, info);
}

void gn_msg_port_vlan(struct nlmsghdr *m, uint32_t index, uint16_t vlan, bool tagged)
{
	const struct bridge_vlan_info info = {
		.flags = tagged ? 0 : BRIDGE_VLAN_INFO_PVID | BRIDGE_VLAN_INFO_UNTAGGED, .vid = vlan
	};

	m->nlmsg_type = RTM_SETLINK;
	put_link_header(m, index, 0)->ifi_family = AF_BRIDGE;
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
	new_link(m, i->index, 0);
	mnl_attr_put_strz(m, IFLA_IFNAME, i->name);
	mnl_attr_put_u32(m, IFLA_GSO_MAX_SEGS, 1); /* as gn_msg_one_segment() */
	if (gn_carries_frames(i))
		mnl_attr_put(m, IFLA_ADDRESS, sizeof(i->mac), i->mac);
	if (i->mtu)
		mnl_attr_put_u32(m, IFLA_MTU, i->mtu);
	if (i->type == GN_INTERFACE_VLAN)
		mnl_attr_put_u32(m, IFLA_LINK, i->parent->index);
	const struct gn_msg_nests info = msg_begin_kind(m, gn_interface_type_name(i->type));

	put_device_data(m, i);
	gn_msg_end_nests(m, info);
}

void gn_msg_passthru(struct nlmsghdr *m, const char *name, uint32_t index, uint32_t lower)
{
	gn_msg_up(m, index);
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	mnl_attr_put_strz(m, IFLA_IFNAME, name);
	mnl_attr_put_u32(m, IFLA_LINK, lower);
	const struct gn_msg_nests info = msg_begin_kind(m, "macvlan");

	mnl_attr_put_u32(m, IFLA_MACVLAN_MODE, MACVLAN_MODE_PASSTHRU);
	gn_msg_end_nests(m, info);
}

void gn_msg_vxlan_remote(struct nlmsghdr *m, uint32_t index, const struct gn_ip *remote)
{
	const uint8_t unknown[6] = { 0 };

	new_neighbor(m, AF_BRIDGE, index, NUD_PERMANENT, NTF_SELF, unknown);
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_APPEND;
	put_ip(m, NDA_DST, remote);
}

void gn_msg_ip_neighbor(struct nlmsghdr *m, const struct gn_neighbor *n)
{
	new_neighbor(m, n->ip.family, n->interface->index, NUD_PERMANENT, 0, n->mac);
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
	put_ip(m, NDA_DST, &n->ip);
}

static void enable_ipv4_setting(struct nlmsghdr *m, uint32_t index, uint16_t setting)
{
	new_link(m, index, 0);
	struct nlattr *spec = mnl_attr_nest_start(m, IFLA_AF_SPEC);
	const struct gn_msg_nests ipv4 = begin_ipv4_settings(m);

	mnl_attr_put_u32(m, setting, 1);
	gn_msg_end_nests(m, ipv4);
	mnl_attr_nest_end(m, spec);
}

void gn_msg_proxy_arp(struct nlmsghdr *m, uint32_t index)
{
	enable_ipv4_setting(m, index, IPV4_DEVCONF_PROXY_ARP);
}

void gn_msg_promote_secondaries(struct nlmsghdr *m, uint32_t index)
{
	enable_ipv4_setting(m, index, IPV4_DEVCONF_PROMOTE_SECONDARIES);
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
	if (r->src)
		put_ip(m, RTA_PREFSRC, r->src);
	if (r->metric)
		mnl_attr_put_u32(m, RTA_PRIORITY, r->metric);
	if (r->table) /* overrides rtm_table, which has only 8 bits */
		mnl_attr_put_u32(m, RTA_TABLE, r->table);
}

void gn_msg_source_rule(struct nlmsghdr *m, const struct gn_ip *from, uint32_t table)
{
	enum { HOST_PRIORITY = 1000 }; /* the main table has 32766 */
	struct fib_rule_hdr *rule = mnl_nlmsg_put_extra_header(m, sizeof(*rule));

	m->nlmsg_type = RTM_NEWRULE;
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	*rule = (struct fib_rule_hdr){ .family = from->family,
				       .src_len = from->bits,
				       .action = FR_ACT_TO_TBL };
	if (from->bits)
		put_ip(m, FRA_SRC, from);
	mnl_attr_put_u32(m, FRA_PRIORITY, HOST_PRIORITY + 8 * (uint32_t)gn_ip_size(from) - from->bits);
	mnl_attr_put_u32(m, FRA_TABLE, table);
}
