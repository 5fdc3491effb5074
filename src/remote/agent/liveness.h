/* SPDX-License-Identifier: MIT */
/* Detects frozen processes, and thaws or kills them. Its stopwatch discounts the caller's own pauses, so that
 * they do not make another process or a peer seem frozen. */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "util/time.h"

enum { GN_SILENCE_SECONDS = 5 };
#define GN_SILENCE_LIMIT (GN_SILENCE_SECONDS * GN_SEC)

/* Measures for how long the caller has been waiting. Time in which the caller itself did not run hardly
 * counts, so a process that was starved or frozen does not blame its peer. Zero the structure to reset it. */
struct gn_stopwatch {
	gn_time read_at;
	gn_dur elapsed;
};

/* Return the elapsed time. Call this function several times per second. */
gn_dur gn_stopwatch_read(struct gn_stopwatch *w);

/* Return for how long @pid has been stopped by a signal or frozen by a cgroup, as measured with @w. A process
 * that merely waits for a CPU or a disk is not frozen. */
gn_dur gn_frozen_for(pid_t pid, struct gn_stopwatch *w);

/* Let @pid run again, as far as the caller is allowed to. */
void gn_thaw(pid_t pid);

/* Kill @pid and thaw it, because the freezer of cgroup version 1 holds even SIGKILL back. */
void gn_kill_frozen(pid_t pid);
