/* SPDX-License-Identifier: MIT */
#include "store/packet_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "proto/format.h"
#include "proto/membership.h"
#include "util/printable.h"

enum { ETHERNET = 14, VLAN = 4, IPV4 = 20, UDP = 8, TCP = 20, ICMP = 8, ARP = 28, IPV6 = 40 };
enum { OF_VLAN = 0x8100, OF_IPV4 = 0x0800, OF_ARP = 0x0806, OF_IPV6 = 0x86dd };
enum { OF_ICMP = 1, OF_TCP = 6, OF_UDP = 17, OF_ICMP6 = 58 };
enum { EVENTS_SHOWN = 5, UPDATES_SHOWN = 3, LABEL_SHOWN = 24 };

/* What is left of a packet. */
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

static void GN_PRINTF(2, 3) say(struct text *t, const char *fmt, ...)
{
	va_list arguments;

	va_start(arguments, fmt);
	const int n = vsnprintf(t->at, t->left, fmt, arguments);

	va_end(arguments);
	const size_t used = n < 0 ? 0 : GN_MIN((size_t)n, t->left - 1);

	t->at += used;
	t->left -= used;
}

/* Whole characters of it, and none that would turn the text around. */
static void say_label(struct text *t, const char *label)
{
	size_t n = 0, next;

	while (label[n] && (next = gn_printable_length(label + n)) && n + next <= LABEL_SHOWN)
		n += next;
	if (n && n + 4 < t->left)
		say(t, " (%.*s%s)", (int)n, label, label[n] ? ".." : "");
}

/* ---- gossip ---- */

/* Words for the kinds of a protocol's datagrams; where there is none, the events say it all. */
static const char *kind_word(const char *protocol, uint8_t kind)
{
	static const char *const exchange[] = { [GN_EXCHANGE_CALL] = "call", [GN_EXCHANGE_REPLY] = "answer" };
	static const char *const plumtree[] = { NULL, NULL, "i have", "graft", "prune" };
	static const char *const members[] = {
		[GN_NEWS_ASK] = "push-pull",
		[GN_NEWS_ANSWER] = "push-pull answer",
		[GN_NEWS_REST] = "push-pull rest",
		[GN_MEMBER_PING] = "ping",
		[GN_MEMBER_ACK] = "ack",
		[GN_MEMBER_PING_FOR_ME] = "ping for me",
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

static void say_events(struct text *t, const struct gn_topology *topology, struct bytes *b, uint32_t n)
{
	for (uint32_t i = 0; i < n && b->n >= GN_WIRE_RECORD_HEADER; i++) {
		const uint32_t event = get32(b->at);

		if (i < EVENTS_SHOWN)
			say(t, "%s%u", i ? ", " : ": event ", event + 1);
		if (i < EVENTS_SHOWN && event < topology->n_events)
			say_label(t, topology->events[event].label);
		if (!skip(b, GN_WIRE_RECORD_HEADER + get16(b->at + 12)))
			b->n = 0;
	}
	if (n > EVENTS_SHOWN)
		say(t, " and %u more", n - EVENTS_SHOWN);
}

/* What swim and memberlist tell of others, behind the events. */
static void say_updates(struct text *t, const struct gn_topology *topology, struct bytes b, bool first)
{
	static const char *const states[] = { "alive", "suspected", "dead", "left" };
	const uint32_t members = topology->gossip.n_members;

	skip(&b, sizeof(uint64_t));
	const size_t n = b.n / GN_UPDATE_SIZE;

	for (size_t i = 0; i < GN_MIN(n, (size_t)UPDATES_SHOWN); i++, skip(&b, GN_UPDATE_SIZE)) {
		const struct gn_update u = gn_read_update(b.at);

		if (u.subject >= members || (unsigned)u.state >= GN_ARRAY_LEN(states))
			return;
		say(t, "%s%s %s", i || !first ? ", " : ": ",
		    topology->nodes[gn_node_of(topology, u.subject)].name, states[u.state]);
	}
	if (n > UPDATES_SHOWN)
		say(t, " and %zu more", n - UPDATES_SHOWN);
}

static bool say_gossip(struct text *t, const struct gn_topology *topology, struct bytes b)
{
	const uint8_t *head = b.at;

	if (b.n < GN_WIRE_HEADER || memcmp(head, (const uint8_t[]){ 'G', 'n', GN_WIRE_VERSION }, AT_KIND))
		return false;
	const char *word = kind_word(topology->gossip.protocol->name, head[AT_KIND]);
	const uint32_t records = get16(head + AT_RECORDS);

	say(t, "gossip%s%s", word ? " " : "", word ? word : "");
	skip(&b, GN_WIRE_HEADER);
	if (head[AT_FLAGS] & FLAG_DIGEST &&
	    (b.n < GN_WIRE_DIGEST_HEADER || !skip(&b, GN_WIRE_DIGEST_HEADER + (get16(b.at + 4) + 7) / 8)))
		return true;
	say_events(t, topology, &b, records);
	if (head[AT_FLAGS] & FLAG_OWN && gn_has_word("swim memberlist", topology->gossip.protocol->name))
		say_updates(t, topology, b, !records);
	return true;
}

/* ---- all others ---- */

static void say_tcp(struct text *t, struct bytes b)
{
	static const struct {
		uint8_t bit;
		const char *name;
	} flags[] = { { 2, "SYN" }, { 1, "FIN" }, { 4, "RST" } };

	say(t, "TCP %u > %u", get16(b.at), get16(b.at + 2));
	for (size_t i = 0; b.n >= TCP && i < GN_ARRAY_LEN(flags); i++)
		if (b.at[13] & flags[i].bit)
			say(t, " %s", flags[i].name);
}

struct word {
	uint16_t number;
	const char *text; /* NULL in the last */
};

/* Return: there is one for it. */
static bool say_word(struct text *t, const struct word *words, uint32_t number)
{
	while (words->text && words->number != number)
		words++;
	say(t, "%s", words->text ? words->text : "");
	return words->text != NULL;
}

static void say_icmp(struct text *t, bool six, uint8_t type)
{
	static const struct word of_four[] = { { 0, " echo reply" },	 { 3, " unreachable" },
					       { 5, " redirect" },	 { 8, " echo request" },
					       { 11, " time exceeded" }, { 0, NULL } };
	static const struct word of_six[] = { { 1, " unreachable" },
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

	say(t, six ? "ICMPv6" : "ICMP");
	say_word(t, six ? of_six : of_four, type);
}

/* RFC 2132, 9.6: the type is one of the options. */
static void say_dhcp(struct text *t, struct bytes b)
{
	enum { OPTIONS = 240, PAD = 0, TYPE = 53 };
	static const struct word types[] = { { 1, " discover" }, { 2, " offer" }, { 3, " request" },
					     { 5, " ack" },	 { 6, " nak" },	  { 7, " release" },
					     { 0, NULL } };

	for (size_t n = OPTIONS; skip(&b, n) && b.n >= 3; n = b.at[0] == PAD ? 1 : 2u + b.at[1])
		if (b.at[0] == TYPE)
			say_word(t, types, b.at[2]);
}

static void say_udp(struct text *t, const struct gn_topology *topology, struct bytes b,
		    struct gn_packet_text *ret)
{
	enum { DHCP = 67 };
	static const struct word services[] = {
		{ 53, " DNS" }, { DHCP, " DHCP" }, { GN_VXLAN_PORT, " VXLAN" }, { 5353, " mDNS" }, { 0, NULL }
	};
	const uint32_t from = get16(b.at), to = get16(b.at + 2);

	skip(&b, UDP);
	ret->gossips = to == topology->gossip.port && say_gossip(t, topology, b);
	if (ret->gossips)
		return;
	say(t, "UDP %u > %u", from, to);
	say_word(t, services, GN_MIN(from, to));
	if (GN_MIN(from, to) == DHCP)
		say_dhcp(t, b);
}

static void say_payload(struct text *t, const struct gn_topology *topology, uint8_t protocol, struct bytes b,
			struct gn_packet_text *ret)
{
	static const struct word others[] = { { 2, "IGMP" }, { 4, "IPIP" },  { 44, "fragment" },
					      { 47, "GRE" }, { 89, "OSPF" }, { 0, NULL } };

	if (protocol == OF_UDP && b.n >= UDP)
		say_udp(t, topology, b, ret);
	else if (protocol == OF_TCP && b.n >= 4)
		say_tcp(t, b);
	else if ((protocol == OF_ICMP || protocol == OF_ICMP6) && b.n >= ICMP)
		say_icmp(t, protocol == OF_ICMP6, b.at[0]);
	else if (!say_word(t, others, protocol))
		say(t, "IPv%d protocol %u", ret->src.family == AF_INET ? 4 : 6, protocol);
}

static void say_ipv4(struct text *t, const struct gn_topology *topology, struct bytes b,
		     struct gn_packet_text *ret)
{
	const uint8_t *head = b.at;

	if (b.n < IPV4 || !skip(&b, (head[0] & 15u) * 4)) {
		say(t, "IPv4");
		return;
	}
	ret->src = gn_ip_of(get32(head + 12), 32);
	ret->dst = gn_ip_of(get32(head + 16), 32);
	if (get16(head + 6) & 0x1fff)
		say(t, "fragment");
	else
		say_payload(t, topology, head[9], b, ret);
}

static void say_ipv6(struct text *t, const struct gn_topology *topology, struct bytes b,
		     struct gn_packet_text *ret)
{
	enum { HOP_BY_HOP = 0 };
	const uint8_t *head = b.at;

	if (!skip(&b, IPV6)) {
		say(t, "IPv6");
		return;
	}
	const bool has_options = head[6] == HOP_BY_HOP && b.n >= 2 && skip(&b, 8 + 8u * b.at[1]);

	ret->src.family = ret->dst.family = AF_INET6;
	memcpy(ret->src.bytes, head + 8, sizeof(ret->src.bytes));
	memcpy(ret->dst.bytes, head + 24, sizeof(ret->dst.bytes));
	say_payload(t, topology, head[has_options ? IPV6 : 6], b, ret);
}

static void say_arp(struct text *t, struct bytes b, struct gn_packet_text *ret)
{
	char ip[GN_IP_TEXT], mac[GN_MAC_TEXT];

	say(t, "ARP");
	if (b.n < ARP)
		return;
	ret->src = gn_ip_of(get32(b.at + 14), 32);
	ret->dst = gn_ip_of(get32(b.at + 24), 32);
	if (get16(b.at + 6) == 1)
		say(t, " who has %s", gn_ip_text(&ret->dst, ip));
	else
		say(t, " %s is at %s", gn_ip_text(&ret->src, ip), gn_mac_text(b.at + 8, mac));
}

/* IEEE 802.1D-2004, 9.3, behind LLC's header. Return: it is one. */
static bool say_bpdu(struct text *t, struct bytes b)
{
	enum { LLC = 3, VERSION = 2, TYPE = 3, ROOT = 5, COST = 13, NOTIFICATION = 0x80 };

	if (b.n <= LLC + TYPE || memcmp(b.at, "\x42\x42\x03", LLC))
		return false;
	skip(&b, LLC);
	say(t, b.at[VERSION] ? "RSTP" : "STP");
	if (b.at[TYPE] == NOTIFICATION)
		say(t, " topology change");
	else if (b.n >= COST + 4)
		say(t, " root of priority %u, cost %u", get16(b.at + ROOT), get32(b.at + COST));
	return true;
}

void gn_packet_describe(const struct gn_topology *t, const uint8_t *frame, size_t n,
			struct gn_packet_text *ret)
{
	enum { LENGTH_MAX = 1500 }; /* in the place of a type: IEEE 802.3 */
	struct text text = { ret->what, sizeof(ret->what) };
	struct bytes b = { frame, n };

	*ret = (struct gn_packet_text){ .gossips = false };
	if (n < ETHERNET)
		return;
	uint32_t type = get16(frame + 12), vlan = 0;

	skip(&b, ETHERNET);
	while (type == OF_VLAN && b.n >= VLAN) {
		vlan = get16(b.at) & 0xfff;
		type = get16(b.at + 2);
		skip(&b, VLAN);
	}
	if (type == OF_IPV4)
		say_ipv4(&text, t, b, ret);
	else if (type == OF_ARP)
		say_arp(&text, b, ret);
	else if (type == OF_IPV6)
		say_ipv6(&text, t, b, ret);
	else if (type > LENGTH_MAX || !say_bpdu(&text, b))
		say(&text, "Ethernet, type 0x%04x", type);
	if (vlan)
		say(&text, ", VLAN %u", vlan);
}
