/* SPDX-License-Identifier: MIT */
/* An address of IPv4 or IPv6 with a port, and sockets to it and at it. */
#ifndef GN_APP_ENDPOINT_H
#define GN_APP_ENDPOINT_H

#include <netinet/in.h>

#include "util/err.h"
#include "util/ip.h"
#include "util/time.h"

union gn_endpoint {
	struct sockaddr_in6 v6;
	struct sockaddr_in v4;
	struct sockaddr any;
};

/* An IPv4 address that came over a socket of both families is IPv4 again. */
struct gn_ip gn_endpoint_ip(const union gn_endpoint *e);

static inline unsigned gn_endpoint_port(const union gn_endpoint *e)
{
	return ntohs(e->v4.sin_port); /* both families have it there */
}

/* Return: a socket of @type that does not block; -ETIMEDOUT at @until; -errno. */
int gn_endpoint_connect(const union gn_endpoint *to, int type, gn_time until);

/* The same with the first address of @host that answers within @timeout. */
int gn_endpoint_call(const char *host, unsigned port, int type, gn_dur timeout, struct gn_err *err);

/* @address: NULL: all, of both families. Return: a socket of @type that listens there, or -Exxx. */
int gn_endpoint_listen(const char *address, unsigned port, int type, struct gn_err *err);

#endif
