/* SPDX-License-Identifier: MIT */
/* IPv4, IPv6 and Ethernet addresses: parsing, formatting and prefix arithmetic; the Internet checksum. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

enum { GN_IP_TEXT = 50, GN_MAC_TEXT = 18 };
enum { GN_IPV6_MTU_MIN = 1280 }; /* RFC 8200, section 5: IPv6 needs at least this MTU */

/* An IP address with its prefix length; also used for a network prefix. */
struct gn_ip {
	uint8_t family;	   /* AF_INET or AF_INET6; 0: no address */
	uint8_t bytes[16]; /* network byte order; unused bytes of an IPv4 address are 0 */
	uint8_t bits;
};

static inline size_t gn_ip_size(const struct gn_ip *ip)
{
	return ip->family == AF_INET6 ? 16 : 4;
}

/* Parse an IP address such as "10.0.1.2/24" or "fd00::1". Without a slash, the prefix length is 32 for
 * IPv4 and 128 for IPv6. Return: false if @text is invalid. */
bool gn_ip_parse(const char *text, struct gn_ip *ret);
/* Format the address without its prefix length, as in "10.0.1.2". Return: @buf. */
const char *gn_ip_text(const struct gn_ip *ip, char buf[GN_IP_TEXT]);
/* Format the address with its prefix length, as in "10.0.1.2/24". Return: @buf. */
const char *gn_ip_prefix_text(const struct gn_ip *ip, char buf[GN_IP_TEXT]);

/* Format an IP address into a temporary buffer, for use as a printf() argument. GN_PREFIX() also appends
 * the prefix length. */
#define GN_IP(ip)     gn_ip_text(ip, (char[GN_IP_TEXT]){ 0 })
#define GN_PREFIX(ip) gn_ip_prefix_text(ip, (char[GN_IP_TEXT]){ 0 })

/* Make a struct gn_ip from an IPv4 address in host byte order and the prefix length @bits. */
struct gn_ip gn_ip_from_u32(uint32_t ipv4, uint8_t bits);
/* Return the IPv4 address @ip as an integer in host byte order. */
uint32_t gn_ip_to_u32(const struct gn_ip *ip);

/* Compare by family and then by value, like memcmp(). Prefix lengths are ignored. */
int gn_ip_compare(const struct gn_ip *a, const struct gn_ip *b);

/* Return true if the address @ip lies within the prefix @network. */
bool gn_ip_within(const struct gn_ip *ip, const struct gn_ip *network);

static inline bool gn_ip_same_network(const struct gn_ip *a, const struct gn_ip *b)
{
	return a->bits == b->bits && gn_ip_within(a, b);
}

/* Return true for an IPv6 link-local address (fe80::/10). */
static inline bool gn_ip_is_link_local(const struct gn_ip *ip)
{
	return ip->family == AF_INET6 && ip->bytes[0] == 0xfe && (ip->bytes[1] & 0xc0) == 0x80;
}

/* Return the first address of the subnet that contains @ip. */
struct gn_ip gn_ip_network(const struct gn_ip *ip);
/* Return the last address of the subnet that contains @ip. */
struct gn_ip gn_ip_last(const struct gn_ip *ip);
/* Return the address that comes @n addresses after @ip. */
struct gn_ip gn_ip_add(const struct gn_ip *ip, uint32_t n);

/* Parse a MAC address such as "02:00:0a:00:00:01"; dashes may replace the colons. */
bool gn_mac_parse(const char *text, uint8_t ret[6]);
const char *gn_mac_text(const uint8_t mac[6], char buf[GN_MAC_TEXT]);

/* Add @size bytes to the sum of an Internet checksum (RFC 1071). Only the last part may have an odd size. */
static inline uint64_t gn_ip_sum(uint64_t sum, const void *data, size_t size)
{
	const uint8_t *p = data;

	for (size_t i = 0; i < size; i += 2)
		sum += (uint32_t)p[i] << 8 | (i + 1 < size ? p[i + 1] : 0);
	return sum;
}

/* Reduce @sum to 16 bits in ones' complement arithmetic. The checksum is the complement of the result. */
static inline uint16_t gn_ip_fold(uint64_t sum)
{
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)sum;
}
