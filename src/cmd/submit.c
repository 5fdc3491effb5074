/* SPDX-License-Identifier: MIT */
/* `gossipnet submit`: submit a run to a job queue and print its ID. */
#include "cmd/cmd.h"
#include "remote/queue/single.h"
#include "topo/load.h"

int cmd_submit(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_id id;
	int r = gn_broker_new(&o->broker, &broker, err);

	r = r ? r : gn_options_load(o, argv[1], o->live ? GN_LOAD_TO_SUBMIT : GN_LOAD_TO_SIMULATE, &t, err);
	const struct gn_queued_run s = {
		.topology = t, .with = o->with, .live = o->live, .shaper = o->shaper, .fresh = o->fresh
	};

	r = r ? r : gn_single_submit(broker, &s, &id, err);
	if (!r)
		puts(id.text);
	return r;
}
