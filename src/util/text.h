/* SPDX-License-Identifier: MIT */
/* Texts as editors and spreadsheets of all systems save them. */
#ifndef GN_TEXT_H
#define GN_TEXT_H

#include <stddef.h>
#include <stdio.h>

/* "UTF-8", or one with two or four bytes a character: by its mark, of *@ret_mark bytes, or by where its zeros
 * are. NULL: neither. */
const char *gn_text_encoding(const char *text, size_t n, size_t *ret_mark);

/* Let all lines end with \n, and a no-break space, which web pages have, be a blank: behind one of the
 * characters of @before, or wherever it is if that is NULL. Return: the bytes that are left. */
size_t gn_text_simplify(char *text, size_t n, const char *before);

/* The rest of a file that is a text: as gn_slurp(), but in UTF-8, without a mark, and simplified behind
 * blanks and punctuation. What is no text comes as it is. */
int gn_text_slurp(FILE *f, size_t max, char **ret, size_t *ret_n);

/* What @write writes, the caller's; NULL without memory. */
char *gn_text_written(void (*write)(const void *context, FILE *f), const void *context);

#endif
