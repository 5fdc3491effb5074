/* SPDX-License-Identifier: MIT */
/* Opens the UDP sockets of node processes, sizes their buffers and counts their drops. */
#pragma once

#include <netinet/in.h>

/* Enlarge the socket's buffers to hold a burst of a few thousand datagrams while the process waits for a
 * CPU. Exceed the system limit if privileged, otherwise use that limit. */
void gn_socket_enlarge(int fd);

/* Open an enlarged, non-blocking UDP socket at @ip and @port. Return: the socket, or -errno. */
int gn_socket_bind(uint32_t ip, uint16_t port);

uint32_t gn_socket_drops(int fd);

/* Open an enlarged, non-blocking UDP socket. Return: the socket, or -errno. */
int gn_socket_open(void);

static inline struct sockaddr_in gn_socket_address(uint32_t ip, uint16_t port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET,
				     .sin_port = htons(port),
				     .sin_addr.s_addr = htonl(ip) };
}
