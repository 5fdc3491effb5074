/* SPDX-License-Identifier: MIT */
/* The JSON-over-HTTP server of the file-sharing workload, driven by a routing table. Each connection has
 * its own thread, so a handler may block. */
#pragma once

#include <jansson.h>

#include "workload/common/app.h"
#include "workload/sharing/hash.h"
#include "util/http_server.h"

struct gn_share_request {
	struct gn_ip from;
	struct gn_sha256 hashes[GN_SEARCH_MAX]; /* from the path, or from the query parameter hash_ids */
	size_t n_hashes;
	const char *hash_ids;
	bool all;	    /* the query string has all=true */
	const json_t *body; /* body of a POST request */
};

/* The response of a route handler. The server takes ownership of @json or @fd. */
struct gn_share_response {
	unsigned status;
	json_t *json;
	bool is_file; /* send @size bytes from @fd instead of @json */
	int fd;
	uint64_t size;
};

struct gn_share_route {
	const char *method;
	const char *path; /* "*" matches a hash */
	struct gn_share_response (*answer)(void *context, const struct gn_share_request *r);
	bool needs_hash_ids;
};

struct gn_share_server {
	const struct gn_share_route *routes; /* the first match wins; a zeroed entry ends the table */
	void *context;
	struct gn_http_server http;
};

/* Start serving in background threads on the address and port in @o. @s must stay valid until the process
 * exits. Return: 0 or -Exxx. */
int gn_share_serve(struct gn_share_server *s, const struct gn_app_options *o, struct gn_err *err);

static inline struct gn_share_response gn_share_ok(json_t *json)
{
	return (struct gn_share_response){ .status = 200, .json = json };
}

static inline struct gn_share_response gn_share_error(unsigned status, const char *message)
{
	return (struct gn_share_response){ .status = status, .json = json_pack("{ss}", "error", message) };
}
