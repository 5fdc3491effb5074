/* SPDX-License-Identifier: MIT */
#include "remote/agent/coordinator.h"

#include <string.h>

#include "live/node/container/container.h"
#include "remote/agent/delivery.h"
#include "topo/load/load.h"
#include "topo/machines/placement.h"
#include "topo/schedule/selectors.h"
#include "topo/trigger.h"
#include "util/signals.h"

/* Choose the engine that @o->on names, and list its machines without starting anything. */
static int engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err)
{
	const bool slurm = !strcmp(o->on, "slurm"),
		   swarm = !strcmp(o->on, "swarm") || !strncmp(o->on, "swarm:", 6);

	if (o->machines_file && (slurm || swarm))
		return gn_fail(
			err, -EINVAL,
			"--on %s does not read --machines; for a machine of that name, write --on ssh:%.5s",
			o->on, o->on);
	if (swarm)
		return gn_swarm_engine_open(o, ret, err);
	if (o->agent_image || o->secret_file)
		return gn_fail(err, -EINVAL, "%s; remove the option",
			       o->agent_image ? "--agent-image applies only to --on swarm"
					      : "--secret-file applies only to --on swarm:STACK");
	return slurm ? gn_slurm_engine_open(o, ret, err) : gn_ssh_engine_open(o, ret, err);
}

static void engine_free_p(struct gn_engine **e)
{
	if (*e)
		(*e)->ops->free(*e);
}

static int check_topology(const struct gn_topology *t, struct gn_err *err)
{
	if (t->n_operations)
		return gn_fail(
			err, -EINVAL,
			"%s: operations need a single machine; run without --on, or schedule commands with \"run\"",
			t->commands[t->n_commands].place);
	if (t->n_triggers)
		return gn_fail(
			err, -EINVAL,
			"%s: a trigger cannot act across machines; run without --on, or replace \"when\" with \"at\"",
			t->triggers->selection->place);
	return gn_topology_check_live(t, err);
}

int gn_coordinator_plan(struct gn_topology *t, const struct gn_engine_options *engine, struct gn_err *err)
{
	GN_CLEANUP(engine_free_p) struct gn_engine *e = NULL;
	int r = check_topology(t, err);

	r = r ? r : engine_open(engine, &e, err);
	r = r ? r : gn_topology_place(t, e->machines, e->n_machines, err);
	for (uint32_t i = 0; !r && i < e->n_machines; i++) {
		if (e->machines[i].cores && e->machines[i].memory)
			continue;
		gn_log(GN_LOG_INFO,
		       "machines with unknown cores or memory are assumed to be equal; a run detects both, and may place the nodes differently");
		break;
	}
	return r;
}

static bool is_not_interrupted(void *context)
{
	struct gn_signals *signals = context;

	return signals->fd < 0 || gn_signals_requested(signals) == GN_SIGNALS_NO_REQUEST;
}

/* Those who wait for the engine rely on the cancel check to sleep. */
static bool keep_waiting(void *context)
{
	gn_keep_waiting(NULL);
	return is_not_interrupted(context);
}

static void on_directory(void *fleet, const char *path)
{
	gn_fleet_set_result(fleet, path);
}

/* Start the agents, execute the run and remove the agents. */
static int run_on_fleet(struct gn_delivery_options d, struct gn_engine *engine, struct gn_buffer *job,
			struct gn_live_options live, struct gn_signals *signals, struct gn_err *err)
{
	struct gn_fleet *fleet = NULL;
	int r = gn_fleet_start(engine, d.cancel, &fleet, err);

	r = r ? r : gn_dispatcher_new(gn_fleet_connections(fleet), engine->n_machines, &d.agents, err);
	d.fleet = live.context = fleet;
	d.cancel = &(struct gn_cancel_check){ is_not_interrupted, signals };
	r = r ? r : gn_deliver(&d, err);
	gn_buffer_done(job);
	live.agents = d.agents;
	live.on_directory = on_directory;
	if (!is_not_interrupted(signals))
		r = gn_fail(err, -EINTR, "interrupted during startup; no result was written");
	r = r ? r : gn_live_run(&live, err);
	gn_dispatcher_free(d.agents);
	gn_fleet_free(fleet);
	return r;
}

int gn_coordinate(struct gn_topology *t, const struct gn_live_options *live,
		  const struct gn_engine_options *engine, gn_strv with, struct gn_err *err)
{
	GN_CLEANUP(gn_signals_close) struct gn_signals signals = GN_SIGNALS_NONE;
	const struct gn_cancel_check cancel = { keep_waiting, &signals };
	struct gn_engine_options options = *engine;
	GN_CLEANUP(engine_free_p) struct gn_engine *e = NULL;
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 };
	int r = check_topology(t, err);

	options.cancel = &cancel;
	r = r || live->trust ? r : gn_live_check_trust(t, err);
	r = r ? r : gn_aead_init(err);
	r = r ? r : engine_open(&options, &e, err);
	r = r ? r : gn_agent_job_pack(t, with, live->trust, &job, err);
	gn_containers_set_use(GN_IMAGES_TO_SEND);
	r = r ? r : gn_containers_load(t, err);
	/* From here on, there is something to remove, so a signal must not simply end the process. */
	r = r ? r : gn_signals_open(&signals, err);
	const struct gn_delivery_options d = { .topology = t, .job = &job, .engine = e, .cancel = &cancel };

	return r ? r : run_on_fleet(d, e, &job, *live, &signals, err);
}
