/* SPDX-License-Identifier: MIT */
/* `gossipnet exec`: run a command in nodes of a running network. */
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/client.h"

int cmd_exec(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_node_names_done) struct gn_node_names nodes = { 0 };
	struct gn_err lookup_err = { "" };
	char **command = argv + 3;

	if (argc > 3 && !strcmp(*command, "--"))
		command++;
	if (argc < 4 || !*command)
		return gn_fail(err, -EINVAL,
			       "exec: a command is missing; usage: gossipnet exec RUN NODES -- CMD...");
	gn_exec_share_pids(!o->isolated);
	if (gn_exec_nodes(argv[1], argv[2], &nodes, &lookup_err) < 0)
		return strchr(argv[2], ',') ? gn_fail(err, -ENOENT, "%s", lookup_err.text)
					    : gn_exec(argv[1], argv[2], command, err);
	if (nodes.n == 1)
		return gn_exec(argv[1], nodes.names[0], command, err);
	return gn_exec_many(argv[1], &nodes, command, err);
}
