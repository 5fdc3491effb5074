/* SPDX-License-Identifier: MIT */
#include "util/words.h"

#include <errno.h>
#include <string.h>

#define BLANKS	  " \t\r\n"
#define OPERATORS ";&|<>"

/* Copy the word at *@in to *@out, and advance both. Return: false if the word is incomplete. */
static bool copy_word(const char **in, char **out)
{
	const char *c = *in;
	char quote = '\0';

	for (; *c && (quote || !strchr(BLANKS OPERATORS, *c)); c++) {
		if (*c == '\\' && quote != '\'') {
			if (!*++c)
				return false;
			*(*out)++ = *c;
		} else if (quote ? *c == quote : *c == '"' || *c == '\'') {
			quote = quote ? '\0' : *c;
		} else {
			*(*out)++ = *c;
		}
	}
	*(*out)++ = '\0';
	*in = c;
	return !quote;
}

int gn_split_words(struct gn_arena *arena, const char *text, const char *const **ret, const char **ret_rest)
{
	const size_t length = strlen(text);
	const char **words = gn_arena_alloc(arena, (length / 2 + 2) * sizeof(*words));
	char *out = gn_arena_alloc(arena, length + 1);

	if (!words || !out)
		return -ENOMEM;
	*ret = words;
	for (text += strspn(text, BLANKS); *text && !strchr(OPERATORS, *text); text += strspn(text, BLANKS)) {
		*words++ = out;
		if (!copy_word(&text, &out))
			return -EINVAL;
	}
	*ret_rest = text;
	return 0;
}
