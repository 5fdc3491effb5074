/* SPDX-License-Identifier: MIT */
#include "util/words.h"

#include <string.h>

#define BLANKS	  " \t\r\n"
#define OPERATORS ";&|<>"

/* Copy the word at *@in to *@out, and advance both. Return: false if the word is incomplete. */
static bool copy_word(const char **in, char **out)
{
	const char *c = *in;
	char quote = '\0';
	char group = '\0'; /* ends `...` or $(...), which stay in one word together with their delimiters */

	for (; *c && (quote || group || !strchr(BLANKS OPERATORS, *c)); c++) {
		if (*c == '\\' && quote != '\'') {
			if (!*++c)
				return false;
			*(*out)++ = *c;
		} else if (quote ? *c == quote : group != ')' && (*c == '"' || *c == '\'')) {
			quote = quote ? '\0' : *c;
		} else {
			if (!quote && *c == group)
				group = '\0';
			else if (!quote && !group && (*c == '`' || !strncmp(c, "$(", 2)))
				group = *c == '`' ? '`' : ')';
			*(*out)++ = *c;
		}
	}
	*(*out)++ = '\0';
	*in = c;
	return !quote && !group;
}

int gn_split_words(struct gn_arena *arena, const char *text, const char *const **ret, const char **ret_rest)
{
	const size_t length = strlen(text);
	const char **words = gn_arena_alloc(arena, (length / 2 + 2) * sizeof(*words));
	char *out = gn_arena_alloc(arena, length + 1);

	*ret = words;
	for (text += strspn(text, BLANKS); *text && !strchr(OPERATORS, *text); text += strspn(text, BLANKS)) {
		*words++ = out;
		if (!copy_word(&text, &out))
			return -EINVAL;
		if (*text == '>' && strspn(words[-1], "0123456789"))
			*--words = NULL; /* the descriptor in 2>FILE belongs to the operator */
	}
	*ret_rest = text;
	return 0;
}
