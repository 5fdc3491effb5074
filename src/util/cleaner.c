/* SPDX-License-Identifier: MIT */
#include "util/cleaner.h"

#include <sys/prctl.h>
#include <sys/socket.h>

#include "util/spawn.h"

int gn_cleaner_start(struct gn_cleaner *c, void (*clean)(const void *context), const void *context, int keep,
		     struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "a cleanup process",
					    .new_session = true,
					    .block_signals = true,
					    .stdio = GN_STDIO_ALL_NULL,
					    .keep = GN_FDS(STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO, keep),
					    .ret_socket = &c->lifeline };
	const pid_t pid = gn_spawn(&o, err);

	if (pid) {
		c->pid = GN_MAX(pid, 0);
		return GN_MIN(pid, 0);
	}
	prctl(PR_SET_NAME, "cleaner", 0, 0, 0);
	if (chdir("/") == 0 && read(c->lifeline, &(char){ 0 }, 1) == 0 && clean)
		clean(context);
	_exit(EXIT_SUCCESS);
}

/* The process may have been killed or stopped from outside. */
void gn_cleaner_dismiss(struct gn_cleaner *c)
{
	if (!c->pid)
		return;
	if (send(c->lifeline, "", 1, MSG_NOSIGNAL) == 1)
		kill(c->pid, SIGCONT);
	gn_close_p(&c->lifeline);
	gn_reap(c->pid);
	c->pid = 0;
}
