/* SPDX-License-Identifier: MIT */
#include "util/printable.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/utf8.h"

size_t gn_printable_length(const char *text)
{
	uint32_t c = 0;
	const size_t n = gn_utf8_read((const unsigned char *)text, 4, &c);

	return gn_utf8_is_safe(c) ? n : 0;
}

void gn_make_printable(char *text)
{
	for (char *s = text; *s;) {
		const size_t n = gn_printable_length(s);

		if (!n)
			*s = '?';
		s += n ? n : 1;
	}
}

bool gn_has_control(const char *text)
{
	while ((unsigned char)*text >= 0x20 && *text != 0x7f)
		text++;
	return *text;
}

bool gn_join_lines(char *text)
{
	bool joined = false;

	for (size_t n = strlen(text); n && text[n - 1] == '\n'; n--)
		text[n - 1] = '\0';
	for (; (text = strchr(text, '\n')); joined = true)
		*text = ' ';
	return joined;
}

char *gn_escape(const char *text, const char *also)
{
	char *escaped = gn_alloc(1, strlen(text) * strlen("\\x00") + 1), *to = escaped;

	for (*to = '\0'; *text;) {
		uint32_t c = (unsigned char)*text;
		const size_t n = gn_utf8_read((const unsigned char *)text, 4, &c);

		if (n && gn_utf8_is_safe(c))
			to += sprintf(to, "%s%.*s", strchr(also, *text) ? "\\" : "", (int)n, text);
		else if (c == '\n' || c == '\t')
			to += sprintf(to, "\\%c", c == '\n' ? 'n' : 't');
		else
			to += sprintf(to, c <= 0xff ? "\\x%02x" : "\\u%04x", c);
		text += n ? n : 1;
	}
	return escaped;
}
