/* SPDX-License-Identifier: MIT */
/* The thread-safe HTTP client of the file-sharing workload, based on libcurl. It uses plain HTTP, without
 * proxies or redirects. */
#pragma once

#include <jansson.h>

#include "util/err.h"
#include "util/time.h"

enum { GN_AUTHORITY_TEXT = 272, GN_AUTHORITIES_MAX = 16 };

/* The host and port of an HTTP server, such as "n1:7000" or "[fd00::1]:7000" (RFC 3986, section 3.2). */
struct gn_authority {
	char text[GN_AUTHORITY_TEXT];
};

/* Parse HOST, HOST:PORT or an http:// URL; a comma ends the input. Return: false if the syntax is invalid. */
bool gn_authority_parse(const char *text, struct gn_authority *ret);

/* Parse a comma-separated list of servers, such as "s1,s2:8080". Return: their number, or -EINVAL. */
int gn_authority_parse_list(const char *text, struct gn_authority ret[GN_AUTHORITIES_MAX],
			    struct gn_err *err);

/* Load and initialize libcurl. Call this before any request and before starting threads. Return: 0 or
 * -ELIBACC. */
int gn_share_client_load(struct gn_err *err);

struct gn_share_client_request {
	const struct gn_authority *to;
	const char *path;
	const json_t *post; /* body of a POST request; NULL for GET */
	gn_dur timeout;
};

/**
 * gn_share_request_json() - send an HTTP request that must complete within @call->timeout.
 * @ret: if not NULL, receives the JSON response on success, or NULL if the response is not JSON. The
 * caller owns it.
 *
 * Return: 0, -ENOENT for status 404, -EPROTO for another error status, or -EIO if there was no response.
 */
int gn_share_request_json(const struct gn_share_client_request *call, json_t **ret, struct gn_err *err);

/* Likewise, but write the response to @f, and return -EFBIG if it exceeds @max bytes. The timeout applies
 * only to connecting and to stalls. */
int gn_share_download(const struct gn_share_client_request *call, FILE *f, uint64_t max, struct gn_err *err);
