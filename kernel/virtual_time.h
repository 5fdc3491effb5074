/* SPDX-License-Identifier: GPL-2.0 */
/* The functions that hooks.patch calls, and the clock that the kernel shares with the vDSO. */
#ifndef __UM_VIRTUAL_TIME_H
#define __UM_VIRTUAL_TIME_H

/*
 * The kinds of activity that the kernel counts for the observers; src/util/activity.h is the counterpart. The
 * clock VIRTUAL_ACTIVITY_CLOCK + KINDS has the sum of those counts as its seconds, where KINDS has a bit for
 * each kind. A read without any kind counts a record. epoll_wait() with the timeout -1 - KINDS is interrupted
 * by the next such activity.
 */
enum virtual_activity { VIRTUAL_CALLS, VIRTUAL_PACKETS, VIRTUAL_RECORDS, VIRTUAL_ACTIVITIES };
#define VIRTUAL_ACTIVITY_CLOCK 0x6700

/* One for each address space, in its struct stub_data. All times are in nanoseconds. */
struct virtual_clock {
	unsigned long long now; /* CLOCK_MONOTONIC, plus the cost of the reads since the last system call */
	long long realtime, monotonic, boottime; /* what each clock adds to @now */
	unsigned long long checked;		 /* @now at the last virtual_time_cpu_second() */
	unsigned int activity[VIRTUAL_ACTIVITIES];
	unsigned int chance; /* of the last system call, which decides what the reads cost */
	unsigned short reads;
	unsigned char is_observer, has_recorded, stalled_seconds;
};

/* After this many reads in a row, the vDSO makes a system call, so that timers can fire. */
#define VIRTUAL_CLOCK_READS 1000
/* The offset in the vDSO's page at which the kernel stores the address of the struct virtual_clock. */
#define VIRTUAL_CLOCK_POINTER (4096 - 8)

/* A read takes 18 to 81 ns. Generators of entropy, such as that of Go in FIPS mode, reject a steady clock. */
static inline unsigned int virtual_clock_read_cost(const struct virtual_clock *clock)
{
	const unsigned long long x = (clock->chance + clock->reads) * 0x9e3779b97f4a7c15ull;

	return clock->is_observer ? 0 : 18 + ((x ^ x >> 32) * 0xbf58476d1ce4e5b9ull >> 58);
}

struct file;
struct mm_id;
struct task_struct;
struct uml_pt_regs;
struct vm_area_struct;

/* virtual_time.c */
int is_observer(void);
void virtual_time_resume(struct virtual_clock *clock);
void virtual_time_count(enum virtual_activity kind);
int virtual_time_charge(int syscall);
void virtual_time_record(int syscall, struct uml_pt_regs *regs);
void virtual_time_cpu_second(void);
void virtual_time_page_fault(void);

/* streams.c */
extern unsigned int virtual_time_link_salt;
void virtual_time_fork(struct task_struct *task);
void virtual_time_exec(const char *name);
void virtual_time_draw_for_request(unsigned long size);
void virtual_time_random(void *buf, unsigned long len);

/* debug.c */
int virtual_time_take_over(struct task_struct *task);
int virtual_time_may_advance(void);
void virtual_time_exit(int code);
struct file *virtual_time_create_core(int signal);

/* mappings.c */
void virtual_time_prepare_fault(struct vm_area_struct *vma, unsigned long address, int is_write);
int virtual_time_copies_at_fork(void);
int virtual_time_keep_stub(const struct mm_id *id);
int virtual_time_reuse_stub(struct mm_id *ret);

/* instructions.c */
void virtual_time_rewrite(struct file *file, unsigned long addr, unsigned long len, unsigned long offset);
int virtual_time_emulate(struct uml_pt_regs *regs);

#endif
