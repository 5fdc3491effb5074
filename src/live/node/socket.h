/* SPDX-License-Identifier: MIT */
/* Opens the UDP sockets of node processes, sizes their buffers and counts their drops. */
#pragma once

#include <netinet/in.h>

#include "util/time.h"

/* Open a non-blocking UDP socket whose buffers hold a burst of a few thousand datagrams while the process
 * waits for a CPU. They exceed the system limit only with privileges. Return: the socket, or -errno, which is
 * also left in errno. */
int gn_socket_open(void);

/* Like gn_socket_open(), but also bind the socket to @ip and @port. */
int gn_socket_bind(uint32_t ip, uint16_t port);

uint32_t gn_socket_drops(int fd);

/* Room for the kernel's receive timestamp, if that is the only control message of a datagram. */
struct gn_timestamp_control {
	_Alignas(struct cmsghdr) uint8_t space[CMSG_SPACE(sizeof(struct timespec))];
};

/* Return the timestamp of the received datagram @m (SO_TIMESTAMPNS, CLOCK_REALTIME), or 0 if it has none. */
gn_time gn_socket_timestamp(const struct msghdr *m);

static inline struct sockaddr_in gn_socket_address(uint32_t ip, uint16_t port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET,
				     .sin_port = htons(port),
				     .sin_addr.s_addr = htonl(ip) };
}
