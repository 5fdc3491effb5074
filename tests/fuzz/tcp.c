/* SPDX-License-Identifier: MIT */
/*
 * Fuzz the TCP framing of a gossip process: it must pass on exactly the messages of the stream, however the
 * stream is cut. The first byte of the input selects the size of the first piece, and the rest is the
 * stream. A message that starts with an odd byte is echoed.
 */
#include <poll.h>

#include "live/node/addresses.c"
#include "live/node/gossip/tcp.c"
#include "live/node/gossip/tcp_socket.c"

enum { PEER = 1, STREAM_MAX = 1 << 15 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* No connection is opened from this end. */
int gn_member_socket(uint32_t member GN_UNUSED, int type GN_UNUSED)
{
	abort();
}

struct reader {
	struct gn_tcp *tcp;
	struct gn_tcp_callbacks callbacks;
	const uint8_t *next, *end; /* the part of the stream that has not been passed on */
	size_t unsent;		   /* bytes of echoes */
};

static void require(bool holds)
{
	if (!holds)
		abort();
}

/* Skip the ends of turns. Return: the length of the next message, or 0 if the stream has no further one. */
static size_t next_length(struct reader *r)
{
	while (r->end - r->next >= LENGTH && !get16(r->next))
		r->next += LENGTH;
	return r->end - r->next >= LENGTH ? get16(r->next) : 0;
}

static void on_received(void *context, uint32_t from, const uint8_t *data, size_t size)
{
	struct reader *r = context;

	require(from == PEER && size && size <= GN_DATAGRAM_MAX && size == next_length(r));
	require(LENGTH + size <= (size_t)(r->end - r->next) && !memcmp(data, r->next + LENGTH, size));
	r->next += LENGTH + size;
	if (data[0] & 1) {
		r->unsent += size;
		gn_tcp_send(r->tcp, &r->callbacks, from, data, size, 0);
	}
}

static void on_sent(void *context, size_t size)
{
	struct reader *r = context;

	require(size <= r->unsent);
	r->unsent -= size;
}

static void on_malformed(void *context)
{
	require(next_length(context) > GN_DATAGRAM_MAX);
}

static void on_failed(void *context GN_UNUSED)
{
	abort();
}

/* Read and write until the connection has to wait or is closed. */
static void serve(struct reader *r)
{
	for (;;) {
		gn_tcp_update(r->tcp, 0);
		if (poll(&(struct pollfd){ .fd = gn_tcp_fd(r->tcp), .events = POLLIN }, 1, 0) == 0)
			return;
		gn_tcp_dispatch(r->tcp, &r->callbacks, 0);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (!size || size > STREAM_MAX)
		return 0;
	struct reader r = { .tcp = calloc(1, sizeof(*r.tcp)), .next = data + 1, .end = data + size };
	int ends[2];

	r.callbacks = (struct gn_tcp_callbacks){ &r, on_sent, on_received, on_malformed, on_failed };
	require(r.tcp && socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
	r.tcp->listener = -1;
	r.tcp->epoll = epoll_create1(EPOLL_CLOEXEC);
	require(add(r.tcp, &ends[0], PEER, true, 0));
	for (size_t at = 1, piece = 1u + data[0]; at < size && r.tcp->n; at += piece, piece *= 2) {
		require(send(ends[1], data + at, GN_MIN(piece, size - at), MSG_NOSIGNAL) > 0);
		serve(&r);
	}
	/* An open connection holds back no complete message. */
	const size_t length = next_length(&r);

	require(!r.tcp->n || !length || LENGTH + length > (size_t)(r.end - r.next));
	close(ends[1]);
	serve(&r);
	require(!r.tcp->n && !r.tcp->n_accepted);
	gn_tcp_free(r.tcp);
	return 0;
}
