/* SPDX-License-Identifier: MIT */
/* Formats values for display: sizes, rates and other numbers, and text, which is made printable
 * and cut or wrapped to a width. */
#pragma once

#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "util/duration.h"

/* Format a size with SI prefixes, such as "999 B", "12.3 kB" or "4.56 MB". Return: @out. */
const char *gn_bytes(char out[GN_NUMBER_MAX], double bytes);

/* These return a buffer that lasts until the end of the enclosing block. */
#define GN_DURATION(ns) gn_duration((char[GN_NUMBER_MAX]){ 0 }, ns)
#define GN_BYTES(bytes) gn_bytes((char[GN_NUMBER_MAX]){ 0 }, bytes)

/* Format a bit rate, such as "1.5 Mbit/s". Return: @out. */
const char *gn_bit_rate(char out[GN_NUMBER_MAX], double bps);

/* Format the fraction in a column of @q, such as "12.5 %". Return: @out, or "-" for NULL. */
const char *gn_percent_at(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column);

/* Format a double with the fewest digits that parse back to the same value; 5 becomes "5.0". Return: @out. */
const char *gn_format_exact(char out[GN_NUMBER_MAX], double value);

/**
 * gn_printable() - copy untrusted text for display on one line; control characters and invalid UTF-8
 * become "?".
 * @columns: the maximum number of characters; longer text is truncated and ends with an ellipsis.
 *
 * Return: a string that the caller frees.
 */
char *gn_printable(const char *text, size_t columns);

/* Like gn_printable() for a constant number of @columns, in a buffer that lasts until the end of the
 * enclosing block. */
#define GN_PRINTABLE(text, columns) gn_printable_in((char[4 *(columns) + 4]){ 0 }, text, columns)
char *gn_printable_in(char *out, const char *text, size_t columns);

/* Return the number of characters in the UTF-8 @text. */
int gn_text_columns(const char *text);

/* Print the lines of @text, and break those that are longer than @columns at spaces. The continuation of a
 * table's row begins under its last column. */
void gn_print_wrapped(const char *text, int columns, FILE *f);

static inline const char *gn_plural(uint64_t n)
{
	return n == 1 ? "" : "s";
}
