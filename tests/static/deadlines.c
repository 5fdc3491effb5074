/* SPDX-License-Identifier: MIT */
/*
 * The program of tests/net/clock-waits.sh and tests/virtual/clock-waits.sh, for x86-64.
 *
 * deadlines MS [NAME...]
 *     Print "ready", and at SIGUSR2 begin these waits of MS ms, or all if none is named. Print the name of
 *     each, its result, and its length in true ms.
 * deadlines read FD
 *     Wait for an inherited timerfd.
 * deadlines wake
 *     Pass a token between two threads, and print each second whether it still moves.
 *
 * The main thread exits first, so the process ends only if no thread of gossipnet remains in it.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <threads.h>
#include <unistd.h>

static const char all[] =
	"sem sem-clock cond cond-clock mutex mutex-pi read-lock write-lock join join-clock cnd mtx "
	"mq-receive mq-send sleep-until futex timerfd timerfd-periodic timerfd-cancel timer timer-sigwait "
	"monotonic-cond monotonic-sleep monotonic-timerfd "
	"relative-sleep relative-epoll relative-timerfd";

static long ms;
static pthread_barrier_t ready;
static pthread_mutex_t held = PTHREAD_MUTEX_INITIALIZER, held_pi;
static pthread_rwlock_t written = PTHREAD_RWLOCK_INITIALIZER;
static mtx_t held_mtx;

/* The sixth argument is GN_CLOCK_MARK. The second call clears its register. */
static long true_ms(void)
{
	struct timespec t;

	syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &t, 0L, 0L, 0L, 0x676e636b00000000L);
	syscall(SYS_getpid, 0L, 0L, 0L, 0L, 0L, 0L);
	return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static struct timespec after(clockid_t id, long length)
{
	struct timespec t;

	clock_gettime(id, &t);
	t.tv_nsec += length * 1000000;
	return (struct timespec){ t.tv_sec + t.tv_nsec / 1000000000, t.tv_nsec % 1000000000 };
}

static int code(long result)
{
	return result < 0 ? errno : 0;
}

static void *sleep_forever(void *context)
{
	while (pause())
		;
	return context;
}

static int join(bool names_clock, const struct timespec *t)
{
	pthread_t thread;

	pthread_create(&thread, NULL, sleep_forever, NULL);
	const int r = names_clock ? pthread_clockjoin_np(thread, NULL, CLOCK_REALTIME, t)
				  : pthread_timedjoin_np(thread, NULL, t);

	pthread_cancel(thread);
	return r;
}

static int use_queue(const char *name, bool sends, const struct timespec *t)
{
	char path[32], byte = 0;

	snprintf(path, sizeof(path), "/%s", name);
	const mqd_t q =
		mq_open(path, O_RDWR | O_CREAT, 0600, &(struct mq_attr){ .mq_maxmsg = 1, .mq_msgsize = 1 });

	mq_unlink(path);
	return code(sends ? mq_send(q, &byte, 1, 0) ?: mq_timedsend(q, &byte, 1, 0, t)
			  : mq_timedreceive(q, &byte, 1, NULL, t));
}

static int new_timerfd(clockid_t id, int flags, struct timespec first, struct timespec interval)
{
	const int fd = timerfd_create(id, 0);

	timerfd_settime(fd, flags, &(struct itimerspec){ interval, first }, NULL);
	return fd;
}

/* Read until the timer has expired @n times, and close it. */
static int expirations(int fd, uint64_t n, bool polls)
{
	int r = 0;

	for (uint64_t sum = 0, count = 0; sum < n && !r; sum += count)
		r = code(polls ? poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, -1) : 0)
			    ?: code(read(fd, &count, sizeof(count)));
	close(fd);
	return r ?: ETIMEDOUT;
}

/* Wait for a timerfd that has had several descriptors, in the way that @how names. */
static int share_timerfd(const char *how, struct timespec t)
{
	const int fd = timerfd_create(CLOCK_REALTIME, 0), copy = dup2(fd, 99);
	const int flags = TFD_TIMER_ABSTIME | (strcmp(how, "cancel") ? 0 : TFD_TIMER_CANCEL_ON_SET);
	const struct itimerspec setting = { .it_value = t };

	if (strcmp(how, "exit"))
		timerfd_settime(fd, flags, &setting, NULL);
	else if (!fork())
		_exit(timerfd_settime(fd, flags, &setting, NULL));
	if (!strcmp(how, "twice"))
		timerfd_settime(copy, flags, &setting, NULL);
	if (!strcmp(how, "exec"))
		execl("/proc/self/exe", "deadlines", "read", "99", NULL);
	if (!strcmp(how, "dup") || !strcmp(how, "reuse"))
		close(fd);
	if (!strcmp(how, "reuse"))
		new_timerfd(CLOCK_REALTIME, flags, t, setting.it_interval);
	if (strncmp(how, "fork", strlen("fork")))
		return expirations(copy, 1, false);
	if (!fork())
		_exit(expirations(fd, 1, false));
	close(copy);
	if (!strcmp(how, "fork-close"))
		close(fd);
	return code(wait(NULL)) ?: ETIMEDOUT;
}

enum way { HANDLES, ACCEPTS, DELETES };

static int posix_timer(const struct timespec *t, enum way way, const struct timespec *timeout)
{
	struct sigevent event = { .sigev_notify = SIGEV_THREAD_ID,
				  .sigev_signo = SIGUSR1,
				  ._sigev_un._tid = gettid() };
	sigset_t set, before;
	timer_t id;

	sigemptyset(&set);
	sigaddset(&set, SIGUSR1);
	pthread_sigmask(SIG_BLOCK, &set, &before);
	timer_create(CLOCK_REALTIME, &event, &id);
	timer_settime(id, TIMER_ABSTIME, &(struct itimerspec){ .it_value = *t }, NULL);
	if (way == DELETES)
		timer_delete(id);
	if (way == HANDLES && sigsuspend(&before))
		return ETIMEDOUT;
	return sigtimedwait(&set, NULL, timeout) > 0 || errno == EAGAIN ? ETIMEDOUT : errno;
}

/* Return: ETIMEDOUT if the wait has lasted until its end, or another result. */
static int wait_once(const char *name)
{
	const struct timespec t = after(CLOCK_REALTIME, ms), steady = after(CLOCK_MONOTONIC, ms),
			      once = { 0 };
	const struct timespec length = { ms / 1000, ms % 1000 * 1000000 },
			      tenth = { ms / 10000, ms / 10 % 1000 * 1000000 };
	const int absolute = TFD_TIMER_ABSTIME, cancels = absolute | TFD_TIMER_CANCEL_ON_SET;
	pthread_cond_t cond = PTHREAD_COND_INITIALIZER;
	pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	int word = 0, fd = -1;
	sem_t sem;
	cnd_t cnd;
	mtx_t mtx;

	sem_init(&sem, 0, 0);
	cnd_init(&cnd);
	mtx_init(&mtx, mtx_plain);
	mtx_lock(&mtx);
	pthread_mutex_lock(&mutex);
#define WAIT(kind, result)       \
	if (!strcmp(name, kind)) \
	return result
	WAIT("sem", code(sem_timedwait(&sem, &t)));
	WAIT("sem-clock", code(sem_clockwait(&sem, CLOCK_REALTIME, &t)));
	WAIT("cond", pthread_cond_timedwait(&cond, &mutex, &t));
	WAIT("cond-clock", pthread_cond_clockwait(&cond, &mutex, CLOCK_REALTIME, &t));
	WAIT("mutex", pthread_mutex_timedlock(&held, &t));
	WAIT("mutex-pi", pthread_mutex_timedlock(&held_pi, &t));
	WAIT("read-lock", pthread_rwlock_timedrdlock(&written, &t));
	WAIT("write-lock", pthread_rwlock_clockwrlock(&written, CLOCK_REALTIME, &t));
	WAIT("join", join(false, &t));
	WAIT("join-clock", join(true, &t));
	WAIT("cnd", cnd_timedwait(&cnd, &mtx, &t) == thrd_timedout ? ETIMEDOUT : 0);
	WAIT("mtx", mtx_timedlock(&held_mtx, &t) == thrd_timedout ? ETIMEDOUT : 0);
	WAIT("mq-receive", use_queue(name, false, &t));
	WAIT("mq-send", use_queue(name, true, &t));
	WAIT("sleep-until", clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &t, NULL) ?: ETIMEDOUT);
	WAIT("futex",
	     code(syscall(SYS_futex, &word, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 0, &t, NULL, -1)));
	WAIT("timerfd", expirations(new_timerfd(CLOCK_REALTIME, absolute, t, once), 1, true));
	WAIT("timerfd-periodic",
	     expirations(new_timerfd(CLOCK_REALTIME, absolute, after(CLOCK_REALTIME, ms / 10), tenth), 10,
			 false));
	WAIT("timerfd-cancel", expirations(new_timerfd(CLOCK_REALTIME, cancels, t, once), 1, false));
	WAIT("timer", posix_timer(&t, HANDLES, NULL));
	WAIT("timer-sigwait", posix_timer(&t, ACCEPTS, NULL));
	WAIT("monotonic-cond", pthread_cond_clockwait(&cond, &mutex, CLOCK_MONOTONIC, &steady));
	WAIT("monotonic-sleep", clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &steady, NULL) ?: ETIMEDOUT);
	WAIT("monotonic-timerfd", expirations(new_timerfd(CLOCK_MONOTONIC, absolute, steady, once), 1, true));
	WAIT("relative-sleep", clock_nanosleep(CLOCK_REALTIME, 0, &length, NULL) ?: ETIMEDOUT);
	WAIT("relative-epoll",
	     code(epoll_wait(epoll_create1(0), &(struct epoll_event){ 0 }, 1, (int)ms)) ?: ETIMEDOUT);
	WAIT("relative-timerfd", expirations(new_timerfd(CLOCK_REALTIME, 0, length, once), 1, true));
	/* These run only if they are named. */
	if (!strncmp(name, "shared-", strlen("shared-")))
		return share_timerfd(name + strlen("shared-"), t);
	WAIT("polled-cancel", expirations(new_timerfd(CLOCK_REALTIME, cancels, t, once), 1, true));
	WAIT("timer-with-timeout", posix_timer(&t, ACCEPTS, &length));
	WAIT("deleted-timer", posix_timer(&t, DELETES, &length));
	fd = new_timerfd(CLOCK_REALTIME, cancels, t, once);

	if (!strcmp(name, "replaced-timerfd")) /* as systemd does after a step */
		poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, -1);
	const int copy = strcmp(name, "renumbered-timerfd") ? -1 : dup(fd);

	close(fd);
	WAIT("renumbered-timerfd", expirations(copy, 1, false));
	WAIT("replaced-timerfd", code(timerfd_settime(timerfd_create(CLOCK_REALTIME, 0), cancels,
						      &(struct itimerspec){ .it_value = t }, NULL))
					 ?: ETIMEDOUT);
	WAIT("closed-timerfd", nanosleep(&length, NULL) ?: ETIMEDOUT);
	return EINVAL;
}

static void *measure(void *name)
{
	pthread_barrier_wait(&ready);
	const long start = true_ms();
	const int r = wait_once(name);

	printf("%s %s %ld\n", (char *)name, r ? strerrorname_np(r) : "woken", true_ms() - start);
	return NULL;
}

/* ---- wake-ups ---- */

static pthread_cond_t passed = PTHREAD_COND_INITIALIZER;
static _Atomic long passes;

/* A lost wake-up stops the count for good. */
static void *pass(void *side)
{
	const struct timespec never = after(CLOCK_REALTIME, 1000000000);

	for (pthread_mutex_lock(&held);; pthread_cond_signal(&passed)) {
		while (passes % 2 != (long)side)
			pthread_cond_timedwait(&passed, &held, &never);
		usleep(200);
		passes++;
	}
	return NULL;
}

static int pass_token(void)
{
	pthread_t thread;

	for (long side = 0; side < 2; side++)
		pthread_create(&thread, NULL, pass, (void *)side);
	for (long before = 0; !sleep(1); before = passes)
		puts(passes > before ? "passing" : "stuck");
	return 1;
}

static void ignore(int number)
{
	(void)number;
}

static void say_goodbye(void)
{
	puts("exited");
}

int main(int argc, char **argv)
{
	char *names[64], *rest = strdup(all);
	pthread_t threads[64];
	pthread_mutexattr_t inherits;
	sigset_t start, none;
	unsigned n = 0;

	setlinebuf(stdout);
	atexit(say_goodbye);
	sigaction(SIGUSR1, &(struct sigaction){ .sa_handler = ignore }, NULL);
	sigaction(SIGUSR2, &(struct sigaction){ .sa_handler = ignore },
		  NULL); /* a disk fault then guards it */
	if (!strcmp(argv[1], "wake"))
		return pass_token();
	if (!strcmp(argv[1], "read")) {
		const long begin = true_ms();
		const int r = expirations(atoi(argv[2]), 1, false);

		return printf("read %s %ld\n", strerrorname_np(r), true_ms() - begin) < 0;
	}
	sigemptyset(&start);
	sigaddset(&start, SIGUSR2);
	sigprocmask(SIG_BLOCK, &start, &none);
	ms = atol(argv[1]);
	while ((names[n] = argc > 2 ? argv[n + 2] : strsep(&rest, " ")))
		n++;
	pthread_mutexattr_init(&inherits);
	pthread_mutexattr_setprotocol(&inherits, PTHREAD_PRIO_INHERIT);
	pthread_mutex_init(&held_pi, &inherits);
	mtx_init(&held_mtx, mtx_timed);
	mtx_lock(&held_mtx);
	pthread_mutex_lock(&held);
	pthread_mutex_lock(&held_pi);
	pthread_rwlock_wrlock(&written);
	pthread_barrier_init(&ready, NULL, n);
	for (unsigned i = 1; i < n; i++)
		pthread_create(&threads[i], NULL, measure, names[i]);
	puts("ready");
	sigsuspend(&none);
	measure(names[0]);
	for (unsigned i = 1; i < n; i++)
		pthread_join(threads[i], NULL);
	pthread_exit(NULL);
}
