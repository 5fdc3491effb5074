/* SPDX-License-Identifier: MIT */
#include "live/http.h"

#include <poll.h>
#include <string.h>
#include <sys/resource.h>

#include "live/listen.h"
#include "live/visitor.h"
#include "util/time.h"

enum {
	CONNECTIONS = 2000,
	IDLE_S = 10,	    /* and it is closed */
	MEMORY = 16 * 1024, /* of a connection: its head must fit */
	BODY_MAX = 64 * 1024,
};

struct gn_http {
	struct gn_http_options o;
	struct gn_listening at;
	struct gn_visitors visitors;
	char *address, *once;
	char home[GN_TOKEN + 3]; /* the address's path: whoever comes by a tunnel has another host */
	struct MHD_Daemon *daemon;
};

/* What has come of a POST. */
struct upload {
	size_t n;
	char text[BODY_MAX + 1];
};

/* ---- answers ---- */

static const char *const headers[][2] = {
	{ "Cache-Control", "no-store" },
	{ "Referrer-Policy", "no-referrer" },
	{ "X-Content-Type-Options", "nosniff" },
	{ "Cross-Origin-Resource-Policy", "same-origin" },
	/* What else the page may do stands in the page. */
	{ "Content-Security-Policy", "frame-ancestors 'none'" },
};

/* @text: malloc()ed, taken over. */
static enum MHD_Result reply(struct MHD_Connection *c, unsigned status, const char *type, char *text,
			     size_t n)
{
	struct MHD_Response *r = gn_mhd.MHD_create_response_from_buffer(n, text, MHD_RESPMEM_MUST_FREE);

	if (!r)
		return MHD_NO;
	for (size_t i = 0; i < GN_ARRAY_LEN(headers); i++)
		gn_mhd.MHD_add_response_header(r, headers[i][0], headers[i][1]);
	gn_mhd.MHD_add_response_header(r, status == MHD_HTTP_SEE_OTHER ? "Location" : "Content-Type", type);
	const enum MHD_Result sent = gn_mhd.MHD_queue_response(c, status, r);

	gn_mhd.MHD_destroy_response(r);
	return sent;
}

static enum MHD_Result refuse(struct MHD_Connection *c, unsigned status, const char *why)
{
	char *text = gn_format("%s\n", why);

	return text ? reply(c, status, "text/plain", text, strlen(text)) : MHD_NO;
}

static enum MHD_Result answer(struct gn_http *h, struct MHD_Connection *c, const struct gn_http_request *r)
{
	struct gn_http_answer a = { .status = MHD_HTTP_OK, .type = "application/json" };
	char *text = NULL;
	size_t n;

	a.f = open_memstream(&text, &n);
	if (!a.f)
		return MHD_NO;
	h->o.answer(h->o.context, r, &a);
	if (fclose(a.f)) {
		free(text);
		return MHD_NO;
	}
	return reply(c, a.status, a.type, text, n);
}

/* ---- requests ---- */

/* Before anything is read of it but its head. Return: 0, or the status to refuse it with, @ret says why. */
static unsigned check(const struct gn_http *h, struct MHD_Connection *c, const char *method, const char *path,
		      const char **ret)
{
	const char *length = gn_mhd.MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Content-Length");

	*ret = gn_visitor_refused(&h->visitors, c, method, path);
	if (*ret)
		return MHD_HTTP_FORBIDDEN;
	if (strcmp(method, "GET") && strcmp(method, "HEAD") && strcmp(method, "POST")) {
		*ret = "GET looks, POST acts, and there is nothing else";
		return MHD_HTTP_METHOD_NOT_ALLOWED;
	}
	if (length && strtoull(length, NULL, 10) > BODY_MAX) {
		*ret = "this is more than a request can hold";
		return MHD_HTTP_CONTENT_TOO_LARGE;
	}
	return 0;
}

/* Return: whether it still fits. */
static bool take(struct upload *u, const char *data, size_t n)
{
	const bool fits = n <= BODY_MAX - u->n;

	if (fits) {
		memcpy(u->text + u->n, data, n);
		u->n += n;
	}
	return fits;
}

/* libmicrohttpd calls this for a request's head, then for each part of its body, then for its end. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *c, const char *path,
				  const char *method, const char *version GN_UNUSED, const char *data,
				  size_t *size, void **own)
{
	struct gn_http *h = context;
	struct upload *u = *own;
	const char *why;

	if (!u) {
		const unsigned refused = check(h, c, method, path, &why);

		if (refused)
			return refuse(c, refused, why);
		*own = calloc(1, sizeof(*u));
		return *own ? MHD_YES : MHD_NO;
	}
	if (*size) {
		const bool fits = take(u, data, *size);

		*size = 0;
		return fits ? MHD_YES : MHD_NO;
	}
	if (gn_visitor_comes_once(&h->visitors, path) || !gn_visitor_path(path))
		return reply(c, MHD_HTTP_SEE_OTHER, h->home, NULL, 0);
	const struct gn_http_request r = {
		.post = !strcmp(method, "POST"),
		.path = gn_visitor_path(path),
		.after = gn_mhd.MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "after"),
		.body = u->text,
	};

	return answer(h, c, &r);
}

static void on_end(void *context GN_UNUSED, struct MHD_Connection *c GN_UNUSED, void **own,
		   enum MHD_RequestTerminationCode how GN_UNUSED)
{
	free(*own);
	*own = NULL;
}

/* ---- life ---- */

/* Each connection is a descriptor. */
static void allow_descriptors(void)
{
	struct rlimit l;

	if (getrlimit(RLIMIT_NOFILE, &l) == 0 && l.rlim_cur < CONNECTIONS + 100) {
		l.rlim_cur = GN_MIN(l.rlim_max, (rlim_t)CONNECTIONS + 100);
		setrlimit(RLIMIT_NOFILE, &l);
	}
}

int gn_http_open(const struct gn_http_options *o, struct gn_http **ret, struct gn_err *err)
{
	if (gn_mhd_load(err))
		return -ELIBACC;
	struct gn_http *h = calloc(1, sizeof(*h));
	int r = h ? gn_listen(o->listen, &h->at, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (r < 0) {
		free(h);
		return r;
	}
	h->o = *o;
	allow_descriptors();
	r = gn_visitors_init(&h->visitors, &h->at, err);
	snprintf(h->home, sizeof(h->home), "/%s/", h->visitors.token);
	h->address = gn_format("http://%s%s", h->at.name, h->home);
	h->once = gn_format("http://%s/%s/", h->at.name, h->visitors.once);
	if (r == 0 && h->address && h->once)
		h->daemon = gn_mhd.MHD_start_daemon(
			MHD_USE_EPOLL, 0, NULL, NULL, on_request, h, MHD_OPTION_LISTEN_SOCKET, h->at.fd,
			MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS, MHD_OPTION_CONNECTION_TIMEOUT,
			(unsigned)IDLE_S, MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)MEMORY,
			MHD_OPTION_NOTIFY_COMPLETED, on_end, NULL, MHD_OPTION_END);
	if (r == 0 && !h->daemon)
		r = gn_fail(err, -EIO, "cannot serve at %s", h->at.name);
	if (r < 0)
		gn_http_free(h);
	else
		*ret = h;
	return r;
}

struct gn_http *gn_http_free(struct gn_http *h)
{
	if (!h)
		return NULL;
	if (h->daemon)
		gn_mhd.MHD_stop_daemon(h->daemon); /* closes the socket, too */
	else
		gn_close_p(&h->at.fd);
	free(h->address);
	free(h->once);
	free(h);
	return NULL;
}

const char *gn_http_address(const struct gn_http *h)
{
	return h->address;
}

const char *gn_http_once(const struct gn_http *h)
{
	return h->once;
}

bool gn_http_is_open_to_others(const struct gn_http *h)
{
	return !h->at.loopback;
}

int gn_http_serve(struct gn_http *h, struct gn_err *err)
{
	const union MHD_DaemonInfo *info = gn_mhd.MHD_get_daemon_info(h->daemon, MHD_DAEMON_INFO_EPOLL_FD);
	struct pollfd p = { .fd = info->epoll_fd, .events = POLLIN };
	MHD_UNSIGNED_LONG_LONG ms;

	while (gn_mhd.MHD_run(h->daemon) == MHD_YES) {
		const bool waits = gn_mhd.MHD_get_timeout(h->daemon, &ms) == MHD_YES;

		poll(&p, 1, waits ? (int)GN_MIN(ms, 60000ULL) : -1);
	}
	return gn_fail(err, -EIO, "the server at %s does not go on", h->at.name);
}
