/* SPDX-License-Identifier: MIT */
/* The workload "send": a client that behaves on the wire like `dd bs=SIZE count=1 | nc -N`, but needs no
 * nc. */
#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "util/loop.h"
#include "workload/common/app.h"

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
