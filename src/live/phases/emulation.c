/* SPDX-License-Identifier: MIT */
/* Drives a live run: creates its state and event loop, releases the nodes at time zero, executes the schedule
 * and collects records in the main loop, and frees everything. Fault injection must not wait for the nodes or
 * the disk, so this process has a higher priority than the nodes, and another process writes run.db. */
#include <string.h>

#include "live/collector/states.h"
#include "live/node/enter.h"
#include "live/node/triggers.h"
#include "live/phases/emulation.h"
#include "util/priority.h"

#define WAKE_MARGIN (10 * GN_MSEC)

void gn_emulation_show(struct emulation *e, const char *phase, uint32_t done, uint32_t total)
{
	snprintf(e->status.phase, sizeof(e->status.phase), "%s", phase);
	e->status.done = done;
	e->status.total = total;
	e->o->role->show(e);
}

static void on_signal(struct gn_descriptor *d)
{
	struct emulation *e = d->context;
	const enum gn_signals_request request = gn_signals_read(&e->signals);

	if (request != GN_SIGNALS_NO_REQUEST &&
	    !(e->o->role->defers_interrupt && e->o->role->defers_interrupt(e, request)))
		gn_emulation_interrupt(e);
}

static bool may_keep_waiting(const struct emulation *e)
{
	return !e->interrupted || gn_now() < e->interrupted + e->grace_period;
}

/* Run the event loop during long waits, so that the user can interrupt them. */
bool gn_emulation_wait(void *context)
{
	struct emulation *e = context;

	gn_event_loop_run_once(&e->loop, gn_now() + GN_WAIT_INTERVAL);
	return may_keep_waiting(e);
}

void gn_emulation_await_activity(struct emulation *e, gn_dur interval, gn_time deadline)
{
	if (!e->recheck.serial || e->recheck.interval != interval)
		gn_timer_poll(&e->loop, &e->recheck, interval, GN_ACTIVITY_RECORDS);
	gn_event_loop_run_once(&e->loop, deadline);
}

bool gn_emulation_wait_for_exits(void *context)
{
	struct emulation *e = context;
	const gn_dur waited = gn_now() - (e->interrupted ?: e->ended ?: e->began);

	gn_emulation_await_activity(e, GN_WAIT_INTERVAL,
				    gn_now() + gn_activity_backoff(GN_WAIT_INTERVAL, waited));
	return may_keep_waiting(e);
}

/* Wait without handling any other event. */
bool gn_emulation_wait_for_signal(void *context)
{
	struct emulation *e = context;

	if (gn_wait_for(e->signals.fd, POLLIN, gn_now() + GN_WAIT_INTERVAL))
		on_signal(&e->signalled);
	return may_keep_waiting(e);
}

static void on_messages(struct gn_descriptor *d)
{
	gn_dispatcher_handle(d->context);
}

int gn_emulation_watch(struct emulation *e, struct gn_descriptor *d, struct gn_err *err)
{
	const int r = gn_descriptor_watch(&e->loop, d, EPOLLIN);

	return r < 0 ? gn_fail(err, r, "cannot wait for signals and control messages during the run: %s",
			       strerror(-r))
		     : 0;
}

static int open_loop(struct emulation *e, struct gn_err *err)
{
	struct gn_dispatcher *d = e->o->dispatcher;
	int r = gn_event_loop_open(&e->loop, err);

	e->signalled = (struct gn_descriptor){ .fd = e->signals.fd, .on_ready = on_signal, .context = e };
	if (r == 0)
		r = gn_emulation_watch(e, &e->signalled, err);
	if (r < 0 || !d)
		return r;
	e->messages =
		(struct gn_descriptor){ .fd = gn_dispatcher_fd(d), .on_ready = on_messages, .context = d };
	return gn_emulation_watch(e, &e->messages, err);
}

/* ---- running ---- */

static void show_running(struct emulation *e)
{
	gn_time now = gn_now();

	gn_collector_status(&e->collector, &e->status);
	e->status.elapsed = now > e->start ? now - e->start : 0;
	gn_emulation_show(e, "running", e->nodes.alive, e->nodes.total);
}

/* Execute the schedule until the next tick. An agent runs no commands itself. */
static int faults(struct emulation *e, struct gn_err *err)
{
	const gn_time may_end = gn_emulation_may_end_from(e);
	const bool is_urgent = e->behind || may_end <= gn_now() || e->t->gossip.n_members;
	const gn_time end = is_urgent ? e->runs_until : GN_MIN(may_end, e->runs_until);
	struct gn_descriptor reports = { .fd = gn_command_runners_fd(e->runners) };
	int r = 0;

	if (e->commands && gn_all_commands(e->t))
		gn_descriptor_watch(&e->loop, &reports, EPOLLIN); /* on failure, they are polled every tick */
	gn_timer_poll(&e->loop, &e->tick, e->behind ? GN_DRAIN_BUDGET : GN_TICK,
		      is_urgent ? GN_ACTIVITY_ALWAYS : GN_ACTIVITY_RECORDS);
	while (r == 0 && !e->interrupted && e->tick.serial && gn_now() < GN_MIN(end, e->runs_until)) {
		const gn_time command = e->commands ? gn_live_commands_next(e->commands) : GN_NEVER;
		const gn_time next = GN_MIN(end, GN_MIN(gn_live_faults_next(e->faults), command));

		if (gn_live_faults_are_backing_off(e->faults))
			gn_emulation_await_activity(e, GN_CHOICE_RETRY, next);
		else
			gn_event_loop_run_once(&e->loop, next);
		r = gn_live_faults_due(e->faults, err);
		gn_live_states_follow_processes(e->collector.states);
		GN_FEATURES_DO(e->o->features, after_faults);
		if (r == 0 && e->commands)
			r = gn_live_commands_due(e->commands, err);
		if (r == 0)
			r = gn_live_faults_prepare(e->faults, err);
	}
	gn_descriptor_watch(&e->loop, &reports, 0);
	return r;
}

/* Move as many records into the store as time allows. */
static int collect(struct emulation *e, struct gn_err *err)
{
	const gn_time until = GN_MIN(gn_now() + GN_DRAIN_BUDGET, gn_live_faults_next(e->faults));

	e->behind = !gn_collector_drain(&e->collector, until) && e->collector.under_pressure;
	if (e->behind && until < e->committed + GN_TICK)
		return 0;
	e->committed = until;
	gn_publish_retry(&e->nodes, e->net, e->events, &e->collector);
	return gn_store_commit(e->store, err);
}

int gn_emulation_poll_machine(struct emulation *e, struct gn_err *err)
{
	const gn_time next_fault = gn_live_faults_next(e->faults);
	const int r = gn_network_check(e->net, err) ?: GN_FEATURES_TRY(e->o->features, check_health, err);

	if (r < 0)
		return r;
	gn_emulation_reap(e);
	gn_live_states_follow_processes(e->collector.states);
	gn_fidelity_poll(&e->monitor);
	return GN_FEATURES_TRY(e->o->features, poll, next_fault, err);
}

int gn_emulation_collect(struct emulation *e, struct gn_err *err)
{
	const int r = collect(e, err);

	if (r < 0)
		return r;
	show_running(e);
	if (gn_emulation_is_over(e))
		return 1;
	if (e->t->gossip.n_runners && !e->nodes.alive && !e->nodes.absent && !e->t->until_command)
		return gn_fail(err, -ECHILD, "all node processes have died");
	return 0;
}

int gn_emulation_loop(struct emulation *e, int (*tick)(void *context, struct gn_err *err), void *context,
		      struct gn_err *err)
{
	struct gn_descriptor firings = { .fd = gn_triggers_fd() };
	int r = firings.fd < 0 ? 0 : gn_emulation_watch(e, &firings, err);

	while (r == 0) {
		r = faults(e, err);
		if (r == 0)
			r = tick(context, err);
	}
	gn_descriptor_watch(&e->loop, &firings, 0);
	gn_timer_set(&e->loop, &e->tick, GN_NEVER);
	gn_live_faults_end_triggers(e->faults);
	return GN_MIN(r, 0);
}

/* ---- starting ---- */

/* The nodes are woken twice and the machine is sampled twice: the duration of the first round determines how
 * far ahead the start must be. */
gn_dur gn_emulation_wake_nodes(struct emulation *e)
{
	const gn_time began = gn_now();

	gn_fidelity_begin(&e->monitor, &e->nodes, e->o->role->get_host_load != NULL);
	const gn_time sampled = gn_now();

	gn_nodes_wake(&e->nodes, &e->cancel);
	e->monitor.sampling_time = sampled - began;
	return 3 * (gn_now() - sampled) + e->monitor.sampling_time + WAKE_MARGIN;
}

/* CPU contention before the start does not count against the run. */
void gn_emulation_release_nodes(struct emulation *e)
{
	const gn_time asleep = e->start - e->monitor.sampling_time - WAKE_MARGIN;

	gn_nodes_go(&e->nodes, e->start);
	GN_FEATURES_DO(e->o->features, set_start);
	while (!e->interrupted && gn_now() < asleep)
		gn_event_loop_run_once(&e->loop, asleep);
	gn_fidelity_begin(&e->monitor, &e->nodes, e->o->role->get_host_load != NULL);
}

/* The run continues without the entry, and ends as failed. */
static void on_missed_entry(void *context, const char *message)
{
	gn_emulation_fail(context, GN_FAILURE_SCHEDULE, message);
}

static int begin_collecting(struct emulation *e, struct gn_err *err)
{
	const int r =
		gn_collector_init(&e->collector, e->t, &e->nodes.shared, e->store, e->o->dir, e->start, err);

	if (r < 0)
		return r;
	e->collector.nodes_drop = e->t->ethernet != NULL;
	for (uint32_t node = 0; node < e->t->n_nodes; node++)
		if (e->nodes.processes[node].absent) /* it starts later */
			gn_collector_ended(&e->collector, e->t->nodes[node].member, 0, false);
	e->collector.states = gn_live_states_new(&e->collector, &e->nodes);
	return 0;
}

int gn_emulation_begin_faults(struct emulation *e, struct gn_collector *collector,
			      struct gn_reporter *reporter, struct gn_err *err)
{
	const struct gn_live_faults_options co = {
		.topology = e->t,
		.network = e->net,
		.nodes = &e->nodes,
		.cgroups = e->cgroups,
		.support = e->support,
		.collector = collector,
		.store = e->store,
		.dir = e->o->dir,
		.began = e->began,
		.start = e->start,
		.shaper = e->o->environment.shaper,
		.runners = e->runners,
		.dispatcher = e->o->dispatcher,
		.distribute = e->o->role->distribute_faults,
		.reporter = reporter,
		.events = e->events,
		.on_missed = on_missed_entry,
		.context = e,
	};

	GN_FEATURES_DO(e->o->features, begin);
	const int r = gn_network_begin(e->net, e->start, err);

	if (r == 0)
		e->faults = gn_live_faults_new(&co);
	return r;
}

int gn_emulation_begin(struct emulation *e, struct gn_err *err)
{
	int r = begin_collecting(e, err);

	e->runs_until = e->start + e->t->duration;
	if (r == 0)
		r = gn_emulation_begin_faults(e, &e->collector, NULL, err);
	if (r < 0)
		return r;
	const struct gn_live_commands_options commands = { e->t, e->runners, e->faults, e->store, e->start };

	e->commands = gn_live_commands_new(&commands);
	e->o->role->serve_faults(e, true);
	return 0;
}

/* ---- the whole run ---- */

static void tear_down(struct emulation *e)
{
	gn_dependencies_free(e->dependencies);
	if (!e->ended) { /* the start has failed, and the nodes' files may explain why */
		GN_FEATURES_DO(e->o->features, stop);
		gn_nodes_stop(&e->nodes, &(struct gn_cancel_check){ gn_emulation_wait_for_exits, e });
		GN_FEATURES_DO(e->o->features, save);
	}
	gn_priority_set(0, GN_PRIORITY_NORMAL);
	if (e->store)
		gn_store_close(e->store, NULL);
	gn_fidelity_done(&e->monitor);
	gn_losses_done(&e->losses);
	gn_live_states_free(e->collector.states);
	gn_collector_done(&e->collector);
	gn_live_commands_free(e->commands);
	gn_command_runners_free(e->runners);
	gn_live_faults_free(e->faults);
	GN_FEATURES_UNDO(e->o->features, detach);
	gn_cgroups_free(e->cgroups);
	e->o->role->stop_serving(e);
	gn_tree_watch_free(e->trees);
	gn_route_watch_free(e->routes);
	gn_network_free(e->net);
	gn_event_relay_free(e->events);
	gn_nodes_done(&e->nodes);
	GN_FEATURES_UNDO(e->o->features, destroy);
	gn_triggers_close();
	gn_event_loop_close(&e->loop);
	gn_signals_close(&e->signals);
	gn_close_p(&e->hosts);
}

int gn_emulate(const struct gn_emulation_options *o, struct gn_outcome *ret, struct gn_err *err)
{
	struct emulation e = { .o = o,
			       .t = o->topology,
			       .began = gn_now(),
			       .signals = GN_SIGNALS_NONE,
			       .loop = GN_EVENT_LOOP_NONE,
			       .cancel = { gn_emulation_wait, &e },
			       .store_cancel = { o->role->wait_for_store, &e },
			       .outcome = { .ending = GN_ENDED_FAILURE, .failed_node = GN_NONE },
			       .hosts = -1,
			       .runs_until = GN_NEVER,
			       .collector.output = -1,
			       .monitor.computes_instantly = o->environment.computes_instantly,
			       .nodes = { .shared.fd = -1, .ready_fd = -1 } };

	e.status = (struct gn_status){ .members = e.t->gossip.n_members,
				       .n_events = e.t->n_events,
				       .duration = e.t->until_done ? 0 : e.t->duration };
	for (struct gn_feature *f = o->features; f->type; f++)
		f->e = &e;
	GN_FEATURES_DO(o->features, init);
	gn_priority_set(0, GN_PRIORITY_HIGH);
	int r = gn_hosts_open(e.t, &e.hosts, err);

	if (r == 0)
		r = gn_signals_open(&e.signals, err);
	if (r == 0)
		r = open_loop(&e, err);
	if (r == 0)
		r = o->role->run(&e, err);
	*ret = e.outcome;
	tear_down(&e);
	return r;
}
