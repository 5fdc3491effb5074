/* SPDX-License-Identifier: MIT */
/* `gossipnet complete`: list the words with which a shell can complete a command line. */
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/entry.h"
#include "live/control/running.h"
#include "topo/load/examples.h"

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
	const struct gn_command_row *c = argc > 2 ? gn_command_find(argv[1]) : NULL;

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
