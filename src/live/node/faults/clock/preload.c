/* SPDX-License-Identifier: MIT */
/*
 * The library that is preloaded into the programs of a node with clock faults where tracer.h does not apply.
 * It is not part of the executable's code; embedded.c carries its image.
 *
 * The library adds the node's clock error to each reading of a clock, and converts each timeout and deadline
 * back to true time. Reading a clock takes no lock and allocates nothing, because allocators such as
 * jemalloc read the clock while they initialize.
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
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <threads.h>
#include <unistd.h>

#include "live/node/faults/clock/clock.h"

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
static int (*_Atomic next_clock_gettime)(clockid_t, struct timespec *);

/* A program must not run with the true clock unnoticed, so it ends if the settings are missing. */
static const struct gn_intercept_settings *settings(void)
{
	static const char message[] = "gossipnet: cannot map " GN_INTERCEPT_SETTINGS "\n";

	if (mapped)
		return mapped;
	const int fd = (int)syscall(SYS_openat, AT_FDCWD, GN_INTERCEPT_SETTINGS, O_RDONLY | O_CLOEXEC);
	const void *page = mmap(NULL, sizeof(*mapped), PROT_READ, MAP_SHARED, fd, 0);

	if (page == MAP_FAILED) {
		syscall(SYS_write, STDERR_FILENO, message, sizeof(message) - 1);
		_exit(126);
	}
	close(fd);
	mapped = page;
	return page;
}

__attribute__((constructor)) static void initialize(void)
{
	settings();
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
	const int64_t ms = gn_clock_true_length(settings(), shown);

	return ms < INT_MAX ? (int)ms : INT_MAX;
}

static const struct timespec *true_timeout(const struct timespec *t, struct timespec *buffer)
{
	if (!is_convertible(t))
		return t;
	*buffer = from_ns(gn_clock_true_length(settings(), to_ns(t)));
	return buffer;
}

static const struct timespec *true_deadline(clockid_t id, const struct timespec *t, struct timespec *buffer)
{
	if (!is_convertible(t) || gn_clock_base(id) < 0)
		return t;
	const struct reading now = read_clock(gn_clock_base(id));
	const int64_t at = now.actual + gn_clock_true_length(settings(), to_ns(t) - now.shown);

	*buffer = from_ns(at > 0 ? at : 1); /* 0 would disarm a timer */
	return buffer;
}

/* Condition variables and timers do not reveal their clock. The two candidates are decades apart. */
static clockid_t clock_of(const struct timespec *deadline)
{
	const int64_t middle = read_clock(CLOCK_MONOTONIC).shown / 2 + read_clock(CLOCK_REALTIME).shown / 2;

	return deadline->tv_sec > middle / SECOND ? CLOCK_REALTIME : CLOCK_MONOTONIC;
}

#define TIMEOUT(t)	   true_timeout(t, &(struct timespec){ 0 })
#define DEADLINE(clock, t) true_deadline(clock, t, &(struct timespec){ 0 })

static struct timespec shown_length(const struct timespec *actual)
{
	if (!is_convertible(actual) || to_ns(actual) > TIMEOUT_MAX)
		return *actual;
	return from_ns(to_ns(actual) + gn_clock_gain(to_ns(actual), settings()->drift_ppm));
}

/* ---- sleeping ---- */

int clock_nanosleep(clockid_t id, int flags, const struct timespec *t, struct timespec *left)
{
	if (gn_clock_base(id) < 0)
		return NEXT(clock_nanosleep)(id, flags, t, left);
	if (flags & TIMER_ABSTIME)
		return NEXT(clock_nanosleep)(id, flags, DEADLINE(id, t), left);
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

int pthread_cond_timedwait(pthread_cond_t *restrict c, pthread_mutex_t *restrict m,
			   const struct timespec *restrict t)
{
	return NEXT_VERSION(pthread_cond_timedwait, "GLIBC_2.3.2")(c, m, DEADLINE(clock_of(t), t));
}

int pthread_cond_clockwait(pthread_cond_t *restrict c, pthread_mutex_t *restrict m, clockid_t id,
			   const struct timespec *restrict t)
{
	return NEXT(pthread_cond_clockwait)(c, m, id, DEADLINE(id, t));
}

/* Define the two functions that wait for a @type until a deadline: on the wall clock, and on any clock. */
#define WAITS(type, timed, clocked)                                                         \
	int timed(type *restrict object, const struct timespec *restrict t)                 \
	{                                                                                   \
		return NEXT(timed)(object, DEADLINE(CLOCK_REALTIME, t));                    \
	}                                                                                   \
	int clocked(type *restrict object, clockid_t id, const struct timespec *restrict t) \
	{                                                                                   \
		return NEXT(clocked)(object, id, DEADLINE(id, t));                          \
	}

WAITS(sem_t, sem_timedwait, sem_clockwait)
WAITS(pthread_mutex_t, pthread_mutex_timedlock, pthread_mutex_clocklock)
WAITS(pthread_rwlock_t, pthread_rwlock_timedrdlock, pthread_rwlock_clockrdlock)
WAITS(pthread_rwlock_t, pthread_rwlock_timedwrlock, pthread_rwlock_clockwrlock)

int cnd_timedwait(cnd_t *restrict c, mtx_t *restrict m, const struct timespec *restrict t)
{
	return NEXT(cnd_timedwait)(c, m, DEADLINE(CLOCK_REALTIME, t));
}

int mtx_timedlock(mtx_t *restrict m, const struct timespec *restrict t)
{
	return NEXT(mtx_timedlock)(m, DEADLINE(CLOCK_REALTIME, t));
}

int pthread_timedjoin_np(pthread_t thread, void **ret, const struct timespec *t)
{
	return NEXT(pthread_timedjoin_np)(thread, ret, DEADLINE(CLOCK_REALTIME, t));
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
	const clockid_t id = a[1] & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;

	if (operation == FUTEX_WAIT)
		a[3] = (long)true_timeout((const struct timespec *)a[3], &buffer);
	else if (operation == FUTEX_WAIT_BITSET)
		a[3] = (long)true_deadline(id, (const struct timespec *)a[3], &buffer);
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
	buffer->it_value =
		absolute ? *DEADLINE(clock_of(&t->it_value), &t->it_value) : *TIMEOUT(&t->it_value);
	return buffer;
}

int timerfd_settime(int fd, int flags, const struct itimerspec *t, struct itimerspec *old)
{
	struct itimerspec buffer;

	return NEXT(timerfd_settime)(fd, flags, true_timer(t, flags & TFD_TIMER_ABSTIME, &buffer), old);
}

int timer_settime(timer_t id, int flags, const struct itimerspec *restrict t, struct itimerspec *restrict old)
{
	struct itimerspec buffer;

	t = true_timer(t, flags & TIMER_ABSTIME, &buffer);
	return NEXT_VERSION(timer_settime, "GLIBC_2.3.3")(id, flags, t, old);
}
