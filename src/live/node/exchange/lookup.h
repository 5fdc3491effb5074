/* SPDX-License-Identifier: MIT */
/* Host name lookups for exchanges. getaddrinfo() does not report the TTL, so no DNS answer is cached. */
#pragma once

#include <netinet/in.h>
#include <stdbool.h>

enum { GN_HOST_ADDRESSES_MAX = 8 };

struct gn_host_addresses {
	int error; /* of getaddrinfo() */
	unsigned n;
	union gn_host_address {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} of[GN_HOST_ADDRESSES_MAX]; /* IPv4 first */
};

/* Return the index of the @i-th address to try, beginning at @first. Only those of the first family rotate,
 * because the others usually belong to the same servers. */
unsigned gn_host_address_index(const struct gn_host_addresses *all, unsigned first, unsigned i);

/* Return whether @host is an address or is listed in /etc/hosts, so that its lookup neither blocks nor
 * expires. */
bool gn_host_is_static(const char *host);

void gn_host_lookup(const char *host, uint16_t port, struct gn_host_addresses *ret);

/* Run gn_host_lookup() in a thread. Return: a socket that receives the result as one message, or -errno.
 * Closing the socket abandons the lookup. */
int gn_host_lookup_start(const char *host, uint16_t port);
