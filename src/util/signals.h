/* SPDX-License-Identifier: MIT */
/* Signals: parses their names, and receives those that interrupt a run, and SIGCHLD, through a signalfd. */
#pragma once

#include <signal.h>

#include "util/err.h"
#include "util/time.h"

struct gn_signals {
	int fd;
	sigset_t old_mask;
	gn_time first;	       /* time of the first interrupt; GN_NEVER: none yet */
	gn_time last;	       /* time of the latest interrupt */
	int number;	       /* of the latest interrupt */
	bool is_from_terminal; /* it has reached the whole foreground process group */
	bool child;	       /* SIGCHLD was received; the caller clears this flag */
};

/* Initializer for struct gn_signals that makes gn_signals_close() safe even if gn_signals_open() was never
 * called. */
#define GN_SIGNALS_NONE                     \
	{                                   \
		.fd = -1, .first = GN_NEVER \
	}

/* Return SIGINT, SIGTERM and SIGHUP, except those that the process inherited as ignored (from nohup or `&`).
 */
sigset_t gn_interrupt_signals(void);

/* Block gn_interrupt_signals() and SIGCHLD, and make them readable from the signalfd @s->fd. */
int gn_signals_open(struct gn_signals *s, struct gn_err *err);

enum gn_signals_request { GN_SIGNALS_NO_REQUEST, GN_SIGNALS_INTERRUPT, GN_SIGNALS_FORCE };

/*
 * Read all pending signals. Return GN_SIGNALS_INTERRUPT if the user asks to stop, and GN_SIGNALS_FORCE if
 * the user asks again more than a second after the first request. Signals within that second count as one
 * request, because timeout(1) and a closing terminal send two.
 */
enum gn_signals_request gn_signals_read(struct gn_signals *s);

/*
 * Read all pending signals, and return what the user has asked for so far, even if another caller read the
 * signal. A repeated request counts as GN_SIGNALS_FORCE sooner than in gn_signals_read(), so this suits waits
 * that lose no results when they are cut short. @signals is a struct gn_signals.
 */
enum gn_signals_request gn_signals_requested(void *signals);

/* Discard pending signals, which would otherwise kill the process, and restore the signal mask. */
void gn_signals_close(struct gn_signals *s);

/* Return the signal that @text names, such as "QUIT", "sigquit", "SIGRTMIN+3" or "3"; or 0 if there is none.
 */
int gn_signal_number(const char *text);
