/* SPDX-License-Identifier: MIT */
/* The workload "stream": sends UDP datagrams at a constant rate, singly or in bursts. */
#include <string.h>
#include <sys/socket.h>

#include "workload/common/app.h"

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
