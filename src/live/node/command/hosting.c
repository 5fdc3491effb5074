/* SPDX-License-Identifier: MIT */
#include "live/node/command/hosting.h"

#include <sys/socket.h>
#include <sys/un.h>

#include "util/util.h"

/* The address is abstract, and so belongs to the node's network namespace. */
int gn_hosting_socket(uint32_t node, bool listens)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	const socklen_t n =
		sizeof(a.sun_family) + 1 + (socklen_t)sprintf(a.sun_path + 1, "commands-of-node-%u", node);

	if (listens ? bind(fd, (struct sockaddr *)&a, n) || listen(fd, SOMAXCONN)
		    : connect(fd, (struct sockaddr *)&a, n))
		return -1;
	return gn_steal_fd(&fd);
}

bool gn_hosting_is_trusted(int fd)
{
	struct ucred peer;

	return !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }) && !peer.pid &&
	       peer.uid == geteuid();
}
