/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "live/net/services/daemon.h"
#include "live/net/sysctls.h"
#include "live/checks/checks.h"
#include "live/emulation.h"
#include "live/faults/clock_disk.h"
#include "live/faults/programs.h"
#include "live/node/container/container.h"
#include "live/node/program/process.h"
#include "live/publish.h"
#include "live/states.h"
#include "util/printable.h"
#include "util/priority.h"

enum {
	READY_TIMEOUT_S = 60,
	START_ALL_TIMEOUT_S = 100, /* time limit for starting all node processes */
	START_RATE_SAMPLE_S = 10,  /* time after which the start rate is extrapolated */
};

#define WAKE_MARGIN  (10 * GN_MSEC)
#define TICK	     (50 * GN_MSEC) /* interval for draining, monitoring and reporting */
#define DRAIN_BUDGET (2 * GN_MSEC)  /* maximum drain time per tick, because nodes wait for this CPU */

/* Deadlines for the steps of the shutdown, counted from Ctrl-C. */
#define QUIET_BY      (100 * GN_MSEC) /* datagrams in flight arrive */
#define ENDED_BY      (150 * GN_MSEC) /* the nodes exit */
#define WRITTEN_BY    (250 * GN_MSEC) /* the result is completed */
#define WAIT_INTERVAL (5 * GN_MSEC)

static void show(struct emulation *e, const char *phase, uint32_t done, uint32_t total)
{
	snprintf(e->status.phase, sizeof(e->status.phase), "%s", phase);
	e->status.done = done;
	e->status.total = total;
	e->o->on_status(e->o->context, &e->status);
}

static void record_failure(struct emulation *e, enum gn_failure failure, const char *reason)
{
	if (failure <= e->failure)
		return;
	e->failure = failure;
	gn_fail(&e->failure_reason, 0, "%s", reason);
}

/* Report a failure. The run continues, but ends as failed. */
static void fail(struct emulation *e, enum gn_failure failure, const char *reason)
{
	record_failure(e, failure, reason);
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

static void count_lost_node(struct emulation *e, uint32_t node)
{
	e->lost++;
	e->lost_node = e->t->nodes[node].name;
}

/* Report daemons that died. The run continues without them, and ends as failed. */
static void report_daemons(struct emulation *e)
{
	struct gn_err why;

	while (e->net && e->signals.child && gn_daemons_check(gn_network_daemons(e->net), &why) < 0)
		fail(e, GN_FAILURE_SUPPORT, why.text);
}

/* Reap one node process, but only after a SIGCHLD, because waiting makes the kernel scan all children.
 * Return: as gn_nodes_reap(). */
static int next_death(struct emulation *e, uint32_t *ret_member, struct gn_err *why)
{
	report_daemons(e);
	const int node = e->signals.child ? gn_nodes_reap(&e->nodes, ret_member, why) : -1;

	e->signals.child = node >= 0;
	if (node >= 0)
		e->failed_node = (uint32_t)node;
	return node;
}

/* Report nodes that died unexpectedly. The run continues without them, and ends as failed. */
static int reap(struct emulation *e, struct gn_err *err)
{
	const int64_t now = (int64_t)(gn_now() - e->start);
	struct gn_err why;
	uint32_t member;
	int node, r = 0;

	while (r == 0 && (node = next_death(e, &member, &why)) >= 0) {
		count_lost_node(e, (uint32_t)node);
		gn_collector_ended(&e->collector, member, now, true);
		r = gn_belief_log_exited(e->collector.beliefs, (gn_time)GN_MAX(now, (int64_t)0), member, err);
		explain_death(e, (uint32_t)node, &why);
		gn_dependencies_lose(e->dependencies, (uint32_t)node, &why);
		fail(e, GN_FAILURE_CRASH, why.text);
		gn_dependencies_update(e->dependencies);
	}
	return r < 0 ? r : gn_collector_forget(&e->collector, now, err);
}

static void on_signal(struct gn_descriptor *d)
{
	struct emulation *e = d->context;

	if (gn_signals_read(&e->signals) != GN_SIGNALS_NO_REQUEST)
		gn_emulation_interrupt(e);
}

/* Run the event loop during long waits, so that the user can interrupt them. */
static bool on_waiting(void *context)
{
	struct emulation *e = context;

	gn_event_loop_run_once(&e->loop, gn_now() + WAIT_INTERVAL);
	return !e->interrupted || gn_now() < e->interrupted_at + e->grace_period;
}

static void on_extra(struct gn_descriptor *d)
{
	struct emulation *e = d->context;

	if (e->o->on_extra(e->o->context))
		gn_emulation_interrupt(e);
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
	return r < 0 ? gn_fail(err, r, "cannot wait for signals and control messages during the run: %s",
			       strerror(-r))
		     : 0;
}

/* ---- building ---- */

static int on_building(void *context, const struct gn_network *net, uint32_t wired, struct gn_err *err)
{
	struct emulation *e = context;
	uint32_t member;

	show(e, "wiring", wired, e->t->n_nodes);
	gn_event_loop_run_once(&e->loop, 0);
	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted while building the network; no result was written");
	return next_death(e, &member, err) >= 0 ? -ECHILD : gn_nodes_start(&e->nodes, net, wired, err);
}

/* Start the capture before the services, so that it includes DHCP and routing traffic. */
static int start_services(struct emulation *e, struct gn_err *err)
{
	const struct gn_services_options o = { .topology = e->t,
					       .network = e->net,
					       .loop = &e->loop,
					       .cancel = &e->cancel,
					       .warn = e->o->on_warning,
					       .context = e->o->context };
	int r = 0;

	show(e, "wiring", e->t->n_nodes, e->t->n_nodes);
	if (e->t->capture && gn_services_daemons(e->t))
		r = gn_live_capture_new(e->net, e->t, e->o->dir, &e->capture, err);
	return r < 0 ? r : gn_services_start(&o, &e->services, err);
}

static void on_dependency_warning(void *context, const char *text)
{
	const struct emulation *e = context;

	e->o->on_warning(e->o->context, text);
}

/* A failed dependency ends the startup. Later, the run continues without the program, and ends as failed. */
static void on_dependency_failure(void *context, uint32_t cause, const char *text)
{
	struct emulation *e = context;

	if (e->start) {
		fail(e, GN_FAILURE_SUPPORT, text);
	} else if (!*e->cannot_start.text) {
		gn_fail(&e->cannot_start, 0, "%s", text);
		e->failed_node = cause;
	}
}

static int build(struct emulation *e, struct gn_err *err)
{
	const struct gn_dependencies_options o = { .nodes = &e->nodes,
						   .loop = &e->loop,
						   .context = e,
						   .on_failure = on_dependency_failure,
						   .on_warning = on_dependency_warning };
	int r = gn_nodes_init(&e->nodes, e->t, e->cgroups, e->o->dir, &e->o->environment, err);

	if (r == 0)
		r = gn_dependencies_new(&o, &e->dependencies, err);
	if (r < 0)
		return r;
	r = gn_network_build(e->t, gn_containers_network_namespaces(), e->o->environment.shaper, on_building,
			     e, &e->net, err);
	if (r == 0)
		r = gn_network_watch(e->net, &e->loop, err);
	if (r == 0 && e->t->ethernet)
		r = start_services(e, err);
	if (r == 0)
		r = gn_tree_watch_new(e->net, &e->loop, &e->trees, err);
	if (r == 0)
		r = gn_usage_new(&e->nodes, e->net, &e->o->environment, &e->cancel, &e->usage, err);
	if (r < 0)
		return r;
	e->wired = gn_now();
	e->o->on_network(e->o->context, e->net, &e->nodes);
	return 0;
}

/* Poll the nodes that are starting or not yet started. */
static int poll_starting(struct emulation *e, struct gn_err *err)
{
	uint32_t member;

	gn_nodes_count_ready(&e->nodes);
	show(e, "starting", e->nodes.ready, e->nodes.total);
	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
	if (*e->cannot_start.text)
		return gn_fail(err, -ECHILD, "%s", e->cannot_start.text);
	if (next_death(e, &member, err) < 0)
		return gn_network_check(e->net, err);
	gn_dependencies_lose(e->dependencies, e->failed_node, err);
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

static int wait_until_ready(struct emulation *e, struct gn_err *err)
{
	const gn_time began = gn_now();
	const gn_dur limit = READY_TIMEOUT_S * GN_SEC + longest_ready(e->t);
	int r = 0;

	while (r == 0 && e->nodes.ready < e->nodes.total) {
		gn_event_loop_run_once(&e->loop, gn_now() + TICK);
		r = poll_starting(e, err);
		if (r == 0 && gn_now() > GN_MAX(began, gn_dependencies_last_release(e->dependencies)) + limit)
			return gn_fail(err, -ETIMEDOUT, "only %u of %u nodes became ready within %d s",
				       e->nodes.ready, e->nodes.total, READY_TIMEOUT_S);
	}
	return r;
}

/* Fail early if the remaining processes cannot be started within START_ALL_TIMEOUT_S at the current rate. */
static int check_start_rate(const struct emulation *e, uint32_t while_wiring, struct gn_err *err)
{
	const gn_dur elapsed = gn_now() - e->wired;

	if (elapsed < START_RATE_SAMPLE_S * GN_SEC)
		return 0;
	const uint64_t possible =
		while_wiring + (e->nodes.alive - while_wiring) * (START_ALL_TIMEOUT_S * GN_SEC) / elapsed;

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
	int r = poll_starting(e, err);

	while (r == 0 && e->nodes.alive < e->nodes.n_initial) {
		gn_event_loop_run_once(&e->loop, gn_now() + WAIT_INTERVAL);
		r = gn_nodes_start(&e->nodes, e->net, GN_NONE, err);
		if (r == 0)
			r = poll_starting(e, err);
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
	if (r == 0)
		gn_dependencies_begin(e->dependencies);
	return r;
}

static int start_clients(struct emulation *e, struct gn_err *err)
{
	const struct gn_clients_options o = { e->t,	  e->net,	  e->o->dir,
					      &e->cancel, e->o->on_error, e->o->context };

	return gn_clients_new(&o, &e->clients, err);
}

/* ---- running ---- */

static void show_running(struct emulation *e)
{
	gn_time now = gn_now();

	gn_collector_status(&e->collector, &e->status);
	e->status.elapsed = now > e->start ? now - e->start : 0;
	show(e, "running", e->nodes.alive, e->nodes.total);
}

/* Execute the schedule until the next tick. */
static int faults(struct emulation *e, struct gn_err *err)
{
	const gn_time end = GN_MIN(gn_now() + (e->behind ? DRAIN_BUDGET : TICK), e->start + e->t->duration);
	struct gn_descriptor reports = { .fd = gn_supervisors_fd(e->supervisors) };
	int r = 0;

	if (e->t->n_commands)
		gn_descriptor_watch(&e->loop, &reports, EPOLLIN); /* on failure, they are polled every tick */
	while (r == 0 && !e->interrupted && gn_now() < end) {
		const gn_time next =
			GN_MIN(gn_live_faults_next(e->faults), gn_live_commands_next(e->commands));

		gn_event_loop_run_once(&e->loop, GN_MIN(end, next));
		r = gn_live_faults_due(e->faults, err);
		if (r == 0)
			r = gn_live_states_follow_processes(e->collector.states, err);
		if (r == 0)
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
	const gn_time until = GN_MIN(gn_now() + DRAIN_BUDGET, gn_live_faults_next(e->faults));
	int r = gn_collector_drain(&e->collector, until, err);

	e->behind = r > 0 && e->collector.under_pressure;
	if (r < 0 || (e->behind && until < e->committed + TICK))
		return GN_MIN(r, 0);
	e->committed = until;
	gn_publish_retry(&e->nodes, e->net, NULL, &e->collector);
	return gn_store_commit(e->store, err);
}

/* Run the main loop until the run ends. */
static int run(struct emulation *e, enum gn_ending *ret, struct gn_err *err)
{
	for (;;) {
		int r = faults(e, err);

		if (r == 0)
			r = gn_network_check(e->net, err);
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
				e->clients, GN_MIN(gn_now() + DRAIN_BUDGET, gn_live_faults_next(e->faults)),
				err);
		if (r == 0)
			r = collect(e, err);
		if (r < 0)
			return r;
		show_running(e);
		if (gn_emulation_is_over(e, ret))
			return 0;
		if (e->t->gossip.n_runners && !e->nodes.alive && !e->nodes.absent)
			return gn_fail(err, -ECHILD, "all node processes have died");
	}
}

/* Return how long the network must be silent before the nodes are stopped. The time is very short if no
 * link has a delay and all datagrams have been received. */
static gn_dur silence_needed(const struct emulation *e)
{
	const gn_dur longest = gn_emulation_longest_link(e);
	double sent;

	if (longest || gn_collector_missing(&e->collector, &sent) != 0)
		return longest + 30 * GN_MSEC; /* margin for scheduling the processes */
	return 10 * GN_MSEC - GN_MIN(10 * GN_MSEC, gn_now() - e->ended);
}

/* Report programs that did not meet their `expect`. This is known only after they have exited. */
static void report_programs(struct emulation *e)
{
	char message[512];
	struct gn_err why;

	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		if (!e->t->nodes[node].program)
			continue;
		const struct gn_node_process *p = gn_nodes_program(&e->nodes, node);

		p->type->get_error(p->common, node, message, sizeof(message));
		if (!*message)
			continue;
		gn_make_printable(message);
		gn_fail(&why, 0, "node %s: %s", e->t->nodes[node].name, message);
		fail(e, GN_FAILURE_CRASH, why.text);
	}
}

/* Report programs that survived a fault with `expect: crash`, unless the run was cut short. */
static void report_survivors(struct emulation *e)
{
	struct gn_err why;

	for (uint32_t node = 0; !e->interrupted && node < e->t->n_nodes; node++) {
		if (gn_faults_check_crashed(e->faults, node, &why) == 0)
			continue;
		fail(e, GN_FAILURE_SCHEDULE, why.text);
	}
}

/* Report what the nodes lacked on this machine. */
static void report_environment(struct emulation *e)
{
	struct gn_err why;

	if (gn_sysctls_tcp_differed(e->net, &why))
		e->o->on_warning(e->o->context, why.text);
	if (gn_node_dirs_check_space(e->o->dir, e->o->environment.is_guest, &why) < 0)
		fail(e, GN_FAILURE_DISK, why.text);
}

/* Report a node that had to be killed, and thus did not take part until the end. */
static void report_frozen(struct emulation *e, uint32_t node)
{
	struct gn_err why;

	if (node == GN_NONE)
		return;
	gn_fail(&why, 0, "node %s: its process did not respond at the end of the run and was killed",
		e->t->nodes[node].name);
	count_lost_node(e, node);
	fail(e, GN_FAILURE_CRASH, why.text);
}

/* Exclude a throttled node's links from the delay check: a datagram may have waited after it was
 * timestamped. */
static void exclude_delays(struct emulation *e, const struct gn_node *n)
{
	for (uint32_t i = 0; i < n->n_ports; i++) {
		const struct gn_port *port = &e->t->ports[n->first_port + i];

		gn_delays_change(&e->collector.delays, 2 * port->link + port->end, 0);
	}
}

/* Lift the CPU limits at the end of the run, so that all nodes respond promptly. @ret: the largest
 * fraction of the run for which a node was throttled. */
static void end_limits(struct emulation *e, struct gn_measure *ret)
{
	const gn_dur elapsed = e->ended - e->start;

	for (uint32_t m = 0; elapsed && m < e->t->gossip.n_runners; m++) {
		const uint32_t node = e->t->gossip.members[m];
		const struct gn_node *n = &e->t->nodes[node];

		/* its node was already handled */
		if (m >= e->t->gossip.n_members && gn_gossips(e->t, node)) {
			e->collector.lifetimes[m].limited = e->collector.lifetimes[n->member].limited;
			continue;
		}
		const gn_dur limited = gn_cgroups_end_cpu(e->cgroups, n->name);
		const double fraction = (double)limited / (double)elapsed;

		if (!(fraction <= ret->value))
			*ret = (struct gn_measure){ .value = fraction, .detail = limited ? n->name : NULL };
		if (limited)
			exclude_delays(e, n);
		e->collector.lifetimes[m].limited = limited;
		gn_fidelity_limited(&e->monitor, node, limited);
	}
}

/* Take the final fidelity measures while the node processes are alive and their last datagrams are in
 * flight. */
static void end_monitoring(struct emulation *e)
{
	struct gn_cpu_stats machine = { 0 }; /* unknown */

	gn_measures_init(&e->measures, e->t->gossip.period);
	e->measures.of[GN_MEASURE_ACTION_LATENESS] = gn_live_faults_lateness(e->faults);
	end_limits(e, &e->measures.of[GN_MEASURE_CPU_LIMIT]);
	gn_nodes_stop_sending(&e->nodes);
	gn_measure_shaper(e->net, e->ended - e->start, &e->shaper_rate, &e->measures);
	if (e->o->get_host_load)
		e->o->get_host_load(e->o->context, &machine);
	gn_fidelity_end(&e->monitor, e->o->get_host_load ? &machine : NULL, &e->measures);
}

/*
 * Choose the start time and release the nodes. The nodes are woken twice and the machine is sampled twice:
 * the duration of the first round determines how far ahead the start must be. CPU contention before the
 * start does not count against the run.
 */
static void release_nodes(struct emulation *e)
{
	const gn_time began = gn_now();

	gn_fidelity_begin(&e->monitor, &e->nodes, e->o->get_host_load != NULL);
	const gn_time sampled = gn_now();

	gn_nodes_wake(&e->nodes, &e->cancel);
	const gn_time asleep = gn_now() + 3 * (gn_now() - sampled);

	e->start = asleep + (sampled - began) + WAKE_MARGIN;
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
	fail(context, GN_FAILURE_SCHEDULE, message);
}

static int begin(struct emulation *e, struct gn_err *err)
{
	gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH); /* from now on, timing matters */
	release_nodes(e);
	const struct gn_live_faults_options co = {
		.topology = e->t,
		.network = e->net,
		.nodes = &e->nodes,
		.cgroups = e->cgroups,
		.clock_disk = e->clock_disk,
		.collector = &e->collector,
		.store = e->store,
		.start = e->start,
		.shaper = e->o->environment.shaper,
		.supervisors = e->supervisors,
		.on_missed = on_missed_entry,
		.context = e,
	};
	int r = gn_collector_init(&e->collector, e->t, &e->nodes.shared, e->store, e->o->dir, e->start, err);

	if (r == 0)
		r = gn_clients_begin(e->clients, e->store, e->start, err);
	if (r == 0)
		r = gn_network_begin(e->net, e->start, err);
	e->collector.nodes_drop = e->t->ethernet != NULL;
	for (uint32_t node = 0; r == 0 && node < e->t->n_nodes; node++)
		if (e->nodes.processes[node].absent) /* it starts later */
			gn_collector_ended(&e->collector, e->t->nodes[node].member, 0, false);

	if (r == 0)
		r = gn_live_states_new(&e->collector, &e->nodes, &e->collector.states, err);
	if (r == 0)
		r = gn_live_faults_new(&co, &e->faults, err);
	const struct gn_live_commands_options commands = { e->t, e->supervisors, e->faults, e->store,
							   e->start };

	if (r == 0)
		r = gn_live_commands_new(&commands, &e->commands, err);
	if (r < 0)
		return r;
	e->o->on_faults(e->o->context, e->faults);
	return 0;
}

/* Wait for the clients' requests in flight and for their read-back, while the programs still run. @r is the
 * result of the run so far. */
static int end_clients(struct emulation *e, int r, enum gn_ending *ending, struct gn_err *err)
{
	while (r == 0 && !e->interrupted && !gn_clients_are_done(e->clients)) {
		gn_event_loop_run_once(&e->loop, gn_now() + WAIT_INTERVAL);
		r = gn_clients_collect(e->clients, gn_now() + TICK, err);
		if (r == 0)
			r = gn_collector_drain(&e->collector, gn_now() + DRAIN_BUDGET, err);
		r = GN_MIN(r, 0);
		if (e->interrupted)
			*ending = GN_ENDED_INTERRUPT;
	}
	const int ended = gn_clients_end(e->clients, &e->measures, r == 0 ? err : NULL);

	if (gn_clients_failed(e->clients))
		record_failure(e, GN_FAILURE_SUPPORT, "a client's process died or stopped responding");
	return r < 0 ? r : ended;
}

static int evaluate_checks(struct emulation *e, enum gn_ending *ending, struct gn_err *err)
{
	const struct gn_checks_options o = { e->t, e->net, e->o->dir, &e->cancel };

	show(e, "checking", 0, 0);
	const int r = e->interrupted ? -EINTR : gn_checks_evaluate(&o, e->store, err);

	if (r == -EINTR)
		*ending = GN_ENDED_INTERRUPT;
	else if (r < 0)
		*ending = GN_ENDED_FAILURE;
	return r == -EINTR ? 0 : r;
}

static int run_and_close(struct emulation *e, struct gn_outcome *ret, struct gn_err *err)
{
	struct gn_outcome outcome = { .ending = GN_ENDED_FAILURE };
	int r = begin(e, err);

	if (r < 0)
		return r;
	r = run(e, &outcome.ending, err);
	e->o->on_faults(e->o->context, NULL);
	gn_dependencies_end(e->dependencies, r == 0 && !e->interrupted);
	e->ended = GN_MAX(gn_now(), e->start); /* the run may have been interrupted before time zero */
	show(e, "stopping", 0, 0);
	gn_usage_end(e->usage, e->ended);
	if (r == 0 && !e->interrupted)
		gn_clients_finish(e->clients, e->ended, gn_live_faults_split(e->faults));
	end_monitoring(e);
	r = end_clients(e, r, &outcome.ending, err);
	e->grace_period = QUIET_BY;
	e->settled = gn_nodes_wait_idle(&e->nodes, silence_needed(e), &e->cancel);
	if (r == 0)
		r = gn_losses_read(&e->losses, e->t, e->net, err);
	if (r == 0 && e->t->n_checks)
		r = evaluate_checks(e, &outcome.ending, err);
	gn_live_capture_stop(e->capture, e->settled && !e->losses.all.queued);
	gn_usage_await_last_sample(e->usage);
	e->grace_period = ENDED_BY;
	const int ended = gn_live_commands_end(e->commands, e->ended, &e->cancel, r == 0 ? err : NULL);

	r = r < 0 ? r : ended;
	report_frozen(e, gn_nodes_stop(&e->nodes, &e->cancel));
	report_programs(e);
	report_survivors(e);
	report_environment(e);
	e->measures.of[GN_MEASURE_NODES_LOST] =
		(struct gn_measure){ .value = e->lost, .detail = e->lost_node };
	if (r < 0)
		record_failure(e, GN_FAILURE_ERROR, err ? err->text : strerror(-r));
	else if (e->failure)
		outcome.ending = GN_ENDED_FAILURE;
	e->grace_period = WRITTEN_BY;
	/* After an error the store may be unusable, so keep the first error message. */
	int closed = gn_emulation_close_result(e, &outcome, r == 0 ? err : NULL);

	gn_live_states_warn(e->collector.states, e->o->on_warning, e->o->context);
	if (gn_usage_failure(e->usage))
		e->o->on_warning(e->o->context, gn_usage_failure(e->usage));
	if (r == 0)
		r = closed;
	if (r == 0)
		*ret = outcome;
	return r;
}

int gn_emulate(const struct gn_emulation_options *o, struct gn_outcome *ret, struct gn_err *err)
{
	struct emulation e = { .o = o,
			       .t = o->topology,
			       .began = gn_now(),
			       .signals = GN_SIGNALS_NONE,
			       .loop = GN_EVENT_LOOP_NONE,
			       .cancel = { on_waiting, &e },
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
		r = gn_cgroups_new(&e.cgroups, err);
	if (r == 0)
		r = gn_cgroups_prepare_for(e.cgroups, e.t, err);
	if (r == 0)
		r = gn_clock_disk_new(e.t, o->dir, &e.nodes, &e.clock_disk, err);
	if (r == 0)
		r = gn_containers_create(e.t, o->dir, &e.cancel, err);
	if (r == 0)
		r = build(&e, err);
	if (r == 0)
		r = start_nodes(&e, err);
	if (r == 0)
		r = gn_clock_disk_check_programs(e.clock_disk, err);
	if (r == 0)
		r = gn_supervisors_new(e.t, e.net, o->dir, NULL, o->environment.lowers_nodes, &e.cancel,
				       &e.supervisors, err);
	if (r == 0)
		r = start_clients(&e, err);
	if (r == 0 && e.t->capture && !e.capture)
		r = gn_live_capture_new(e.net, e.t, o->dir, &e.capture, err);
	if (r == 0)
		r = gn_emulation_open_result(&e, err);
	if (r == 0)
		r = run_and_close(&e, ret, err);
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
	gn_tree_watch_free(e.trees);
	gn_network_free(e.net);
	gn_nodes_done(&e.nodes);
	gn_containers_destroy();
	gn_clock_disk_free(e.clock_disk);
	gn_event_loop_close(&e.loop);
	gn_signals_close(&e.signals);
	return r;
}
