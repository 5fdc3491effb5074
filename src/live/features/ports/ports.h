/* SPDX-License-Identifier: MIT */
/*
 * Publishes ports of nodes on the machine's loopback interface, with two processes. The forwarder has no
 * privileges and handles all traffic. Entering a node's network namespace needs privileges, so the forwarder
 * gets its sockets in the nodes from the connector, which reads nothing but the index of a published port.
 */
#ifndef GN_LIVE_FEATURES_PORTS_PORTS_H
#define GN_LIVE_FEATURES_PORTS_PORTS_H

#include "live/net/network.h"
#include "util/loop.h"

/* Relays TCP connections and UDP datagrams between listening sockets and their targets, in an event loop. */

struct gn_port_listener {
	struct gn_descriptor socket; /* must be first; the caller sets only .fd, bound and non-blocking */
	uint32_t target;
	bool udp;
};

struct gn_port_forwarder {
	/* Return a new non-blocking socket that is connected or connecting to @target, or a negative number.
	 */
	int (*connect)(void *context, uint32_t target);
	void (*on_transfer)(void *context, uint32_t target); /* a connection or data is passed on; or NULL */
	void *context;
	unsigned max_connections; /* further TCP connections are reset */
	unsigned max_sessions;	  /* a further UDP client replaces the one that has been idle longest */
	gn_dur session_timeout;	  /* a UDP client that is idle for this time is forgotten */

	/* The remaining fields are private, and zero at first. */
	struct gn_event_loop loop;
	struct gn_timer expiry;
	struct gn_udp_session **sessions;
	unsigned n_connections, n_sessions;
	bool has_warned;
	char buffer[1 << 16];
};

/* Serve the @n @listeners for the rest of the life of the process. Return: -Exxx if that is impossible. */
int gn_port_forwarder_run(struct gn_port_forwarder *f, struct gn_port_listener *listeners, size_t n,
			  struct gn_err *err);

struct gn_ports;

/* Open the listening sockets for the published ports of @t, which must have some; an agent opens
 * only those of its own nodes. Call this function before the run leaves the machine's network namespace. The
 * other functions accept NULL for a run without ports. With @any_free, the host ports of the plan are
 * ignored. */
int gn_ports_open(const struct gn_topology *t, bool any_free, struct gn_ports **ret, struct gn_err *err);

/* Return the ports with the numbers that were chosen, or NULL. */
const struct gn_published_ports *gn_ports_bound(const struct gn_ports *p);

/* Return the mapping, with a line for each port or range of ports, or "". */
const char *gn_ports_text(const struct gn_ports *p);

/* Return, by node, the number of transfers through its published ports that have crossed no link; or NULL. */
const _Atomic uint64_t *gn_ports_bypasses(const struct gn_ports *p);

/* Begin to forward to the nodes of @net, and log the mapping. */
int gn_ports_start(struct gn_ports *p, const struct gn_network *net, struct gn_err *err);

/* Log @line, up to its newline, as the line @i of the mapping. Only the first ones are shown by default. */
void gn_ports_log(unsigned i, const char *line);

/* Close all ports and their connections. */
void gn_ports_stop(struct gn_ports *p);
struct gn_ports *gn_ports_free(struct gn_ports *p);

#endif
