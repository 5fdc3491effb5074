/* SPDX-License-Identifier: MIT */
/* The role of a run on one machine, in which one process takes all steps from the setup to the end. */
#include "live/roles/roles.h"
#include "util/priority.h"

static int build_network(struct emulation *e, struct gn_err *err)
{
	int r = gn_network_build(
		e->t,
		&(struct gn_build_options){ .given = e->given_namespaces,
					    .shaper = e->o->environment.shaper,
					    .has_exact_timers = e->o->environment.has_exact_timers,
					    .progress = gn_emulation_on_building,
					    .context = e },
		&e->net, err);

	return r < 0 ? r : gn_emulation_on_links(e, err);
}

int gn_local_set_up(struct emulation *e, struct gn_err *err)
{
	int r = gn_emulation_set_up(e, err);

	if (r < 0)
		return r;
	gn_dependencies_begin(e->dependencies);
	return gn_emulation_open_result(e, err);
}

static int tick(void *e, struct gn_err *err)
{
	const int r = gn_emulation_poll_machine(e, err);

	return r < 0 ? r : gn_emulation_collect(e, err);
}

/* Return how long the network must be silent before the nodes are stopped. The time is very short if no
 * link has a delay and all datagrams have been received. */
static gn_dur silence_needed(const struct emulation *e)
{
	const gn_dur longest = gn_emulation_longest_link(e);
	double sent;

	if (longest || gn_collector_missing(&e->collector, &sent) != 0)
		return longest + GN_SILENCE_MARGIN;
	return 10 * GN_MSEC - GN_MIN(10 * GN_MSEC, gn_now() - e->ended);
}

int gn_local_execute(struct emulation *e, struct gn_err *err)
{
	gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH); /* from now on, timing matters */
	const gn_dur lead = gn_emulation_wake_nodes(e);

	e->start = gn_now() + lead;
	gn_emulation_release_nodes(e);
	int r = gn_emulation_begin(e, err);

	if (r < 0)
		return r;
	r = gn_emulation_loop(e, tick, e, err);
	gn_emulation_end_schedule(e, r);
	gn_emulation_stop_sending(e, r);
	gn_emulation_await_silence(e, silence_needed(e));
	r = gn_emulation_inspect(e, r, err);
	gn_emulation_stop_nodes(e);
	return gn_emulation_finish(e, r, err);
}

static int run(struct emulation *e, struct gn_err *err)
{
	int r = gn_host_serve_control(e, err);

	if (r == 0)
		r = gn_local_set_up(e, err);
	if (r < 0)
		return r;
	gn_run_database(e->o->context);
	return gn_local_execute(e, err);
}

static void serve_network(struct emulation *e)
{
	gn_host_serve_nodes(e, gn_emulation_count);
}

static bool drain(struct emulation *e)
{
	gn_collector_drain(&e->collector, gn_now() + GN_DRAIN_BUDGET);
	return gn_store_commit(e->store, NULL) == 0;
}

static void note_throttled(struct emulation *e, uint32_t runner)
{
	gn_collector_throttled(&e->collector, runner);
}

const struct gn_role gn_local_role = {
	.run = run,
	.show = gn_host_show,
	.defers_interrupt = gn_host_defers_interrupt,
	.log = gn_run_log,
	.serve_network = serve_network,
	.stop_serving = gn_host_stop_serving,
	.begin_dependencies = gn_dependencies_decide,
	.serve_faults = gn_host_serve_faults,
	.wait_for_store = gn_emulation_wait,
	.build_network = build_network,
	.ready_deadline = gn_emulation_ready_deadline,
	.drain = drain,
	.lose_node = gn_emulation_lose_node,
	.note_throttled = note_throttled,
};
