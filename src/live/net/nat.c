/* SPDX-License-Identifier: MIT */
#include "live/net/nat.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_nat.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_cttimeout.h>
#include <linux/netfilter_ipv4.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <string.h>

#include "live/netlink/namespace.h"
#include "live/netlink/nft.h"
#include "util/alloc.h"

#define FAILURE "cannot install the nf_tables rules of masquerade"
#define TABLE	"nat-%s"

/* The external ports are 16384 to 32767, just below those that Linux gives to the router's own sockets. */
enum { FIRST_PORT = 0x4000, PORT_MASK = 0x3fff, ATTEMPTS = 32 };

/* A set without a size holds only 65535 elements. Linux preallocates buckets for the low 16 bits of a size.
 */
enum { SET_SIZE = 1 << 30 };

/* The registers. A key of a set is a run of adjacent ones, and an endpoint is an address and a port. */
enum { INSIDE = NFT_REG32_00, REMOTE = INSIDE + 2, EXTERNAL = REMOTE + 2, PORT, PEER, SCRATCH = PEER + 2 };

struct rules {
	struct gn_nl_batch batch;
	const struct gn_interface *interface;
	char table[32];
	const char *chain;  /* to which rules are added */
	struct nlmsghdr *m; /* the current request */
	struct nlattr *expressions;
};

/* ---- messages ---- */

/* Append 32-bit attributes, which are given as pairs of a type and a value. */
#define PUT(r, ...) put(r, (const uint32_t[]){ __VA_ARGS__, 0 })
static void put(struct rules *r, const uint32_t *pairs)
{
	for (; pairs[0]; pairs += 2)
		mnl_attr_put_u32(r->m, (uint16_t)pairs[0], htonl(pairs[1]));
}

/* Every kind of request names the table in its first attribute. */
static void request(struct rules *r, uint16_t message, uint16_t name_type, const char *name)
{
	r->m = gn_nft_request(&r->batch, NFPROTO_IPV4, message, FAILURE);
	mnl_attr_put_strz(r->m, NFTA_TABLE_NAME, r->table);
	if (name)
		mnl_attr_put_strz(r->m, name_type, name);
}

/* Declare the key or the value of a set. @fields has an "a" for each address and a "p" for each port, of
 * which the first @n count. The type only lets nft(8) print the elements. */
static void put_fields(struct rules *r, uint16_t type, uint16_t len, const char *fields, size_t n)
{
	uint32_t code = 0;

	for (size_t i = 0; i < n; i++)
		code = code << 6 | (fields[i] == 'a' ? 7 : 13);
	PUT(r, type, code, len, n == 1 ? 2 : 4 * (uint32_t)n);
}

static void add_set(struct rules *r, const char *name, const char *key, size_t n, const char *value,
		    gn_dur timeout)
{
	request(r, NFT_MSG_NEWSET, NFTA_SET_NAME, name);
	PUT(r, NFTA_SET_ID, r->batch.n, NFTA_SET_FLAGS,
	    (timeout ? NFT_SET_TIMEOUT | NFT_SET_EVAL : 0) | (value ? NFT_SET_MAP : 0));
	put_fields(r, NFTA_SET_KEY_TYPE, NFTA_SET_KEY_LEN, key, n);
	if (value)
		put_fields(r, NFTA_SET_DATA_TYPE, NFTA_SET_DATA_LEN, value, strlen(value));
	if (!timeout)
		return;
	mnl_attr_put_u64(r->m, NFTA_SET_TIMEOUT, htobe64(timeout / (GN_SEC / 1000)));
	struct nlattr *description = mnl_attr_nest_start(r->m, NFTA_SET_DESC);
	PUT(r, NFTA_SET_DESC_SIZE, SET_SIZE);
	mnl_attr_nest_end(r->m, description);
}

/* Begin a chain. Without a @type, only other chains lead to it. */
static void add_chain(struct rules *r, const char *name, const char *type, uint32_t hook, int priority)
{
	request(r, NFT_MSG_NEWCHAIN, NFTA_CHAIN_NAME, r->chain = name);
	if (!type)
		return;
	mnl_attr_put_strz(r->m, NFTA_CHAIN_TYPE, type);
	struct nlattr *nest = mnl_attr_nest_start(r->m, NFTA_CHAIN_HOOK);
	PUT(r, NFTA_HOOK_HOOKNUM, hook, NFTA_HOOK_PRIORITY, (uint32_t)priority);
	mnl_attr_nest_end(r->m, nest);
}

static void begin_rule(struct rules *r)
{
	request(r, NFT_MSG_NEWRULE, NFTA_RULE_CHAIN, r->chain);
	r->m->nlmsg_flags |= NLM_F_APPEND;
	r->expressions = mnl_attr_nest_start(r->m, NFTA_RULE_EXPRESSIONS);
}

/* ---- expressions ---- */

/* Append an expression to the current rule. The remaining arguments are calls that add its attributes. */
#define EXPRESSION(r, name, ...)                                                         \
	do {                                                                             \
		const struct gn_msg_nests nests = gn_nft_begin_expression((r)->m, name); \
		__VA_ARGS__;                                                             \
		gn_msg_end_nests((r)->m, nests);                                         \
	} while (0)

/* End the rule with @verdict, which for NFT_JUMP and NFT_GOTO leads to @chain. */
static void end_rule(struct rules *r, int verdict, const char *chain)
{
	const struct gn_msg_nests expression = gn_nft_begin_expression(r->m, "immediate");

	PUT(r, NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
	struct nlattr *data = mnl_attr_nest_start(r->m, NFTA_IMMEDIATE_DATA);
	struct nlattr *code = mnl_attr_nest_start(r->m, NFTA_DATA_VERDICT);
	PUT(r, NFTA_VERDICT_CODE, (uint32_t)verdict);
	if (chain)
		mnl_attr_put_strz(r->m, NFTA_VERDICT_CHAIN, chain);
	gn_msg_end_nests(r->m, (struct gn_msg_nests){ data, code });
	gn_msg_end_nests(r->m, expression);
	mnl_attr_nest_end(r->m, r->expressions);
}

static void use_object(struct rules *r, uint32_t type, const char *name)
{
	EXPRESSION(r, "objref", PUT(r, NFTA_OBJREF_IMM_TYPE, type),
		   mnl_attr_put_strz(r->m, NFTA_OBJREF_IMM_NAME, name));
}

/* End a chain whose rules can fail only for lack of a port or of memory. */
static void drop_the_rest(struct rules *r)
{
	begin_rule(r);
	use_object(r, NFT_OBJECT_COUNTER, "dropped");
	end_rule(r, NF_DROP, NULL);
}

static void compare(struct rules *r, uint32_t reg, uint32_t op, const void *bytes, size_t len)
{
	EXPRESSION(r, "cmp", PUT(r, NFTA_CMP_SREG, reg, NFTA_CMP_OP, op),
		   gn_nft_put_data(r->m, NFTA_CMP_DATA, bytes, len));
}

static void mask(struct rules *r, uint32_t reg, const void *keep, const void *flip, uint32_t len)
{
	EXPRESSION(r, "bitwise",
		   PUT(r, NFTA_BITWISE_SREG, reg, NFTA_BITWISE_DREG, reg, NFTA_BITWISE_LEN, len),
		   gn_nft_put_data(r->m, NFTA_BITWISE_MASK, keep, len),
		   gn_nft_put_data(r->m, NFTA_BITWISE_XOR, flip, len));
}

static void match_meta(struct rules *r, uint32_t key, uint32_t op, const void *bytes, size_t len)
{
	EXPRESSION(r, "meta", PUT(r, NFTA_META_DREG, SCRATCH, NFTA_META_KEY, key));
	compare(r, SCRATCH, op, bytes, len);
}

static void match_interface(struct rules *r, uint32_t key, uint32_t op)
{
	match_meta(r, key, op, r->interface->name, strlen(r->interface->name) + 1);
}

static void begin_rule_for(struct rules *r, uint8_t protocol)
{
	begin_rule(r);
	match_meta(r, NFT_META_L4PROTO, NFT_CMP_EQ, &protocol, 1);
}

static void load_bytes(struct rules *r, uint32_t reg, uint32_t base, uint32_t offset, uint32_t len)
{
	EXPRESSION(r, "payload",
		   PUT(r, NFTA_PAYLOAD_DREG, reg, NFTA_PAYLOAD_BASE, base, NFTA_PAYLOAD_OFFSET, offset,
		       NFTA_PAYLOAD_LEN, len));
}

enum side { SOURCE, DESTINATION };

/* Load an endpoint as the packet has it now. */
static void load_current(struct rules *r, uint32_t reg, enum side side)
{
	load_bytes(r, reg, NFT_PAYLOAD_NETWORK_HEADER, offsetof(struct iphdr, saddr) + 4 * side, 4);
	load_bytes(r, reg + 1, NFT_PAYLOAD_TRANSPORT_HEADER, 2 * side, 2);
}

/* Load an endpoint as the packet had it before any translation. */
static void load_original(struct rules *r, uint32_t reg, enum side side)
{
	const uint32_t keys[] = { NFT_CT_SRC_IP + side, NFT_CT_PROTO_SRC + side };

	for (uint32_t i = 0; i < 2; i++)
		EXPRESSION(r, "ct", PUT(r, NFTA_CT_DREG, reg + i, NFTA_CT_KEY, keys[i]),
			   mnl_attr_put_u8(r->m, NFTA_CT_DIRECTION, IP_CT_DIR_ORIGINAL));
}

static void begin_rule_with_flow(struct rules *r)
{
	begin_rule(r);
	load_original(r, INSIDE, SOURCE);
	load_original(r, REMOTE, DESTINATION);
}

/* Continue if the set has the key, and load its value into the register @value unless that is 0. */
static void look_up(struct rules *r, const char *set, uint32_t key, uint32_t value)
{
	EXPRESSION(r, "lookup", mnl_attr_put_strz(r->m, NFTA_LOOKUP_SET, set),
		   PUT(r, NFTA_LOOKUP_SREG, key, value ? NFTA_LOOKUP_DREG : 0, value));
}

static void match_absent(struct rules *r, const char *set, uint32_t key)
{
	EXPRESSION(r, "lookup", mnl_attr_put_strz(r->m, NFTA_LOOKUP_SET, set),
		   PUT(r, NFTA_LOOKUP_SREG, key, NFTA_LOOKUP_FLAGS, NFT_LOOKUP_F_INV));
}

/* Add an element. If the key exists, it keeps its value, and its timeout starts again. */
static void update(struct rules *r, const char *set, uint32_t key, uint32_t value)
{
	EXPRESSION(r, "dynset", mnl_attr_put_strz(r->m, NFTA_DYNSET_SET_NAME, set),
		   PUT(r, NFTA_DYNSET_OP, NFT_DYNSET_OP_UPDATE, NFTA_DYNSET_SREG_KEY, key,
		       value ? NFTA_DYNSET_SREG_DATA : 0, value));
}

static void translate(struct rules *r, uint32_t type, uint32_t address, uint32_t port)
{
	EXPRESSION(r, "nat",
		   PUT(r, NFTA_NAT_TYPE, type, NFTA_NAT_FAMILY, NFPROTO_IPV4, NFTA_NAT_REG_ADDR_MIN, address,
		       NFTA_NAT_REG_PROTO_MIN, port));
}

/* ---- the NAT ---- */

static void add_state(struct rules *r, const struct gn_nat *nat)
{
	/* Rounding down keeps a tracked flow from outliving its mapping. */
	const uint32_t seconds = (uint32_t)(nat->timeout / GN_SEC);

	request(r, NFT_MSG_NEWTABLE, 0, NULL);
	add_set(r, "mappings", "apap", 2 + nat->mapping, "p", nat->timeout);
	add_set(r, "owners", "ap", 2, "ap", nat->timeout);
	add_set(r, "permitted", "pap", 1 + nat->filtering, NULL, nat->timeout);
	add_set(r, "taken", "p", 1, NULL, 2 * nat->timeout);
	add_set(r, "forwarded", "p", 1, NULL, 0);
	request(r, NFT_MSG_NEWOBJ, NFTA_OBJ_NAME, "dropped");
	PUT(r, NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER);
	mnl_attr_nest_end(r->m, mnl_attr_nest_start(r->m, NFTA_OBJ_DATA));
	request(r, NFT_MSG_NEWOBJ, NFTA_OBJ_NAME, "flows");
	PUT(r, NFTA_OBJ_TYPE, NFT_OBJECT_CT_TIMEOUT);
	struct nlattr *object = mnl_attr_nest_start(r->m, NFTA_OBJ_DATA);
	mnl_attr_put_u16(r->m, NFTA_CT_TIMEOUT_L3PROTO, htons(NFPROTO_IPV4));
	mnl_attr_put_u8(r->m, NFTA_CT_TIMEOUT_L4PROTO, IPPROTO_UDP);
	struct nlattr *policy = mnl_attr_nest_start(r->m, NFTA_CT_TIMEOUT_DATA);
	PUT(r, CTA_TIMEOUT_UDP_UNREPLIED, seconds, CTA_TIMEOUT_UDP_REPLIED, seconds);
	gn_msg_end_nests(r->m, (struct gn_msg_nests){ object, policy });
}

/* The chain "allocate" gives a flow without a mapping a random free port. */
static void add_allocation(struct rules *r)
{
	const uint16_t keep[2] = { htons(PORT_MASK) }, first[2] = { htons(FIRST_PORT) };

	add_chain(r, "allocate", NULL, 0, 0);
	begin_rule_with_flow(r);
	look_up(r, "mappings", INSIDE, PORT);
	end_rule(r, NFT_RETURN, NULL);
	for (int i = 0; i < ATTEMPTS; i++) {
		begin_rule_with_flow(r);
		EXPRESSION(r, "meta", PUT(r, NFTA_META_DREG, PORT, NFTA_META_KEY, NFT_META_PRANDOM));
		mask(r, PORT, keep, first, 4);
		match_absent(r, "taken", PORT);
		match_absent(r, "forwarded", PORT);
		update(r, "taken", PORT, 0);
		update(r, "mappings", INSIDE, PORT);
		end_rule(r, NFT_RETURN, NULL);
	}
	drop_the_rest(r);
}

/* These chains see the packets of inside hosts: the first of a flow, and then each one once translated. */
static void add_outbound(struct rules *r)
{
	add_chain(r, "outbound", NULL, 0, 0);
	begin_rule(r);
	end_rule(r, NFT_JUMP, "allocate");
	begin_rule_with_flow(r);
	look_up(r, "mappings", INSIDE, PORT);
	match_interface(r, NFT_META_OIFNAME, NFT_CMP_EQ);
	EXPRESSION(r, "masq",
		   PUT(r, NFTA_MASQ_FLAGS, NF_NAT_RANGE_PROTO_SPECIFIED, NFTA_MASQ_REG_PROTO_MIN, PORT));
	end_rule(r, NF_ACCEPT, NULL);
	begin_rule_with_flow(r); /* hairpinning, for which the source is external too (RFC 4787, REQ-9) */
	look_up(r, "mappings", INSIDE, PORT);
	translate(r, NFT_NAT_SNAT, REMOTE, PORT);
	end_rule(r, NF_ACCEPT, NULL);
	drop_the_rest(r);

	add_chain(r, "refresh", NULL, 0, 0);
	begin_rule(r);
	load_current(r, EXTERNAL, SOURCE);
	look_up(r, "forwarded", PORT, 0);
	end_rule(r, NFT_RETURN, NULL);
	begin_rule_with_flow(r);
	load_current(r, EXTERNAL, SOURCE);
	load_original(r, PEER, DESTINATION);
	use_object(r, NFT_OBJECT_CT_TIMEOUT, "flows");
	update(r, "taken", PORT, 0);
	update(r, "mappings", INSIDE, PORT);
	update(r, "owners", EXTERNAL, INSIDE);
	update(r, "permitted", PORT, 0);
	end_rule(r, NFT_RETURN, NULL);
	drop_the_rest(r);
}

/* Begin a rule for packets that are, or are not, on their way to the owner of a mapping. */
static void begin_routed_rule(struct rules *r, bool to_owner)
{
	const uint32_t bit = IPS_DST_NAT, zero = 0;

	begin_rule_for(r, IPPROTO_UDP);
	EXPRESSION(r, "ct", PUT(r, NFTA_CT_DREG, SCRATCH, NFTA_CT_KEY, NFT_CT_STATUS));
	mask(r, SCRATCH, &bit, &zero, 4);
	compare(r, SCRATCH, to_owner ? NFT_CMP_NEQ : NFT_CMP_EQ, &zero, 4);
	if (to_owner) {
		load_original(r, EXTERNAL, DESTINATION);
		look_up(r, "owners", EXTERNAL, INSIDE);
	}
}

/* Send the packets of inside hosts to @chain, unless they reply to a flow that has bypassed the NAT. */
static void add_jumps(struct rules *r, const char *chain)
{
	begin_routed_rule(r, false);
	match_interface(r, NFT_META_OIFNAME, NFT_CMP_EQ);
	match_meta(r, NFT_META_IIF, NFT_CMP_NEQ, &(uint32_t){ 0 }, 4);
	EXPRESSION(r, "ct", PUT(r, NFTA_CT_DREG, SCRATCH, NFTA_CT_KEY, NFT_CT_DIRECTION));
	compare(r, SCRATCH, NFT_CMP_EQ, &(uint8_t){ IP_CT_DIR_ORIGINAL }, 1);
	end_rule(r, NFT_JUMP, chain);
	begin_routed_rule(r, true);
	match_interface(r, NFT_META_IIFNAME, NFT_CMP_NEQ);
	end_rule(r, NFT_JUMP, chain);
}

static void begin_arrival_rule(struct rules *r)
{
	begin_rule_for(r, IPPROTO_UDP);
	if (!r->interface->nat->hairpin)
		match_interface(r, NFT_META_IIFNAME, NFT_CMP_EQ);
	load_current(r, EXTERNAL, DESTINATION);
	look_up(r, "owners", EXTERNAL, INSIDE);
}

/* The filter comes last, because only then does a hairpinned packet have its external source. */
static void add_hooks(struct rules *r)
{
	add_chain(r, "zone", "filter", NF_INET_PRE_ROUTING, NF_IP_PRI_RAW);
	begin_arrival_rule(r);
	EXPRESSION(r, "ct", PUT(r, NFTA_CT_SREG, PORT, NFTA_CT_KEY, NFT_CT_ZONE));
	end_rule(r, NF_ACCEPT, NULL);

	add_chain(r, "destination", "nat", NF_INET_PRE_ROUTING, NF_IP_PRI_NAT_DST - 1);
	begin_arrival_rule(r);
	use_object(r, NFT_OBJECT_CT_TIMEOUT, "flows");
	translate(r, NFT_NAT_DNAT, INSIDE, INSIDE + 1);
	end_rule(r, NF_ACCEPT, NULL);

	add_chain(r, "source", "nat", NF_INET_POST_ROUTING, NF_IP_PRI_NAT_SRC - 1);
	add_jumps(r, "outbound");

	add_chain(r, "filtering", "filter", NF_INET_POST_ROUTING, NF_IP_PRI_NAT_SRC + 1);
	add_jumps(r, "refresh");
	begin_routed_rule(r, true);
	load_current(r, PEER, SOURCE);
	match_absent(r, "permitted", PORT);
	end_rule(r, NF_DROP, NULL);
}

/* Drop the router's replies for closed ports, because an error can end a peer's attempt to punch a hole
 * (RFC 5382, REQ-4). Such a reset has the sequence number 0, and has already ended the tracking of its SYN.
 */
static void add_silence(struct rules *r)
{
	add_chain(r, "silence", "filter", NF_INET_LOCAL_OUT, NF_IP_PRI_FILTER);
	begin_rule_for(r, IPPROTO_ICMP);
	match_interface(r, NFT_META_OIFNAME, NFT_CMP_EQ);
	load_bytes(r, SCRATCH, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 2);
	compare(r, SCRATCH, NFT_CMP_EQ, (uint8_t[]){ ICMP_DEST_UNREACH, ICMP_PORT_UNREACH }, 2);
	end_rule(r, NF_DROP, NULL);
	begin_rule_for(r, IPPROTO_TCP);
	match_interface(r, NFT_META_OIFNAME, NFT_CMP_EQ);
	load_bytes(r, SCRATCH, NFT_PAYLOAD_TRANSPORT_HEADER, offsetof(struct tcphdr, th_flags), 1);
	compare(r, SCRATCH, NFT_CMP_EQ, &(uint8_t){ TH_RST | TH_ACK }, 1);
	load_bytes(r, SCRATCH, NFT_PAYLOAD_TRANSPORT_HEADER, offsetof(struct tcphdr, th_seq), 4);
	compare(r, SCRATCH, NFT_CMP_EQ, &(uint32_t){ 0 }, 4);
	end_rule(r, NF_DROP, NULL);
}

/* A forwarded port is a static mapping: its target sends from it, and nobody else gets it. */
static void add_forward(struct rules *r, const struct gn_forward *f)
{
	const uint16_t port = htons(f->port.number), to_port = htons(f->to_port);

	request(r, NFT_MSG_NEWSETELEM, NFTA_SET_ELEM_LIST_SET, "forwarded");
	struct nlattr *list = mnl_attr_nest_start(r->m, NFTA_SET_ELEM_LIST_ELEMENTS);
	struct nlattr *element = mnl_attr_nest_start(r->m, NFTA_LIST_ELEM);
	gn_nft_put_data(r->m, NFTA_SET_ELEM_KEY, &port, 2);
	gn_msg_end_nests(r->m, (struct gn_msg_nests){ list, element });

	r->chain = "allocate";
	begin_rule_with_flow(r);
	r->m->nlmsg_flags &= (uint16_t)~NLM_F_APPEND;
	compare(r, INSIDE, NFT_CMP_EQ, f->to.bytes, 4);
	compare(r, INSIDE + 1, NFT_CMP_EQ, &to_port, 2);
	EXPRESSION(r, "immediate", PUT(r, NFTA_IMMEDIATE_DREG, PORT),
		   gn_nft_put_data(r->m, NFTA_IMMEDIATE_DATA, &port, 2));
	update(r, "mappings", INSIDE, PORT);
	end_rule(r, NFT_RETURN, NULL);
}

static int commit(struct rules *r, struct gn_err *err)
{
	gn_nft_queue_marker(&r->batch, NFNL_MSG_BATCH_END, FAILURE);
	return gn_nl_flush(&r->batch, err);
}

static int open_socket(int netns, int *ret, struct gn_err *err)
{
	GN_NETNS_GUARD home = { .fd = -1 };
	int r = gn_netns_guard_open(&home, err);

	if (!r && setns(netns, CLONE_NEWNET))
		r = gn_fail(err, -errno, "cannot enter the network namespace: %m");
	return r ?: gn_nl_open(NETLINK_NETFILTER, ret, err);
}

int gn_nat_install(const struct gn_interface *i, int netns, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct rules *r = gn_alloc(1, sizeof(*r));
	GN_CLEANUP(gn_close_p) int fd = -1;
	int result = open_socket(netns, &fd, err);

	if (result)
		return result;
	r->interface = i;
	snprintf(r->table, sizeof(r->table), TABLE, i->name);
	gn_nl_use(&r->batch, fd);
	gn_nft_queue_marker(&r->batch, NFNL_MSG_BATCH_BEGIN, FAILURE);
	add_state(r, i->nat);
	add_allocation(r);
	add_outbound(r);
	add_hooks(r);
	add_silence(r);
	result = commit(r, err);
	/* A transaction must fit into one batch, so each forwarded port has its own. */
	for (uint32_t k = i->n_forwards; !result && k--;) {
		if (!i->forwards[k].port.udp)
			continue;
		gn_nft_queue_marker(&r->batch, NFNL_MSG_BATCH_BEGIN, FAILURE);
		add_forward(r, &i->forwards[k]);
		result = commit(r, err);
	}
	return result;
}

/* ---- the counter ---- */

static int read_attribute(const struct nlattr *a, void *packets)
{
	if (mnl_attr_get_type(a) == NFTA_COUNTER_PACKETS)
		*(uint64_t *)packets = be64toh(mnl_attr_get_u64(a));
	return MNL_CB_OK;
}

static int read_counter(const struct nlmsghdr *m, void *packets)
{
	const struct nlattr *a;

	mnl_attr_for_each(a, m, sizeof(struct nfgenmsg))
	{
		if (mnl_attr_get_type(a) == NFTA_OBJ_DATA)
			mnl_attr_parse_nested(a, read_attribute, packets);
	}
	return 0;
}

int gn_nat_count_dropped(const struct gn_interface *i, int netns, uint64_t *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *table = gn_format(TABLE, i->name);
	GN_CLEANUP(gn_close_p) int fd = -1;
	_Alignas(8) char buffer[128] = { 0 };
	struct nlmsghdr *m = mnl_nlmsg_put_header(buffer);
	struct nfgenmsg *header = mnl_nlmsg_put_extra_header(m, sizeof(*header));

	m->nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETOBJ;
	header->nfgen_family = NFPROTO_IPV4;
	mnl_attr_put_strz(m, NFTA_OBJ_TABLE, table);
	mnl_attr_put_u32(m, NFTA_OBJ_TYPE, htonl(NFT_OBJECT_COUNTER));
	return open_socket(netns, &fd, err) ?: gn_nl_dump(fd, m, read_counter, ret, err);
}
