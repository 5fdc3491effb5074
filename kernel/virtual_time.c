// SPDX-License-Identifier: GPL-2.0
/*
 * Makes the time-travel mode inf-cpu repeat exactly: decides what a system call costs, bounds the real time,
 * and connects init with the host without an interrupt.
 *
 * A thread sleeps for the cost of its call, so it delays no other thread. gossipnet's own processes are
 * observers. They take no time, and every task is scheduled first in, first out. Additional work of an
 * observer, such as a packet capture, therefore does not change what the programs do.
 */
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/hrtimer.h>
#include <linux/miscdevice.h>
#include <linux/mm.h>
#include <linux/module.h>
#include <linux/poll.h>
#include <linux/sched/clock.h>
#include <linux/sched/signal.h>
#include <linux/siphash.h>
#include <linux/slab.h>
#include <linux/socket.h>
#include <linux/time_namespace.h>
#include <linux/uaccess.h>
#include <linux/uio.h>
#include <linux/utsname.h>
#include <asm/syscall.h>
#include <asm/unistd.h>
#include <os.h>
#include <skas.h>
#include <stub-data.h>
#include <virtual_thread.h>

enum {
	CALL_COST = 1000,	/* mean ns for a system call */
	PREEMPTION_ODDS = 32,	/* one system call in this many takes longer */
	PREEMPTION_MAX = 50000, /* ns; also the cost of each call of a task that polls */
	POLLING_CALLS = 100000, /* a task polls if it makes this many calls without blocking */
	SHORT_NAP = 100000,	/* ns; a sleep that follows such a short one begins LONG_NAP ns late */
	LONG_NAP = 1000000,
	FREE_CALLS = 10000,	  /* of a program's thread in a row */
	OBSERVER_CALLS = 1000000, /* that are free in one instant */
	/* A process spins if the clock gains less than STALL ns in each of SPIN_SECONDS of its CPU time. */
	STALL = 5000000,
	SPIN_SECONDS = 5,
	LATE_CALL_COST = 100000000, /* ns for a system call after the limit of the real time */
	COUNTS_PER_RECORD = 4096,
	HOST_FD = 3,
};

#define S_OUTPUT BIT(30) /* the flag of an inode through which programs write to gossipnet */

/* Unless 0, a descriptor of the host that receives a line for each system call of a program. */
static int trace;
module_param(trace, int, 0);
/* A hash of those lines. */
static unsigned long long digest;
module_param(digest, ullong, 0444);
/* The seconds of real time after which the programs are slowed down, so that the run can end. */
static unsigned int limit = UINT_MAX;
module_param(limit, uint, 0);

#define PROCESS_NAME_SIZE (__NEW_UTS_LEN + TASK_COMM_LEN + 2)

/* Why the run must end: "spin HOST PROCESS", or "limit TIME" with the time at which it was reached. */
static char alarm[PROCESS_NAME_SIZE + 8];
module_param_string(alarm, alarm, sizeof(alarm), 0400);

/* Init and its descendants are observers until they call execve(), and debuggers even after that. */
int is_observer(void)
{
	return current->self_exec_id == 1 || thread_of(current)->is_debugger;
}

static struct virtual_clock *current_clock(void)
{
	return &((struct stub_data *)current_mm_id()->stack)->clock;
}

static void name_process(char name[PROCESS_NAME_SIZE])
{
	snprintf(name, PROCESS_NAME_SIZE, "%s %s", utsname()->nodename, current->group_leader->comm);
}

/* ---- activity ---- */

static unsigned int activity[VIRTUAL_ACTIVITIES];
static LIST_HEAD(sleepers);
static unsigned int awaited; /* at least the kinds that the sleepers await */

void virtual_time_count(enum virtual_activity kind)
{
	struct virtual_thread *thread;

	/* Init must hear the host now and then, even if busy nodes record nothing. */
	if (++activity[kind] % COUNTS_PER_RECORD == 0 && kind != VIRTUAL_RECORDS)
		virtual_time_count(VIRTUAL_RECORDS);
	if (!(awaited & BIT(kind)))
		return;
	awaited &= ~BIT(kind);
	list_for_each_entry(thread, &sleepers, sleeper)
	{
		if (thread->awaited & BIT(kind))
			set_notify_signal(
				container_of((void *)thread, struct task_struct, thread.virtual_thread));
	}
}

static void count_call(int syscall, struct virtual_clock *clock)
{
	struct virtual_thread *thread = thread_of(current);
	const int timeout = UPT_SYSCALL_ARG4(&current->thread.regs.regs);

	if (!is_observer()) {
		virtual_time_count(VIRTUAL_CALLS);
	} else if (syscall == __NR_epoll_wait && timeout < -1) {
		awaited |= thread->awaited = -1 - timeout;
		list_add_tail(&thread->sleeper, &sleepers);
	}
	if (clock->has_recorded)
		virtual_time_count(VIRTUAL_RECORDS);
	clock->has_recorded = false;
}

static void raise_alarm(const char *kind, const char *detail)
{
	if (!*alarm)
		snprintf(alarm, sizeof(alarm), "%s %s", kind, detail);
	virtual_time_count(VIRTUAL_RECORDS);
}

/* ---- real time, which has no effect on a run that stays within its limit ---- */

/* The real time of the processes with one name. The first entry is for the observers. */
static struct consumer {
	char name[PROCESS_NAME_SIZE];
	u64 spent;
} consumers[256];
static u64 spent, sampled;
static unsigned int stub_seconds; /* whole seconds of the processes' CPU time */
static bool is_late;

/* Return the entry of the current process. A new name replaces the one that has used the least time. */
static struct consumer *find_consumer(void)
{
	struct consumer wanted = {}, *least = &consumers[1];

	if (is_observer())
		return consumers;
	name_process(wanted.name);
	for (struct consumer *c = &consumers[1]; c < consumers + ARRAY_SIZE(consumers); c++) {
		if (!strcmp(c->name, wanted.name))
			return c;
		least = c->spent < least->spent ? c : least;
	}
	*least = wanted;
	return least;
}

void virtual_time_lift_limit(void)
{
	limit = UINT_MAX;
}

/* The limit does not count the time in which other work of the host holds the guest up. */
static bool has_reached_limit(void)
{
	extern long clock(void); /* of the host's C library: this process's CPU time in microseconds */

	return spent / NSEC_PER_SEC >= limit && clock() / USEC_PER_SEC + stub_seconds >= limit;
}

/* A running process gets here once a second, so a longer gap means that the guest was suspended. */
static void sample_real_time(void)
{
	const u64 now = os_nsecs(), passed = min_t(u64, now - sampled, 2 * NSEC_PER_SEC);
	char time[24];

	if (passed < NSEC_PER_MSEC)
		return;
	if (sampled && !is_late) {
		spent += passed;
		find_consumer()->spent += passed;
	}
	sampled = now;
	if (is_late || !has_reached_limit())
		return;
	is_late = true;
	snprintf(time, sizeof(time), "%llu", ktime_get_ns());
	raise_alarm("limit", time);
}

/* "PERCENT HOST PROCESS" for the name with the most real time, or only "PERCENT" for the observers. */
static int get_busiest(char *text, const struct kernel_param *parameter)
{
	const struct consumer *most = consumers;

	for (const struct consumer *c = consumers; c < consumers + ARRAY_SIZE(consumers); c++)
		most = c->spent > most->spent ? c : most;
	return sysfs_emit(text, "%llu %s\n", 100 * most->spent / (spent + 1), most->name);
}
module_param_call(busiest, NULL, get_busiest, NULL, 0400);

/* ---- the cost of computation ---- */

/*
 * Page faults depend on the page cache, which observers share, and on the memory that a program inherits from
 * one. A fault is therefore not counted, and does not settle the reads of the clock.
 */
void virtual_time_resume(struct virtual_clock *clock)
{
	struct timespec64 monotonic = {}, boottime = {};

	timens_add_monotonic(&monotonic);
	timens_add_boottime(&boottime);
	clock->now = max_t(u64, clock->now, ktime_get_ns());
	clock->realtime = ktime_mono_to_real(0);
	clock->monotonic = timespec64_to_ns(&monotonic);
	clock->boottime = timespec64_to_ns(&boottime);
	clock->is_observer = is_observer();
	if (clock->is_observer)
		memcpy(clock->activity, activity, sizeof(activity));
	current->min_flt = current->maj_flt = current->signal->maxrss = 0;
}

void virtual_time_mark_output(void)
{
	for (int i = 1; i <= 2; i++) {
		CLASS(fd, output)(i);

		if (!fd_empty(output))
			file_inode(fd_file(output))->i_flags |= S_OUTPUT;
	}
}

enum target { TO_OUTPUT, TO_SOCKET, TO_OTHER };

/* Classify the descriptor that is the first argument of the present call. */
static enum target target_of_call(void)
{
	CLASS(fd, f)(UPT_SYSCALL_ARG1(&current->thread.regs.regs));

	if (fd_empty(f))
		return TO_OTHER;
	const struct inode *inode = file_inode(fd_file(f));

	return inode->i_flags & S_OUTPUT ? TO_OUTPUT : S_ISSOCK(inode->i_mode) ? TO_SOCKET : TO_OTHER;
}

enum call_class {
	ORDINARY,
	INCIDENTAL, /* depends on details such as the length of a file name, or is part of many log lines */
	OUTPUT,
};

static enum call_class classify(int syscall)
{
	switch (syscall) {
	case __NR_brk:
	case __NR_mmap:
	case __NR_munmap:
	case __NR_mremap:
	case __NR_mprotect:
	case __NR_madvise:
	case __NR_getpid:
	case __NR_gettid:
	case __NR_getrandom:
		return INCIDENTAL;
	case __NR_write:
	case __NR_writev:
	case __NR_fstat:
	case __NR_newfstatat:
	case __NR_ioctl:
	case __NR_lseek:
	case __NR_fsync:
	case __NR_fcntl:
	case __NR_dup2:
	case __NR_close:
		return target_of_call() == TO_OUTPUT ? OUTPUT : ORDINARY;
	default:
		return ORDINARY;
	}
}

/* Reads and writes of files, such as a log, must not shift the streams of those on sockets. */
static int stream_of(int syscall)
{
	if ((syscall != __NR_read && syscall != __NR_write && syscall != __NR_writev) ||
	    target_of_call() != TO_SOCKET)
		return syscall;
	return syscall == __NR_read ? __NR_recvfrom : __NR_sendto;
}

static void pause_for(ktime_t duration)
{
	set_current_state(TASK_IDLE);
	schedule_hrtimeout(&duration, HRTIMER_MODE_REL);
}

/* A loop that waits for the clock must end, even in an observer. */
static void charge_observer(struct virtual_clock *clock)
{
	static u64 instant, calls;

	calls = instant == sched_clock() ? calls + 1 : 0;
	instant = sched_clock();
	if (calls >= OBSERVER_CALLS || clock->reads >= VIRTUAL_CLOCK_READS)
		pause_for(PREEMPTION_MAX);
	clock->reads = clock->stalled_seconds = 0;
}

/* Go's runtime polls with a series of sleeps of 20 us, which would be a quarter of etcd's system calls. */
static bool naps_again(struct virtual_thread *thread, int syscall, u64 now)
{
	const u64 before = thread->napped;

	thread->napped = syscall == __NR_nanosleep ? now : 0;
	return thread->napped && before && now - before < SHORT_NAP;
}

static u64 preemption(struct virtual_thread *thread, int syscall, u64 now)
{
	thread->busy_calls = thread->switches == current->nvcsw ? thread->busy_calls + 1 : 0;
	if (naps_again(thread, syscall, now))
		return LONG_NAP;
	if (thread->busy_calls >= POLLING_CALLS)
		return PREEMPTION_MAX;
	return syscall == __NR_sched_yield || (thread->chance >> 16) % PREEMPTION_ODDS == 0
		       ? (thread->chance >> 32) % PREEMPTION_MAX
		       : 0;
}

/* The cost of a call includes the reads of the clock before it, so the timestamp of a log line is free. */
static void charge_program(struct virtual_thread *thread, int syscall, struct virtual_clock *clock)
{
	const enum call_class class = classify(syscall);
	const u64 now = ktime_get_ns();

	thread->is_recorded = class != INCIDENTAL;
	thread->free_calls = class == ORDINARY ? 0 : thread->free_calls + 1;
	if (class != ORDINARY && thread->free_calls <= FREE_CALLS)
		return;
	const u64 chance = virtual_time_draw_for_call(stream_of(syscall));
	const u64 cost = max(CALL_COST / 2 + chance % CALL_COST, clock->now - min(clock->now, now));

	clock->chance = chance;
	clock->reads = 0;
	current->se.sum_exec_runtime += cost;
	thread->due = now + cost + preemption(thread, syscall, now) + virtual_time_branch_delay() +
		      virtual_time_preemption_delay(now);
}

static bool wait_until_due(struct virtual_thread *thread)
{
	for (ktime_t due = thread->due; ktime_get() < due;) {
		if (fatal_signal_pending(current) || virtual_time_is_being_stopped(current))
			return false;
		set_current_state(signal_pending(current) ? TASK_KILLABLE : TASK_INTERRUPTIBLE);
		schedule_hrtimeout(&due, HRTIMER_MODE_ABS);
	}
	thread->due = 0;
	thread->switches = current->nvcsw;
	return true;
}

/*
 * @syscall is -1 for an instruction that is emulated or raises a signal. Return whether to execute the call.
 * If not, the thread dies, or a debugger sees it just before the call, which the thread then repeats.
 */
int virtual_time_charge(int syscall)
{
	struct virtual_clock *clock = current_clock();
	struct virtual_thread *thread = thread_of(current);

	sample_real_time();
	if (is_late && !is_observer())
		pause_for(LATE_CALL_COST);
	if (is_observer())
		charge_observer(clock);
	else if (!thread->due)
		charge_program(thread, syscall, clock);
	if (thread->due && !wait_until_due(thread))
		return false;
	count_call(syscall, clock);
	return true;
}

/* The process has used another second of the host's CPU. That must have no effect unless it spins. */
void virtual_time_cpu_second(void)
{
	struct virtual_clock *clock = current_clock();
	char name[PROCESS_NAME_SIZE];

	stub_seconds++;
	sample_real_time();
	if (is_late && !is_observer())
		pause_for(NSEC_PER_SEC);
	clock->stalled_seconds = clock->now - clock->checked < STALL ? clock->stalled_seconds + 1 : 0;
	clock->checked = clock->now;
	/* Of the observers, only an unprivileged one can contain a user's code: a protocol plugin. */
	if (clock->stalled_seconds < SPIN_SECONDS || thread_of(current)->is_debugger ||
	    (is_observer() && uid_eq(current_euid(), GLOBAL_ROOT_UID)))
		return;
	name_process(name);
	raise_alarm("spin", name);
	send_sig(SIGSTOP, current, 1);
}

/* A process that fills a large heap makes progress without any system call. */
void virtual_time_page_fault(void)
{
	current_clock()->stalled_seconds = 0;
}

/* ---- the trace ---- */

/* Prepare to read the data of a call that writes or sends. *@iov is as for import_iovec(), with room for one
 * entry. */
static ssize_t import_data(int syscall, struct uml_pt_regs *regs, struct iovec **iov, struct iov_iter *iter)
{
	void __user *address = (void __user *)UPT_SYSCALL_ARG2(regs);
	struct user_msghdr message;

	switch (syscall) {
	case __NR_write:
	case __NR_pwrite64:
	case __NR_sendto:
		return import_ubuf(ITER_SOURCE, address, UPT_SYSCALL_ARG3(regs), iter);
	case __NR_writev:
	case __NR_pwritev:
	case __NR_pwritev2:
		return import_iovec(ITER_SOURCE, address, UPT_SYSCALL_ARG3(regs), 1, iov, iter);
	case __NR_sendmsg:
		return copy_from_user(&message, address, sizeof(message))
			       ? -EFAULT
			       : import_iovec(ITER_SOURCE, message.msg_iov, message.msg_iovlen, 1, iov, iter);
	default:
		return -EINVAL;
	}
}

/* Return a hash of the @written bytes of a call, or 0 if it is not one that writes. */
static u32 hash_of_data(int syscall, struct uml_pt_regs *regs, long written)
{
	struct iovec only, *iov = &only;
	siphash_key_t hash = {};
	struct iov_iter iter;
	u8 data[512];

	if (written <= 0 || import_data(syscall, regs, &iov, &iter) < 0)
		return 0;
	iov_iter_truncate(&iter, written);
	for (size_t n; (n = copy_from_iter(data, sizeof(data), &iter));)
		hash.key[0] = siphash(data, n, &hash);
	if (iov != &only)
		kfree(iov);
	return hash.key[0];
}

static long answer_prctl(int option, u64 argument, long otherwise)
{
	switch (option) {
	case PR_VIRTUAL_ROLE:
		thread_of(current)->role = argument;
		return 0;
	case PR_VIRTUAL_BRANCH:
		virtual_time_branch(argument);
		return 0;
	case PR_VIRTUAL_DEBUG:
		virtual_time_debug();
		return 0;
	case PR_VIRTUAL_EXIT_LAG:
		return virtual_time_exit_lag();
	case PR_VIRTUAL_PREEMPT:
		return virtual_time_preempt(argument >> 32, (u32)argument);
	case PR_VIRTUAL_NEXT:
		return virtual_time_next_thread();
	default:
		return otherwise;
	}
}

void virtual_time_record(int syscall, struct uml_pt_regs *regs)
{
	static const siphash_key_t key;
	/* Python lists the directory of its script, where an unrelated new file must not count as a
	 * difference. */
	const long result = syscall == __NR_getdents64 ? min((long)UPT_AX(regs), 1L) : UPT_AX(regs);
	struct virtual_thread *thread = thread_of(current);
	char line[256];

	if (thread->awaited)
		list_del(&thread->sleeper);
	thread->awaited = 0;
	sample_real_time();
	if (syscall == __NR_prctl && is_observer())
		UPT_AX(regs) = answer_prctl(UPT_SYSCALL_ARG1(regs), UPT_SYSCALL_ARG2(regs), result);
	if (!thread->is_recorded)
		return;
	const u64 now = ktime_get_ns(), data = hash_of_data(syscall, regs, result);

	digest = siphash_4u64(digest, now, result, data << 32 | syscall, &key);
	if (trace)
		os_write_file(trace, line,
			      scnprintf(line, sizeof(line), "%llu %s %ps %ld %llx %d %*pE\n", now,
					utsname()->nodename, sys_call_table[syscall], result, data,
					task_pid_vnr(current), (int)strlen(current->comm), current->comm));
}

/* ---- /dev/host: a stream to the host, during whose operations the guest stands still ---- */

static char transfer[PAGE_SIZE];
static DECLARE_WAIT_QUEUE_HEAD(listeners);
static bool is_readable; /* as far as the guest knows */

static ssize_t host_read(struct file *file, char __user *buf, size_t len, loff_t *pos)
{
	const ssize_t n = os_read_file(HOST_FD, transfer, min(len, sizeof(transfer)));

	is_readable &= n > 0;
	return n > 0 && copy_to_user(buf, transfer, n) ? -EFAULT : n;
}

static ssize_t host_write(struct file *file, const char __user *buf, size_t len, loff_t *pos)
{
	len = min(len, sizeof(transfer));
	if (copy_from_user(transfer, buf, len))
		return -EFAULT;
	os_set_fd_block(HOST_FD, 1);
	const ssize_t n = os_write_file(HOST_FD, transfer, len);

	os_set_fd_block(HOST_FD, 0);
	return n;
}

static void wake_listeners(void)
{
	is_readable = true;
	wake_up_poll(&listeners, EPOLLIN);
}

/* fsync() waits until the host has sent something. */
static int host_wait(struct file *file, loff_t start, loff_t end, int datasync)
{
	const int r = os_poll(1, &(int){ HOST_FD });

	sampled = 0;
	wake_listeners();
	return min(r, 0);
}

/* Only a debugger may learn of input at a virtual time that no other run repeats. */
void virtual_time_hear_host(bool waits)
{
	static u64 heard;

	if (waits)
		host_wait(NULL, 0, 0, 0);
	else if (os_nsecs() - heard < 20 * NSEC_PER_MSEC)
		return;
	heard = os_nsecs();
	wake_listeners();
}

/* The caller of poll() must spin, so that no time passes. Only an epoll instance stays among the listeners.
 */
static __poll_t host_poll(struct file *file, poll_table *table)
{
	const bool is_watched = waitqueue_active(&listeners);

	poll_wait(file, &listeners, table);
	return EPOLLOUT | (is_readable || !is_watched ? EPOLLIN : 0);
}

static const struct file_operations host_operations = {
	.read = host_read,
	.write = host_write,
	.poll = host_poll,
	.fsync = host_wait,
};

static int __init host_init(void)
{
	static struct miscdevice device = { .minor = MISC_DYNAMIC_MINOR,
					    .name = "host",
					    .fops = &host_operations };

	*saved_command_line = '\0'; /* /proc/cmdline would show whether this run is traced */
	os_set_fd_block(HOST_FD, 0);
	return misc_register(&device);
}
device_initcall(host_init);
