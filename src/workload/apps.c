/* SPDX-License-Identifier: MIT */
/*
 * The built-in workloads that generate traffic or CPU load, and the servers that they talk to: "stream",
 * "caller", "cpu", "echo", "listen", "reader", "send" and "sink".
 */
#include <linux/sockios.h>
#include <math.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/socket.h>

#include "util/buffer.h"
#include "util/loop.h"
#include "util/rand.h"
#include "workload/common/app.h"

/* The workload "stream": sends UDP datagrams at a constant rate, singly or in bursts. */

int gn_app_stream(const struct gn_app_options *o, struct gn_err *err)
{
	union gn_endpoint servers[GN_ENDPOINTS_MAX];
	const int n = gn_endpoint_resolve(o->server, o->port, AF_INET, servers, err),
		  fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	const gn_dur gap = o->size * 8 * o->burst * GN_SEC / o->rate;
	static char datagram[65536];
	struct gn_app_header h = { 0 };

	if (n < 0 || fd < 0)
		return n < 0 ? n : gn_fail(err, -errno, "cannot create a socket: %m");
	for (gn_time due = gn_now();; due = gn_app_next_deadline(due + GN_MAX(gap, UINT64_C(1)))) {
		gn_app_wait(-1, due);
		for (uint64_t i = 0; i < o->burst; i++, h.number++) {
			h.sent = gn_now();
			memcpy(datagram, &h, sizeof(h));
			sendto(fd, datagram, o->size, 0, &servers->any, sizeof(servers->v4));
		}
	}
}

/* The workload "caller": sends UDP requests to echo servers at Poisson-distributed times and records the
 * latency. */

enum { MAX_IN_FLIGHT = 4096 }; /* outstanding requests; a power of two */

struct caller {
	const struct gn_app_options *o;
	union gn_endpoint servers[GN_ENDPOINTS_MAX];
	int n_servers, fd;
	gn_time sent[MAX_IN_FLIGHT]; /* send time by sequence number; 0 once answered or timed out */
	uint64_t first, next;	     /* sequence numbers; all requests below @first are complete */
	struct gn_rand rand;
};

static void send_request(struct caller *c)
{
	char datagram[65536] = { 0 };
	const struct gn_app_header h = { .number = c->next, .sent = gn_now() };
	const union gn_endpoint *to = &c->servers[gn_rand_below(&c->rand, (uint64_t)c->n_servers)];

	memcpy(datagram, &h, sizeof(h));
	c->sent[c->next++ % MAX_IN_FLIGHT] = h.sent;
	sendto(c->fd, datagram, c->o->size, MSG_DONTWAIT, &to->any, sizeof(to->v4));
}

static void receive_replies(struct caller *c)
{
	struct gn_app_header h;

	while (recv(c->fd, &h, sizeof(h), MSG_DONTWAIT) == sizeof(h)) {
		gn_time *sent = &c->sent[h.number % MAX_IN_FLIGHT];

		if (h.number < c->first || h.number >= c->next || *sent != h.sent)
			continue;
		gn_app_record("latency", gn_app_seconds(gn_now() - h.sent));
		*sent = 0;
	}
}

/* Record a timeout for each expired request. Return: the time at which the next request expires. */
static gn_time expire_requests(struct caller *c)
{
	for (; c->first < c->next; c->first++) {
		const gn_time sent = c->sent[c->first % MAX_IN_FLIGHT];

		if (sent && sent + c->o->timeout > gn_now() && c->next - c->first < MAX_IN_FLIGHT)
			return sent + c->o->timeout;
		if (sent)
			gn_app_record("timeout", 1);
	}
	return GN_NEVER;
}

/* Return an exponentially distributed interval. */
static gn_dur random_interval(struct caller *c)
{
	const double uniform = (double)((gn_rand_next(&c->rand) >> 11) + 1) / 9007199254740993.0;

	return (gn_dur)(-log(uniform) * (double)c->o->interval);
}

int gn_app_caller(const struct gn_app_options *o, struct gn_err *err)
{
	static struct caller c;
	uint64_t seed = 0;

	c.o = o;
	c.n_servers = gn_endpoint_resolve(o->server, o->port, AF_INET, c.servers, err);
	if (c.n_servers < 0)
		return c.n_servers;
	c.fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (c.fd < 0)
		return gn_fail(err, -errno, "cannot create a socket: %m");
	if (getrandom(&seed, sizeof(seed), 0) < 0)
		seed = gn_now();
	gn_rand_init(&c.rand, seed, GN_RAND_PROTOCOL, 0);
	for (gn_time due = gn_now() + random_interval(&c);;) {
		gn_app_wait(c.fd, GN_MIN(due, expire_requests(&c)));
		receive_replies(&c);
		for (; due <= gn_now() && c.next - c.first < MAX_IN_FLIGHT;
		     due = gn_app_next_deadline(due + random_interval(&c)))
			send_request(&c);
	}
}

/* The workload "cpu": keeps a CPU busy for a given fraction of the time. */

#define PERIOD	      (10 * GN_MSEC)
#define MAX_CLOCK_GAP (50 * GN_USEC) /* a longer gap between two clock readings means preemption */

/* Spin for @busy. Return: the CPU time obtained, measured here because a guest kernel accounts only in
 * ticks. */
static gn_dur spin(gn_dur busy)
{
	const gn_time end = gn_now() + busy;
	gn_dur got = 0;

	for (gn_time before = gn_now(), now = before; now < end; before = now) {
		now = gn_now();
		if (now - before < MAX_CLOCK_GAP)
			got += now - before;
	}
	return got;
}

/* Record the fraction of a CPU obtained in each second. Contention or a CPU limit keeps it below the
 * requested load. */
int gn_app_cpu(const struct gn_app_options *o, struct gn_err *err GN_UNUSED)
{
	gn_time second = gn_now();
	gn_dur got = 0;

	for (gn_time due = gn_now();; due = GN_MAX(due + PERIOD, gn_now())) {
		gn_app_wait(-1, due);
		got += spin(PERIOD * o->load / 1000000);
		if (gn_now() < second + GN_SEC)
			continue;
		gn_app_record("cpu", (double)got / (double)(gn_now() - second));
		second = gn_now();
		got = 0;
	}
}

/* The workload "echo": a UDP and TCP echo server. */

enum { ECHO_CONNECTIONS = 1000, ECHO_BLOCK = 65536 };

struct connection {
	struct gn_descriptor d;	  /* a NULL context marks a free slot */
	struct gn_buffer pending; /* unsent data; reading pauses until it is sent */
};

struct server {
	struct gn_event_loop loop;
	struct gn_descriptor datagrams, listener;
	struct connection connections[ECHO_CONNECTIONS];
	char block[ECHO_BLOCK];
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

	if ((c->pending.n || (size > 0 && gn_buffer_add(&c->pending, s->block, (size_t)size, ECHO_BLOCK))) &&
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

static void accept_echo_client(struct gn_descriptor *d)
{
	struct server *s = d->context;
	const int fd = accept4(d->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct connection *c = s->connections;

	while (c < s->connections + ECHO_CONNECTIONS && c->d.context)
		c++;
	if (fd < 0)
		return;
	if (c == s->connections + ECHO_CONNECTIONS) {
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
	s.listener = (struct gn_descriptor){ .on_ready = accept_echo_client, .context = &s };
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

/* The workload "listen": a server that behaves on the wire like `nc -k -l`, or with senders=first like `nc
 * -l`. */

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
	char text[GN_IP_TEXT];

	gn_app_log("%llu bytes from %s port %u", (unsigned long long)bytes, gn_ip_text(&ip, text),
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

/* The workload "reader": sends periodic requests to an echo server over one TCP connection and records the
 * latency. */

/* Send @size bytes and read the echo. Return: whether all bytes arrived before @until. */
static bool read_back(int fd, size_t size, gn_time until)
{
	static char block[65536];
	size_t sent = 0, got = 0;

	while (got < size) {
		const short events = sent < size ? POLLIN | POLLOUT : POLLIN;

		if (!gn_wait_for(fd, events, until))
			return false;
		const ssize_t n = sent < size ? send(fd, block, size - sent, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;

		if (n < 0 && errno != EAGAIN)
			return false;
		sent += n > 0 ? (size_t)n : 0;
		const ssize_t m = recv(fd, block, sizeof(block), MSG_DONTWAIT);

		if (m == 0 || (m < 0 && errno != EAGAIN))
			return false;
		got += m > 0 ? (size_t)m : 0;
	}
	return true;
}

int gn_app_reader(const struct gn_app_options *o, struct gn_err *err)
{
	union gn_endpoint servers[GN_ENDPOINTS_MAX];
	const int n = gn_endpoint_resolve(o->server, o->port, AF_INET, servers, err);
	int fd = -1, turn = 0;

	if (n < 0)
		return n;
	for (gn_time due = gn_now();; due = GN_MAX(due + o->interval, gn_now())) {
		gn_app_wait(-1, due);
		const gn_time start = gn_now();

		if (fd < 0) /* after an error, try the next server */
			fd = gn_endpoint_connect(&servers[turn++ % n], SOCK_STREAM, start + o->timeout);
		if (fd >= 0 && read_back(fd, o->size, start + o->timeout)) {
			gn_app_record("latency", gn_app_seconds(gn_now() - start));
			continue;
		}
		gn_app_record("error", 1);
		gn_close_p(&fd);
		fd = -1;
	}
}

/* The workload "send": a client that behaves on the wire like `dd bs=SIZE count=1 | nc -N`, but needs no
 * nc. */

enum { BLOCK = 16384 }; /* the write size of OpenBSD's nc, and thus its largest datagram */

static int unacknowledged(int fd)
{
	int bytes = 0;

	ioctl(fd, SIOCOUTQ, &bytes);
	return bytes;
}

/* Wait for @events. A slow link may need longer than @timeout, so fail only if the send queue is stalled
 * for that long. */
static bool wait_while_progressing(int fd, short events, gn_dur timeout)
{
	for (;;) {
		const int before = unacknowledged(fd);

		if (gn_wait_for(fd, events, gn_now() + timeout))
			return true;
		if (unacknowledged(fd) == before)
			return false;
	}
}

/* Discard received data, because a server that cannot send would stop reading. Return: as recv(2). */
static ssize_t discard_input(int fd)
{
	char block[BLOCK];

	return recv(fd, block, sizeof(block), 0);
}

static int send_bytes(int fd, uint64_t left, gn_dur timeout)
{
	short events = POLLIN | POLLOUT;
	char block[BLOCK];

	memset(block, 'x', sizeof(block));
	while (left) {
		const ssize_t sent = send(fd, block, GN_MIN(left, sizeof(block)), MSG_NOSIGNAL);

		if (sent >= 0)
			left -= (uint64_t)sent;
		else if (errno != EAGAIN)
			return -errno;
		else if (!wait_while_progressing(fd, events, timeout))
			return -ETIMEDOUT;
		else if (discard_input(fd) == 0)
			events = POLLOUT;
	}
	return 0;
}

/* Close the sending side and wait for the server to close. Succeed without that if all data was
 * acknowledged. */
static int finish_stream(int fd, gn_dur timeout)
{
	shutdown(fd, SHUT_WR);
	while (wait_while_progressing(fd, POLLIN, timeout)) {
		const ssize_t n = discard_input(fd);

		if (n <= 0)
			return n < 0 ? -errno : 0;
	}
	return unacknowledged(fd) ? -ETIMEDOUT : 0;
}

int gn_app_send(const struct gn_app_options *o, struct gn_err *err)
{
	const int type = strcmp(o->transport, "tcp") ? SOCK_DGRAM : SOCK_STREAM;
	GN_CLEANUP(gn_close_p) int fd = gn_endpoint_dial(o->server, o->port, type, o->timeout, err);

	if (fd < 0)
		return fd;
	int r = send_bytes(fd, o->size, o->timeout);

	if (r == 0 && type == SOCK_STREAM)
		r = finish_stream(fd, o->timeout);
	if (r < 0)
		return gn_fail(err, r, "cannot send to %s port %u: %s", o->server, (unsigned)o->port,
			       strerror(-r));
	gn_app_log("%llu bytes to %s port %u", (unsigned long long)o->size, o->server, (unsigned)o->port);
	return 0;
}

/* The workload "sink": receives the datagrams of "stream" workloads and records throughput, loss and
 * delay. */

enum { SENDERS = 1024 };

struct sender {
	struct sockaddr_in from; /* sin_family 0 marks a free slot */
	uint64_t next;		 /* expected sequence number */
};

struct sink {
	struct sender senders[SENDERS];
	uint64_t received, bytes, lost;
	gn_dur delay; /* sum over the received datagrams */
};

static struct sender *sender_of(struct sink *s, const struct sockaddr_in *from, uint64_t number)
{
	size_t i = 0;

	while (i < SENDERS && s->senders[i].from.sin_family &&
	       memcmp(&s->senders[i].from, from, sizeof(*from)))
		i++;
	if (i < SENDERS && !s->senders[i].from.sin_family)
		s->senders[i] = (struct sender){ *from, number };
	return i < SENDERS ? &s->senders[i] : NULL;
}

/* Count a datagram. One that arrives out of order was counted as lost before, so correct that count. */
static void count_datagram(struct sink *s, const struct sockaddr_in *from, const struct gn_app_header *h,
			   size_t size)
{
	struct sender *sender = sender_of(s, from, h->number);

	s->received++;
	s->bytes += size;
	s->delay += gn_now() - h->sent;
	if (!sender)
		return;
	if (h->number >= sender->next) {
		s->lost += h->number - sender->next;
		sender->next = h->number + 1;
	} else if (s->lost) {
		s->lost--;
	}
}

/* Record and reset the counters of the last second. */
static void report(struct sink *s)
{
	if (!s->received && !s->lost)
		return;
	gn_app_record("received", (double)s->received);
	gn_app_record("bytes", (double)s->bytes);
	gn_app_record("lost", (double)s->lost);
	if (s->received)
		gn_app_record("delay", gn_app_seconds(s->delay) / (double)s->received);
	s->received = s->bytes = s->lost = s->delay = 0;
}

int gn_app_sink(const struct gn_app_options *o, struct gn_err *err)
{
	static char datagram[65536];
	static struct sink s;
	const int fd = gn_endpoint_listen("0.0.0.0", o->port, SOCK_DGRAM, err), buffer = 4 << 20;

	if (fd < 0)
		return fd;
	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof(buffer));
	for (gn_time due = gn_now() + GN_SEC;;) {
		struct sockaddr_in from = { 0 };
		socklen_t n = sizeof(from);
		struct gn_app_header h;

		if (gn_app_wait(fd, due)) {
			const ssize_t size = recvfrom(fd, datagram, sizeof(datagram), MSG_DONTWAIT,
						      (struct sockaddr *)&from, &n);

			memcpy(&h, datagram, sizeof(h));
			if (size >= (ssize_t)sizeof(h))
				count_datagram(&s, &from, &h, (size_t)size);
		}
		if (gn_now() >= due) {
			report(&s);
			due += GN_SEC;
		}
	}
}
