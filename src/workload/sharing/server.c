/* SPDX-License-Identifier: MIT */
#include "workload/sharing/server.h"

#include <fnmatch.h>
#include <string.h>

enum { MAX_BODY = 8 << 20 }; /* enough for GN_SHARED_MAX hashes */

static void respond(struct gn_http_request *r, const struct gn_share_route *route, struct gn_share_response a)
{
	const char *const headers[] = { "Content-Type",
					a.is_file ? "application/octet-stream" : "application/json",
					a.status == 405 ? "Allow" : NULL, route->method, NULL };
	char *text = json_dumps(a.json, 0);

	json_decref(a.json);
	if (text) {
		a.size = strlen(text);
		text[a.size++] = '\n';
	}
	if (text || a.is_file)
		gn_http_respond(
			r, &(struct gn_http_response){ a.status, headers, text, a.is_file, a.fd, a.size });
}

/* Return the first route that matches @path, or the terminating entry of the table. */
static const struct gn_share_route *find_route(const struct gn_share_server *s, const char *path)
{
	const struct gn_share_route *route = s->routes;

	while (route->path && fnmatch(route->path, path, FNM_PATHNAME))
		route++;
	return route;
}

static struct gn_ip client_ip(const struct gn_http_request *r)
{
	union gn_endpoint e = { 0 };

	memcpy(&e, r->peer, r->peer->sa_family == AF_INET ? sizeof(e.v4) : sizeof(e.v6));
	return gn_endpoint_ip(&e);
}

static bool on_headers(void *context, struct gn_http_request *r)
{
	const struct gn_share_route *route = find_route(context, r->path);

	r->max_body = strcmp(r->method, "POST") ? 0 : MAX_BODY;
	if (!route->path)
		respond(r, route, gn_share_error(404, "no such route; see gossipnet-sharing(7)"));
	else if (strcmp(route->method, strcmp(r->method, "HEAD") ? r->method : "GET"))
		respond(r, route, gn_share_error(405, "method not allowed for this route"));
	else
		return true;
	return false;
}

static void on_request(void *context, struct gn_http_request *r)
{
	const struct gn_share_server *s = context;
	const struct gn_share_route *route = find_route(s, r->path);
	const char *star = strchr(route->path, '*'), *hash = star ? r->path + (star - route->path) : NULL;
	const char *all = gn_http_parameter(r, "all");
	json_auto_t *body = json_loadb(r->body.text, r->body.n, 0, NULL);
	struct gn_share_request q = {
		.from = client_ip(r),
		.hash_ids = gn_http_parameter(r, "hash_ids"),
		.all = all && !strcmp(all, "true"),
		.body = body,
	};

	if (r->body_too_large)
		respond(r, route,
			gn_share_error(
				413,
				"request body too large: the limit is 8 MiB for POST, and GET takes no body"));
	else if (hash && !gn_sha256_parse(hash, strcspn(hash, "/"), &q.hashes[q.n_hashes++]))
		respond(r, route, gn_share_error(400, GN_HASH_SYNTAX));
	else if (route->needs_hash_ids && !(q.n_hashes = gn_sha256_parse_list(q.hash_ids, q.hashes)))
		respond(r, route, gn_share_error(400, GN_HASH_IDS_SYNTAX));
	else
		respond(r, route, route->answer(s->context, &q));
}

int gn_share_serve(struct gn_share_server *s, const struct gn_app_options *o, struct gn_err *err)
{
	const int fd = gn_endpoint_listen(o->address, o->port, SOCK_STREAM, err);
	char name[16];

	s->http = (struct gn_http_server){
		.threaded = true,
		.max_connections = 400,
		.max_connections_per_address = 100,
		.idle_timeout = 60,
		.connection_memory = 32 * 1024,
		.on_headers = on_headers,
		.on_request = on_request,
		.context = s,
	};
	snprintf(name, sizeof(name), "port %u", (unsigned)o->port);
	return fd < 0 ? fd : gn_http_server_start(&s->http, fd, name, err);
}
