/* SPDX-License-Identifier: MIT */
/* Entry point of gossipnet: look up the subcommand, run it, and turn its result into an exit status. */
#include "cmd/cmd.h"
#include "live/task_mounts.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "store/directory.h"
#include "util/log.h"
#include "util/version.h"

const struct gn_command_row gn_commands[] = {
#define ROW(function, group, ...) { GN_COMMANDS_##group, __VA_ARGS__, cmd_##function },
	GN_COMMANDS(ROW)
#undef ROW
		{ 0 },
};

/* Create the directories above the path of -o. They are removed again if the command writes nothing. */
static int run_with_output(const struct gn_command_row *c, const struct gn_options *o, int argc, char **argv,
			   struct gn_err *err)
{
	unsigned missing = 0;
	int status = o->output ? gn_mkdir_above(o->output, &missing, err) : 0;

	if (status == 0)
		status = c->run(o, argc, argv, err);
	if (status && missing)
		gn_rmdir_above(o->output, missing);
	return status;
}

static int run_command(const struct gn_command_row *c, int argc, char **argv, struct gn_err *err)
{
	const size_t room = (size_t)argc + 1; /* for the values of one repeatable option */
	GN_CLEANUP(gn_free_p) const char **lists = calloc(5 * room, sizeof(*lists));
	int first = 0;

	if (!lists)
		return gn_fail(err, -ENOMEM, "out of memory");
	struct gn_options o = { .sets = lists,
				.with = lists + room,
				.files = lists + 2 * room,
				.profiles = lists + 3 * room,
				.env_files = lists + 4 * room };
	int r = gn_options_parse(c, argc, argv, &o, &first, err);

	if (r > 0)
		gn_help_command(c);
	if (r)
		return r < 0 ? r : 0;
	int n = argc - first;

	if (n < c->min_args) {
		gn_help_examples(c);
		return gn_fail(err, -EINVAL, "%s: %s missing; usage: gossipnet %s %s", c->name,
			       n ? "arguments are" : "an argument is", c->name, c->args);
	}
	if (n > c->max_args)
		return gn_fail(err, -EINVAL, "%s: unexpected argument \"%s\"; usage: gossipnet %s%s%s",
			       c->name, argv[first + c->max_args], c->name, *c->args ? " " : "", c->args);
	if (o.verbosity)
		gn_log_set_level(o.verbosity < 0 ? GN_LOG_ERROR : GN_LOG_DEBUG);
	argv[first - 1] = argv[0];
	r = gn_task_remount(err);
	return r ? r : run_with_output(c, &o, n + 1, argv + first - 1, err);
}

/* Reset inherited process state. A closed standard file descriptor would be reused for the next file that
 * is opened, and an ignored SIGCHLD makes waiting for children impossible. */
static void normalize_process(void)
{
	int fd;

	do
		fd = open("/dev/null", O_RDWR);
	while (fd >= 0 && fd <= STDERR_FILENO);
	gn_close_p(&fd);
	signal(SIGCHLD, SIG_DFL);
	/* Report a write to a closed pipe as an error instead of dying from the signal. */
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN); /* likewise for the file size limit (ulimit -f) */
}

/* If the reader of standard output has exited (`| head`), die silently from SIGPIPE like other programs. */
static void die_if_pipe_closed(void)
{
	struct pollfd out = { .fd = STDOUT_FILENO };

	if (poll(&out, 1, 0) != 1 || !(out.revents & POLLERR))
		return;
	signal(SIGPIPE, SIG_DFL);
	raise(SIGPIPE);
}

int main(int argc, char **argv)
{
	struct gn_err err = { "" };

	normalize_process();
	if (argc < 2) {
		gn_log(GN_LOG_ERROR, "a command is missing; see gossipnet --help");
		return 2;
	}
	if (!strcmp(argv[1], "--help") || !strcmp(argv[1], "-h")) {
		gn_help_all();
		return 0;
	}
	if (!strcmp(argv[1], "--version")) {
		printf("gossipnet %s\n", gn_exact_version);
		return 0;
	}
	const struct gn_command_row *c = gn_command_find(argv[1]);

	int status = c ? run_command(c, argc - 1, argv + 1, &err) : gn_command_unknown(argv[1], &err);

	if (status < 0 && *err.text)
		gn_log(GN_LOG_ERROR, "%s", err.text);
	if (fflush(stdout) || ferror(stdout)) {
		die_if_pipe_closed();
		gn_log(GN_LOG_ERROR, "cannot write to standard output");
		return 1;
	}
	return status == -EINVAL ? 2 : status < 0 ? 1 : status;
}
