/* SPDX-License-Identifier: MIT */
/* Reads the state of processes and of listening sockets from /proc; see proc(5). */
#pragma once

#include <dirent.h>

#include "util/util.h"

/* The fields of /proc/PID/stat that gossipnet uses. Times are in clock ticks. */
struct gn_proc_stat {
	char state; /* R, S, D, T, Z and so on */
	pid_t parent, group, session;
	uint64_t reaped_cpu; /* user and system time of the children that the process has waited for */
	uint64_t threads;
	uint64_t started;   /* after the boot */
	uint64_t rss;	    /* pages */
	uint64_t rss_limit; /* bytes; the soft limit */
};

/* Parse the whole @text of a file stat. Return: false, with all fields 0, if the text is incomplete. */
bool gn_proc_stat_parse(const char *text, struct gn_proc_stat *ret);

/* Read /proc/@pid/stat, which describes a process or a thread. Return: false if it has exited. */
bool gn_proc_stat(pid_t pid, struct gn_proc_stat *ret);

/* Likewise in the proc file system that is open as @proc. */
bool gn_proc_stat_at(int proc, pid_t pid, struct gn_proc_stat *ret);

/* Read the beginning of the file whose path, relative to @dir, is @fmt. Return: @ret, a string that is padded
 * with NUL bytes to @size and is empty if the file cannot be read. */
char *gn_proc_read(char *ret, size_t size, int dir, const char *fmt, ...) GN_PRINTF(4, 5);

/* Return the number after the text @name in /proc/@pid/status, or 0. */
uint64_t gn_proc_status(pid_t pid, const char *name, int base);

struct gn_pids {
	DIR *dir;
	pid_t pid;
};

/* Loop over the processes or threads in a directory such as "/proc" or "/proc/1/task", whose path is given as
 * for printf(). The current one is @it.pid. A directory that cannot be read is empty. */
#define GN_EACH_PID(it, ...) \
	for (GN_CLEANUP(gn_pids_close) struct gn_pids it = gn_pids_open(__VA_ARGS__); gn_pids_next(&it);)
struct gn_pids gn_pids_open(const char *fmt, ...) GN_PRINTF(1, 2);
bool gn_pids_next(struct gn_pids *it);
void gn_pids_close(struct gn_pids *it);

/* Call @visit for each child of each thread of the process @pid. Its errors are ignored, because a child may
 * exit at any time. */
void gn_proc_visit_children(pid_t pid, int (*visit)(void *context, pid_t child), void *context);

/* Return whether @pid is a child of @ancestor, or of one of its descendants. */
bool gn_proc_descends_from(pid_t pid, pid_t ancestor);

/* Return whether @pid has mounted a /proc of its own, which a node's supervisor does after its other mounts.
 */
bool gn_has_own_proc(pid_t pid);

/* Return whether a TCP or UDP socket in the caller's network namespace listens on @port. */
bool gn_port_is_open(unsigned port);
