/* SPDX-License-Identifier: MIT */
/* Addresses of IPv4, IPv6 and Ethernet, and their texts. */
#ifndef GN_UTIL_IP_H
#define GN_UTIL_IP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

enum { GN_IP_TEXT = 50, GN_MAC_TEXT = 18 };
enum { GN_IPV6_MTU_MIN = 1280 }; /* RFC 8200, 5: an interface with less has no IPv6 */

/* An address with the length of its network's prefix, or a network. */
struct gn_ip {
	uint8_t family;	   /* AF_INET, AF_INET6; 0: none */
	uint8_t bytes[16]; /* network order; those that IPv4 does not use are 0 */
	uint8_t bits;
};

static inline size_t gn_ip_size(const struct gn_ip *ip)
{
	return ip->family == AF_INET6 ? 16 : 4;
}

/* "10.0.1.2/24", "fd00::1"; without a slash the prefix is all of it. */
bool gn_ip_parse(const char *text, struct gn_ip *ret);
const char *gn_ip_text(const struct gn_ip *ip, char buf[GN_IP_TEXT]);	     /* 10.0.1.2 */
const char *gn_ip_prefix_text(const struct gn_ip *ip, char buf[GN_IP_TEXT]); /* 10.0.1.2/24 */

/* For the sentence at hand. */
#define GN_IP(ip)     gn_ip_text(ip, (char[GN_IP_TEXT]){ 0 })
#define GN_PREFIX(ip) gn_ip_prefix_text(ip, (char[GN_IP_TEXT]){ 0 })

/* From and to IPv4 in host byte order. */
struct gn_ip gn_ip_of(uint32_t ipv4, uint8_t bits);
uint32_t gn_ip_number(const struct gn_ip *ip);

/* By family and address, whatever the prefixes. */
int gn_ip_compare(const struct gn_ip *a, const struct gn_ip *b);

/* Has @ip the first network->bits bits of @network? */
bool gn_ip_within(const struct gn_ip *ip, const struct gn_ip *network);

static inline bool gn_ip_same_network(const struct gn_ip *a, const struct gn_ip *b)
{
	return a->bits == b->bits && gn_ip_within(a, b);
}

/* fe80::/10: it means something on one link alone. */
static inline bool gn_ip_is_link_local(const struct gn_ip *ip)
{
	return ip->family == AF_INET6 && ip->bytes[0] == 0xfe && (ip->bytes[1] & 0xc0) == 0x80;
}

/* The first and the last address of its network, and the @n-th behind itself. */
struct gn_ip gn_ip_network(const struct gn_ip *ip);
struct gn_ip gn_ip_last(const struct gn_ip *ip);
struct gn_ip gn_ip_plus(const struct gn_ip *ip, uint32_t n);

/* "02:00:0a:00:00:01", also with dashes. */
bool gn_mac_parse(const char *text, uint8_t ret[6]);
const char *gn_mac_text(const uint8_t mac[6], char buf[GN_MAC_TEXT]);

#endif
