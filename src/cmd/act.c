/* SPDX-License-Identifier: MIT */
/* The commands that change a running network: `gossipnet fault`, `set` and `publish`. */
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/running.h"

int cmd_act(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	const char *run = argv[1], *command = argv[0];
	struct gn_acted acted;

	argv[1] = argv[0];
	int r = gn_act(run, argv + 1, argc - 1, &acted, err);

	if (r == 0 && o->verbosity >= 0)
		printf("%s, %.3f s after the run's start%s%s\n",
		       strcmp(command, "publish") ? "done" : "published", (double)acted.t / GN_SEC,
		       *acted.chosen ? "; chosen: " : "", acted.chosen);
	return r;
}
