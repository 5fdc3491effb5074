/* SPDX-License-Identifier: MIT */
/* Helpers for the clients of a run's control socket: find the run, connect to it, and read its replies. */
#pragma once

#include <limits.h>

#include "live/control/running.h"

struct gn_running_found {
	char socket[sizeof(((struct gn_running *)NULL)->socket)];
	char dir[PATH_MAX]; /* its result directory */
	bool guest, distributed, untrusted;
};

/* Find the running network that @run names: a result directory, its run.db, or a topology name, which
 * selects the newest run. Return: 0, or -ENOENT or -ESRCH with an explanation in @err. */
int gn_running_find(const char *run, struct gn_running_found *ret, struct gn_err *err);

struct gn_running_server {
	pid_t pid; /* 0 if it is in another PID namespace */
	bool untrusted;
	bool is_under_sudo; /* it is root, and the caller is its unprivileged test command */
};

/* Connect to a running network by the name of its control socket. Return: 0; -ECONNREFUSED or -ENOENT if
 * it has exited; -EAGAIN if it is busy; -EPERM if it belongs to another user. */
int gn_running_connect(const char *name, struct gn_channel **ret, struct gn_running_server *ret_server,
		       struct gn_err *err);

/*
 * Start a child process that runs @command inside the node @node of the running network @run, as gn_exec()
 * does. The child dies with the caller. @input selects its standard input: GN_STDIO_PIPE or GN_STDIO_NULL.
 * @ret_pipes receives the caller's ends of the pipes for standard input, output and error. Return: the
 * child's PID or a negative errno.
 */
pid_t gn_exec_spawn(const char *run, const char *node, char *const *command, int input, int ret_pipes[3],
		    struct gn_err *err);

/* Choose whether this process's later commands see the processes of a node's program, and so end with them.
 * By default, they do not. */
void gn_exec_share_pids(bool shares);

/* Requests on the control socket carry a session number. A client has only one session and uses this
 * number. */
enum { GN_CLIENT_SESSION = 1 };

#define GN_CONTROL_REPLY_TIMEOUT (10 * GN_SEC)

/*
 * Wait for a reply of type @wanted on the control connection @c. @ret receives the payload that follows
 * the session number, valid until the next call on @c. Return: 0; -ETIMEDOUT; -EPIPE; -EBADMSG for a reply
 * of another type; or the server's error, with its message in @err.
 */
int gn_control_wait_reply(struct gn_channel *c, enum gn_message_type wanted, struct gn_unpack *ret,
			  struct gn_err *err);

/* Decode an error reply from the control socket. @u must be positioned after the reply's session number.
 * Return: the negative errno in the reply, with its message in @err. */
int gn_control_parse_error(struct gn_unpack *u, struct gn_err *err);

/* ---- exec_relay.c ---- */

/* Relay the streams of the command that was just requested over the borrowed @channel, until it exits. If it
 * has a @terminal, the local one is in raw mode meanwhile. Return: as gn_exec(). */
int gn_exec_relay(struct gn_channel *channel, bool terminal, struct gn_err *err);
