/* SPDX-License-Identifier: MIT */
/* A child process that waits for the end of its parent and then cleans up, even after SIGKILL. */
#pragma once

#include <sys/types.h>

#include "util/err.h"

struct gn_cleaner {
	pid_t pid;    /* 0 if the process has not been started */
	int lifeline; /* the process starts its work when this socket is closed */
};

/*
 * Start a process that calls @clean, unless that is NULL, when the calling process has exited. The process
 * ignores the terminal and all signals that it can, and its name is not gossipnet, so `killall -9 gossipnet`
 * spares it. @clean sees the memory as it is now, and no descriptor but @keep, which may be -1.
 */
int gn_cleaner_start(struct gn_cleaner *c, void (*clean)(const void *context), const void *context, int keep,
		     struct gn_err *err);

/* End the process without its cleanup, which is then up to the caller. */
void gn_cleaner_dismiss(struct gn_cleaner *c);
