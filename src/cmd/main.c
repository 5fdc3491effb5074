/* SPDX-License-Identifier: MIT */
/* Entry point of gossipnet: runs the subcommand with its arguments in a clean process state, and turns its
 * result into an exit status. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/running.h"
#include "live/environment/task_mounts.h"
#include "store/directory.h"
#include "util/log.h"
#include "util/version.h"

const struct gn_command_row gn_commands[] = {
#define ROW(function, group, ...) { GN_COMMANDS_##group, __VA_ARGS__, cmd_##function },
	GN_COMMANDS(ROW)
#undef ROW
		{ 0 },
};

const struct gn_command_row *gn_command_find(const char *name)
{
	for (const struct gn_command_row *c = gn_commands; c->name; c++)
		if (!strcmp(c->name, name))
			return c;
	return NULL;
}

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

/* Split off the test command of `run`. Return: the number of the other words. */
static int split_test_command(const struct gn_command_row *c, int argc, char **argv, struct gn_options *o)
{
	for (int i = 1; (c->run == cmd_run || c->run == cmd_replay) && i < argc; i++) {
		if (!strcmp(argv[i], "--")) {
			o->command = argv + i + 1;
			return i;
		}
	}
	return argc;
}

/* Return the run of the surrounding test command if @c acts on it. @first is the first argument, or NULL;
 * only the path of a result directory names a run there. */
static char *implied_run(const struct gn_command_row *c, const char *first)
{
	GN_CLEANUP(gn_free_p) char *db = first && strchr(first, '/') ? gn_format("%s/run.db", first) : NULL;
	char *run = getenv(GN_RUN_VARIABLE);

	if (c->group == GN_COMMANDS_RESULT || strncmp(c->args, "RUN", 3) || !run || !*run)
		return NULL;
	return db && !access(db, F_OK) ? NULL : run;
}

/* Store in @ret the arguments, from index 1 on, given the @n @words after the options. In `run -- FILE`, the
 * dashes only end the options. Return: the number of arguments. */
static int collect_arguments(const struct gn_command_row *c, char **words, int n, struct gn_options *o,
			     char **ret)
{
	char *run = implied_run(c, n ? *words : NULL);
	int count = 0;

	if (run)
		ret[++count] = run;
	for (int i = 0; i < n; i++)
		ret[++count] = words[i];
	if (!n && o->command && o->command[0] && !o->command[1]) {
		ret[++count] = *o->command;
		o->command = NULL;
	}
	return count;
}

static int run_command(const struct gn_command_row *c, int argc, char **argv, struct gn_err *err)
{
	const size_t room = (size_t)argc + 1; /* for the values of one repeatable option */
	GN_CLEANUP(gn_free_p) const char **lists = gn_alloc(5 * room, sizeof(*lists));
	int first = 0;
	struct gn_options o = { .sets = lists,
				.with = lists + room,
				.files = lists + 2 * room,
				.profiles = lists + 3 * room,
				.env_files = lists + 4 * room };
	const int own = split_test_command(c, argc, argv, &o);
	int r = gn_options_parse(c, own, argv, &o, &first, err);

	if (r > 0)
		gn_print_command_help(c);
	if (r)
		return r < 0 ? r : 0;
	GN_CLEANUP(gn_free_p) char **args = gn_alloc(room + 1, sizeof(*args));
	const int n = collect_arguments(c, argv + first, own - first, &o, args);

	if (n < c->min_args) {
		gn_print_examples(c);
		return gn_fail(err, -EINVAL, "%s: %s missing; usage: gossipnet %s %s", c->name,
			       n ? "arguments are" : "an argument is", c->name, c->args);
	}
	if (n > c->max_args)
		return gn_fail(err, -EINVAL, "%s: unexpected argument \"%s\"; usage: gossipnet %s%s%s",
			       c->name, args[1 + c->max_args], c->name, *c->args ? " " : "", c->args);
	if (o.verbosity)
		gn_log_set_level(o.verbosity < 0 ? GN_LOG_ERROR : GN_LOG_DEBUG);
	if (o.command && c->run == cmd_run)
		o.sets[o.n_sets++] = "until=command";
	args[0] = argv[0];
	r = gn_task_remount(err);
	return r ? r : run_with_output(c, &o, n + 1, args, err);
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
		gn_print_help();
		return 0;
	}
	if (!strcmp(argv[1], "--version")) {
		printf("gossipnet %s\n", gn_exact_version);
		return 0;
	}
	const struct gn_command_row *c = gn_command_find(argv[1]);

	if (c && !strcmp(c->name, "judge")) /* its status 1 is a verdict, and even parsing needs memory */
		gn_failure_status = 2;
	int status = c ? run_command(c, argc - 1, argv + 1, &err) : gn_fail_unknown_command(argv[1], &err);

	if (status < 0 && *err.text)
		gn_log(GN_LOG_ERROR, "%s", err.text);
	if (fflush(stdout) || ferror(stdout)) {
		die_if_pipe_closed();
		gn_log(GN_LOG_ERROR, "cannot write to standard output");
		return gn_failure_status;
	}
	return status == -EINVAL ? 2 : status < 0 ? gn_failure_status : status;
}
