/* SPDX-License-Identifier: MIT */
/* Lenient parsers for the numbers, times and rates in imported files, which use many notations. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

static inline bool gn_is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/**
 * gn_number_read() - parse a finite decimal number, with optional thousands separators.
 * @decimal: the decimal separator, '.' or ','.
 * @ret_rest: receives the text after the number, without leading spaces.
 *
 * Return: false if @text does not start with a number.
 */
bool gn_number_read(const char *text, char decimal, double *ret, const char **ret_rest);

/* Return the length in nanoseconds of the time unit named by the first @n bytes of @word, or 0 if they do
 * not name one. */
double gn_time_unit(const char *word, size_t n);

/*
 * Parse a duration such as "1.5 ms" into nanoseconds. @decimal is the decimal separator, '.' or ','. A
 * number without a unit is multiplied by @bare_ns, or rejected if @bare_ns is 0. Return: false if @text is
 * not a duration.
 */
bool gn_time_read(const char *text, char decimal, double bare_ns, double *ret_ns);

/* Parse a rate such as "1 Gbit", "100Mbps" or "2 MB/s" into bit/s. Return: false if @text is not a rate
 * with a unit. */
bool gn_rate_read(const char *text, double *ret_bps);

#define GN_IMPORT_RATE_MAX 1e12 /* the highest rate that a topology accepts, in bit/s */

/* Round @bps down to whole bytes per second. Return: the rate in bit/s, or 0 if it is outside the range
 * that a topology accepts. */
uint64_t gn_round_rate(double bps);

/* Return true if @text denotes a missing value: an empty string, dashes, NaN, n/a, null and similar. */
bool gn_is_missing_value(const char *text);
