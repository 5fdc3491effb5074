/* SPDX-License-Identifier: MIT */
/* The child process of the exec server: it enters a node and runs the requested command there, as a plain
 * program, in a container, for the user who ran sudo, or as one end of a path probe. */
#pragma once

#include <sys/ioctl.h>

#include "live/control/exec_server.h"

struct gn_exec_start {
	char *node, *dir, **command, **environment;
	bool terminal, is_probe, in_container, shares_pids;
	struct winsize size;
};

/* Exit with the status of the command, or with 126 if the node cannot be entered. */
_Noreturn void gn_exec_child(const struct gn_exec_server_options *o, const struct gn_exec_start *start,
			     int netns, int hosts);
