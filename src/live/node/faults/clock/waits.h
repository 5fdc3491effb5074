/* SPDX-License-Identifier: MIT */
/* The system calls that a clock fault concerns, and the conversion of their times. See tracer.h. */
#pragma once

#include "live/node/faults/clock/clock.h"
#include "live/node/faults/intercept/calls.h"

enum gn_wait_kind {
	GN_WAIT_OTHER,
	GN_WAIT_FRAGILE,  /* has a timeout that would begin again if the call were restarted */
	GN_WAIT_DEADLINE, /* ends at an absolute time */
	GN_WAIT_TIMER,	  /* sets or deletes the timerfd or POSIX timer that its first argument names */
};

struct gn_timed_call {
	struct gn_intercept_settings *settings;
	pid_t thread;
	struct seccomp_data data;
	gn_time arrived;
	/* gn_timed_call_convert() sets the following. */
	unsigned position; /* of the argument to replace, counted from 1; or 0 */
	unsigned n_words;  /* to which the new argument points; 0 if it is words[0] itself */
	int64_t words[4];
	enum gn_wait_kind kind;
	bool is_wall;		    /* the call has a deadline on the wall clock */
	struct gn_wall_clock clock; /* for which the call was converted */
};

/* Write the instructions that stop these calls. They expect the call's number in the accumulator, and leave
 * it there for other calls. Return: how many there are. */
unsigned short gn_timed_calls_filter(struct sock_filter code[GN_FILTER_EXTENSION_MAX]);

bool gn_is_timed_call(int number);

/* Return the position of the argument that can take GN_CLOCK_MARK. */
unsigned gn_timed_call_mark(int number);

/* Convert the timeout of @c to true time. Return: 1 if the call needs a new argument or
 * gn_timed_call_finish(), 0 if it can continue as it is, or -EPERM if the thread cannot be inspected. */
int gn_timed_call_convert(struct gn_timed_call *c);

/* Return whether a change of the clock since the conversion of @c has moved its deadline. */
bool gn_timed_call_is_outdated(const struct gn_timed_call *c);

/* Convert what @c has returned to the node's time. @copy is the address of c->words in the thread.
 * Return: the new @result. */
int64_t gn_timed_call_finish(const struct gn_timed_call *c, uint64_t copy, int64_t result);
