/* SPDX-License-Identifier: MIT */
/* Transliterates accented Latin, Cyrillic and Greek letters to ASCII, for use in node names. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Return the ASCII spelling of the Unicode character @c, in @buf or as a string constant. The result is ""
 * for a combining accent, and NULL if the character has no transliteration. */
const char *gn_transliterate(uint32_t c, char buf[6]);

/* If @text has spaces or accents, as "São Paulo" does, write the name sao-paulo to @buf and return @buf.
 * Otherwise, or if it has no transliteration that fits, return @text. */
const char *gn_place_name(const char *text, char *buf, size_t size);
