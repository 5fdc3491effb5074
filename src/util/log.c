/* SPDX-License-Identifier: MIT */
#include "util/log.h"

#include <stdarg.h>
#include <string.h>

static enum gn_log_level log_level = GN_LOG_INFO;
static int log_file = -1;
static bool over_progress;
static bool (*diversion)(void *context, enum gn_log_level level, const char *text);
static void *diversion_context;

void gn_log_set_level(enum gn_log_level level)
{
	log_level = level;
}

void gn_log_set_file(int fd)
{
	log_file = fd;
}

void gn_log_divert(bool (*divert)(void *context, enum gn_log_level level, const char *text), void *context)
{
	diversion = divert;
	diversion_context = context;
}

void gn_log_set_progress_shown(bool shown)
{
	over_progress = shown;
}

void gn_log(enum gn_log_level level, const char *fmt, ...)
{
	static const char *const prefix[] = { "gossipnet: ", "gossipnet: warning: ", "gossipnet: ",
					      "gossipnet: " };
	char line[2048];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	/* A message may quote a file of a stranger, whose escape sequences must not reach the terminal. */
	for (char *c = line; *c; c++)
		if ((*c > 0 && *c < ' ' && *c != '\n' && *c != '\t') ||
		    (*c == '\xc2' && (c[1] & 0xe0) == 0x80))
			memset(c, '?', *c == '\xc2' ? 2 : 1);
	if (diversion && diversion(diversion_context, level, line))
		return;
	if (level <= log_level)
		fprintf(stderr, "%s%s%s\n", over_progress ? "\r\033[K" : "", prefix[level], line);
	if (log_file >= 0)
		dprintf(log_file, "%s%s\n", prefix[level], line);
}
