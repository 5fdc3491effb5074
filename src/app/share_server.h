/* SPDX-License-Identifier: MIT */
/* HTTP with JSON by a table of routes. Each connection has a thread, so an answer may wait for others. */
#ifndef GN_APP_SHARE_SERVER_H
#define GN_APP_SHARE_SERVER_H

#include <jansson.h>

#include "app/app.h"
#include "app/share_hash.h"
#include "util/ip.h"

struct gn_share_request {
	struct gn_ip from;
	struct gn_sha256 hashes[GN_SEARCH_MAX]; /* that of the path, or those of hash_ids */
	size_t n_hashes;
	const char *hash_ids;
	bool all;	    /* all=true */
	const json_t *body; /* of a POST */
};

/* All of it is taken over. */
struct gn_share_answer {
	unsigned status;
	json_t *json;
	bool is_file; /* instead: */
	int fd;
	uint64_t size;
};

struct gn_share_route {
	const char *method;
	const char *path; /* a * stands for a hash */
	struct gn_share_answer (*answer)(void *context, const struct gn_share_request *r);
	bool needs_hash_ids;
};

struct gn_share_server {
	const struct gn_share_route *routes; /* the first that fits is taken; zeros end them */
	void *context;
};

/* Serve at the address and port of @o until the process ends; @s stays as long. Return: 0 or -Exxx. */
int gn_share_serve(struct gn_share_server *s, const struct gn_app_options *o, struct gn_err *err);

static inline struct gn_share_answer gn_share_ok(json_t *json)
{
	return (struct gn_share_answer){ .status = 200, .json = json };
}

static inline struct gn_share_answer gn_share_refuse(unsigned status, const char *why)
{
	return (struct gn_share_answer){ .status = status, .json = json_pack("{ss}", "error", why) };
}

#endif
