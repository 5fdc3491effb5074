/* SPDX-License-Identifier: MIT */
#include "live/node/socket.h"

#include <linux/sock_diag.h>
#include <string.h>

#include "util/util.h"

static void enlarge(int fd, int force, int option)
{
	const int size = 4 << 20;

	if (setsockopt(fd, SOL_SOCKET, force, &size, sizeof(size)) < 0)
		setsockopt(fd, SOL_SOCKET, option, &size, sizeof(size));
}

gn_time gn_socket_timestamp(const struct msghdr *m)
{
	const struct cmsghdr *c = CMSG_FIRSTHDR(m);
	struct timespec ts = { 0 };

	if (c && c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_TIMESTAMPNS)
		memcpy(&ts, CMSG_DATA(c), sizeof(ts));
	return (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec;
}

uint32_t gn_socket_drops(int fd)
{
	uint32_t info[SK_MEMINFO_VARS] = { 0 };
	socklen_t size = sizeof(info);

	return getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info, &size) == 0 ? info[SK_MEMINFO_DROPS] : 0;
}

int gn_socket_open(void)
{
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -errno;
	enlarge(fd, SO_RCVBUFFORCE, SO_RCVBUF);
	enlarge(fd, SO_SNDBUFFORCE, SO_SNDBUF);
	return fd;
}

int gn_socket_bind(uint32_t ip, uint16_t port)
{
	const struct sockaddr_in here = gn_socket_address(ip, port);
	GN_CLEANUP(gn_close_p) int fd = gn_socket_open();

	return fd >= 0 && bind(fd, (const struct sockaddr *)&here, sizeof(here)) < 0 ? -errno
										     : gn_steal_fd(&fd);
}
