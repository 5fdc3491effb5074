/* SPDX-License-Identifier: MIT */
/* What to say of a first word that is no command. */
#include <stdio.h>

#include "cmd/cmd.h"

/* What other programs call it, Mininet above all. */
static const struct {
	const char *words, *command;
} others[] = {
	{ "ping pingall pingpair iperf", "probe" },
	{ "xterm shell attach ssh sh bash", "exec" },
	{ "net nodes links dump show", "plan" },
	{ "link", "fault" },
	{ "mn up start deploy emulate", "run" },
	{ "simulate", "sim" },
	{ "draw graph chart", "plot" },
	{ "check lint", "validate" },
	{ "ps list inspect", "ls" },
	{ "web gui ui browser open serve dashboard", "view" },
	{ "tcpdump tshark wireshark pcap sniff", "capture" },
	{ "cancel scancel qdel", "revoke" },
	{ "html", "report" },
	{ "csv json", "export" },
	{ "monitor watch stats htop", "top" },
	{ "convert", "import" },
	{ "version -V", "--version" },
};

static const char *command_name(const void *context GN_UNUSED, size_t i)
{
	return gn_commands[i].help ? gn_commands[i].name : NULL; /* the last rows are hidden */
}

int gn_command_unknown(const char *word, struct gn_err *err)
{
	const char *meant = NULL;

	for (size_t i = 0; !meant && i < GN_ARRAY_LEN(others); i++)
		meant = gn_has_word(others[i].words, word) ? others[i].command : NULL;
	if (gn_has_word("clean clear stop down destroy exit quit", word))
		return gn_fail(err, -EINVAL,
			       "unknown command \"%s\": Ctrl-C ends a run, and nothing of its network stays",
			       word);
	if (!meant && *word == '-')
		return gn_fail(err, -EINVAL,
			       "%s: a command comes first, such as gossipnet run TOPO; see gossipnet --help",
			       word);
	if (!meant)
		meant = gn_nearest(word, command_name, NULL);
	return gn_fail(err, -EINVAL, "unknown command \"%s\"%s%s%s; see gossipnet --help", word,
		       meant ? " (did you mean " : "", meant ? meant : "", meant ? "?)" : "");
}
