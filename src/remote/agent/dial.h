/* SPDX-License-Identifier: MIT */
/* Connects to one agent without blocking, trying each of its addresses until the agent listens. */
#ifndef GN_REMOTE_AGENT_DIAL_H
#define GN_REMOTE_AGENT_DIAL_H

#include <netdb.h>

#include "remote/agent/engine.h"
#include "remote/agent/liveness.h"
#include "remote/agent/probes.h"

/* Initialize with { .tcp.fd = -1 }. */
struct gn_dial {
	struct gn_handshake tcp;
	union gn_inet_address address; /* of the current attempt */
	struct addrinfo *addresses, *untried;
	bool is_connected; /* TCP is established */
	gn_time attempted, checked;
	struct gn_stopwatch total, silence;
	struct gn_err why; /* of the last failed attempt */
};

/* Return: 1 once @d->tcp is authenticated; 0 if the caller must call again; or -Exxx. */
int gn_dial_step(struct gn_dial *d, struct gn_engine *engine, uint32_t machine, struct gn_err *err);
void gn_dial_done(struct gn_dial *d);

#endif
