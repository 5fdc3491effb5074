/* SPDX-License-Identifier: MIT */
/* Decodes an imported file into UTF-8 text, or rejects it as binary. The encoding comes from a byte order
 * mark, --encoding or an XML declaration, or is guessed. */
#include <iconv.h>
#include <string.h>

#include "import/map/map.h"
#include "util/text.h"
#include "util/utf8.h"

enum { DECLARATION = 200 };

static struct gn_location location_in(const char *text, size_t at)
{
	struct gn_location place = { .line = 1, .col = 1 };

	for (size_t i = 0; i < at; i++) {
		place.col = text[i] == '\n' ? 1 : place.col + 1;
		place.line += text[i] == '\n';
	}
	return place;
}

/* Read the encoding from <?xml version="1.0" encoding="ISO-8859-1"?>. Return: false if there is no
 * declaration or it is UTF-8. */
static bool declared_encoding(const char *s, size_t n, char ret[40])
{
	char head[DECLARATION + 1];
	size_t from = 0;

	snprintf(head, sizeof(head), "%.*s", (int)GN_MIN(n, (size_t)DECLARATION), s);
	char *end = strstr(head, "?>");
	char *at = !strncmp(head + strspn(head, " \t\r\n"), "<?xml", 5) ? strstr(head, "encoding") : NULL;

	if (!at || !end || at > end)
		return false;
	at += strlen("encoding");
	from = strspn(at, " =\"'");
	snprintf(ret, 40, "%.*s", (int)strcspn(at + from, "\"' ?"), at + from);
	return strcasecmp(ret, "UTF-8") != 0;
}

/* Convert @text from @encoding to UTF-8. Return: NULL after reporting the first invalid byte. */
static char *convert(struct gn_map *m, iconv_t cd, const char *encoding, const char *text, size_t n,
		     size_t *ret_n)
{
	GN_CLEANUP(gn_free_p) char *out = NULL;
	char *in = (char *)text; /* iconv() does not modify its input */
	size_t cap = 0, used = 0, left = n;

	for (;;) {
		char *more = realloc(out, (cap = cap + n + 16) + 1);

		if (gn_diag_oom(m->diag, more))
			return NULL;
		out = more;
		char *to = out + used;
		size_t room = cap - used;
		size_t r = iconv(cd, &in, &left, &to, &room);

		used = (size_t)(to - out);
		if (r != (size_t)-1)
			break;
		if (errno == E2BIG)
			continue;
		gn_diag_error(m->diag, location_in(out, used), "byte 0x%02x is not valid in the encoding %s",
			      (unsigned char)*in, encoding);
		return NULL;
	}
	*ret_n = used;
	return gn_steal_ptr(&out);
}

/* Decode a Windows-1252 byte. The encoding differs from Latin-1 only in the table below; its five
 * undefined bytes are read as Latin-1. */
static uint32_t windows_character(unsigned char c)
{
	static const uint16_t formats[32] = {
		0x20ac, 0x81,	0x201a, 0x192,	0x201e, 0x2026, 0x2020, 0x2021, 0x2c6,	0x2030, 0x160,
		0x2039, 0x152,	0x8d,	0x17d,	0x8f,	0x90,	0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
		0x2013, 0x2014, 0x2dc,	0x2122, 0x161,	0x203a, 0x153,	0x9d,	0x17e,	0x178,
	};

	return c >= 0x80 && c < 0xa0 ? formats[c - 0x80] : c;
}

/* Warn about the guessed encoding and quote the word around offset @at, so that the user can check the
 * result. */
static void warn_guessed_encoding(struct gn_map *m, const char *text, size_t n, size_t at)
{
	static const char delimiters[] = " \t\r\n,;|<>\"'[]=:";
	size_t from = at, end = at;

	while (from && at - from < 40 && !strchr(delimiters, text[from - 1]))
		from--;
	while (end < n && end - at < 40 && !strchr(delimiters, text[end]))
		end++;
	while (from && (text[from] & 0xc0) == 0x80) /* do not split a character */
		from--;
	while (end < n && (text[end] & 0xc0) == 0x80)
		end++;
	gn_map_warn(m,
		    "the file is not UTF-8 and was read as Windows-1252, which gives \"%s\"; use "
		    "--encoding to select another encoding, such as cp1250",
		    gn_map_strndup(m, text + from, end - from));
}

/* Decode @text as UTF-8, and each invalid byte as Windows-1252. */
static char *guess(struct gn_map *m, const char *text, size_t n, size_t *ret_n)
{
	const unsigned char *in = (const unsigned char *)text;
	size_t used = 0, first = SIZE_MAX, len;
	char *out = malloc(3 * n + 1);

	if (gn_diag_oom(m->diag, out != NULL))
		return NULL;
	for (size_t i = 0; i < n; i += len ? len : 1) {
		uint32_t c;

		len = gn_utf8_read(in + i, n - i, &c);
		if (!len)
			first = GN_MIN(first, used);
		used += gn_utf8_write(len ? c : windows_character(in[i]), out + used);
	}
	if (first != SIZE_MAX)
		warn_guessed_encoding(m, out, used, first);
	*ret_n = used;
	return out;
}

static char *to_utf8(struct gn_map *m, const char *text, size_t n, size_t *ret_n)
{
	size_t mark = 0;
	char declared[40];
	const char *encoding = gn_text_encoding(text, n, &mark);

	text += mark;
	n -= mark;
	if (!encoding && m->options->encoding)
		encoding = m->options->encoding;
	else if (!encoding && declared_encoding(text, n, declared))
		encoding = declared;
	if (!encoding || !strcmp(encoding, "UTF-8"))
		return guess(m, text, n, ret_n);
	iconv_t cd = iconv_open("UTF-8", encoding);

	if (cd == (iconv_t)-1) {
		gn_diag_error(m->diag, GN_FILE_START,
			      "unknown encoding \"%s\"; iconv -l lists the supported encodings", encoding);
		return NULL;
	}
	char *out = convert(m, cd, encoding, text, n, ret_n);

	iconv_close(cd);
	return out;
}

/* Reject common binary formats with a hint on how to convert them. Return: false after reporting an error. */
static bool may_be_text(struct gn_map *m, const char *text, size_t n)
{
	static const struct {
		const char *magic, *description;
	} formats[] = {
		{ "PK\x03\x04", "a spreadsheet or another zip archive; save the sheet "
				"as CSV, or unpack the archive" },
		{ "\xd0\xcf\x11\xe0", "a legacy Excel workbook; save the sheet as CSV" },
		{ "\x1f\x8b", "compressed; unpack it with gunzip" },
		{ "%PDF", "a PDF; copy the table into a text file" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(formats); i++) {
		const size_t length = strlen(formats[i].magic);

		if (n < length || memcmp(text, formats[i].magic, length))
			continue;
		gn_diag_error(m->diag, (struct gn_location){ 0 }, "the file is %s", formats[i].description);
		return false;
	}
	return true;
}

const char *gn_map_decode(struct gn_map *m, const char *text, size_t *n)
{
	m->text = may_be_text(m, text, *n) ? to_utf8(m, text, *n, n) : NULL;
	if (!m->text)
		return NULL;
	*n = gn_text_normalize(m->text, *n, NULL);
	m->text[*n] = '\0';
	if (strlen(m->text) == *n)
		return m->text;
	gn_diag_error(m->diag, location_in(m->text, strlen(m->text)),
		      "the file is not text: it contains a NUL byte");
	return NULL;
}
