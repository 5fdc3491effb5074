/* SPDX-License-Identifier: MIT */
/*
 * Clock faults for any executable, on x86-64. The seccomp filter stops each execve() and each call that has a
 * timeout. A new thread of the process that serves the filter then traces the caller with ptrace(2), for that
 * one call only. After an execve(), it replaces the program's vDSO with vdso.c. In other calls, it converts
 * the timeout to true time, and it is not needed for those while the node's clock is right.
 *
 * The tracer is a thread because Yama lets only ancestors trace. A process serves only one node, so the state
 * is per process.
 *
 * The process remembers each thread's latest call, and each timer with a deadline on the wall clock. One more
 * thread sleeps until the clock changes. It then sets those timers again, and interrupts the waits whose
 * deadlines have moved. The kernel restarts such a wait, so the filter stops it and it is converted again.
 *
 * Every runtime reads the clock through the vDSO. A node has either the tracer or preload.c, so no fault is
 * applied twice.
 */
#pragma once

#include "live/node/faults/clock/waits.h"

/* Return whether the programs of a node with the preparation @prepared are traced. If they have clock faults
 * and are not, they get the preloaded library. */
bool gn_clock_is_traced(unsigned prepared);

/* Switch the functions below on. With @reports, a process that a fault cannot reach fails the run. */
void gn_clock_tracer_init(struct gn_intercept_settings *settings, bool reports);

/* Name the proc file system, which stays open, in a process that has none at /proc. */
void gn_clock_tracer_use_proc(int proc);

/* After pausing a node, continue its helpers that serve a filter, so that they still follow the clock. */
void gn_clock_continue_tracers(void);

/* Like gn_timed_calls_filter(), but write nothing unless the tracer is switched on. */
unsigned short gn_clock_filter(struct sock_filter code[GN_FILTER_EXTENSION_MAX]);

/* If the call @n concerns the clock, answer it on @listener, now or from another thread, and return true. */
bool gn_clock_answer(int listener, const struct seccomp_notif *n);

/* Like execvp(). A fork of a supervisor must not be traced, because it has the supervisor's memory. With the
 * tracer switched on, it therefore executes the vDSO's image first, which executes the program. */
int gn_clock_execvp(const char *name, char *const words[]);
