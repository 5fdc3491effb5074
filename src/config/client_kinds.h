/* SPDX-License-Identifier: MIT */
/*
 * The description of every kind of client, that is, of every transport for a request and its reply. The keys
 * of clients, of their operations and of `verify`, and the messages that list them, come from these tables.
 *
 * The code of a kind belongs to higher layers, each of which has a table by kind: topo/programs/exchange.c
 * plans it, and live/node/exchange/exchange.c executes it.
 */
#pragma once

#include <stdbool.h>

/* clang-format off */
/* The key `state` accepts these two values as well. */
#define GN_HTTP_VALUE GN_TYPE_STRING, .max = 4095, .inner = &gn_http_schema, .synonyms = "url https get"
#define GN_COMMAND_VALUE GN_TYPE_COMMAND, .synonyms = "run exec"

/*
 * KIND(constant, key, help, help within `verify`, (members of its struct gn_key), members of its struct gn_client_kind)
 * OF_CLIENT(the same): only the client names it. Its operations need no key, and `verify` only chooses how to read.
 */
#define GN_CLIENT_KINDS(KIND, OF_CLIENT) \
	KIND(HTTP, "http", "send this HTTP request: a URL, or a map", \
	     "read the values with this HTTP request: a URL, or a map", (GN_HTTP_VALUE), .sends_templates = true) \
	KIND(TCP, "tcp", "send a request over TCP and wait for the reply", "read the values with this TCP exchange", \
	     (GN_TYPE_MAP, .inner = &gn_tcp_schema), .sends_templates = true) \
	KIND(UDP, "udp", "send a datagram and wait for one in reply", "read the values with this UDP exchange", \
	     (GN_TYPE_MAP, .inner = &gn_udp_schema), .sends_templates = true) \
	KIND(COMMAND, "command", "run this command, which must exit with status 0", \
	     "read the values with this command, which prints them", (GN_COMMAND_VALUE), .sends_templates = false) \
	OF_CLIENT(DRIVER, "driver", "pass the requests to this long-lived program; see gossipnet-driver(7)", \
		  "ask the client's driver for all values at once, or for each value", \
		  (GN_TYPE_COMMAND), .interprets_replies = true) \
	KIND(SQL, "sql", "run this SQL statement, whose variables become parameters", \
	     "read the values with this SQL statement", \
	     (GN_TYPE_STRING, .max = 1 << 20, .multiline = true, .synonyms = "query statement"), .interprets_replies = true)

/* DATABASE(kind, the client's key for the connection that the kind uses, help, schema, synonyms) */
#define GN_DATABASES(DATABASE) \
	DATABASE(SQL, "postgres", "the connection to PostgreSQL for the key sql", gn_postgres_schema, "postgresql pg")

#define GN_EXCHANGE_CONSTANT(id, ...) GN_EXCHANGE_##id,
enum gn_transport_kind { GN_EXCHANGE_NONE, GN_CLIENT_KINDS(GN_EXCHANGE_CONSTANT, GN_EXCHANGE_CONSTANT) GN_TRANSPORT_KINDS };
/* clang-format on */

extern const struct gn_client_kind {
	const char *name;	 /* its key; "" for GN_EXCHANGE_NONE */
	bool sends_templates;	 /* ${NAME} would be sent as it is; a shell expands it, and SQL refuses it */
	bool interprets_replies; /* the transport itself extracts the values and classifies the replies */
} gn_client_kinds[GN_TRANSPORT_KINDS];
