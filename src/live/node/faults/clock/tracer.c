/* SPDX-License-Identifier: MIT */
/* Applies clock faults with ptrace(2), where the machine allows it: a program is launched so that its
 * execve() is traced, each new executable gets our vDSO, and each timed call gets its converted arguments.
 * tracer.h has the design. */
#include "live/node/faults/clock/tracer.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/timerfd.h>
#include <sys/user.h>
#include <sys/wait.h>

#include "live/node/faults/intercept/interrupts.h"
#include "topo/program.h"
#include "util/compat.h"
#include "util/loop.h"
#include "util/proc.h"
#include "util/spawn.h"

#define WATCHER_NAME "gossipnet-clock" /* of the thread that follows the clock */

static struct {
	struct gn_intercept_settings *settings; /* NULL while the tracer is switched off */
	bool reports;
	uint64_t clock_offset; /* of clock_gettime() in the kernel's vDSO, or 0 */
	int proc;	       /* or AT_FDCWD for /proc */
} tracer = { .proc = AT_FDCWD };

void gn_clock_tracer_use_proc(int proc)
{
	tracer.proc = proc;
}

void gn_clock_continue_tracers(void)
{
	char name[32];

	if (tracer.settings)
		GN_EACH_PID (it, "/proc")
			GN_EACH_PID (thread, "/proc/%d/task", it.pid)
				if (it.pid > 1 && !strcmp(gn_proc_read(name, sizeof(name), AT_FDCWD,
								       "/proc/%d/comm", thread.pid),
							  WATCHER_NAME "\n"))
					kill(it.pid, SIGCONT);
}

unsigned short gn_clock_filter(struct sock_filter code[GN_FILTER_EXTENSION_MAX])
{
	return tracer.settings ? gn_timed_calls_filter(code) : 0;
}

#ifdef __x86_64__

#define INTERRUPT_SIGNAL (SIGRTMAX - 1) /* makes a tracer interrupt its call */

/* Read a file of the proc file system into the array @text. */
#define READ_PROC(text, fmt, ...) \
	gn_proc_read(text, sizeof(text), tracer.proc, "%s" fmt, tracer.proc < 0 ? "/proc/" : "", __VA_ARGS__)

enum {
	RESTART_IF_ASKED = 512, /* ERESTARTSYS */
	RESTART,		/* ERESTARTNOINTR: the kernel repeats the call */
	RESTART_UNLESS_HANDLED, /* ERESTARTNOHAND: it does so unless a signal handler runs */
	RESUME = 516, /* ERESTART_RESTARTBLOCK: it continues to the old deadline, unseen by the filter */
	CALL_STOP = SIGTRAP | 0x80,
	INTERRUPT_STOP = SIGTRAP | PTRACE_EVENT_STOP << 8,
	EXEC_STOP = SIGTRAP | PTRACE_EVENT_EXEC << 8,
	RED_ZONE = 128,	     /* bytes below the stack pointer that belong to the program */
	CODE_SEGMENT = 0x33, /* of a 64-bit program */
	SYSCALL_INSTRUCTION = 0x050f,
	STACK_SIZE = 256 << 10,
	ATTEMPTS = 3,
	RETRY_US = 2000,
};

struct trace {
	struct gn_timed_call call;
	int listener;
	uint64_t id;
	bool was_guarded; /* by interrupts.c, and it has not executed a program since */
	struct user_regs_struct registers;
};

/* ---- controlling a thread ---- */

static long request(const struct trace *t, int what, uint64_t address, uint64_t data)
{
	return syscall(SYS_ptrace, what, t->call.thread, address, data);
}

static bool get_registers(struct trace *t)
{
	return !request(t, PTRACE_GETREGS, 0, (uintptr_t)&t->registers);
}

static bool set_registers(const struct trace *t, const struct user_regs_struct *r)
{
	return !request(t, PTRACE_SETREGS, 0, (uintptr_t)r);
}

static unsigned long long *argument(struct user_regs_struct *r, unsigned position)
{
	return (unsigned long long *[]){ &r->rdi, &r->rsi, &r->rdx, &r->r10, &r->r8, &r->r9 }[position - 1];
}

static uint64_t peek(const struct trace *t, uint64_t address)
{
	uint64_t word = 0;

	request(t, PTRACE_PEEKDATA, address, (uintptr_t)&word);
	return word;
}

static bool poke(const struct trace *t, uint64_t address, const void *data, size_t size)
{
	for (size_t i = 0; i < size; i += sizeof(uint64_t)) {
		uint64_t word = 0;

		memcpy(&word, (const char *)data + i, GN_MIN(sizeof(word), size - i));
		if (request(t, PTRACE_POKEDATA, address + i, word) < 0)
			return false;
	}
	return true;
}

/* Return the kind of the next stop, or 0 if the thread has exited; its status is left to its parent. A thread
 * that executes a program takes the ID of its process. */
static int next_stop(struct trace *t)
{
	const int options = WSTOPPED | __WALL | __WNOTHREAD;
	siginfo_t info;

	do {
		if (waitid(P_ALL, 0, &info, options | WEXITED | WNOWAIT) < 0 || info.si_code != CLD_TRAPPED)
			return 0;
		info.si_pid = 0;
		waitid(P_ALL, 0, &info, options | WNOHANG);
	} while (!info.si_pid);
	t->call.thread = info.si_pid;
	return info.si_status;
}

static int signal_of(int stop)
{
	return stop < CALL_STOP ? stop : 0;
}

/* Run to the next start or end of a call. A SIGSTOP on the way takes effect when the tracer detaches. */
static bool step(struct trace *t)
{
	for (int stop = 0; stop != CALL_STOP;)
		if (request(t, PTRACE_SYSCALL, 0, (uint64_t)signal_of(stop)) < 0 || !(stop = next_stop(t)))
			return false;
	return true;
}

/* ---- replacing the vDSO ---- */

/* Make a call in a thread that is stopped before a syscall instruction. Return: its result, or -Exxx. */
static int64_t inject(struct trace *t, long number, const uint64_t arguments[6])
{
	struct user_regs_struct r = t->registers;

	r.rax = (uint64_t)number;
	for (unsigned i = 0; i < 6; i++)
		*argument(&r, i + 1) = arguments[i];
	for (int stops = set_registers(t, &r) ? 0 : -1; stops >= 0 && step(t);)
		if (++stops == 2)
			return request(t, PTRACE_GETREGS, 0, (uintptr_t)&r) ? -ESRCH : (int64_t)r.rax;
	return -ESRCH;
}

/* A private mapping shows the changes of its file, as long as nobody writes to it. */
static int64_t map_file(struct trace *t, const char *path, uint64_t at, uint64_t size, uint64_t protection)
{
	const uint64_t name = t->registers.rsp - RED_ZONE;
	const int64_t fd = poke(t, name, path, strlen(path) + 1)
				   ? inject(t, SYS_open, (uint64_t[6]){ name, O_RDONLY })
				   : -EPERM;

	if (fd < 0)
		return fd;
	const int64_t address = inject(
		t, SYS_mmap,
		(uint64_t[6]){ at, size, protection, MAP_PRIVATE | (at ? MAP_FIXED : 0), (uint64_t)fd });

	inject(t, SYS_close, (uint64_t[6]){ (uint64_t)fd });
	return address;
}

/* Return the address of the auxiliary vector, which follows the arguments and the environment. */
static uint64_t find_auxv(const struct trace *t)
{
	uint64_t at = t->registers.rsp + 8 * (peek(t, t->registers.rsp) + 2);

	while (peek(t, at))
		at += 8;
	return at + 8;
}

/* Return the address of the value of the type @wanted in the auxiliary vector at @at, or 0. */
static uint64_t find_entry(const struct trace *t, uint64_t at, uint64_t wanted)
{
	for (uint64_t type; (type = peek(t, at)) != wanted; at += 16)
		if (type == AT_NULL)
			return 0;
	return at + 8;
}

/* Some programs, such as those on Rust's rustix, read the kernel's copy of the auxiliary vector. Only
 * PR_SET_MM_MAP changes it without privileges, and needs the whole layout of the process; see proc(5). */
static void update_saved_auxv(struct trace *t, uint64_t auxv)
{
	char text[1024];
	char *at = strrchr(gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/%d/stat", (int)t->call.thread),
			   ')');
	uint64_t field[52] = { 0 };

	for (size_t i = 3; at && i < GN_ARRAY_LEN(field) && (at = strchr(at + 1, ' ')); i++)
		field[i] = strtoull(at, NULL, 10);
	const struct prctl_mm_map map = { .start_code = field[26],
					  .end_code = field[27],
					  .start_stack = field[28],
					  .start_data = field[45],
					  .end_data = field[46],
					  .start_brk = field[47],
					  .brk = field[47],
					  .arg_start = field[48],
					  .arg_end = field[49],
					  .env_start = field[50],
					  .env_end = field[51],
					  .auxv = (void *)(uintptr_t)auxv,
					  .auxv_size = (uint32_t)(find_entry(t, auxv, AT_NULL) + 8 - auxv),
					  .exe_fd = UINT32_MAX };
	const uint64_t copy = t->registers.rsp - RED_ZONE - sizeof(map);

	if (poke(t, copy, &map, sizeof(map)))
		inject(t, SYS_prctl, (uint64_t[6]){ PR_SET_MM, PR_SET_MM_MAP, copy, sizeof(map) });
}

/* The thread is stopped before the first instruction of a new program. Return: NULL, or why that failed. */
static const char *replace_vdso(struct trace *t)
{
	const uint64_t start = t->registers.rip, code = peek(t, start);
	const uint64_t auxv = find_auxv(t), entry = find_entry(t, auxv, AT_SYSINFO_EHDR);
	uint64_t blocked, all = UINT64_MAX;

	if (t->registers.cs != CODE_SEGMENT)
		return "it was built for another architecture";
	if (!entry || request(t, PTRACE_GETSIGMASK, sizeof(all), (uintptr_t)&blocked) ||
	    request(t, PTRACE_POKETEXT, start, SYSCALL_INSTRUCTION))
		return "its executable is not readable, or the kernel has no vDSO";
	request(t, PTRACE_SETSIGMASK, sizeof(all), (uintptr_t)&all);
	const uint64_t clock = tracer.clock_offset ? peek(t, entry) + tracer.clock_offset : 0;
	const int64_t image = map_file(t, GN_CLOCK_VDSO, 0, 2 * GN_VDSO_SIZE, PROT_READ | PROT_EXEC);
	const uint64_t page = (uint64_t)image + GN_VDSO_SIZE;
	const bool is_done =
		image > 0 && map_file(t, GN_INTERCEPT_SETTINGS, page, GN_VDSO_SIZE, PROT_READ) > 0 &&
		poke(t, page - sizeof(clock), &clock, sizeof(clock)) && poke(t, entry, &image, sizeof(image));

	if (is_done)
		update_saved_auxv(t, auxv);
	else if (image > 0) /* reach.c looks for the mapping */
		inject(t, SYS_munmap, (uint64_t[6]){ (uint64_t)image, 2 * GN_VDSO_SIZE });
	request(t, PTRACE_POKETEXT, start, code);
	request(t, PTRACE_SETSIGMASK, sizeof(all), (uintptr_t)&blocked);
	return !set_registers(t, &t->registers) || is_done ? NULL : "it cannot open " GN_CLOCK_VDSO;
}

/* ---- the calls that a change of the clock may concern ---- */

/* A thread's latest call, or the one that set a timer. The entry is free if it has no thread. */
struct entry {
	struct gn_timed_call call;
	pid_t tracer;  /* the thread that traces the call; -1 while it starts; or 0 */
	pid_t process; /* that has the timer */
	int64_t tag;   /* of a timerfd, or 0 */
};

static struct table {
	pthread_mutex_t lock; /* also held to convert and answer a call, and to attach to a thread */
	struct entry *all;
	size_t n, cap;
	pid_t interrupted; /* the thread that visit() is waiting for */
	bool is_watched;
} table;

static _Thread_local volatile pid_t traced;

static void *watch_clock(void *unused);

static bool has_thread(pid_t process, pid_t thread)
{
	return !tgkill(process, thread, 0) || errno != ESRCH;
}

static int id_of(const struct gn_timed_call *c)
{
	return (int)c->data.args[0];
}

static bool is_timerfd(const struct gn_timed_call *c)
{
	return c->data.nr == SYS_timerfd_settime;
}

/* Return the entry of the timer that @c names, or else that of its thread; or NULL. */
static struct entry *find(const struct gn_timed_call *c, bool of_timer)
{
	for (struct entry *e = table.all; e < table.all + table.n; e++)
		if (of_timer ? e->process && id_of(&e->call) == id_of(c) &&
				       is_timerfd(&e->call) == is_timerfd(c) &&
				       has_thread(e->process, c->thread)
			     : !e->process && e->call.thread == c->thread)
			return e;
	return NULL;
}

static void forget(struct entry *e)
{
	*e = (struct entry){ 0 };
}

static bool is_obsolete(const struct entry *e)
{
	char text[1024];
	struct gn_proc_stat st;
	GN_CLEANUP(gn_close_p) int any = e->tag ? timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC) : -1;

	if (any >= 0)
		return !gn_tag_exists(any, F_GETLK, e->tag);
	gn_proc_stat_parse(READ_PROC(text, "%d/stat", (int)(e->process ?: e->call.thread)), &st);
	return !st.state || (st.state == 'Z' && (!e->process || st.threads == 1));
}

/* Entries keep their indexes. Those of ended threads and timers are freed when the table is full. */
static struct entry *add(const struct gn_timed_call *c)
{
	struct entry *e = find(&(struct gn_timed_call){ 0 }, false);

	for (size_t i = 0; !e && table.n == table.cap && !table.interrupted && i < table.n; i++)
		if (is_obsolete(&table.all[i]))
			forget(&table.all[i]);
	e = find(&(struct gn_timed_call){ 0 }, false) ?: GN_APPEND(table.all, table.n, table.cap);
	*e = (struct entry){ *c, .tag = 0 };
	return e;
}

static int borrow_timerfd(const struct entry *e)
{
	GN_CLEANUP(gn_close_p) int process = pidfd_open(e->process, 0);

	return (int)syscall(SYS_pidfd_getfd, process, id_of(&e->call), 0);
}

/* An entry with a tag stays until the tag is gone, because its number may now be that of another timerfd. */
static void remember_timer(const struct gn_timed_call *c)
{
	struct entry *e = find(c, true);
	char status[256];

	if (e && !e->tag)
		forget(e);
	if (!c->is_wall && !e)
		return;
	const char *field = strstr(READ_PROC(status, "%d/status", (int)c->thread), "\nTgid:");

	e = add(c);
	e->process = field ? atoi(field + strlen("\nTgid:")) : c->thread;
	GN_CLEANUP(gn_close_p) int fd = is_timerfd(c) ? borrow_timerfd(e) : -1;

	if (!timerfd_gettime(fd, &(struct itimerspec){ 0 }))
		e->tag = gn_timerfd_tag(fd, c->is_wall ? e->process : 0, id_of(c));
	if (!c->is_wall)
		forget(e);
}

/* Like gn_timed_call_convert(), with the table locked. The thread @by traces the call if that is needed. */
static int convert_and_remember(struct gn_timed_call *c, pid_t by)
{
	const int r = gn_timed_call_convert(c);
	pthread_t watcher;

	*(find(c, false) ?: add(c)) = (struct entry){ *c, r > 0 ? by : 0, .tag = 0 };
	if (c->kind == GN_WAIT_TIMER)
		remember_timer(c);
	if (!table.is_watched && (c->is_wall || c->kind == GN_WAIT_DEADLINE)) {
		table.is_watched = !pthread_create(&watcher, NULL, watch_clock, NULL);
		c->settings->has_missed_wait |= !table.is_watched && tracer.reports;
	}
	return r;
}

/* ---- tracing one call ---- */

/* Without a fault, this is no failure yet. reach.c finds the process if it still exists when one begins. */
static void report(const struct gn_timed_call *c, const char *reason)
{
	char name[32];
	struct gn_err why;
	const bool is_precaution = c->data.nr == SYS_execve || c->data.nr == SYS_execveat ||
				   (c->kind == GN_WAIT_TIMER && c->is_wall);

	if (!tracer.reports || is_precaution > tracer.settings->has_clock_fault)
		return;
	gn_proc_read(name, sizeof(name), AT_FDCWD, "/proc/%d/comm", (int)c->thread);
	gn_fail(&why, 0, "a clock fault cannot reach %.*s: %s", *name ? (int)strcspn(name, "\n") : INT_MAX,
		*name ? name : "a process", reason);
	gn_intercept_report(tracer.settings, &why);
}

/* Let a call continue whose thread cannot be traced. That is no failure if the thread has been killed. */
static void give_up(const struct trace *t, const char *reason)
{
	if (!ioctl(t->listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &t->id))
		report(&t->call, reason);
	gn_seccomp_reply(t->listener, t->id, 0);
}

/* The thread is stopped at the start of a call. That is normally the repetition of the one that the filter
 * stopped, but a signal may have interrupted that one before the tracer attached. */
static void trace_call(struct trace *t)
{
	struct gn_timed_call *c = &t->call;
	struct user_regs_struct before = t->registers, changed = before;
	const uint64_t copy = (before.rsp - RED_ZONE - sizeof(c->words)) & ~UINT64_C(15);

	c->data.nr = (int)before.orig_rax;
	c->data.instruction_pointer = before.rip;
	for (unsigned i = 0; i < 6; i++)
		c->data.args[i] = *argument(&before, i + 1);
	traced = c->thread;
	pthread_sigmask(SIG_UNBLOCK, GN_SIGSET(INTERRUPT_SIGNAL), NULL);
	pthread_mutex_lock(&table.lock);
	const int r = convert_and_remember(c, gettid());

	pthread_mutex_unlock(&table.lock);
	if (r <= 0 || (c->position && !poke(t, copy, c->words, c->n_words * sizeof(*c->words))))
		return;
	unsigned long long *marked = argument(&changed, gn_timed_call_mark(c->data.nr));

	*marked = GN_CLOCK_MARK | (uint32_t)*marked;
	if (c->position)
		*argument(&changed, c->position) = c->n_words ? copy : (uint64_t)c->words[0];
	if (!set_registers(t, &changed) || request(t, PTRACE_SYSCALL, 0, 0) < 0)
		return;
	const int stop = next_stop(t);

	t->was_guarded &= stop && stop != EXEC_STOP;
	if (stop == EXEC_STOP) {
		const char *reason = step(t) && get_registers(t) ? replace_vdso(t) : NULL;

		if (reason && get_registers(t)) /* unless it has been killed */
			report(c, reason);
	} else if (stop && get_registers(t)) {
		for (unsigned i = 1; i <= 6; i++)
			*argument(&t->registers, i) = *argument(&before, i);
		t->registers.rax = (uint64_t)gn_timed_call_finish(c, copy, (int64_t)t->registers.rax);
		if (c->kind == GN_WAIT_DEADLINE && (int64_t)t->registers.rax == -RESUME)
			t->registers.rax = (uint64_t)-RESTART_UNLESS_HANDLED;
		if (c->kind == GN_WAIT_TIMER && gn_timed_call_is_outdated(c)) { /* repeat the call */
			t->registers.rax = before.orig_rax;
			t->registers.rip -= 2;
		}
		set_registers(t, &t->registers);
	}
}

/* Registers can change only before the filter runs, so the call is made to start again. If a signal comes
 * first, the tracer detaches, and the filter will stop the call once more. */
static void *trace(void *context)
{
	GN_CLEANUP(gn_free_p) struct trace *t = context;
	GN_CLEANUP(gn_close_p) int listener = t->listener;
	const struct gn_timed_call first = t->call;

	if (request(t, PTRACE_SEIZE, 0, PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEEXEC) < 0) {
		give_up(t, "it is not dumpable, or a debugger traces it; try \"faults: preload\"");
		return NULL;
	}
	request(t, PTRACE_INTERRUPT, 0, 0);
	gn_seccomp_reply(listener, t->id, -RESTART);
	int stop = next_stop(t);

	if (stop == INTERRUPT_STOP && request(t, PTRACE_SYSCALL, 0, 0) == 0)
		stop = next_stop(t);
	if (stop == CALL_STOP && get_registers(t))
		trace_call(t);
	traced = 0;
	pthread_mutex_lock(&table.lock);
	struct entry *e = find(&first, false);

	if (e)
		forget(e);
	pthread_mutex_unlock(&table.lock);
	close(gn_steal_fd(&listener));
	if (stop && t->was_guarded)
		gn_guard_resume(t->call.thread, stop);
	else
		request(t, PTRACE_DETACH, 0, (uint64_t)signal_of(stop));
	return NULL;
}

static bool start_thread(const struct trace *call)
{
	struct trace *t = gn_alloc(1, sizeof(*t));
	pthread_attr_t attributes;
	pthread_t thread;

	*t = *call;
	t->was_guarded = gn_guard_release(call->call.thread);
	t->listener = fcntl(call->listener, F_DUPFD_CLOEXEC, 0);
	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	const bool has_started = t->listener >= 0 && !pthread_create(&thread, &attributes, trace, t);

	pthread_attr_destroy(&attributes);
	if (!has_started) {
		gn_close_p(&t->listener);
		free(t);
	}
	return has_started;
}

bool gn_clock_answer(int listener, const struct seccomp_notif *n)
{
	if (!tracer.settings || n->data.arch != NATIVE_ARCH || !gn_is_timed_call(n->data.nr))
		return false;
	struct trace t = { .call = { tracer.settings, (pid_t)n->pid, n->data, .arrived = gn_now() },
			   .listener = listener,
			   .id = n->id };

	pthread_mutex_lock(&table.lock);
	const bool is_interrupted = t.call.thread == table.interrupted;
	const int r = is_interrupted ? 0 : convert_and_remember(&t.call, -1);

	if (r == 0)
		gn_seccomp_reply(listener, n->id, is_interrupted ? -RESTART : 0);
	else if (r < 0)
		give_up(&t, "it is not dumpable");
	else if (!start_thread(&t))
		give_up(&t, "the node has too many threads or open files");
	pthread_mutex_unlock(&table.lock);
	return true;
}

/* ---- following a change of the clock, with the table locked ---- */

/* Return false if the thread of @c is known to be in another call. User-Mode Linux does not tell. */
static bool may_be_in(const struct gn_timed_call *c)
{
	char text[16];
	const int number = atoi(READ_PROC(text, "%d/syscall", (int)c->thread));

	return !*text || *text == 'r' /* running */ || number == c->data.nr || number == SYS_restart_syscall;
}

/* Stop @thread, apply @action to it and to the entry @index, and let its call start again. The table is
 * unlocked meanwhile. Return: whether that succeeded. */
static bool visit(pid_t thread, bool (*action)(struct trace *t, struct entry *e), size_t index)
{
	struct trace t = { .call.thread = thread };
	const struct entry *latest = find(&t.call, false);

	if (latest && (latest->tracer || (latest->call.kind == GN_WAIT_FRAGILE && may_be_in(&latest->call))))
		return false;
	const bool was_guarded = gn_guard_release(thread);
	bool is_done = false;

	if (!request(&t, PTRACE_SEIZE, 0, PTRACE_O_TRACESYSGOOD) && !request(&t, PTRACE_INTERRUPT, 0, 0)) {
		table.interrupted = thread;
		pthread_mutex_unlock(&table.lock);
		const int stop = next_stop(&t);

		pthread_mutex_lock(&table.lock);
		table.interrupted = 0;
		if (stop && get_registers(&t)) {
			if (stop == INTERRUPT_STOP && (int64_t)t.registers.orig_rax >= 0 &&
			    (int64_t)t.registers.rax == -EINTR)
				t.registers.rax = (uint64_t)-RESTART_UNLESS_HANDLED;
			is_done = action(&t, &table.all[index]);
			set_registers(&t, &t.registers);
		}
		request(&t, PTRACE_DETACH, 0, (uint64_t)signal_of(stop));
	}
	if (was_guarded)
		gn_guard_start(thread);
	return is_done;
}

/* After a pause, the thread is in restart_syscall(2) or about to call it, with the registers of its wait. */
static bool restart_wait(struct trace *t, struct entry *e)
{
	struct user_regs_struct *r = &t->registers;
	const struct seccomp_data wait = e->call.data;

	forget(e);
	for (unsigned i = 0; i < 6; i++)
		if (*argument(r, i + 1) != wait.args[i])
			return true;
	if ((int64_t)r->rax == -RESUME &&
	    (r->orig_rax == (uint64_t)wait.nr || r->orig_rax == SYS_restart_syscall)) {
		r->orig_rax = (uint64_t)wait.nr;
		r->rax = (uint64_t)-RESTART_UNLESS_HANDLED;
	} else if (r->rax == SYS_restart_syscall && (uint16_t)peek(t, r->rip) == SYSCALL_INSTRUCTION) {
		r->rax = (uint64_t)wait.nr;
	}
	return true;
}

/* Like gn_clock_move_timer(), for the timer that @c set. */
static bool move_timer(struct gn_timed_call *c, struct itimerspec *t)
{
	const int64_t now = (int64_t)gn_wall_now();
	const struct gn_wall_clock from = c->clock;

	while (!gn_wall_clock_read(c->settings, &c->clock))
		sched_yield();
	const bool is_armed = gn_clock_move_timer(&from, &c->clock, now, t);

	memcpy(c->words, t, sizeof(*t));
	return is_armed;
}

/* Only its own process can set a POSIX timer. That process may since have executed another program. */
static bool move_posix_timer(struct trace *t, struct entry *e)
{
	struct trace at = *t;
	const uint64_t id = e->call.data.args[0], copy = t->registers.rsp - RED_ZONE - sizeof(e->call.words);
	uint64_t blocked, all = UINT64_MAX;
	struct itimerspec left;

	at.registers.rip = e->call.data.instruction_pointer - 2;
	at.registers.orig_rax = UINT64_MAX;
	if (!e->process || (uint16_t)peek(t, at.registers.rip) != SYSCALL_INSTRUCTION)
		return true;
	request(t, PTRACE_GETSIGMASK, sizeof(all), (uintptr_t)&blocked);
	request(t, PTRACE_SETSIGMASK, sizeof(all), (uintptr_t)&all);
	const bool is_done = !inject(&at, SYS_timer_gettime, (uint64_t[6]){ id, copy }) &&
			     !gn_thread_read(t->call.thread, copy, &left, sizeof(left)) &&
			     (!move_timer(&e->call, &left) ||
			      (poke(t, copy, &left, sizeof(left)) &&
			       !inject(&at, SYS_timer_settime,
				       (uint64_t[6]){ id, TIMER_ABSTIME, copy, [5] = GN_CLOCK_MARK })));

	request(t, PTRACE_SETSIGMASK, sizeof(all), (uintptr_t)&blocked);
	return is_done;
}

/* Setting a timerfd discards the expirations that have not been read, so one is put back. */
static bool move_timerfd(struct entry *e)
{
	GN_CLEANUP(gn_close_p) int fd = borrow_timerfd(e);
	struct itimerspec left;

	if (!gn_timerfd_has_tag(fd, e->tag) || timerfd_gettime(fd, &left) < 0)
		return false;
	if (!move_timer(&e->call, &left))
		return true;
	const bool has_expired = gn_wait_for(fd, POLLIN, 0);

	return !timerfd_settime(fd, (int)e->call.data.args[1], &left, NULL) &&
	       (!has_expired || !ioctl(fd, TIMERFD_SET_TICKS, &(uint64_t){ 1 }));
}

/* The filter does not stop read(2), so only one that is in progress can report a step. */
static bool cancel_read(struct trace *t, struct entry *e)
{
	const bool is_reading = t->registers.orig_rax == SYS_read &&
				(int)t->registers.rdi == id_of(&e->call) &&
				(int64_t)t->registers.rax == -RESTART_IF_ASKED;

	if (is_reading)
		t->registers.rax = (uint64_t)-ECANCELED;
	return is_reading;
}

/* Return: whether the entry @index now follows the clock, or need not. */
static bool follow(size_t index)
{
	const struct entry e = table.all[index];
	const struct gn_timed_call *c = &e.call;
	const bool cancels = is_timerfd(c) && c->data.args[1] & TFD_TIMER_CANCEL_ON_SET &&
			     c->clock.steps != c->settings->steps;

	if (e.tracer)
		return e.tracer < 0 || !tgkill(getpid(), e.tracer, INTERRUPT_SIGNAL);
	if (!e.process)
		return !may_be_in(c) || visit(c->thread, restart_wait, index);
	if (!cancels && !c->words[0] && !c->words[1] &&
	    c->words[2] + (double)c->words[3] / SECOND < (double)gn_wall_now() / SECOND)
		return true; /* the timer has expired */
	if (is_timerfd(c))
		return (!cancels || visit(c->thread, cancel_read, index)) && move_timerfd(&table.all[index]);
	return (has_thread(e.process, c->thread) && visit(c->thread, move_posix_timer, index)) ||
	       visit(e.process, move_posix_timer, index);
}

static bool is_outdated(size_t index)
{
	return gn_timed_call_is_outdated(&table.all[index].call) && !is_obsolete(&table.all[index]);
}

/* A thread that was busy or exiting gets some time to finish. */
static void *try_to_follow(void *context)
{
	const size_t index = *(size_t *)context;

	pthread_mutex_lock(&table.lock);
	for (unsigned attempt = 1; is_outdated(index) && !follow(index); attempt++) {
		if (attempt == ATTEMPTS) {
			tracer.settings->has_missed_wait |= tracer.reports;
			break;
		}
		pthread_mutex_unlock(&table.lock);
		usleep(RETRY_US);
		pthread_mutex_lock(&table.lock);
	}
	pthread_mutex_unlock(&table.lock);
	return NULL;
}

/* A thread that dies while it is traced remains until its tracer exits, so each entry gets a new tracer. */
static void follow_all(bool of_timers)
{
	pthread_t thread;

	for (size_t i = 0; i < table.n; i++) {
		if ((of_timers ? !table.all[i].process : table.all[i].call.kind != GN_WAIT_DEADLINE) ||
		    !is_outdated(i))
			continue;
		pthread_mutex_unlock(&table.lock);
		if (pthread_create(&thread, NULL, try_to_follow, &i) || pthread_join(thread, NULL))
			tracer.settings->has_missed_wait |= tracer.reports;
		pthread_mutex_lock(&table.lock);
	}
}

static void interrupt(int signal GN_UNUSED)
{
	if (traced)
		ptrace(PTRACE_INTERRUPT, traced, NULL, NULL);
}

/* Timers come first, because a restarted wait may be traced, and its thread then cannot set them. */
static void *watch_clock(void *unused)
{
	prctl(PR_SET_NAME, WATCHER_NAME);
	sigaction(INTERRUPT_SIGNAL, &(struct sigaction){ .sa_handler = interrupt, .sa_flags = SA_RESTART },
		  NULL);
	for (;;) {
		const uint32_t sequence = tracer.settings->sequence;

		pthread_mutex_lock(&table.lock);
		follow_all(true);
		follow_all(false);
		pthread_mutex_unlock(&table.lock);
		gn_clock_await_change(tracer.settings, sequence, NULL);
	}
	return unused;
}

static void clear_table(void)
{
	table = (struct table){ .lock = PTHREAD_MUTEX_INITIALIZER };
}

/* ---- choosing the mechanism ---- */

static int try_tracing(const void *context GN_UNUSED, struct gn_err *err)
{
	prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
	const pid_t child =
		gn_spawn(&(struct gn_spawn_options){ .name = "a probe", .death_signal = SIGKILL }, err);

	while (child == 0)
		pause();
	const long r = child < 0 ? -1 : ptrace(PTRACE_SEIZE, child, 0, 0);

	gn_kill_and_reap(child);
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	return r < 0 ? -EPERM : gn_call_filter_install(GN_PREPARED_CLOCK, err);
}

/* A supervisor lacks the capability that Yama demands from level 2 on. */
bool gn_clock_is_traced(unsigned prepared)
{
	static int works = -1;
	char level[8];

	if (!(prepared & GN_PREPARED_CLOCK) || prepared & GN_PREPARED_PRELOAD)
		return false;
	if (works < 0)
		works = atoi(gn_proc_read(level, sizeof(level), AT_FDCWD,
					  "/proc/sys/kernel/yama/ptrace_scope")) < 2 &&
			gn_run_in_child(try_tracing, NULL, NULL) >= 0;
	return works;
}

#else

bool gn_clock_answer(int listener GN_UNUSED, const struct seccomp_notif *n GN_UNUSED)
{
	return false;
}

bool gn_clock_is_traced(unsigned prepared GN_UNUSED)
{
	return false;
}

static void clear_table(void)
{
}

#endif

/* The vDSO of User-Mode Linux, which lacks clock_getres(), only makes system calls. The filter would stop
 * them, so ours makes its own. */
void gn_clock_tracer_init(struct gn_intercept_settings *settings, bool reports)
{
	void *vdso = dlopen("linux-vdso.so.1", RTLD_LAZY | RTLD_NOLOAD);
	const void *clock =
		vdso && dlsym(vdso, "__vdso_clock_getres") ? dlsym(vdso, "__vdso_clock_gettime") : NULL;

	tracer.settings = settings;
	tracer.reports = reports;
	tracer.clock_offset = clock ? (uintptr_t)clock - getauxval(AT_SYSINFO_EHDR) : 0;
	pthread_atfork(NULL, NULL, clear_table); /* a fork serves other programs */
	gn_call_filter_extend((struct gn_filter_extension){ gn_timed_calls_filter, gn_clock_answer });
	/* The stops of traced threads need not wake the reaper. */
	sigaction(SIGCHLD, &(struct sigaction){ .sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP }, NULL);
}

/* ---- starting a program ---- */

/* Return the file that execvp() would execute, or NULL with errno set. */
static char *find_executable(const char *name)
{
	const char *path = strchr(name, '/') ? "" : getenv("PATH") ?: "/bin:/usr/bin";
	GN_CLEANUP(gn_free_p) char *all = gn_strdup(path);
	int error = ENOENT;

	for (char *rest = all, *entry; *name && (entry = strsep(&rest, ":"));) {
		char *file = gn_format("%s%s%s", entry, *entry ? "/" : "", name);
		struct stat st;
		const bool exists = !stat(file, &st);

		if (exists && S_ISREG(st.st_mode) && !access(file, X_OK))
			return file;
		error = exists || errno == EACCES ? EACCES : error;
		free(file);
	}
	errno = error;
	return NULL;
}

int gn_clock_execvp(const char *name, char *const words[])
{
	size_t n = 0;

	if (!tracer.settings)
		return execvp(name, words);
	while (words[n])
		n++;
	GN_CLEANUP(gn_free_p) char *file = find_executable(name);

	if (!file)
		return -1;
	GN_CLEANUP(gn_free_p) const char **all = gn_alloc(n + 3, sizeof(*all));

	all[0] = "/bin/sh";
	all[1] = file;
	memcpy(all + 2, words, n * sizeof(*words));
	return (int)syscall(SYS_execve, GN_CLOCK_VDSO, all, environ, 0L, 0L, GN_CLOCK_MARK);
}
