/* SPDX-License-Identifier: MIT */
/*
 * Creates the sockets of gossip members. A socket belongs to the network namespace in which it was created. A
 * shared gossip process has no privilege to enter its nodes, so it asks the socket server, a privileged
 * helper that holds their namespaces and reads no traffic.
 */
#pragma once

#include "topo/topology.h"

/* A shared process, as the server knows it. It gets sockets only for the members from @first to @last. */
struct gn_socket_client {
	int socket; /* SOCK_SEQPACKET */
	uint32_t first, last;
};

/*
 * Serve the @n @clients until all have closed their sockets. The main process sends each member's index with
 * the descriptor of its namespace on @parent, before any client asks for that member.
 */
_Noreturn void gn_socket_server_run(const struct gn_topology *t, int parent,
				    const struct gn_socket_client *clients, uint32_t n);

/* Make gn_member_socket() ask the server at the other end of @socket. */
void gn_socket_server_use(int socket);

/* Create a non-blocking IPv4 socket of @type for @member. Without a server, the caller must be in the
 * member's network namespace. Return: the socket, or a negative number with errno set. */
int gn_member_socket(uint32_t member, int type);
