/* SPDX-License-Identifier: MIT */
/* Builds shell scripts from formatted text and quoted words. */
#include <stdarg.h>
#include <string.h>

#include "remote/machine/shell.h"

void gn_script_add(struct gn_script *s, const char *fmt, ...)
{
	char *text;
	va_list ap;

	va_start(ap, fmt);
	const int n = vasprintf(&text, fmt, ap);

	va_end(ap);
	if (n < 0 || !gn_buffer_add(&s->text, text, (size_t)n + 1, SIZE_MAX))
		gn_out_of_memory();
	s->text.n--;
	free(text);
}

static const char *quote(struct gn_script *s, const char *before, const char *text)
{
	char *word = gn_arena_alloc(&s->words, strlen(before) + 4 * strlen(text) + 3);
	char *to = stpcpy(word, before);

	for (*to++ = '\''; *text; *to++ = *text++) {
		if (*text == '\'')
			to = stpcpy(to, "'\\'");
	}
	*to = '\'';
	return word;
}

const char *gn_script_word(struct gn_script *s, const char *text)
{
	return quote(s, "", text);
}

const char *gn_script_path(struct gn_script *s, const char *path)
{
	if (path[0] == '~' && (!path[1] || path[1] == '/'))
		return quote(s, "\"$HOME\"", path + 1);
	return quote(s, *path == '-' ? "./" : "", path);
}

void gn_script_done(struct gn_script *s)
{
	gn_buffer_done(&s->text);
	gn_arena_done(&s->words);
}
