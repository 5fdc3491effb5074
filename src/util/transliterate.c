/* SPDX-License-Identifier: MIT */
#include "util/transliterate.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "util/utf8.h"

/* The base letter of each accented letter, or _ for none. The first table covers U+00C0 to U+024F (Latin-1
 * and Latin Extended-A and -B), the second U+1E00 to U+1EFF (Latin Extended Additional). */
static const char latin[] = "AAAAAAACEEEEIIIIDNOOOOO_OUUUUYTsaaaaaaaceeeeiiiidnooooo_ouuuuyty"
			    "AaAaAaCcCcCcCcDdDdEeEeEeEeEeGgGgGgGgHhHhIiIiIiIiIiIiJjKkkLlLlLlLl"
			    "LlNnNnNnnNnOoOoOoOoRrRrRrSsSsSsSsTtTtTtUuUuUuUuUuUuWwYyYZzZzZzs"
			    "________________________________Oo_____________Uu_______________"
			    "____DDdLLlNNnAaIiOoUuUuUuUuUu_AaAa____GgKkOoOo__jDDdGg__NnAa____"
			    "AaAaEeEeIiIiOoOoRrRrUuUuSsTt__Hh______AaEeOoOoOoOoYy____________"
			    "________________";
static const char latin_additional[] = "AaBbBbBbCcDdDdDdDdDdEeEeEeEeEeFfGgHhHhHhHhHhIiIiKkKkKkLlLlLlLlMm"
				       "MmMmNnNnNnNnOoOoOoOoPpPpRrRrRrRrSsSsSsSsSsTtTtTtTtUuUuUuUuUuVvVv"
				       "WwWwWwWwWwXxXxYyZzZzZzhtwyas____AaAaAaAaAaAaAaAaAaAaAaAaEeEeEeEe"
				       "EeEeEeEeIiIiOoOoOoOoOoOoOoOoOoOoOoOoUuUuUuUuUuUuUuYyYyYyYy______";

/* The capital letters U+0400 to U+042F. The lowercase letters are derived from them. */
static const char *const cyrillic[] = {
	"E", "Yo", "Dj", "G", "Ye", "Dz", "I",	"Yi", "J",  "Lj",   "Nj", "C", "K", "I", "U",  "Dz",
	"A", "B",  "V",	 "G", "D",  "E",  "Zh", "Z",  "I",  "Y",    "K",  "L", "M", "N", "O",  "P",
	"R", "S",  "T",	 "U", "F",  "Kh", "Ts", "Ch", "Sh", "Shch", "",	  "Y", "",  "E", "Yu", "Ya",
};

/* U+0386 to U+03AB, and U+03AC to U+03CE. */
static const char *const greek[] = {
	"A", "",  "E", "I", "I", "",  "O", "",	"Y",  "O",  "i", "A", "V",  "G", "D",  "E",  "Z", "I", "Th",
	"I", "K", "L", "M", "N", "X", "O", "P", "R",  "",   "S", "T", "Y",  "F", "Ch", "Ps", "O", "I", "Y",
	"a", "e", "i", "i", "y", "a", "v", "g", "d",  "e",  "z", "i", "th", "i", "k",  "l",  "m", "n", "x",
	"o", "p", "r", "s", "s", "t", "y", "f", "ch", "ps", "o", "i", "y",  "o", "y",  "o",
};

static const char *lowercase(const char *letters, char buf[6])
{
	snprintf(buf, 6, "%s", letters);
	if (*buf)
		*buf = (char)(*buf | 0x20);
	return buf;
}

static const char *one(char letter, char buf[6])
{
	snprintf(buf, 6, "%c", letter);
	return letter == '_' ? NULL : buf;
}

const char *gn_transliterate(uint32_t c, char buf[6])
{
	if (c >= 0xc0 && c < 0x250)
		return one(latin[c - 0xc0], buf);
	if (c >= 0x1e00 && c < 0x1f00)
		return one(latin_additional[c - 0x1e00], buf);
	if (c >= 0x300 && c < 0x370)
		return "";
	if (c >= 0x400 && c < 0x430)
		return cyrillic[c - 0x400];
	if (c >= 0x430 && c < 0x460)
		return lowercase(cyrillic[c < 0x450 ? c - 0x420 : c - 0x450], buf);
	if (c == 0x490 || c == 0x491)
		return c & 1 ? "g" : "G";
	if (c >= 0x386 && c < 0x3cf)
		return greek[c - 0x386];
	if (c > 0xff00 && c < 0xff5f && isalnum((int)(c - 0xfee0))) /* fullwidth forms */
		return one((char)(c - 0xfee0), buf);
	return NULL;
}

const char *gn_place_name(const char *text, char *buf, size_t size)
{
	bool is_prose = false;
	size_t n = 0, taken;

	for (const char *s = text; *s; s += taken) {
		char letter[6];
		uint32_t c = 0;

		taken = gn_utf8_read((const unsigned char *)s, strlen(s), &c);
		const char *letters = c < 0x80 ? one(c == ' ' || c == '_' ? '-' : (char)c, letter)
					       : gn_transliterate(c, letter);

		if (!taken || !letters || n + strlen(letters) >= size)
			return text;
		is_prose |= c == ' ' || c >= 0x80;
		while (*letters)
			buf[n++] = (char)tolower((unsigned char)*letters++);
	}
	buf[n] = '\0';
	return is_prose ? buf : text;
}
