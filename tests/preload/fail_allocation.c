/* SPDX-License-Identifier: MIT */
/*
 * A library for LD_PRELOAD that makes one small allocation fail: the first in
 * the process that loaded it once the file $FAIL_IF_EXISTS exists, or the first
 * copy of the text $FAIL_TO_COPY in that process or its children.
 */
#include <dlfcn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *file, *text;
static pid_t first;

__attribute__((constructor)) static void begin(void)
{
	file = getenv("FAIL_IF_EXISTS");
	text = getenv("FAIL_TO_COPY");
	first = getpid();
	unsetenv("LD_PRELOAD");
}

static bool fails(const char *copied)
{
	if (!(file && getpid() == first && !access(file, F_OK)) && !(text && !strcmp(copied, text)))
		return false;
	file = text = NULL;
	return true;
}

char *strdup(const char *s)
{
	char *copy = fails(s) ? NULL : malloc(strlen(s) + 1);

	return copy ? strcpy(copy, s) : NULL;
}

char *strndup(const char *s, size_t n)
{
	char *(*next)(const char *, size_t) = dlsym(RTLD_NEXT, "strndup");

	return fails("") ? NULL : next(s, n);
}

FILE *open_memstream(char **buffer, size_t *size)
{
	FILE *(*next)(char **, size_t *) = dlsym(RTLD_NEXT, "open_memstream");

	return fails("") ? NULL : next(buffer, size);
}
