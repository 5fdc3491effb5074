/* SPDX-License-Identifier: MIT */
/* Reads text files as editors and spreadsheets save them: handles byte order marks, UTF-16, UTF-32, CR
 * line endings and no-break spaces. */
#pragma once

#include <stddef.h>
#include <stdio.h>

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
