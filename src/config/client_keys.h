/* SPDX-License-Identifier: MIT */
/* The schemas and decoded forms of an entry of `clients:`. Polled states share the keys of an exchange, which
 * is one request to a service and its reply. */
#pragma once

#include "config/client_kinds.h"
#include "config/consistency.h"
#include "config/keys.h"

/* The map form {hex: "e3 01 $VALUE"} of a payload or a pattern. The .text of such a key has the variables,
 * and an escape \xNN for each byte, so that it is also a regular expression for those bytes. */
struct gn_raw_bytes {
	struct gn_raw raw;
	struct gn_field hex;
};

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
	struct gn_field of[GN_TRANSPORT_KINDS], expect;
};

struct gn_raw_database {
	struct gn_raw raw;
	struct gn_field host, port, user, database, password, connect, connections, setup, setup_timeout;
};

struct gn_raw_verify {
	struct gn_raw raw;
	struct gn_raw_exchange exchange;
	struct gn_field found, timeout;
};

struct gn_raw_value {
	struct gn_raw raw;
	struct gn_field json, pattern, decode;
};

struct gn_raw_operation {
	struct gn_raw raw;
	struct gn_raw_exchange exchange;
	struct gn_field weight, value, failed, rejected;
};

struct gn_raw_final {
	struct gn_raw raw;
	struct gn_field replicas, timeout;
};

struct gn_raw_target {
	struct gn_raw raw;
	struct gn_field state, among, nearest;
};

struct gn_raw_client {
	struct gn_raw raw;
	struct gn_field name, node, target, rate, every, timeout, start, until, stall, api, verify;
	struct gn_field spread, audit, model, isolation, keys, history, operation[GN_WORKLOAD_FUNCTIONS],
		final;
	struct gn_field database[GN_TRANSPORT_KINDS];
	struct gn_raw_exchange exchange;
};

extern const struct gn_schema gn_client_schema, gn_bytes_schema, gn_http_schema, gn_tcp_schema, gn_udp_schema;

#define GN_DATABASE_SCHEMA(kind, key, help, schema, ...) extern const struct gn_schema schema;
GN_DATABASES(GN_DATABASE_SCHEMA)
