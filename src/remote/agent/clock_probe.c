/* SPDX-License-Identifier: MIT */
#include "remote/agent/clock_probe.h"

#include <string.h>

#define CLOCK_STEP_MIN (10 * GN_USEC)

enum {
	FIXED = offsetof(struct gn_clock_probe, cause),
	DROPS_MAX = 64, /* per call, so that a flood cannot keep the caller from its other duties */
};

struct probe_datagram {
	uint64_t sequence;
	uint8_t sealed[sizeof(struct gn_clock_probe) + GN_AEAD_TAG_BYTES];
};

int gn_probe_socket_open(struct gn_probe_socket *s, const union gn_inet_address *address, bool is_monitor,
			 struct gn_err *err)
{
	s->realtime_offset = gn_realtime_offset();
	s->fd = socket(address->any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	setsockopt(s->fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 }, sizeof(int));
	setsockopt(s->fd, SOL_SOCKET, SO_TIMESTAMPNS, &(int){ 1 }, sizeof(int));
	if (s->fd < 0 || (is_monitor ? bind(s->fd, &address->any, sizeof(*address))
				     : connect(s->fd, &address->any, sizeof(*address))))
		return gn_fail(err, -errno, "cannot open a UDP socket for port %u: %m",
			       ntohs(address->v4.sin_port));
	return 0;
}

void gn_clock_probe_send(struct gn_probe_socket *s, const struct gn_clock_probe *probe)
{
	const size_t n = FIXED + strnlen(probe->cause, sizeof(probe->cause) - 1);
	const bool has_peer = s->peer.any.sa_family;
	struct probe_datagram d = { .sequence = ++s->sent };

	memcpy(d.sealed, probe, n);
	gn_aead_seal(&s->keys.send, d.sequence, d.sealed, n);
	sendto(s->fd, &d, sizeof(d.sequence) + n + GN_AEAD_TAG_BYTES, 0, has_peer ? &s->peer.any : NULL,
	       has_peer ? sizeof(s->peer) : 0);
}

/* The kernel's timestamp does not include the wait for a CPU. It is on the real-time clock, which no time
 * namespace shifts, and is useless if that clock has been set since the datagram arrived. */
static gn_time arrival_of(const struct gn_probe_socket *s, struct msghdr *m)
{
	const gn_dur offset = gn_realtime_offset();
	const struct cmsghdr *c = CMSG_FIRSTHDR(m);
	struct timespec stamp;

	if (!c || c->cmsg_type != SCM_TIMESTAMPNS ||
	    offset - s->realtime_offset + CLOCK_STEP_MIN > 2 * CLOCK_STEP_MIN)
		return gn_now();
	memcpy(&stamp, CMSG_DATA(c), sizeof(stamp));
	return (gn_time)stamp.tv_sec * GN_SEC + (gn_time)stamp.tv_nsec - offset;
}

gn_time gn_clock_probe_receive(struct gn_probe_socket *s, struct gn_clock_probe *ret)
{
	for (int i = 0; i < DROPS_MAX; i++) {
		_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct timespec))];
		union gn_inet_address from = { .v6 = { 0 } };
		struct probe_datagram d;
		struct msghdr m = { .msg_name = &from,
				    .msg_namelen = sizeof(from),
				    .msg_iov = &(struct iovec){ &d, sizeof(d) },
				    .msg_iovlen = 1,
				    .msg_control = control,
				    .msg_controllen = sizeof(control) };
		const ssize_t got = recvmsg(s->fd, &m, 0);
		const ssize_t n = got - (ssize_t)sizeof(d.sequence) - GN_AEAD_TAG_BYTES;

		if (got < 0 && errno == EAGAIN) {
			s->realtime_offset = gn_realtime_offset();
			break;
		}
		if (n < FIXED || (size_t)n >= FIXED + sizeof(ret->cause) || d.sequence <= s->received ||
		    !gn_aead_open(&s->keys.receive, d.sequence, d.sealed, (size_t)n + GN_AEAD_TAG_BYTES))
			continue;
		s->received = d.sequence;
		s->peer = from;
		memcpy(memset(ret, 0, sizeof(*ret)), d.sealed, (size_t)n);
		return arrival_of(s, &m);
	}
	return 0;
}
