/* SPDX-License-Identifier: MIT */
#include "control/opener.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "util/pass.h"
#include "util/privileges.h"

enum { NAME_MAX_BYTES = 32 };

static int opener = -1; /* this process's end of a socket to it */

static int connect_here(const char *name)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	int n = snprintf(a.sun_path + 1, sizeof(a.sun_path) - 1, "%s", name);
	socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)n);

	return fd < 0 || connect(fd, (struct sockaddr *)&a, len) < 0 ? -errno : gn_steal_fd(&fd);
}

/* Until the other side is gone. Nothing but a network's name is a request. */
static void serve(int fd)
{
	char name[NAME_MAX_BYTES + 1];
	ssize_t n;

	while ((n = recv(fd, name, NAME_MAX_BYTES, 0)) > 0) {
		name[n] = '\0';
		int found = strncmp(name, "gossipnet-", 10) ? -EINVAL : connect_here(name);

		gn_pass_send(fd, &found, sizeof(found), found);
		gn_close_p(&found);
	}
}

int gn_opener_start(struct gn_err *err)
{
	const int parent = getpid();
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "socketpair: %m");
	const pid_t child = fork();

	if (child < 0)
		return gn_fail(err, -errno, "fork: %m");
	if (!child) {
		if (gn_close_all_but((int[]){ ends[1] }, 1, NULL) == 0 &&
		    gn_die_with_parent(parent, NULL) == 0)
			serve(ends[1]);
		_exit(0);
	}
	close(ends[1]);
	opener = ends[0];
	return 0;
}

bool gn_opener_is_there(void)
{
	return opener >= 0;
}

int gn_opener_connect(const char *name)
{
	int code = -EIO, fd = -1;

	if (opener < 0)
		return connect_here(name);
	if (send(opener, name, strlen(name), MSG_NOSIGNAL) < 0 ||
	    !gn_pass_receive(opener, &code, sizeof(code), &fd))
		return -EIO;
	return code < 0 ? code : fd;
}
