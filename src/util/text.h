/* SPDX-License-Identifier: MIT */
/* Decodes text files, and splits command lines into words. */
#ifndef GN_UTIL_TEXT_H
#define GN_UTIL_TEXT_H

#include <stddef.h>
#include <stdio.h>

#include "util/arena.h"

/* Reads text files as editors and spreadsheets save them: handles byte order marks, UTF-16, UTF-32, CR
 * line endings and no-break spaces. */

/*
 * Detect the encoding of the @n bytes at @text from the byte order mark or from the positions of zero
 * bytes. @ret_bom_size receives the size of the byte order mark. Return: the iconv name of UTF-8, UTF-16
 * or UTF-32, or NULL if the text gives no indication.
 */
const char *gn_text_encoding(const char *text, size_t n, size_t *ret_bom_size);

/*
 * Convert line endings to \n and no-break spaces (common in text pasted from web pages) to spaces, in
 * place. If @before is not NULL, a no-break space is converted only at the start of the text or directly
 * after one of the characters in the string @before. Return: the new length of the text.
 */
size_t gn_text_normalize(char *text, size_t n, const char *before);

/*
 * Read the rest of a text file like gn_slurp(), convert it to UTF-8 without a byte order mark, and
 * normalize line endings and the no-break spaces that follow whitespace or punctuation. Data that cannot
 * be converted is returned unchanged.
 */
int gn_text_slurp(FILE *f, size_t max, char **ret, size_t *ret_n);

/* Return the output of the callback @write as a string to free(). */
char *gn_write_to_string(void (*write)(const void *context, FILE *f), const void *context);

/* Splits a command line into words as Docker Compose does: with a shell's quotes and backslashes, but without
 * any expansion. */

/*
 * Store the words of @text in *@ret, a NULL-terminated array in @arena. Like Compose, stop at an unquoted
 * shell operator such as ";" or ">"; *@ret_rest points to it, or to the end of @text.
 * Return: 0, or -EINVAL if a quote is not closed or the text ends with a backslash.
 */
int gn_split_words(struct gn_arena *arena, const char *text, const char *const **ret, const char **ret_rest);

#endif
