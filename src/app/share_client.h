/* SPDX-License-Identifier: MIT */
/* Requests to nodes and supernodes, by libcurl: plain HTTP, without proxies and redirections. For any thread.
 */
#ifndef GN_APP_SHARE_CLIENT_H
#define GN_APP_SHARE_CLIENT_H

#include <jansson.h>

#include "util/err.h"
#include "util/time.h"

enum { GN_AUTHORITY_TEXT = 272, GN_AUTHORITIES_MAX = 16 };

/* Whom a request goes to: "n1:7000", "[fd00::1]:7000" (RFC 3986, 3.2). */
struct gn_authority {
	char text[GN_AUTHORITY_TEXT];
};

/* Of HOST, HOST:PORT or an http URL, which ends at a comma at the latest. */
bool gn_authority_parse(const char *text, struct gn_authority *ret);

/* "s1,s2:8080". Return: how many, or -EINVAL. */
int gn_authority_parse_list(const char *text, struct gn_authority ret[GN_AUTHORITIES_MAX],
			    struct gn_err *err);

/* First of all, and before there are threads. Return: 0 or -ELIBACC. */
int gn_share_client_load(struct gn_err *err);

struct gn_share_call {
	const struct gn_authority *to;
	const char *path;
	const json_t *post; /* NULL: GET */
	gn_dur timeout;
};

/**
 * gn_share_ask() - a request that is over within its timeout.
 * @ret: on success the answer, the caller's, or NULL if that is no JSON. May be NULL.
 *
 * Return: 0; -ENOENT: status 404; -EPROTO: another status that is no success; -EIO: no answer.
 */
int gn_share_ask(const struct gn_share_call *call, json_t **ret, struct gn_err *err);

/* Write up to @max bytes to @f, however long it takes, unless next to nothing comes for the timeout. Return:
 * as above; -EFBIG; -errno of @f. */
int gn_share_download(const struct gn_share_call *call, FILE *f, uint64_t max, struct gn_err *err);

#endif
