/* SPDX-License-Identifier: MIT */
/* The setup of a live run on this machine: builds the network, and starts the nodes. A gossip process starts
 * once its links exist, and the user's programs when the whole network is complete. */
#include "live/environment/capacity.h"
#include "live/node/program/process.h"
#include "live/node/triggers.h"
#include "live/phases/emulation.h"

enum {
	READY_TIMEOUT_S = 60,
	START_RATE_SAMPLE_S = 10, /* time after which the start rate is extrapolated */
};

int gn_emulation_on_building(void *context, const struct gn_network *net, uint32_t wired, struct gn_err *err)
{
	struct emulation *e = context;
	uint32_t member;

	gn_emulation_show(e, "wiring", wired, e->t->n_nodes);
	gn_event_loop_run_once(&e->loop, 0);
	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted while building the network; no result was written");
	return gn_emulation_next_death(e, &member, err) >= 0 ? -ECHILD
							     : gn_nodes_start(&e->nodes, net, wired, err);
}

int gn_emulation_on_links(struct emulation *e, struct gn_err *err)
{
	const int r = gn_network_watch(e->net, &e->loop, err);

	return r < 0 ? r : GN_FEATURES_TRY(e->o->features, on_links, err);
}

/* A failed dependency ends the startup. Later, the run continues without the program, and ends as failed. */
static void on_dependency_failure(void *context, uint32_t cause, const char *text)
{
	struct emulation *e = context;

	if (e->start) {
		gn_emulation_fail(e, GN_FAILURE_SUPPORT, text);
	} else if (!*e->cannot_start.text) {
		gn_fail(&e->cannot_start, 0, "%s", text);
		e->outcome.failed_node = cause;
	}
}

static void on_dependency_progress(void *context)
{
	struct emulation *e = context;

	if (e->o->role->report_progress)
		e->o->role->report_progress(e);
}

int gn_emulation_init_nodes(struct emulation *e, struct gn_err *err)
{
	int r = gn_nodes_init(&e->nodes, e->t, e->cgroups, e->o->dir, &e->o->environment, err);

	if (r == 0)
		r = gn_event_relay_new(&e->nodes, &e->net, &e->loop, e->o->dispatcher, &e->events, err);
	const struct gn_dependencies_options o = { .nodes = &e->nodes,
						   .loop = &e->loop,
						   .context = e,
						   .on_failure = on_dependency_failure,
						   .on_warning = gn_emulation_warn,
						   .dispatcher = e->o->dispatcher,
						   .on_progress = on_dependency_progress };

	if (r < 0 || !gn_has_programs(e->t))
		return r;
	e->dependencies = gn_dependencies_new(&o);
	return e->o->role->begin_dependencies(e->dependencies, err);
}

static int build(struct emulation *e, struct gn_err *err)
{
	int r = gn_emulation_init_nodes(e, err);

	if (r == 0)
		r = gn_fork_servers_open(&e->nodes, err);
	if (r == 0)
		r = e->o->role->build_network(e, err);
	if (r == 0)
		r = gn_tree_watch_new(e->net, &e->loop, &e->trees, err);
	if (r == 0)
		r = gn_route_watch_new(e->net, &e->loop, &e->routes, err);
	if (r == 0)
		r = GN_FEATURES_TRY(e->o->features, on_wired, err);
	if (r < 0)
		return r;
	e->wired = gn_now();
	if (e->o->role->serve_network)
		e->o->role->serve_network(e);
	return 0;
}

int gn_emulation_check_startup(const struct emulation *e, struct gn_err *err)
{
	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
	return *e->cannot_start.text ? gn_fail(err, -ECHILD, "%s", e->cannot_start.text) : 0;
}

int gn_emulation_poll_starting(struct emulation *e, struct gn_err *err)
{
	uint32_t member;

	gn_nodes_count_ready(&e->nodes);
	GN_FEATURES_DO(e->o->features, poll_starting);
	gn_emulation_show(e, "starting", e->nodes.ready, e->nodes.total);
	const int r = gn_emulation_check_startup(e, err);

	if (r < 0)
		return r;
	if (gn_emulation_next_death(e, &member, err) < 0)
		return gn_network_check(e->net, err);
	gn_dependencies_lose(e->dependencies, e->outcome.failed_node, err);
	return -ECHILD;
}

/* Return the longest readiness timeout of any program. Programs report their own timeouts. */
static gn_dur longest_ready(const struct gn_topology *t)
{
	gn_dur longest = 0;

	for (uint32_t node = 0; node < t->n_nodes; node++) {
		const struct gn_program *program = t->nodes[node].program;

		if (program)
			longest = GN_MAX(longest, gn_program_start_limit(program, program->is_awaited));
	}
	return longest;
}

gn_time gn_emulation_ready_deadline(const struct emulation *e, gn_time began)
{
	return GN_MAX(began, gn_dependencies_last_release(e->dependencies)) + READY_TIMEOUT_S * GN_SEC +
	       longest_ready(e->t);
}

static int wait_until_ready(struct emulation *e, struct gn_err *err)
{
	const gn_time began = gn_now();
	int r = 0;

	while (r == 0 && e->nodes.ready < e->nodes.total) {
		gn_emulation_await_activity(e, GN_TICK, e->o->role->ready_deadline(e, began));
		r = gn_emulation_poll_starting(e, err);
		if (r == 0 && gn_now() >= e->o->role->ready_deadline(e, began))
			return gn_fail(err, -ETIMEDOUT, "only %u of %u nodes became ready within %d s",
				       e->nodes.ready, e->nodes.total, READY_TIMEOUT_S);
	}
	return r;
}

/* Fail early if the remaining processes cannot be started within GN_START_ALL_TIMEOUT at the current rate. */
static int check_start_rate(const struct emulation *e, uint32_t while_wiring, struct gn_err *err)
{
	const gn_dur elapsed = gn_now() - e->wired;

	if (elapsed < START_RATE_SAMPLE_S * GN_SEC)
		return 0;
	const uint64_t possible =
		while_wiring + (e->nodes.alive - while_wiring) * GN_START_ALL_TIMEOUT / elapsed;

	if (possible >= e->nodes.n_initial)
		return 0;
	return gn_fail(err, -ETIMEDOUT,
		       "%u nodes are too many for this machine: it took %u s to start %u "
		       "processes, so only about %u can start within the time limit",
		       e->t->n_nodes, (unsigned)((gn_now() - e->began) / GN_SEC), e->nodes.alive,
		       (unsigned)possible);
}

/* Start the remaining nodes and wait until all of them are ready. */
static int start_nodes(struct emulation *e, struct gn_err *err)
{
	const uint32_t while_wiring = e->nodes.alive;
	int r = gn_emulation_poll_starting(e, err);

	while (r == 0 && e->nodes.alive < e->nodes.n_initial) {
		gn_event_loop_run_once(&e->loop, gn_now() + GN_WAIT_INTERVAL);
		r = gn_nodes_start(&e->nodes, e->net, GN_NONE, err);
		if (r == 0)
			r = gn_emulation_poll_starting(e, err);
		if (r == 0)
			r = check_start_rate(e, while_wiring, err);
	}
	if (r < 0)
		return r;
	struct gn_descriptor ready = { .fd = e->nodes.ready_fd };

	gn_descriptor_watch(&e->loop, &ready, EPOLLIN); /* on failure, it is polled every tick */
	r = wait_until_ready(e, err);
	gn_descriptor_watch(&e->loop, &ready, 0);
	e->ready = gn_now();
	return r;
}

int gn_emulation_set_up(struct emulation *e, struct gn_err *err)
{
	const struct gn_emulation_options *o = e->o;

	e->cgroups = gn_cgroups_new();
	int r = gn_cgroups_prepare_for(e->cgroups, e->t, err);

	if (r == 0)
		r = GN_FEATURES_TRY(o->features, create, err);
	if (r == 0)
		r = gn_triggers_open(e->t, err);
	if (r == 0)
		r = build(e, err);
	if (r == 0)
		r = start_nodes(e, err);
	if (r == 0)
		r = gn_command_runners_new(e->t, e->net, o->dir, o->dispatcher, &e->cancel, &e->runners, err);
	if (r == 0)
		r = GN_FEATURES_TRY(o->features, on_ready, err);
	if (r < 0)
		GN_FEATURES_DO(o->features, explain_failure, err);
	const int broken = gn_capacity_check_guest_memory(&o->environment, err)
				   ?: GN_FEATURES_TRY(o->features, check_health, err);

	return broken ?: r;
}
