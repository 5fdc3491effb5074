/* SPDX-License-Identifier: MIT */
/* The workload "echo": a UDP and TCP echo server. */
#include <sys/socket.h>

#include "util/buffer.h"
#include "util/loop.h"
#include "workload/common/app.h"

enum { CONNECTIONS = 1000, BLOCK = 65536 };

struct connection {
	struct gn_descriptor d;	  /* a NULL context marks a free slot */
	struct gn_buffer pending; /* unsent data; reading pauses until it is sent */
};

struct server {
	struct gn_event_loop loop;
	struct gn_descriptor datagrams, listener;
	struct connection connections[CONNECTIONS];
	char block[BLOCK];
};

static void echo_datagram(struct gn_descriptor *d)
{
	struct server *s = d->context;
	struct sockaddr_in from;
	socklen_t n = sizeof(from);
	const ssize_t size = recvfrom(d->fd, s->block, sizeof(s->block), 0, (struct sockaddr *)&from, &n);

	if (size >= 0)
		sendto(d->fd, s->block, (size_t)size, MSG_DONTWAIT, (const struct sockaddr *)&from, n);
}

static void echo_bytes(struct gn_descriptor *d)
{
	struct connection *c = (struct connection *)(void *)d; /* @d is the first member */
	struct server *s = d->context;
	const ssize_t size = c->pending.n ? 0 : recv(d->fd, s->block, sizeof(s->block), MSG_DONTWAIT);

	if ((c->pending.n || (size > 0 && gn_buffer_add(&c->pending, s->block, (size_t)size, BLOCK))) &&
	    gn_buffer_write(&c->pending, d->fd) == 0) {
		gn_descriptor_watch(&s->loop, d, c->pending.n ? EPOLLOUT : EPOLLIN);
		return;
	}
	if (size < 0 && errno == EAGAIN)
		return;
	gn_descriptor_watch(&s->loop, d, 0);
	gn_close_p(&d->fd);
	gn_buffer_done(&c->pending);
	*d = (struct gn_descriptor){ .context = NULL };
}

static void accept_client(struct gn_descriptor *d)
{
	struct server *s = d->context;
	const int fd = accept4(d->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct connection *c = s->connections;

	while (c < s->connections + CONNECTIONS && c->d.context)
		c++;
	if (fd < 0)
		return;
	if (c == s->connections + CONNECTIONS) {
		close(fd);
		return;
	}
	c->d = (struct gn_descriptor){ .fd = fd, .on_ready = echo_bytes, .context = s };
	gn_descriptor_watch(&s->loop, &c->d, EPOLLIN);
}

int gn_app_echo(const struct gn_app_options *o, struct gn_err *err)
{
	static struct server s;
	int r = gn_event_loop_open(&s.loop, err);

	s.datagrams = (struct gn_descriptor){ .on_ready = echo_datagram, .context = &s };
	s.listener = (struct gn_descriptor){ .on_ready = accept_client, .context = &s };
	if (r == 0)
		r = s.datagrams.fd = gn_endpoint_listen("0.0.0.0", o->port, SOCK_DGRAM, err);
	if (r >= 0)
		r = s.listener.fd = gn_endpoint_listen("0.0.0.0", o->port, SOCK_STREAM, err);
	if (r < 0)
		return r;
	gn_descriptor_watch(&s.loop, &s.datagrams, EPOLLIN);
	gn_descriptor_watch(&s.loop, &s.listener, EPOLLIN);
	for (;;)
		gn_event_loop_run_once(&s.loop, GN_NEVER);
}
