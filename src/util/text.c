/* SPDX-License-Identifier: MIT */
#include "util/text.h"

#include <iconv.h>
#include <string.h>

#include "util/util.h"

enum { SAMPLE = 4096 };

const char *gn_text_encoding(const char *text, size_t n, size_t *ret_bom_size)
{
	static const struct {
		const char *name, *bom;
		size_t n;
	} boms[] = {
		{ "UTF-8", "\xef\xbb\xbf", 3 },	   { "UTF-32LE", "\xff\xfe\0\0", 4 },
		{ "UTF-32BE", "\0\0\xfe\xff", 4 }, { "UTF-16LE", "\xff\xfe", 2 },
		{ "UTF-16BE", "\xfe\xff", 2 },
	};
	size_t zeros[2] = { 0 }, seen = GN_MIN(n, (size_t)SAMPLE);

	*ret_bom_size = 0;
	for (size_t i = 0; i < GN_ARRAY_LEN(boms); i++) {
		if (n < boms[i].n || memcmp(text, boms[i].bom, boms[i].n))
			continue;
		*ret_bom_size = boms[i].n;
		return boms[i].name;
	}
	for (size_t i = 0; i < seen; i++)
		zeros[i & 1] += !text[i];
	if (4 * (zeros[0] + zeros[1]) < seen || !seen)
		return NULL;
	return zeros[1] > zeros[0] ? "UTF-16LE" : "UTF-16BE";
}

size_t gn_text_normalize(char *text, size_t n, const char *before)
{
	static const char no_break[] = "\xc2\xa0";
	size_t used = 0;

	if (!memchr(text, '\r', n) && !memmem(text, n, no_break, 2))
		return n;
	for (size_t i = 0; i < n; i++) {
		const bool blank = i + 1 < n && !memcmp(text + i, no_break, 2) &&
				   (!before || !used || strchr(before, text[used - 1]));

		if (text[i] != '\r')
			text[used++] = blank ? ' ' : text[i];
		else if (i + 1 == n || text[i + 1] != '\n')
			text[used++] = '\n';
		i += blank;
	}
	return used;
}

/* Convert *@n bytes of @text from @encoding to UTF-8 and update *@n. Return: a buffer to free(), or NULL
 * with errno set if the text is invalid or memory runs out. */
static char *convert(const char *encoding, const char *text, size_t *n)
{
	const size_t capacity = 2 * *n + 1; /* two bytes expand to at most three */
	GN_CLEANUP(gn_free_p) char *out = malloc(capacity);
	iconv_t cd = out ? iconv_open("UTF-8", encoding) : (iconv_t)-1;
	char *in = (char *)text, *to = out; /* iconv() does not modify its input */
	size_t left = *n, free_bytes = capacity;

	if (cd == (iconv_t)-1)
		return NULL;
	const bool converted = iconv(cd, &in, &left, &to, &free_bytes) != (size_t)-1;

	iconv_close(cd);
	if (!converted)
		return NULL;
	*n = capacity - free_bytes;
	return gn_steal_ptr(&out);
}

int gn_text_slurp(FILE *f, size_t max, char **ret, size_t *ret_n)
{
	static const char blanks_follow[] = "\n\t -:,[{";
	size_t bom = 0;
	int r = gn_slurp(f, max, ret, ret_n);
	const char *encoding = r ? NULL : gn_text_encoding(*ret, *ret_n, &bom);

	if (r)
		return r;
	if (encoding && strcmp(encoding, "UTF-8") != 0) {
		size_t n = *ret_n - bom;
		char *text = convert(encoding, *ret + bom, &n);

		if (!text)
			return errno == ENOMEM ? -ENOMEM : 0;
		free(*ret);
		*ret = text;
		*ret_n = n;
	} else if (bom) {
		memmove(*ret, *ret + bom, *ret_n -= bom);
	}
	*ret_n = gn_text_normalize(*ret, *ret_n, blanks_follow);
	return 0;
}
