/* SPDX-License-Identifier: MIT */
/* The command of `gossipnet exec` in a container, which runs as the container's user and in its environment.
 */
#include <sched.h>

#include "live/node/clock_disk/setup.h"
#include "live/node/container/launch.h"

static int enter_node(const void *context, struct gn_err *err)
{
	const struct gn_enter *e = context;
	const int r = gn_stage_join_owner(e->hosts, err);

	return r == 0 && setns(e->netns, CLONE_NEWNET) < 0
		       ? gn_fail(err, -errno, "cannot enter the network namespace of %s: %m", e->node)
		       : r;
}

/* Only the user of the run may write the settings of the disk. */
static int join_disk(const void *context GN_UNUSED, struct gn_err *err)
{
	const int r = gn_disk_join(err);

	return r < 0 ? r : gn_stage_become_root(err);
}

pid_t gn_container_exec(const struct gn_enter *e, gn_strv command, pid_t *ret_relay, struct gn_err *err)
{
	const bool is_interactive = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
	const struct gn_launch l = {
		.stage = e->hosts,
		.keep = e->netns,
		.words = command,
		.dies_with_caller = true,
		.terminal = is_interactive ? GN_TERMINAL_INTERACTIVE : GN_NO_TERMINAL,
		.variable = { "TERM", is_interactive ? getenv("TERM") : NULL },
		.before_stage = enter_node,
		.in_stage = join_disk,
		.before_exec = gn_clock_preload,
		.context = e,
	};

	return gn_launch(&l, ret_relay, err);
}
