// SPDX-License-Identifier: GPL-2.0
/*
 * Supports the search for the cause of a failure: lets debuggers work while the clock stands still, finds the
 * moment of a crash, and keeps its core file.
 */
#include <linux/ctype.h>
#include <linux/file.h>
#include <linux/fs_struct.h>
#include <linux/module.h>
#include <linux/pid_namespace.h>
#include <linux/pipe_fs_i.h>
#include <linux/ptrace.h>
#include <linux/sched/signal.h>
#include <linux/tty.h>
#include <linux/utsname.h>
#include <net/net_namespace.h>
#include <virtual_thread.h>

#undef MODULE_PARAM_PREFIX
#define MODULE_PARAM_PREFIX "virtual_time."

enum { CORES_MAX = 4, WRAPPER_DELAY_MAX = 100 * NSEC_PER_MSEC };

/* Time zero of the run, or 0 before it is known. */
static unsigned long long zero;
module_param(zero, ullong, 0200);

/* ---- debuggers ---- */

static struct task_struct *debugger; /* the latest one, until it exits */
static struct file *input;	     /* its standard input */

static void set_debugger(struct task_struct *task)
{
	if (input)
		fput(input);
	input = task ? fget(0) : NULL;
	debugger = task;
}

void virtual_time_debug(void)
{
	thread_of(current)->is_debugger = true;
	set_debugger(current);
	virtual_time_lift_limit();
}

bool virtual_time_is_being_stopped(struct task_struct *task)
{
	return task_sigpending(task) && task->ptrace && thread_of(task->parent)->is_debugger;
}

/* A debugger replaces the supervisor that traces @task for clock or disk faults. Return whether it has. */
int virtual_time_take_over(struct task_struct *task)
{
	if (thread_of(current)->is_debugger && !thread_of(task->parent)->is_debugger)
		__ptrace_unlink(task);
	return !task->ptrace;
}

/* No signal stops a thread that waits for a slow disk, but its registers are as good as those of a stopped
 * one. */
static void stop_in_place(struct task_struct *task)
{
	static kernel_siginfo_t stop = { { .si_signo = SIGSTOP, .si_code = SI_KERNEL } };

	flush_sigqueue(&task->pending);
	task->jobctl |= JOBCTL_TRACED;
	task->exit_code = SIGSTOP;
	task->last_siginfo = &stop;
	group_send_sig_info(SIGCHLD, SEND_SIG_PRIV, task->parent, PIDTYPE_TGID);
	__wake_up_parent(task, task->parent);
}

static bool is_input_awaited(void)
{
	const struct pipe_inode_info *pipe = get_pipe_info(input, false);
	dev_t device = file_inode(input)->i_rdev;

	if (pipe)
		return !list_empty(&pipe->rd_wait.head);
	return MAJOR(device) == UNIX98_PTY_SLAVE_MAJOR &&
	       waitqueue_active(&((struct tty_file_private *)input->private_data)->tty->read_wait);
}

/* All tasks wait. Return whether the clock may advance, which it must not while a debugger waits for its
 * user. */
int virtual_time_may_advance(void)
{
	struct task_struct *process, *task;

	if (!input)
		return true;
	for_each_process_thread(process, task)
	{
		if (virtual_time_is_being_stopped(task) && task->__state & TASK_UNINTERRUPTIBLE &&
		    sigismember(&task->pending.signal, SIGSTOP))
			stop_in_place(task);
	}
	if (!need_resched())
		virtual_time_hear_host(is_input_awaited());
	return !need_resched();
}

long virtual_time_next_thread(void)
{
	struct task_struct *process, *task;

	guard(rcu)();
	for_each_process_thread(process, task)
	{
		if (thread_of(task)->due == ktime_get_ns() + 1)
			return task->pid;
	}
	return 0;
}

/* ---- crashes ---- */

/* A process that exits with the status of a child that has just failed, as a shell does, is not the cause. */
void virtual_time_exit(int code)
{
	const struct virtual_thread *self = thread_of(current->group_leader);
	struct virtual_thread *parent = thread_of(current->real_parent->group_leader);
	const int status = code & 0x7f ? 128 + (code & 0x7f) : code >> 8;
	const u64 now = ktime_get_ns();
	const bool is_wrapper = self->failure.status == status && now - self->failure.at < WRAPPER_DELAY_MAX;

	if (current->group_leader == debugger)
		set_debugger(NULL);
	if (status)
		parent->failure =
			(typeof(parent->failure)){ is_wrapper ? self->failure.cause : now, now, status };
}

long virtual_time_exit_lag(void)
{
	const struct virtual_thread *self = thread_of(current->group_leader);

	return self->failure.at == ktime_get_ns() ? self->failure.at - self->failure.cause : 0;
}

/* The result is outside the file systems of the nodes. */
static struct file *create_in_result(const char *name, const char *suffix)
{
	struct path root __free(path_put) = {};
	char path[160];

	snprintf(path, sizeof(path), "/dev/result/cores/%s.%s", name, suffix);
	get_fs_root(init_pid_ns.child_reaper->fs, &root);
	scoped_with_kernel_creds()
	{
		return file_open_root(&root, path, O_CREAT | O_EXCL | O_WRONLY | O_LARGEFILE, 0600);
	}
}

static void save_origin(const char *name)
{
	struct file *file __free(fput) = create_in_result(name, "stack");
	char *buffer __free(kfree) = kmalloc(PATH_MAX, GFP_KERNEL | __GFP_NOFAIL);
	const char *path = file_path(current->mm->exe_file, buffer, PATH_MAX);
	char *text __free(kfree) =
		kasprintf(GFP_KERNEL, "%u %s", current->nsproxy->net_ns->ns.inum, IS_ERR(path) ? "" : path);

	if (!IS_ERR(file) && text)
		kernel_write(file, text, strlen(text), &(loff_t){ 0 });
}

/*
 * Return the new file NODE.PROCESS.TIME.core for a process that dies of @signal, or NULL. The file with the
 * suffix .stack receives the inode number of the network namespace, and the path of the executable. A program
 * forbids its core files with a hard limit of 0.
 */
struct file *virtual_time_create_core(int signal)
{
	static unsigned int n;
	const u64 now = ktime_get_ns();
	char name[128];

	if (is_observer() || signal == SIGQUIT || !rlimit_max(RLIMIT_CORE) || n++ >= CORES_MAX)
		return NULL;
	snprintf(name, sizeof(name), "%s.%s.%llums", utsname()->nodename, current->group_leader->comm,
		 zero && now > zero ? (now - zero) / NSEC_PER_MSEC : 0);
	for (char *c = name; *c; c++)
		*c = isascii(*c) && (isalnum(*c) || strchr(".-", *c)) ? *c : '_';
	struct file *core = create_in_result(name, "core");

	if (IS_ERR(core))
		return NULL;
	save_origin(name);
	return core;
}
