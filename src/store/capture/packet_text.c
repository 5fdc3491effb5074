/* SPDX-License-Identifier: MIT */
#include "store/capture/packet_text.h"

#include <stdarg.h>
#include <string.h>

#include "proto/core/format.h"
#include "proto/membership/membership.h"
#include "util/printable.h"

enum { ETHERNET = 14, VLAN = 4, IPV4 = 20, UDP = 8, TCP = 20, ICMP = 8, ARP = 28, IPV6 = 40 };
enum { TYPE_VLAN = 0x8100, TYPE_IPV4 = 0x0800, TYPE_ARP = 0x0806, TYPE_IPV6 = 0x86dd };
enum { PROTO_ICMP = 1, PROTO_TCP = 6, PROTO_UDP = 17, PROTO_ICMP6 = 58 };
enum { EVENTS_SHOWN = 5, UPDATES_SHOWN = 3, LABEL_SHOWN = 24 };

/* The unparsed remainder of a packet. */
struct bytes {
	const uint8_t *at;
	size_t n;
};

static bool skip(struct bytes *b, size_t n)
{
	if (b->n < n)
		return false;
	b->at += n;
	b->n -= n;
	return true;
}

/* ---- text ---- */

struct text {
	char *at;
	size_t left;
};

static void GN_PRINTF(2, 3) append(struct text *t, const char *fmt, ...)
{
	va_list arguments;

	va_start(arguments, fmt);
	const int n = vsnprintf(t->at, t->left, fmt, arguments);

	va_end(arguments);
	const size_t used = n < 0 ? 0 : GN_MIN((size_t)n, t->left - 1);

	t->at += used;
	t->left -= used;
}

/* Append an event label, truncated to whole printable characters and without bidirectional control codes. */
static void append_label(struct text *t, const char *label)
{
	size_t n = 0, next;

	while (label[n] && (next = gn_printable_length(label + n)) && n + next <= LABEL_SHOWN)
		n += next;
	if (n && n + 4 < t->left)
		append(t, " (%.*s%s)", (int)n, label, label[n] ? ".." : "");
}

/* ---- gossip ---- */

/* Return the name of a protocol's message type, or NULL if the list of events is description enough. */
static const char *message_type_name(const char *protocol, uint8_t kind)
{
	static const char *const exchange[] = { [GN_EXCHANGE_CALL] = "call", [GN_EXCHANGE_REPLY] = "answer" };
	static const char *const plumtree[] = { NULL, NULL, "i have", "graft", "prune" };
	static const char *const members[] = {
		[GN_MSG_DIGEST] = "push-pull",
		[GN_MSG_ANSWER] = "push-pull answer",
		[GN_MSG_REST] = "push-pull rest",
		[GN_MEMBER_PING] = "ping",
		[GN_MEMBER_ACK] = "ack",
		[GN_MEMBER_PING_REQ] = "ping for me",
		[GN_MEMBER_NACK] = "nack",
		[GN_MEMBER_CONNECT] = "connect",
		[GN_MEMBER_CONNECTED] = "connected",
		[GN_MEMBER_COMPARE] = "compare tables",
		[GN_MEMBER_SAME] = "same table",
		[GN_MEMBER_TABLE] = "table",
	};
	static const struct {
		const char *protocols;
		const char *const *words;
		size_t n;
	} of[] = {
		{ "push pull push-pull power-law tree median-counter", exchange, GN_ARRAY_LEN(exchange) },
		{ "swim memberlist", members, GN_ARRAY_LEN(members) },
		{ "plumtree", plumtree, GN_ARRAY_LEN(plumtree) },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(of); i++)
		if (gn_has_word(of[i].protocols, protocol))
			return kind < of[i].n ? of[i].words[kind] : NULL;
	return NULL;
}

static void append_events(struct text *t, const struct gn_topology *topology, struct bytes *b, uint32_t n)
{
	for (uint32_t i = 0; i < n && b->n >= GN_WIRE_RECORD_HEADER; i++) {
		const uint32_t event = get32(b->at);

		if (i < EVENTS_SHOWN)
			append(t, "%s%u", i ? ", " : ": event ", event + 1);
		if (i < EVENTS_SHOWN && event < topology->n_events)
			append_label(t, topology->events[event].label);
		if (!skip(b, GN_WIRE_RECORD_HEADER + get16(b->at + 12)))
			b->n = 0;
	}
	if (n > EVENTS_SHOWN)
		append(t, " and %u more", n - EVENTS_SHOWN);
}

/* Append the membership updates that swim and memberlist piggyback after the events. */
static void append_updates(struct text *t, const struct gn_topology *topology, struct bytes b, bool first)
{
	static const char *const states[] = { "alive", "suspected", "dead", "left" };
	const uint32_t members = topology->gossip.n_members;

	skip(&b, sizeof(uint64_t));
	const size_t n = b.n / GN_UPDATE_SIZE;

	for (size_t i = 0; i < GN_MIN(n, (size_t)UPDATES_SHOWN); i++, skip(&b, GN_UPDATE_SIZE)) {
		const struct gn_member_update u = gn_read_update(b.at);

		if (u.subject >= members || (unsigned)u.state >= GN_ARRAY_LEN(states))
			return;
		append(t, "%s%s %s", i || !first ? ", " : ": ",
		       topology->nodes[gn_node_of(topology, u.subject)].name, states[u.state]);
	}
	if (n > UPDATES_SHOWN)
		append(t, " and %zu more", n - UPDATES_SHOWN);
}

static bool describe_gossip(struct text *t, const struct gn_topology *topology, struct bytes b)
{
	const uint8_t *head = b.at;

	if (b.n < GN_WIRE_HEADER || memcmp(head, (const uint8_t[]){ 'G', 'n', GN_WIRE_VERSION }, AT_KIND))
		return false;
	const char *word = message_type_name(topology->gossip.protocol->name, head[AT_KIND]);
	const uint32_t records = get16(head + AT_RECORDS);

	append(t, "gossip%s%s", word ? " " : "", word ? word : "");
	skip(&b, GN_WIRE_HEADER);
	if (head[AT_FLAGS] & FLAG_DIGEST &&
	    (b.n < GN_WIRE_DIGEST_HEADER || !skip(&b, GN_WIRE_DIGEST_HEADER + (get16(b.at + 4) + 7) / 8)))
		return true;
	append_events(t, topology, &b, records);
	if (head[AT_FLAGS] & FLAG_OWN && gn_has_word("swim memberlist", topology->gossip.protocol->name))
		append_updates(t, topology, b, !records);
	return true;
}

/* ---- other protocols ---- */

static void describe_tcp(struct text *t, struct bytes b)
{
	static const struct {
		uint8_t bit;
		const char *name;
	} flags[] = { { 2, "SYN" }, { 1, "FIN" }, { 4, "RST" } };

	append(t, "TCP %u > %u", get16(b.at), get16(b.at + 2));
	for (size_t i = 0; b.n >= TCP && i < GN_ARRAY_LEN(flags); i++)
		if (b.at[13] & flags[i].bit)
			append(t, " %s", flags[i].name);
}

struct word {
	uint16_t number;
	const char *text; /* NULL ends the list */
};

/* Append the name of @number. Return: whether @words has a name for it. */
static bool append_name(struct text *t, const struct word *words, uint32_t number)
{
	while (words->text && words->number != number)
		words++;
	append(t, "%s", words->text ? words->text : "");
	return words->text != NULL;
}

static void describe_icmp(struct text *t, bool ipv6, uint8_t type)
{
	static const struct word icmp4_types[] = { { 0, " echo reply" },     { 3, " unreachable" },
						   { 5, " redirect" },	     { 8, " echo request" },
						   { 11, " time exceeded" }, { 0, NULL } };
	static const struct word icmp6_types[] = { { 1, " unreachable" },
						   { 2, " packet too big" },
						   { 3, " time exceeded" },
						   { 128, " echo request" },
						   { 129, " echo reply" },
						   { 133, " router solicitation" },
						   { 134, " router advertisement" },
						   { 135, " neighbour solicitation" },
						   { 136, " neighbour advertisement" },
						   { 143, " listener report" },
						   { 0, NULL } };

	append(t, ipv6 ? "ICMPv6" : "ICMP");
	append_name(t, ipv6 ? icmp6_types : icmp4_types, type);
}

/* The DHCP message type is an option (RFC 2132, section 9.6). */
static void describe_dhcp(struct text *t, struct bytes b)
{
	enum { OPTIONS = 240, PAD = 0, TYPE = 53 };
	static const struct word types[] = { { 1, " discover" }, { 2, " offer" }, { 3, " request" },
					     { 5, " ack" },	 { 6, " nak" },	  { 7, " release" },
					     { 0, NULL } };

	for (size_t n = OPTIONS; skip(&b, n) && b.n >= 3; n = b.at[0] == PAD ? 1 : 2u + b.at[1])
		if (b.at[0] == TYPE)
			append_name(t, types, b.at[2]);
}

static void describe_udp(struct text *t, const struct gn_topology *topology, struct bytes b,
			 struct gn_packet_text *ret)
{
	enum { DHCP = 67 };
	static const struct word services[] = {
		{ 53, " DNS" }, { DHCP, " DHCP" }, { GN_VXLAN_PORT, " VXLAN" }, { 5353, " mDNS" }, { 0, NULL }
	};
	const uint32_t from = get16(b.at), to = get16(b.at + 2);

	skip(&b, UDP);
	ret->gossips = to == topology->gossip.port && describe_gossip(t, topology, b);
	if (ret->gossips)
		return;
	append(t, "UDP %u > %u", from, to);
	append_name(t, services, GN_MIN(from, to));
	if (GN_MIN(from, to) == DHCP)
		describe_dhcp(t, b);
}

static void describe_payload(struct text *t, const struct gn_topology *topology, uint8_t protocol,
			     struct bytes b, struct gn_packet_text *ret)
{
	static const struct word others[] = { { 2, "IGMP" }, { 4, "IPIP" },  { 44, "fragment" },
					      { 47, "GRE" }, { 89, "OSPF" }, { 0, NULL } };

	if (protocol == PROTO_UDP && b.n >= UDP)
		describe_udp(t, topology, b, ret);
	else if (protocol == PROTO_TCP && b.n >= 4)
		describe_tcp(t, b);
	else if ((protocol == PROTO_ICMP || protocol == PROTO_ICMP6) && b.n >= ICMP)
		describe_icmp(t, protocol == PROTO_ICMP6, b.at[0]);
	else if (!append_name(t, others, protocol))
		append(t, "IPv%d protocol %u", ret->src.family == AF_INET ? 4 : 6, protocol);
}

static void describe_ipv4(struct text *t, const struct gn_topology *topology, struct bytes b,
			  struct gn_packet_text *ret)
{
	const uint8_t *head = b.at;

	if (b.n < IPV4 || !skip(&b, (head[0] & 15u) * 4)) {
		append(t, "IPv4");
		return;
	}
	ret->src = gn_ip_from_u32(get32(head + 12), 32);
	ret->dst = gn_ip_from_u32(get32(head + 16), 32);
	if (get16(head + 6) & 0x1fff)
		append(t, "fragment");
	else
		describe_payload(t, topology, head[9], b, ret);
}

static void describe_ipv6(struct text *t, const struct gn_topology *topology, struct bytes b,
			  struct gn_packet_text *ret)
{
	enum { HOP_BY_HOP = 0 };
	const uint8_t *head = b.at;

	if (!skip(&b, IPV6)) {
		append(t, "IPv6");
		return;
	}
	const bool has_options = head[6] == HOP_BY_HOP && b.n >= 2 && skip(&b, 8 + 8u * b.at[1]);

	ret->src.family = ret->dst.family = AF_INET6;
	memcpy(ret->src.bytes, head + 8, sizeof(ret->src.bytes));
	memcpy(ret->dst.bytes, head + 24, sizeof(ret->dst.bytes));
	describe_payload(t, topology, head[has_options ? IPV6 : 6], b, ret);
}

static void describe_arp(struct text *t, struct bytes b, struct gn_packet_text *ret)
{
	char ip[GN_IP_TEXT], mac[GN_MAC_TEXT];

	append(t, "ARP");
	if (b.n < ARP)
		return;
	ret->src = gn_ip_from_u32(get32(b.at + 14), 32);
	ret->dst = gn_ip_from_u32(get32(b.at + 24), 32);
	if (get16(b.at + 6) == 1)
		append(t, " who has %s", gn_ip_text(&ret->dst, ip));
	else
		append(t, " %s is at %s", gn_ip_text(&ret->src, ip), gn_mac_text(b.at + 8, mac));
}

/* Describe a BPDU that follows an LLC header (IEEE 802.1D-2004, section 9.3). Return: whether it is a
 * BPDU. */
static bool describe_bpdu(struct text *t, struct bytes b)
{
	enum { LLC = 3, VERSION = 2, TYPE = 3, ROOT = 5, COST = 13, NOTIFICATION = 0x80 };

	if (b.n <= LLC + TYPE || memcmp(b.at, "\x42\x42\x03", LLC))
		return false;
	skip(&b, LLC);
	append(t, b.at[VERSION] ? "RSTP" : "STP");
	if (b.at[TYPE] == NOTIFICATION)
		append(t, " topology change");
	else if (b.n >= COST + 4)
		append(t, " root of priority %u, cost %u", get16(b.at + ROOT), get32(b.at + COST));
	return true;
}

void gn_packet_describe(const struct gn_topology *t, const uint8_t *frame, size_t n,
			struct gn_packet_text *ret)
{
	enum { LENGTH_MAX = 1500 }; /* smaller values are IEEE 802.3 lengths, not EtherTypes */
	struct text text = { ret->what, sizeof(ret->what) };
	struct bytes b = { frame, n };

	*ret = (struct gn_packet_text){ .gossips = false };
	if (n < ETHERNET)
		return;
	uint32_t type = get16(frame + 12), vlan = 0;

	skip(&b, ETHERNET);
	while (type == TYPE_VLAN && b.n >= VLAN) {
		vlan = get16(b.at) & 0xfff;
		type = get16(b.at + 2);
		skip(&b, VLAN);
	}
	if (type == TYPE_IPV4)
		describe_ipv4(&text, t, b, ret);
	else if (type == TYPE_ARP)
		describe_arp(&text, b, ret);
	else if (type == TYPE_IPV6)
		describe_ipv6(&text, t, b, ret);
	else if (type > LENGTH_MAX || !describe_bpdu(&text, b))
		append(&text, "Ethernet, type 0x%04x", type);
	if (vlan)
		append(&text, ", VLAN %u", vlan);
}
