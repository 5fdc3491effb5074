/* SPDX-License-Identifier: MIT */
/*
 * Sandboxed system daemons that serve an emulated network: dnsmasq, FRR, Open vSwitch.
 *
 * Each daemon runs without a shell in a given network namespace, with a read-only view of the host's files
 * and with tmpfs at /run, /tmp and /var/tmp. Its parent is the init process of a new PID namespace, which
 * dies with the caller. So no process outlives the caller, even if the daemon forks or changes its user.
 */
#pragma once

#include <limits.h>
#include <linux/capability.h>

#include "util/loop.h"

#define GN_CAP(name) (UINT64_C(1) << CAP_##name)

/* A daemon can inherit GN_DAEMON_FDS extra file descriptors, numbered from GN_DAEMON_FIRST_FD. The numbers
 * start at 5 because udhcpc uses descriptors 3 and 4 itself. */
enum { GN_DAEMON_FDS = 2, GN_DAEMON_FIRST_FD = 5 };

struct gn_daemon;

struct gn_daemon_file {
	const char *name; /* relative to /run, at most one directory deep: "hosts/fixed" */
	const char *text; /* contents; the file is executable if they begin with #! */
};

/* How to start a service daemon. All pointers are borrowed only for the call. */
struct gn_daemon_options {
	const char *const *argv;	/* program name and arguments, NULL-terminated */
	const char *const *environment; /* "NAME=value", NULL-terminated; or NULL. Nothing is inherited. */
	const char *node;		/* node name for error messages; may be NULL */
	int netns;
	uint64_t capabilities;		    /* its only capabilities, even as root: GN_CAP(NET_ADMIN) | ... */
	const char *user;		    /* NULL: an unused UID, or the user of @beside */
	const struct gn_daemon *beside;	    /* daemon whose /run it shares; NULL: a private /run */
	const struct gn_daemon_file *files; /* terminated by an entry without a name; may be NULL */
	/* Descriptors that the daemon inherits, renumbered from GN_DAEMON_FIRST_FD; 0 marks an unused
	 * entry. */
	int fds[GN_DAEMON_FDS];
};

/* The list of a network's service daemons; initialize it with zeros. */
struct gn_daemons {
	struct gn_daemon *first;
	uint32_t started;
};

/* Find @program in the standard system directories, because $PATH is not set in the guest kernel. @ret may be
 * NULL. Return: 0, or -ENOENT with a message that names the @package to install. */
int gn_daemon_find(const char *program, const char *package, char ret[PATH_MAX], struct gn_err *err);

/* Start a daemon in a sandbox and add it to the list @all, which owns it. The daemon must stay in the
 * foreground. If @ret is not NULL, it receives a pointer to the daemon. */
int gn_daemon_start(struct gn_daemons *all, const struct gn_daemon_options *o, struct gn_daemon **ret,
		    struct gn_err *err);

/* Wait until the daemon has created the file @name in its /run. Return: 0; -ECHILD with its last output in
 * @err if it exited; -ETIMEDOUT after a minute; -EINTR if @waiter, which may be NULL, canceled the wait. */
int gn_daemon_await(struct gn_daemon *d, const char *name, const struct gn_cancel_check *waiter,
		    struct gn_err *err);

/*
 * Run a program in the same kind of sandbox as a service daemon, and wait until it exits. If @ret_output
 * is not NULL, it receives the last 16 KB of output, which the caller frees. Return: 0 for exit status 0;
 * -ECHILD if the program failed; -ETIMEDOUT; -EINTR if @waiter canceled the wait.
 */
int gn_daemon_run(const struct gn_daemon_options *o, const struct gn_cancel_check *waiter, char **ret_output,
		  struct gn_err *err);

/* Create or overwrite a file in the /run directory of a running daemon. */
int gn_daemon_write(const struct gn_daemon *d, const struct gn_daemon_file *file, struct gn_err *err);

/* Connect to the stream socket @name in the daemon's /run. Return: a nonblocking descriptor, or -errno. */
int gn_daemon_connect(const struct gn_daemon *d, const char *name);

/* Check whether any daemon in @all has exited, without reaping other child processes. Return: 0, or
 * -ECHILD with the daemon's last output in @err. Each exit is reported only once. */
int gn_daemons_check(struct gn_daemons *all, struct gn_err *err);

/* Kill all daemons of the list and wait until they have exited. */
void gn_daemons_done(struct gn_daemons *all);
