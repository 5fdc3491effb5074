/* SPDX-License-Identifier: MIT */
#include "live/control/privileged_helper.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "util/fd_passing.h"
#include "util/spawn.h"

enum { NAME_MAX_BYTES = 32 };

static int helper = -1; /* this process's end of the socket to the helper */

static int connect_directly(const char *name)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	int n = snprintf(a.sun_path + 1, sizeof(a.sun_path) - 1, "%s", name);
	socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)n);

	return fd < 0 || connect(fd, (struct sockaddr *)&a, len) < 0 ? -errno : gn_steal_fd(&fd);
}

/* Serve requests until the parent exits. Only names of control sockets are accepted. */
static void serve(int fd)
{
	char name[NAME_MAX_BYTES + 1];
	ssize_t n;

	while ((n = recv(fd, name, NAME_MAX_BYTES, 0)) > 0) {
		name[n] = '\0';
		int found = strncmp(name, "gossipnet-", 10) ? -EINVAL : connect_directly(name);

		gn_send_with_fd(fd, &found, sizeof(found), found);
		gn_close_p(&found);
	}
}

int gn_privileged_helper_start(struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "the privileged helper",
					    .death_signal = SIGKILL,
					    .keep = GN_FDS(-1),
					    .ret_socket = &helper };
	const pid_t child = gn_spawn(&o, err);

	if (!child) {
		serve(helper);
		_exit(0);
	}
	return GN_MIN(child, 0);
}

bool gn_privileged_helper_running(void)
{
	return helper >= 0;
}

int gn_privileged_helper_connect(const char *name)
{
	int code = -EIO, fd = -1;

	if (helper < 0)
		return connect_directly(name);
	if (send(helper, name, strlen(name), MSG_NOSIGNAL) < 0 ||
	    !gn_receive_with_fd(helper, &code, sizeof(code), &fd))
		return -EIO;
	return code < 0 ? code : fd;
}
