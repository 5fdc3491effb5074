/* SPDX-License-Identifier: MIT */
/* The keys that describe an exchange: one request to a service and its reply, over HTTP, TCP or UDP, or
 * through a command. Clients and polled states share them. */
#ifndef GN_CONFIG_EXCHANGE_KEYS_H
#define GN_CONFIG_EXCHANGE_KEYS_H

#include "config/keys.h"

struct gn_raw_http {
	struct gn_raw raw;
	struct gn_field url, method, headers, body, status;
};

struct gn_raw_socket {
	struct gn_raw raw;
	struct gn_field host, port, send, end;
};

/* A member of a decoded map. The map's key table may leave out any of these keys. */
struct gn_raw_exchange {
	struct gn_field http, tcp, udp, command, expect;
};

extern const struct gn_schema gn_http_schema, gn_tcp_schema, gn_udp_schema;

/* Rows for the key table of `struct @tag`, which has a struct gn_raw_exchange called `exchange`. */
/* clang-format off */
#define GN_HTTP_KEY(tag, help) \
	{ "http", help, GN_TYPE_STRING, .offset = offsetof(struct tag, exchange.http), .max = 4095, \
	  .inner = &gn_http_schema, .synonyms = "url https get" }
#define GN_TCP_KEY(tag, help) \
	{ "tcp", help, GN_TYPE_MAP, .offset = offsetof(struct tag, exchange.tcp), .inner = &gn_tcp_schema }
#define GN_UDP_KEY(tag, help) \
	{ "udp", help, GN_TYPE_MAP, .offset = offsetof(struct tag, exchange.udp), .inner = &gn_udp_schema }
#define GN_COMMAND_KEY(tag, help) \
	{ "command", help, GN_TYPE_COMMAND, .offset = offsetof(struct tag, exchange.command), .synonyms = "run exec" }
#define GN_EXPECT_KEY(tag, help) \
	{ "expect", help, GN_TYPE_STRING, .offset = offsetof(struct tag, exchange.expect), .max = 4095, \
	  .multiline = true }
/* clang-format on */

#endif
