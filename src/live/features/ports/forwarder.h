/* SPDX-License-Identifier: MIT */
/*
 * Relays TCP connections and UDP datagrams between listening sockets and their targets, in an event loop.
 * The forwarder stores no data. It peeks at the bytes of a TCP connection, and consumes only as many as the
 * other socket accepts, so that the kernel's flow control reaches from end to end.
 */
#pragma once

#include "util/loop.h"

struct gn_port_listener {
	struct gn_descriptor socket; /* must be first; the caller sets only .fd, bound and non-blocking */
	uint32_t target;
	bool udp;
};

struct gn_port_forwarder {
	/* Return a new non-blocking socket, connected or connecting to @target, or a negative number. */
	int (*connect)(void *context, uint32_t target);
	void (*on_transfer)(void *context, uint32_t target); /* a connection or data is passed on; or NULL */
	void *context;
	_Atomic uint64_t *refusals; /* counts the connections above the limit; or NULL */
	unsigned max_connections;   /* further TCP connections are reset */
	unsigned max_sessions;	    /* a further UDP client replaces the one that has been idle longest */
	gn_dur session_timeout;	    /* a UDP client that is idle for this time is forgotten */

	/* The remaining fields are private, and zero at first. */
	struct gn_event_loop loop;
	struct gn_timer expiry;
	struct gn_udp_session **sessions;
	unsigned n_connections, n_sessions;
	char buffer[1 << 16];
};

/* Serve the @n @listeners for the rest of the life of the process. Return: -Exxx if that is impossible. */
int gn_port_forwarder_run(struct gn_port_forwarder *f, struct gn_port_listener *listeners, size_t n,
			  struct gn_err *err);
