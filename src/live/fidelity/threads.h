/* SPDX-License-Identifier: MIT */
/* Reads what a tree of processes and their threads has used, from /proc and the CPU clocks: CPU time, time
 * spent waiting for a CPU, and resident memory. */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "util/time.h"

/* The number of generations that includes all descendants of any reasonable process. */
enum { GN_ALL_GENERATIONS = 64 };

struct gn_thread {
	pid_t pid, tid; /* equal for the main thread of a process */
	gn_dur wait;	/* total time that the thread was runnable, but waited for a CPU */
};

/*
 * Call @visit for each thread of process @pid and of @depth generations of its descendants. Of the last
 * generation, only the main threads are visited. Nothing is visited if the kernel lacks CONFIG_SCHED_INFO,
 * and no descendant is found if it lacks CONFIG_PROC_CHILDREN.
 */
void gn_threads_visit(pid_t pid, int depth, void (*visit)(void *context, const struct gn_thread *t),
		      void *context);

/* Return the time since a thread was created, rounded up to clock ticks, or 0 if it has exited. */
gn_dur gn_thread_age(const struct gn_thread *t);

gn_dur gn_own_thread_cpu(void);

/* Return the CPU time of all threads that process @pid has or had, or 0 if it has exited. */
gn_dur gn_process_cpu(pid_t pid);

/* Return the CPU time of the descendants that process @pid has reaped, or 0 if it has exited. */
gn_dur gn_process_reaped_cpu(pid_t pid);

struct gn_process_usage {
	gn_dur cpu;	   /* user and system time, including that of reaped children */
	bool cpu_unknown;  /* the supervisor was just reaping a child */
	uint64_t resident; /* the sum of the resident set sizes, in bytes */
};

/* The files in /proc that stay open between the readings of one tree of processes, because opening a file
 * costs more than reading it. Zero everything but @fd_limit before the first use. */
struct gn_proc_files {
	int fd_limit; /* descriptors from this number on are not kept */
	struct gn_proc_file *open;
	size_t n, cap;
};

/* Close all files. @files can be used again. */
void gn_proc_files_close(struct gn_proc_files *files);

/* Read the usage of process @pid. If it is a supervisor, pass its counter @reaped_cpu to read the usage of
 * its descendants instead, without the probes; otherwise pass NULL. Return: false if the process has exited
 * or is exiting. */
bool gn_process_usage(pid_t pid, const _Atomic uint64_t *reaped_cpu, struct gn_proc_files *files,
		      struct gn_process_usage *ret);

/* Return whether /proc shows what gn_process_usage() needs, judging by the live process @pid. */
bool gn_process_usage_works(pid_t pid);
