/* SPDX-License-Identifier: MIT */
/* Sanitizes untrusted text so that it is safe to print on a terminal or in a line-oriented log. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Return the length in bytes of the first character of the string @text, or 0 if that character is unsafe
 * to print: invalid UTF-8, a control character, a line break or a bidirectional override. */
size_t gn_printable_length(const char *text);

/* Replace each control character and each byte of invalid UTF-8 with '?', in place. No escape sequences or
 * line breaks remain. */
void gn_make_printable(char *text);

/* Return true if @text contains an ASCII control character, such as a line break or a tab. */
bool gn_has_control(const char *text);

/* Remove the final line breaks of @text and replace the others with spaces, in place. Return: whether there
 * were others. */
bool gn_join_lines(char *text);

/* Copy @text as one printable line: each unsafe character becomes an escape sequence of YAML, such as \n or
 * \x1b, and each character in @also gets a backslash. Return: a string that the caller frees. */
char *gn_escape(const char *text, const char *also);
