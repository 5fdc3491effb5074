/* SPDX-License-Identifier: MIT */
/* Converts between seconds and the batch schedulers' walltime format. */
#include <inttypes.h>
#include <string.h>

#include "remote/machine/scheduler.h"

/* Consume a number that is followed by the character @end. Return: the number, or -1. */
static int64_t read_number(const char **text, char end)
{
	const char *digits = *text;
	const size_t n = strspn(digits, "0123456789");

	if (!n || n > 6 || digits[n] != end)
		return -1;
	*text += n + 1;
	return strtol(digits, NULL, 10);
}

int64_t gn_walltime_parse(const char *text)
{
	const bool has_hours = strchr(text, ':') != strrchr(text, ':');
	const int64_t days = has_hours && strchr(text, '-') ? read_number(&text, '-') : 0;
	const int64_t hours = has_hours ? read_number(&text, ':') : 0;
	const int64_t minutes = read_number(&text, ':'), seconds = read_number(&text, '\0');

	if (days < 0 || days > 9999 || hours < 0 || minutes < 0 || seconds < 0)
		return -1;
	return ((days * 24 + hours) * 60 + minutes) * 60 + seconds;
}

const char *gn_walltime_text(int64_t seconds, char buf[GN_WALLTIME_TEXT])
{
	snprintf(buf, GN_WALLTIME_TEXT, "%02" PRId64 ":%02d:%02d", seconds / 3600, (int)(seconds / 60 % 60),
		 (int)(seconds % 60));
	return buf;
}
