/* SPDX-License-Identifier: MIT */
/*
 * Parsing and formatting of quantities with units, such as "10ms", "1.5mbit", "0.5%" and "512k". The
 * arithmetic is exact: no floating point is used, and a value finer than the resolution of its type is
 * rejected instead of rounded.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum gn_quantity {
	GN_QUANTITY_DURATION,	 /* nanoseconds */
	GN_QUANTITY_RATE,	 /* bits per second */
	GN_QUANTITY_SIZE,	 /* bytes */
	GN_QUANTITY_PERCENT,	 /* a percentage, in parts per million */
	GN_QUANTITY_PROBABILITY, /* fixed point; GN_PROBABILITY_ONE represents 1 */
	GN_QUANTITY_DECIMAL,	 /* fixed point; GN_DECIMAL_ONE represents 1 */
};

#define GN_DECIMAL_ONE	   UINT64_C(1000000)
#define GN_PROBABILITY_ONE UINT64_C(1000000000000)

enum gn_unit_result {
	GN_UNIT_OK,
	GN_UNIT_NOT_A_NUMBER,
	GN_UNIT_MISSING, /* the number has no unit */
	GN_UNIT_UNKNOWN, /* *ret_unit points to the unknown unit in the text */
	GN_UNIT_TOO_FINE,
	GN_UNIT_TOO_LARGE,
};

/*
 * Parse @text, a number with a unit such as "10ms", and store it in *@ret in the base unit of the quantity
 * @q (such as nanoseconds for a duration). *@ret is written only if the result is GN_UNIT_OK. For
 * GN_UNIT_UNKNOWN, *@ret_unit points to the unknown unit in @text.
 */
enum gn_unit_result gn_unit_parse(enum gn_quantity q, const char *text, uint64_t *ret, const char **ret_unit);

/* Enumerate the units that error messages suggest for the quantity @q, such as "ms" for a duration. Return
 * the @i-th unit, or NULL past the last one. */
const char *gn_unit_name(enum gn_quantity q, size_t i);

/* Return the smallest step that the quantity @q can represent, as text, such as "1ns" for a duration. */
const char *gn_unit_resolution(enum gn_quantity q);

/* Return a regular expression (ECMA 262 syntax) that matches every valid way to write a value of the
 * quantity @q, such as "10ms" for a duration. */
const char *gn_unit_pattern(enum gn_quantity q);

/* Buffer size for gn_unit_format(). */
#define GN_UNIT_TEXT 32
/* Format @value, given in the base unit of the quantity @q, with the largest unit that needs no fraction;
 * for example, 1500000 ns becomes "1500us". Return: @buf. */
const char *gn_unit_format(enum gn_quantity q, uint64_t value, char buf[GN_UNIT_TEXT]);

/* Like gn_unit_format(), into a temporary buffer, for use as a printf() argument. */
#define GN_AS_DURATION(ns)   gn_unit_format(GN_QUANTITY_DURATION, ns, (char[GN_UNIT_TEXT]){ 0 })
#define GN_AS_RATE(bps)	     gn_unit_format(GN_QUANTITY_RATE, bps, (char[GN_UNIT_TEXT]){ 0 })
#define GN_AS_PERCENT(ppm)   gn_unit_format(GN_QUANTITY_PERCENT, ppm, (char[GN_UNIT_TEXT]){ 0 })
#define GN_AS_DECIMAL(value) gn_unit_format(GN_QUANTITY_DECIMAL, value, (char[GN_UNIT_TEXT]){ 0 })

/* Parse an unsigned decimal integer up to UINT64_MAX, with no sign or spaces. Return: false if @text is
 * not one. */
bool gn_parse_u64(const char *text, uint64_t *ret);
