/* SPDX-License-Identifier: GPL-2.0 */
/* The functions that hooks.patch calls, and the clock that the kernel shares with the vDSO. */
#ifndef __UM_VIRTUAL_TIME_H
#define __UM_VIRTUAL_TIME_H

/* One for each address space, in its struct stub_data. All times are in nanoseconds. */
struct virtual_clock {
	unsigned long long now; /* CLOCK_MONOTONIC, plus the cost of the reads since the last system call */
	long long realtime, monotonic, boottime; /* what each clock adds to @now */
	unsigned long long checked;		 /* @now at the last virtual_time_cpu_second() */
	unsigned short read_cost, reads;
	unsigned short stalled_seconds;
};

/* After this many reads in a row, the vDSO makes a system call, so that timers can fire. */
#define VIRTUAL_CLOCK_READS 1000
/* The offset in the vDSO's page at which the kernel stores the address of the struct virtual_clock. */
#define VIRTUAL_CLOCK_POINTER (4096 - 8)

struct file;
struct uml_pt_regs;
struct vm_area_struct;

/* virtual_time.c */
void virtual_time_resume(struct virtual_clock *clock);
void virtual_time_charge(int syscall);
void virtual_time_record(int syscall, struct uml_pt_regs *regs);
void virtual_time_cpu_second(void);
void virtual_time_fault_ahead(struct vm_area_struct *vma, unsigned long address);
void virtual_time_random(void *buf, unsigned long len);

/* instructions.c */
void virtual_time_rewrite(struct file *file, unsigned long addr, unsigned long len, unsigned long offset);
int virtual_time_emulate(struct uml_pt_regs *regs);

#endif
