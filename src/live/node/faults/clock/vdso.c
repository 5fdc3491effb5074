/* SPDX-License-Identifier: MIT */
/*
 * The vDSO that tracer.c gives to the programs of a node with clock faults, on x86-64. It reads the kernel's
 * clock and adds the node's error. It is not part of the executable's code; embedded.c carries its image,
 * which must need no relocation. The image is also the launcher through which a program gets this vDSO.
 */
#include <errno.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include "live/node/faults/clock/clock.h"

#ifdef __x86_64__

#define HIDDEN __attribute__((visibility("hidden")))

/* Seconds. Soon after boot, a fast clock can be negative when extrapolated to the start of the second. */
enum { BIAS = 10 };

/* vdso.lds places these. */
extern HIDDEN int (*const volatile kernel_clock_gettime)(clockid_t, struct timespec *);
extern HIDDEN const struct gn_intercept_settings settings;

int __vdso_clock_gettime(clockid_t id, struct timespec *ret);
int __vdso_gettimeofday(struct timeval *ret, void *zone);
time_t __vdso_time(time_t *ret);
HIDDEN void execute(char **stack);

/* Make a call that the filter passes. The mark must not stay in the register for the program's next call. */
static inline long call(long number, long a, long b, long c)
{
	__asm__ volatile("mov %4, %%r9; syscall; xor %%r9d, %%r9d"
			 : "+a"(number)
			 : "D"(a), "S"(b), "d"(c), "r"(GN_CLOCK_MARK)
			 : "rcx", "r9", "r11", "memory", "cc");
	return number;
}

static inline int true_time(clockid_t id, struct timespec *ret)
{
	return kernel_clock_gettime ? kernel_clock_gettime(id, ret)
				    : (int)call(SYS_clock_gettime, id, (long)ret, 0);
}

/* The clock is read under the sequence lock, so that a change of rate never moves it backwards. */
static inline int shown_time(clockid_t id, struct timespec *ret)
{
	const clockid_t base = gn_clock_base(id);

	if (base < 0)
		return true_time(id, ret);
	for (;; call(SYS_sched_yield, 0, 0, 0)) {
		const uint32_t sequence = settings.sequence;
		const int r = true_time(base, ret);
		const int64_t second = ret->tv_sec * SECOND, drift_ppm = settings.drift_ppm;
		struct timespec t = from_ns(second + gn_clock_lead(&settings, base, second) + BIAS * SECOND);

		t.tv_sec -= BIAS;
		if (sequence & 1 || sequence != settings.sequence)
			continue;
		/* The processor converts the whole seconds while it still waits for the nanoseconds. */
		for (t.tv_nsec += ret->tv_nsec + gn_clock_gain(ret->tv_nsec, drift_ppm); t.tv_nsec >= SECOND;
		     t.tv_sec++) {
			t.tv_nsec -= SECOND;
			__asm__(""
				: "+r"(t.tv_nsec)); /* keeps the compiler from making this loop a division */
		}
		*ret = t;
		return r;
	}
}

int __vdso_clock_gettime(clockid_t id, struct timespec *ret)
{
	return shown_time(id, ret);
}

int __vdso_gettimeofday(struct timeval *ret, void *zone)
{
	struct timespec t = { 0 };

	shown_time(CLOCK_REALTIME, &t);
	if (ret)
		*ret = (struct timeval){ t.tv_sec, t.tv_nsec / 1000 };
	return zone ? (int)call(SYS_gettimeofday, 0, (long)zone, 0) : 0;
}

time_t __vdso_time(time_t *ret)
{
	struct timespec t = { 0 };

	shown_time(CLOCK_REALTIME, &t);
	if (ret)
		*ret = t.tv_sec;
	return t.tv_sec;
}

/* ---- the image as a program; see gn_clock_execvp() ---- */

__asm__(".text\n"
	".globl start\n"
	".hidden start\n"
	"start: mov %rsp, %rdi\n"
	"call execute\n");

static long execve_filtered(const char *path, char **words, char **environment)
{
	long r = SYS_execve;

	__asm__ volatile("syscall"
			 : "+a"(r)
			 : "D"(path), "S"(words), "d"(environment)
			 : "rcx", "r11", "memory");
	return r;
}

/* The arguments are the path of a shell, the path of the program, and the program's own arguments. */
__attribute__((used)) void execute(char **stack)
{
	static const char message[] = ": cannot be executed; check its format and its interpreter\n";
	char **words = stack + 1, **environment = words + (long)stack[0] + 1;
	char *const path = words[1];
	long r = execve_filtered(path, words + 2, environment), length = 0;

	if (r == -ENOEXEC) { /* a script without "#!" */
		words[1] = words[0];
		words[2] = path;
		r = execve_filtered(words[1], words + 1, environment);
	}
	while (path[length])
		length++;
	call(SYS_write, 2, (long)path, length);
	call(SYS_write, 2, (long)message, sizeof(message) - 1);
	call(SYS_exit, r == -ENOENT ? 127 : 126, 0, 0);
}

#endif
