/* SPDX-License-Identifier: MIT */
/* `gossipnet capture-node`: the internal packet reader that `gossipnet capture` starts inside a node. */
#include "cmd/cmd.h"
#include "live/capture/manual_capture.h"

int cmd_capture_node(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	return gn_capture_manual(argv + 1, -1, o->verbosity < 0, err);
}
