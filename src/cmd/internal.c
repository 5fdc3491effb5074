/* SPDX-License-Identifier: MIT */
/* The entry points of the internal commands, which gossipnet starts itself. */
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/capture.h"
#include "live/control/path_probe.h"
#include "live/net/services/dhcp.h"
#include "live/roles/start.h"
#include "remote/batch/spool.h"
#include "util/version.h"

/* The command that runs a topology inside the User-Mode Linux guest kernel. */
int cmd_guest(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv GN_UNUSED,
	      struct gn_err *err)
{
	return gn_live_run_as_guest(err);
}

/* The command that the DHCP client udhcpc calls when a lease changes. */
int cmd_dhcp_hook(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	return gn_udhcpc_hook(argv[2], err);
}

/* The packet reader that `gossipnet capture` starts inside a node. */
int cmd_capture_node(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	return gn_capture_manual(argv + 1, -1, o->verbosity < 0, err);
}

/* The sender or receiver that `gossipnet probe` starts inside a node. */
int cmd_probe_node(const struct gn_options *o GN_UNUSED, int argc, char **argv, struct gn_err *err)
{
	return gn_probe_end(argc - 1, argv + 1, NULL, err);
}

/* The command that `gossipnet study --machine` runs on the remote machine. */
int cmd_batch(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	if (!strcmp(argv[1], "task"))
		return gn_spool_task(o->trust, err);
	if (!strcmp(argv[1], "visit"))
		return gn_spool_sync(err);
	if (strcmp(argv[1], "version"))
		return gn_fail(err, -EINVAL,
			       "batch is an internal command; to use an HPC cluster, run "
			       "gossipnet study STUDY --machine NAME");
	puts(gn_exact_version);
	return 0;
}
