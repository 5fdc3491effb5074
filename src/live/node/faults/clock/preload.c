/* SPDX-License-Identifier: MIT */
/*
 * The library that is preloaded into the programs of a node with clock faults where tracer.h does not apply.
 * It is not part of the executable's code; embedded.c carries its image.
 *
 * The library adds the node's clock error to each reading of a clock, and converts each timeout and deadline
 * back to true time. Reading a clock takes no lock and allocates nothing, because allocators such as
 * jemalloc read the clock while they initialize.
 *
 * A process that has used a deadline on the wall clock gets a thread that sleeps until the clock changes.
 * That thread sets the timers again, and sends a signal to each thread that waits for such a deadline. The
 * library cannot record a gap, so it tags its timers, and reach.h finds those that the thread misses.
 *
 * libfaketime 0.9.10 cannot do this job: it deadlocks with jemalloc (Redis), and it either steps the
 * monotonic clock with the wall clock, so that sem_clockwait() never returns, or makes clock_nanosleep() on
 * that clock fail. Python needs both functions.
 */
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <threads.h>

#include "live/node/faults/clock/clock.h"

/* glibc exports these functions without declaring them. */
int __libc_allocate_rtsig(int is_lowest);
ssize_t __read(int fd, void *buffer, size_t size);

/* Before glibc 2.36, dlsym() finds the oldest version of a symbol, so a later @version must be named. */
static void *find_next(const char *name, const char *version)
{
	void *function = version ? dlvsym(RTLD_NEXT, name, version) : NULL;

	return function ? function : dlsym(RTLD_NEXT, name);
}

/* The definition of the function @name that this library hides. */
#define NEXT(name) NEXT_VERSION(name, NULL)
#define NEXT_VERSION(name, version)                       \
	({                                                \
		static void *_Atomic next;                \
		if (!next)                                \
			next = find_next(#name, version); \
		(__typeof__(&name))(void *)next;          \
	})

static const struct gn_intercept_settings *_Atomic mapped;
static void *_Atomic own_handle;
static int own_signal; /* the program sees a SIGRTMAX that is lower by one */
static int (*_Atomic next_clock_gettime)(clockid_t, struct timespec *);

/* A program must not run with the true clock unnoticed. */
static _Noreturn void fail(const char *message)
{
	syscall(SYS_write, STDERR_FILENO, message, strlen(message));
	_exit(126);
}

static const struct gn_intercept_settings *settings(void)
{
	if (mapped)
		return mapped;
	const int fd = (int)syscall(SYS_openat, AT_FDCWD, GN_INTERCEPT_SETTINGS, O_RDONLY | O_CLOEXEC);
	const void *page = mmap(NULL, sizeof(*mapped), PROT_READ, MAP_SHARED, fd, 0);

	if (page == MAP_FAILED)
		fail("gossipnet: cannot map " GN_INTERCEPT_SETTINGS "\n");
	close(fd);
	mapped = page;
	return page;
}

static void reset_in_child(void);

__attribute__((constructor)) static void initialize(void)
{
	settings();
	pthread_atfork(NULL, NULL, reset_in_child);
	own_signal = __libc_allocate_rtsig(false);
	next_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
	own_handle = dlopen(GN_CLOCK_LIBRARY, RTLD_LAZY | RTLD_NOLOAD);
}

/* ---- looking up symbols ---- */

static void *(*_Atomic next_dlsym)(void *, const char *);

/* A lookup in the handle of a library skips preloaded ones. Java 11 finds clock_gettime() in that way. */
__attribute__((noinline)) static void *find_in_library(void *handle, const char *name)
{
	void *own = next_dlsym(own_handle, name);
	Dl_info place;
	const bool is_own = own && dladdr(own, &place) && !strcmp(place.dli_fname, GN_CLOCK_LIBRARY);
	const void *hidden = is_own ? next_dlsym(RTLD_NEXT, name) : NULL;
	void *found = next_dlsym(handle, name); /* last, for dlerror() */

	return found && found == hidden ? own : found;
}

/* RTLD_NEXT and RTLD_DEFAULT depend on the return address, so the last call must be compiled as a jump. */
void *dlsym(void *restrict handle, const char *restrict name)
{
	static const char *const versions[] = { "GLIBC_2.34", "GLIBC_2.2.5", "GLIBC_2.17",
						"GLIBC_2.27", "GLIBC_2.0",   "GLIBC_2.2",
						"GLIBC_2.3",  "GLIBC_2.4",   "GLIBC_2.36" };

	for (size_t i = 0; !next_dlsym && i < sizeof(versions) / sizeof(*versions); i++)
		next_dlsym = dlvsym(RTLD_NEXT, "dlsym", versions[i]);
	if (own_handle && handle != RTLD_NEXT && handle != RTLD_DEFAULT)
		return find_in_library(handle, name);
	return next_dlsym(handle, name);
}

/* ---- reading clocks ---- */

/* Other libraries' constructors may run before ours, when dlsym() is not safe yet. */
static int true_time(clockid_t id, struct timespec *ret)
{
	return next_clock_gettime ? next_clock_gettime(id, ret) : (int)syscall(SYS_clock_gettime, id, ret);
}

struct reading {
	int64_t actual, shown;
};

/* The clock is read under the sequence lock, so that a change of rate never moves it backwards. */
static struct reading read_clock(clockid_t base)
{
	const struct gn_intercept_settings *s = settings();
	struct timespec t = { 0 };

	for (;; sched_yield()) {
		const uint32_t sequence = s->sequence;

		true_time(base, &t);
		const int64_t now = to_ns(&t), shown = now + gn_clock_lead(s, base, now);

		if (!(sequence & 1) && sequence == s->sequence)
			return (struct reading){ now, shown };
	}
}

static struct timespec shown_time(clockid_t base)
{
	return from_ns(read_clock(base).shown);
}

int clock_gettime(clockid_t id, struct timespec *ret)
{
	if (gn_clock_base(id) < 0)
		return true_time(id, ret);
	*ret = shown_time(gn_clock_base(id));
	return 0;
}

int gettimeofday(struct timeval *restrict ret, void *restrict zone)
{
	struct timeval *volatile optional = ret; /* glibc declares it non-NULL, but accepts NULL */
	const struct timespec t = shown_time(CLOCK_REALTIME);

	if (optional)
		*optional = (struct timeval){ t.tv_sec, t.tv_nsec / 1000 };
	return zone ? (int)syscall(SYS_gettimeofday, 0L, zone) : 0;
}

time_t time(time_t *ret)
{
	const time_t now = shown_time(CLOCK_REALTIME).tv_sec;

	if (ret)
		*ret = now;
	return now;
}

int timespec_get(struct timespec *ret, int base)
{
	if (base != TIME_UTC)
		return NEXT(timespec_get)(ret, base);
	*ret = shown_time(CLOCK_REALTIME);
	return base;
}

/* ---- converting timeouts and deadlines to true time ---- */

static int true_ms(int shown)
{
	const int64_t ms = gn_clock_true_length(settings()->drift_ppm, shown);

	return ms < INT_MAX ? (int)ms : INT_MAX;
}

static const struct timespec *true_timeout(const struct timespec *t, struct timespec *buffer)
{
	if (!is_convertible(t))
		return t;
	*buffer = from_ns(gn_clock_true_length(settings()->drift_ppm, to_ns(t)));
	return buffer;
}

static const struct timespec *true_deadline(clockid_t id, const struct timespec *t, struct timespec *buffer)
{
	if (!is_convertible(t) || gn_clock_base(id) < 0)
		return t;
	const struct reading now = read_clock(gn_clock_base(id));
	const int64_t at = now.actual + gn_clock_true_length(settings()->drift_ppm, to_ns(t) - now.shown);

	*buffer = from_ns(at > 0 ? at : 1); /* 0 would disarm a timer */
	return buffer;
}

/* Condition variables and timers do not reveal their clock. The two candidates are decades apart. */
static clockid_t clock_of(const struct timespec *deadline)
{
	const int64_t middle = read_clock(CLOCK_MONOTONIC).shown / 2 + read_clock(CLOCK_REALTIME).shown / 2;

	return deadline->tv_sec > middle / SECOND ? CLOCK_REALTIME : CLOCK_MONOTONIC;
}

#define TIMEOUT(t) true_timeout(t, &(struct timespec){ 0 })

static struct timespec shown_length(const struct timespec *actual)
{
	if (!is_convertible(actual))
		return *actual;
	return from_ns(gn_clock_shown_length(settings()->drift_ppm, to_ns(actual)));
}

/* ---- waits that follow a change of the clock ---- */

enum { IDLE, WAITING, SIGNALING };

/* By thread ID. Unlike a list, this survives a wait that is canceled or left by longjmp(). */
static _Atomic char threads[TAG_THREADS];
static _Atomic pid_t last_thread, watcher;

static _Thread_local __attribute__((tls_model("initial-exec"))) struct wait {
	clockid_t clock;
	struct timespec shown, actual;
	volatile bool is_moved;
} current;

/* What a wait must restore, since it may be in a signal handler that has interrupted another one. */
struct outer {
	pid_t thread; /* 0 if the deadline is not on the wall clock */
	char state;
	sigset_t mask;
	struct wait wait;
};

static void start_watcher(void);

/* The C library repeats an interrupted wait for a lock or a condition, and the kernel then reads the deadline
 * again. The thread remains a waiter meanwhile, so it misses no wake-up. */
static void move_wait(int signal __attribute__((unused)))
{
	true_deadline(current.clock, &current.shown, &current.actual);
	current.is_moved = true;
}

static void begin_wait(clockid_t id, const struct timespec *t, struct outer *ret)
{
	const bool is_wall = is_convertible(t) && (gn_clock_base(id) == CLOCK_REALTIME || id == CLOCK_TAI);
	sigset_t own;

	ret->thread = is_wall && own_signal > 0 ? gettid() : 0;
	if (!ret->thread)
		return;
	start_watcher();
	ret->wait = current;
	current = (struct wait){ id, *t, *t, false };
	for (pid_t last = last_thread; last < ret->thread;)
		atomic_compare_exchange_weak(&last_thread, &last, ret->thread);
	sigemptyset(&own);
	sigaddset(&own, own_signal);
	pthread_sigmask(SIG_UNBLOCK, &own, &ret->mask);
	ret->state = atomic_exchange(&threads[ret->thread], WAITING) == IDLE ? IDLE : WAITING;
}

static const struct timespec *convert_wait(void)
{
	do {
		current.is_moved = false;
		true_deadline(current.clock, &current.shown, &current.actual);
		atomic_signal_fence(memory_order_seq_cst);
	} while (current.is_moved);
	return &current.actual;
}

/* A wait can time out before the signal arrives, for example after a pause. */
static bool is_early(clockid_t id, const struct timespec *t)
{
	return is_convertible(t) && read_clock(gn_clock_base(id)).shown < to_ns(t);
}

static bool must_repeat(int code)
{
	return code == EINTR ? current.is_moved
			     : code == ETIMEDOUT && is_early(current.clock, &current.shown);
}

static bool change_state(pid_t thread, char from, char to)
{
	return atomic_compare_exchange_strong(&threads[thread], &from, to);
}

/* A signal that is on its way must not interrupt the program's next call. */
static void end_wait(const struct outer *o)
{
	while (!change_state(o->thread, WAITING, o->state))
		sched_yield();
	pthread_sigmask(SIG_SETMASK, &o->mask, NULL);
	current = o->wait;
	if (o->state == WAITING)
		move_wait(0);
}

/* Evaluate @call, in which `deadline` is the true form of the time @t on the clock @id. @code is the error
 * number that its result `r` stands for. */
#define WAIT(id, t, call, code)                                                                      \
	({                                                                                           \
		struct timespec converted;                                                           \
		struct outer outer;                                                                  \
		const struct timespec *deadline;                                                     \
		__typeof__(call) r;                                                                  \
		begin_wait(id, t, &outer);                                                           \
		do {                                                                                 \
			deadline = outer.thread ? convert_wait() : true_deadline(id, t, &converted); \
			r = call;                                                                    \
		} while (outer.thread && must_repeat(code));                                         \
		if (outer.thread)                                                                    \
			end_wait(&outer);                                                            \
		r;                                                                                   \
	})
#define CODE  (r < 0 ? errno : (int)r) /* of a function that returns 0 if it succeeds */
#define ERRNO (r < 0 ? errno : 0)

/* ---- sleeping ---- */

int clock_nanosleep(clockid_t id, int flags, const struct timespec *t, struct timespec *left)
{
	if (gn_clock_base(id) < 0)
		return NEXT(clock_nanosleep)(id, flags, t, left);
	if (flags & TIMER_ABSTIME)
		return WAIT(id, t, NEXT(clock_nanosleep)(id, flags, deadline, left), r ?: ETIMEDOUT);
	const int code = NEXT(clock_nanosleep)(id, flags, TIMEOUT(t), left);

	if (code == EINTR && left)
		*left = shown_length(left);
	return code;
}

int nanosleep(const struct timespec *t, struct timespec *left)
{
	const int code = clock_nanosleep(CLOCK_MONOTONIC, 0, t, left);

	if (code)
		errno = code;
	return code ? -1 : 0;
}

int usleep(useconds_t us)
{
	const struct timespec t = gn_timespec(us * GN_USEC);

	return nanosleep(&t, NULL);
}

unsigned sleep(unsigned seconds)
{
	struct timespec t = { .tv_sec = seconds };

	return nanosleep(&t, &t) ? (unsigned)t.tv_sec : 0;
}

/* ---- waiting for descriptors ---- */

int poll(struct pollfd *fds, nfds_t n, int ms)
{
	return NEXT(poll)(fds, n, true_ms(ms));
}

int ppoll(struct pollfd *fds, nfds_t n, const struct timespec *t, const sigset_t *mask)
{
	return NEXT(ppoll)(fds, n, TIMEOUT(t), mask);
}

/* Programs that are built with _FORTIFY_SOURCE call these two functions instead. */
int __poll_chk(struct pollfd *fds, nfds_t n, int ms, size_t size);
int __ppoll_chk(struct pollfd *fds, nfds_t n, const struct timespec *t, const sigset_t *mask, size_t size);

int __poll_chk(struct pollfd *fds, nfds_t n, int ms, size_t size)
{
	return NEXT(__poll_chk)(fds, n, true_ms(ms), size);
}

int __ppoll_chk(struct pollfd *fds, nfds_t n, const struct timespec *t, const sigset_t *mask, size_t size)
{
	return NEXT(__ppoll_chk)(fds, n, TIMEOUT(t), mask, size);
}

int epoll_wait(int fd, struct epoll_event *events, int n, int ms)
{
	return NEXT(epoll_wait)(fd, events, n, true_ms(ms));
}

int epoll_pwait(int fd, struct epoll_event *events, int n, int ms, const sigset_t *mask)
{
	return NEXT(epoll_pwait)(fd, events, n, true_ms(ms), mask);
}

#if __GLIBC_PREREQ(2, 35)
int epoll_pwait2(int fd, struct epoll_event *events, int n, const struct timespec *t, const sigset_t *mask)
{
	return NEXT(epoll_pwait2)(fd, events, n, TIMEOUT(t), mask);
}
#endif

int pselect(int n, fd_set *restrict in, fd_set *restrict out, fd_set *restrict other,
	    const struct timespec *restrict t, const sigset_t *restrict mask)
{
	return NEXT(pselect)(n, in, out, other, TIMEOUT(t), mask);
}

/* Linux stores the remaining time in @t. */
int select(int n, fd_set *restrict in, fd_set *restrict out, fd_set *restrict other,
	   struct timeval *restrict t)
{
	struct timespec length = { t ? t->tv_sec : -1, t ? t->tv_usec * 1000 : 0 };

	if (!t || !is_convertible(&length))
		return NEXT(select)(n, in, out, other, t);
	true_timeout(&length, &length);
	*t = (struct timeval){ length.tv_sec, length.tv_nsec / 1000 };
	const int r = NEXT(select)(n, in, out, other, t);

	length = shown_length(&(struct timespec){ t->tv_sec, t->tv_usec * 1000 });
	*t = (struct timeval){ length.tv_sec, length.tv_nsec / 1000 };
	return r;
}

/* ---- waiting for threads ---- */

/* The thread was no waiter while it took the mutex again, so an early timeout becomes a spurious wake-up. */
static int wait_for_condition(pthread_cond_t *c, pthread_mutex_t *m, clockid_t id, const struct timespec *t,
			      bool names_clock)
{
	const int code =
		WAIT(id, t,
		     names_clock ? NEXT(pthread_cond_clockwait)(c, m, id, deadline)
				 : NEXT_VERSION(pthread_cond_timedwait, "GLIBC_2.3.2")(c, m, deadline),
		     0);

	return code == ETIMEDOUT && id == CLOCK_REALTIME && is_early(id, t) ? 0 : code;
}

int pthread_cond_timedwait(pthread_cond_t *restrict c, pthread_mutex_t *restrict m,
			   const struct timespec *restrict t)
{
	return wait_for_condition(c, m, clock_of(t), t, false);
}

int pthread_cond_clockwait(pthread_cond_t *restrict c, pthread_mutex_t *restrict m, clockid_t id,
			   const struct timespec *restrict t)
{
	return wait_for_condition(c, m, id, t, true);
}

/* Define the two functions that wait for a @type until a deadline: on the wall clock, and on any clock. */
#define WAITS(type, timed, clocked)                                                         \
	int timed(type *restrict object, const struct timespec *restrict t)                 \
	{                                                                                   \
		return WAIT(CLOCK_REALTIME, t, NEXT(timed)(object, deadline), CODE);        \
	}                                                                                   \
	int clocked(type *restrict object, clockid_t id, const struct timespec *restrict t) \
	{                                                                                   \
		return WAIT(id, t, NEXT(clocked)(object, id, deadline), CODE);              \
	}

WAITS(sem_t, sem_timedwait, sem_clockwait)
WAITS(pthread_mutex_t, pthread_mutex_timedlock, pthread_mutex_clocklock)
WAITS(pthread_rwlock_t, pthread_rwlock_timedrdlock, pthread_rwlock_clockrdlock)
WAITS(pthread_rwlock_t, pthread_rwlock_timedwrlock, pthread_rwlock_clockwrlock)

/* glibc's C11 types are those of POSIX. */
int cnd_timedwait(cnd_t *restrict c, mtx_t *restrict m, const struct timespec *restrict t)
{
	const int code =
		wait_for_condition((pthread_cond_t *)c, (pthread_mutex_t *)m, CLOCK_REALTIME, t, false);

	return !code ? thrd_success : code == ETIMEDOUT ? thrd_timedout : thrd_error;
}

int mtx_timedlock(mtx_t *restrict m, const struct timespec *restrict t)
{
	return WAIT(CLOCK_REALTIME, t, NEXT(mtx_timedlock)(m, deadline), r == thrd_timedout ? ETIMEDOUT : 0);
}

int pthread_timedjoin_np(pthread_t thread, void **ret, const struct timespec *t)
{
	return WAIT(CLOCK_REALTIME, t, NEXT(pthread_timedjoin_np)(thread, ret, deadline), CODE);
}

#if __GLIBC_PREREQ(2, 31)
int pthread_clockjoin_np(pthread_t thread, void **ret, clockid_t id, const struct timespec *t)
{
	return WAIT(id, t, NEXT(pthread_clockjoin_np)(thread, ret, id, deadline), CODE);
}
#endif

int mq_timedsend(mqd_t queue, const char *message, size_t size, unsigned priority, const struct timespec *t)
{
	return WAIT(CLOCK_REALTIME, t, NEXT(mq_timedsend)(queue, message, size, priority, deadline), ERRNO);
}

ssize_t mq_timedreceive(mqd_t queue, char *restrict message, size_t size, unsigned *restrict priority,
			const struct timespec *restrict t)
{
	return WAIT(CLOCK_REALTIME, t, NEXT(mq_timedreceive)(queue, message, size, priority, deadline),
		    ERRNO);
}

/* The standard libraries of Rust and C++ wait for a futex through this function. jemalloc calls it while it
 * initializes, and dlsym() allocates memory before glibc 2.34. */
#if __GLIBC_PREREQ(2, 34)
long syscall(long number, ...)
{
	struct timespec buffer;
	va_list list;
	long a[6];

	va_start(list, number);
	for (int i = 0; i < 6; i++)
		a[i] = va_arg(list, long);
	va_end(list);
	const int operation = number == SYS_futex ? (int)a[1] & FUTEX_CMD_MASK : -1;
	const bool is_wall = a[1] & FUTEX_CLOCK_REALTIME || operation == FUTEX_LOCK_PI;
	const clockid_t id = number == FUTEX_WAITV_CALL ? (clockid_t)a[4]
			     : is_wall			? CLOCK_REALTIME
							: CLOCK_MONOTONIC;
	const struct timespec *t = (const struct timespec *)a[3];

	if (operation == FUTEX_WAIT)
		a[3] = (long)true_timeout(t, &buffer);
	else if (number == FUTEX_WAITV_CALL ||
		 (operation >= 0 && operation < 32 && FUTEX_WAITS >> operation & 1))
		return WAIT(id, t, NEXT(syscall)(number, a[0], a[1], a[2], deadline, a[4], a[5]), ERRNO);
	return NEXT(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
#endif

/* ---- timers ---- */

static const struct itimerspec *true_timer(const struct itimerspec *t, bool absolute,
					   struct itimerspec *buffer)
{
	if (!t || (!t->it_value.tv_sec && !t->it_value.tv_nsec))
		return t;
	buffer->it_interval = *TIMEOUT(&t->it_interval);
	buffer->it_value = absolute ? *true_deadline(clock_of(&t->it_value), &t->it_value, &buffer->it_value)
				    : *TIMEOUT(&t->it_value);
	return buffer;
}

/* A timer that has or had a deadline on the wall clock. */
struct timer {
	int fd; /* or -1 for the POSIX timer @id */
	timer_t id;
	int twin;    /* a timerfd with the setting of the POSIX timer, which /proc does not show */
	int64_t tag; /* of @fd or @twin */
	int flags;
	bool is_wall;
	bool is_canceled; /* by a step; it has been made to expire, and gets @setting back when it is read */
	struct itimerspec setting;
	struct gn_wall_clock clock; /* for which it was set */
};

static struct {
	pthread_mutex_t lock;
	struct timer *all;
	_Atomic size_t n;
	_Atomic bool has_canceled; /* any of them so far */
} timers = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void block_signals(sigset_t *ret_mask)
{
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, ret_mask);
}

/* Signals are blocked, because their handlers may set timers. Return: the given timer, or NULL. */
static struct timer *lock_timers(int fd, timer_t id, sigset_t *ret_mask)
{
	block_signals(ret_mask);
	pthread_mutex_lock(&timers.lock);
	for (size_t i = 0; i < timers.n; i++)
		if (timers.all[i].fd == fd && timers.all[i].id == id)
			return &timers.all[i];
	return NULL;
}

static void unlock_timers(const sigset_t *mask)
{
	pthread_mutex_unlock(&timers.lock);
	pthread_sigmask(SIG_SETMASK, mask, NULL);
}

static struct timer *add_timer(void)
{
	if (!(timers.all = realloc(timers.all, (timers.n + 1) * sizeof(*timers.all))))
		fail("gossipnet: out of memory for clock faults\n");
	return &timers.all[timers.n++];
}

static int set_true_timer(const struct timer *t, const struct itimerspec *setting, struct itimerspec *old)
{
	if (t->fd < 0 && gn_timerfd_has_tag(t->twin, t->tag))
		NEXT(timerfd_settime)(t->twin, t->flags & TIMER_ABSTIME, setting, NULL);
	return t->fd >= 0 ? NEXT(timerfd_settime)(t->fd, t->flags, setting, old)
			  : NEXT_VERSION(timer_settime, "GLIBC_2.3.3")(t->id, t->flags, setting, old);
}

static bool is_readable(int fd)
{
	return poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, 0) > 0;
}

/* Setting a timerfd discards the expirations that have not been read, so one is put back. */
static void move_timer(struct timer *t)
{
	const struct gn_wall_clock from = t->clock;
	struct timespec now;

	if (!t->is_wall || t->is_canceled ||
	    (t->fd >= 0 ? !gn_timerfd_has_tag(t->fd, t->tag) || timerfd_gettime(t->fd, &t->setting)
			: NEXT_VERSION(timer_gettime, "GLIBC_2.3.3")(t->id, &t->setting)))
		return;
	true_time(CLOCK_REALTIME, &now);
	while (!gn_wall_clock_read(settings(), &t->clock))
		sched_yield();
	const bool has_expired = is_readable(t->fd);
	const bool is_armed = gn_clock_move_timer(&from, &t->clock, to_ns(&now), &t->setting);

	if (t->fd >= 0 && t->flags & TFD_TIMER_CANCEL_ON_SET && from.steps != t->clock.steps) {
		t->is_canceled = true;
		timers.has_canceled = true;
		set_true_timer(t, &(struct itimerspec){ .it_value.tv_nsec = 1 }, NULL);
	} else if (is_armed && !set_true_timer(t, &t->setting, NULL) && has_expired) {
		ioctl(t->fd, TIMERFD_SET_TICKS, &(uint64_t){ 1 });
	}
}

static void close_twin(const struct timer *t)
{
	if (t && t->fd < 0 && gn_timerfd_has_tag(t->twin, t->tag) && !gn_timerfd_tag(t->twin, 0, 0))
		syscall(SYS_close, t->twin); /* unlike close(), no cancellation point */
}

static void tag_timer(struct timer *t, const struct itimerspec *setting)
{
	while (t->is_wall && !watcher)
		sched_yield();
	if (t->fd >= 0) {
		t->tag = gn_timerfd_tag(t->fd, t->is_wall ? watcher : 0, t->fd);
	} else if (t->is_wall) {
		t->twin = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC);
		t->tag = gn_timerfd_tag(t->twin, watcher, TAG_TWIN);
		NEXT(timerfd_settime)(t->twin, TIMER_ABSTIME, setting, NULL);
	}
	if (t->is_wall && !t->tag)
		fail("gossipnet: cannot track a timer for clock faults; raise the limit on open files\n");
}

static int set_timer(struct timer t, const struct itimerspec *shown, struct itimerspec *old)
{
	const bool is_absolute = t.flags & TIMER_ABSTIME;
	const struct itimerspec *actual;
	sigset_t mask;

	t.is_wall = shown && is_absolute && clock_of(&shown->it_value) == CLOCK_REALTIME;
	if (t.is_wall)
		start_watcher();
	else if (!timers.n)
		return set_true_timer(&t, true_timer(shown, is_absolute, &t.setting), old);
	struct timer *entry = lock_timers(t.fd, t.id, &mask);

	do {
		gn_wall_clock_read(settings(), &t.clock);
		actual = true_timer(shown, is_absolute, &t.setting);
	} while (t.clock.sequence != settings()->sequence);
	/* The program may have replaced a canceled timerfd with one of the same number. */
	const bool reports_step = entry && entry->is_canceled && t.is_wall &&
				  t.flags & TFD_TIMER_CANCEL_ON_SET && is_readable(t.fd);
	const int r = set_true_timer(&t, actual, old);

	if (!r) {
		close_twin(entry);
		tag_timer(&t, actual);
	}
	if (!r && (entry || t.is_wall))
		*(entry ?: add_timer()) = t;
	unlock_timers(&mask);
	return !r && reports_step ? (errno = ECANCELED, -1) : r;
}

int timerfd_settime(int fd, int flags, const struct itimerspec *t, struct itimerspec *old)
{
	return fd < 0 ? (errno = EBADF, -1) : set_timer((struct timer){ .fd = fd, .flags = flags }, t, old);
}

int timer_settime(timer_t id, int flags, const struct itimerspec *restrict t, struct itimerspec *restrict old)
{
	return set_timer((struct timer){ .fd = -1, .id = id, .flags = flags }, t, old);
}

int timer_delete(timer_t id)
{
	sigset_t mask;
	struct timer *t = lock_timers(-1, id, &mask);

	close_twin(t);
	if (t)
		*t = timers.all[--timers.n];
	unlock_timers(&mask);
	return NEXT_VERSION(timer_delete, "GLIBC_2.3.3")(id);
}

ssize_t read(int fd, void *buffer, size_t size)
{
	const ssize_t n = __read(fd, buffer, size);
	sigset_t mask;

	if (n != sizeof(uint64_t) || !timers.has_canceled)
		return n;
	struct timer *t = lock_timers(fd, NULL, &mask);
	const bool is_canceled = t && t->is_canceled && !set_true_timer(t, &t->setting, NULL);

	if (is_canceled) {
		t->is_canceled = false;
		t->clock.steps = settings()->steps;
		move_timer(t);
	}
	unlock_timers(&mask);
	return is_canceled ? (errno = ECANCELED, -1) : n;
}

/* ---- the thread that watches the clock ---- */

static _Atomic bool is_watched, has_main_exited, is_watcher_polling;

static void signal_waiters(void)
{
	sigaction(own_signal, &(struct sigaction){ .sa_handler = move_wait }, NULL);
	for (pid_t thread = 1; thread <= last_thread; thread++) {
		if (threads[thread] == WAITING && change_state(thread, WAITING, SIGNALING)) {
			tgkill(getpid(), thread, own_signal);
			change_state(thread, SIGNALING, WAITING);
		}
	}
}

/* Once the main thread has exited, the process ends with the last of the others, which must not be this one.
 * The directory has a link for each thread, besides its own two. */
static void *watch_clock(void *argument)
{
	struct stat st;

	watcher = gettid();
	for (uint32_t seen = (uint32_t)(uintptr_t)argument;;) {
		is_watcher_polling = has_main_exited;
		gn_clock_await_change(settings(), seen,
				      is_watcher_polling ? &(struct timespec){ 0, SECOND / 10 } : NULL);
		if (is_watcher_polling && !stat("/proc/self/task", &st) && st.st_nlink <= 4)
			return NULL;
		if (seen == settings()->sequence)
			continue;
		seen = settings()->sequence;
		pthread_mutex_lock(&timers.lock);
		for (size_t i = 0; i < timers.n; i++)
			move_timer(&timers.all[i]);
		pthread_mutex_unlock(&timers.lock);
		signal_waiters();
	}
}

static void start_watcher(void)
{
	const uint32_t seen = settings()->sequence;
	sigset_t mask;
	pthread_t thread;

	if (is_watched)
		return;
	block_signals(&mask);
	if (!atomic_exchange(&is_watched, true) &&
	    pthread_create(&thread, NULL, watch_clock, (void *)(uintptr_t)seen))
		fail("gossipnet: cannot start the thread for clock faults; raise the limit on processes\n");
	pthread_sigmask(SIG_SETMASK, &mask, NULL);
}

/* A single wakeup would be lost if the watcher were just about to sleep. */
void pthread_exit(void *result)
{
	if (gettid() == getpid())
		has_main_exited = true;
	while (has_main_exited && is_watched && !is_watcher_polling) {
		syscall(SYS_futex, &settings()->sequence, (long)FUTEX_WAKE, (long)INT_MAX, 0L, 0L, 0L);
		sched_yield();
	}
	NEXT(pthread_exit)(result);
	__builtin_unreachable();
}

/* A child inherits no thread and no POSIX timer. Both processes would move a timerfd, so only the parent
 * does. */
static void reset_in_child(void)
{
	is_watched = false;
	watcher = 0;
	has_main_exited = is_watcher_polling = false;
	timers.n = 0;
	timers.lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
}
