/* SPDX-License-Identifier: MIT */
/* Exchanges over HTTP/1.1, with libcurl's multi interface. Redirections are not followed. */
#define CURL_DISABLE_TYPECHECK	 /* libcurl's type-checking macros do not work with function pointers */
#define CURL_DISABLE_DEPRECATION /* for curl_multi_socket_all() */
#include <curl/curl.h>
#include <string.h>

#include "live/node/exchange/lookup.h"
#include "live/node/exchange/transport.h"
#include "util/library.h"

enum { POOL_SIZE = 64, HANDLES_KEPT = 256, REQUEST_TIMEOUT = 408 };

/* clang-format off */
#define CURL_FUNCTIONS(F) \
	F(curl_easy_cleanup) F(curl_easy_getinfo) F(curl_easy_init) F(curl_easy_setopt) F(curl_easy_strerror) \
	F(curl_global_init) F(curl_multi_add_handle) F(curl_multi_assign) \
	F(curl_multi_info_read) F(curl_multi_init) F(curl_multi_remove_handle) F(curl_multi_setopt) \
	F(curl_multi_socket_action) F(curl_multi_socket_all) F(curl_share_init) F(curl_share_setopt) \
	F(curl_slist_append) F(curl_slist_free_all)
/* clang-format on */
static struct {
	CURL_FUNCTIONS(GN_FUNCTION)
} curl;

/* libcurl names a connection only by its addresses, so its socket is looked up here. */
struct connection {
	struct connection *next;
	int fd, port; /* the local port */
	char peer[INET6_ADDRSTRLEN];
	gn_time idle_since;		/* 0: it must not be used again */
	struct http_exchange *exchange; /* NULL while idle */
};

/* libcurl searches all connections of a multi handle for each request, which is too slow for the thousands
 * that a stalled server accumulates. The exchanges are therefore divided among pools of POOL_SIZE. */
struct pool {
	struct pool *next;
	struct gn_event_loop *loop;
	CURLM *multi;
	struct connection *connections; /* those that have carried a request */
	struct gn_timer timer;
	uint32_t in_flight;
};

struct http {
	struct pool *pools;
	CURLSH *names;		   /* the pools' common cache of resolved names */
	CURL *spare[HANDLES_KEPT]; /* configured handles of finished exchanges */
	uint32_t n_spare;
	char host[GN_URL_HOST_SIZE];	/* of the latest request */
	struct gn_host_addresses fixed; /* of that host; none if it needs a DNS lookup */
	unsigned first;			/* the one that new connections try first */
};

struct http_exchange {
	struct gn_transfer e;
	struct pool *pool;
	CURL *easy;
	struct curl_slist *headers;
	char *body;
	bool sent; /* and must not be sent again */
	int socket_error;
	unsigned first; /* http.first when the request began */
	struct connection *c;
	int sockets[2];	 /* the latest that it has opened for IPv4 and for IPv6 */
	bool opened;	 /* a socket */
	bool has_header; /* libcurl takes a connection that closes within the header for a complete reply */
	bool declined;	 /* the connection that libcurl offered, which libcurl then closes */
};

static int load(struct gn_err *err)
{
	if (curl.curl_slist_free_all)
		return 0;
	const int r = gn_library_load(GN_FILE_libcurl, CURL_FUNCTIONS(GN_FUNCTION_NAME), &curl, err);

	if (r == 0 && curl.curl_global_init(CURL_GLOBAL_DEFAULT))
		return gn_fail(err, -ELIBACC, "cannot initialize libcurl");
	return r;
}

/* Return @object, a small allocation of libcurl. */
static void *allocated(void *object)
{
	if (!object)
		gn_out_of_memory();
	return object;
}

/* ---- results ---- */

static bool is_expected(const uint16_t *statuses, long status)
{
	if (!statuses)
		return status / 100 == 2;
	while (*statuses && *statuses != status)
		statuses++;
	return *statuses;
}

static bool has_broken(CURLcode code)
{
	return code == CURLE_GOT_NOTHING || code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR;
}

static void record_failure(struct http_exchange *h, CURLcode code)
{
	struct gn_transfer *e = &h->e;
	const bool resent = code == CURLE_ABORTED_BY_CALLBACK || (h->sent && code == CURLE_COULDNT_CONNECT);
	long error = h->socket_error;

	if (!error && code == CURLE_COULDNT_CONNECT)
		curl.curl_easy_getinfo(h->easy, CURLINFO_OS_ERRNO, &error);
	if (resent || has_broken(code) || code == CURLE_PARTIAL_FILE)
		gn_exchange_fail(e, GN_REPLY_RESET, "the connection broke before the reply was complete");
	else if (code == CURLE_OPERATION_TIMEDOUT) /* the kernel or libcurl gave up connecting */
		gn_exchange_fail_errno(e, ETIMEDOUT);
	else if (error || code == CURLE_OUT_OF_MEMORY)
		gn_exchange_fail_errno(e, error ? (int)error : ENOMEM);
	else
		gn_exchange_fail(e,
				 code == CURLE_COULDNT_RESOLVE_HOST ? GN_REPLY_UNREACHABLE : GN_REPLY_ERROR,
				 "%s", curl.curl_easy_strerror(code));
}

/* Part the exchange from its connection, and allow another attempt if the server has not read the request. */
static void leave_connection(struct http_exchange *h, bool is_closing)
{
	struct connection *c = gn_steal_ptr(&h->c);

	if (!c)
		return;
	c->exchange = NULL;
	c->idle_since = is_closing ? 0 : gn_now();
	if (is_closing && h->e.reused && gn_exchange_has_crossed(&h->e, c->fd))
		h->sent = false;
}

static void finish(CURL *easy, CURLcode code)
{
	struct http_exchange *h;
	char excerpt[GN_DETAIL_TEXT];
	long status = 0;

	curl.curl_easy_getinfo(easy, CURLINFO_PRIVATE, &h);
	curl.curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
	/* A server may announce with this status that it closes an idle connection (RFC 9110, 15.5.9). */
	leave_connection(h, status == REQUEST_TIMEOUT);
	if (h->declined ||
	    (h->e.reused && !h->sent && (status ? status == REQUEST_TIMEOUT : has_broken(code)))) {
		h->declined = h->e.reused = h->e.result.truncated = false;
		h->e.reply.n = 0;
		curl.curl_multi_remove_handle(h->pool->multi, easy);
		if (!curl.curl_multi_add_handle(h->pool->multi, easy))
			return;
		code = CURLE_OUT_OF_MEMORY;
	}
	h->e.result.status = (int)status;
	if (code || !h->has_header)
		record_failure(h, code ?: CURLE_PARTIAL_FILE);
	else if (!is_expected(h->e.x->o.plan->statuses, status))
		gn_exchange_fail(&h->e, GN_REPLY_UNEXPECTED, "HTTP %ld%s%s", status, h->e.reply.n ? ": " : "",
				 gn_exchange_excerpt(&h->e, excerpt));
	gn_exchange_finish(&h->e);
}

/* ---- the event loop ---- */

static void act(struct pool *pool, curl_socket_t fd, int events)
{
	int n;

	curl.curl_multi_socket_action(pool->multi, fd, events, &n);
	if (events & CURL_CSELECT_ERR) /* libcurl 7.88 would wait 200 ms before it tries the next address */
		curl.curl_multi_socket_all(pool->multi, &n);
	for (const CURLMsg *m; (m = curl.curl_multi_info_read(pool->multi, &n));)
		finish(m->easy_handle, m->data.result);
}

static void on_ready(struct gn_descriptor *d)
{
	act(d->context, d->fd,
	    (d->ready & (EPOLLIN | EPOLLHUP) ? CURL_CSELECT_IN : 0) |
		    (d->ready & EPOLLOUT ? CURL_CSELECT_OUT : 0) |
		    (d->ready & EPOLLERR ? CURL_CSELECT_ERR : 0));
}

static void on_timer(struct gn_timer *timer)
{
	act(timer->context, CURL_SOCKET_TIMEOUT, 0);
}

/* If a socket cannot be watched, its exchange times out. Returning an error would abort all exchanges. */
static int on_socket(CURL *easy GN_UNUSED, curl_socket_t fd, int what, void *context, void *assigned)
{
	struct pool *pool = context;
	struct gn_descriptor *d = assigned;

	if (!d && what != CURL_POLL_REMOVE) {
		d = gn_alloc(1, sizeof(*d));
		*d = (struct gn_descriptor){ .fd = fd, .on_ready = on_ready, .context = pool };
		curl.curl_multi_assign(pool->multi, fd, d);
	}
	if (d)
		gn_descriptor_watch(pool->loop, d,
				    (what & CURL_POLL_IN ? EPOLLIN : 0) |
					    (what & CURL_POLL_OUT ? EPOLLOUT : 0));
	if (what == CURL_POLL_REMOVE)
		free(d);
	return 0;
}

static int on_timeout_change(CURLM *multi GN_UNUSED, long ms, void *context)
{
	struct pool *pool = context;

	gn_timer_set(pool->loop, &pool->timer, ms < 0 ? GN_NEVER : gn_now() + (gn_dur)ms * GN_MSEC);
	return 0;
}

static struct pool *new_pool(struct gn_event_loop *loop)
{
	struct pool *pool = gn_alloc(1, sizeof(*pool));

	pool->multi = allocated(curl.curl_multi_init());
	pool->loop = loop;
	pool->timer = (struct gn_timer){ .on_expire = on_timer, .context = pool };
	curl.curl_multi_setopt(pool->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
	curl.curl_multi_setopt(pool->multi, CURLMOPT_SOCKETDATA, pool);
	curl.curl_multi_setopt(pool->multi, CURLMOPT_TIMERFUNCTION, on_timeout_change);
	curl.curl_multi_setopt(pool->multi, CURLMOPT_TIMERDATA, pool);
	curl.curl_multi_setopt(pool->multi, CURLMOPT_MAXCONNECTS, (long)POOL_SIZE);
	curl.curl_multi_setopt(pool->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
	return pool;
}

/* Return the first pool with room, whose connections were used most recently. */
static struct pool *choose_pool(struct gn_exchanger *x)
{
	struct pool **pool = &((struct http *)x->state)->pools;

	while (*pool && (*pool)->in_flight == POOL_SIZE)
		pool = &(*pool)->next;
	return *pool ? *pool : (*pool = new_pool(x->o.loop));
}

/* ---- requests ---- */

static size_t on_header_line(char *line, size_t size, size_t n, void *exchange)
{
	struct http_exchange *h = exchange;

	if (n > strlen("HTTP/") && !memcmp(line, "HTTP/", strlen("HTTP/"))) /* it may follow "100 Continue" */
		h->has_header = false;
	h->has_header |= n && (*line == '\r' || *line == '\n');
	return size * n;
}

static size_t on_bytes(char *bytes, size_t one GN_UNUSED, size_t n, void *context)
{
	gn_exchange_receive(context, bytes, n);
	return n;
}

static int on_resolve(void *resolver GN_UNUSED, void *reserved GN_UNUSED, void *context)
{
	struct http_exchange *h = context;

	h->e.resolving = !h->sent;
	return 0;
}

/* libcurl always begins with a name's first address, even a silent one. Shift the address @a by @first. */
static void rotate(const struct gn_host_addresses *all, unsigned first, struct curl_sockaddr *a)
{
	union gn_host_address given = { .v6 = { 0 } };
	const size_t size = GN_MIN((size_t)a->addrlen, sizeof(given));
	void *address = (char *)a + offsetof(struct curl_sockaddr, addr); /* longer than its type */

	memcpy(&given, address, size);
	const in_port_t port = given.v4.sin_port; /* at the same place in both families */

	given.v4.sin_port = 0;
	for (unsigned i = 0; i < all->n; i++) {
		if (memcmp(&given, &all->of[i], size))
			continue;
		given = all->of[gn_host_address_index(all, first, i)];
		given.v4.sin_port = port;
		memcpy(address, &given, size);
		return;
	}
}

/* libcurl does not say why it could not create a socket. */
static curl_socket_t on_open(void *context, curlsocktype purpose GN_UNUSED, struct curl_sockaddr *a)
{
	struct http_exchange *h = context;
	const int fd = socket(a->family, a->socktype | SOCK_CLOEXEC, a->protocol);

	rotate(&((struct http *)h->e.x->state)->fixed, h->first, a);
	h->opened = true;
	h->sockets[a->family == AF_INET6] = fd;
	h->e.reused &= h->sent;
	h->e.resolving = false;
	h->socket_error = fd < 0 && errno != EAFNOSUPPORT ? errno : 0;
	return fd < 0 ? CURL_SOCKET_BAD : fd;
}

static int on_close(void *context, curl_socket_t fd)
{
	struct connection **link = &((struct pool *)context)->connections;

	while (*link && (*link)->fd != fd)
		link = &(*link)->next;
	GN_CLEANUP(gn_free_p) struct connection *c = *link;

	if (c && c->exchange)
		leave_connection(c->exchange, true);
	if (c)
		*link = c->next;
	return close(fd);
}

#if CURL_AT_LEAST_VERSION(7, 80, 0)
/* Return the connection that libcurl has chosen, or NULL if it is not fit for reuse. */
static struct connection *take_connection(struct http_exchange *h, const char *peer, int port)
{
	struct connection *c = h->pool->connections;

	if (h->opened) {
		struct connection *opened = h->pool->connections = gn_alloc(1, sizeof(*c));

		*opened = (struct connection){ c, h->sockets[!!strchr(peer, ':')], .port = port };
		snprintf(opened->peer, sizeof(opened->peer), "%s", peer);
		return opened;
	}
	while (c && (c->port != port || strcmp(c->peer, peer)))
		c = c->next;
	if (c && c->exchange) /* libcurl has completed it, and finish() is still to come */
		leave_connection(c->exchange, false);
	return c && c->idle_since > h->e.x->stale && gn_exchange_reuse(&h->e, c->fd) ? c : NULL;
}

/* Decline a connection that is stale or that the server is closing. Also keep libcurl from repeating a
 * request that the server may have read, which would hide the failure. */
static int on_send(void *context, char *peer, char *own GN_UNUSED, int peer_port GN_UNUSED, int own_port)
{
	struct http_exchange *h = context;

	if (h->sent)
		return CURL_PREREQFUNC_ABORT;
	h->c = take_connection(h, peer, own_port);
	h->declined = !h->c;
	if (h->declined)
		return CURL_PREREQFUNC_ABORT;
	h->c->exchange = h;
	h->e.reused = !h->opened;
	h->e.result.connect = h->opened ? gn_now() - h->e.started : 0;
	h->sent = h->e.sent = true;
	return CURL_PREREQFUNC_OK;
}
#endif

static CURL *new_handle(const struct http *http, const struct gn_exchange_plan *plan)
{
	CURL *c = allocated(curl.curl_easy_init());

	curl.curl_easy_setopt(c, CURLOPT_SHARE, http->names);
	curl.curl_easy_setopt(c, CURLOPT_PROXY, "");
	curl.curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
	curl.curl_easy_setopt(c, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl.curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_bytes);
	curl.curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, on_header_line);
	curl.curl_easy_setopt(c, CURLOPT_OPENSOCKETFUNCTION, on_open);
	curl.curl_easy_setopt(c, CURLOPT_CLOSESOCKETFUNCTION, on_close);
	curl.curl_easy_setopt(c, CURLOPT_RESOLVER_START_FUNCTION, on_resolve);
	/* The servers are the experiment's own, and no authority signs certificates for their names. */
	curl.curl_easy_setopt(c, CURLOPT_SSL_VERIFYPEER, 0L);
	curl.curl_easy_setopt(c, CURLOPT_SSL_VERIFYHOST, 0L);
	curl.curl_easy_setopt(c, CURLOPT_CUSTOMREQUEST, plan->method);
	if (plan->method && !strcmp(plan->method, "HEAD"))
		curl.curl_easy_setopt(c, CURLOPT_NOBODY, 1L);
#if CURL_AT_LEAST_VERSION(7, 80, 0)
	curl.curl_easy_setopt(c, CURLOPT_PREREQFUNCTION, on_send);
#endif
#if CURL_AT_LEAST_VERSION(7, 87, 0)
	curl.curl_easy_setopt(c, CURLOPT_QUICK_EXIT, 1L); /* a timeout does not wait for a DNS query */
#endif
	return c;
}

static void add_header(struct http_exchange *h, const char *text, const struct gn_named_text *variables)
{
	GN_CLEANUP(gn_free_p) char *line = gn_template_expand(text, variables);

	h->headers = allocated(curl.curl_slist_append(h->headers, line));
}

/* These methods need a length even without content (RFC 9110, 8.6). */
static bool lacks_length(const struct gn_exchange_plan *plan)
{
	for (gn_strv header = plan->headers; *header; header++)
		if (strcasestr(*header, "Content-Length:") == *header ||
		    strcasestr(*header, "Transfer-Encoding:") == *header)
			return false;
	return !plan->send && plan->method && gn_has_word("POST PUT PATCH", plan->method);
}

/* Return: false if libcurl refuses the URL. */
static bool set_url(struct http_exchange *h, const struct gn_named_text *variables)
{
	struct http *http = h->e.x->state;
	GN_CLEANUP(gn_free_p) char *url = gn_url_expand(h->e.x->o.plan->url, variables);
	char host[GN_URL_HOST_SIZE];

	if (!gn_url_parse(url, host) && strcmp(host, http->host)) {
		strcpy(http->host, host);
		http->fixed.n = 0;
		if (gn_host_is_static(host))
			gn_host_lookup(host, 0, &http->fixed);
	}
	curl.curl_easy_setopt(h->easy, CURLOPT_DNS_CACHE_TIMEOUT, http->fixed.n ? -1L : 0L);
	return !curl.curl_easy_setopt(h->easy, CURLOPT_URL, url);
}

/* Return: false if libcurl refuses the URL. */
static bool set_request(struct http_exchange *h, const struct gn_named_text *variables)
{
	const struct gn_exchange_plan *plan = h->e.x->o.plan;

	if (lacks_length(plan))
		add_header(h, "Content-Length: 0", variables);
	for (gn_strv header = plan->headers; *header; header++)
		add_header(h, *header, variables);
	if (plan->send) {
		size_t n;

		h->body = gn_payload_expand(plan, variables, &n);
		add_header(h, "Expect:", variables); /* 100-continue costs a round trip */
		curl.curl_easy_setopt(h->easy, CURLOPT_POSTFIELDSIZE, (long)n);
		curl.curl_easy_setopt(h->easy, CURLOPT_POSTFIELDS, h->body);
	}
	curl.curl_easy_setopt(h->easy, CURLOPT_HTTPHEADER, h->headers);
	curl.curl_easy_setopt(h->easy, CURLOPT_FORBID_REUSE, (long)h->e.x->o.never_reuses);
	curl.curl_easy_setopt(h->easy, CURLOPT_PRIVATE, h);
	curl.curl_easy_setopt(h->easy, CURLOPT_WRITEDATA, h);
	curl.curl_easy_setopt(h->easy, CURLOPT_HEADERDATA, h);
	curl.curl_easy_setopt(h->easy, CURLOPT_OPENSOCKETDATA, h);
	curl.curl_easy_setopt(h->easy, CURLOPT_CLOSESOCKETDATA, h->pool);
	curl.curl_easy_setopt(h->easy, CURLOPT_RESOLVER_START_DATA, h);
#if CURL_AT_LEAST_VERSION(7, 80, 0)
	curl.curl_easy_setopt(h->easy, CURLOPT_PREREQDATA, h);
#endif
	return set_url(h, variables);
}

static void start(struct gn_transfer *e, const struct gn_named_text *variables)
{
	struct http_exchange *h = (struct http_exchange *)e;
	struct http *http = e->x->state;

	h->first = http->first;
	h->pool = choose_pool(e->x);
	h->pool->in_flight++;
	e->sent = !CURL_AT_LEAST_VERSION(7, 80, 0); /* an older libcurl does not call on_send() */
	h->easy = http->n_spare ? http->spare[--http->n_spare] : new_handle(http, e->x->o.plan);
	if (!set_request(h, variables) || curl.curl_multi_add_handle(h->pool->multi, h->easy))
		gn_exchange_fail_errno(e, ENOMEM);
}

static void stop(struct gn_transfer *e)
{
	struct http_exchange *h = (struct http_exchange *)e;
	struct http *http = e->x->state;

	h->pool->in_flight--;
	leave_connection(h, false);
	http->first += e->result.outcome == GN_REPLY_TIMEOUT && h->first == http->first;
	curl.curl_multi_remove_handle(h->pool->multi, h->easy);
	if (!e->result.outcome && http->n_spare < HANDLES_KEPT)
		http->spare[http->n_spare++] = h->easy;
	else
		curl.curl_easy_cleanup(h->easy);
	curl.curl_slist_free_all(h->headers);
	free(h->body);
}

static void open_http(struct gn_exchanger *x)
{
	struct http *http = x->state = gn_alloc(1, sizeof(*http));

	http->names = allocated(curl.curl_share_init());
	curl.curl_share_setopt(http->names, CURLSHOPT_SHARE, CURL_LOCK_DATA_DNS);
}

const struct gn_transport gn_http_transport = {
	.size = sizeof(struct http_exchange),
	.limits = GN_SOCKET_LIMITS,
	.load = load,
	.open = open_http,
	.start = start,
	.stop = stop,
};
