/* SPDX-License-Identifier: GPL-2.0 */
/* The state of a thread in virtual time, and the functions that the files beside this one share. */
#ifndef __UM_VIRTUAL_THREAD_H
#define __UM_VIRTUAL_THREAD_H

#include <linux/sched.h>
#include <asm/syscall.h>
#include <asm/unistd.h>
#include <virtual_time.h>

/* The options of prctl() for observers; src/util/observer.h describes them. */
enum {
	PR_VIRTUAL_ROLE = 0x6700,
	PR_VIRTUAL_BRANCH,
	PR_VIRTUAL_DEBUG,
	PR_VIRTUAL_EXIT_LAG,
	PR_VIRTUAL_NEXT,
	PR_VIRTUAL_PREEMPT
};

/* A new thread has zeros here, except for what virtual_time_fork() sets. */
struct virtual_thread {
	/* virtual_time.c */
	u64 due; /* when the present call is executed, while the thread waits for that; otherwise 0 */
	unsigned long busy_calls, free_calls, switches, napped;
	bool is_recorded;
	unsigned int awaited;
	struct list_head sleeper;

	/* streams.c */
	u64 role, key;
	u64 chance, index; /* of the present call, and the number of values that have been derived from it */
	bool is_forked;	   /* by a program */
	bool has_branched;
	u32 calls[__NR_syscalls + 1]; /* the last entry is for instructions */
	u32 requests[61];	      /* of the leader's process for random bytes, by their size */

	/* debug.c */
	bool is_debugger;
	struct {
		u64 cause, at;
		int status;
	} failure; /* of the leader's latest child that has failed */
};

static inline struct virtual_thread *thread_of(struct task_struct *task)
{
	static_assert(sizeof(struct virtual_thread) <= sizeof(task->thread.virtual_thread));
	return (struct virtual_thread *)task->thread.virtual_thread;
}

/* virtual_time.c */
void virtual_time_mark_output(void);
void virtual_time_lift_limit(void);
void virtual_time_hear_host(bool waits);

/* streams.c */
u64 virtual_time_draw_for_call(int syscall);
u64 virtual_time_branch_delay(void);
void virtual_time_branch(u64 seed);
long virtual_time_preempt(int netns, u64 longest);
u64 virtual_time_preemption_delay(u64 now);

/* debug.c */
bool virtual_time_is_being_stopped(struct task_struct *task);
void virtual_time_debug(void);
long virtual_time_exit_lag(void);
long virtual_time_next_thread(void);

#endif
