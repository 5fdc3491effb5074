/* SPDX-License-Identifier: MIT */
/* The workload "reader": sends periodic requests to an echo server over one TCP connection and records the
 * latency. */
#include <sys/socket.h>

#include "util/loop.h"
#include "workload/common/app.h"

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
