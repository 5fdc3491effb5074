/* SPDX-License-Identifier: MIT */
/* The answers of the built-in name server (RFC 1035, 3596 and 6891), without any I/O. It serves `networks:`,
 * and topologies in which a node changes its address. */
#pragma once

#include "topo/networks.h"

enum { GN_DNS_MESSAGE_MAX = 65535 };

struct gn_dns_zone {
	const struct gn_topology *t; /* borrowed */
	struct gn_dns_name *names;   /* sorted by network, name and port */
	size_t n_names;
	uint32_t *rotations; /* by name and address family: the number of answers so far */
};

/* Index the names of the networks of @t. The index lasts as long as the process. */
void gn_dns_zone_init(struct gn_dns_zone *z, const struct gn_topology *t);

/* Answer the @n untrusted bytes of @query, which @node sent over TCP if @stream is set and otherwise over
 * UDP. Return: the length of the answer in @ret, or 0 if there must be no answer. */
size_t gn_dns_answer(struct gn_dns_zone *z, uint32_t node, const uint8_t *query, size_t n, bool stream,
		     uint8_t ret[GN_DNS_MESSAGE_MAX]);
