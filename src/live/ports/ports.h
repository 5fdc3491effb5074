/* SPDX-License-Identifier: MIT */
/*
 * Publishes ports of nodes on the machine's loopback interface, with two processes. The forwarder has no
 * privileges and handles all traffic. Entering a node's network namespace needs privileges, so the forwarder
 * gets its sockets in the nodes from the connector, which reads nothing but the index of a published port.
 */
#ifndef GN_LIVE_PORTS_PORTS_H
#define GN_LIVE_PORTS_PORTS_H

#include "live/net/network.h"

struct gn_ports;

/* Open the listening sockets for the published ports of @t, which must have some; an agent opens
 * only those of its own nodes. Call this function before the run leaves the machine's network namespace. The
 * other functions accept NULL for a run without ports. */
int gn_ports_open(const struct gn_topology *t, struct gn_ports **ret, struct gn_err *err);

/* Return the mapping, with a line for each port or range of ports, or "". */
const char *gn_ports_text(const struct gn_ports *p);

/* Begin to forward to the nodes of @net, and log the mapping. */
int gn_ports_start(struct gn_ports *p, const struct gn_network *net, struct gn_err *err);

/* Log @line, up to its newline, as the line @i of the mapping. Only the first ones are shown by default. */
void gn_ports_log(unsigned i, const char *line);

/* Close all ports and their connections. */
void gn_ports_stop(struct gn_ports *p);
struct gn_ports *gn_ports_free(struct gn_ports *p);

#endif
