/* SPDX-License-Identifier: MIT */
#include "app/share_server.h"

#include <fnmatch.h>
#include <string.h>

#include "app/endpoint.h"
#include "util/buffer.h"
#include "util/mhd.h"

enum {
	CONNECTIONS = 400,
	CONNECTIONS_OF_ONE = 100, /* address */
	IDLE_S = 60,
	BODY_MAX = 8 << 20, /* holds GN_SHARED_MAX hashes */
};

/* A request, while its body comes. */
struct upload {
	const struct gn_share_route *route;
	struct gn_buffer body;
	bool too_large;
};

static struct MHD_Response *json_response(json_t *json)
{
	char *text = json_dumps(json, 0);

	json_decref(json);
	if (!text)
		return NULL;
	const size_t n = strlen(text);

	text[n] = '\n';
	return gn_mhd.MHD_create_response_from_buffer(n + 1, text, MHD_RESPMEM_MUST_FREE);
}

static enum MHD_Result reply(struct MHD_Connection *c, const struct gn_share_route *route,
			     struct gn_share_answer a)
{
	struct MHD_Response *r =
		a.is_file ? gn_mhd.MHD_create_response_from_fd64(a.size, a.fd) : json_response(a.json);

	if (!r)
		return MHD_NO;
	gn_mhd.MHD_add_response_header(r, "Content-Type",
				       a.is_file ? "application/octet-stream" : "application/json");
	if (a.status == MHD_HTTP_METHOD_NOT_ALLOWED)
		gn_mhd.MHD_add_response_header(r, "Allow", route->method);
	const enum MHD_Result queued = gn_mhd.MHD_queue_response(c, a.status, r);

	gn_mhd.MHD_destroy_response(r);
	return queued;
}

static struct gn_ip sender(struct MHD_Connection *c)
{
	const struct sockaddr *a =
		gn_mhd.MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
	union gn_endpoint e = { 0 };

	memcpy(&e, a, a->sa_family == AF_INET ? sizeof(e.v4) : sizeof(e.v6));
	return gn_endpoint_ip(&e);
}

static struct gn_share_answer answer(const struct gn_share_server *s, struct MHD_Connection *c,
				     const char *path, const struct upload *u)
{
	const char *star = strchr(u->route->path, '*'), *hash = star ? path + (star - u->route->path) : NULL;
	const char *all = gn_mhd.MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "all");
	json_auto_t *body = json_loadb(u->body.text, u->body.n, 0, NULL);
	struct gn_share_request r = {
		.from = sender(c),
		.hash_ids = gn_mhd.MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "hash_ids"),
		.all = all && !strcmp(all, "true"),
		.body = body,
	};

	if (u->too_large)
		return gn_share_refuse(MHD_HTTP_CONTENT_TOO_LARGE, "a POST has at most 8 MiB, a GET no body");
	if (hash && !gn_sha256_parse(hash, strcspn(hash, "/"), &r.hashes[r.n_hashes++]))
		return gn_share_refuse(MHD_HTTP_BAD_REQUEST, GN_SHA256_IS);
	if (u->route->needs_hash_ids && !(r.n_hashes = gn_sha256_parse_list(r.hash_ids, r.hashes)))
		return gn_share_refuse(MHD_HTTP_BAD_REQUEST, GN_HASH_IDS_ARE);
	/* cppcheck-suppress returnDanglingLifetime ; it takes the call for a constructor */
	return u->route->answer(s->context, &r);
}

static enum MHD_Result on_head(const struct gn_share_server *s, struct MHD_Connection *c, const char *method,
			       const char *path, void **ret)
{
	const struct gn_share_route *route = s->routes;

	while (route->path && fnmatch(route->path, path, FNM_PATHNAME))
		route++;
	if (!route->path)
		return reply(c, route,
			     gn_share_refuse(MHD_HTTP_NOT_FOUND, "no such route; see gossipnet-sharing(7)"));
	if (strcmp(route->method, strcmp(method, "HEAD") ? method : "GET"))
		return reply(c, route,
			     gn_share_refuse(MHD_HTTP_METHOD_NOT_ALLOWED, "this route has another method"));
	struct upload *u = calloc(1, sizeof(*u));

	if (!u)
		return MHD_NO;
	u->route = route;
	*ret = u;
	return MHD_YES;
}

/* libmicrohttpd calls this for a request's head, then for each part of its body, then for its end. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *c, const char *path,
				  const char *method, const char *version GN_UNUSED, const char *data,
				  size_t *size, void **own)
{
	struct upload *u = *own;

	if (!u)
		return on_head(context, c, method, path, own);
	if (!*size)
		return reply(c, u->route, answer(context, c, path, u));
	u->too_large |= strcmp(method, "POST") || !gn_buffer_add(&u->body, data, *size, BODY_MAX);
	*size = 0;
	return MHD_YES;
}

static void on_end(void *context GN_UNUSED, struct MHD_Connection *c GN_UNUSED, void **own,
		   enum MHD_RequestTerminationCode how GN_UNUSED)
{
	struct upload *u = gn_steal_ptr(own);

	if (u)
		gn_buffer_done(&u->body);
	free(u);
}

int gn_share_serve(struct gn_share_server *s, const struct gn_app_options *o, struct gn_err *err)
{
	const int r = gn_mhd_load(err),
		  fd = r < 0 ? r : gn_endpoint_listen(o->address, o->port, SOCK_STREAM, err);

	if (fd < 0)
		return fd;
	if (!gn_mhd.MHD_start_daemon(
		    MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC, 0, NULL, NULL,
		    on_request, s, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT,
		    (unsigned)CONNECTIONS, MHD_OPTION_PER_IP_CONNECTION_LIMIT, (unsigned)CONNECTIONS_OF_ONE,
		    MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_S, MHD_OPTION_NOTIFY_COMPLETED, on_end,
		    NULL, MHD_OPTION_END))
		return gn_fail(err, -EIO, "cannot serve on port %u", (unsigned)o->port);
	return 0;
}
