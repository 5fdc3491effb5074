/* SPDX-License-Identifier: MIT */
/*
 * The role of an agent of a distributed run. coordinator.c has the same phases and barriers. Every process
 * has the whole plan, and the placement only says which nodes it builds, so addresses, routes, peers and
 * random numbers are those of a local run.
 */
#include <string.h>
#include <sys/utsname.h>

#include "live/checks/probes.h"
#include "live/control/exec_server.h"
#include "live/distributed/mirror.h"
#include "live/distributed/node_files.h"
#include "live/distributed/remote_shaper.h"
#include "live/distributed/rows.h"
#include "live/distributed/taps.h"
#include "live/faults/orders.h"
#include "live/features/features.h"
#include "live/phases/emulation.h"
#include "live/roles/start.h"
#include "live/shaper/tunnel/tunnels.h"
#include "util/priority.h"
#include "util/user_namespace.h"

/* The intervals of reports. The states of programs must be fresh, because selectors depend on them. */
#define GOSSIP_INTERVAL	 (50 * GN_MSEC)
#define PROGRAM_INTERVAL (10 * GN_MSEC)
#define URGENT_INTERVAL	 (2 * GN_MSEC)

#define STATUS_INTERVAL (50 * GN_MSEC)
#define TRANSIT_MARGIN	(5 * GN_MSEC)

struct agent {
	struct emulation *e; /* NULL before and after the phases */
	pid_t pid;
	struct gn_tunnels *tunnels;
	struct gn_reporter *reporter;
	struct gn_exec_server *exec;
	struct gn_status shown;
	gn_time shown_at;
	struct gn_dispatcher *coordinator;
	struct gn_timer reporting;
	struct gn_descriptor commands, exec_ready;
	struct gn_row_sender rows;
	struct gn_tap_server taps;
	struct gn_check_request check;
	bool has_check;		    /* @check has not been answered yet */
	bool has_reported;	    /* the coordinator knows of an error */
	uint32_t reached, released; /* numbers of barriers */
	bool is_stopping;	    /* @stop has arrived */
	struct gn_stop_message stop;
	int failed; /* an error in a callback of the event loop */
	struct gn_err why;
};

static void abort_run(struct emulation *e)
{
	if (!e->interrupted)
		e->interrupted = gn_now();
}

/* ---- messages ---- */

static int on_stop(struct agent *a, const struct gn_channel_message *m)
{
	const int r = gn_message_copy(m, &a->stop, sizeof(a->stop));

	a->is_stopping = true;
	a->e->runs_until = 0;
	if (a->stop.is_aborted)
		abort_run(a->e);
	return r;
}

static int on_exec_message(void *context, uint32_t from, const struct gn_channel_message *m,
			   struct gn_err *err GN_UNUSED)
{
	const struct agent *a = context;

	if (a->exec && gn_exec_server_message(a->exec, m))
		gn_dispatcher_watch(a->coordinator, from);
	return 0;
}

static int on_message(void *context, uint32_t from, const struct gn_channel_message *m, struct gn_err *err)
{
	struct agent *a = context;
	struct gn_network_change change;

	switch (m->type) {
	case GN_MESSAGE_BARRIER:
		a->released++;
		return 0;
	case GN_MESSAGE_START: /* the orders that follow need the fault injector */
		gn_dispatcher_hold(a->coordinator, from, true);
		return gn_message_copy(m, &a->e->start, sizeof(a->e->start));
	case GN_MESSAGE_STOP:
		return on_stop(a, m);
	case GN_MESSAGE_TAP:
		return gn_tap_server_request(&a->taps, m, err);
	case GN_MESSAGE_CHECK:
		a->has_check =
			!gn_message_copy(m, &a->check, sizeof(a->check)) && a->check.n <= GN_CONCURRENT_PINGS;
		return a->has_check ? 0 : -EBADMSG;
	case GN_MESSAGE_NETWORK_CHANGE:
		if (gn_message_copy(m, &change, sizeof(change)) < 0)
			return -EBADMSG;
		if (a->e->net)
			gn_network_follow(a->e->net, &change);
		return 0;
	case GN_MESSAGE_LINK_COUNTERS:
		return a->e->net ? gn_remote_shaper_answer(gn_network_shaper(a->e->net), a->coordinator, err)
				 : -EBADMSG;
	default:
		return on_exec_message(a, from, m, err);
	}
}

/* Send the first error to the coordinator, which then aborts the run. @r is the result of a step. */
static void report(struct agent *a, int r, const struct gn_err *why)
{
	if (r >= 0 || a->has_reported)
		return;
	a->has_reported = true;
	gn_dispatcher_send_text(a->coordinator, 0, GN_MESSAGE_FAILURE, 0, why->text);
	if (a->e)
		abort_run(a->e);
}

/* ---- reporting, which continues during every wait ---- */

static void forward_commands(struct agent *a)
{
	if (!a->failed && a->e->runners)
		a->failed = gn_command_runners_forward(a->e->runners, &a->why);
	if (a->failed)
		gn_descriptor_watch(&a->e->loop, &a->commands, 0);
}

static void on_commands(struct gn_descriptor *d)
{
	forward_commands(d->context);
}

static void on_reporting(struct gn_timer *timer)
{
	struct agent *a = timer->context;
	struct emulation *e = a->e;
	const bool is_urgent = a->reporter && gn_reporter_poll(a->reporter);

	forward_commands(a);
	if (!a->failed)
		a->failed = gn_tap_server_poll(&a->taps, &a->why);
	if (e->store)
		gn_store_commit(e->store, NULL);
	if (gn_dispatcher_check(a->coordinator, NULL) < 0)
		abort_run(e);
	gn_timer_set(&e->loop, timer,
		     gn_now() + (is_urgent		 ? URGENT_INTERVAL
				 : gn_has_programs(e->t) ? PROGRAM_INTERVAL
							 : GOSSIP_INTERVAL));
}

/* Return an error if the agent cannot continue although the coordinator has not told it to abort. */
static int check(struct agent *a, struct gn_err *err)
{
	const int r = gn_dispatcher_check(a->coordinator, err);

	if (r < 0 || a->failed)
		return r < 0 ? r : gn_fail(err, a->failed, "%s", a->why.text);
	if ((a->e->interrupted && !a->stop.is_aborted) || (a->e->asked_to_end && !a->is_stopping))
		return gn_fail(err, -EINTR, "its agent was terminated by a signal");
	return 0;
}

/* ---- barriers ---- */

static void reach_barrier(struct agent *a)
{
	a->reached++;
	gn_dispatcher_send(a->coordinator, 0, GN_MESSAGE_BARRIER, NULL, 0);
}

static int wait_in_setup(void *context, struct gn_err *err)
{
	struct agent *a = context;
	const int r = gn_tap_server_poll(&a->taps, err); /* a tap opens before any machine sends */

	if (r < 0)
		return r;
	reach_barrier(a);
	while (a->released < a->reached && !a->e->interrupted)
		gn_keep_waiting(&a->e->cancel);
	return gn_emulation_check_startup(a->e, err);
}

static void answer_check(struct agent *a)
{
	const struct emulation *e = a->e;
	const struct gn_checks_options o = { e->t, e->net, e->o->dir, &e->cancel, a->coordinator, NULL };
	struct gn_check_request request = a->check;
	struct gn_err why;

	a->has_check = false;
	const int r = gn_check_request_answer(&o, &request, &why);

	report(a, r == -EINTR ? 0 : r, &why);
}

/* The coordinator limits this wait, also after an interrupt. */
static void wait_at_end(struct agent *a)
{
	struct gn_err why;

	gn_reporter_flush(a->reporter);
	gn_store_commit(a->e->store, NULL);
	reach_barrier(a);
	while (a->released < a->reached && gn_dispatcher_is_open(a->coordinator, 0)) {
		gn_keep_waiting(&a->e->cancel);
		if (a->has_check)
			answer_check(a);
		report(a, check(a, &why), &why);
	}
	if (a->e->interrupted) /* the wait is not part of the next grace period */
		a->e->interrupted = gn_now();
}

/* ---- setup ---- */

static int measure_paths(struct agent *a, struct gn_err *err)
{
	struct gn_tunnels *tunnels = a->tunnels;
	struct gn_pack p;
	int r = wait_in_setup(a, err);

	if (r == 0)
		r = gn_tunnels_measure(tunnels, &a->e->cancel, err);
	if (r < 0)
		return r;
	gn_pack_init(&p);
	for (uint32_t i = 0; i < tunnels->n_machines; i++)
		gn_pack_bytes(&p, &tunnels->peers[i].path, sizeof(tunnels->peers[i].path));
	gn_dispatcher_send_pack(a->coordinator, 0, GN_MESSAGE_TUNNELS, &p);
	return wait_in_setup(a, err);
}

static int await_start(struct agent *a, struct gn_err *err)
{
	struct emulation *e = a->e;
	struct utsname system;
	int r = 0;

	gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH);
	struct gn_ready_message ready = { .lead = gn_emulation_wake_nodes(e) };

	uname(&system);
	snprintf(ready.kernel, sizeof(ready.kernel), "%s", system.release);
	gn_reporter_flush(a->reporter);
	gn_dispatcher_send(a->coordinator, 0, GN_MESSAGE_READY, &ready, sizeof(ready));
	while (r == 0 && !e->start) {
		gn_keep_waiting(&e->cancel);
		r = e->start ? 0 : gn_emulation_poll_starting(e, err);
	}
	return r;
}

static int begin(struct agent *a, struct gn_err *err)
{
	struct emulation *e = a->e;

	e->store = gn_store_create_forwarding(&a->rows.sink);
	int r = await_start(a, err);

	if (r == 0)
		r = gn_emulation_begin_faults(e, NULL, a->reporter, err);
	gn_dispatcher_hold(a->coordinator, 0, false);
	if (r < 0)
		return r;
	gn_reporter_begin(a->reporter);
	a->commands = (struct gn_descriptor){ .fd = gn_command_runners_fd(e->runners),
					      .on_ready = on_commands,
					      .context = a };
	if (e->t->n_commands)
		gn_descriptor_watch(&e->loop, &a->commands, EPOLLIN); /* on failure, the timer polls it */
	gn_emulation_release_nodes(e);
	return 0;
}

static void send_change(void *coordinator, const struct gn_network_change *n)
{
	gn_dispatcher_send(coordinator, 0, GN_MESSAGE_NETWORK_CHANGE, n, sizeof(*n));
}

static int build_network(struct emulation *e, struct gn_err *err)
{
	struct agent *a = e->o->context;

	a->reporter = gn_reporter_new(&e->nodes, e->o->dir, a->coordinator);
	int r = gn_network_build(e->t,
				 &(struct gn_build_options){ .given = e->given_namespaces,
							     .tunnels = a->tunnels,
							     .barrier = { wait_in_setup, a },
							     .progress = gn_emulation_on_building,
							     .context = e,
							     .shaper = GN_SHAPER_USER },
				 &e->net, err);

	if (r < 0)
		return r;
	gn_network_on_change(e->net, send_change, a->coordinator);
	r = wait_in_setup(a, err);
	if (r == 0)
		r = gn_emulation_on_links(e, err);
	return r < 0 || !e->t->ethernet ? r : wait_in_setup(a, err);
}

/* The programs may be waiting for those of other machines, so the coordinator keeps the deadline. */
static gn_time ready_deadline(const struct emulation *e GN_UNUSED, gn_time began GN_UNUSED)
{
	return GN_NEVER;
}

/* ---- gossipnet exec ---- */

static void on_exec_ready(struct gn_descriptor *d)
{
	const struct agent *a = d->context;

	gn_exec_server_handle(a->exec);
	gn_dispatcher_watch(a->coordinator, 0);
}

static int serve_exec(struct agent *a, struct gn_err *err)
{
	const int r = gn_emulation_exec_server(a->e, gn_dispatcher_channel(a->coordinator, 0),
					       a->tunnels->clock, &a->exec, err);

	if (r < 0)
		return r;
	a->exec_ready = (struct gn_descriptor){ .fd = gn_exec_server_fd(a->exec),
						.on_ready = on_exec_ready,
						.context = a };
	return gn_emulation_watch(a->e, &a->exec_ready, err);
}

static void stop_serving(struct emulation *e)
{
	struct agent *a = e->o->context;

	gn_reporter_free(a->reporter);
	gn_dispatcher_on(a->coordinator, GN_MESSAGE_OTHER, NULL, NULL);
	gn_descriptor_watch(&e->loop, &a->exec_ready, 0);
	gn_exec_server_free(a->exec);
	gn_dispatcher_watch(a->coordinator, 0);
}

/* ---- the run ---- */

static int tick(void *context, struct gn_err *err)
{
	struct agent *a = context;
	int r = check(a, err);

	if (r == 0)
		r = gn_emulation_poll_machine(a->e, err);
	return r < 0 ? r : a->is_stopping;
}

/* Every machine reads what it has sent before any reads what it has received, so that a frame of a daemon
 * that is still on its way does not count as lost. */
static int send_tunnel_counters(struct agent *a, struct gn_err *err)
{
	const struct gn_tunnels *tunnels = a->tunnels;
	const uint32_t n = tunnels->n_machines;
	GN_CLEANUP(gn_free_p) struct gn_tunnel_counters *first = gn_alloc(2 * (size_t)n, sizeof(*first));
	int r = gn_network_tunnel_counters(a->e->net, first, err);
	gn_dur transit = 0;

	wait_at_end(a);
	for (uint32_t i = 0; i < n; i++)
		transit = tunnels->peers[i].path.transit == GN_NEVER
				  ? transit
				  : GN_MAX(transit, tunnels->peers[i].path.transit);
	for (const gn_time until = gn_now() + transit + TRANSIT_MARGIN; gn_now() < until;)
		gn_event_loop_run_once(&a->e->loop, until);
	if (r == 0)
		r = gn_network_tunnel_counters(a->e->net, first + n, err);
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < n; i++)
		first[n + i].sent = first[i].sent;
	gn_dispatcher_send(a->coordinator, 0, GN_MESSAGE_TUNNEL_COUNTERS, first + n, n * sizeof(*first));
	return 0;
}

static void send_summary(const struct agent *a, uint32_t frozen_node)
{
	const struct emulation *e = a->e;
	const struct gn_summary_message summary = { e->outcome.failure, frozen_node, e->settled,
						    e->outcome.reason };
	struct gn_pack p;

	gn_reporter_flush_counters(a->reporter);
	gn_store_commit(e->store, NULL);
	gn_pack_init(&p);
	gn_pack_bytes(&p, &summary, sizeof(summary));
	gn_measures_pack(&e->measures, &p);
	gn_dispatcher_send_pack(a->coordinator, 0, GN_MESSAGE_MEASURES, &p);
}

static void end(struct agent *a)
{
	struct emulation *e = a->e;
	struct gn_err why;

	e->ended = GN_MAX(GN_MIN(a->is_stopping ? a->stop.ended : GN_NEVER, gn_now()), e->start);
	gn_emulation_show(e, "stopping", 0, 0);
	gn_emulation_stop_sending(e, 0);
	wait_at_end(a);
	gn_emulation_await_silence(e, a->stop.longest_link + GN_SILENCE_MARGIN);
	wait_at_end(a); /* meanwhile, the coordinator inspects the network and ends the commands */
	const uint32_t frozen_node = gn_emulation_stop_nodes(e);

	report(a, send_tunnel_counters(a, &why), &why);
	report(a, GN_FEATURES_TRY(e->o->features, write, &why), &why);
	send_summary(a, frozen_node);
}

static int run(struct emulation *e, struct gn_err *err)
{
	struct agent *a = e->o->context;

	a->e = e;
	a->taps = (struct gn_tap_server){ .t = e->t, .net = &e->net, .coordinator = a->coordinator };
	gn_row_sender_init(&a->rows, a->coordinator);
	gn_dispatcher_on(a->coordinator, GN_MESSAGE_OTHER, on_message, a);
	a->reporting = (struct gn_timer){ .on_expire = on_reporting, .context = a };
	gn_timer_set(&e->loop, &a->reporting, 0);
	int r = serve_exec(a, err);

	if (r == 0)
		r = measure_paths(a, err);
	if (r == 0)
		r = gn_emulation_set_up(e, err);
	if (r == 0)
		r = begin(a, err);
	if (r == 0) {
		r = gn_emulation_loop(e, tick, a, err);
		report(a, r, err);
		end(a);
	} else if (!a->is_stopping) {
		check(a, err); /* it knows the cause of an interrupt */
		report(a, r, err);
	}
	gn_timer_set(&e->loop, &a->reporting, GN_NEVER);
	gn_descriptor_watch(&e->loop, &a->commands, 0);
	gn_tap_server_done(&a->taps);
	gn_store_close(gn_steal_ptr(&e->store), NULL);
	gn_dispatcher_on(a->coordinator, GN_MESSAGE_OTHER, on_exec_message, a);
	a->e = NULL;
	return r;
}

/* ---- what the coordinator shows and records ---- */

/* A child process inherits this callback, but must not use the connection. */
static bool divert_log(void *context, enum gn_log_level level, const char *text)
{
	const struct agent *a = context;

	if (getpid() != a->pid)
		return false;
	gn_dispatcher_send_text(a->coordinator, 0, GN_MESSAGE_LOG, level, text);
	return true;
}

static void send_log(void *context, enum gn_log_level level, const char *text)
{
	divert_log(context, level, text);
}

static void show(struct emulation *e)
{
	struct agent *a = e->o->context;

	if (!strcmp(e->status.phase, a->shown.phase) &&
	    (e->status.done == a->shown.done || gn_now() < a->shown_at + STATUS_INTERVAL))
		return;
	a->shown = e->status;
	a->shown_at = gn_now();
	gn_dispatcher_send(a->coordinator, 0, GN_MESSAGE_STATUS, &a->shown, sizeof(a->shown));
}

static void report_progress(struct emulation *e)
{
	const struct agent *a = e->o->context;

	gn_reporter_flush(a->reporter);
}

static void lose_node(struct emulation *e, struct gn_death_message *death)
{
	report_progress(e);
	gn_dispatcher_send(e->o->dispatcher, 0, GN_MESSAGE_DEATH, death, sizeof(*death));
}

static void note_throttled(struct emulation *e, uint32_t runner)
{
	gn_dispatcher_send(e->o->dispatcher, 0, GN_MESSAGE_THROTTLED, &runner, sizeof(runner));
}

static const struct gn_role agent_role = {
	.run = run,
	.show = show,
	.log = send_log,
	.stop_serving = stop_serving,
	.begin_dependencies = gn_dependencies_obey,
	.distribute_faults = gn_order_runner_new,
	.build_network = build_network,
	.ready_deadline = ready_deadline,
	.report_progress = report_progress,
	.lose_node = lose_node,
	.note_throttled = note_throttled,
};

/* ---- the entry point ---- */

static int prepare(const struct gn_agent_options *o, struct gn_emulation_options *eo, struct gn_err *err)
{
	struct gn_feature_opening opening = { &eo->environment, .listening = GN_LISTEN_AS_PLANNED };
	int r = o->trust ? 0 : gn_live_check_trust(o->topology, err);

	if (r == 0)
		r = gn_live_prepare(o->topology, "host", "user", &eo->environment, err);
	if (r == 0)
		r = GN_FEATURES_TRY(eo->features, open, &opening, err);
	return r == 0 && eo->environment.is_rootless ? gn_user_namespace_enter_with(opening.ids, err) : r;
}

static bool has_output(void *dispatcher, uint32_t i)
{
	return gn_channel_queued(gn_dispatcher_channel(dispatcher, i));
}

int gn_live_run_as_agent(const struct gn_agent_options *o, struct gn_err *err)
{
	struct agent a = { .pid = getpid(), .coordinator = o->coordinator, .tunnels = o->tunnels };
	struct gn_emulation_options eo = { .role = &agent_role,
					   .context = &a,
					   .topology = o->topology,
					   .dir = o->dir,
					   .dispatcher = o->coordinator,
					   .features = gn_features_new(o->topology) };
	struct gn_outcome outcome = { .failed_node = GN_NONE };
	struct gn_err why;

	gn_log_divert(divert_log, &a);
	int r = prepare(o, &eo, err);

	if (r == 0)
		r = gn_emulate(&eo, &outcome, err);
	if (!a.is_stopping)
		report(&a, r, err);
	gn_features_free_p(&eo.features);
	if (gn_node_files_send_all(o->coordinator, o->dir, &why) < 0)
		send_log(&a, GN_LOG_WARNING, why.text);
	gn_log_divert(NULL, NULL);
	gn_dispatcher_send_text(o->coordinator, 0, GN_MESSAGE_DONE, outcome.failed_node, "");
	gn_dispatcher_wait(o->coordinator, has_output, o->coordinator, NULL);
	return r;
}
