/* SPDX-License-Identifier: MIT */
/* `gossipnet sim`: simulate a topology in virtual time and store the result. */
#include "cmd/cmd.h"
#include "sim/simulated_run.h"
#include "topo/load.h"

int cmd_sim(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	int r = gn_options_load(o, argv[1], GN_LOAD_TO_SIMULATE, &t, err);
	const struct gn_simulated_options so = { .topology = t,
						 .output = o->output,
						 .cache = o->fresh ? GN_CACHE_REFRESH : GN_CACHE_USE,
						 .wanted = { .quiet = o->verbosity < 0,
							     .no_report = o->no_report } };

	return r < 0 ? r : gn_simulated_run(&so, err);
}
