/* SPDX-License-Identifier: MIT */
#include "live/features/ports/forwarder.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

enum { BATCH = 16 }; /* operations on one socket before the others get their turn */

static void note_transfer(const struct gn_port_forwarder *f, uint32_t target)
{
	if (f->on_transfer)
		f->on_transfer(f->context, target);
}

/* ---- TCP ---- */

enum flow { FLOWING, BLOCKED, ENDED };

struct connection {
	struct gn_port_forwarder *forwarder;
	struct gn_descriptor ends[2]; /* the client and the target */
	enum flow from[2];	      /* the state of the data from each end to the other */
	uint32_t target;
};

static void close_with_reset(int fd)
{
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 }, sizeof(struct linger));
	close(fd);
}

static void end_connection(struct connection *c, bool reset)
{
	for (int i = 0; i < 2; i++) {
		gn_descriptor_watch(&c->forwarder->loop, &c->ends[i], 0);
		if (reset)
			close_with_reset(c->ends[i].fd);
		else
			close(c->ends[i].fd);
	}
	c->forwarder->n_connections--;
	free(c);
}

/* Move data from the end @i to the other. Return: the number of bytes, 0 at the end of the data, or -Exxx. */
static ssize_t move_data(struct connection *c, int i)
{
	char *buffer = c->forwarder->buffer;
	const ssize_t got = recv(c->ends[i].fd, buffer, sizeof(c->forwarder->buffer), MSG_PEEK);

	if (got <= 0)
		return got ? -errno : 0;
	note_transfer(c->forwarder, c->target);
	const ssize_t sent = send(c->ends[!i].fd, buffer, (size_t)got, MSG_NOSIGNAL);

	if (sent < got)
		c->from[i] = BLOCKED;
	return sent < 0 || recv(c->ends[i].fd, buffer, (size_t)sent, MSG_TRUNC) < 0 ? -errno : sent;
}

/* A server may answer a request with an error and a reset. Pass on what has arrived before the reset. */
static void abort_connection(struct connection *c)
{
	for (int i = 0; i < 2; i++)
		for (int k = 0; k < BATCH && move_data(c, i) > 0;)
			k++;
	end_connection(c, true);
}

/* Return false if the connection has failed. */
static bool advance(struct connection *c, int i)
{
	c->from[i] = FLOWING;
	for (int k = 0; k < BATCH && c->from[i] == FLOWING; k++) {
		const ssize_t moved = move_data(c, i);

		if (moved < 0)
			return moved == -EAGAIN;
		if (moved == 0) {
			c->from[i] = ENDED;
			return shutdown(c->ends[!i].fd, SHUT_WR) == 0;
		}
	}
	return true;
}

/* An idle end is watched for a reset, unless it is shut down: it would then report a hang-up incessantly. */
static bool watch_ends(struct connection *c)
{
	static const uint32_t as_source[] = { [FLOWING] = EPOLLIN, [BLOCKED] = 0, [ENDED] = 0 };
	static const uint32_t as_sink[] = { [FLOWING] = EPOLLERR, [BLOCKED] = EPOLLOUT, [ENDED] = 0 };

	for (int i = 0; i < 2; i++)
		if (gn_descriptor_watch(&c->forwarder->loop, &c->ends[i],
					as_source[c->from[i]] | as_sink[c->from[!i]]))
			return false;
	return true;
}

static void on_connection(struct gn_descriptor *d)
{
	struct connection *c = d->context;
	const int i = d == &c->ends[1];
	bool alive = !(d->ready & EPOLLERR) && (!(d->ready & EPOLLHUP) || c->from[!i] == ENDED);

	if (alive && c->from[i] == FLOWING)
		alive = advance(c, i);
	if (alive && c->from[!i] == BLOCKED && (d->ready & EPOLLOUT))
		alive = advance(c, !i);
	if (alive && c->from[0] == ENDED && c->from[1] == ENDED)
		end_connection(c, false);
	else if (!alive || !watch_ends(c))
		abort_connection(c);
}

static void start_connection(struct gn_port_forwarder *f, int client, uint32_t target)
{
	const bool has_room = f->n_connections < f->max_connections;
	const int fds[2] = { client, has_room ? f->connect(f->context, target) : -1 };

	if (!has_room && f->refusals)
		++*f->refusals;
	if (fds[1] < 0) {
		close_with_reset(client);
		return;
	}
	struct connection *c = gn_alloc(1, sizeof(*c));

	/* The client's data, and above all its end, must wait until the target has accepted. */
	*c = (struct connection){ .forwarder = f, .from = { BLOCKED, FLOWING }, .target = target };
	note_transfer(f, target);
	for (int i = 0; i < 2; i++) {
		c->ends[i] = (struct gn_descriptor){ .fd = fds[i], .on_ready = on_connection, .context = c };
		setsockopt(fds[i], IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	}
	f->n_connections++;
	if (!watch_ends(c))
		end_connection(c, true);
}

static void on_tcp_listener(struct gn_descriptor *d)
{
	for (int k = 0, client; k < BATCH && (client = accept4(d->fd, NULL, NULL, SOCK_NONBLOCK)) >= 0; k++)
		start_connection(d->context, client, ((struct gn_port_listener *)d)->target);
}

/* ---- UDP ---- */

/* Each client has its own socket to the target, so that replies find their way back. */
struct gn_udp_session {
	struct gn_descriptor target; /* must be the first member */
	const struct gn_port_listener *listener;
	struct sockaddr_in6 client; /* or a struct sockaddr_in */
	socklen_t client_size;
	gn_time used;
};

static void end_session(struct gn_port_forwarder *f, unsigned i)
{
	struct gn_udp_session *s = f->sessions[i];

	gn_descriptor_watch(&f->loop, &s->target, 0);
	close(s->target.fd);
	free(s);
	f->sessions[i] = f->sessions[--f->n_sessions];
}

static unsigned idlest_session(const struct gn_port_forwarder *f)
{
	unsigned idlest = 0;

	for (unsigned i = 1; i < f->n_sessions; i++)
		if (f->sessions[i]->used < f->sessions[idlest]->used)
			idlest = i;
	return idlest;
}

static void on_expiry(struct gn_timer *t)
{
	struct gn_port_forwarder *f = t->context;
	const gn_time now = gn_now();

	for (unsigned i = f->n_sessions; i-- > 0;)
		if (f->sessions[i]->used + f->session_timeout <= now)
			end_session(f, i);
	if (f->n_sessions)
		gn_timer_set(&f->loop, t, f->sessions[idlest_session(f)]->used + f->session_timeout);
}

/* recv() also consumes the error that a closed port causes. The session outlasts a restart of its server. */
static void on_reply(struct gn_descriptor *d)
{
	struct gn_udp_session *s = (struct gn_udp_session *)d;
	struct gn_port_forwarder *f = d->context;
	ssize_t got;

	for (int k = 0; k < BATCH && (got = recv(d->fd, f->buffer, sizeof(f->buffer), 0)) >= 0; k++) {
		sendto(s->listener->socket.fd, f->buffer, (size_t)got, 0, (struct sockaddr *)&s->client,
		       s->client_size);
		s->used = gn_now();
	}
}

/* Find or create the session with the listener and the client of @key. Return NULL on failure. */
static struct gn_udp_session *session_for(struct gn_port_forwarder *f, const struct gn_udp_session *key)
{
	for (unsigned i = 0; i < f->n_sessions; i++)
		if (f->sessions[i]->listener == key->listener &&
		    !memcmp(&f->sessions[i]->client, &key->client, key->client_size))
			return f->sessions[i];
	if (f->n_sessions == f->max_sessions)
		end_session(f, idlest_session(f));
	GN_CLEANUP(gn_close_p) int fd = f->connect(f->context, key->listener->target);

	if (fd < 0)
		return NULL;
	GN_CLEANUP(gn_free_p) struct gn_udp_session *s = gn_memdup(key, sizeof(*key));

	s->target = (struct gn_descriptor){ .fd = fd, .on_ready = on_reply, .context = f };
	if (gn_descriptor_watch(&f->loop, &s->target, EPOLLIN))
		return NULL;
	gn_steal_fd(&fd);
	if (!f->n_sessions)
		gn_timer_set(&f->loop, &f->expiry, gn_now() + f->session_timeout);
	return f->sessions[f->n_sessions++] = gn_steal_ptr(&s);
}

static void on_udp_listener(struct gn_descriptor *d)
{
	struct gn_port_forwarder *f = d->context;

	for (int k = 0; k < BATCH; k++) {
		struct gn_udp_session key = { .listener = (struct gn_port_listener *)d,
					      .client_size = sizeof(key.client) };
		const ssize_t got = recvfrom(d->fd, f->buffer, sizeof(f->buffer), 0,
					     (struct sockaddr *)&key.client, &key.client_size);
		struct gn_udp_session *s = got < 0 ? NULL : session_for(f, &key);

		if (!s)
			return;
		s->used = gn_now();
		note_transfer(f, key.listener->target);
		/* The error belongs to an earlier datagram. */
		if (send(s->target.fd, f->buffer, (size_t)got, 0) < 0 && errno == ECONNREFUSED)
			send(s->target.fd, f->buffer, (size_t)got, 0);
	}
}

/* ---- both protocols ---- */

int gn_port_forwarder_run(struct gn_port_forwarder *f, struct gn_port_listener *listeners, size_t n,
			  struct gn_err *err)
{
	f->expiry = (struct gn_timer){ .on_expire = on_expiry, .context = f };
	f->sessions = gn_alloc(f->max_sessions, sizeof(*f->sessions));
	int r = gn_event_loop_open(&f->loop, err);

	for (struct gn_port_listener *l = listeners; !r && l < listeners + n; l++) {
		l->socket.on_ready = l->udp ? on_udp_listener : on_tcp_listener;
		l->socket.context = f;
		if ((r = gn_descriptor_watch(&f->loop, &l->socket, EPOLLIN)))
			gn_fail(err, r, "cannot watch a listening socket: %s", strerror(-r));
	}
	while (!r)
		gn_event_loop_run_once(&f->loop, GN_NEVER);
	return r;
}
