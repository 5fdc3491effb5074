/* SPDX-License-Identifier: MIT */
/* Repeats a run in virtual time, and proves that the repetition is exact or says where it is not. Two runs
 * are equal if their tables are, including the kernel's digest of all system calls. */
#pragma once

#include "replay/original.h"

/**
 * gn_replay() - execute original->run, and compare it with the original.
 * @original: with run.replay.stops, the runs are compared only up to that time, and the
 *	state of the nodes is printed.
 *
 * Return: 0 if the runs are equal; 1 if they differ, which is explained on @out; or -Exxx.
 */
int gn_replay(const struct gn_original *original, FILE *out, struct gn_err *err);

/* ---- difference.c ---- */

/* Compare two results, apart from what a capture changes. Unless @until is GN_NEVER, compare only what the
 * programs wrote before that time. *@ret receives a description of the earliest row that differs, which the
 * caller frees, or NULL. Return: 0 or -Exxx. */
int gn_first_different_row(const char *original, const char *replay, gn_time until, char **ret,
			   struct gn_err *err);

/* Return a description of the first system call in which two traces differ, or NULL. The caller frees it.
 * @zero is the kernel's time at the start of the run. */
char *gn_first_different_call(const char *trace_a, const char *trace_b, gn_time zero);
