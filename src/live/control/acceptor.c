/* SPDX-License-Identifier: MIT */
#include "live/control/acceptor.h"

#include <sys/prctl.h>

#include "util/fd_passing.h"
#include "util/loop.h"
#include "util/privileges.h"
#include "util/proc.h"

struct ucred gn_socket_peer(int fd)
{
	struct ucred peer = { .uid = (uid_t)-1 };

	getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) });
	return peer;
}

int gn_accept_trusted(int listener, pid_t test_guard, bool in_node)
{
	GN_CLEANUP(gn_close_p) int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	const struct ucred peer = gn_socket_peer(fd);
	const bool is_owner = peer.uid == 0 || peer.uid == geteuid();

	if (!is_owner && peer.uid != gn_sudo_uid())
		return -1;
	return (is_owner && !in_node) || (test_guard && gn_proc_descends_from(peer.pid, test_guard))
		       ? gn_steal_fd(&fd)
		       : -1;
}

static _Noreturn void pass_connections(int listener, pid_t test_guard, int server)
{
	prctl(PR_SET_NAME, "control socket", 0, 0, 0);
	for (;;) {
		gn_wait_for(listener, POLLIN, GN_NEVER);
		GN_CLEANUP(gn_close_p) int fd = gn_accept_trusted(listener, test_guard, false);

		if (fd >= 0)
			gn_send_with_fd(server, "", 1, fd);
	}
}

pid_t gn_acceptor_start(int *listener, pid_t test_guard, struct gn_err *err)
{
	int end = -1;
	const struct gn_spawn_options o = { .name = "the control socket's process",
					    .death_signal = SIGKILL,
					    .block_signals = true,
					    .keep = GN_FDS(*listener),
					    .ret_socket = &end };
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0)
		pass_connections(*listener, test_guard, end);
	close(*listener);
	*listener = end;
	return pid;
}
