/* SPDX-License-Identifier: MIT */
#include "ui/web_server/run_with_view.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/wait.h>

#include "util/log.h"
#include "util/spawn.h"

/* Start the web server. @announcement is "SOCKET DIRECTORY" of the run. Return: the server's PID, or
 * -Exxx. */
static pid_t start_web_server(const struct gn_view_options *o, char *announcement, int parent)
{
	struct gn_view_options vo = *o;
	struct gn_err err;
	const pid_t pid = gn_spawn(&(struct gn_spawn_options){ .name = "the web server" }, NULL);

	if (pid)
		return pid;
	signal(SIGINT, SIG_DFL);
	vo.socket = strsep(&announcement, " ");
	vo.run = announcement;
	vo.parent = parent;
	gn_view(&vo, &err);
	gn_log(GN_LOG_ERROR, "%s", err.text);
	_exit(1);
}

static int wait_for_exit_status(pid_t pid)
{
	const int status = gn_reap(pid);

	return status < 0 ? 1 : gn_exit_status(status);
}

int gn_fork_run_and_view(const struct gn_view_options *o, FILE **ret_pipe, int *ret_status,
			 struct gn_err *err)
{
	char announcement[64 + PATH_MAX];
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return gn_fail(err, -errno, "cannot create a pipe: %m");
	/* Killing the process that the user started also terminates the run. */
	const pid_t run =
		gn_spawn(&(struct gn_spawn_options){ .name = "the run", .death_signal = SIGTERM }, err);

	if (run < 0)
		return run;
	if (!run) {
		close(ends[0]);
		*ret_pipe = fdopen(ends[1], "we");
		return *ret_pipe ? 0 : gn_fail(err, -errno, "cannot open the pipe to the web server: %m");
	}
	signal(SIGINT, SIG_IGN); /* Ctrl-C reaches all three processes; this one exits after its children */
	close(ends[1]);
	const ssize_t n = read(ends[0], announcement, sizeof(announcement) - 1);

	close(ends[0]);
	announcement[GN_MAX(n, (ssize_t)0)] = '\0';
	const pid_t view = n > 0 ? start_web_server(o, announcement, getpid()) : -1;

	*ret_status = wait_for_exit_status(run);
	if (view > 0 && waitpid(view, NULL, WNOHANG) == 0) {
		gn_log(GN_LOG_INFO, "the run has ended; the web server keeps running until Ctrl-C");
		wait_for_exit_status(view);
	}
	return 0;
}
