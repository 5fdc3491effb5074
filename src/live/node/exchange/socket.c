/* SPDX-License-Identifier: MIT */
/*
 * Exchanges over TCP and UDP. A TCP connection carries one exchange at a time, and is reused only after a
 * successful one. Each UDP exchange has its own socket, so a late reply is never taken for a later request's.
 */
#include <netdb.h>
#include <netinet/tcp.h>
#include <string.h>

#include "live/node/exchange/resp.h"
#include "live/node/exchange/transport.h"

enum { IDLE_MAX = 1024 }; /* idle connections per server */

struct connection {
	struct gn_descriptor d;
	struct server *server;
	struct connection *next, **link;  /* in the server's list while idle */
	struct socket_exchange *exchange; /* NULL while idle */
};

struct server {
	struct server *next;
	struct gn_event_loop *loop;
	struct addrinfo *address;
	struct connection *idle; /* the most recently used one first */
	uint32_t n_idle;
	char host[];
};

struct socket_exchange {
	struct gn_transfer e;
	struct connection *c;
	char *request;
	size_t length, sent;
	struct gn_resp_scan resp;
	bool closed; /* by the server */
};

static bool is_tcp(const struct gn_exchanger *x)
{
	return x->o.plan->kind == GN_EXCHANGE_TCP;
}

/* ---- connections ---- */

static struct connection *take_idle(struct connection *c)
{
	*c->link = c->next;
	if (c->next)
		c->next->link = c->link;
	c->server->n_idle--;
	return c;
}

static void put_idle(struct connection *c)
{
	c->exchange = NULL;
	c->link = &c->server->idle;
	c->next = *c->link;
	if (c->next)
		c->next->link = &c->next;
	*c->link = c;
	c->server->n_idle++;
}

static void close_connection(struct connection *c)
{
	gn_descriptor_watch(c->server->loop, &c->d, 0);
	gn_close_p(&c->d.fd);
	free(c);
}

/* Find or resolve @host. Return: NULL after recording a failure in @e. */
static struct server *find_server(struct gn_transfer *e, const char *host)
{
	const struct addrinfo hints = { .ai_socktype = is_tcp(e->x) ? SOCK_STREAM : SOCK_DGRAM,
					.ai_family = strchr(host, ':') ? AF_INET6 : AF_INET };
	struct server *s = e->x->state;
	char port[8];

	while (s && strcmp(s->host, host))
		s = s->next;
	if (s)
		return s;
	s = calloc(1, sizeof(*s) + strlen(host) + 1);
	snprintf(port, sizeof(port), "%u", e->x->o.plan->port);
	const int r = s ? getaddrinfo(host, port, &hints, &s->address) : EAI_MEMORY;

	if (r) {
		e->result.local = r == EAI_MEMORY || r == EAI_SYSTEM;
		gn_exchange_fail(e, GN_REPLY_UNREACHABLE, "cannot resolve %s: %s", host, gai_strerror(r));
		free(s);
		return NULL;
	}
	strcpy(s->host, host);
	s->loop = e->x->o.loop;
	s->next = e->x->state;
	return e->x->state = s;
}

static void close_servers(struct gn_exchanger *x)
{
	for (struct server *s = x->state, *next; s; s = next) {
		next = s->next;
		while (s->idle)
			close_connection(take_idle(s->idle));
		freeaddrinfo(s->address);
		free(s);
	}
}

/* ---- sending and receiving ---- */

/* Return: 0 or -errno. */
static int send_request(struct socket_exchange *s)
{
	const ssize_t n = send(s->c->d.fd, s->request + s->sent, s->length - s->sent, MSG_NOSIGNAL);

	if (n < 0 && errno != EAGAIN)
		return -errno;
	s->sent += n < 0 ? 0 : (size_t)n;
	return gn_descriptor_watch(s->c->server->loop, &s->c->d,
				   n < 0 || s->sent < s->length ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

/* Return whether the TCP reply so far is complete, or can no longer become the expected one. */
static bool is_complete(struct socket_exchange *s)
{
	struct gn_transfer *e = &s->e;
	const struct gn_pattern_subject reply = gn_exchange_subject(e);

	if (e->x->o.plan->resp) {
		const enum gn_resp_state state = gn_resp_scan(&s->resp, reply.text, reply.n);

		if (state == GN_RESP_ERROR)
			gn_exchange_fail(e, GN_REPLY_UNEXPECTED, "%.*s", GN_DETAIL_TEXT,
					 reply.text + s->resp.at);
		return state != GN_RESP_INCOMPLETE;
	}
	if (e->end)
		return gn_pattern_find(e->end, &reply);
	if (e->expect)
		return gn_pattern_find(e->expect, &reply) || !gn_pattern_can_match_later(e->expect, &reply);
	return reply.n && reply.text[reply.n - 1] == '\n';
}

/* Return whether the exchange is over. */
static bool receive(struct socket_exchange *s)
{
	struct gn_transfer *e = &s->e;
	char bytes[65536];
	const ssize_t n = recv(s->c->d.fd, bytes, sizeof(bytes), 0);

	if (n < 0 && errno == EAGAIN)
		return false;
	if (n < 0)
		gn_exchange_fail_errno(e, errno);
	else
		gn_exchange_receive(e, bytes, (size_t)n);
	if (e->result.outcome || !is_tcp(e->x))
		return true;
	s->closed = n == 0;
	if (s->closed && (!e->reply.n || e->end || e->x->o.plan->resp))
		gn_exchange_fail(e, GN_REPLY_RESET, "the server closed the connection");
	else if (e->result.truncated)
		gn_exchange_fail(e, GN_REPLY_UNEXPECTED, "the reply is longer than %zu bytes", e->reply.n);
	return s->closed || e->result.outcome || is_complete(s);
}

/* A plan that neither sends nor expects anything tests only whether the server accepts connections. */
static bool only_connects(const struct gn_exchange_plan *plan)
{
	return !plan->send && !plan->expect && !plan->end && !plan->resp;
}

static void on_ready(struct gn_descriptor *d)
{
	struct connection *c = d->context;
	struct socket_exchange *s = c->exchange;

	if (!s) { /* the server closed an idle connection, or sent something that nobody asked for */
		close_connection(take_idle(c));
		return;
	}
	const int r = d->ready & EPOLLOUT ? send_request(s) : 0;

	if (r < 0)
		gn_exchange_fail_errno(&s->e, -r);
	if (r < 0 || only_connects(s->e.x->o.plan) || (d->ready != EPOLLOUT && receive(s)))
		gn_exchange_finish(&s->e);
}

/* Return: 0 or -errno. */
static int open_connection(struct socket_exchange *s, struct server *server)
{
	const struct addrinfo *a = server->address;

	s->c = malloc(sizeof(*s->c));
	if (!s->c)
		return -ENOMEM;
	const int fd = socket(a->ai_family, a->ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	*s->c = (struct connection){ .d = { .fd = fd, .on_ready = on_ready, .context = s->c },
				     .server = server,
				     .exchange = s };
	if (fd < 0 || (connect(fd, a->ai_addr, a->ai_addrlen) < 0 && errno != EINPROGRESS))
		return -errno;
	if (a->ai_socktype == SOCK_DGRAM)
		return send_request(s);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	return gn_descriptor_watch(server->loop, &s->c->d, EPOLLOUT);
}

/* Return an idle connection that is still open and silent, or NULL. */
static struct connection *reuse(struct server *server)
{
	while (server->idle) {
		struct connection *c = take_idle(server->idle);

		if (!gn_wait_for(c->d.fd, POLLIN, 0))
			return c;
		close_connection(c);
	}
	return NULL;
}

static void start(struct gn_transfer *e, const struct gn_named_text *variables)
{
	struct socket_exchange *s = (struct socket_exchange *)e;
	const struct gn_exchange_plan *plan = e->x->o.plan;
	GN_CLEANUP(gn_free_p) char *host = gn_template_expand(plan->host, variables);

	s->request = gn_template_expand(plan->send ? plan->send : "", variables);
	if (!host || !s->request) {
		gn_exchange_fail_errno(e, ENOMEM);
		return;
	}
	struct server *server = find_server(e, host);

	if (!server)
		return;
	s->length = strlen(s->request);
	s->c = reuse(server);
	if (s->c)
		s->c->exchange = s;
	const int r = s->c ? send_request(s) : open_connection(s, server);

	if (r < 0)
		gn_exchange_fail_errno(e, -r);
}

static void stop(struct gn_transfer *e)
{
	struct socket_exchange *s = (struct socket_exchange *)e;

	free(s->request);
	if (!s->c)
		return;
	if (is_tcp(e->x) && !e->result.outcome && !s->closed && s->length && s->sent == s->length &&
	    s->c->server->n_idle < IDLE_MAX)
		put_idle(s->c);
	else
		close_connection(s->c);
}

const struct gn_transport gn_socket_transport = {
	.size = sizeof(struct socket_exchange),
	.close = close_servers,
	.start = start,
	.stop = stop,
};
