/* SPDX-License-Identifier: MIT */
/* The workload "listen": a server that behaves on the wire like `nc -k -l`, or with senders=first like `nc
 * -l`. */
#include <string.h>
#include <sys/socket.h>

#include "util/loop.h"
#include "workload/common/app.h"

enum { CONNECTIONS = 1000 }; /* concurrent connections; further clients wait in the backlog */

struct listener {
	struct gn_event_loop loop;
	struct gn_descriptor port;
	bool first_only;
	unsigned connections;
};

struct transfer {
	struct gn_descriptor d;
	struct listener *listener;
	union gn_endpoint from;
	uint64_t bytes;
};

static void print_received(const union gn_endpoint *from, uint64_t bytes)
{
	const struct gn_ip ip = gn_endpoint_ip(from);

	gn_app_log("%llu bytes from %s port %u", (unsigned long long)bytes, GN_IP(&ip),
		   gn_endpoint_port(from));
}

static void print_datagram(struct gn_descriptor *d)
{
	struct listener *l = d->context;
	union gn_endpoint from;
	socklen_t n = sizeof(from);
	const ssize_t size = recvfrom(d->fd, NULL, 0, MSG_TRUNC | MSG_DONTWAIT, &from.any, &n);

	if (size < 0)
		return;
	if (l->first_only && connect(d->fd, &from.any, n) == 0)
		l->first_only = false; /* the kernel now filters out other senders */
	print_received(&from, (uint64_t)size);
}

static void count_bytes(struct gn_descriptor *d)
{
	struct transfer *c = d->context;
	struct listener *l = c->listener;
	char block[65536];
	const ssize_t size = recv(d->fd, block, sizeof(block), MSG_DONTWAIT);

	if (size > 0)
		c->bytes += (uint64_t)size;
	if (size > 0 || (size < 0 && errno == EAGAIN))
		return;
	print_received(&c->from, c->bytes);
	gn_descriptor_watch(&l->loop, d, 0);
	close(d->fd);
	free(c);
	if (l->connections-- == CONNECTIONS)
		gn_descriptor_watch(&l->loop, &l->port, EPOLLIN);
}

static void accept_sender(struct gn_descriptor *d)
{
	struct listener *l = d->context;
	struct transfer *c = gn_alloc(1, sizeof(*c));
	socklen_t n = sizeof(c->from);
	const int fd = accept4(d->fd, &c->from.any, &n, SOCK_CLOEXEC);

	if (fd < 0) {
		free(c);
		return;
	}
	c->listener = l;
	c->d = (struct gn_descriptor){ .fd = fd, .on_ready = count_bytes, .context = c };
	gn_descriptor_watch(&l->loop, &c->d, EPOLLIN);
	if (++l->connections == CONNECTIONS || l->first_only)
		gn_descriptor_watch(&l->loop, d, 0);
}

int gn_app_listen(const struct gn_app_options *o, struct gn_err *err)
{
	const bool tcp = !strcmp(o->transport, "tcp");
	struct listener l = { .first_only = !strcmp(o->senders, "first") };

	if (!l.first_only && strcmp(o->senders, "all"))
		return gn_fail(err, -EINVAL,
			       "app listen: \"senders\" must be \"all\" or \"first\", not \"%s\"",
			       o->senders);
	GN_CLEANUP(gn_close_p)
	int fd = gn_endpoint_listen(o->address, o->port, tcp ? SOCK_STREAM : SOCK_DGRAM, err);
	const int r = fd < 0 ? fd : gn_event_loop_open(&l.loop, err);

	if (r < 0)
		return r;
	l.port = (struct gn_descriptor){ .fd = fd,
					 .on_ready = tcp ? accept_sender : print_datagram,
					 .context = &l };
	gn_descriptor_watch(&l.loop, &l.port, EPOLLIN);
	while (l.port.events || l.connections)
		gn_event_loop_run_once(&l.loop, GN_NEVER);
	gn_event_loop_close(&l.loop);
	return 0;
}
