// SPDX-License-Identifier: GPL-2.0
/*
 * Makes the time-travel mode inf-cpu repeat exactly: decides what a system call costs, derives all randomness
 * from a seed, bounds the real time, and connects init with the host without an interrupt.
 *
 * gossipnet's own processes are observers. They take no time, every task is scheduled first in, first out,
 * and random numbers depend on the time rather than on the number of earlier draws. Additional work of an
 * observer, such as a packet capture, therefore does not change what the programs do.
 */
#include <linux/delay.h>
#include <linux/fs.h>
#include <linux/hrtimer.h>
#include <linux/miscdevice.h>
#include <linux/mm.h>
#include <linux/module.h>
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
#include <virtual_time.h>

enum {
	CALL_COST = 1000,	/* mean ns for a system call */
	PREEMPTION_ODDS = 32,	/* one system call in this many lets the other tasks run first */
	PREEMPTION_MAX = 50000, /* ns; also the cost of each call of a task that polls */
	POLLING_CALLS = 100000, /* a task polls if it makes this many calls without blocking */
	SHORT_NAP = 100000,	/* ns; a sleep that follows such a short one begins LONG_NAP ns late */
	LONG_NAP = 1000000,
	FREE_CALLS = 1000000, /* in one instant */
	/* A process spins if the clock gains less than STALL ns in each of SPIN_SECONDS of its CPU time. */
	STALL = 5000000,
	SPIN_SECONDS = 5,
	LATE_CALL_COST = 100000000, /* ns for a system call after the limit of the real time */
	COUNTS_PER_RECORD = 4096,
	HOST_FD = 3,
};

static unsigned long long seed;
module_param(seed, ullong, 0);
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

enum stream { KERNEL_STREAM, COST_STREAM };

static u64 draw(enum stream stream, u64 now, u64 index)
{
	const siphash_key_t key = { { seed, stream } };

	return siphash_2u64(now, index, &key);
}

void virtual_time_random(void *buf, unsigned long len)
{
	static u64 instant, index;
	const u64 now = sched_clock();

	if (now != instant)
		index = 0;
	instant = now;
	for (unsigned long i = 0; i < len; i += sizeof(u64)) {
		const u64 value = draw(KERNEL_STREAM, now, index++);

		memcpy(buf + i, &value, min(len - i, sizeof(value)));
	}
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
	struct task_struct *task;

	/* Init must hear the host now and then, even if busy nodes record nothing. */
	if (++activity[kind] % COUNTS_PER_RECORD == 0 && kind != VIRTUAL_RECORDS)
		virtual_time_count(VIRTUAL_RECORDS);
	if (!(awaited & BIT(kind)))
		return;
	awaited &= ~BIT(kind);
	list_for_each_entry(task, &sleepers, thread.sleeper)
	{
		if (task->thread.awaited & BIT(kind))
			set_notify_signal(task);
	}
}

static void count_call(int syscall, struct virtual_clock *clock)
{
	struct thread_struct *thread = &current->thread;
	const int timeout = UPT_SYSCALL_ARG4(&thread->regs.regs);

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

/*
 * An allocator's calls are free too, because they depend on details such as the length of a file name. A loop
 * that waits for the clock must end even if it makes only free calls.
 */
static bool is_free(int syscall)
{
	static u64 instant, calls;

	if (!is_observer() && syscall != __NR_brk && syscall != __NR_mmap && syscall != __NR_munmap &&
	    syscall != __NR_mremap)
		return false;
	calls = instant == sched_clock() ? calls + 1 : 0;
	instant = sched_clock();
	return calls < FREE_CALLS && current_clock()->reads < VIRTUAL_CLOCK_READS;
}

static void pause_for(ktime_t duration)
{
	set_current_state(TASK_IDLE);
	schedule_hrtimeout(&duration, HRTIMER_MODE_REL);
}

/* Go's runtime polls with a series of sleeps of 20 us, which would be a quarter of etcd's system calls. */
static bool naps_again(struct thread_struct *thread, int syscall, u64 now)
{
	const u64 before = thread->napped;

	thread->napped = syscall == __NR_nanosleep ? now : 0;
	return thread->napped && before && now - before < SHORT_NAP;
}

/* @syscall is -1 for an emulated instruction. */
void virtual_time_charge(int syscall)
{
	struct virtual_clock *clock = current_clock();
	struct thread_struct *thread = &current->thread;
	const u64 now = ktime_get_ns(), reading = clock->now - min(clock->now, now);
	const u64 chance = draw(COST_STREAM, now, 0);

	thread->is_charged = !is_free(syscall);
	clock->reads = 0;
	if (is_observer())
		clock->stalled_seconds = 0;
	sample_real_time();
	count_call(syscall, clock);
	if (is_late && !is_observer())
		pause_for(LATE_CALL_COST);
	if (reading || thread->is_charged)
		time_travel_ndelay(reading + (thread->is_charged ? CALL_COST / 2 + chance % CALL_COST : 0));
	if (!thread->is_charged)
		return;
	thread->busy_calls = thread->switches == current->nvcsw ? thread->busy_calls + 1 : 0;
	if (naps_again(thread, syscall, now))
		pause_for(LONG_NAP);
	else if (thread->busy_calls >= POLLING_CALLS || is_observer())
		pause_for(PREEMPTION_MAX);
	else if (syscall == __NR_sched_yield || (chance >> 16) % PREEMPTION_ODDS == 0)
		pause_for((chance >> 32) % PREEMPTION_MAX);
	thread->switches = current->nvcsw;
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
	if (clock->stalled_seconds < SPIN_SECONDS ||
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

void virtual_time_record(int syscall, struct uml_pt_regs *regs)
{
	static const siphash_key_t key;
	/* Python lists the directory of its script, where an unrelated new file must not count as a
	 * difference. */
	const long result = syscall == __NR_getdents64 ? min((long)UPT_AX(regs), 1L) : UPT_AX(regs);
	char line[256];

	if (current->thread.awaited)
		list_del(&current->thread.sleeper);
	current->thread.awaited = 0;
	sample_real_time();
	if (!current->thread.is_charged || is_observer())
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

static ssize_t host_read(struct file *file, char __user *buf, size_t len, loff_t *pos)
{
	const ssize_t n = os_read_file(HOST_FD, transfer, min(len, sizeof(transfer)));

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

/* fsync() waits until the host has sent something. */
static int host_wait(struct file *file, loff_t start, loff_t end, int datasync)
{
	const int r = os_poll(1, &(int){ HOST_FD });

	sampled = 0;
	return min(r, 0);
}

static const struct file_operations host_operations = {
	.read = host_read,
	.write = host_write,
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
