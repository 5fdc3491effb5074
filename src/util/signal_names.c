/* SPDX-License-Identifier: MIT */
/* Parses the name or number of a signal. */
#include <string.h>
#include "util/signals.h"

#define NAMED(name)              \
	{                        \
#name, SIG##name \
	}

static const struct {
	const char *name;
	int number;
} names[] = { NAMED(ABRT), NAMED(ALRM), NAMED(BUS),    NAMED(CHLD),  NAMED(CLD),  NAMED(CONT),	 NAMED(FPE),
	      NAMED(HUP),  NAMED(ILL),	NAMED(INT),    NAMED(IO),    NAMED(IOT),  NAMED(KILL),	 NAMED(PIPE),
	      NAMED(POLL), NAMED(PROF), NAMED(PWR),    NAMED(QUIT),  NAMED(SEGV), NAMED(STKFLT), NAMED(STOP),
	      NAMED(SYS),  NAMED(TERM), NAMED(TRAP),   NAMED(TSTP),  NAMED(TTIN), NAMED(TTOU),	 NAMED(URG),
	      NAMED(USR1), NAMED(USR2), NAMED(VTALRM), NAMED(WINCH), NAMED(XCPU), NAMED(XFSZ) };

/* Return the value of the decimal number @text, or -1 if it is not one or exceeds every signal number. */
static int small_number(const char *text)
{
	const size_t n = strspn(text, "0123456789");

	return n && n <= 2 && !text[n] ? atoi(text) : -1;
}

/* Parse the text after RTMIN or RTMAX: nothing, or @sign and a number. */
static int realtime_signal(int base, char sign, const char *text)
{
	const int offset = !*text ? 0 : *text == sign ? small_number(text + 1) : -1;

	return offset < 0 || offset > SIGRTMAX - SIGRTMIN ? 0 : sign == '+' ? base + offset : base - offset;
}

int gn_signal_number(const char *text)
{
	const char *name = text + (strncasecmp(text, "SIG", 3) ? 0 : 3);
	const int number = small_number(text);

	if (number >= 0)
		return number <= SIGRTMAX ? number : 0;
	if (!strncasecmp(name, "RTMIN", 5))
		return realtime_signal(SIGRTMIN, '+', name + 5);
	if (!strncasecmp(name, "RTMAX", 5))
		return realtime_signal(SIGRTMAX, '-', name + 5);
	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		if (!strcasecmp(name, names[i].name))
			return names[i].number;
	return 0;
}
