/* SPDX-License-Identifier: MIT */
/* Sends and receives the messages of a gossip process's streams. A member can have thousands of connections,
 * most of them idle, so they are watched with epoll. */
#include "live/node/gossip/streams.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "live/node/gossip/tcp_socket.h"
#include "topo/dialing.h"

enum {
	/* Unsent bytes of a payload that the kernel may hold, so that TCP does not wait for this process. The
	 * machine limits the memory of all TCP sockets, so a member's busy streams divide a budget. */
	WRITE_AHEAD_MIN = 8 << 10,
	WRITE_AHEAD_MAX = 128 << 10,
	WRITE_AHEAD_BUDGET = 1 << 20,
	/* Bytes of a payload for which the receiver wakes up; well below TCP's initial receive window. */
	READ_BATCH = 16 << 10,
	EVENT_BATCH = 32,
	LAST_READS = 1024, /* from a connection that is being closed, whose peer might still be sending */
};

/* A shorter wait is not worth a system call, and the kernel measures it only in ticks of up to 10 ms. */
#define NOTABLE_WAIT (20 * GN_MSEC)

enum socket_role { LISTENER, OUTGOING, INCOMING };

struct outgoing_stream {
	int fd; /* reused for each connection to the peer; for a return stream, -1 until the peer dials */
	uint32_t peer;
	bool is_return; /* see gn_is_return_stream() */
	bool is_shared; /* the incoming stream uses the same connection */
	bool is_open;	/* connected, or connecting */
	bool is_due;	/* in the list gn_streams.due */
	struct outgoing_stream *next_due;
	struct gn_stream_queue queue;
	struct gn_queued_message *current; /* the message that is being written, or NULL */
	uint32_t written;		   /* bytes of its frame */
	gn_time last_turn;		   /* when transmit() last ran */
};

struct incoming_stream {
	int fd;
	uint32_t low_water; /* SO_RCVLOWAT */
	gn_time last_read;
	struct gn_stream_parser parser;
};

struct gn_streams {
	const struct gn_addresses *addresses;
	const struct gn_topology *topology;
	struct gn_counters *counters;
	uint32_t member, max_events;
	uint32_t n_writing; /* streams with a current message */
	int listener, epoll;
	struct outgoing_stream *due, **due_end; /* the streams that gn_streams_flush() must look at */
	struct stream_pair {
		struct outgoing_stream *out;
		struct incoming_stream *in;
	} peers[]; /* by member */
};

/* The payload of every message. It is never written, so all processes share the kernel's zero page. */
static uint8_t zeros[WRITE_AHEAD_MAX];

/* ---- sockets ---- */

static int set_option(int fd, int level, int option, uint32_t value)
{
	return setsockopt(fd, level, option, &value, sizeof(value));
}

/* Choose whether closing @fd resets the connection, which also leaves nothing in the state TIME_WAIT. */
static int reset_on_close(int fd, bool reset)
{
	return setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = reset },
			  sizeof(struct linger));
}

/* Return: a socket that is writable only when it has transmitted all its bytes, or -Exxx. */
static int open_socket(const struct gn_streams *s, struct gn_err *err)
{
	const char *algorithm = s->topology->gossip.congestion_control == GN_RENO ? "reno" : "cubic";
	GN_CLEANUP(gn_close_p) int fd = gn_tcp_socket_open(s->member);

	if (fd < 0 || reset_on_close(fd, true) < 0 || set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, 1) < 0)
		return gn_fail(err, -errno, "cannot create a TCP socket for a stream: %m");
	if (setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, algorithm, (socklen_t)strlen(algorithm)) < 0)
		return gn_fail(err, -errno,
			       "the kernel %s the congestion control %s for a stream; set "
			       "gossip.congestion_control to reno, or use --kernel uml",
			       errno == EPERM ? "does not allow" : "lacks", algorithm);
	return gn_steal_fd(&fd);
}

static int watch(const struct gn_streams *s, int operation, int fd, enum socket_role role, uint32_t peer)
{
	struct epoll_event e = { .events = EPOLLRDHUP | (role == OUTGOING ? EPOLLOUT | EPOLLET : EPOLLIN),
				 .data.u64 = (uint64_t)role << 32 | peer };

	return epoll_ctl(s->epoll, operation, fd, &e);
}

/* Read the stream from @peer at the descriptor @fd, which is consumed and may be -1. Return: 0 or -1. */
static int open_incoming(struct gn_streams *s, uint32_t peer, int fd)
{
	if (watch(s, EPOLL_CTL_ADD, fd, INCOMING, peer) < 0) {
		gn_close_p(&fd);
		return -1;
	}
	s->peers[peer].in = gn_alloc(1, sizeof(struct incoming_stream));
	s->peers[peer].in->fd = fd;
	s->peers[peer].in->low_water = 1;
	return 0;
}

static void close_incoming(struct gn_streams *s, uint32_t peer)
{
	GN_CLEANUP(gn_free_p) struct incoming_stream *in = gn_steal_ptr(&s->peers[peer].in);

	if (!in)
		return;
	/* A shared socket outlives this descriptor. The shutdown makes the outgoing stream fail too. */
	if (s->peers[peer].out && s->peers[peer].out->is_shared) {
		epoll_ctl(s->epoll, EPOLL_CTL_DEL, in->fd, NULL);
		set_option(in->fd, SOL_SOCKET, SO_RCVLOWAT, 1);
		shutdown(in->fd, SHUT_RD);
	}
	close(in->fd);
}

/* ---- sending ---- */

static int add_outgoing(struct gn_streams *s, uint32_t peer, struct gn_err *err)
{
	if (s->peers[peer].out)
		return 0;
	const bool is_return = gn_is_return_stream(s->topology, s->member, peer);
	const int fd = is_return ? -1 : open_socket(s, err);

	if (fd < 0 && !is_return)
		return fd;
	s->peers[peer].out = gn_alloc(1, sizeof(struct outgoing_stream));
	*s->peers[peer].out =
		(struct outgoing_stream){ .fd = fd,
					  .peer = peer,
					  .is_return = is_return,
					  .is_shared = is_return ||
						       gn_is_return_stream(s->topology, peer, s->member) };
	return 0;
}

static void end_message(struct gn_streams *s, struct outgoing_stream *o)
{
	if (!o->current)
		return;
	if (o->current->length)
		set_option(o->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, 1);
	free(gn_steal_ptr(&o->current));
	s->n_writing--;
}

/* Return the socket of a failed stream to its initial state; see AF_UNSPEC in connect(2). A new socket might
 * not get the congestion control algorithm, because the process no longer has privileges. */
static void reset_outgoing(struct gn_streams *s, struct outgoing_stream *o)
{
	if (o->is_shared)
		close_incoming(s, o->peer);
	end_message(s, o);
	epoll_ctl(s->epoll, EPOLL_CTL_DEL, o->fd, NULL);
	if (o->is_return)
		gn_close_p(&o->fd);
	else if (connect(o->fd, &(struct sockaddr){ .sa_family = AF_UNSPEC }, sizeof(struct sockaddr)) < 0)
		gn_counter_add(&s->counters->send_errors, 1);
	o->is_open = false;
	gn_stream_queue_clear(&o->queue);
}

/* If connect() fails at once, the socket stays closed, and epoll reports that like any later failure. */
static void open_outgoing(struct gn_streams *s, struct outgoing_stream *o)
{
	if (!o->is_return)
		gn_tcp_socket_connect(o->fd, s->topology, s->member, o->peer);
	o->is_open = true;
	if (watch(s, EPOLL_CTL_ADD, o->fd, OUTGOING, o->peer) < 0 ||
	    (o->is_shared && open_incoming(s, o->peer, fcntl(o->fd, F_DUPFD_CLOEXEC, 0)) < 0)) {
		gn_counter_add(&s->counters->send_errors, 1);
		reset_outgoing(s, o);
	}
}

/* Take the next message if the connection is established and has transmitted all earlier bytes. Otherwise,
 * poll() makes the kernel report to epoll when that is the case. */
static bool take_message(struct gn_streams *s, struct outgoing_stream *o, gn_time now)
{
	struct pollfd p = { .fd = o->fd, .events = POLLOUT | POLLRDHUP };

	if (!o->queue.first || poll(&p, 1, 0) < 0 || p.revents != POLLOUT)
		return false;
	const struct gn_queued_message *m = o->current = gn_stream_queue_take(&o->queue, now);
	const uint32_t share = WRITE_AHEAD_BUDGET / ++s->n_writing;

	o->written = 0;
	if (m->length)
		set_option(o->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT,
			   GN_MAX((uint32_t)WRITE_AHEAD_MIN, GN_MIN(share, (uint32_t)WRITE_AHEAD_MAX)));
	s->counters->messages[m->kind].sent++;
	s->counters->messages[m->kind].sent_bytes += gn_queued_bytes(m);
	gn_counter_add(&s->counters->datagrams_sent, 1);
	gn_counter_add(&s->counters->tcp_sent, 1);
	gn_counter_add(&s->counters->bytes_sent, gn_queued_bytes(m));
	return true;
}

/* Write the next piece of the current message. Errors are left to epoll. Return: whether it was the last. */
static bool write_piece(struct gn_streams *s, struct outgoing_stream *o)
{
	uint8_t head[GN_STREAM_HEAD_MAX];
	const size_t size = gn_stream_frame_write(head, o->current), at = GN_MIN(size, (size_t)o->written);
	const size_t left = gn_queued_bytes(o->current) - o->written;
	const size_t piece = GN_MIN(left, sizeof(zeros));
	struct iovec parts[] = { { head + at, size - at }, { zeros, piece - (size - at) } };
	const ssize_t n = sendmsg(o->fd, &(struct msghdr){ .msg_iov = parts, .msg_iovlen = 2 },
				  MSG_NOSIGNAL | (piece < left ? MSG_MORE : 0));

	if (n < 0)
		return false;
	o->written += (uint32_t)n;
	/* The socket may have more room, but timers and the other streams get their turn first. */
	if ((size_t)n == piece && piece < left)
		watch(s, EPOLL_CTL_MOD, o->fd, OUTGOING, o->peer);
	return (size_t)n == left;
}

static void transmit(struct gn_streams *s, struct outgoing_stream *o, gn_time now)
{
	o->last_turn = now;
	while ((o->current || take_message(s, o, now)) && write_piece(s, o))
		end_message(s, o);
}

int gn_streams_put(struct gn_streams *s, const struct gn_stream_message *m, gn_time now, struct gn_err *err)
{
	const int r = add_outgoing(s, m->to, err);
	struct outgoing_stream *o = s->peers[m->to].out;

	if (r)
		return r;
	/* Otherwise the stream is already waiting for its socket. */
	if (!o->is_due && !o->current && !o->queue.first) {
		o->is_due = true;
		o->next_due = NULL;
		*s->due_end = o;
		s->due_end = &o->next_due;
	}
	gn_stream_queue_put(&o->queue, m, gn_large_payload_of(s->topology, m->event), now);
	return 0;
}

struct gn_stream_backlog gn_streams_backlog(const struct gn_streams *s, uint32_t to)
{
	return s->peers[to].out ? s->peers[to].out->queue.backlog : (struct gn_stream_backlog){ 0, 0 };
}

uint32_t gn_streams_cancel(struct gn_streams *s, uint32_t to, uint32_t event)
{
	struct outgoing_stream *o = s->peers[to].out;

	return o ? gn_stream_queue_cancel(&o->queue, event, s->counters->messages) : 0;
}

void gn_streams_flush(struct gn_streams *s, gn_time now)
{
	for (struct outgoing_stream *o = gn_steal_ptr(&s->due); o; o = o->next_due) {
		o->is_due = false;
		if (o->is_open)
			transmit(s, o, now);
		else if (!o->is_return)
			open_outgoing(s, o);
	}
	s->due_end = &s->due;
}

/* ---- receiving ---- */

/* Read once from the stream of @peer, and close it if it has ended. Return: whether there were bytes. */
static bool read_piece(struct gn_streams *s, const struct gn_stream_callbacks *cb, uint32_t peer,
		       gn_time start)
{
	struct incoming_stream *in = s->peers[peer].in;
	const uint32_t payload = gn_stream_payload_left(&in->parser);
	uint8_t bytes[4096];
	/* With MSG_TRUNC, the kernel discards the bytes without copying them. */
	const ssize_t n =
		payload ? recv(in->fd, NULL, payload, MSG_TRUNC) : recv(in->fd, bytes, sizeof(bytes), 0);
	int r = 0;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	in->last_read = gn_now();
	const struct gn_stream_rules rules = { s->topology, s->max_events, in->last_read - start };

	for (size_t at = 0, used; r >= 0 && (ssize_t)at < n; at += used) {
		r = gn_stream_parse(&in->parser, &rules, bytes + at, (size_t)n - at, &used);
		if (r > 0)
			cb->received(cb->context, peer, &in->parser.frame);
	}
	if (n <= 0 || r < 0) {
		gn_counter_add(&s->counters->malformed, r < 0);
		close_incoming(s, peer);
		return false;
	}
	const uint32_t left = gn_stream_payload_left(&in->parser);
	const uint32_t low_water = left ? GN_MIN(left, (uint32_t)READ_BATCH) : 1;

	if (low_water != in->low_water && set_option(in->fd, SOL_SOCKET, SO_RCVLOWAT, low_water) == 0)
		in->low_water = low_water;
	return true;
}

/* Deliver what is left of a stream from @peer that is about to be closed. */
static void read_rest(struct gn_streams *s, const struct gn_stream_callbacks *cb, uint32_t peer,
		      gn_time start)
{
	for (unsigned i = 0; i < LAST_READS && s->peers[peer].in && read_piece(s, cb, peer, start); i++)
		;
}

static void fail_outgoing(struct gn_streams *s, const struct gn_stream_callbacks *cb,
			  struct outgoing_stream *o, gn_time start)
{
	if (o->is_shared)
		read_rest(s, cb, o->peer, start);
	reset_outgoing(s, o);
	cb->disconnected(cb->context, o->peer);
}

/* A member has one stream to this one, so a new connection replaces one whose end was never seen. */
static void accept_incoming(struct gn_streams *s, const struct gn_stream_callbacks *cb, gn_time start)
{
	uint32_t peer;
	GN_CLEANUP(gn_close_p) int fd = gn_tcp_socket_accept(s->listener, s->addresses, s->member, &peer);

	if (fd < 0) {
		gn_counter_add(&s->counters->malformed, fd == -EACCES);
		gn_counter_add(&s->counters->send_errors, fd == -ENOBUFS);
		return;
	}
	struct outgoing_stream *o = s->peers[peer].out;

	if (o && o->is_return) {
		if (o->is_open)
			fail_outgoing(s, cb, o, start);
		o->fd = gn_steal_fd(&fd);
		open_outgoing(s, o);
		return;
	}
	read_rest(s, cb, peer, start);
	close_incoming(s, peer);
	if (open_incoming(s, peer, gn_steal_fd(&fd)) < 0)
		gn_counter_add(&s->counters->send_errors, 1);
}

/* ---- all streams ---- */

/*
 * Report since when the socket @fd, which this process last served at @served, has been ready. Only the
 * arrival of data makes a socket readable, and only a transmission or an ACK makes it writable. Receive
 * timestamps are of no use, because a segment can arrive long before the retransmission that precedes it.
 */
static void report_wait(const struct gn_stream_callbacks *cb, int fd, enum socket_role role, gn_time served)
{
	const gn_time now = gn_now();
	struct tcp_info info;
	socklen_t size = sizeof(info);

	if (now <= served + NOTABLE_WAIT || getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) < 0 ||
	    info.tcpi_state != TCP_ESTABLISHED)
		return;
	const uint32_t idle_ms = role == INCOMING ? info.tcpi_last_data_recv
						  : GN_MIN(info.tcpi_last_data_sent, info.tcpi_last_ack_recv);

	cb->waited(cb->context, now - GN_MIN(idle_ms * GN_MSEC, now - served));
}

void gn_streams_dispatch(struct gn_streams *s, const struct gn_stream_callbacks *cb, gn_time start)
{
	struct epoll_event events[EVENT_BATCH];
	const int n = epoll_wait(s->epoll, events, EVENT_BATCH, 0);

	for (const struct epoll_event *e = events; e - events < n; e++) {
		const enum socket_role role = (enum socket_role)(e->data.u64 >> 32);
		const uint32_t peer = (uint32_t)e->data.u64;
		struct outgoing_stream *o = s->peers[peer].out;
		const struct incoming_stream *in = s->peers[peer].in;

		if (role == LISTENER) {
			accept_incoming(s, cb, start);
		} else if (role == OUTGOING && e->events == EPOLLOUT) {
			if (o->current || o->queue.first)
				report_wait(cb, o->fd, role, o->last_turn);
			transmit(s, o, gn_now());
		} else if (role == OUTGOING) {
			/* An earlier event of this batch may have replaced a return stream's connection. */
			if (!o->is_return || poll(&(struct pollfd){ .fd = o->fd, .events = POLLRDHUP }, 1, 0))
				fail_outgoing(s, cb, o, start);
		} else if (in) {
			report_wait(cb, in->fd, role, in->last_read);
			read_piece(s, cb, peer, start);
		}
	}
}

int gn_streams_fd(const struct gn_streams *s)
{
	return s->epoll;
}

int gn_streams_listen(struct gn_streams *s, struct gn_err *err)
{
	const int r = gn_tcp_socket_listen(s->listener, s->topology, s->member, err);

	if (!r && watch(s, EPOLL_CTL_ADD, s->listener, LISTENER, 0) < 0)
		return gn_fail(err, -errno, "cannot watch the TCP socket for streams: %m");
	return r;
}

static bool may_contact(const struct gn_cluster *c, uint32_t from, uint32_t to)
{
	if (!c->first_peer)
		return true;
	for (uint32_t i = c->first_peer[from]; i < c->first_peer[from + 1]; i++) {
		if (c->peers[i] == to)
			return true;
	}
	return false;
}

/* Create the listener, and a socket for each neighbor in the overlay. In a directed overlay, this member also
 * answers the members that contact it. */
static int open_sockets(struct gn_streams *s, const struct gn_cluster *c, struct gn_err *err)
{
	s->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (s->epoll < 0)
		return gn_fail(err, -errno, "cannot create an epoll instance for streams: %m");
	s->listener = open_socket(s, err);
	int r = GN_MIN(s->listener, 0);

	for (uint32_t peer = 0; !r && peer < c->members; peer++) {
		if (peer != s->member && (may_contact(c, s->member, peer) || may_contact(c, peer, s->member)))
			r = add_outgoing(s, peer, err);
	}
	return r;
}

int gn_streams_new(const struct gn_addresses *addresses, uint32_t member, struct gn_counters *counters,
		   struct gn_streams **ret, struct gn_err *err)
{
	const struct gn_cluster c = gn_live_cluster_of(addresses->topology);
	struct gn_streams *s = gn_alloc(1, sizeof(*s) + c.members * sizeof(s->peers[0]));

	*s = (struct gn_streams){ .addresses = addresses,
				  .topology = addresses->topology,
				  .counters = counters,
				  .member = member,
				  .max_events = c.max_events,
				  .listener = -1,
				  .due_end = &s->due };
	const int r = open_sockets(s, &c, err);

	if (r)
		gn_streams_close(s, false);
	else
		*ret = s;
	return r;
}

void gn_streams_close(struct gn_streams *s, bool gracefully)
{
	gn_close_p(&s->listener);
	for (uint32_t peer = 0; peer < s->topology->gossip.n_members; peer++) {
		struct outgoing_stream *o = s->peers[peer].out;

		close_incoming(s, peer);
		if (!o)
			continue;
		if (gracefully)
			reset_on_close(o->fd, false);
		gn_close_p(&o->fd);
		gn_stream_queue_clear(&o->queue);
		free(o->current);
		free(o);
	}
	gn_close_p(&s->epoll);
	free(s);
}
