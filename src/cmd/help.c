/* SPDX-License-Identifier: MIT */
/* Prints help on the commands, on request or after an error in the command line. */
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/entry.h"
#include "topo/load/examples.h"
#include "workload/workload.h"

/* ---- gossipnet help and --help ---- */

static bool takes_topology(const struct gn_command_row *c)
{
	return c->run == cmd_run || !strcmp(c->args, "TOPO");
}

void gn_print_command_help(const struct gn_command_row *c)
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

void gn_print_help(void)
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
	       "the spread of updates. Checks consistency and isolation, hunts for bugs, and replays them exactly.\n");
	for (const struct gn_command_row *c = gn_commands; c->help; c++) {
		if (c == gn_commands || c->group != c[-1].group)
			printf("\n%s:\n", headings[c->group]);
		printf("  %-9s %-26s %s\n", c->name, c->args, c->help);
	}
	printf("\nRUN is a result directory, its run.db, or the name or file of a topology (its latest run).\n"
	       "gossipnet COMMAND --help lists the options of a command; gossipnet --version prints the version.\n"
	       "Exit status: 0 success, 1 failure, 2 invalid usage or input; gossipnet(1) has the other cases.\n");
}

void gn_print_examples(const struct gn_command_row *c)
{
	const bool studies = !strcmp(c->args, "STUDY");

	if (!studies && !takes_topology(c))
		return;
	printf("Bundled examples, which you can give by name:\n");
	gn_examples_print(studies ? GN_STUDIES : GN_TOPOLOGIES, stdout);
	fflush(stdout);
}

int cmd_help(const struct gn_options *o GN_UNUSED, int argc, char **argv, struct gn_err *err)
{
	const struct gn_command_row *c = argc > 1 ? gn_command_find(argv[1]) : NULL;

	if (argc > 1 && (!c || !c->help))
		return gn_fail(err, -EINVAL, "help: unknown command \"%s\"; see gossipnet help", argv[1]);
	if (c)
		gn_print_command_help(c);
	else
		gn_print_help();
	return 0;
}

/* ---- unknown commands ---- */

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

int gn_fail_unknown_command(const char *word, struct gn_err *err)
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
