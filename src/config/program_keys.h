/* SPDX-License-Identifier: MIT */
/*
 * The schemas and decoded forms of the topology keys for programs: exchanges with a service, clients,
 * containers, states, environment variables, health checks and dependencies.
 */
#ifndef GN_CONFIG_PROGRAM_KEYS_H
#define GN_CONFIG_PROGRAM_KEYS_H

#include "config/keys.h"

/* The keys that describe an exchange: one request to a service and its reply, over HTTP, TCP or UDP, in SQL,
 * or through a command or a driver. Clients and polled states share them. */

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
	struct gn_field http, tcp, udp, command, driver, sql, expect;
};

extern const struct gn_schema gn_bytes_schema, gn_http_schema, gn_tcp_schema, gn_udp_schema;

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
#define GN_SQL_KEY(tag, help) \
	{ "sql", help, GN_TYPE_STRING, .offset = offsetof(struct tag, exchange.sql), .max = 1 << 20, .multiline = true, \
	  .synonyms = "query statement" }
#define GN_EXPECT_KEY(tag, help) \
	{ "expect", help, GN_TYPE_STRING, .offset = offsetof(struct tag, exchange.expect), .max = 4095, \
	  .multiline = true, .inner = &gn_bytes_schema }
/* clang-format on */

/* The schema and the decoded form of an entry of `clients:` in a topology file. */

struct gn_raw_postgres {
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
	struct gn_field name, node, target, rate, every, timeout, start, until, stall, api, verify, postgres;
	struct gn_field spread, model, keys, history, read, write, cas, add, final;
	struct gn_raw_exchange exchange;
};

extern const struct gn_schema gn_client_schema;

/* The schemas and decoded forms of the maps that configure a node with `image:`. */

struct gn_raw_build {
	struct gn_raw raw;
	struct gn_field context, dockerfile, args, target;
};

struct gn_raw_volume {
	struct gn_raw raw;
	struct gn_field type, source, target, text, read_only, copy, create, subpath, size, mode, uid, gid;
};

struct gn_raw_container {
	struct gn_raw raw;
	struct gn_field pull, platform, variables, init, read_only, tty, stdin_open, shm_size, ulimits,
		group_add, cap_add, cap_drop, no_new_privileges, seccomp, privileged, devices;
};

extern const struct gn_schema gn_build_schema, gn_volume_schema, gn_container_schema;

/* The schemas and decoded forms of maps in a node entry: an entry of `state:`, a variable of `environment:`
 * whose value is built from the nodes of a group, `healthcheck:`, and an entry of `depends_on:`. */

struct gn_raw_node_state {
	struct gn_raw raw;
	struct gn_raw_exchange exchange;
	struct gn_field name, output, every, timeout, match, as, otherwise, rename, leader, leaders;
};

struct gn_raw_group_variable {
	struct gn_raw raw;
	struct gn_field each, join, of;
};

struct gn_raw_healthcheck {
	struct gn_raw raw;
	struct gn_field command, interval, timeout, retries, start_period, start_interval;
};

struct gn_raw_dependency {
	struct gn_raw raw;
	struct gn_field condition, required;
};

extern const struct gn_schema gn_node_state_schema, gn_group_variable_schema, gn_healthcheck_schema,
	gn_dependency_schema;

#endif
