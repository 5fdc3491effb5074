/* SPDX-License-Identifier: MIT */
/*
 * Which messages of a protocol belong on TCP. hashicorp/memberlist uses TCP for push-pull and for the
 * fallback ping, so a firewall treats these messages differently from its datagrams. The protocol sends all
 * messages through gn_output.send(), and the host selects the transport. Plugins use UDP only.
 *
 * A TCP message that answers another one belongs to the same connection. Any other opens a connection.
 */
#pragma once

#include "gossipnet/protocol.h"

bool gn_uses_tcp(const struct gn_protocol *p);

/* Return true if the message @data, of a protocol that uses TCP, belongs on a TCP connection. */
bool gn_is_tcp_message(const uint8_t *data, size_t size);

/* How the host carries TCP messages, which determines the model of the fallback ping. */
enum gn_tcp_mode {
	/* The host treats both transports alike. The segments of a fallback ping are ordinary datagrams: they
	 * carry gossip, and the ack ends the probe. Seeded results of released versions depend on this. */
	GN_TCP_AS_UDP,
	GN_TCP_FILTERED, /* simulated firewalls distinguish the transports */
	GN_TCP_REAL,	 /* real connections; the protocol models no handshakes or retransmissions */
};

/* Set the mode of a protocol that uses TCP; the default is GN_TCP_AS_UDP. @shared is the memory that
 * gn_protocol.prepare() has filled. */
void gn_set_tcp_mode(const struct gn_cluster *c, void *shared, enum gn_tcp_mode mode);
