/* SPDX-License-Identifier: MIT */
/* `gossipnet worker`: execute the jobs in a broker's queues. */
#include <string.h>

#include "cmd/cmd.h"
#include "config/units.h"
#include "live/uml/vm.h"
#include "remote/queue/worker.h"
#include "sim/sim.h"
#include "util/log.h"

int cmd_worker(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	struct gn_broker_options bo = o->broker;
	uint64_t cores = gn_sim_cpu_count();

	if (o->cores && (!gn_parse_u64(o->cores, &cores) || cores > GN_WORKER_CORES_MAX))
		return gn_fail(err, -EINVAL, "--cores %s: expected an integer from 0 to %d", o->cores,
			       GN_WORKER_CORES_MAX);
	if (!cores && o->no_live)
		return gn_fail(err, -EINVAL,
			       "a worker with both --cores 0 and --no-live would accept "
			       "no jobs; remove one of the options");
	if (o->shaper && o->no_live)
		return gn_fail(err, -EINVAL,
			       "--shaper applies only to live runs; remove --shaper or --no-live");
	struct gn_err why;
	const bool lacks_guest =
		!o->no_live && o->kernel && !strcmp(o->kernel, "uml") && gn_vm_available(&why) < 0;

	if (lacks_guest && !cores)
		return gn_fail(err, -EINVAL, "--kernel uml with --cores 0 would accept no jobs: %s",
			       why.text);
	if (lacks_guest)
		gn_log(GN_LOG_WARNING, "accepting no live runs, because --kernel uml cannot be used: %s",
		       why.text);
	if (argc > 1)
		bo.addresses = argv[1];
	const int r = gn_broker_new(&bo, &broker, err);
	const struct gn_worker_options wo = { .broker = broker,
					      .cores = (unsigned)cores,
					      .live = !o->no_live && !lacks_guest,
					      .trust = o->trust,
					      .kernel = o->kernel,
					      .shaper = o->shaper };

	return r ? r : gn_worker_run(&wo, err);
}
