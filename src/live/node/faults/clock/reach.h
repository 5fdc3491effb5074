/* SPDX-License-Identifier: MIT */
/* Finds the programs that a clock fault cannot reach, because they lack the vDSO or the preloaded library. */
#pragma once

#include "topo/program.h"
#include "util/err.h"

/* Check whether the library reaches a program that has not started, if its command reveals the executable.
 * Return: 0, or -ENOTSUP with the reason. */
int gn_clock_reaches_command(const struct gn_program *program, struct gn_err *err);

/* Check all processes of a node's PID namespace, whose proc file system is at the path @proc. Return: 0;
 * -ENOTSUP with the reason; or another negative errno if @proc cannot be read. */
int gn_clock_reaches_processes(const char *proc, bool is_traced, struct gn_err *err);

/* Wait until the library has followed the clock, and return whether a process has a timerfd that it does not
 * move. *@due is lowered to the first expiration of a stopped process's timers, on the true wall clock. */
bool gn_clock_misses_timer(const char *proc, int64_t *due);
