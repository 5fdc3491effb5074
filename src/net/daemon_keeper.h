/* SPDX-License-Identifier: MIT */
/* Between daemon.c and the process that keeps a daemon. */
#ifndef GN_NET_DAEMON_KEEPER_H
#define GN_NET_DAEMON_KEEPER_H

#include "net/daemon.h"

/* In memory that both share; to be read when the keeper has ended. */
struct gn_daemon_end {
	int status;	    /* of waitpid() */
	char output[16380]; /* the end of what it wrote, or why it could not be started */
};

struct gn_daemon_job {
	const struct gn_daemon_options *o;
	char path[PATH_MAX];
	uid_t uid;
	gid_t gid;
	int beside; /* a pidfd of the keeper whose mounts it shares, or -1 */
	int caller; /* a socket: the keeper says that /run is there, and hears that the files are */
	struct gn_daemon_end *end;
};

/* In the first process of a new PID namespace. */
_Noreturn void gn_daemon_keep(const struct gn_daemon_job *job);

#endif
