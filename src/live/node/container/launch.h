/* SPDX-License-Identifier: MIT */
/* Starting a process in a container. */
#pragma once

#include "live/node/container/stage.h"
#include "live/node/faults/intercept/seccomp.h"

#define GN_CALL_FCHMODAT2 452 /* Linux 6.6 */

struct gn_launch {
	int stage;
	int keep;	  /* another descriptor that the steps below need, or -1 */
	gn_strv words;	  /* NULL for the container's program */
	const int *stdio; /* as in struct gn_spawn_options */
	/* The process stays in the caller's PID namespace. Otherwise the program gets a new one, and a
	 * command joins that of the program; if the program is not running, the command gets a new one with
	 * an init. */
	bool keeps_pid_namespace;
	bool is_isolated; /* a command gets a new PID namespace even if the program is running */
	bool dies_with_caller;
	enum { GN_NO_TERMINAL, GN_TERMINAL_OUTPUT, GN_TERMINAL_INTERACTIVE } terminal;
	struct gn_named_text variable; /* a further variable, unless its name or text is NULL */
	/* Each step may be NULL. The first must leave its process in the containers' user namespace. */
	int (*before_stage)(const void *context, struct gn_err *err);
	int (*in_stage)(const void *context, struct gn_err *err);
	const void *context;
};

/* Start a child as @l describes. @ret_relay, if not NULL, receives the PID of the child that serves the
 * terminal, or 0. Return: the PID, or -Exxx. */
pid_t gn_launch(const struct gn_launch *l, pid_t *ret_relay, struct gn_err *err);

/* ---- confine.c and executable.c ---- */

/* Give the caller the limits, IDs, capabilities and system call filter of @p. Unless @emulator is -1, the
 * caller sends the filter's listener to that socket, for gn_emulator_serve(). */
int gn_confine(const struct gn_container_process *p, int emulator, struct gn_err *err);

/* If the executable belongs to an ID of the container, which is when O_NOATIME is permitted, make it
 * unreachable through /proc/self/exe. */
int gn_hide_executable(struct gn_err *err);

/* ---- emulator.c ---- */

/* Return the number of the @i-th system call that concerns IDs, or -1 after the last. */
int gn_identity_call(size_t i);

/* Make the process @pid, or the caller if @pid is 0, appear to have these IDs. Return: 0 or -errno. */
int gn_identity_set(pid_t pid, uid_t uid, gid_t gid);

/* Receive a listener on @socket, and answer its calls until the filter's last process has exited. @proc is
 * the /proc of the caller's PID namespace. */
_Noreturn void gn_emulator_serve(int socket, int proc);

/* ---- terminal.c ---- */

/* Create a pseudoterminal in the container of the current stage. Return: its master, or -Exxx. */
int gn_terminal_open(int *ret_slave, struct gn_err *err);

/* Copy from @master to the standard output, and the standard input to @master if @is_interactive, until the
 * terminal is closed or SIGTERM arrives. All signals must be blocked. */
_Noreturn void gn_terminal_relay(int master, bool is_interactive);
