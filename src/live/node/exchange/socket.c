/* SPDX-License-Identifier: MIT */
/*
 * Exchanges over TCP and UDP. A TCP connection carries one exchange at a time, and is reused only after a
 * successful one. Each UDP exchange has its own socket, so a late reply is never taken for a later request's.
 */
#include <netdb.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/queue.h>

#include "live/node/exchange/lookup.h"
#include "live/node/exchange/resp.h"
#include "live/node/exchange/transport.h"

/* Requests join a pending lookup only if it is this young, because an older one may have lost its query. */
#define LOOKUP_SHARED (10 * GN_MSEC)

enum { IDLE_MAX = 1024 }; /* idle connections per server */

struct connection {
	struct gn_descriptor d;
	struct server *server;
	LIST_ENTRY(connection) link;	  /* in the server's list while idle */
	struct socket_exchange *exchange; /* NULL while idle */
	gn_time idle_since;
	unsigned address; /* its index among those of the server */
};

/* A DNS lookup in flight. It ends with the last exchange that waits for it. */
struct lookup {
	struct gn_descriptor d;
	gn_time started;
	LIST_HEAD(socket_exchange_list, socket_exchange) waiting;
};

struct server {
	struct server *next;
	struct gn_event_loop *loop;
	struct gn_host_addresses fixed;		     /* none if each new connection needs a DNS lookup */
	struct lookup *lookup;			     /* the latest one, or NULL */
	LIST_HEAD(connection_list, connection) idle; /* the most recently used one first */
	uint32_t n_idle;
	unsigned first; /* the address that new connections try first */
	char host[];
};

struct socket_exchange {
	struct gn_transfer e;
	struct server *server;
	struct lookup *lookup;
	LIST_ENTRY(socket_exchange) link; /* among those that wait for the lookup */
	struct gn_host_addresses addresses;
	unsigned first, tried; /* index and number of addresses */
	int first_error;       /* of connecting */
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
	LIST_REMOVE(c, link);
	c->server->n_idle--;
	return c;
}

static void put_idle(struct connection *c)
{
	c->exchange = NULL;
	c->idle_since = gn_now();
	LIST_INSERT_HEAD(&c->server->idle, c, link);
	c->server->n_idle++;
}

static void close_connection(struct connection *c)
{
	gn_descriptor_watch(c->server->loop, &c->d, 0);
	gn_close_p(&c->d.fd);
	free(c);
}

static struct server *find_server(struct gn_exchanger *x, const char *host)
{
	struct server *s = x->state;

	while (s && strcmp(s->host, host))
		s = s->next;
	if (s)
		return s;
	s = gn_alloc(1, sizeof(*s) + strlen(host) + 1);
	if (gn_host_is_static(host))
		gn_host_lookup(host, x->o.plan->port, &s->fixed);
	strcpy(s->host, host);
	s->loop = x->o.loop;
	s->next = x->state;
	return x->state = s;
}

/* ---- sending and receiving ---- */

/* Return: 0 or -errno. */
static int send_request(struct socket_exchange *s)
{
	const ssize_t n = send(s->c->d.fd, s->request + s->sent, s->length - s->sent, MSG_NOSIGNAL);

	if (n < 0 && errno != EAGAIN)
		return -errno;
	if (n >= 0 && !s->sent && !s->e.reused && is_tcp(s->e.x))
		s->e.result.connect = gn_now() - s->e.started;
	s->e.sent |= n >= 0;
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

static int connect_next(struct socket_exchange *s, int error);
static int connect_and_send(struct socket_exchange *s);

static bool has_crossed(const struct socket_exchange *s)
{
	return s->e.reused && !s->e.reply.n && gn_exchange_has_crossed(&s->e, s->c->d.fd);
}

/* The server closed the connection before the request arrived. Return: whether the exchange is over. */
static bool send_again(struct socket_exchange *s)
{
	close_connection(gn_steal_ptr(&s->c));
	s->sent = 0;
	s->e.reused = false;
	const int r = connect_and_send(s);

	if (r < 0)
		gn_exchange_fail_errno(&s->e, -r);
	return r < 0;
}

/* Return whether the exchange is over. */
static bool receive(struct socket_exchange *s)
{
	struct gn_transfer *e = &s->e;
	char bytes[65536];
	const ssize_t n = recv(s->c->d.fd, bytes, sizeof(bytes), 0);

	if (n < 0 && errno == EAGAIN)
		return false;
	if (n >= 0 && has_crossed(s))
		return n == 0 && send_again(s);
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

/* The kernel completes a handshake alone, but only a running program reacts to the end of its input. */
static bool has_connected(struct socket_exchange *s)
{
	struct gn_descriptor *d = &s->c->d;

	return !s->e.x->o.never_reuses || d->ready != EPOLLOUT || shutdown(d->fd, SHUT_WR) < 0;
}

static void on_ready(struct gn_descriptor *d)
{
	struct connection *c = d->context;
	struct socket_exchange *s = c->exchange;

	if (!s) { /* the server closed an idle connection, or sent something that nobody asked for */
		close_connection(take_idle(c));
		return;
	}
	int r = d->ready & EPOLLOUT ? send_request(s) : 0;

	if (r < 0 && !s->sent && !s->e.reused && !(r = connect_next(s, r)))
		return;
	if (r == -EPIPE && has_crossed(s)) /* receive() will find the FIN */
		r = 0;
	if (r < 0)
		gn_exchange_fail_errno(&s->e, -r);
	if (r < 0 || (gn_exchange_only_connects(s->e.x->o.plan) ? has_connected(s)
								: d->ready != EPOLLOUT && receive(s)))
		gn_exchange_finish(&s->e);
}

/* ---- connecting ---- */

/* Return: 0 or -errno. */
static int open_connection(struct socket_exchange *s, unsigned address)
{
	const union gn_host_address *a = &s->addresses.of[address];
	const int type = is_tcp(s->e.x) ? SOCK_STREAM : SOCK_DGRAM;

	s->c = gn_alloc(1, sizeof(*s->c));
	const int fd = socket(a->any.sa_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	*s->c = (struct connection){ .d = { .fd = fd, .on_ready = on_ready, .context = s->c },
				     .server = s->server,
				     .exchange = s,
				     .address = address };
	if (fd < 0 || (connect(fd, &a->any, sizeof(*a)) < 0 && errno != EINPROGRESS))
		return -errno;
	if (type == SOCK_DGRAM)
		return send_request(s);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	return gn_descriptor_watch(s->server->loop, &s->c->d, EPOLLOUT);
}

/* Connect to the next address, after the previous one, if any, has failed with @error. Return: 0, or the
 * first failure if no address is left. */
static int connect_next(struct socket_exchange *s, int error)
{
	do {
		s->first_error = s->first_error ? s->first_error : error;
		if (s->c)
			close_connection(gn_steal_ptr(&s->c));
		if (s->sent || s->tried == s->addresses.n)
			return s->first_error;
	} while ((error = open_connection(s, gn_host_address_index(&s->addresses, s->first, s->tried++))));
	return 0;
}

static void leave_lookup(struct socket_exchange *s)
{
	struct lookup *l = gn_steal_ptr(&s->lookup);

	s->e.resolving = false;
	LIST_REMOVE(s, link);
	if (!LIST_EMPTY(&l->waiting))
		return;
	if (s->server->lookup == l)
		s->server->lookup = NULL;
	gn_descriptor_watch(s->server->loop, &l->d, 0);
	gn_close_p(&l->d.fd);
	free(l);
}

/* The result stays in the socket, so the loop calls this function once for each exchange that waits. */
static void on_lookup(struct gn_descriptor *d)
{
	struct socket_exchange *s = LIST_FIRST(&((struct lookup *)d->context)->waiting);

	if (recv(d->fd, &s->addresses, sizeof(s->addresses), MSG_PEEK) != sizeof(s->addresses))
		s->addresses.error = EAI_SYSTEM;
	leave_lookup(s);
	const int error = s->addresses.error, r = error ? 0 : connect_next(s, 0);

	s->e.result.local = error == EAI_MEMORY || error == EAI_SYSTEM;
	if (error)
		gn_exchange_fail(&s->e, GN_REPLY_UNREACHABLE, "cannot resolve %s: %s", s->server->host,
				 gai_strerror(error));
	else if (r < 0)
		gn_exchange_fail_errno(&s->e, -r);
	if (s->e.result.outcome)
		gn_exchange_finish(&s->e);
}

/* Return: 0 or -errno. */
static int join_lookup(struct socket_exchange *s)
{
	struct server *server = s->server;
	struct lookup *l = server->lookup;

	if (!l || s->e.started > l->started + LOOKUP_SHARED) {
		l = server->lookup = gn_alloc(1, sizeof(*l));
		*l = (struct lookup){ .d = { .fd = gn_host_lookup_start(server->host, s->e.x->o.plan->port),
					     .on_ready = on_lookup,
					     .context = l },
				      .started = s->e.started };
	}
	s->lookup = l;
	s->e.resolving = true;
	LIST_INSERT_HEAD(&l->waiting, s, link);
	return l->d.fd < 0 ? l->d.fd : gn_descriptor_watch(server->loop, &l->d, EPOLLIN);
}

/* Return an idle connection that is not stale, and is still open and silent; or NULL. */
static struct connection *reuse(struct socket_exchange *s)
{
	while (!LIST_EMPTY(&s->server->idle)) {
		struct connection *c = take_idle(LIST_FIRST(&s->server->idle));

		if (c->idle_since >= s->e.x->stale && gn_exchange_reuse(&s->e, c->d.fd))
			return c;
		close_connection(c);
	}
	return NULL;
}

/* Return: 0 or -errno. */
static int connect_and_send(struct socket_exchange *s)
{
	s->c = reuse(s);
	if (s->c) {
		s->c->exchange = s;
		s->e.reused = true;
		return send_request(s);
	}
	s->addresses = s->server->fixed;
	s->first = s->addresses.n ? s->server->first : 0; /* a name server rotates them itself */
	return s->addresses.n ? connect_next(s, 0) : join_lookup(s);
}

static void start(struct gn_transfer *e, const struct gn_named_text *variables)
{
	struct socket_exchange *s = (struct socket_exchange *)e;
	const struct gn_exchange_plan *plan = e->x->o.plan;
	GN_CLEANUP(gn_free_p) char *host = gn_template_expand(plan->host, variables);

	s->request = gn_payload_expand(plan, variables, &s->length);
	s->server = find_server(e->x, host);
	const int r = connect_and_send(s);

	if (r < 0)
		gn_exchange_fail_errno(e, -r);
}

static void stop(struct gn_transfer *e)
{
	struct socket_exchange *s = (struct socket_exchange *)e;

	free(s->request);
	if (s->lookup)
		leave_lookup(s);
	if (!s->c)
		return;
	if (e->result.outcome && e->result.outcome != GN_REPLY_UNEXPECTED)
		s->server->first = s->c->address + 1;
	if (is_tcp(e->x) && !e->x->o.never_reuses && !e->result.outcome && !s->closed && s->length &&
	    s->sent == s->length && s->c->server->n_idle < IDLE_MAX)
		put_idle(s->c);
	else
		close_connection(s->c);
}

const struct gn_transport gn_socket_transport = {
	.size = sizeof(struct socket_exchange),
	.limits = GN_SOCKET_LIMITS,
	.start = start,
	.stop = stop,
};
