/* SPDX-License-Identifier: MIT */
#include "live/netlink/nft.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/netfilter.h>
#include <linux/netfilter_bridge.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>

#include "topo/topology.h"

#define TABLE "gossipnet"

enum { RAW_PRIORITY = -300, NAT_PRIORITY = -100 };

/* A base chain, which has a table of its own. */
struct chain {
	const char *name, *error;
	uint8_t family;
	uint32_t hook;
	bool is_nat;
};

static const struct chain switch_chain = {
	"switch", "switches: cannot install the nf_tables rule that delivers by IP address", NFPROTO_BRIDGE,
	NF_BR_PRE_ROUTING, false
};

static void put_header(struct nlmsghdr *m, uint16_t type, uint8_t family, uint16_t resource)
{
	m->nlmsg_type = type;
	struct nfgenmsg *g = mnl_nlmsg_put_extra_header(m, sizeof(*g));
	g->nfgen_family = family;
	g->version = NFNETLINK_V0;
	g->res_id = htons(resource);
}

struct nlmsghdr *gn_nft_request(struct gn_nl_batch *b, uint8_t family, uint16_t message, const char *error)
{
	struct nlmsghdr *m = gn_nl_request(b, "%s", error);

	put_header(m, (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | message), family, 0);
	m->nlmsg_flags = NLM_F_CREATE;
	return m;
}

static void put_be32(struct nlmsghdr *m, uint16_t type, uint32_t value)
{
	mnl_attr_put_u32(m, type, htonl(value));
}

void gn_nft_put_data(struct nlmsghdr *m, uint16_t type, const void *bytes, size_t len)
{
	struct nlattr *data = mnl_attr_nest_start(m, type);

	mnl_attr_put(m, NFTA_DATA_VALUE, len, bytes);
	mnl_attr_nest_end(m, data);
}

struct gn_msg_nests gn_nft_begin_expression(struct nlmsghdr *m, const char *name)
{
	struct nlattr *element = mnl_attr_nest_start(m, NFTA_LIST_ELEM);

	mnl_attr_put_strz(m, NFTA_EXPR_NAME, name);
	return (struct gn_msg_nests){ element, mnl_attr_nest_start(m, NFTA_EXPR_DATA) };
}

/* Load bytes of the frame into register 1, or store register 1 into the frame. */
static void put_payload(struct nlmsghdr *m, uint16_t reg, uint32_t base, uint32_t offset, uint32_t len)
{
	struct gn_msg_nests x = gn_nft_begin_expression(m, "payload");

	put_be32(m, reg, NFT_REG_1);
	put_be32(m, NFTA_PAYLOAD_BASE, base);
	put_be32(m, NFTA_PAYLOAD_OFFSET, offset);
	put_be32(m, NFTA_PAYLOAD_LEN, len);
	gn_msg_end_nests(m, x);
}

/* Continue the rule only if register 1 equals @bytes. */
static void put_equals(struct nlmsghdr *m, const void *bytes, size_t len)
{
	struct gn_msg_nests x = gn_nft_begin_expression(m, "cmp");

	put_be32(m, NFTA_CMP_SREG, NFT_REG_1);
	put_be32(m, NFTA_CMP_OP, NFT_CMP_EQ);
	gn_nft_put_data(m, NFTA_CMP_DATA, bytes, len);
	gn_msg_end_nests(m, x);
}

void gn_nft_queue_marker(struct gn_nl_batch *b, uint16_t type, const char *error)
{
	struct nlmsghdr *m = gn_nl_request(b, "%s", error);

	put_header(m, type, AF_UNSPEC, NFNL_SUBSYS_NFTABLES);
	gn_nl_end_no_ack(b);
}

/* Begin a transaction that creates the chain and its table. */
static void queue_chain(struct gn_nl_batch *b, const struct chain *c)
{
	gn_nft_queue_marker(b, NFNL_MSG_BATCH_BEGIN, c->error);
	struct nlmsghdr *m = gn_nft_request(b, c->family, NFT_MSG_NEWTABLE, c->error);

	mnl_attr_put_strz(m, NFTA_TABLE_NAME, TABLE);
	m = gn_nft_request(b, c->family, NFT_MSG_NEWCHAIN, c->error);
	mnl_attr_put_strz(m, NFTA_CHAIN_TABLE, TABLE);
	mnl_attr_put_strz(m, NFTA_CHAIN_NAME, c->name);
	mnl_attr_put_strz(m, NFTA_CHAIN_TYPE, c->is_nat ? "nat" : "filter");
	put_be32(m, NFTA_CHAIN_POLICY, NF_ACCEPT);
	struct nlattr *hook = mnl_attr_nest_start(m, NFTA_CHAIN_HOOK);
	put_be32(m, NFTA_HOOK_HOOKNUM, c->hook);
	put_be32(m, NFTA_HOOK_PRIORITY, (uint32_t)(c->is_nat ? NAT_PRIORITY : RAW_PRIORITY));
	mnl_attr_nest_end(m, hook);
}

static struct nlmsghdr *begin_rule(struct gn_nl_batch *b, const struct chain *c)
{
	struct nlmsghdr *m = gn_nft_request(b, c->family, NFT_MSG_NEWRULE, c->error);

	m->nlmsg_flags |= NLM_F_APPEND;
	mnl_attr_put_strz(m, NFTA_RULE_TABLE, TABLE);
	mnl_attr_put_strz(m, NFTA_RULE_CHAIN, c->name);
	return m;
}

void gn_nft_queue(struct gn_nl_batch *b)
{
	const uint16_t ipv4 = htons(ETH_P_IP);
	uint8_t mac[6];

	gn_mac_of(GN_LAN_MAC_IP, mac);
	queue_chain(b, &switch_chain);
	struct nlmsghdr *m = begin_rule(b, &switch_chain);
	struct nlattr *list = mnl_attr_nest_start(m, NFTA_RULE_EXPRESSIONS);
	put_payload(m, NFTA_PAYLOAD_DREG, NFT_PAYLOAD_LL_HEADER, 0, sizeof(mac));
	put_equals(m, mac, sizeof(mac));
	put_payload(m, NFTA_PAYLOAD_DREG, NFT_PAYLOAD_LL_HEADER, 12, sizeof(ipv4));
	put_equals(m, &ipv4, sizeof(ipv4));
	put_payload(m, NFTA_PAYLOAD_DREG, NFT_PAYLOAD_NETWORK_HEADER, 16, 4);
	put_payload(m, NFTA_PAYLOAD_SREG, NFT_PAYLOAD_LL_HEADER, 2, 4);
	mnl_attr_nest_end(m, list);
	gn_nft_queue_marker(b, NFNL_MSG_BATCH_END, switch_chain.error);
}

int gn_nft_install(struct gn_nl_batch *b, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int netfilter = -1;
	const int r = gn_nl_open(NETLINK_NETFILTER, &netfilter, err);

	if (r)
		return r;
	gn_nl_use(b, netfilter);
	gn_nft_queue(b);
	return gn_nl_flush(b, err);
}

/* Load @port into register 1. */
static void put_port(struct nlmsghdr *m, uint16_t port)
{
	struct gn_msg_nests x = gn_nft_begin_expression(m, "immediate");

	put_be32(m, NFTA_IMMEDIATE_DREG, NFT_REG_1);
	gn_nft_put_data(m, NFTA_IMMEDIATE_DATA, &(uint16_t){ htons(port) }, sizeof(port));
	gn_msg_end_nests(m, x);
}

/* Make register 1 the destination port of the packet's connection. */
static void put_dnat(struct nlmsghdr *m)
{
	struct gn_msg_nests x = gn_nft_begin_expression(m, "nat");

	put_be32(m, NFTA_NAT_TYPE, NFT_NAT_DNAT);
	put_be32(m, NFTA_NAT_FAMILY, NFPROTO_IPV4);
	put_be32(m, NFTA_NAT_REG_PROTO_MIN, NFT_REG_1);
	gn_msg_end_nests(m, x);
}

/* Store register 1 in the port at @offset of the transport header, and update the checksum. */
static void put_set_port(struct nlmsghdr *m, uint8_t protocol, uint32_t offset)
{
	struct gn_msg_nests x = gn_nft_begin_expression(m, "payload");

	put_be32(m, NFTA_PAYLOAD_SREG, NFT_REG_1);
	put_be32(m, NFTA_PAYLOAD_BASE, NFT_PAYLOAD_TRANSPORT_HEADER);
	put_be32(m, NFTA_PAYLOAD_OFFSET, offset);
	put_be32(m, NFTA_PAYLOAD_LEN, sizeof(uint16_t));
	put_be32(m, NFTA_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET);
	put_be32(m, NFTA_PAYLOAD_CSUM_OFFSET,
		 protocol == IPPROTO_TCP ? offsetof(struct tcphdr, check) : offsetof(struct udphdr, check));
	gn_msg_end_nests(m, x);
}

/* Replace the port @from by @to in packets whose destination, or else source, is @ip. */
static void queue_rewrite(struct gn_nl_batch *b, const struct chain *c, uint8_t protocol, bool destination,
			  uint32_t ip, uint16_t from, uint16_t to)
{
	struct nlmsghdr *m = begin_rule(b, c);
	struct nlattr *list = mnl_attr_nest_start(m, NFTA_RULE_EXPRESSIONS);
	const uint32_t port_offset = destination ? 2 : 0;

	put_payload(m, NFTA_PAYLOAD_DREG, NFT_PAYLOAD_NETWORK_HEADER,
		    destination ? offsetof(struct iphdr, daddr) : offsetof(struct iphdr, saddr), sizeof(ip));
	put_equals(m, &(uint32_t){ htonl(ip) }, sizeof(ip));
	put_payload(m, NFTA_PAYLOAD_DREG, NFT_PAYLOAD_NETWORK_HEADER, offsetof(struct iphdr, protocol),
		    sizeof(protocol));
	put_equals(m, &protocol, sizeof(protocol));
	put_payload(m, NFTA_PAYLOAD_DREG, NFT_PAYLOAD_TRANSPORT_HEADER, port_offset, sizeof(from));
	put_equals(m, &(uint16_t){ htons(from) }, sizeof(from));
	put_port(m, to);
	if (c->is_nat)
		put_dnat(m);
	else
		put_set_port(m, protocol, port_offset);
	mnl_attr_nest_end(m, list);
}

void gn_nft_queue_redirect(struct gn_nl_batch *b, uint32_t ip, uint16_t from, uint16_t to, bool with_nat)
{
	static const uint8_t protocols[] = { IPPROTO_UDP, IPPROTO_TCP };
	const struct chain c = { "redirect", "cannot install the nf_tables rules that redirect a port",
				 NFPROTO_IPV4, NF_INET_LOCAL_OUT, with_nat };

	queue_chain(b, &c);
	for (size_t i = 0; i < GN_ARRAY_LEN(protocols); i++) {
		queue_rewrite(b, &c, protocols[i], true, ip, from, to);
		if (!with_nat)
			queue_rewrite(b, &c, protocols[i], false, ip, to, from);
	}
	gn_nft_queue_marker(b, NFNL_MSG_BATCH_END, c.error);
}
