/* SPDX-License-Identifier: MIT */
/* Formats durations for people. */
#pragma once

#include <stdint.h>

enum { GN_NUMBER_MAX = 32 }; /* buffer size for any formatted number */

/* Format a duration, such as "85.3 us", "612.3 ms", "1.234 s" or "9.042 d". INT64_MAX (never) becomes "-".
 * Return: @out. */
const char *gn_duration(char out[GN_NUMBER_MAX], int64_t ns);

/* Format a duration without trailing zeros, such as "10 ms" or "1.5 s". Return: @out. */
const char *gn_duration_short(char out[GN_NUMBER_MAX], int64_t ns);
