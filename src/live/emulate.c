/* SPDX-License-Identifier: MIT */
/* The main loop of a live run, and the phases of a run on one machine. */
#include <stdio.h>
#include <string.h>

#include "live/net/services/daemon.h"
#include "live/distributed/messages.h"
#include "live/distributed/network_changes.h"
#include "live/emulation.h"
#include "live/faults/clock_disk.h"
#include "live/node/container/container.h"
#include "live/publish.h"
#include "live/states.h"
#include "util/priority.h"

#define WAKE_MARGIN (10 * GN_MSEC)

void gn_emulation_show(struct emulation *e, const char *phase, uint32_t done, uint32_t total)
{
	snprintf(e->status.phase, sizeof(e->status.phase), "%s", phase);
	e->status.done = done;
	e->status.total = total;
	e->o->on_status(e->o->context, &e->status);
}

void gn_emulation_record_failure(struct emulation *e, enum gn_failure failure, const char *reason)
{
	if (failure <= e->failure)
		return;
	e->failure = failure;
	gn_fail(&e->failure_reason, 0, "%s", reason);
}

void gn_emulation_fail(struct emulation *e, enum gn_failure failure, const char *reason)
{
	gn_emulation_record_failure(e, failure, reason);
	e->o->on_error(e->o->context, reason);
}

/* Replace the cause of a node's death if the kernel killed it for exceeding its memory limit. */
static void explain_death(const struct emulation *e, uint32_t node, struct gn_err *why)
{
	const char *name = e->t->nodes[node].name;

	if (gn_cgroups_oom_killed(e->cgroups, name))
		gn_fail(why, -ENOMEM, "node %s: its process was killed because it exceeded its memory limit",
			name);
}

void gn_emulation_count_lost(struct emulation *e, uint32_t node)
{
	e->lost++;
	e->lost_node = e->t->nodes[node].name;
}

/* Report daemons that died. The run continues without them, and ends as failed. */
static void report_daemons(struct emulation *e)
{
	struct gn_err why;

	while (e->net && e->signals.child && gn_daemons_check(gn_network_daemons(e->net), &why) < 0)
		gn_emulation_fail(e, GN_FAILURE_SUPPORT, why.text);
}

int gn_emulation_next_death(struct emulation *e, uint32_t *ret_member, struct gn_err *why)
{
	report_daemons(e);
	const int node = e->signals.child ? gn_nodes_reap(&e->nodes, ret_member, why) : -1;

	e->signals.child = node >= 0;
	if (node >= 0)
		e->failed_node = (uint32_t)node;
	return node;
}

int gn_emulation_lose_node(struct emulation *e, uint32_t node, uint32_t member, int64_t t, struct gn_err *why,
			   struct gn_err *err)
{
	e->failed_node = node;
	gn_emulation_count_lost(e, node);
	gn_collector_ended(&e->collector, member, t, true);
	const int r = gn_belief_log_exited(e->collector.beliefs, (gn_time)GN_MAX(t, (int64_t)0), member, err);

	gn_dependencies_lose(e->dependencies, node, why);
	gn_emulation_fail(e, GN_FAILURE_CRASH, why->text);
	gn_dependencies_update(e->dependencies);
	return r;
}

/* Report nodes that died unexpectedly. An agent leaves that to the coordinator. */
static int reap(struct emulation *e, struct gn_err *err)
{
	struct gn_death_message d = { .t = gn_now() };
	const int64_t t = (int64_t)(d.t - e->start);
	int node, r = 0;

	while (r == 0 && (node = gn_emulation_next_death(e, &d.member, &d.why)) >= 0) {
		d.node = (uint32_t)node;
		explain_death(e, d.node, &d.why);
		gn_reporter_flush(e->reporter);
		if (e->reporter)
			gn_dispatcher_send(e->o->dispatcher, 0, GN_MESSAGE_DEATH, &d, sizeof(d));
		else
			r = gn_emulation_lose_node(e, d.node, d.member, t, &d.why, err);
	}
	return r < 0 || e->reporter ? r : gn_collector_forget(&e->collector, t, err);
}

static void on_signal(struct gn_descriptor *d)
{
	struct emulation *e = d->context;

	if (gn_signals_read(&e->signals) != GN_SIGNALS_NO_REQUEST)
		gn_emulation_interrupt(e);
}

static bool may_keep_waiting(const struct emulation *e)
{
	return !e->interrupted || gn_now() < e->interrupted_at + e->grace_period;
}

/* Run the event loop during long waits, so that the user can interrupt them. */
static bool on_waiting(void *context)
{
	struct emulation *e = context;

	gn_event_loop_run_once(&e->loop, gn_now() + GN_WAIT_INTERVAL);
	return may_keep_waiting(e);
}

/* The coordinator writes rows while it handles a message, so its wait for the disk must not handle others. */
static bool on_waiting_for_store(void *context)
{
	struct emulation *e = context;

	if (!e->t->placement)
		return on_waiting(e);
	if (gn_wait_for(e->signals.fd, POLLIN, gn_now() + GN_WAIT_INTERVAL))
		on_signal(&e->signalled);
	return may_keep_waiting(e);
}

static void on_extra(struct gn_descriptor *d)
{
	struct emulation *e = d->context;

	if (e->o->on_extra(e->o->context))
		gn_emulation_interrupt(e);
}

static void on_messages(struct gn_descriptor *d)
{
	gn_dispatcher_handle(d->context);
}

static int open_loop(struct emulation *e, struct gn_err *err)
{
	int r = gn_event_loop_open(&e->loop, err);

	if (r < 0)
		return r;
	e->signalled = (struct gn_descriptor){ .fd = e->signals.fd, .on_ready = on_signal, .context = e };
	e->extra = (struct gn_descriptor){ .fd = e->o->extra_fd, .on_ready = on_extra, .context = e };
	r = gn_descriptor_watch(&e->loop, &e->signalled, EPOLLIN);
	if (r == 0 && e->extra.fd >= 0)
		r = gn_descriptor_watch(&e->loop, &e->extra, EPOLLIN);
	if (r == 0 && e->o->dispatcher) {
		e->messages = (struct gn_descriptor){ .fd = gn_dispatcher_fd(e->o->dispatcher),
						      .on_ready = on_messages,
						      .context = e->o->dispatcher };
		r = gn_descriptor_watch(&e->loop, &e->messages, EPOLLIN);
	}
	return r < 0 ? gn_fail(err, r, "cannot wait for signals and control messages during the run: %s",
			       strerror(-r))
		     : 0;
}

/* ---- running ---- */

static void show_running(struct emulation *e)
{
	gn_time now = gn_now();

	gn_collector_status(&e->collector, &e->status);
	e->status.elapsed = now > e->start ? now - e->start : 0;
	gn_emulation_show(e, "running", e->nodes.alive, e->nodes.total);
}

/* Execute the schedule until the next tick. An agent runs no commands itself, and waits for the coordinator
 * to end the run. */
static int faults(struct emulation *e, struct gn_err *err)
{
	const gn_time over = gn_is_agent(e->t) ? GN_NEVER : e->start + e->t->duration;
	const gn_time end = GN_MIN(gn_now() + (e->behind ? GN_DRAIN_BUDGET : GN_TICK), over);
	struct gn_descriptor reports = { .fd = gn_supervisors_fd(e->supervisors) };
	int r = 0;

	if (e->commands && e->t->n_commands)
		gn_descriptor_watch(&e->loop, &reports, EPOLLIN); /* on failure, they are polled every tick */
	while (r == 0 && !e->interrupted && !e->is_stopping && gn_now() < end) {
		const gn_time command = e->commands ? gn_live_commands_next(e->commands) : GN_NEVER;

		gn_event_loop_run_once(&e->loop,
				       GN_MIN(end, GN_MIN(gn_live_faults_next(e->faults), command)));
		r = gn_live_faults_due(e->faults, err);
		if (r == 0)
			r = gn_live_states_follow_processes(e->collector.states, err);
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
	int r = gn_collector_drain(&e->collector, until, err);

	e->behind = r > 0 && e->collector.under_pressure;
	if (r < 0 || (e->behind && until < e->committed + GN_TICK))
		return GN_MIN(r, 0);
	e->committed = until;
	gn_publish_retry(&e->nodes, e->net, e->events, &e->collector);
	return gn_store_commit(e->store, err);
}

int gn_emulation_poll_machine(struct emulation *e, struct gn_err *err)
{
	int r = gn_network_check(e->net, err);

	if (r == 0)
		r = reap(e, err);
	if (r == 0)
		r = gn_live_states_follow_processes(e->collector.states, err);
	if (r == 0)
		r = gn_clock_disk_poll(e->clock_disk, err);
	if (r == 0)
		r = gn_services_record(e->services, e->store, err);
	gn_fidelity_poll(&e->monitor);
	if (r == 0)
		r = gn_usage_poll(e->usage, gn_live_faults_next(e->faults), e->store, err);
	if (r == 0)
		r = gn_clients_collect(
			e->clients, GN_MIN(gn_now() + GN_DRAIN_BUDGET, gn_live_faults_next(e->faults)), err);
	return r;
}

int gn_emulation_collect(struct emulation *e, enum gn_ending *ending, struct gn_err *err)
{
	const int r = collect(e, err);

	if (r < 0)
		return r;
	show_running(e);
	if (gn_emulation_is_over(e, ending))
		return 1;
	if (e->t->gossip.n_runners && !e->nodes.alive && !e->nodes.absent)
		return gn_fail(err, -ECHILD, "all node processes have died");
	return 0;
}

int gn_emulation_loop(struct emulation *e, gn_emulation_tick *tick, void *context, enum gn_ending *ending,
		      struct gn_err *err)
{
	int r = 0;

	while (r == 0) {
		r = faults(e, err);
		if (r == 0)
			r = tick(context, ending, err);
	}
	return GN_MIN(r, 0);
}

/* ---- starting ---- */

/* The nodes are woken twice and the machine is sampled twice: the duration of the first round determines how
 * far ahead the start must be. */
gn_dur gn_emulation_wake_nodes(struct emulation *e)
{
	const gn_time began = gn_now();

	gn_fidelity_begin(&e->monitor, &e->nodes, e->o->get_host_load != NULL);
	const gn_time sampled = gn_now();

	gn_nodes_wake(&e->nodes, &e->cancel);
	e->sampling_time = sampled - began;
	return 3 * (gn_now() - sampled) + e->sampling_time + WAKE_MARGIN;
}

/* CPU contention before the start does not count against the run. */
void gn_emulation_release_nodes(struct emulation *e)
{
	const gn_time asleep = e->start - e->sampling_time - WAKE_MARGIN;

	gn_nodes_go(&e->nodes, e->start);
	gn_live_capture_begin(e->capture, e->start);
	gn_usage_begin(e->usage, e->start);
	while (!e->interrupted && gn_now() < asleep)
		gn_event_loop_run_once(&e->loop, asleep);
	gn_fidelity_begin(&e->monitor, &e->nodes, e->o->get_host_load != NULL);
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
	return gn_live_states_new(&e->collector, &e->nodes, &e->collector.states, err);
}

int gn_emulation_begin(struct emulation *e, struct gn_err *err)
{
	const bool is_agent = gn_is_agent(e->t);
	const struct gn_live_faults_options co = {
		.topology = e->t,
		.network = e->net,
		.nodes = &e->nodes,
		.cgroups = e->cgroups,
		.clock_disk = e->clock_disk,
		.collector = is_agent ? NULL : &e->collector,
		.store = e->store,
		.start = e->start,
		.shaper = e->o->environment.shaper,
		.supervisors = e->supervisors,
		.dispatcher = e->o->dispatcher,
		.reporter = e->reporter,
		.events = e->events,
		.on_missed = on_missed_entry,
		.context = e,
	};
	int r = is_agent ? 0 : begin_collecting(e, err);

	if (r == 0 && e->clients)
		r = gn_clients_begin(e->clients, e->store, e->start, err);
	if (r == 0)
		r = gn_network_begin(e->net, e->start, err);
	if (r == 0)
		r = gn_live_faults_new(&co, &e->faults, err);
	if (r < 0 || is_agent)
		return r;
	const struct gn_live_commands_options commands = { e->t, e->supervisors, e->faults, e->store,
							   e->start };

	r = gn_live_commands_new(&commands, &e->commands, err);
	if (r == 0)
		e->o->on_faults(e->o->context, e->faults);
	return r;
}

/* ---- a run on one machine ---- */

static int local_tick(void *context, enum gn_ending *ending, struct gn_err *err)
{
	const int r = gn_emulation_poll_machine(context, err);

	return r < 0 ? r : gn_emulation_collect(context, ending, err);
}

static int run_locally(struct emulation *e, struct gn_outcome *ret, struct gn_err *err)
{
	enum gn_ending ending = GN_ENDED_FAILURE;
	int r = gn_emulation_set_up(e, NULL, err);

	if (r == 0 && e->t->capture && !e->capture)
		r = gn_live_capture_new(e->net, e->t, e->o->dir, &e->capture, err);
	if (r == 0)
		r = gn_emulation_open_result(e, err);
	if (r < 0)
		return r;
	gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH); /* from now on, timing matters */
	const gn_dur lead = gn_emulation_wake_nodes(e);

	e->start = gn_now() + lead;
	gn_emulation_release_nodes(e);
	r = gn_emulation_begin(e, err);
	if (r < 0)
		return r;
	r = gn_emulation_loop(e, local_tick, e, &ending, err);
	gn_emulation_end_schedule(e, r);
	r = gn_emulation_stop_sending(e, r, gn_live_faults_split(e->faults), &ending, err);
	gn_emulation_await_silence(e, gn_emulation_longest_link(e));
	r = gn_emulation_inspect(e, r, &ending, err);
	gn_emulation_stop_nodes(e);
	return gn_emulation_finish(e, r, ending, ret, err);
}

int gn_emulate(const struct gn_emulation_options *o, struct gn_outcome *ret, struct gn_err *err)
{
	struct emulation e = { .o = o,
			       .t = o->topology,
			       .began = gn_now(),
			       .signals = GN_SIGNALS_NONE,
			       .loop = GN_EVENT_LOOP_NONE,
			       .cancel = { on_waiting, &e },
			       .store_cancel = { on_waiting_for_store, &e },
			       .failed_node = GN_NONE,
			       .collector.output = -1,
			       .nodes = { .shared.fd = -1, .ready_fd = -1 } };

	e.status = (struct gn_status){ .members = e.t->gossip.n_members,
				       .n_events = e.t->n_events,
				       .duration = e.t->until_done ? 0 : e.t->duration };
	gn_priority_set(0, GN_PRIORITY_HIGH);
	int r = gn_signals_open(&e.signals, err);

	if (r == 0)
		r = open_loop(&e, err);
	if (r == 0)
		r = !e.t->placement    ? run_locally(&e, ret, err)
		    : gn_is_agent(e.t) ? gn_agent_run(&e, err)
				       : gn_coordinator_run(&e, ret, err);
	ret->failed_node = e.failed_node;
	gn_dependencies_free(e.dependencies);
	gn_nodes_stop(&e.nodes, &e.cancel);
	gn_priority_set(0, GN_PRIORITY_NORMAL);
	if (e.store)
		gn_store_close(e.store, NULL);
	gn_usage_free(e.usage);
	gn_fidelity_done(&e.monitor);
	gn_losses_done(&e.losses);
	gn_live_states_free(e.collector.states);
	gn_collector_done(&e.collector);
	gn_live_commands_free(e.commands);
	gn_supervisors_free(e.supervisors);
	gn_clients_free(e.clients);
	gn_live_faults_free(e.faults);
	gn_live_capture_free(e.capture);
	gn_services_free(e.services);
	gn_cgroups_free(e.cgroups);
	if (e.net)
		o->on_network(o->context, NULL, NULL);
	if (gn_is_agent(e.t))
		gn_network_changes_exchange(o->dispatcher, NULL);
	gn_tree_watch_free(e.trees);
	gn_network_free(e.net);
	gn_event_relay_free(e.events);
	gn_reporter_free(e.reporter);
	gn_nodes_done(&e.nodes);
	gn_containers_destroy();
	gn_clock_disk_free(e.clock_disk);
	gn_event_loop_close(&e.loop);
	gn_signals_close(&e.signals);
	return r;
}
