/* SPDX-License-Identifier: MIT */
/*
 * Waiting for children and for signals at once; one signalfd delivers both. A process with an event loop uses
 * struct gn_reaper. A process that waits for nothing else blocks in gn_reap_any().
 */
#pragma once

#include <signal.h>
#include <sys/signalfd.h>

#include "util/loop.h"
#include "util/signals.h"

/* The caller sets the fields up to @wait, and zeroes the others. A reaper takes all children of the process,
 * including the orphans that an init process or a subreaper inherits. */
struct gn_reaper {
	void (*on_exit)(void *context, pid_t pid, int status);		       /* @status is from waitpid() */
	void (*on_signal)(void *context, const struct signalfd_siginfo *info); /* not called for SIGCHLD */
	void *context;
	pid_t (*wait)(void *context, int *ret_status); /* NULL: waitpid(-1, ret_status, WNOHANG) */

	bool is_childless; /* no child was left when children were last reaped */
	struct gn_descriptor signals;
};

/* Block SIGCHLD and the @signals, which may be NULL, and handle them in @loop. The caller closes
 * @r->signals.fd, unless it exits instead. */
int gn_reaper_open(struct gn_reaper *r, struct gn_event_loop *loop, const sigset_t *signals,
		   struct gn_err *err);

/* Return a child that has exited, without reaping it; 0 if none has; or -1 if there is no child. Unlike
 * waitpid(), this leaves the stops of traced processes to the caller's threads that trace them. */
pid_t gn_exited_child(void);

/* Reap the children that have exited, without waiting for the loop. Return: whether any child remains. */
bool gn_reaper_reap(struct gn_reaper *r);

/**
 * gn_reap_any() - wait until one of the @n children @pids exits, the user interrupts, or the time @until
 * comes.
 * @pids: entries of 0 or less are ignored. The entry of the child that has exited becomes 0.
 * @ret_status: receives the status of that child, as from waitpid().
 *
 * Return: the index of the child; -ETIMEDOUT; -EINTR or -ECANCELED if gn_signals_read() has returned
 * GN_SIGNALS_INTERRUPT or GN_SIGNALS_FORCE.
 */
int gn_reap_any(pid_t *pids, size_t n, struct gn_signals *signals, gn_time until, int *ret_status);

/* Wait for children that have been asked to stop, until gn_signals_requested() returns GN_SIGNALS_FORCE or
 * the time @until comes. The entries of those that have exited become 0. */
void gn_reap_all(pid_t *pids, size_t n, struct gn_signals *signals, gn_time until);

/* The whole work of an init process, which needs no descriptor: reap orphans until @child exits. With
 * @forwards, pass all signals on to @child. Return: its status from waitpid(). */
int gn_reap_as_init(pid_t child, bool forwards);
