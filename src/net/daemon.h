/* SPDX-License-Identifier: MIT */
/*
 * Programs of the system that serve a network: dnsmasq, FRR, Open vSwitch.
 *
 * Each runs in a network namespace, can only read the machine's files, and has /run, /tmp and /var/tmp in
 * memory. Its parent is a keeper, the first process of a PID namespace, which dies with the caller: so
 * nothing outlives the caller, whatever user it has become and whatever it has forked.
 */
#ifndef GN_NET_DAEMON_H
#define GN_NET_DAEMON_H

#include <limits.h>
#include <linux/capability.h>

#include "util/loop.h"

#define GN_CAP(name) (UINT64_C(1) << CAP_##name)

enum { GN_DAEMON_FDS = 2, GN_DAEMON_FIRST_FD = 5 }; /* udhcpc takes 3 and 4 for itself */

struct gn_daemon;

/* Those of one network; zero at first. */
struct gn_daemons {
	struct gn_daemon *first;
	uint32_t started;
};

struct gn_daemon_file {
	const char *name; /* below /run, in one folder at most: "dnsmasq.conf", "hosts/fixed" */
	const char *text; /* one that begins with #! can be executed */
};

/* All is borrowed for the call. */
struct gn_daemon_options {
	const char *const *words;	/* the program's name and its arguments; NULL ends them */
	const char *const *environment; /* "NAME=value", likewise; may be NULL. It inherits none. */
	const char *node;		/* for messages; may be NULL */
	int netns;
	uint64_t capabilities;		    /* all that it has, even as root: GN_CAP(NET_ADMIN) | .. */
	const char *user;		    /* NULL: one that nobody else is, or that of @beside */
	const struct gn_daemon *beside;	    /* whose /run it shares; NULL: it has its own */
	const struct gn_daemon_file *files; /* one without a name ends them; may be NULL */
	int fds[GN_DAEMON_FDS];		    /* become GN_DAEMON_FIRST_FD and the next; 0: none */
};

/* Look for a program in the system's folders; not in PATH, which the guest does not have. @ret: may be NULL.
 * Return: 0, or -ENOENT with a sentence that names @package. */
int gn_daemon_find(const char *program, const char *package, char ret[PATH_MAX], struct gn_err *err);

/* Start a program that stays in the foreground. @ret: owned by @all; may be NULL. */
int gn_daemon_start(struct gn_daemons *all, const struct gn_daemon_options *o, struct gn_daemon **ret,
		    struct gn_err *err);

/* Wait until it has made @name below /run: its socket, its pid file. @patience: may be NULL.
 * Return: 0; -ECHILD with its last words; -ETIMEDOUT after a minute; -EINTR. */
int gn_daemon_await(struct gn_daemon *d, const char *name, const struct gn_patience *patience,
		    struct gn_err *err);

/* Run a program to its end. @ret_output: the last 16 KB that it wrote, the caller's; may be NULL.
 * Return: 0 if its status is 0, else as gn_daemon_await(). */
int gn_daemon_run(const struct gn_daemon_options *o, const struct gn_patience *patience, char **ret_output,
		  struct gn_err *err);

/* Give it one more file, or another text for one. */
int gn_daemon_write(const struct gn_daemon *d, const struct gn_daemon_file *file, struct gn_err *err);

/* Connect to its stream socket @name below /run. Return: a descriptor that does not block, or -errno. */
int gn_daemon_connect(const struct gn_daemon *d, const char *name);

/* Return: 0; -ECHILD, once for each that has ended, with its last words. Reaps no other child. */
int gn_daemons_check(struct gn_daemons *all, struct gn_err *err);

/* Kill them, and wait for that. */
void gn_daemons_done(struct gn_daemons *all);

#endif
