/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/tcp.h"

#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "live/node/gossip/tcp_socket.h"
#include "proto/core/format.h"

#define TIMEOUT (10 * GN_SEC) /* lifetime of a connection: TCPTimeout of hashicorp/memberlist */

enum {
	EVENT_BATCH = 32,
	LENGTH = 2,
	FRAME_MAX = LENGTH + GN_DATAGRAM_MAX,
	TURN_MAX = 1 << 20, /* bytes; more than the largest member table and the events of a sync */
};

struct connection {
	int fd; /* -1: closed, and about to be removed */
	uint32_t peer;
	uint32_t watched; /* epoll events */
	bool accepted;
	bool has_turn; /* messages were queued, and the end of the turn was not */
	gn_time expires;
	uint8_t *out;
	size_t out_size, out_capacity;
	size_t written, counted; /* bytes of @out that were written, and reported as sent messages */
	size_t in_size;
	uint8_t in[4 * FRAME_MAX];
};

struct gn_tcp {
	const struct gn_addresses *addresses;
	uint32_t member;
	int listener, epoll;
	uint32_t listener_watched; /* epoll events */
	unsigned n, n_accepted;
	unsigned n_new;		      /* the last connections, which were opened since gn_tcp_flush() */
	struct connection *receiving; /* the connection whose message the protocol is handling, or NULL */
	struct connection *connections[2 * GN_TCP_CONNECTIONS_MAX];
};

/* ---- opening and closing ---- */

int gn_tcp_new(const struct gn_addresses *addresses, uint32_t member, struct gn_tcp **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = gn_tcp_socket_open(member);
	const int epoll = fd < 0 ? -1 : epoll_create1(EPOLL_CLOEXEC);

	if (epoll < 0)
		return gn_fail(err, -errno, "cannot create the gossip process's TCP socket: %m");
	struct gn_tcp *t = gn_alloc(1, sizeof(*t));

	*t = (struct gn_tcp){
		.addresses = addresses, .member = member, .listener = gn_steal_fd(&fd), .epoll = epoll
	};
	*ret = t;
	return 0;
}

int gn_tcp_listen(struct gn_tcp *t, struct gn_err *err)
{
	return gn_tcp_socket_listen(t->listener, t->addresses->topology, t->member, err);
}

/* Add a connection, which takes over *@fd. */
static struct connection *add(struct gn_tcp *t, int *fd, uint32_t peer, bool accepted, gn_time now)
{
	struct connection *c = gn_alloc(1, sizeof(*c));

	c->fd = gn_steal_fd(fd);
	c->peer = peer;
	c->accepted = accepted;
	c->expires = now + TIMEOUT;
	t->n_accepted += accepted;
	t->connections[t->n++] = c;
	return c;
}

/* Change the events for which @fd is watched from *@watched to @events. Return: whether that succeeded. */
static bool watch(const struct gn_tcp *t, int fd, struct connection *c, uint32_t *watched, uint32_t events)
{
	const int operation = !events ? EPOLL_CTL_DEL : *watched ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (events != *watched &&
	    epoll_ctl(t->epoll, operation, fd, &(struct epoll_event){ events, .data.ptr = c }) < 0)
		return false;
	*watched = events;
	return true;
}

/* Closing would not end the watch while the socket server still has a copy of the descriptor. */
static void disconnect(const struct gn_tcp *t, struct connection *c)
{
	watch(t, c->fd, c, &c->watched, 0);
	gn_close_p(&c->fd);
	c->fd = -1;
}

static void remove_closed(struct gn_tcp *t)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < t->n; i++) {
		struct connection *c = t->connections[i];

		if (c->fd >= 0) {
			t->connections[kept++] = c;
			continue;
		}
		t->n_accepted -= c->accepted;
		free(c->out);
		free(c);
	}
	t->n = kept;
}

struct gn_tcp *gn_tcp_free(struct gn_tcp *t)
{
	if (!t)
		return NULL;
	for (unsigned i = 0; i < t->n; i++)
		disconnect(t, t->connections[i]);
	remove_closed(t);
	gn_close_p(&t->listener);
	gn_close_p(&t->epoll);
	free(t);
	return NULL;
}

static struct connection *connect_to(struct gn_tcp *t, uint32_t peer, gn_time now)
{
	if (t->n - t->n_accepted == GN_TCP_CONNECTIONS_MAX)
		return NULL;
	GN_CLEANUP(gn_close_p) int fd = gn_tcp_socket_open(t->member);

	if (fd < 0 || gn_tcp_socket_connect(fd, t->addresses->topology, t->member, peer))
		return NULL;
	return add(t, &fd, peer, false, now);
}

static void accept_some(struct gn_tcp *t, const struct gn_tcp_callbacks *cb, gn_time now)
{
	for (unsigned room = GN_TCP_CONNECTIONS_MAX - t->n_accepted; room; room--) {
		uint32_t peer;
		GN_CLEANUP(gn_close_p)
		int fd = gn_tcp_socket_accept(t->listener, t->addresses, t->member, &peer);

		if (fd == -ENOBUFS)
			cb->failed(cb->context);
		if (fd == -EACCES)
			cb->malformed(cb->context);
		else if (fd < 0)
			return;
		else
			add(t, &fd, peer, true, now);
	}
}

/* ---- sending ---- */

/* Queue a message, and reserve room for the end of the turn. Return: false if it does not fit. */
static bool queue_message(struct connection *c, const uint8_t *data, size_t size)
{
	const size_t needed = c->out_size + LENGTH + size + LENGTH;

	if (needed > TURN_MAX)
		return false;
	if (needed > c->out_capacity) {
		c->out = gn_resize(c->out, 2, needed);
		c->out_capacity = 2 * needed;
	}
	put16(c->out + c->out_size, (uint32_t)size);
	memcpy(c->out + c->out_size + LENGTH, data, size);
	c->out_size += LENGTH + size;
	c->has_turn = true;
	return true;
}

static void end_turn(struct connection *c)
{
	put16(c->out + c->out_size, 0);
	c->out_size += LENGTH;
	c->has_turn = false;
}

void gn_tcp_send(struct gn_tcp *t, const struct gn_tcp_callbacks *cb, uint32_t to, const uint8_t *data,
		 size_t size, gn_time now)
{
	struct connection *c = t->receiving && t->receiving->peer == to ? t->receiving : NULL;

	for (unsigned i = t->n - t->n_new; !c && i < t->n; i++) {
		if (t->connections[i]->peer == to)
			c = t->connections[i];
	}
	if (!c && (c = connect_to(t, to, now)))
		t->n_new++;
	if (!c || !queue_message(c, data, size))
		cb->failed(cb->context);
}

void gn_tcp_flush(struct gn_tcp *t)
{
	for (; t->n_new; t->n_new--) {
		struct connection *c = t->connections[t->n - t->n_new];

		if (c->has_turn)
			end_turn(c);
	}
}

/* A turn is written only when it is complete, so that it needs as few segments as possible. */
static bool wants_to_write(const struct connection *c)
{
	return c->fd >= 0 && c->out_size && !c->has_turn;
}

static void write_some(const struct gn_tcp *t, struct connection *c, const struct gn_tcp_callbacks *cb)
{
	const ssize_t n = send(c->fd, c->out + c->written, c->out_size - c->written, MSG_NOSIGNAL);

	if (n < 0) {
		if (errno != EAGAIN && errno != EINTR)
			disconnect(t, c);
		return;
	}
	c->written += (size_t)n;
	while (c->counted < c->written) {
		const size_t size = get16(c->out + c->counted);

		if (size)
			cb->sent(cb->context, size);
		c->counted += LENGTH + size;
	}
	if (c->written == c->out_size)
		c->out_size = c->written = c->counted = 0;
}

/* ---- receiving ---- */

/* Handle the complete frames in the input buffer. Return: the number of bytes that they occupy. */
static size_t handle_frames(struct gn_tcp *t, struct connection *c, const struct gn_tcp_callbacks *cb)
{
	size_t at = 0;

	t->receiving = c;
	while (c->fd >= 0 && c->in_size - at >= LENGTH) {
		const size_t size = get16(c->in + at);

		if (size > GN_DATAGRAM_MAX) {
			cb->malformed(cb->context);
			disconnect(t, c);
			break;
		}
		if (c->in_size - at < LENGTH + size)
			break;
		if (size)
			cb->received(cb->context, c->peer, c->in + at + LENGTH, size);
		else if (c->has_turn)
			end_turn(c);
		else
			disconnect(t, c);
		at += LENGTH + size;
	}
	t->receiving = NULL;
	return at;
}

static void read_some(struct gn_tcp *t, struct connection *c, const struct gn_tcp_callbacks *cb)
{
	const ssize_t n = recv(c->fd, c->in + c->in_size, sizeof(c->in) - c->in_size, 0);

	if (n <= 0) {
		if (!n || (errno != EAGAIN && errno != EINTR))
			disconnect(t, c);
		return;
	}
	c->in_size += (size_t)n;
	const size_t used = handle_frames(t, c, cb);

	c->in_size -= used;
	memmove(c->in, c->in + used, c->in_size);
}

/* ---- polling ---- */

gn_time gn_tcp_update(struct gn_tcp *t, gn_time now)
{
	gn_time next = GN_NEVER;

	for (unsigned i = 0; i < t->n; i++) {
		struct connection *c = t->connections[i];

		if (c->fd >= 0 && c->expires > now &&
		    watch(t, c->fd, c, &c->watched, wants_to_write(c) ? EPOLLOUT : EPOLLIN))
			next = GN_MIN(next, c->expires);
		else
			disconnect(t, c);
	}
	remove_closed(t);
	watch(t, t->listener, NULL, &t->listener_watched,
	      t->n_accepted < GN_TCP_CONNECTIONS_MAX ? EPOLLIN : 0);
	return next;
}

int gn_tcp_fd(const struct gn_tcp *t)
{
	return t->epoll;
}

void gn_tcp_dispatch(struct gn_tcp *t, const struct gn_tcp_callbacks *cb, gn_time now)
{
	struct epoll_event events[EVENT_BATCH];
	const int n = epoll_wait(t->epoll, events, EVENT_BATCH, 0);

	for (int i = 0; i < n; i++) {
		struct connection *c = events[i].data.ptr;

		if (!c)
			accept_some(t, cb, now);
		if (c && !wants_to_write(c))
			read_some(t, c, cb);
		if (c && wants_to_write(c))
			write_some(t, c, cb);
	}
}
