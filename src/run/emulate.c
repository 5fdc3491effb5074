/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "net/daemon.h"
#include "run/checks.h"
#include "run/emulation.h"
#include "run/publish.h"
#include "util/printable.h"
#include "util/priority.h"

enum {
	READY_TIMEOUT_S = 60,
	FORKS_MAX_S = 100, /* for all nodes' processes; .. */
	PACE_KNOWN_S = 10, /* .. after that is known how many there will be */
};

#define WAKE_MARGIN (10 * GN_MSEC)
#define TICK	    (50 * GN_MSEC) /* drain, look, report */
#define DRAINED	    (2 * GN_MSEC)  /* .. and drain no longer: nodes wait for this CPU */

/* After Ctrl-C, what is under way may go on until so long after it. */
#define QUIET_BY     (100 * GN_MSEC) /* datagrams still arrive */
#define ENDED_BY     (150 * GN_MSEC) /* the nodes end by themselves */
#define WRITTEN_BY   (250 * GN_MSEC) /* the result is completed */
#define WAITING_TURN (5 * GN_MSEC)

static void show(struct emulation *e, const char *phase, uint32_t done, uint32_t total)
{
	snprintf(e->status.phase, sizeof(e->status.phase), "%s", phase);
	e->status.done = done;
	e->status.total = total;
	e->o->on_status(e->o->context, &e->status);
}

/* The kernel's own reason, if it has one. */
static void explain_death(const struct emulation *e, uint32_t node, struct gn_err *why)
{
	const char *name = e->t->nodes[node].name;

	if (gn_cgroups_ran_out(e->cgroups, name))
		gn_fail(why, -ENOMEM,
			"node %s: its process was killed as it needed more than its limit of memory", name);
}

static void lose(struct emulation *e, uint32_t node)
{
	e->lost++;
	e->lost_node = e->t->nodes[node].name;
}

/* The run goes on without a daemon, and ends as failed. */
static void report_daemons(struct emulation *e)
{
	struct gn_err why;

	while (e->net && e->signals.child && gn_daemons_check(gn_network_daemons(e->net), &why) < 0) {
		e->disappointed = true;
		e->o->on_error(e->o->context, why.text);
	}
}

/* Asking for children that have ended makes the kernel look at every one. Return: as gn_nodes_reap(). */
static int next_death(struct emulation *e, uint32_t *ret_member, struct gn_err *why)
{
	report_daemons(e);
	const int node = e->signals.child ? gn_nodes_reap(&e->nodes, ret_member, why) : -1;

	e->signals.child = node >= 0;
	return node;
}

/* A node that dies by itself is reported and the run goes on without it; it ends as failed. */
static int reap(struct emulation *e, struct gn_err *err)
{
	const int64_t now = (int64_t)(gn_now() - e->start);
	struct gn_err why;
	uint32_t member;
	int node, r = 0;

	while (r == 0 && (node = next_death(e, &member, &why)) >= 0) {
		lose(e, (uint32_t)node);
		gn_collector_ended(&e->collector, member, now, true);
		r = gn_opinions_gone(e->collector.opinions, (gn_time)GN_MAX(now, (int64_t)0), member, err);
		explain_death(e, (uint32_t)node, &why);
		e->o->on_error(e->o->context, why.text);
	}
	return r < 0 ? r : gn_collector_forget(&e->collector, now, err);
}

static void interrupt(struct emulation *e)
{
	if (!e->interrupted)
		e->interrupted_at = gn_now();
	e->interrupted = true;
}

static void on_signal(struct gn_descriptor *d)
{
	struct emulation *e = d->context;

	if (gn_signals_read(&e->signals) != GN_SIGNALS_NOTHING)
		interrupt(e);
}

/* Whatever is waited for, the user is heard. */
static bool on_waiting(void *context)
{
	struct emulation *e = context;

	gn_event_loop_turn(&e->loop, gn_now() + WAITING_TURN);
	return !e->interrupted || gn_now() < e->interrupted_at + e->go_on;
}

static void on_extra(struct gn_descriptor *d)
{
	struct emulation *e = d->context;

	if (e->o->on_extra(e->o->context))
		interrupt(e);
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
	return r < 0 ? gn_fail(err, r, "cannot wait for events: %s", strerror(-r)) : 0;
}

/* ---- building ---- */

static int on_building(void *context, const struct gn_network *net, uint32_t wired, struct gn_err *err)
{
	struct emulation *e = context;
	uint32_t member;

	show(e, "wiring", wired, e->t->n_nodes);
	gn_event_loop_turn(&e->loop, 0);
	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted while building; nothing is left");
	return next_death(e, &member, err) >= 0 ? -ECHILD : gn_nodes_start(&e->nodes, net, wired, err);
}

/* How nodes come by their addresses and routes is part of the capture. */
static int start_services(struct emulation *e, struct gn_err *err)
{
	const struct gn_services_options o = { .topology = e->t,
					       .network = e->net,
					       .loop = &e->loop,
					       .patience = &e->patience,
					       .warn = e->o->on_warning,
					       .context = e->o->context };
	int r = 0;

	show(e, "wiring", e->t->n_nodes, e->t->n_nodes);
	if (e->t->capture && gn_services_daemons(e->t))
		r = gn_live_capture_new(e->net, e->t, e->o->folder, &e->capture, err);
	return r < 0 ? r : gn_services_start(&o, &e->services, err);
}

static int build(struct emulation *e, struct gn_err *err)
{
	int r = gn_nodes_init(&e->nodes, e->t, e->cgroups, e->o->folder, e->o->guest, err);

	if (r < 0)
		return r;
	r = gn_network_build(e->t, on_building, e, &e->net, err);
	if (r == 0 && e->t->ethernet)
		r = start_services(e, err);
	if (r == 0)
		r = gn_tree_watch_new(e->net, &e->loop, &e->trees, err);
	if (r < 0)
		return r;
	e->wired = gn_now();
	e->o->on_network(e->o->context, e->net, &e->nodes);
	return 0;
}

/* One more look at nodes that are getting ready, or are still to be started. */
static int look_at_starting(struct emulation *e, struct gn_err *err)
{
	uint32_t member;

	gn_nodes_count_ready(&e->nodes);
	show(e, "starting", e->nodes.ready, e->nodes.total);
	if (e->interrupted)
		return gn_fail(err, -EINTR, "interrupted while starting; nothing is left");
	return next_death(e, &member, err) >= 0 ? -ECHILD : 0;
}

/* Programs have times of their own, and say themselves that they are over. */
static gn_dur longest_ready(const struct gn_topology *t)
{
	gn_dur longest = 0;

	for (uint32_t node = 0; node < t->n_nodes; node++)
		if (t->nodes[node].program)
			longest = GN_MAX(longest, t->nodes[node].program->ready.timeout);
	return longest;
}

static int wait_until_ready(struct emulation *e, struct gn_err *err)
{
	const gn_time deadline = gn_now() + READY_TIMEOUT_S * GN_SEC + longest_ready(e->t);
	int r = 0;

	while (r == 0 && e->nodes.ready < e->nodes.total) {
		gn_event_loop_turn(&e->loop, gn_now() + TICK);
		r = look_at_starting(e, err);
		if (r == 0 && gn_now() > deadline)
			return gn_fail(err, -ETIMEDOUT, "only %u of %u nodes became ready within %d s",
				       e->nodes.ready, e->nodes.total, READY_TIMEOUT_S);
	}
	return r;
}

/* Nobody waits for what cannot be done in time. */
static int check_pace(const struct emulation *e, uint32_t while_wiring, struct gn_err *err)
{
	const gn_dur elapsed = gn_now() - e->wired;

	if (elapsed < PACE_KNOWN_S * GN_SEC)
		return 0;
	const uint64_t possible =
		while_wiring + (e->nodes.alive - while_wiring) * (FORKS_MAX_S * GN_SEC) / elapsed;

	if (possible >= e->nodes.first_lives)
		return 0;
	return gn_fail(
		err, -ETIMEDOUT,
		"%u nodes are too many for this machine: in %u s it has started %u processes, so it can start "
		"about %u in time",
		e->t->n_nodes, (unsigned)((gn_now() - e->began) / GN_SEC), e->nodes.alive,
		(unsigned)possible);
}

/* Start the rest of the nodes and wait until every one of them is ready. */
static int start_nodes(struct emulation *e, struct gn_err *err)
{
	const uint32_t while_wiring = e->nodes.alive;
	int r = look_at_starting(e, err);

	while (r == 0 && e->nodes.alive < e->nodes.first_lives) {
		gn_event_loop_turn(&e->loop, gn_now() + WAITING_TURN);
		r = gn_nodes_start(&e->nodes, e->net, GN_NONE, err);
		if (r == 0)
			r = look_at_starting(e, err);
		if (r == 0)
			r = check_pace(e, while_wiring, err);
	}
	if (r < 0)
		return r;
	struct gn_descriptor ready = { .fd = e->nodes.ready_fd };

	gn_descriptor_watch(&e->loop, &ready, EPOLLIN); /* else it is looked at each tick */
	r = wait_until_ready(e, err);
	gn_descriptor_watch(&e->loop, &ready, 0);
	e->ready = gn_now();
	return r;
}

/* ---- running ---- */

static void show_running(struct emulation *e)
{
	gn_time now = gn_now();

	gn_collector_status(&e->collector, &e->status);
	e->status.elapsed = now > e->start ? now - e->start : 0;
	show(e, "running", e->nodes.alive, e->nodes.total);
}

/* Carry out the schedule until the next tick. */
static int faults(struct emulation *e, struct gn_err *err)
{
	const gn_time end = GN_MIN(gn_now() + (e->behind ? DRAINED : TICK), e->start + e->t->duration);
	struct gn_descriptor reports = { .fd = gn_command_keepers_fd(e->keepers) };
	int r = 0;

	if (e->t->n_commands)
		gn_descriptor_watch(&e->loop, &reports, EPOLLIN); /* else they are read each tick */
	while (r == 0 && !e->interrupted && gn_now() < end) {
		const gn_time next =
			GN_MIN(gn_live_faults_next(e->faults), gn_live_commands_next(e->commands));

		gn_event_loop_turn(&e->loop, GN_MIN(end, next));
		r = gn_live_faults_due(e->faults, err);
		if (r == 0)
			r = gn_live_commands_due(e->commands, err);
		if (r == 0)
			r = gn_live_faults_prepare(e->faults, err);
	}
	gn_descriptor_watch(&e->loop, &reports, 0);
	return r;
}

/* Into the store what there is time for. */
static int collect(struct emulation *e, struct gn_err *err)
{
	const gn_time until = GN_MIN(gn_now() + DRAINED, gn_live_faults_next(e->faults));
	int r = gn_collector_drain(&e->collector, until, err);

	e->behind = r > 0 && e->collector.pressing;
	if (r < 0 || (e->behind && until < e->committed + TICK))
		return GN_MIN(r, 0);
	e->committed = until;
	gn_publish_again(&e->nodes, e->net, &e->collector);
	return gn_store_commit(e->store, err);
}

/* Until the end of the run. */
static int run(struct emulation *e, enum gn_ending *ret, struct gn_err *err)
{
	for (;;) {
		int r = faults(e, err);

		if (r == 0)
			r = reap(e, err);
		if (r == 0)
			r = gn_services_record(e->services, e->store, err);
		gn_watch_look(&e->watch);
		if (r == 0)
			r = collect(e, err);
		if (r < 0)
			return r;
		show_running(e);
		if (gn_emulation_is_over(e, ret))
			return 0;
		if (e->t->gossip.n_runners && !e->nodes.alive && !e->nodes.absent)
			return gn_fail(err, -ECHILD, "every node's process has died");
	}
}

/* For so long nothing must come in before the nodes end. Hardly at all if no link holds anything back, and
 * all that was sent has been read. */
static gn_dur silence_needed(const struct emulation *e)
{
	const gn_dur longest = gn_emulation_longest_link(e);
	double sent;

	if (longest || gn_collector_missing(&e->collector, &sent) != 0)
		return longest + 30 * GN_MSEC; /* for the processes */
	return 10 * GN_MSEC - GN_MIN(10 * GN_MSEC, gn_now() - e->ended);
}

/* What programs did not do that was expected of them is known when they have ended. */
static void report_programs(struct emulation *e)
{
	char words[512];

	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		if (!e->t->nodes[node].program)
			continue;
		const struct gn_node_process *p = gn_nodes_program(&e->nodes, node);

		p->type->last_words(p->common, node, words, sizeof(words));
		if (!*words)
			continue;
		gn_make_printable(words);
		GN_CLEANUP(gn_free_p) char *text = gn_format("node %s: %s", e->t->nodes[node].name, words);

		e->disappointed = true;
		if (text)
			e->o->on_error(e->o->context, text);
	}
}

/* A node that had to be killed did not take part to the end. */
static void report_frozen(struct emulation *e, uint32_t node)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;

	if (node == GN_NONE)
		return;
	text = gn_format("node %s: its process did not answer at the end and was killed",
			 e->t->nodes[node].name);
	lose(e, node);
	if (text)
		e->o->on_error(e->o->context, text);
}

/* What a node sends that is held back may have waited behind its time stamp. */
static void leave_out_delays(struct emulation *e, const struct gn_node *n)
{
	for (uint32_t i = 0; i < n->n_ports; i++) {
		const struct gn_port *port = &e->t->ports[n->first_port + i];

		gn_delays_change(&e->collector.delays, 2 * port->link + port->end, 0);
	}
}

/* The run is over: all nodes are to answer in time again. Which one did its limit hold back longest? */
static void end_limits(struct emulation *e, struct gn_measure *ret)
{
	const gn_dur elapsed = e->ended - e->start;

	for (uint32_t m = 0; elapsed && m < e->t->gossip.n_runners; m++) {
		const uint32_t node = e->t->gossip.members[m];
		const struct gn_node *n = &e->t->nodes[node];

		if (m >= e->t->gossip.n_members && gn_gossips(e->t, node)) { /* it has been looked at */
			e->collector.lives[m].limited = e->collector.lives[n->member].limited;
			continue;
		}
		const gn_dur limited = gn_cgroups_end_cpu(e->cgroups, n->name);
		const double share = (double)limited / (double)elapsed;

		if (!(share <= ret->value))
			*ret = (struct gn_measure){ .value = share, .detail = limited ? n->name : NULL };
		if (limited)
			leave_out_delays(e, n);
		e->collector.lives[m].limited = limited;
		e->watch.limited += limited;
	}
}

/* While the nodes' processes still live, and what they have sent last is under way. */
static void end_watch(struct emulation *e)
{
	struct gn_machine_figures machine = { 0 }; /* nothing known */

	gn_measures_init(&e->measures, e->t->gossip.period);
	e->measures.of[GN_MEASURE_ACTION_LATENESS] = gn_live_faults_lateness(e->faults);
	end_limits(e, &e->measures.of[GN_MEASURE_CPU_LIMIT]);
	gn_nodes_hush(&e->nodes);
	if (e->o->ask_machine)
		e->o->ask_machine(e->o->context, &machine);
	gn_watch_end(&e->watch, e->o->ask_machine ? &machine : NULL, &e->measures);
}

/* Nodes are woken twice, and the machine is looked at twice: how long the first time takes tells how far
 * ahead the start has to be. That the nodes wait for each other before it, is not held against the run. */
static void go(struct emulation *e)
{
	const gn_time began = gn_now();

	gn_watch_begin(&e->watch, e->o->ask_machine != NULL, gn_has_programs(e->t));
	const gn_time looked = gn_now();

	gn_nodes_wake(&e->nodes, &e->patience);
	const gn_time asleep = gn_now() + 3 * (gn_now() - looked);

	e->start = asleep + (looked - began) + WAKE_MARGIN;
	gn_nodes_go(&e->nodes, e->start);
	gn_live_capture_begin(e->capture, e->start);
	while (!e->interrupted && gn_now() < asleep)
		gn_event_loop_turn(&e->loop, asleep);
	gn_watch_begin(&e->watch, e->o->ask_machine != NULL, gn_has_programs(e->t));
}

static int begin(struct emulation *e, struct gn_err *err)
{
	gn_priority_set(0, GN_PRIORITY_FIRST); /* from now on things happen at their time */
	go(e);
	const struct gn_live_faults_options co = {
		.topology = e->t,
		.network = e->net,
		.nodes = &e->nodes,
		.cgroups = e->cgroups,
		.collector = &e->collector,
		.store = e->store,
		.start = e->start,
	};
	int r = gn_collector_init(&e->collector, e->t, &e->nodes.shared, e->store, e->o->folder, e->start,
				  err);

	e->collector.nodes_drop = e->t->ethernet != NULL;
	for (uint32_t node = 0; r == 0 && node < e->t->n_nodes; node++)
		if (e->nodes.processes[node].absent) /* it starts later */
			gn_collector_ended(&e->collector, e->t->nodes[node].member, 0, false);

	if (r == 0)
		r = gn_live_faults_new(&co, &e->faults, err);
	const struct gn_live_commands_options commands = { e->t, e->keepers, e->faults, e->store, e->start };

	if (r == 0)
		r = gn_live_commands_new(&commands, &e->commands, err);
	if (r < 0)
		return r;
	e->o->on_faults(e->o->context, e->faults);
	return 0;
}

static int judge_checks(struct emulation *e, enum gn_ending *ending, struct gn_err *err)
{
	const struct gn_checks_options o = { e->t, e->net, e->o->folder, &e->patience };

	show(e, "checking", 0, 0);
	const int r = e->interrupted ? -EINTR : gn_checks_judge(&o, e->store, err);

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
	e->ended = GN_MAX(gn_now(), e->start); /* interrupted before time zero */
	show(e, "stopping", 0, 0);
	end_watch(e);
	e->go_on = QUIET_BY;
	e->settled = gn_nodes_quiet(&e->nodes, silence_needed(e), &e->patience);
	if (r == 0)
		r = gn_losses_read(&e->losses, e->t, e->net, err);
	if (r == 0 && e->t->n_checks)
		r = judge_checks(e, &outcome.ending, err);
	gn_live_capture_stop(e->capture, e->settled && !e->losses.all.queued);
	e->go_on = ENDED_BY;
	const int ended = gn_live_commands_end(e->commands, e->ended, &e->patience, r == 0 ? err : NULL);

	r = r < 0 ? r : ended;
	report_frozen(e, gn_nodes_stop(&e->nodes, &e->patience));
	report_programs(e);
	e->measures.of[GN_MEASURE_NODES_LOST] =
		(struct gn_measure){ .value = e->lost, .detail = e->lost_node };
	if ((e->lost || e->disappointed) && r == 0)
		outcome.ending = GN_ENDED_FAILURE;
	e->go_on = WRITTEN_BY;
	/* After an error the store may not work any more; what it said first is the reason. */
	int closed = gn_emulation_close_result(e, &outcome, r == 0 ? err : NULL);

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
			       .patience = { on_waiting, &e },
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
		r = build(&e, err);
	if (r == 0)
		r = start_nodes(&e, err);
	if (r == 0)
		r = gn_command_keepers_new(e.t, e.net, o->folder, &e.patience, &e.keepers, err);
	if (r == 0 && e.t->capture && !e.capture)
		r = gn_live_capture_new(e.net, e.t, o->folder, &e.capture, err);
	if (r == 0)
		r = gn_emulation_open_result(&e, err);
	if (r == 0)
		r = run_and_close(&e, ret, err);
	gn_nodes_stop(&e.nodes, &e.patience);
	gn_priority_set(0, GN_PRIORITY_NORMAL);
	if (e.store)
		gn_store_close(e.store, NULL);
	gn_losses_done(&e.losses);
	gn_collector_done(&e.collector);
	gn_live_commands_free(e.commands);
	gn_command_keepers_free(e.keepers);
	gn_live_faults_free(e.faults);
	gn_live_capture_free(e.capture);
	gn_services_free(e.services);
	gn_cgroups_free(e.cgroups);
	if (e.net)
		o->on_network(o->context, NULL, NULL);
	gn_tree_watch_free(e.trees);
	gn_network_free(e.net);
	gn_nodes_done(&e.nodes);
	gn_event_loop_close(&e.loop);
	gn_signals_close(&e.signals);
	return r;
}
