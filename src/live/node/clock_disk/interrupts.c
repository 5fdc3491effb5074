/* SPDX-License-Identifier: MIT */
#include "live/node/clock_disk/interrupts.h"

#ifdef __x86_64__

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <sys/wait.h>

#include "util/proc.h"
#include "util/spawn.h"

#define WAKE_SIGNAL SIGRTMAX

enum {
	GUARDS_MAX = 1024,
	STACK_SIZE = 256 << 10,
	RESTART_IF_ASKED = 512,
	RESTART = 513 /* ERESTARTSYS and ERESTARTNOINTR */
};

static struct {
	struct guard {
		_Atomic pid_t thread,
			own; /* the IDs of the program's thread and of the guard; 0 in a free slot */
	} all[GUARDS_MAX];
	pid_t examined[GUARDS_MAX]; /* a cache of threads, by their ID modulo its size */
	uint64_t signals;	    /* those that have had a handler without SA_RESTART, as in SigCgt */
	_Atomic bool has_debugger;
	sem_t attached;
} guards;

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

static void restart_call(pid_t thread)
{
	GN_CLEANUP(gn_place_done) struct gn_place p = { .fd = -1 };
	struct user_regs_struct r;

	if (ptrace(PTRACE_GETREGS, thread, NULL, &r) || (int64_t)r.rax != -RESTART_IF_ASKED)
		return;
	const struct gn_call c = { { .pid = (uint32_t)thread,
				     .data.args = { r.rdi, r.rsi, r.rdx, r.r10, r.r8, r.r9 } },
				   gn_call_type_of((int)r.orig_rax) };

	if (!c.type || can_block(&c, c.type->fd) || can_block(&c, c.type->source) ||
	    (c.type->kind == GN_CALL_OPEN && gn_call_find(&c, c.type->dir, c.type->name, true, &p) > 0 &&
	     S_ISFIFO(p.file.st.stx_mode)))
		return;
	r.rax = (uint64_t)-RESTART;
	ptrace(PTRACE_SETREGS, thread, NULL, &r);
}

static void resume(pid_t thread, int stop)
{
	const bool is_paused = stop >> 8 == PTRACE_EVENT_STOP && (stop & 0xff) != SIGTRAP;

	restart_call(thread);
	ptrace(is_paused ? PTRACE_LISTEN : PTRACE_CONT, thread, NULL, (long)(stop < NSIG ? stop : 0));
}

static struct guard *claim(pid_t thread)
{
	for (struct guard *g = guards.all; g < guards.all + GUARDS_MAX && !guards.has_debugger; g++) {
		if (atomic_compare_exchange_strong(&g->own, &(pid_t){ 0 }, gettid())) {
			g->thread = thread;
			return g;
		}
	}
	return NULL;
}

/* The guard detaches by exiting, which delivers a signal that it has not passed on. A new program has no
 * handlers. */
static void watch(struct guard *g, pid_t thread)
{
	siginfo_t info;

	pthread_sigmask(SIG_UNBLOCK, GN_SIGSET(WAKE_SIGNAL), NULL);
	while (g->thread && !waitid(P_ALL, 0, &info, WSTOPPED | WEXITED | WNOWAIT | __WALL | __WNOTHREAD) &&
	       info.si_code == CLD_TRAPPED) {
		if (info.si_status >> 8 == PTRACE_EVENT_EXEC)
			break;
		resume(thread, info.si_status);
	}
	g->thread = 0;
	g->own = 0;
}

static void *attach(void *id)
{
	const pid_t thread = (pid_t)(intptr_t)id;
	struct guard *g = ptrace(PTRACE_SEIZE, thread, NULL, (long)PTRACE_O_TRACEEXEC) ? NULL : claim(thread);

	sem_post(&guards.attached);
	if (g)
		watch(g, thread);
	return NULL;
}

bool gn_guard_resume(pid_t thread, int stop)
{
	struct guard *g = claim(thread);

	if (!g)
		return false;
	resume(thread, stop);
	watch(g, thread);
	return true;
}

/* ---- in the thread that serves the filter ---- */

static struct guard *guard_of(pid_t thread)
{
	for (struct guard *g = guards.all; thread && guards.signals && g < guards.all + GUARDS_MAX; g++)
		if (g->thread == thread)
			return g;
	return NULL;
}

bool gn_guard_release(pid_t thread)
{
	struct guard *g = guard_of(thread);
	const pid_t own = g ? g->own : 0;

	if (!own || !atomic_compare_exchange_strong(&g->thread, &thread, 0))
		return false;
	while (!tgkill(getpid(), own, WAKE_SIGNAL))
		usleep(20);
	return true;
}

static void wake(int signal GN_UNUSED)
{
}

static void start_guard(pid_t thread)
{
	pthread_attr_t attributes;
	pthread_t own;

	if (guard_of(thread))
		return;
	sigaction(WAKE_SIGNAL, &(struct sigaction){ .sa_handler = wake }, NULL);
	sem_init(&guards.attached, 0, 0);
	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	if (!pthread_create(&own, &attributes, attach, (void *)(intptr_t)thread))
		TEMP_FAILURE_RETRY(sem_wait(&guards.attached));
	pthread_attr_destroy(&attributes);
}

/* The signals of a defect never arrive during a call. */
static bool installs_interrupting_handler(const struct gn_call *c)
{
	const uint64_t signal = gn_call_argument(c, 1);
	struct {
		uint64_t handler, flags;
	} action = { 0 };

	if (c->type->number != SYS_rt_sigaction ||
	    gn_call_read_memory(c, gn_call_argument(c, 2), &action, sizeof(action)) ||
	    action.handler <= (uintptr_t)SIG_IGN || action.flags & SA_RESTART || signal >= NSIG ||
	    sigismember(GN_SIGSET(SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGSYS), (int)signal))
		return false;
	guards.signals |= UINT64_C(1) << (signal - 1);
	return true;
}

/* Threads and forks inherit the handlers. */
static bool may_have_inherited(pid_t thread)
{
	enum { FORKED_WITHOUT_EXEC = 0x40 };
	const pid_t process = (pid_t)gn_proc_status(thread, "\nTgid:", 10);
	char text[256];
	const char *fields =
		strrchr(gn_proc_read(text, sizeof(text), -1, "/proc/%d/stat", (int)process), ')');
	unsigned flags;

	return guard_of(process) ||
	       (fields && sscanf(fields, ") %*c %*d %*d %*d %*d %*d %u", &flags) == 1 &&
		flags & FORKED_WITHOUT_EXEC && gn_proc_status(thread, "\nSigCgt:", 16) & guards.signals);
}

void gn_guard_caller(const struct gn_call *c)
{
	const pid_t thread = (pid_t)c->n.pid;
	pid_t *examined = &guards.examined[c->n.pid % GUARDS_MAX];

	if (!c->type || guards.has_debugger)
		return;
	if (c->type->number == SYS_ptrace) {
		guards.has_debugger = true;
		for (size_t i = 0; i < GUARDS_MAX; i++)
			gn_guard_release(guards.all[i].thread);
	} else if (installs_interrupting_handler(c)) {
		GN_EACH_PID (it, "/proc/%d/task", (int)thread)
			start_guard(it.pid);
	} else if (guards.signals && *examined != thread && may_have_inherited(thread)) {
		start_guard(thread);
	}
	*examined = thread;
}

#else

void gn_guard_caller(const struct gn_call *c GN_UNUSED)
{
}

#endif
