/* SPDX-License-Identifier: MIT */
/* The operations on strings, including paths, that the C library lacks. */
#include "util/util.h"

#include <string.h>

char *gn_path_in_root(const char *root, const char *path)
{
	char *all = gn_alloc(strlen(root) + strlen(path) + 2, 1);
	char *const top = stpcpy(all, root), *end = top;

	for (size_t n; *(path += strspn(path, "/")); path += n) {
		n = strcspn(path, "/");
		if (strncmp(path, "..", n)) {
			*end++ = '/';
			end = mempcpy(end, path, n);
		} else if (n == 2 && end > top) {
			end = memrchr(top, '/', (size_t)(end - top));
		}
	}
	strcpy(end, end > top ? "" : "/");
	return all;
}

bool gn_ends_with(const char *text, const char *end)
{
	const size_t n = strlen(text), m = strlen(end);

	return n >= m && !strcmp(text + n - m, end);
}

bool gn_has_word(const char *words, const char *word)
{
	const size_t n = strlen(word);

	for (const char *at = words; at && n && (at = strstr(at, word)); at += n) {
		if ((at == words || at[-1] == ' ') && (at[n] == ' ' || !at[n]))
			return true;
	}
	return false;
}

bool gn_is_one_of(const char *key, const char *words)
{
	char word[40] = " ";
	const size_t n = strnlen(key, sizeof(word));

	if (n + 3 > sizeof(word))
		return false;
	memcpy(word + 1, key, n);
	word[n + 1] = ' ';
	return strcasestr(words, word);
}

bool gn_contains_any(const char *text, const char *parts)
{
	for (size_t n; *parts; parts += n + !!parts[n]) {
		n = strcspn(parts, "|");
		for (const char *s = text; *s; s++)
			if (!strncasecmp(s, parts, n))
				return true;
	}
	return false;
}

bool gn_is_below(const char *path, const char *dir)
{
	const size_t n = strlen(dir);

	return !strncmp(path, dir, n) && (path[n] == '/' || !path[n]);
}
