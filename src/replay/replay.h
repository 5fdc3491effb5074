/* SPDX-License-Identifier: MIT */
/* Repeats a run in virtual time, and proves that the repetition is exact or says where it is not. Two runs
 * are equal if their tables are, including the kernel's digest of all system calls. */
#pragma once

#include "replay/failure.h"
#include "replay/original.h"

/**
 * gn_replay() - execute original->run, and say on @out whether the original's @failure has recurred, whether
 * the two runs are equal, and what has changed. A replay that stops or branches is compared only up to that
 * time.
 *
 * Return: the exit status of the replay's command, if it has one; otherwise 0, or 3 if the runs differ; or
 * -Exxx.
 */
int gn_replay(const struct gn_original *original, const struct gn_run_failure *failure, FILE *out,
	      struct gn_err *err);

/* Execute @o without any output. Return: 0 if it has left a complete result, or -Exxx. */
int gn_replay_silently(struct gn_live_options o, struct gn_err *err);

/* ---- bisect.c ---- */

/* After an exact replay, print from which moment on all of @runs continuations have the @failure. */
int gn_replay_bisect(const struct gn_original *original, const struct gn_run_failure *failure, uint32_t runs,
		     FILE *out, struct gn_err *err);

/* ---- difference.c ---- */

/* Compare two results, apart from what a capture changes. Unless @until is GN_NEVER, compare only what the
 * programs wrote before that time. *@ret receives a description of the earliest row that differs, which the
 * caller frees, or NULL. Return: 0 or -Exxx. */
int gn_first_different_row(const char *original, const char *replay, gn_time until, char **ret,
			   struct gn_err *err);

/* Return a description of the first system call in which two traces differ, or NULL. The caller frees it.
 * @zero is the kernel's time at the start of the run. */
char *gn_first_different_call(const char *trace_a, const char *trace_b, gn_time zero);
