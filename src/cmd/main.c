/* SPDX-License-Identifier: MIT */
/*
 * Entry point of gossipnet: look up the subcommand, run it, and turn its result into an exit status. This
 * file also provides the help, shell completion, and the suggestions for an unknown command.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/entry.h"
#include "live/control/running.h"
#include "live/environment/task_mounts.h"
#include "store/directory.h"
#include "topo/load/examples.h"
#include "util/log.h"
#include "util/version.h"
#include "workload/workload.h"

/* The error message for an unknown command, with a suggestion. */

/* Names that other tools, mainly Mininet, use for gossipnet's commands. */
static const struct {
	const char *words, *command;
} synonyms[] = {
	{ "ping pingall pingpair iperf", "probe" },
	{ "xterm shell attach ssh sh bash", "exec" },
	{ "net nodes links dump show", "plan" },
	{ "link", "fault" },
	{ "mn up start deploy emulate", "run" },
	{ "simulate", "sim" },
	{ "draw graph chart", "plot" },
	{ "check lint", "validate" },
	{ "ps list", "ls" },
	{ "web gui ui browser open serve dashboard", "view" },
	{ "tcpdump tshark wireshark pcap sniff", "capture" },
	{ "cancel scancel qdel", "revoke" },
	{ "html", "report" },
	{ "csv json", "export" },
	{ "monitor watch stats htop", "top" },
	{ "convert", "import" },
	{ "history check-history analyze knossos porcupine elle jepsen", "judge" },
	{ "version -V", "--version" },
};

static const char *command_name(const void *context GN_UNUSED, size_t i)
{
	return gn_commands[i].help ? gn_commands[i].name : NULL; /* the last rows are hidden */
}

/* Report @word as an unknown command, and suggest the command that was probably meant. Return: -EINVAL. */
static int fail_unknown_command(const char *word, struct gn_err *err)
{
	const char *suggestion = NULL;

	for (size_t i = 0; !suggestion && i < GN_ARRAY_LEN(synonyms); i++)
		suggestion = gn_has_word(synonyms[i].words, word) ? synonyms[i].command : NULL;
	if (gn_has_word("clean clear stop down destroy exit quit", word))
		return gn_fail(err, -EINVAL,
			       "unknown command \"%s\"; press Ctrl-C to stop a run, "
			       "which also removes its network",
			       word);
	if (!suggestion && *word == '-')
		return gn_fail(err, -EINVAL,
			       "expected a command before %s, as in gossipnet run "
			       "TOPO; see gossipnet --help",
			       word);
	if (!suggestion)
		suggestion = gn_nearest(word, command_name, NULL);
	return gn_fail(err, -EINVAL, "unknown command \"%s\"%s%s%s; see gossipnet --help", word,
		       suggestion ? " (did you mean " : "", suggestion ? suggestion : "",
		       suggestion ? "?)" : "");
}

/* `gossipnet help` and the output of --help. */

static bool takes_topology(const struct gn_command_row *c)
{
	return c->run == cmd_run || !strcmp(c->args, "TOPO");
}

/* Print the usage of the subcommand @c to standard output. */
static void print_command_help(const struct gn_command_row *c)
{
	printf("Usage: gossipnet %s [OPTIONS]%s%s\n\n%s\n\nOptions:\n", c->name, *c->args ? " " : "", c->args,
	       c->help ? c->help : "internal command that only gossipnet itself runs");
	gn_options_print(c);
	if (!strcmp(c->name, "fault")) {
		printf("\nVerbs, with examples:\n");
		gn_entry_print_verbs(stdout);
	}
	if (c->run == cmd_app) {
		putchar('\n');
		gn_app_print_help(stdout);
	}
	if (takes_topology(c))
		printf("\n"
		       "See gossipnet(1), and gossipnet-topology(5) for "
		       "the format of topology files.\n");
	else
		printf("\nSee gossipnet(1).\n");
}

/* Print the list of all subcommands to standard output. */
static void print_help(void)
{
	static const char *const headings[] = {
		[GN_COMMANDS_MAIN] = "Main commands",
		[GN_COMMANDS_RUN] = "Run studies and exercises",
		[GN_COMMANDS_TOPOLOGY] = "Prepare a topology",
		[GN_COMMANDS_RESULT] = "Analyze results",
		[GN_COMMANDS_LIVE] = "Work with a running network",
		[GN_COMMANDS_REMOTE] = "Run on other machines",
		[GN_COMMANDS_HELP] = "Get help",
	};

	printf("Usage: gossipnet COMMAND [OPTIONS] ARGS\n\n"
	       "Runs a cluster on an emulated network, injects faults, and measures outages, lost data and\n"
	       "the spread of updates.\n");
	for (const struct gn_command_row *c = gn_commands; c->help; c++) {
		if (c == gn_commands || c->group != c[-1].group)
			printf("\n%s:\n", headings[c->group]);
		printf("  %-9s %-26s %s\n", c->name, c->args, c->help);
	}
	printf("\nRUN is a result directory, its run.db, or the name or file of a topology (its latest run).\n"
	       "gossipnet COMMAND --help lists the options of a command; gossipnet --version prints the version.\n"
	       "Exit status: 0 success, 1 failure, 2 invalid usage or input, 3 the run completed but its fidelity\n"
	       "verdict is invalid, or the compared results differ.\n");
}

/* Print the bundled example files that the subcommand @c accepts, if any, to standard output. */
static void print_examples(const struct gn_command_row *c)
{
	const bool studies = !strcmp(c->args, "STUDY");

	if (!studies && !takes_topology(c))
		return;
	printf("Bundled examples, which you can give by name:\n");
	gn_examples_print(studies ? GN_STUDIES : GN_TOPOLOGIES, stdout);
	fflush(stdout);
}

/* Return the table row of the subcommand @name, or NULL if there is no such subcommand. */
static const struct gn_command_row *find_command(const char *name)
{
	for (const struct gn_command_row *c = gn_commands; c->name; c++)
		if (!strcmp(c->name, name))
			return c;
	return NULL;
}

int cmd_help(const struct gn_options *o GN_UNUSED, int argc, char **argv, struct gn_err *err)
{
	const struct gn_command_row *c = argc > 1 ? find_command(argv[1]) : NULL;

	if (argc > 1 && (!c || !c->help))
		return gn_fail(err, -EINVAL, "help: unknown command \"%s\"; see gossipnet help", argv[1]);
	if (c)
		print_command_help(c);
	else
		print_help();
	return 0;
}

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

/* Split off the test command of `run`. Return: the number of the other words. */
static int split_test_command(const struct gn_command_row *c, int argc, char **argv, struct gn_options *o)
{
	for (int i = 1; c->run == cmd_run && i < argc; i++) {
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
		print_command_help(c);
	if (r)
		return r < 0 ? r : 0;
	GN_CLEANUP(gn_free_p) char **args = gn_alloc(room + 1, sizeof(*args));
	const int n = collect_arguments(c, argv + first, own - first, &o, args);

	if (n < c->min_args) {
		print_examples(c);
		return gn_fail(err, -EINVAL, "%s: %s missing; usage: gossipnet %s %s", c->name,
			       n ? "arguments are" : "an argument is", c->name, c->args);
	}
	if (n > c->max_args)
		return gn_fail(err, -EINVAL, "%s: unexpected argument \"%s\"; usage: gossipnet %s%s%s",
			       c->name, args[1 + c->max_args], c->name, *c->args ? " " : "", c->args);
	if (o.verbosity)
		gn_log_set_level(o.verbosity < 0 ? GN_LOG_ERROR : GN_LOG_DEBUG);
	if (o.command)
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
		print_help();
		return 0;
	}
	if (!strcmp(argv[1], "--version")) {
		printf("gossipnet %s\n", gn_exact_version);
		return 0;
	}
	const struct gn_command_row *c = find_command(argv[1]);

	if (c && !strcmp(c->name, "judge")) /* its status 1 is a verdict, and even parsing needs memory */
		gn_failure_status = 2;
	int status = c ? run_command(c, argc - 1, argv + 1, &err) : fail_unknown_command(argv[1], &err);

	if (status < 0 && *err.text)
		gn_log(GN_LOG_ERROR, "%s", err.text);
	if (fflush(stdout) || ferror(stdout)) {
		die_if_pipe_closed();
		gn_log(GN_LOG_ERROR, "cannot write to standard output");
		return gn_failure_status;
	}
	return status == -EINVAL ? 2 : status < 0 ? gn_failure_status : status;
}

/* `gossipnet complete`: the internal command that lists candidates for shell completion. */

static void print_commands(void)
{
	for (const struct gn_command_row *c = gn_commands; c->help; c++)
		puts(c->name);
}

static void print_running(void)
{
	struct gn_running *runs;
	size_t n;

	if (gn_running_list(&runs, &n, NULL) < 0)
		return;
	for (size_t i = 0; i < n; i++)
		if (*runs[i].name != '?')
			puts(runs[i].name);
	gn_running_free(runs, n);
}

/* The arguments are the words typed so far, and the last one is incomplete: `gossipnet complete plan qui`. */
int cmd_complete(const struct gn_options *o GN_UNUSED, int argc, char **argv, struct gn_err *err GN_UNUSED)
{
	const struct gn_command_row *c = argc > 2 ? find_command(argv[1]) : NULL;

	if (c && gn_options_print_values(c, argv[argc - 2]))
		return 0;
	if (argc <= 2 || (argc == 3 && !strcmp(argv[1], "help")))
		print_commands();
	else if (c && c->help && *argv[argc - 1] == '-')
		gn_options_print_names(c);
	else if (c && c->help && gn_has_word(c->args, "TOPO"))
		gn_examples_print_names(GN_TOPOLOGIES);
	else if (c && c->help && !strcmp(c->args, "STUDY"))
		gn_examples_print_names(GN_STUDIES);
	else if (c && c->help && argc == 3 && !strncmp(c->args + (*c->args == '['), "RUN", 3))
		print_running();
	else if (c && (argc == 4 || argc == 5) && !strcmp(c->name, "fault"))
		gn_entry_print_words(stdout, argc == 5 ? argv[3] : NULL);
	return 0;
}
