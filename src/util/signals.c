/* SPDX-License-Identifier: MIT */
#include "util/signals.h"

#include <string.h>
#include <sys/signalfd.h>

sigset_t gn_interrupt_signals(void)
{
	static const int terminating[] = { SIGINT, SIGTERM, SIGHUP };
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < GN_ARRAY_LEN(terminating); i++) {
		struct sigaction now;

		if (sigaction(terminating[i], NULL, &now) == 0 && now.sa_handler != SIG_IGN)
			sigaddset(&set, terminating[i]);
	}
	return set;
}

int gn_signals_open(struct gn_signals *s, struct gn_err *err)
{
	sigset_t set = gn_interrupt_signals();

	sigaddset(&set, SIGCHLD);
	s->first = GN_NEVER;
	sigprocmask(SIG_BLOCK, &set, &s->old_mask);
	s->fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (s->fd >= 0)
		return 0;
	int r = gn_fail(err, -errno, "cannot create a signalfd to receive signals: %m");

	sigprocmask(SIG_SETMASK, &s->old_mask, NULL);
	return r;
}

enum gn_signals_request gn_signals_read(struct gn_signals *s)
{
	enum gn_signals_request answer = GN_SIGNALS_NO_REQUEST;
	struct signalfd_siginfo info;

	while (read(s->fd, &info, sizeof(info)) == sizeof(info)) {
		gn_time now = gn_now();

		if (info.ssi_signo == SIGCHLD) {
			s->child = true;
			continue;
		}
		if (s->first == GN_NEVER)
			s->first = now;
		s->last = now;
		s->number = (int)info.ssi_signo;
		s->is_from_terminal = info.ssi_code == SI_KERNEL && s->number == SIGINT;
		answer = now - s->first > GN_SEC ? GN_SIGNALS_FORCE : GN_SIGNALS_INTERRUPT;
	}
	return answer;
}

enum gn_signals_request gn_signals_requested(void *signals)
{
	struct gn_signals *s = signals;

	gn_signals_read(s);
	if (s->first == GN_NEVER)
		return GN_SIGNALS_NO_REQUEST;
	return s->last - s->first > 100 * GN_MSEC ? GN_SIGNALS_FORCE : GN_SIGNALS_INTERRUPT;
}

void gn_signals_close(struct gn_signals *s)
{
	if (s->fd < 0)
		return;
	gn_signals_read(s);
	gn_close_p(&s->fd);
	s->fd = -1;
	sigprocmask(SIG_SETMASK, &s->old_mask, NULL);
}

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
