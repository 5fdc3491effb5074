/* SPDX-License-Identifier: MIT */
/*
 * The statically linked program of tests/net/clock-programs.sh, for x86-64.
 *
 * clocks hours    print the error of the wall clock in hours, for each way to read it
 * clocks waits    print the shortest and the longest of various waits of 0.4 s, in true seconds
 * clocks spawn    fail to execute a program, then run "clocks hours" by posix_spawn() and from a thread
 * clocks signal   print what a sleep of 100 s and a select() of 100 s have left after a signal, in seconds
 * clocks hidden   make the process non-dumpable, and sleep
 */
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { WAITS = 11, MS = 400 };

static char self[] = "/proc/self/exe";
static double lengths[WAITS];

/* The sixth argument is GN_CLOCK_MARK. The second call clears its register. */
static double true_time(clockid_t id)
{
	struct timespec t;

	syscall(SYS_clock_gettime, id, &t, 0L, 0L, 0L, 0x676e636b00000000L);
	syscall(SYS_getpid, 0L, 0L, 0L, 0L, 0L, 0L);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void hours(void)
{
	struct timespec a, b;
	struct timeval c, d;

	clock_gettime(CLOCK_REALTIME, &a);
	syscall(SYS_clock_gettime, CLOCK_REALTIME_COARSE, &b);
	gettimeofday(&c, NULL);
	syscall(SYS_gettimeofday, &d, NULL);
	const long all[] = { a.tv_sec, b.tv_sec, c.tv_sec, d.tv_sec, time(NULL), syscall(SYS_time, NULL) };

	for (int i = 0; i < 6; i++)
		printf("%ld\n", (all[i] - (long)true_time(CLOCK_REALTIME) + 361800) / 3600 - 100);
}

static struct timespec deadline(clockid_t id)
{
	struct timespec t;

	clock_gettime(id, &t);
	t.tv_nsec += MS * 1000000;
	return (struct timespec){ t.tv_sec + t.tv_nsec / 1000000000, t.tv_nsec % 1000000000 };
}

static void await_timer(clockid_t id, struct timespec at)
{
	const int fd = timerfd_create(id, 0);

	timerfd_settime(fd, TFD_TIMER_ABSTIME, &(struct itimerspec){ .it_value = at }, NULL);
	poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, -1);
}

static void *wait_once(void *context)
{
	static const struct timespec length = { 0, MS * 1000000 };
	double *ret = context;
	const double start = true_time(CLOCK_MONOTONIC);
	const struct timespec wall = deadline(CLOCK_REALTIME), monotonic = deadline(CLOCK_MONOTONIC);
	const long i = ret - lengths;
	int word = 0;

	if (i == 0)
		nanosleep(&length, NULL);
	if (i == 1)
		clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &wall, NULL);
	if (i == 2)
		syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 0, &length);
	if (i == 3)
		syscall(SYS_futex, &word, FUTEX_WAIT_BITSET, 0, &monotonic, NULL, -1);
	if (i == 4)
		syscall(SYS_futex, &word, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 0, &wall, NULL, -1);
	if (i == 5)
		poll(NULL, 0, MS);
	if (i == 6)
		syscall(SYS_select, 0, NULL, NULL, NULL, &(struct timeval){ 0, MS * 1000 });
	if (i == 7)
		pselect(0, NULL, NULL, NULL, &length, NULL);
	if (i == 8)
		epoll_pwait(epoll_create1(0), &(struct epoll_event){ 0 }, 1, MS, NULL);
	if (i >= 9)
		await_timer(i == 9 ? CLOCK_REALTIME : CLOCK_MONOTONIC, i == 9 ? wall : monotonic);
	*ret = true_time(CLOCK_MONOTONIC) - start;
	return NULL;
}

static void waits(void)
{
	pthread_t threads[WAITS];
	double least = 1e9, most = 0;

	for (int i = 0; i < WAITS; i++)
		pthread_create(&threads[i], NULL, wait_once, &lengths[i]);
	for (int i = 0; i < WAITS; i++) {
		pthread_join(threads[i], NULL);
		least = lengths[i] < least ? lengths[i] : least;
		most = lengths[i] > most ? lengths[i] : most;
	}
	printf("%f %f\n", least, most);
}

static void *execute(void *context)
{
	execl(self, self, "hours", NULL);
	return context;
}

static void spawn(void)
{
	pthread_t thread;
	pid_t child;

	execl("/nonexistent", "nonexistent", NULL);
	posix_spawn(&child, self, NULL, NULL, (char *[]){ self, "hours", NULL }, NULL);
	waitpid(child, NULL, 0);
	pthread_create(&thread, NULL, execute, NULL);
	sleep(100);
}

static void ignore(int number)
{
	(void)number;
}

static void interrupted(void)
{
	struct timespec left = { 100, 0 };
	struct timeval remaining = { 100, 0 };

	sigaction(SIGALRM, &(struct sigaction){ .sa_handler = ignore }, NULL);
	setitimer(ITIMER_REAL, &(struct itimerval){ { 0, 200000 }, { 0, 200000 } }, NULL);
	/* On a busy machine, a signal can interrupt a call before its wait has begun. */
	for (int i = 0; i < 50 && left.tv_sec == 100; i++)
		nanosleep(&left, &left);
	for (int i = 0; i < 50 && remaining.tv_sec == 100; i++)
		syscall(SYS_select, 0, NULL, NULL, NULL, &remaining);
	printf("%ld %ld\n", left.tv_sec, remaining.tv_sec);
}

int main(int argc, char **argv)
{
	const char *mode = argv[argc - 1];

	if (!strcmp(mode, "hours"))
		hours();
	if (!strcmp(mode, "waits"))
		waits();
	if (!strcmp(mode, "spawn"))
		spawn();
	if (!strcmp(mode, "signal"))
		interrupted();
	while (!strcmp(mode, "hidden") && !prctl(PR_SET_DUMPABLE, 0, 0, 0, 0))
		usleep(10000);
	return 0;
}
