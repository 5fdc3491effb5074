/* SPDX-License-Identifier: MIT */
/* `gossipnet run`: build the emulated network, run it in real time, and store the result. */
#include "cmd/cmd.h"
#include "ui/web_server/run_with_view.h"
#include "live/start.h"
#include "remote/agent/coordinator.h"
#include "topo/load.h"

int cmd_run(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const struct gn_view_options vo = { .listen = o->listen, .no_open = o->no_open };
	int status = -1, r = gn_options_check_on(o, err);

	r = r ? r : gn_options_load(o, argv[1], GN_LOAD_TO_RUN, &t, err);
	const struct gn_engine_options eo = gn_options_engine(o, argv[1], t);
	struct gn_live_options lo = { .topology = t,
				      .output = o->output,
				      .kernel = o->kernel,
				      .shaper = o->shaper,
				      .wanted = { .quiet = o->verbosity < 0, .no_report = o->no_report },
				      .publishes_ports = true,
				      .trust = o->trust };

	if (r == 0 && (o->view || o->listen))
		r = gn_fork_run_and_view(&vo, &lo.notify, &status, err);
	if (r < 0 || status >= 0)
		return r < 0 ? r : status;
	return o->on ? gn_coordinate(t, &lo, &eo, o->with, err) : gn_live_run(&lo, err);
}
