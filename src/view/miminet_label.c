/* SPDX-License-Identifier: MIT */
#include "view/miminet_label.h"

#include <net/ethernet.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <stdarg.h>
#include <string.h>

#include "topo/ethernet.h"

enum {
	IPV4 = 20,
	UDP = 8,
	TCP = 20,
	ICMP = 4,
	GRE = 4,
	ARP = 28,
	VXLAN = 8,
	LLC = 3,
	BOOTP = 240
}; /* bytes */

/* What is left of a packet. Only these two functions touch it, and behind its end all is zero. */
struct bytes {
	const uint8_t *at;
	size_t n;
};

static struct bytes behind(struct bytes b, size_t n)
{
	return n < b.n ? (struct bytes){ b.at + n, b.n - n } : (struct bytes){ NULL, 0 };
}

static uint32_t field(struct bytes b, size_t at, size_t size)
{
	uint32_t value = 0;

	for (size_t i = at; i < at + size; i++)
		value = value << 8 | (i < b.n ? b.at[i] : 0);
	return value;
}

static void GN_PRINTF(2, 3) say(char *label, const char *fmt, ...)
{
	const size_t used = strlen(label);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(label + used, GN_MIMINET_LABEL - used, fmt, ap);
	va_end(ap);
}

static void say_address(char *label, const char *before, uint32_t ip)
{
	say(label, "%s%u.%u.%u.%u", before, ip >> 24, ip >> 16 & 255, ip >> 8 & 255, ip & 255);
}

/* Behind a frame's header and tags. Return: its type, or its length (IEEE 802.3). */
static uint32_t open_frame(struct bytes *b)
{
	uint32_t type = field(*b, 12, 2);

	for (*b = behind(*b, ETH_HLEN); type == ETH_P_8021Q || type == ETH_P_8021AD; *b = behind(*b, 4))
		type = field(*b, 2, 2);
	return type;
}

/* ---- above IP ---- */

static const char *icmp_words(uint32_t type, uint32_t code)
{
	switch (type) {
	case ICMP_ECHO:
		return "echo-request";
	case ICMP_ECHOREPLY:
		return "echo-reply";
	case ICMP_REDIRECT:
		return "redirect";
	case ICMP_TIME_EXCEEDED:
		return "time to live exceeded";
	case ICMP_DEST_UNREACH:
		return code == ICMP_NET_UNREACH	   ? "destination net unreachable"
		       : code == ICMP_HOST_UNREACH ? "destination host unreachable"
		       : code == ICMP_PORT_UNREACH ? "destination port unreachable"
						   : "destination unreachable";
	default:
		return "message";
	}
}

static void say_tcp(char *label, struct bytes b)
{
	static const char *const flags[] = { "FIN", "SYN", "RST", "PUSH", "ACK", "URG" };
	const char *between = "";

	say(label, "TCP (");
	for (size_t i = 0; i < GN_ARRAY_LEN(flags); i++) {
		if (field(b, 13, 1) >> i & 1) {
			say(label, "%s%s", between, flags[i]);
			between = " + ";
		}
	}
	say(label, ") %u > %u", field(b, 0, 2), field(b, 2, 2));
}

/* RFC 2132. Return: its first bytes as a number; 0 if it is not there. */
static uint32_t dhcp_option(struct bytes b, uint32_t wanted)
{
	enum { PAD = 0, END = 255 };

	for (b = behind(b, BOOTP); b.n && field(b, 0, 1) != END;) {
		const uint32_t code = field(b, 0, 1), length = field(b, 1, 1);

		if (code == wanted)
			return field(b, 2, GN_MIN(length, 4));
		b = behind(b, code == PAD ? 1 : 2 + length);
	}
	return 0;
}

/* Return: whether it is a message of DHCP. */
static bool say_dhcp(char *label, struct bytes b)
{
	enum { MASK = 1, REQUESTED = 50, TYPE = 53, OFFER = 2, REQUEST = 3, COOKIE = 0x63825363 };
	static const char *const types[] = { NULL,  "Discover", "Offer",   "Request", "Decline",
					     "ACK", "NAK",	"Release", "Inform" };
	const uint32_t type = field(b, BOOTP - 4, 4) == COOKIE ? dhcp_option(b, TYPE) : 0;

	if (!type || type >= GN_ARRAY_LEN(types))
		return false;
	say(label, "DHCP %s", types[type]);
	if (type == OFFER) {
		say_address(label, " ", field(b, 16, 4));
		say(label, "/%d", __builtin_popcount(dhcp_option(b, MASK)));
	} else if (type == REQUEST) {
		say_address(label, " ", dhcp_option(b, REQUESTED));
	}
	return true;
}

/* What nodes say unasked, IPv6 and IGMP, is not shown. */
static bool is_chatter(struct bytes frame)
{
	const uint32_t type = open_frame(&frame);

	return type == ETH_P_IPV6 || (type == ETH_P_IP && field(frame, 9, 1) == IPPROTO_IGMP);
}

/* ---- above Ethernet ---- */

static void say_udp(char *label, struct bytes b)
{
	if (!say_dhcp(label, behind(b, UDP)))
		say(label, "UDP %u > %u", field(b, 0, 2), field(b, 2, 2));
}

static void say_ipv4(char *label, struct bytes head)
{
	const struct bytes b = behind(head, (field(head, 0, 1) & 15) * 4);
	const uint32_t protocol = field(head, 6, 2) & IP_OFFMASK ? IPPROTO_NONE : field(head, 9, 1);

	if (protocol == IPPROTO_UDP && field(b, 2, 2) == GN_VXLAN_PORT && is_chatter(behind(b, UDP + VXLAN)))
		return;
	if (protocol == IPPROTO_UDP && b.n >= UDP)
		say_udp(label, b);
	else if (protocol == IPPROTO_TCP && b.n >= TCP)
		say_tcp(label, b);
	else if (protocol == IPPROTO_ICMP && b.n >= ICMP)
		say(label, "ICMP %s", icmp_words(field(b, 0, 1), field(b, 1, 1)));
	else if (protocol == IPPROTO_IPIP && b.n >= IPV4)
		say(label, "IPIP tunnel");
	else if (protocol == IPPROTO_GRE && b.n >= GRE)
		say(label, "GRE tunnel");
	else
		say(label, "IP packet");
	say_address(label, "\n", field(head, 12, 4));
	say_address(label, " > ", field(head, 16, 4));
}

static void say_arp(char *label, struct bytes b)
{
	enum { REQUEST = 1, REPLY };

	if (field(b, 6, 2) == REQUEST) {
		say_address(label, "ARP-request\nWho has ", field(b, 24, 4));
		say_address(label, "? Tell ", field(b, 14, 4));
	} else if (field(b, 6, 2) == REPLY) {
		say_address(label, "ARP-response\n", field(b, 14, 4));
		for (size_t i = 0; i < ETH_ALEN; i++)
			say(label, "%s%02x", i ? ":" : " at ", field(b, 8 + i, 1));
	} else {
		say(label, "ARP packet");
	}
}

/* Miminet names a port's role by the lowest two bits of the flags; IEEE 802.1D, 9.3.3 has it in the next two.
 */
static void say_llc(char *label, struct bytes b)
{
	enum { SPANNING_TREE = 0x42, RAPID = 2, CONFIGURATION = 0 };
	static const char *const roles[] = { "Unknown", "Alternate/Backup", "Root", "Designated" };
	const uint32_t version = field(b, LLC + 2, 1), type = field(b, LLC + 3, 1),
		       flags = field(b, LLC + 4, 1);

	if (field(b, 0, 1) != SPANNING_TREE)
		say(label, "LLC");
	else if (version == RAPID)
		say(label, "RSTP (%s)", roles[flags & 3]);
	else
		say(label, "STP%s",
		    type != CONFIGURATION || flags > 1 ? ""
		    : flags			       ? " (TC + Root)"
						       : " (Root)");
}

bool gn_miminet_label(const uint8_t *frame, size_t n, char ret[GN_MIMINET_LABEL])
{
	struct bytes b = { frame, n };

	*ret = '\0';
	if (is_chatter(b))
		return false;
	const uint32_t type = open_frame(&b);

	if (type == ETH_P_IP && b.n >= IPV4)
		say_ipv4(ret, b);
	else if (type == ETH_P_ARP && b.n >= ARP)
		say_arp(ret, b);
	else if (type <= ETH_DATA_LEN && b.n >= LLC)
		say_llc(ret, b);
	return *ret;
}
