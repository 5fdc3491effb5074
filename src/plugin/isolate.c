/* SPDX-License-Identifier: MIT */
#include "plugin/isolate.h"

#include <string.h>
#include <sys/wait.h>

#include "util/reaper.h"
#include "util/spawn.h"

/* Forward interrupts to the child until it exits, and return its wait status. *@ret_killed is set if the
 * child had to be killed. */
static int wait_for(pid_t child, struct gn_signals *signals, bool *ret_killed)
{
	int status;

	for (int r; (r = gn_reap_any(&child, 1, signals, GN_NEVER, &status)) < 0;) {
		if (r == -ECANCELED)
			*ret_killed = kill(child, SIGKILL) == 0;
		else if (r == -EINTR)
			kill(child, SIGTERM);
	}
	return status;
}

static int check_status(const char *what, int status, bool killed, int *ret_status, struct gn_err *err)
{
	if (killed)
		return gn_fail(err, -EPROTO, "%s did not stop when interrupted and was killed", what);
	if (WIFSIGNALED(status))
		return gn_fail(err, -EPROTO, "%s crashed with signal %d (%s)", what, WTERMSIG(status),
			       strsignal(WTERMSIG(status)));
	*ret_status = WEXITSTATUS(status);
	return 1;
}

int gn_isolate(const char *what, int *ret_status, struct gn_err *err)
{
	struct gn_signals signals = GN_SIGNALS_NONE;
	bool killed = false;
	int r = gn_signals_open(&signals, err);

	if (r)
		return r;
	const pid_t child =
		gn_spawn(&(struct gn_spawn_options){ .name = what, .death_signal = SIGKILL }, err);

	if (child == 0) {
		sigprocmask(SIG_SETMASK, &signals.old_mask, NULL);
		gn_close_p(&signals.fd);
		return 0;
	}
	const int status = child < 0 ? 0 : wait_for(child, &signals, &killed);

	gn_signals_close(&signals);
	return child < 0 ? child : check_status(what, status, killed, ret_status, err);
}
