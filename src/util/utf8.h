/* SPDX-License-Identifier: MIT */
/* UTF-8 encoding and decoding (RFC 3629), and classification of code points. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Decode the first code point of the @n bytes at @s into @ret. Return: its length in bytes, or 0, with
 * @ret unchanged, if the sequence is invalid. */
size_t gn_utf8_read(const unsigned char *s, size_t n, uint32_t *ret);

/* Encode the code point @c. Return: the number of bytes written (at most 4), or 0 if @c is invalid. */
size_t gn_utf8_write(uint32_t c, char *to);

/* Return true unless @c is a control character, a line break or a bidirectional override. */
bool gn_utf8_is_safe(uint32_t c);

/* Return true if @c passes gn_utf8_is_safe() and is not a no-break space, an invisible character or a
 * noncharacter. */
bool gn_utf8_is_printable(uint32_t c);
