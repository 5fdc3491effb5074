/* SPDX-License-Identifier: MIT */
/* Repeats a run in virtual time, and proves that the repetition is exact or says where it is not. Two runs
 * are equal if their tables are, including the kernel's digest of all system calls. */
#pragma once

#include "live/roles/start.h"

/* Check that the result in @dir is from a complete run in virtual time, which reaches the stop in @o. Return:
 * 0 or -Exxx. */
int gn_replay_check(const char *dir, const struct gn_replay_options *o, struct gn_err *err);

/**
 * gn_replay() - execute the run @o, whose topology is that of the result @original, and compare the two.
 * @o: o->output is required. With o->replay.stops, the runs are compared only up to that time, and the
 *	state of the nodes is printed.
 *
 * Return: 0 if the runs are equal; 1 if they differ, which is explained on @out; or -Exxx.
 */
int gn_replay(const char *original, struct gn_live_options o, FILE *out, struct gn_err *err);

/* ---- difference.c ---- */

/* Compare two results, apart from what a capture changes. Unless @until is GN_NEVER, compare only what the
 * programs wrote before that time. *@ret receives a description of the earliest row that differs, which the
 * caller frees, or NULL. Return: 0 or -Exxx. */
int gn_first_different_row(const char *original, const char *replay, gn_time until, char **ret,
			   struct gn_err *err);

/* Return a description of the first system call in which two traces differ, or NULL. The caller frees it.
 * @zero is the kernel's time at the start of the run. */
char *gn_first_different_call(const char *trace_a, const char *trace_b, gn_time zero);
