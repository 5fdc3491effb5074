/* SPDX-License-Identifier: MIT */
#include "image/tool.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "util/loop.h"
#include "util/spawn.h"

enum { MESSAGE_MAX = 800 };

static int fail_with_last_line(const char *program, int messages, int status, struct gn_err *err)
{
	char text[MESSAGE_MAX + 1];
	const off_t size = lseek(messages, 0, SEEK_END);
	ssize_t n = pread(messages, text, MESSAGE_MAX, GN_MAX(size - MESSAGE_MAX, 0));

	while (n > 0 && text[n - 1] == '\n')
		n--;
	if (n <= 0)
		return gn_wrap(err, gn_fail_wait_status(status, err), "%s", program);
	text[n] = '\0';
	char *line = strrchr(text, '\n') ? strrchr(text, '\n') + 1 : text;
	char *quoted = strstr(line, " msg=\""); /* skopeo writes: time="..." level=fatal msg="..." */

	if (quoted && text[n - 1] == '"') {
		line = quoted + strlen(" msg=\"");
		text[n - 1] = '\0';
		for (char *escape = line; (escape = strstr(escape, "\\\""));)
			memmove(escape, escape + 1, strlen(escape));
	}
	return gn_fail(err, -EIO, "%s: %s", program, line);
}

int gn_tool_run(struct gn_tool *t, const char *const argv[], struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int output = memfd_create("output", MFD_CLOEXEC);
	GN_CLEANUP(gn_close_p) int messages = memfd_create("messages", MFD_CLOEXEC), pidfd = -1;
	GN_CLEANUP(gn_close_p) int input = t->input ? memfd_create("input", MFD_CLOEXEC) : GN_STDIO_NULL;
	const struct gn_spawn_options options = {
		.name = argv[0],
		.death_signal = SIGKILL,
		.stdio = (const int[]){ input, t->output_fd ? t->output_fd : output,
					t->merges_messages ? output : messages },
		.ret_pidfd = &pidfd,
	};

	if (output < 0 || messages < 0 || (t->input && pwrite(input, t->input, strlen(t->input), 0) < 0))
		return gn_fail(err, -errno, "cannot start %s: %m", argv[0]);
	const pid_t pid = gn_spawn_program(&options, argv, err);

	if (pid < 0)
		return pid;
	if (t->file_limit)
		prlimit(pid, RLIMIT_FSIZE, &(struct rlimit){ t->file_limit, t->file_limit }, NULL);
	if (t->timeout && !gn_wait_for(pidfd, POLLIN, gn_now() + t->timeout)) {
		gn_kill_and_reap(pid);
		return gn_fail(err, -ETIMEDOUT, "%s did not answer within %u s", argv[0],
			       (unsigned)(t->timeout / GN_SEC));
	}
	const int status = gn_reap(pid);
	const off_t size = lseek(output, 0, SEEK_END);

	t->n_output = (size_t)GN_MAX(size, 0);
	if (!(t->output = calloc(1, t->n_output + 1)) || pread(output, t->output, t->n_output, 0) != size)
		return gn_fail(err, -ENOMEM, "out of memory");
	return status ? fail_with_last_line(argv[0], messages, status, err) : 0;
}
