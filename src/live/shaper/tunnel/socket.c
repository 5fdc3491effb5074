/* SPDX-License-Identifier: MIT */
#include "live/shaper/tunnel/socket.h"

#include <netinet/udp.h>
#include <string.h>
#include <sys/socket.h>

enum { BUFFER_BYTES = 16 << 20, SEND_WAIT_MS = 2 };

union tunnel_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

struct tunnel_control {
	_Alignas(struct cmsghdr) char bytes[CMSG_SPACE(sizeof(struct timespec)) + CMSG_SPACE(sizeof(int))];
};

static int set_option(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof(value));
}

/* Every option is optional. The datagrams forbid fragmentation and ignore ICMP, which anyone can forge, so
 * that only the probes decide their size. */
static void set_options(int fd)
{
	if (set_option(fd, SOL_SOCKET, SO_RCVBUFFORCE, BUFFER_BYTES))
		set_option(fd, SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES);
	if (set_option(fd, SOL_SOCKET, SO_SNDBUFFORCE, BUFFER_BYTES))
		set_option(fd, SOL_SOCKET, SO_SNDBUF, BUFFER_BYTES);
	set_option(fd, SOL_SOCKET, SO_TIMESTAMPNS, 1);
	set_option(fd, SOL_UDP, UDP_GRO, 1);
	set_option(fd, SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
	set_option(fd, SOL_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
	set_option(fd, SOL_IPV6, IPV6_DONTFRAG, 1);
	set_option(fd, SOL_IPV6, IPV6_V6ONLY, 0);
}

int gn_tunnels_open(struct gn_tunnels *t, uint16_t port, struct gn_err *err)
{
	union tunnel_address a = { .v6 = { .sin6_family = AF_INET6, .sin6_port = htons(port) } };
	socklen_t size = sizeof(a);

	t->socket = socket(AF_INET6, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (t->socket < 0) {
		a.v4 = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(port) };
		t->socket = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	}
	if (t->socket < 0)
		return gn_fail(err, -errno, "cannot create a UDP socket: %m");
	set_options(t->socket);
	if (bind(t->socket, &a.any, size) || getsockname(t->socket, &a.any, &size))
		return gn_fail(err, -errno, "cannot listen on UDP port %u: %m", port);
	t->port = ntohs(a.any.sa_family == AF_INET ? a.v4.sin_port : a.v6.sin6_port);
	return gn_aead_init(err);
}

void gn_tunnels_close(struct gn_tunnels *t)
{
	gn_close_p(&t->socket);
	t->socket = -1;
}

bool gn_tunnel_socket_offloads(const struct gn_tunnels *t)
{
	return !set_option(t->socket, SOL_UDP, UDP_SEGMENT, 0);
}

size_t gn_tunnel_socket_buffer(const struct gn_tunnels *t)
{
	int bytes = 0;

	getsockopt(t->socket, SOL_SOCKET, SO_RCVBUF, &bytes, &(socklen_t){ sizeof(bytes) });
	return (size_t)bytes;
}

/* ---- sending ---- */

/* Sockets of both families accept an IPv4 address in its own form. */
static union tunnel_address address_of(const struct gn_tunnels *t, uint32_t machine)
{
	const struct sockaddr_in6 *a = &t->peers[machine].address;

	if (!IN6_IS_ADDR_V4MAPPED(&a->sin6_addr))
		return (union tunnel_address){ .v6 = *a };
	return (union tunnel_address){
		.v4 = { AF_INET, a->sin6_port, { a->sin6_addr.s6_addr32[3] }, { 0 } }
	};
}

static void request_offload(struct msghdr *m, struct tunnel_control *control, uint16_t each)
{
	*control = (struct tunnel_control){ { 0 } };
	m->msg_control = control;
	m->msg_controllen = CMSG_SPACE(sizeof(each));
	struct cmsghdr *c = CMSG_FIRSTHDR(m);

	c->cmsg_level = SOL_UDP;
	c->cmsg_type = UDP_SEGMENT;
	c->cmsg_len = CMSG_LEN(sizeof(each));
	memcpy(CMSG_DATA(c), &each, sizeof(each));
}

/* Return: how many trains were sent before the first failure, or -Exxx if the first one failed. */
static int send_batch(const struct gn_tunnels *t, const struct gn_datagram_train *trains, uint32_t n)
{
	struct mmsghdr messages[GN_TUNNEL_BATCH];
	union tunnel_address to[GN_TUNNEL_BATCH];
	struct iovec parts[GN_TUNNEL_BATCH];
	struct tunnel_control controls[GN_TUNNEL_BATCH];

	for (uint32_t i = 0; i < n; i++) {
		to[i] = address_of(t, trains[i].to);
		parts[i] = (struct iovec){ trains[i].data, trains[i].size };
		messages[i].msg_hdr = (struct msghdr){ .msg_name = &to[i],
						       .msg_namelen = sizeof(to[i]),
						       .msg_iov = &parts[i],
						       .msg_iovlen = 1 };
		if (trains[i].size > trains[i].each)
			request_offload(&messages[i].msg_hdr, &controls[i], (uint16_t)trains[i].each);
	}
	int sent = sendmmsg(t->socket, messages, n, 0);

	/* A short wait lets a burst pass a small buffer. A long one would delay the frames of all links. */
	if (sent < 0 && errno == EAGAIN &&
	    poll(&(struct pollfd){ t->socket, POLLOUT, 0 }, 1, SEND_WAIT_MS) >= 0)
		sent = sendmmsg(t->socket, messages, n, 0);
	return sent < 0 ? -errno : sent;
}

static int send_without_offload(const struct gn_tunnels *t, const struct gn_datagram_train *train)
{
	struct gn_datagram_train singles[GN_TUNNEL_BATCH];
	int r = 0;

	for (size_t at = 0; !r && at < train->size;) {
		uint32_t n = 0;

		for (; n < GN_TUNNEL_BATCH && at < train->size; at += train->each)
			singles[n++] = (struct gn_datagram_train){ train->to, train->each, train->data + at,
								   GN_MIN(train->size - at, train->each) };
		r = gn_tunnel_socket_send(t, singles, n, &(bool){ false });
	}
	return r;
}

int gn_tunnel_socket_send(const struct gn_tunnels *t, const struct gn_datagram_train *trains, uint32_t n,
			  bool *offloads)
{
	int r = 0;

	for (uint32_t i = 0; i < n;) {
		uint32_t end = i;

		while (end < n && (*offloads || trains[end].size <= trains[end].each))
			end++;
		const int sent = end > i ? send_batch(t, trains + i, end - i) : -EIO;

		if (sent == -EAGAIN)
			return sent;
		/* The kernel refuses the offload on some routes, such as those through IPsec. */
		if ((sent == -EIO || sent == -EINVAL) && trains[i].size > trains[i].each) {
			*offloads = false;
			r = send_without_offload(t, &trains[i]);
		} else if (sent < 0) {
			r = sent;
		}
		i += (uint32_t)GN_MAX(sent, 1);
	}
	return r;
}

/* ---- receiving ---- */

/* Handle a datagram, or a train that the kernel has kept together. @real is CLOCK_REALTIME at @now. */
static void handle_message(struct gn_tunnel_reader *r, struct mmsghdr *m, gn_time now, struct timespec real)
{
	struct timespec stamp = real;
	uint8_t *data = m->msg_hdr.msg_iov->iov_base;
	int each = 0;

	for (struct cmsghdr *c = CMSG_FIRSTHDR(&m->msg_hdr); c; c = CMSG_NXTHDR(&m->msg_hdr, c))
		if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_TIMESTAMPNS)
			memcpy(&stamp, CMSG_DATA(c), sizeof(stamp));
		else if (c->cmsg_level == SOL_UDP && c->cmsg_type == UDP_GRO)
			memcpy(&each, CMSG_DATA(c), sizeof(each));
	const gn_dur waited =
		(gn_dur)(real.tv_sec - stamp.tv_sec) * GN_SEC + (gn_dur)(real.tv_nsec - stamp.tv_nsec);
	const size_t step = each > 0 ? (size_t)each : m->msg_len;
	size_t at = 0;

	do /* If the system clock was set back, the wait seems longer than the uptime. */
		r->handle(r->context, data + at, GN_MIN(step, m->msg_len - at),
			  waited < now ? now - waited : now);
	while ((at += step) < m->msg_len);
}

bool gn_tunnel_socket_read(const struct gn_tunnels *t, struct gn_tunnel_reader *r)
{
	struct mmsghdr messages[GN_TUNNEL_BATCH];
	struct iovec parts[GN_TUNNEL_BATCH];
	struct tunnel_control controls[GN_TUNNEL_BATCH];
	struct timespec real;

	for (uint32_t i = 0; i < GN_TUNNEL_BATCH; i++) {
		parts[i] = (struct iovec){ r->buffers[i], sizeof(r->buffers[i]) };
		messages[i].msg_hdr = (struct msghdr){ .msg_iov = &parts[i],
						       .msg_iovlen = 1,
						       .msg_control = &controls[i],
						       .msg_controllen = sizeof(controls[i]) };
	}
	const int n = recvmmsg(t->socket, messages, GN_TUNNEL_BATCH, 0, NULL);

	if (n <= 0)
		return false;
	const gn_time now = gn_now();

	clock_gettime(CLOCK_REALTIME, &real);
	for (int i = 0; i < n; i++)
		handle_message(r, &messages[i], now, real);
	return n == GN_TUNNEL_BATCH;
}
