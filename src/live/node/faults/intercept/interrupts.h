/* SPDX-License-Identifier: MIT */
/*
 * Keeps signals from interrupting the calls on files, on x86-64. A signal that arrives before the supervisor
 * has received a stopped call fails that call with EINTR, unless its handler has SA_RESTART. No disk does
 * that.
 *
 * So each thread of a process with such a handler gets a guard: a thread of the supervisor that traces it
 * with ptrace(2), sees only its signals, and lets an interrupted call on a file start again. It also follows
 * the threads and forks that this thread creates.
 */
#pragma once

#include "live/node/faults/intercept/calls.h"

/* Start a guard for the caller of @c if it needs one. A call of ptrace(2) ends all guards, because a thread
 * can have only one tracer. */
void gn_guard_caller(const struct gn_call *c);

/* Give @thread a guard, unless it has one. */
void gn_guard_start(pid_t thread);

/* End the guard of @thread. Return: whether it had one. */
bool gn_guard_release(pid_t thread);

/* Become the guard of @thread, which the calling thread traces, and which is in the @stop that waitid()
 * reported. The calling thread must exit afterwards. */
void gn_guard_resume(pid_t thread, int stop);
