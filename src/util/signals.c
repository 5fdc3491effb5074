/* SPDX-License-Identifier: MIT */
/* Receives the signals that interrupt a run, and SIGCHLD, through a signalfd. */
#include "util/signals.h"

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
