/* SPDX-License-Identifier: MIT */
/* Splits a command line into words as Docker Compose does: with a shell's quotes and backslashes, but without
 * any expansion. */
#pragma once

#include "util/arena.h"

/*
 * Store the words of @text in *@ret, a NULL-terminated array in @arena. Like Compose, stop at an unquoted
 * shell operator such as ";" or ">"; *@ret_rest points to it, or to the end of @text.
 * Return: 0, or -EINVAL if a quote is not closed or the text ends with a backslash.
 */
int gn_split_words(struct gn_arena *arena, const char *text, const char *const **ret, const char **ret_rest);
