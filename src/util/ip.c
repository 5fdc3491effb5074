/* SPDX-License-Identifier: MIT */
/* IPv4, IPv6 and Ethernet addresses: parsing, formatting, comparison and prefix arithmetic. */
#include "util/ip.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool gn_ip_parse(const char *text, struct gn_ip *ret)
{
	const size_t n = strcspn(text, "/");
	struct gn_ip ip = { .family = strchr(text, ':') ? AF_INET6 : AF_INET };
	unsigned long bits = 8 * gn_ip_size(&ip);
	char address[GN_IP_TEXT], *end = NULL;

	if (n >= sizeof(address) || (text[n] && !isdigit((unsigned char)text[n + 1])))
		return false;
	snprintf(address, sizeof(address), "%.*s", (int)n, text);
	if (text[n])
		bits = strtoul(text + n + 1, &end, 10);
	if ((end && *end) || bits > 8 * gn_ip_size(&ip) || inet_pton(ip.family, address, ip.bytes) != 1)
		return false;
	ip.bits = (uint8_t)bits;
	*ret = ip;
	return true;
}

const char *gn_ip_text(const struct gn_ip *ip, char buf[GN_IP_TEXT])
{
	if (!inet_ntop(ip->family, ip->bytes, buf, GN_IP_TEXT))
		*buf = '\0';
	return buf;
}

const char *gn_ip_prefix_text(const struct gn_ip *ip, char buf[GN_IP_TEXT])
{
	const size_t n = strlen(gn_ip_text(ip, buf));

	snprintf(buf + n, GN_IP_TEXT - n, "/%u", ip->bits);
	return buf;
}

struct gn_ip gn_ip_from_u32(uint32_t ipv4, uint8_t bits)
{
	struct gn_ip ip = { .family = AF_INET, .bits = bits };
	const uint32_t bytes = htonl(ipv4);

	memcpy(ip.bytes, &bytes, sizeof(bytes));
	return ip;
}

uint32_t gn_ip_to_u32(const struct gn_ip *ip)
{
	uint32_t bytes;

	memcpy(&bytes, ip->bytes, sizeof(bytes));
	return ntohl(bytes);
}

int gn_ip_compare(const struct gn_ip *a, const struct gn_ip *b)
{
	return a->family != b->family ? a->family - b->family : memcmp(a->bytes, b->bytes, sizeof(a->bytes));
}

/* Return byte @i of the netmask. */
static uint8_t mask_of(const struct gn_ip *ip, size_t i)
{
	if (ip->bits >= 8 * (i + 1))
		return 0xff;
	return ip->bits <= 8 * i ? 0 : (uint8_t)(0xff00 >> ip->bits % 8);
}

bool gn_ip_within(const struct gn_ip *ip, const struct gn_ip *network)
{
	for (size_t i = 0; 8 * i < network->bits; i++)
		if ((ip->bytes[i] ^ network->bytes[i]) & mask_of(network, i))
			return false;
	return ip->family == network->family;
}

struct gn_ip gn_ip_network(const struct gn_ip *ip)
{
	struct gn_ip first = *ip;

	for (size_t i = 0; i < gn_ip_size(ip); i++)
		first.bytes[i] &= mask_of(ip, i);
	return first;
}

struct gn_ip gn_ip_last(const struct gn_ip *ip)
{
	struct gn_ip last = *ip;

	for (size_t i = 0; i < gn_ip_size(ip); i++)
		last.bytes[i] |= (uint8_t)~mask_of(ip, i);
	return last;
}

struct gn_ip gn_ip_add(const struct gn_ip *ip, uint32_t n)
{
	struct gn_ip sum = *ip;
	uint64_t carry = n;

	for (size_t i = gn_ip_size(ip); i-- > 0; carry >>= 8) {
		carry += sum.bytes[i];
		sum.bytes[i] = (uint8_t)carry;
	}
	return sum;
}

bool gn_mac_parse(const char *text, uint8_t ret[6])
{
	for (int i = 0; i < 6; i++, text += 3) {
		if (!isxdigit((unsigned char)text[0]) || !isxdigit((unsigned char)text[1]))
			return false;
		if (i < 5 ? text[2] != ':' && text[2] != '-' : text[2] != '\0')
			return false;
		ret[i] = (uint8_t)strtoul(text, NULL, 16);
	}
	return true;
}

const char *gn_mac_text(const uint8_t mac[6], char buf[GN_MAC_TEXT])
{
	snprintf(buf, GN_MAC_TEXT, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4],
		 mac[5]);
	return buf;
}
