/* SPDX-License-Identifier: MIT */
/* The transport of a channel: buffers, frames and optionally encrypts its messages, with flow control on a
 * serial line and with attached file descriptors on a Unix socket. */
#include "live/channel/channel.h"

#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>

#include "util/loop.h"

enum {
	HEADER = 5,
	LENGTH = 4, /* the part of the header that is never encrypted */
	FRAME_MAX = HEADER + GN_MESSAGE_MAX + GN_AEAD_TAG_BYTES,
	/* Larger than one frame, so that a read rarely ends in the middle of a frame. */
	INPUT_SIZE = 4 * FRAME_MAX,
	/* The guest's terminal layer stops the line when fewer than 128 of its 4096 bytes are free. */
	SERIAL_WINDOW = 3072,
	SERIAL_ACK_THRESHOLD = 1024,
	INTERNAL = 2, /* parse() consumed an internal frame */
};

struct gn_channel {
	int fd;
	bool socket;
	bool closed; /* the peer has closed the channel; buffered input can still be read */
	int passed[GN_CHANNEL_FDS];

	enum gn_serial_end serial; /* 0 if this is not a serial line */
	bool held;		   /* GN_SERIAL_HOST: no message from the guest yet */
	size_t in_flight;	   /* GN_SERIAL_HOST: bytes written but not acknowledged */
	size_t unacked;		   /* GN_SERIAL_GUEST: bytes read but not acknowledged */

	size_t tag; /* bytes after each payload; 0 if the channel is not encrypted */
	struct gn_aead_key send_key, receive_key;
	uint64_t n_sent, n_received; /* encrypted frames */

	uint8_t *out; /* bytes [out_start, out_end) wait to be sent */
	size_t out_start, out_end, out_size, queue_max;

	uint8_t *in; /* bytes [in_start, in_end) are received but not consumed */
	size_t in_start, in_end;
};

static void close_passed(struct gn_channel *c)
{
	for (int i = 0; i < GN_CHANNEL_FDS; i++) {
		gn_close_p(&c->passed[i]);
		c->passed[i] = -1;
	}
}

int gn_channel_new(int fd, size_t queue_max, struct gn_channel **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int owned = fd;
	int flags = fcntl(fd, F_GETFL), kind;
	socklen_t size = sizeof(kind);

	if (flags < 0 || fcntl(fd, F_SETFL, flags | O_NONBLOCK) < 0)
		return gn_fail(err, -errno, "cannot make the control channel non-blocking: %m");
	struct gn_channel *c = gn_alloc(1, sizeof(*c));

	c->in = gn_resize(NULL, INPUT_SIZE, 1);
	c->fd = gn_steal_fd(&owned);
	c->socket = getsockopt(fd, SOL_SOCKET, SO_TYPE, &kind, &size) == 0;
	c->queue_max = queue_max;
	for (int i = 0; i < GN_CHANNEL_FDS; i++)
		c->passed[i] = -1;
	*ret = c;
	return 0;
}

struct gn_channel *gn_channel_free(struct gn_channel *c)
{
	if (!c)
		return NULL;
	close_passed(c);
	gn_close_p(&c->fd);
	free(c->in);
	free(c->out);
	free(c);
	return NULL;
}

void gn_channel_encrypt(struct gn_channel *c, const struct gn_aead_key *send,
			const struct gn_aead_key *receive)
{
	c->tag = GN_AEAD_TAG_BYTES;
	c->send_key = *send;
	c->receive_key = *receive;
}

void gn_channel_set_serial(struct gn_channel *c, enum gn_serial_end end)
{
	c->serial = end;
	c->held = end == GN_SERIAL_HOST;
}

bool gn_channel_guest_started(const struct gn_channel *c)
{
	return !c->held;
}

int gn_channel_fd(const struct gn_channel *c)
{
	return c->fd;
}

size_t gn_channel_queued(const struct gn_channel *c)
{
	return c->out_end - c->out_start;
}

/* Return how many queued bytes may be written now. */
static size_t sendable(const struct gn_channel *c)
{
	size_t queued = gn_channel_queued(c);

	if (c->held)
		return 0;
	return c->serial == GN_SERIAL_HOST ? GN_MIN(queued, SERIAL_WINDOW - c->in_flight) : queued;
}

short gn_channel_events(const struct gn_channel *c)
{
	return (short)(POLLIN | (sendable(c) ? POLLOUT : 0));
}

static int fail_closed(struct gn_err *err)
{
	return gn_fail(err, -EPIPE, "the peer has closed the control channel");
}

/* Make room for @len more bytes at the end of the queue. */
static int reserve(struct gn_channel *c, size_t len, struct gn_err *err)
{
	size_t queued = gn_channel_queued(c);

	if (queued + len > c->queue_max)
		return gn_fail(err, -ENOBUFS,
			       "the peer is not reading from the control channel; %zu bytes are queued",
			       queued);
	if (c->out_start && (queued == 0 || c->out_end + len > c->out_size)) {
		memmove(c->out, c->out + c->out_start, queued);
		c->out_start = 0;
		c->out_end = queued;
	}
	if (c->out_end + len <= c->out_size)
		return 0;
	c->out_size = GN_MAX(c->out_size * 2, c->out_end + len);
	c->out = gn_resize(c->out, c->out_size, 1);
	return 0;
}

static void put_header(uint8_t header[HEADER], enum gn_message_type type, size_t len)
{
	for (int i = 0; i < 4; i++)
		header[i] = (uint8_t)(len >> (8 * i));
	header[4] = (uint8_t)type;
}

int gn_channel_send(struct gn_channel *c, enum gn_message_type type, const void *data, size_t len,
		    struct gn_err *err)
{
	if (len > GN_MESSAGE_MAX)
		return gn_fail(err, -EMSGSIZE, "a control message of %zu bytes is too long", len);
	if (c->closed)
		return fail_closed(err);
	int r = reserve(c, HEADER + len + c->tag, err);

	if (r < 0)
		return r;
	put_header(c->out + c->out_end, type, len);
	if (len)
		memcpy(c->out + c->out_end + HEADER, data, len);
	if (c->tag)
		gn_aead_seal(&c->send_key, c->n_sent++, c->out + c->out_end + LENGTH, HEADER - LENGTH + len);
	c->out_end += HEADER + len + c->tag;
	return gn_channel_flush(c, err);
}

int gn_channel_send_pack(struct gn_channel *c, enum gn_message_type type, const struct gn_pack *p,
			 struct gn_err *err)
{
	if (p->overflow)
		return gn_fail(err, -EMSGSIZE, "the control message is longer than %d bytes", GN_MESSAGE_MAX);
	return gn_channel_send(c, type, p->data, p->len, err);
}

static ssize_t put(const struct gn_channel *c, const void *data, size_t len)
{
	return c->socket ? send(c->fd, data, len, MSG_NOSIGNAL) : write(c->fd, data, len);
}

int gn_channel_flush(struct gn_channel *c, struct gn_err *err)
{
	for (size_t len; (len = sendable(c)) > 0;) {
		const ssize_t n = TEMP_FAILURE_RETRY(put(c, c->out + c->out_start, len));

		if (n == 0 || (n < 0 && errno == EAGAIN))
			return 0;
		if (n < 0) {
			c->closed = true;
			return fail_closed(err);
		}
		c->out_start += (size_t)n;
		if (c->serial == GN_SERIAL_HOST)
			c->in_flight += (size_t)n;
	}
	return 0;
}

/* Wait for @events until @deadline. Return: 0, or -ETIMEDOUT. */
static int wait_for(const struct gn_channel *c, short events, gn_time deadline, struct gn_err *err)
{
	return gn_wait_for(c->fd, events, deadline)
		       ? 0
		       : gn_fail(err, -ETIMEDOUT, "timed out waiting for the peer of the control channel");
}

int gn_channel_drain(struct gn_channel *c, gn_dur timeout, struct gn_err *err)
{
	gn_time deadline = gn_now() + timeout;

	for (;;) {
		int r = gn_channel_flush(c, err);

		if (r < 0 || gn_channel_queued(c) == 0)
			return r;
		r = wait_for(c, POLLOUT, deadline, err);
		if (r < 0)
			return r;
	}
}

static void keep_passed(struct gn_channel *c, struct msghdr *m)
{
	for (struct cmsghdr *h = CMSG_FIRSTHDR(m); h; h = CMSG_NXTHDR(m, h)) {
		if (h->cmsg_level != SOL_SOCKET || h->cmsg_type != SCM_RIGHTS)
			continue;
		size_t n = (h->cmsg_len - CMSG_LEN(0)) / sizeof(int);

		close_passed(c);
		for (size_t i = 0; i < n && i < GN_CHANNEL_FDS; i++)
			memcpy(&c->passed[i], CMSG_DATA(h) + i * sizeof(int), sizeof(int));
	}
}

static ssize_t get(struct gn_channel *c, void *data, size_t len)
{
	union {
		char bytes[CMSG_SPACE(GN_CHANNEL_FDS * sizeof(int))];
		struct cmsghdr align;
	} control;
	struct iovec iov = { .iov_base = data, .iov_len = len };
	struct msghdr m = {
		.msg_iov = &iov, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control)
	};

	if (!c->socket)
		return read(c->fd, data, len);
	ssize_t n = recvmsg(c->fd, &m, MSG_CMSG_CLOEXEC);

	if (n >= 0)
		keep_passed(c, &m);
	return n;
}

/* At the guest's end, acknowledge the bytes read. If the queue is full, the next read retries. */
static void send_ack(struct gn_channel *c)
{
	if (c->serial == GN_SERIAL_GUEST && c->unacked >= SERIAL_ACK_THRESHOLD &&
	    gn_channel_send_u32s(c, GN_MESSAGE_ACK, GN_U32S((uint32_t)c->unacked), NULL) == 0)
		c->unacked = 0;
}

/* Read the available input. Return: 1 if data was read; 0 if none is available; -EPIPE. */
static int fill(struct gn_channel *c, struct gn_err *err)
{
	if (c->in_start) {
		memmove(c->in, c->in + c->in_start, c->in_end - c->in_start);
		c->in_end -= c->in_start;
		c->in_start = 0;
	}
	const ssize_t n = TEMP_FAILURE_RETRY(get(c, c->in + c->in_end, INPUT_SIZE - c->in_end));

	if (n < 0 && errno == EAGAIN)
		return 0;
	if (n <= 0) {
		c->closed = true;
		return fail_closed(err);
	}
	c->in_end += (size_t)n;
	c->unacked += (size_t)n;
	send_ack(c);
	return 1;
}

/* At the host's end, handle an acknowledgment from the guest. Return: INTERNAL or -EBADMSG. */
static int handle_ack(struct gn_channel *c, const void *data, size_t len, struct gn_err *err)
{
	struct gn_unpack u = { .at = data, .left = len };
	const size_t acked = gn_unpack_u32(&u);

	if (u.bad || c->serial != GN_SERIAL_HOST || acked > c->in_flight)
		return gn_fail(err, -EBADMSG,
			       "protocol error: the guest kernel acknowledged more bytes than were sent");
	c->in_flight -= acked;
	gn_channel_flush(c, NULL);
	return INTERNAL;
}

/* Parse the first frame of the input. Return: 1 for a message; INTERNAL for an acknowledgment; 0 if the
 * frame is incomplete; -EBADMSG. */
static int parse(struct gn_channel *c, struct gn_channel_message *ret, struct gn_err *err)
{
	uint8_t *h = c->in + c->in_start;
	size_t have = c->in_end - c->in_start;

	if (have < HEADER)
		return 0;
	uint32_t len = (uint32_t)h[0] | (uint32_t)h[1] << 8 | (uint32_t)h[2] << 16 | (uint32_t)h[3] << 24;

	if (c->tag && len <= GN_MESSAGE_MAX) {
		if (have - HEADER < len + c->tag)
			return 0;
		if (!gn_aead_open(&c->receive_key, c->n_received, h + LENGTH, HEADER - LENGTH + len + c->tag))
			return gn_fail(err, -EBADMSG, "a frame on the control channel is not authentic");
		c->n_received++;
	}
	if (len > GN_MESSAGE_MAX || h[4] < GN_MESSAGE_HELLO || h[4] >= GN_MESSAGE_END)
		return gn_fail(err, -EBADMSG, "invalid frame on the control channel (length %u, type %u)",
			       len, h[4]);
	if (have - HEADER < len)
		return 0;
	c->in_start += HEADER + len + c->tag;
	if (h[4] == GN_MESSAGE_ACK)
		return handle_ack(c, h + HEADER, len, err);
	*ret = (struct gn_channel_message){ .type = (enum gn_message_type)h[4],
					    .data = h + HEADER,
					    .len = len };
	return 1;
}

int gn_channel_next(struct gn_channel *c, struct gn_channel_message *ret, struct gn_err *err)
{
	/* The input buffer holds a whole frame, so this loop ends with a frame, no more input, or an
	 * error. */
	for (;;) {
		int r = parse(c, ret, err);

		if (r == INTERNAL)
			continue;
		if (r == 0) {
			r = fill(c, err);
			if (r > 0)
				continue;
		}
		if (r > 0 && c->held) {
			c->held = false;
			gn_channel_flush(c, NULL);
		}
		return r;
	}
}

int gn_channel_wait(struct gn_channel *c, gn_dur timeout, struct gn_channel_message *ret, struct gn_err *err)
{
	gn_time deadline = gn_now() + timeout;

	for (;;) {
		int r = gn_channel_next(c, ret, err);

		if (r)
			return r;
		gn_channel_flush(c, NULL);
		r = wait_for(c, gn_channel_events(c), deadline, err);
		if (r < 0)
			return r;
	}
}

int gn_channel_send_fds(struct gn_channel *c, enum gn_message_type type, const struct gn_pack *p,
			const int fds[GN_CHANNEL_FDS], struct gn_err *err)
{
	union {
		char bytes[CMSG_SPACE(GN_CHANNEL_FDS * sizeof(int))];
		struct cmsghdr align;
	} control = { { 0 } };
	uint8_t header[HEADER];
	struct iovec iov[2] = { { .iov_base = header, .iov_len = HEADER },
				{ .iov_base = (void *)(uintptr_t)p->data, .iov_len = p->len } };
	struct msghdr m = {
		.msg_iov = iov, .msg_iovlen = 2, .msg_control = &control, .msg_controllen = sizeof(control)
	};
	struct cmsghdr *h = CMSG_FIRSTHDR(&m);

	if (p->overflow)
		return gn_fail(err, -EMSGSIZE, "the control message is longer than %d bytes", GN_MESSAGE_MAX);
	put_header(header, type, p->len);
	h->cmsg_level = SOL_SOCKET;
	h->cmsg_type = SCM_RIGHTS;
	h->cmsg_len = CMSG_LEN(GN_CHANNEL_FDS * sizeof(int));
	memcpy(CMSG_DATA(h), fds, GN_CHANNEL_FDS * sizeof(int));
	if (gn_channel_queued(c))
		return gn_fail(err, -EAGAIN, "the peer is not reading from the control channel");
	ssize_t n = sendmsg(c->fd, &m, MSG_NOSIGNAL);

	if (n == (ssize_t)(HEADER + p->len))
		return 0;
	/* A partially sent frame corrupts the stream. */
	c->closed = c->closed || n > 0 || (n < 0 && errno != EAGAIN);
	return c->closed ? fail_closed(err)
			 : gn_fail(err, -EAGAIN, "the peer is not reading from the control channel");
}

void gn_channel_take_fds(struct gn_channel *c, int ret[GN_CHANNEL_FDS])
{
	for (int i = 0; i < GN_CHANNEL_FDS; i++)
		ret[i] = gn_steal_fd(&c->passed[i]);
}
