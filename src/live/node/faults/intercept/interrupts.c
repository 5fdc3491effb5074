/* SPDX-License-Identifier: MIT */
#include "live/node/faults/intercept/interrupts.h"

#ifdef __x86_64__

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <sys/wait.h>

#include "util/proc.h"
#include "util/spawn.h"

#define WAKE_SIGNAL SIGRTMAX

#define OPTIONS (long)(PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK)

enum { GUARDS_MAX = 1024, STACK_SIZE = 256 << 10 };
enum { ERESTARTSYS = 512, ERESTARTNOINTR, ERESTARTNOHAND }; /* as in the kernel */

static struct {
	struct guard {
		_Atomic pid_t thread; /* of the program; 0 in a free slot */
		_Atomic pid_t own;    /* the ID of its guard */
	} all[GUARDS_MAX];
	_Atomic bool has_debugger;
} guards;

struct start {
	pid_t thread;
	sem_t attached;
};

static _Thread_local volatile sig_atomic_t is_released;

static struct guard *guard_of(pid_t thread)
{
	for (struct guard *g = guards.all; thread && g < guards.all + GUARDS_MAX; g++)
		if (g->thread == thread)
			return g;
	return NULL;
}

/* ---- in a guard ---- */

/* Return whether the descriptor at @position can make a call wait for a signal, as a pipe or a socket can. */
static bool can_block(const struct gn_call *c, unsigned position)
{
	char link[64];
	struct stat st;

	gn_call_descriptor_path(c, position, link);
	return position && !stat(link, &st) && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode) &&
	       !(gn_call_open_file(c, position).flags & O_NONBLOCK);
}

static bool is_uninterruptible(pid_t thread, const struct user_regs_struct *r)
{
	GN_CLEANUP(gn_call_target_done) struct gn_call_target p = { .fd = -1 };
	const struct gn_call c = { { .pid = (uint32_t)thread,
				     .data.args = { r->rdi, r->rsi, r->rdx, r->r10, r->r8, r->r9 } },
				   gn_call_type_of((int)r->orig_rax) };

	return c.type && !can_block(&c, c.type->fd) && !can_block(&c, c.type->source) &&
	       !(c.type->kind == GN_CALL_OPEN && gn_call_find(&c, c.type->dir, c.type->name, true, &p) > 0 &&
		 S_ISFIFO(p.file.st.stx_mode));
}

/* A traced thread also gets the signals that it ignores. These must not end a wait such as epoll_wait(). */
static void restart_call(pid_t thread, int signal)
{
	struct user_regs_struct r;

	if (ptrace(PTRACE_GETREGS, thread, NULL, &r) || (int64_t)r.orig_rax < 0)
		return;
	if ((int64_t)r.rax == -ERESTARTSYS && is_uninterruptible(thread, &r))
		r.rax = (uint64_t)-ERESTARTNOINTR;
	else if ((int64_t)r.rax == -EINTR && signal != SIGSTOP && signal != SIGCONT)
		r.rax = (uint64_t)-ERESTARTNOHAND;
	else
		return;
	ptrace(PTRACE_SETREGS, thread, NULL, &r);
}

static bool claim(pid_t thread)
{
	if (guard_of(thread))
		return true;
	for (struct guard *g = guards.all; g < guards.all + GUARDS_MAX && !guards.has_debugger; g++) {
		if (atomic_compare_exchange_strong(&g->own, &(pid_t){ 0 }, gettid())) {
			g->thread = thread;
			return true;
		}
	}
	return false;
}

/* Free the caller's slot for @thread, or all its slots if that is 0. */
static void forget(pid_t thread)
{
	const pid_t own = gettid();

	for (struct guard *g = guards.all; g < guards.all + GUARDS_MAX; g++) {
		if (g->own == own && (!thread || g->thread == thread)) {
			g->thread = 0;
			g->own = 0;
		}
	}
}

/* A new program has no handlers. */
static void resume(pid_t thread, int stop)
{
	const bool is_paused = stop >> 8 == PTRACE_EVENT_STOP && (stop & 0xff) != SIGTRAP;
	const bool stays = stop >> 8 != PTRACE_EVENT_EXEC && claim(thread);
	const int signal = stop < NSIG ? stop : 0;

	if (signal)
		restart_call(thread, signal);
	if (!stays)
		forget(thread);
	ptrace(!stays ? PTRACE_DETACH : is_paused ? PTRACE_LISTEN : PTRACE_CONT, thread, NULL, (long)signal);
}

/* Return whether waiting for @thread would take an exit status from the supervisor. */
static bool is_own_child(pid_t thread)
{
	return (pid_t)gn_proc_status(thread, "\nPPid:", 10) == getpid() &&
	       (pid_t)gn_proc_status(thread, "\nTgid:", 10) == thread;
}

/* The guard detaches by exiting, which delivers a signal that it has not passed on. */
static void watch(void)
{
	const int options = WEXITED | __WALL | __WNOTHREAD;
	siginfo_t info;

	pthread_sigmask(SIG_UNBLOCK, GN_SIGSET(WAKE_SIGNAL), NULL);
	while (!is_released && !waitid(P_ALL, 0, &info, options | WSTOPPED | WNOWAIT)) {
		if (info.si_code == CLD_TRAPPED) {
			resume(info.si_pid, info.si_status);
			continue;
		}
		forget(info.si_pid);
		if (is_own_child(info.si_pid))
			usleep(100); /* until the supervisor has reaped it */
		else
			waitid(P_PID, (id_t)info.si_pid, &info, options | WNOHANG);
	}
	forget(0);
}

static void *attach(void *context)
{
	struct start *s = context;
	const bool is_attached = !ptrace(PTRACE_SEIZE, s->thread, NULL, OPTIONS) && claim(s->thread);

	sem_post(&s->attached);
	if (is_attached)
		watch();
	return NULL;
}

void gn_guard_resume(pid_t thread, int stop)
{
	ptrace(PTRACE_SETOPTIONS, thread, NULL, OPTIONS);
	resume(thread, stop);
	watch();
}

/* ---- in the other threads of the supervisor ---- */

static void wake(int signal GN_UNUSED)
{
	is_released = true;
}

void gn_guard_start(pid_t thread)
{
	struct start s = { .thread = thread };
	pthread_attr_t attributes;
	pthread_t own;

	if (guard_of(thread))
		return;
	sigaction(WAKE_SIGNAL, &(struct sigaction){ .sa_handler = wake }, NULL);
	sem_init(&s.attached, 0, 0);
	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	if (!pthread_create(&own, &attributes, attach, &s))
		TEMP_FAILURE_RETRY(sem_wait(&s.attached));
	pthread_attr_destroy(&attributes);
}

/* The other threads of that guard each get a new one. */
bool gn_guard_release(pid_t thread)
{
	const struct guard *g = guard_of(thread);
	const pid_t own = g ? g->own : 0;
	pid_t others[GUARDS_MAX];
	size_t n = 0;

	for (g = guards.all; own && g < guards.all + GUARDS_MAX; g++)
		if (g->own == own && g->thread != thread)
			others[n++] = g->thread;
	while (own && !tgkill(getpid(), own, WAKE_SIGNAL))
		usleep(20);
	while (n && !guards.has_debugger)
		gn_guard_start(others[--n]);
	return own;
}

/* The signals of a defect never arrive during a call. */
static bool installs_interrupting_handler(const struct gn_call *c)
{
	const uint64_t signal = gn_call_argument(c, 1);
	struct {
		uint64_t handler, flags;
	} action = { 0 };

	return c->type->number == SYS_rt_sigaction &&
	       !gn_call_read_memory(c, gn_call_argument(c, 2), &action, sizeof(action)) &&
	       action.handler > (uintptr_t)SIG_IGN && !(action.flags & SA_RESTART) &&
	       !sigismember(GN_SIGSET(SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGSYS),
			    (int)signal);
}

void gn_guard_caller(const struct gn_call *c)
{
	const pid_t thread = (pid_t)c->n.pid;

	if (!c->type || guards.has_debugger)
		return;
	if (c->type->number == SYS_ptrace) {
		guards.has_debugger = true;
		for (size_t i = 0; i < GUARDS_MAX; i++)
			gn_guard_release(guards.all[i].thread);
	} else if (installs_interrupting_handler(c)) {
		GN_EACH_PID (it, "/proc/%d/task", (int)thread)
			gn_guard_start(it.pid);
	}
}

#else

void gn_guard_caller(const struct gn_call *c GN_UNUSED)
{
}

#endif
