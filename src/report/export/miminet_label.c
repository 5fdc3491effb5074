/* SPDX-License-Identifier: MIT */
#include "report/export/miminet_label.h"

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
}; /* header sizes in bytes */

/* The unparsed rest of a packet. Only skip() and field() access it, and bytes past the end read as zero. */
struct bytes {
	const uint8_t *at;
	size_t n;
};

static struct bytes skip(struct bytes b, size_t n)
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

static void GN_PRINTF(2, 3) append(char *label, const char *fmt, ...)
{
	const size_t used = strlen(label);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(label + used, GN_MIMINET_LABEL - used, fmt, ap);
	va_end(ap);
}

static void append_address(char *label, const char *before, uint32_t ip)
{
	append(label, "%s%u.%u.%u.%u", before, ip >> 24, ip >> 16 & 255, ip >> 8 & 255, ip & 255);
}

/* Skip the Ethernet header and any VLAN tags. Return: the EtherType, or the length of an IEEE 802.3 frame. */
static uint32_t skip_ethernet_header(struct bytes *b)
{
	uint32_t type = field(*b, 12, 2);

	for (*b = skip(*b, ETH_HLEN); type == ETH_P_8021Q || type == ETH_P_8021AD; *b = skip(*b, 4))
		type = field(*b, 2, 2);
	return type;
}

/* ---- protocols above IP ---- */

static const char *icmp_name(uint32_t type, uint32_t code)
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

static void label_tcp(char *label, struct bytes b)
{
	static const char *const flags[] = { "FIN", "SYN", "RST", "PUSH", "ACK", "URG" };
	const char *between = "";

	append(label, "TCP (");
	for (size_t i = 0; i < GN_ARRAY_LEN(flags); i++) {
		if (field(b, 13, 1) >> i & 1) {
			append(label, "%s%s", between, flags[i]);
			between = " + ";
		}
	}
	append(label, ") %u > %u", field(b, 0, 2), field(b, 2, 2));
}

/* Return up to four bytes of a DHCP option (RFC 2132) as a number, or 0 if the option is absent. */
static uint32_t dhcp_option(struct bytes b, uint32_t wanted)
{
	enum { PAD = 0, END = 255 };

	for (b = skip(b, BOOTP); b.n && field(b, 0, 1) != END;) {
		const uint32_t code = field(b, 0, 1), length = field(b, 1, 1);

		if (code == wanted)
			return field(b, 2, GN_MIN(length, 4));
		b = skip(b, code == PAD ? 1 : 2 + length);
	}
	return 0;
}

/* Return: whether @b is a DHCP message. */
static bool label_dhcp(char *label, struct bytes b)
{
	enum { MASK = 1, REQUESTED = 50, TYPE = 53, OFFER = 2, REQUEST = 3, COOKIE = 0x63825363 };
	static const char *const types[] = { NULL,  "Discover", "Offer",   "Request", "Decline",
					     "ACK", "NAK",	"Release", "Inform" };
	const uint32_t type = field(b, BOOTP - 4, 4) == COOKIE ? dhcp_option(b, TYPE) : 0;

	if (!type || type >= GN_ARRAY_LEN(types))
		return false;
	append(label, "DHCP %s", types[type]);
	if (type == OFFER) {
		append_address(label, " ", field(b, 16, 4));
		append(label, "/%d", __builtin_popcount(dhcp_option(b, MASK)));
	} else if (type == REQUEST) {
		append_address(label, " ", dhcp_option(b, REQUESTED));
	}
	return true;
}

/* Miminet hides the background traffic of IPv6 and IGMP. */
static bool is_background_traffic(struct bytes frame)
{
	const uint32_t type = skip_ethernet_header(&frame);

	return type == ETH_P_IPV6 || (type == ETH_P_IP && field(frame, 9, 1) == IPPROTO_IGMP);
}

/* ---- protocols above Ethernet ---- */

static void label_udp(char *label, struct bytes b)
{
	if (!label_dhcp(label, skip(b, UDP)))
		append(label, "UDP %u > %u", field(b, 0, 2), field(b, 2, 2));
}

static void label_ipv4(char *label, struct bytes head)
{
	const struct bytes b = skip(head, (field(head, 0, 1) & 15) * 4);
	const uint32_t protocol = field(head, 6, 2) & IP_OFFMASK ? IPPROTO_NONE : field(head, 9, 1);

	if (protocol == IPPROTO_UDP && field(b, 2, 2) == GN_VXLAN_PORT &&
	    is_background_traffic(skip(b, UDP + VXLAN)))
		return;
	if (protocol == IPPROTO_UDP && b.n >= UDP)
		label_udp(label, b);
	else if (protocol == IPPROTO_TCP && b.n >= TCP)
		label_tcp(label, b);
	else if (protocol == IPPROTO_ICMP && b.n >= ICMP)
		append(label, "ICMP %s", icmp_name(field(b, 0, 1), field(b, 1, 1)));
	else if (protocol == IPPROTO_IPIP && b.n >= IPV4)
		append(label, "IPIP tunnel");
	else if (protocol == IPPROTO_GRE && b.n >= GRE)
		append(label, "GRE tunnel");
	else
		append(label, "IP packet");
	append_address(label, "\n", field(head, 12, 4));
	append_address(label, " > ", field(head, 16, 4));
}

static void label_arp(char *label, struct bytes b)
{
	enum { REQUEST = 1, REPLY };

	if (field(b, 6, 2) == REQUEST) {
		append_address(label, "ARP-request\nWho has ", field(b, 24, 4));
		append_address(label, "? Tell ", field(b, 14, 4));
	} else if (field(b, 6, 2) == REPLY) {
		append_address(label, "ARP-response\n", field(b, 14, 4));
		for (size_t i = 0; i < ETH_ALEN; i++)
			append(label, "%s%02x", i ? ":" : " at ", field(b, 8 + i, 1));
	} else {
		append(label, "ARP packet");
	}
}

/* Miminet takes the port role from the lowest two flag bits, although IEEE 802.1D, 9.3.3 puts it in the
 * next two. */
static void label_llc(char *label, struct bytes b)
{
	enum { SPANNING_TREE = 0x42, RAPID = 2, CONFIGURATION = 0 };
	static const char *const roles[] = { "Unknown", "Alternate/Backup", "Root", "Designated" };
	const uint32_t version = field(b, LLC + 2, 1), type = field(b, LLC + 3, 1),
		       flags = field(b, LLC + 4, 1);

	if (field(b, 0, 1) != SPANNING_TREE)
		append(label, "LLC");
	else if (version == RAPID)
		append(label, "RSTP (%s)", roles[flags & 3]);
	else
		append(label, "STP%s",
		       type != CONFIGURATION || flags > 1 ? ""
		       : flags				  ? " (TC + Root)"
							  : " (Root)");
}

bool gn_miminet_label(const uint8_t *frame, size_t n, char ret[GN_MIMINET_LABEL])
{
	struct bytes b = { frame, n };

	*ret = '\0';
	if (is_background_traffic(b))
		return false;
	const uint32_t type = skip_ethernet_header(&b);

	if (type == ETH_P_IP && b.n >= IPV4)
		label_ipv4(ret, b);
	else if (type == ETH_P_ARP && b.n >= ARP)
		label_arp(ret, b);
	else if (type <= ETH_DATA_LEN && b.n >= LLC)
		label_llc(ret, b);
	return *ret;
}
