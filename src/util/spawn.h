/* SPDX-License-Identifier: MIT */
/* Runs a program or a function in a child process, from what the child inherits (descriptors, memory and
 * signal settings) to its exit status. Every child process of gossipnet is created by gn_spawn(). */
#pragma once

#include <signal.h>
#include <sys/types.h>

#include "util/err.h"

/* A list of file descriptors in any order; negative entries are ignored. */
struct gn_fd_list {
	const int *fds;
	size_t n;
};

#define GN_FDS(...) \
	((struct gn_fd_list){ (const int[]){ __VA_ARGS__ }, GN_ARRAY_LEN(((int[]){ __VA_ARGS__ })) })

/* Special values in gn_spawn_options.stdio. */
enum {
	GN_STDIO_INHERIT = -1,
	GN_STDIO_NULL = -2, /* /dev/null */
	GN_STDIO_PIPE = -3, /* a new pipe; gn_spawn_options.ret_pipes receives the parent's end */
};

#define GN_STDIO_ALL_NULL ((const int[]){ GN_STDIO_NULL, GN_STDIO_NULL, GN_STDIO_NULL })

/* How gn_spawn() prepares a child. With every field but @name zero, the result is a plain fork(). */
struct gn_spawn_options {
	const char *name;	   /* completes the error message "cannot start ..." */
	unsigned long clone_flags; /* CLONE_NEWPID, CLONE_PARENT and the like */
	int death_signal;	   /* sent to the child when its parent exits; 0: none */
	bool new_session;	   /* detach from the terminal, so that Ctrl-C reaches only the parent */
	bool new_group;	    /* like @new_session, but the child stays in the session; see util/priority.h */
	bool block_signals; /* the child starts with all signals blocked */
	const int *stdio;   /* three descriptors or GN_STDIO_* values for 0, 1 and 2; or NULL */
	struct gn_fd_list keep; /* if not empty, the child closes all other descriptors, 0 to 2 included */
	int *ret_pidfd;		/* if not NULL, receives a pidfd of the child, owned by the caller */
	int *ret_pipes;		/* three entries: the parent's end of each GN_STDIO_PIPE, otherwise -1 */
	/* If not NULL, the parent and the child each receive their end of a SOCK_SEQPACKET socket pair, which
	 * @keep need not list. */
	int *ret_socket;
};

/**
 * gn_spawn() - fork a child process and prepare it as @o describes.
 *
 * A child that cannot be prepared, or whose parent has already exited, exits with status 127. The kernel
 * clears the death signal when a process changes its user; call gn_die_with_parent() after such a change.
 *
 * Return: 0 in the child; in the parent, the child's PID or -Exxx.
 */
pid_t gn_spawn(const struct gn_spawn_options *o, struct gn_err *err);

/**
 * gn_spawn_program() - start the program @argv, searched in $PATH.
 *
 * The program inherits only descriptors 0, 1 and 2; @o->keep is not used. It inherits the caller's blocked
 * and ignored signals, as nohup(1) expects, unless it starts a new session.
 *
 * Return: the child's PID, or -Exxx, which includes a failure of execvp() such as -ENOENT.
 */
pid_t gn_spawn_program(const struct gn_spawn_options *o, const char *const argv[], struct gn_err *err);

/* Wait until the child @pid exits. Return: its status as from waitpid(), or -Exxx. */
int gn_reap(pid_t pid);

/* Send SIGKILL to the child @pid and reap it. A @pid of 0 or less is ignored. */
void gn_kill_and_reap(pid_t pid);

/* Convert a @status from waitpid() as a shell does. Return: the exit status, or 128 + the signal number. */
int gn_exit_status(int status);

enum { GN_STATUS_TEXT = 100 };

/* Format a wait() status in @buf as "with status 3" or "by signal 9 (Killed)". */
const char *gn_status_text(int status, char buf[GN_STATUS_TEXT]);

/* Describe in @err how a child ended unexpectedly; @status is from waitpid(). Return: -EIO. */
int gn_fail_wait_status(int status, struct gn_err *err);

/* A call of a function in a child process, whose side effects on the process are discarded. */
struct gn_child_call {
	struct gn_spawn_options spawn;
	int (*function)(const void *context, struct gn_err *err);
	const void *context;
	void *result; /* if not NULL, the child's copy of these @size bytes replaces them when it returns */
	size_t size;
	/* If not NULL, the parent calls this about ten times a second while it waits. */
	void (*poll)(void *poll_context, pid_t child);
	void *poll_context;

	bool has_died; /* the child started, but did not return from the function */
	int status;    /* in that case, the result of gn_reap() */
};

/* Make the call @c and wait for it. Return: the result of the function, with its error message; or -Exxx if
 * the child could not start or died. */
int gn_call_in_child(struct gn_child_call *c, struct gn_err *err);

/* gn_call_in_child() with a plain fork(). */
int gn_run_in_child(int (*function)(const void *context, struct gn_err *err), const void *context,
		    struct gn_err *err);

/* Keep the mapping of @size bytes at @address from all later children (MADV_DONTFORK). Only the thread that
 * creates children may call this. Return: 0 or -Exxx. */
int gn_hide_from_children(void *address, size_t size);

/* Close every file descriptor that is not in @keep. A forked child that never calls exec needs this,
 * because O_CLOEXEC takes effect only on exec. */
void gn_close_all_but(struct gn_fd_list keep);

/* Restore the default action of every signal and unblock all signals, in preparation for an exec. */
void gn_reset_signals(void);

/* Return a signal set that contains the signals in the zero-terminated list @signals. */
static inline sigset_t gn_sigset(const int *signals)
{
	sigset_t set;

	sigemptyset(&set);
	while (*signals)
		sigaddset(&set, *signals++);
	return set;
}

/* A pointer to a temporary signal set that contains the given signals. */
#define GN_SIGSET(...) ((const sigset_t[]){ gn_sigset((const int[]){ __VA_ARGS__, 0 }) })

/* Make the kernel send SIGKILL to the calling process when its parent, whose PID is @parent, exits.
 * Return: 0, or -ESRCH if the parent has exited already. */
int gn_die_with_parent(pid_t parent, struct gn_err *err);

/* Get SIGKILL when the parent dies. @parent is its pidfd, because getppid() does not work across PID
 * namespaces. Call this after any change of the user, which clears the setting. */
int gn_die_with_parent_fd(int parent, struct gn_err *err);
