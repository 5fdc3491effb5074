/* SPDX-License-Identifier: MIT */
/* `gossipnet app`: run a built-in workload (server, client or load generator) inside a node. */
#include "cmd/cmd.h"
#include "workload/workload.h"

int cmd_app(const struct gn_options *o GN_UNUSED, int argc, char **argv, struct gn_err *err)
{
	return gn_app_run(argv + 1, argc - 1, err);
}
