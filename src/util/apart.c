/* SPDX-License-Identifier: MIT */
#include "util/apart.h"

#include <fcntl.h>
#include <sys/wait.h>

int gn_call_apart(int (*function)(const void *context, struct gn_err *err), const void *context,
		  struct gn_err *err)
{
	struct {
		int code;
		struct gn_err err;
	} answer = { 0 };
	int ends[2];

	if (pipe2(ends, O_CLOEXEC))
		return gn_fail(err, -errno, "cannot make a pipe: %m");
	GN_CLEANUP(gn_close_p) int reader = ends[0];
	const pid_t child = fork();

	if (child == 0) {
		answer.code = function(context, &answer.err);
		_exit(write(ends[1], &answer, sizeof(answer)) != sizeof(answer));
	}
	gn_close_p(&ends[1]);
	if (child < 0)
		return gn_fail(err, -errno, "cannot fork: %m");
	const ssize_t got = TEMP_FAILURE_RETRY(read(reader, &answer, sizeof(answer)));

	TEMP_FAILURE_RETRY(waitpid(child, NULL, 0));
	if (got != sizeof(answer))
		return gn_fail(err, -EIO, "the process that tried it died");
	return answer.code ? gn_fail(err, answer.code, "%s", answer.err.text) : 0;
}

int gn_fail_ended(int status, struct gn_err *err)
{
	if (WIFSIGNALED(status))
		return gn_fail(err, -EIO, "its process was ended by signal %d%s", WTERMSIG(status),
			       WTERMSIG(status) == SIGKILL ? ", perhaps for want of memory" : "");
	return gn_fail(err, -EIO, "its process ended with status %d", WEXITSTATUS(status));
}
