/* SPDX-License-Identifier: MIT */
/* `gossipnet probe-node`: the internal sender or receiver that `gossipnet probe` starts inside a node. */
#include "cmd/cmd.h"
#include "live/control/path_probe.h"

int cmd_probe_node(const struct gn_options *o GN_UNUSED, int argc, char **argv, struct gn_err *err)
{
	return gn_probe_end(argc - 1, argv + 1, NULL, err);
}
