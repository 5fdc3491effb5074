/* SPDX-License-Identifier: MIT */
#include "live/node/faults/clock/waits.h"

#include <sys/auxv.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>

#define SLACK	      INT64_C(50000) /* ns; Linux's default timer slack, within which a wait is left alone */
#define UNKNOWN_CLOCK INT_MAX

enum { RESTART_BLOCK = 516, VDSO_PAGES = 3 }; /* ERESTART_RESTARTBLOCK */

enum form {
	NONE,
	MILLISECONDS,
	TIMESPEC,
	TIMEVAL,
	TIMER,		/* struct itimerspec */
	INTERVAL_TIMER, /* struct itimerval */
	ALARM,		/* in whole seconds, which cannot express a drift */
	WALL_DEADLINE,
	READING,
};

/* The members from .time on are positions of arguments, counted from 1. They are 0 if the call has none. */
static const struct type {
	int number;
	enum form form;
	uint8_t time, left; /* the timeout or deadline, and where the kernel stores the remaining time */
	uint8_t clock, flags;
	uint8_t mark;		/* if the sixth argument is no int, and is used */
	enum gn_wait_kind kind; /* unless the call has a deadline */
} types[] = {
	{ SYS_futex, TIMESPEC, .time = 4 },
	{ SYS_epoll_pwait, MILLISECONDS, .time = 4, .mark = 1, .kind = GN_WAIT_FRAGILE },
	{ SYS_nanosleep, TIMESPEC, .time = 1, .left = 2 },
	{ SYS_clock_nanosleep, TIMESPEC, .clock = 1, .flags = 2, .time = 3, .left = 4 },
	{ SYS_ppoll, TIMESPEC, .time = 3, .left = 3 },
	{ SYS_pselect6, TIMESPEC, .time = 5, .left = 5, .mark = 1 },
	{ SYS_rt_sigtimedwait, TIMESPEC, .time = 3, .kind = GN_WAIT_FRAGILE },
	{ SYS_timerfd_settime, TIMER, .flags = 2, .time = 3, .kind = GN_WAIT_TIMER },
	{ SYS_timer_settime, TIMER, .flags = 2, .time = 3, .kind = GN_WAIT_TIMER },
	{ SYS_timer_delete, NONE, .kind = GN_WAIT_TIMER },
	{ SYS_setitimer, INTERVAL_TIMER, .time = 2 },
	{ SYS_clock_gettime, READING, .clock = 1 },
	{ SYS_gettimeofday, READING, .time = 0 },
	{ SYS_execve, NONE, .time = 0 },
	{ SYS_execveat, NONE, .time = 0 },
#ifdef __x86_64__
	{ SYS_poll, MILLISECONDS, .time = 3 },
	{ SYS_epoll_wait, MILLISECONDS, .time = 4, .kind = GN_WAIT_FRAGILE },
	{ SYS_select, TIMEVAL, .time = 5, .left = 5 },
	{ SYS_semtimedop, TIMESPEC, .time = 4, .kind = GN_WAIT_FRAGILE },
	{ SYS_mq_timedsend, WALL_DEADLINE, .time = 5 },
	{ SYS_mq_timedreceive, WALL_DEADLINE, .time = 5 },
	{ SYS_alarm, ALARM, .time = 1 },
	{ SYS_time, READING, .time = 0 },
	{ 441 /* epoll_pwait2 */, TIMESPEC, .time = 4, .mark = 1, .kind = GN_WAIT_FRAGILE },
	{ FUTEX_WAITV_CALL, WALL_DEADLINE, .time = 4, .clock = 5 },
#endif
};

static const struct type *type_of(int number)
{
	for (const struct type *t = types; t < types + GN_ARRAY_LEN(types); t++)
		if (t->number == number)
			return t;
	return NULL;
}

static bool is_timer(const struct type *t)
{
	return t->form == TIMER || t->form == INTERVAL_TIMER;
}

bool gn_is_timed_call(int number)
{
	return type_of(number) != NULL;
}

unsigned gn_timed_call_mark(int number)
{
	return type_of(number)->mark ?: 6;
}

/* ---- the filter ---- */

#define LOW(position)  LOAD_AT(offsetof(struct seccomp_data, args) + 8u * ((position)-1u))
#define HIGH(position) LOAD_AT(offsetof(struct seccomp_data, args) + 8u * ((position)-1u) + 4)

/* Calls without a timeout pass, and so do the operations on a futex that never have one. The instructions for
 * each call skip those of the others. */
unsigned short gn_timed_calls_filter(struct sock_filter code[GN_FILTER_EXTENSION_MAX])
{
	unsigned short n = 0;

	for (const struct type *t = types; t < types + GN_ARRAY_LEN(types); t++) {
		const unsigned short first = n++;

		if (t->number == SYS_futex) {
			code[n++] = LOW(2);
			code[n++] = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 31);
			code[n++] = (struct sock_filter)BPF_STMT(BPF_MISC | BPF_TAX, 0);
			code[n++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_IMM, FUTEX_WAITS);
			code[n++] = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_RSH | BPF_X, 0);
			code[n++] = IF(BPF_JSET, 1, 0, 7);
		}
		if (t->time)
			code[n++] = LOW(t->time);
		if (t->form == MILLISECONDS) {
			code[n++] = IF_EQUAL(0, 4, 0);
			code[n++] = IF(BPF_JGT, INT_MAX, 3, 0);
		} else if (t->time) {
			code[n++] = IF_EQUAL(0, 0, 2);
			code[n++] = HIGH(t->time);
			code[n++] = IF_EQUAL(0, 3, 0);
		}
		code[n++] = HIGH(gn_timed_call_mark(t->number));
		code[n++] = IF_EQUAL((uint32_t)(GN_CLOCK_MARK >> 32), 1, 0);
		code[n++] = RETURN(SECCOMP_RET_USER_NOTIF);
		code[n++] = RETURN(SECCOMP_RET_ALLOW);
		code[first] = IF_EQUAL((uint32_t)t->number, 0, (uint8_t)(n - first - 1));
	}
	return n;
}

/* ---- arguments ---- */

static uint64_t argument(const struct gn_timed_call *c, unsigned position)
{
	return position ? c->data.args[position - 1] : 0;
}

/* @unit is the length of the second word's unit. Return: the time, or -1 if it cannot be converted. */
static int64_t from_words(const int64_t words[2], int64_t unit)
{
	const bool is_valid =
		words[0] >= 0 && words[0] < SECONDS_MAX && words[1] >= 0 && words[1] < SECOND / unit;

	return is_valid ? words[0] * SECOND + words[1] * unit : -1;
}

static void to_words(int64_t ns, int64_t unit, int64_t ret[2])
{
	ret[0] = GN_MAX(ns, 0) / SECOND;
	ret[1] = GN_MAX(ns, 0) % SECOND / unit;
}

static void write_words(const struct gn_timed_call *c, uint64_t address, int64_t *words, size_t n)
{
	process_vm_writev(c->thread, &(struct iovec){ words, n * sizeof(*words) }, 1,
			  &(struct iovec){ (void *)(uintptr_t)address, n * sizeof(*words) }, 1, 0);
}

/* ---- before the call ---- */

/* Return whether the call's time is a deadline. @ret_clock is -1 if the clock has no faults. */
static bool find_clock(const struct gn_timed_call *c, const struct type *t, clockid_t *ret_clock)
{
	const int operation = (int)argument(c, 2) & FUTEX_CMD_MASK;

	if (t->number == SYS_futex) {
		const bool is_wall = argument(c, 2) & FUTEX_CLOCK_REALTIME || operation == FUTEX_LOCK_PI;

		*ret_clock = is_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC;
		return operation != FUTEX_WAIT;
	}
	*ret_clock = t->clock		? gn_clock_base((clockid_t)argument(c, t->clock))
		     : t->form == TIMER ? UNKNOWN_CLOCK
					: CLOCK_REALTIME;
	return t->form == WALL_DEADLINE || argument(c, t->flags) & TIMER_ABSTIME;
}

static int64_t shown_at_change(const struct gn_intercept_settings *s, clockid_t base)
{
	return s->clocks[base].since + s->clocks[base].offset;
}

/* A timer does not reveal its clock, but the two candidates are decades apart. */
static int64_t true_deadline(const struct gn_intercept_settings *s, clockid_t base, int64_t shown)
{
	if (base == UNKNOWN_CLOCK)
		base = shown > shown_at_change(s, CLOCK_MONOTONIC) / 2 +
					       shown_at_change(s, CLOCK_REALTIME) / 2
			       ? CLOCK_REALTIME
			       : CLOCK_MONOTONIC;
	const int64_t at =
		s->clocks[base].since + gn_clock_true_length(s->drift_ppm, shown - shown_at_change(s, base));

	return GN_MAX(at, 1); /* 0 would disarm a timer */
}

/* The time that the call has been stopped is part of its timeout. */
static int64_t true_timeout(const struct gn_timed_call *c, int64_t shown)
{
	const int64_t length = gn_clock_true_length(c->settings->drift_ppm, shown);

	return llabs(length - shown) < SLACK ? shown : GN_MAX(length - (int64_t)(gn_now() - c->arrived), 1);
}

/* The kernel's vDSO makes a system call if the clock source demands it, and ours adds the error to that. */
static bool is_from_kernel_vdso(const struct gn_timed_call *c)
{
	const void *own = (const void *)getauxval(AT_SYSINFO_EHDR);
	char start[256];

	for (uint64_t i = 0, page = c->data.instruction_pointer / GN_VDSO_SIZE; own && i < VDSO_PAGES; i++)
		if (!gn_thread_read(c->thread, (page - i) * GN_VDSO_SIZE, start, sizeof(start)) &&
		    !memcmp(start, own, sizeof(start)))
			return true;
	return false;
}

static int convert(struct gn_timed_call *c, const struct type *t)
{
	const struct gn_intercept_settings *s = c->settings;
	const int64_t unit = t->form == TIMEVAL || t->form == INTERVAL_TIMER ? 1000 : 1;
	clockid_t base;
	const bool is_deadline = find_clock(c, t, &base), is_absolute = is_deadline || t->form == READING;

	c->position = c->n_words = 0;
	if (is_deadline && base >= 0 && !is_timer(t)) {
		c->kind = GN_WAIT_DEADLINE;
		c->is_wall = base == CLOCK_REALTIME || base == CLOCK_TAI;
	}
	if (base < 0 ||
	    (!s->drift_ppm && (!is_absolute || (base != UNKNOWN_CLOCK && !s->clocks[base].offset))))
		return 0;
	if (t->form == READING)
		return !is_from_kernel_vdso(c);
	if (t->form == MILLISECONDS) {
		const int shown = (int)argument(c, t->time);

		c->words[0] = GN_MIN((true_timeout(c, shown * MILLION) + MILLION - 1) / MILLION, INT_MAX);
		c->position = shown > 0 && c->words[0] != shown ? t->time : 0;
		return c->position != 0;
	}
	c->n_words = is_timer(t) ? 4 : 2;
	const int r =
		gn_thread_read(c->thread, argument(c, t->time), c->words, c->n_words * sizeof(*c->words));

	if (r < 0)
		return r == -EPERM ? r : 0; /* the call itself reports a bad address */
	for (unsigned i = 0; i < c->n_words; i += 2) {
		const int64_t shown = from_words(c->words + i, unit);
		const int64_t actual = shown <= 0 ? shown
				       : i + 2 < c->n_words
					       ? gn_clock_true_length(s->drift_ppm, shown) /* an interval */
				       : is_deadline ? true_deadline(s, base, shown)
						     : true_timeout(c, shown);

		if (actual != shown) {
			to_words(is_timer(t) ? GN_MAX(actual, unit) : actual, unit,
				 c->words + i); /* 0 disarms */
			c->position = t->time;
		}
	}
	return c->position != 0;
}

/* c->words has the setting of the timer. Programs cancel on a step with the latest possible deadline. */
static bool sets_wall_timer(const struct gn_timed_call *c, const struct type *t)
{
	const int64_t now = (int64_t)gn_wall_now() + c->settings->clocks[CLOCK_REALTIME].offset;

	return argument(c, t->flags) & TIMER_ABSTIME && c->words[2] > now / SECOND / 2 &&
	       (c->words[2] < SECONDS_MAX || argument(c, t->flags) & TFD_TIMER_CANCEL_ON_SET);
}

int gn_timed_call_convert(struct gn_timed_call *c)
{
	const struct type *t = type_of(c->data.nr);

	c->kind = t ? t->kind : GN_WAIT_OTHER;
	c->is_wall = false;
	if (!t || t->form == NONE)
		return t && c->kind != GN_WAIT_TIMER;
	if (t->form == ALARM)
		c->settings->has_periodic_timer |= c->settings->drift_ppm != 0;
	if (t->form == ALARM || (t->form == INTERVAL_TIMER && (int)argument(c, 1) != ITIMER_REAL))
		return 0;
	if (is_timer(t) && !gn_thread_read(c->thread, argument(c, t->time), c->words, sizeof(c->words))) {
		c->is_wall = sets_wall_timer(c, t);
		c->settings->has_periodic_timer |= !c->is_wall && (c->words[0] || c->words[1]);
	}
	/* The number of attempts is bounded, because the main process may be stopped during a change. */
	for (unsigned attempt = 0;; attempt++) {
		const bool is_stable = gn_wall_clock_read(c->settings, &c->clock);
		const int r = convert(c, t);

		/* Only a tracer can tell whether the clock changes before the timer is set. */
		if (attempt == 1000 || (is_stable && c->clock.sequence == c->settings->sequence))
			return r ?: c->kind == GN_WAIT_TIMER && c->is_wall;
		usleep(SLACK / 1000);
	}
}

bool gn_timed_call_is_outdated(const struct gn_timed_call *c)
{
	return (c->is_wall && c->clock.steps != c->settings->steps) ||
	       ((c->is_wall || c->kind == GN_WAIT_DEADLINE) && c->clock.drift_ppm != c->settings->drift_ppm);
}

/* ---- after the call ---- */

static int64_t finish_reading(const struct gn_timed_call *c, const struct type *t, int64_t result)
{
	const clockid_t base = t->clock ? gn_clock_base((clockid_t)argument(c, t->clock)) : CLOCK_REALTIME;
	const uint64_t address = argument(c, t->clock + 1u);
	const int64_t unit = t->clock ? 1 : 1000;
	const bool is_time = !t->clock && t->number != SYS_gettimeofday;
	int64_t words[2] = { -1 };

	if (is_time)
		to_words((int64_t)gn_wall_now(), unit, words);
	else
		gn_thread_read(c->thread, address, words, sizeof(words));
	const int64_t now = from_words(words, unit);

	if (result < 0 || now < 0)
		return result;
	to_words(now + gn_clock_lead(c->settings, base, now), unit, words);
	write_words(c, address, words, is_time ? 1 : 2);
	return is_time ? words[0] : result;
}

int64_t gn_timed_call_finish(const struct gn_timed_call *c, uint64_t copy, int64_t result)
{
	const struct type *t = type_of(c->data.nr);
	const bool is_in_place = t->left == t->time;
	const int64_t unit = t->form == TIMEVAL ? 1000 : 1;
	int64_t words[2];

	if (t->form == READING)
		return finish_reading(c, t, result);
	if (!argument(c, t->left) || (!is_in_place && result != -RESTART_BLOCK) ||
	    gn_thread_read(c->thread, is_in_place ? copy : argument(c, t->left), words, sizeof(words)) < 0)
		return result;
	const int64_t left = from_words(words, unit);

	if (left >= 0) {
		to_words(gn_clock_shown_length(c->settings->drift_ppm, left), unit, words);
		write_words(c, argument(c, t->left), words, 2);
	}
	return result;
}
