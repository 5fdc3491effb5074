/* SPDX-License-Identifier: MIT */
/* The packets of `dd bs=SIZE count=1 | nc -N`, for machines without nc. */
#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>

#include "app/app.h"
#include "app/endpoint.h"
#include "util/loop.h"

enum { BLOCK = 16384 }; /* what OpenBSD's nc writes at once, and so its largest datagram */

static int unacknowledged(int fd)
{
	int bytes = 0;

	ioctl(fd, SIOCOUTQ, &bytes);
	return bytes;
}

/* On a slow link it takes longer than @timeout: give up only when no byte has left in that time. */
static bool wait_while_moving(int fd, short events, gn_dur timeout)
{
	for (;;) {
		const int before = unacknowledged(fd);

		if (gn_wait_for(fd, events, gn_now() + timeout))
			return true;
		if (unacknowledged(fd) == before)
			return false;
	}
}

/* An answer is of no interest, but whoever cannot get rid of it stops reading. Return: as recv(2). */
static ssize_t drop_answer(int fd)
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
		else if (!wait_while_moving(fd, events, timeout))
			return -ETIMEDOUT;
		else if (drop_answer(fd) == 0)
			events = POLLOUT;
	}
	return 0;
}

/* A server that keeps its end open has got all the same what it has acknowledged. */
static int hang_up(int fd, gn_dur timeout)
{
	shutdown(fd, SHUT_WR);
	while (wait_while_moving(fd, POLLIN, timeout)) {
		const ssize_t n = drop_answer(fd);

		if (n <= 0)
			return n < 0 ? -errno : 0;
	}
	return unacknowledged(fd) ? -ETIMEDOUT : 0;
}

int gn_app_send(const struct gn_app_options *o, struct gn_err *err)
{
	const int type = strcmp(o->transport, "tcp") ? SOCK_DGRAM : SOCK_STREAM;
	GN_CLEANUP(gn_close_p) int fd = gn_endpoint_call(o->server, o->port, type, o->timeout, err);

	if (fd < 0)
		return fd;
	int r = send_bytes(fd, o->size, o->timeout);

	if (r == 0 && type == SOCK_STREAM)
		r = hang_up(fd, o->timeout);
	if (r < 0)
		return gn_fail(err, r, "%s port %u: %s", o->server, (unsigned)o->port, strerror(-r));
	gn_app_say("%llu bytes to %s port %u", (unsigned long long)o->size, o->server, (unsigned)o->port);
	return 0;
}
