/* SPDX-License-Identifier: MIT */
/* The phases of a distributed run in an agent. coordinator.c has the same phases and barriers. */
#include <stdio.h>
#include <sys/utsname.h>

#include "live/checks/remote.h"
#include "live/distributed/measures.h"
#include "live/distributed/messages.h"
#include "live/distributed/remote_shaper.h"
#include "live/distributed/rows.h"
#include "live/distributed/tap_server.h"
#include "live/emulation.h"
#include "live/shaper/tunnel/tunnels.h"
#include "util/priority.h"

/* The intervals of reports. The states of programs must be fresh, because selectors depend on them. */
#define GOSSIP_INTERVAL	 (50 * GN_MSEC)
#define PROGRAM_INTERVAL (10 * GN_MSEC)
#define URGENT_INTERVAL	 (2 * GN_MSEC)

#define TRANSIT_MARGIN (5 * GN_MSEC)

struct agent {
	struct emulation *e;
	struct gn_dispatcher *coordinator;
	struct gn_timer reporting;
	struct gn_descriptor commands;
	struct gn_row_sender rows;
	struct gn_tap_server taps;
	struct gn_check_request check;
	bool has_check;		    /* @check has not been answered yet */
	bool has_reported;	    /* the coordinator knows of an error */
	uint32_t reached, released; /* numbers of barriers */
	struct gn_stop_message stop;
	int failed; /* an error in a callback of the event loop */
	struct gn_err why;
};

static void abort_run(struct emulation *e)
{
	if (!e->interrupted)
		e->interrupted_at = gn_now();
	e->interrupted = true;
}

/* ---- messages ---- */

static int on_stop(struct agent *a, const struct gn_channel_message *m)
{
	const int r = gn_message_copy(m, &a->stop, sizeof(a->stop));

	a->stop.split[sizeof(a->stop.split) - 1] = '\0';
	a->e->is_stopping = true;
	if (a->stop.is_aborted)
		abort_run(a->e);
	return r;
}

static int on_message(void *context, uint32_t from, const struct gn_channel_message *m, struct gn_err *err)
{
	struct agent *a = context;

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
	default:
		return a->e->net ? gn_remote_shaper_answer(gn_network_shaper(a->e->net), a->coordinator, err)
				 : -EBADMSG;
	}
}

static void listen_to_coordinator(struct agent *a, gn_message_handler *handler)
{
	static const enum gn_message_type types[] = { GN_MESSAGE_BARRIER, GN_MESSAGE_START,
						      GN_MESSAGE_STOP,	  GN_MESSAGE_TAP,
						      GN_MESSAGE_CHECK,	  GN_MESSAGE_LINK_COUNTERS };

	for (size_t i = 0; i < GN_ARRAY_LEN(types); i++)
		gn_dispatcher_on(a->coordinator, types[i], handler, a);
}

/* Send the first error to the coordinator, which then aborts the run. @r is the result of a step. */
static void report(struct agent *a, int r, const struct gn_err *why)
{
	struct gn_pack p;

	if (r >= 0 || a->has_reported)
		return;
	a->has_reported = true;
	gn_pack_init(&p);
	gn_pack_u32(&p, 0);
	gn_pack_string(&p, why->text);
	gn_dispatcher_send_pack(a->coordinator, 0, GN_MESSAGE_FAILURE, &p);
	abort_run(a->e);
}

/* ---- reporting, which continues during every wait ---- */

static void forward_commands(struct agent *a)
{
	if (!a->failed && a->e->supervisors)
		a->failed = gn_supervisors_forward(a->e->supervisors, &a->why);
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
	const bool is_urgent = e->reporter && gn_reporter_poll(e->reporter);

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
	if ((a->e->interrupted && !a->stop.is_aborted) || (a->e->asked_to_end && !a->e->is_stopping))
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
	const int r = gn_tap_server_poll(&a->taps, err); /* a capture begins before any machine sends */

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
	const struct gn_checks_options o = { e->t, e->net, e->o->dir, &e->cancel, a->coordinator };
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

	gn_reporter_flush(a->e->reporter);
	gn_store_commit(a->e->store, NULL);
	reach_barrier(a);
	while (a->released < a->reached && gn_dispatcher_is_open(a->coordinator, 0)) {
		gn_keep_waiting(&a->e->cancel);
		if (a->has_check)
			answer_check(a);
		report(a, check(a, &why), &why);
	}
	a->e->interrupted_at = gn_now(); /* the wait is not part of the next grace period */
}

/* ---- setup ---- */

static int measure_paths(struct agent *a, struct gn_err *err)
{
	struct gn_tunnels *tunnels = a->e->o->tunnels;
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
	gn_reporter_flush(e->reporter);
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
	int r = gn_store_create_forwarding(&a->rows.sink, &e->store, err);

	if (r == 0)
		r = await_start(a, err);
	if (r == 0)
		r = gn_emulation_begin(e, err);
	gn_dispatcher_hold(a->coordinator, 0, false);
	if (r < 0)
		return r;
	gn_reporter_begin(e->reporter);
	a->commands = (struct gn_descriptor){ .fd = gn_supervisors_fd(e->supervisors),
					      .on_ready = on_commands,
					      .context = a };
	if (e->t->n_commands)
		gn_descriptor_watch(&e->loop, &a->commands, EPOLLIN); /* on failure, the timer polls it */
	gn_emulation_release_nodes(e);
	return 0;
}

/* ---- the run ---- */

static int tick(void *context, enum gn_ending *ending GN_UNUSED, struct gn_err *err)
{
	struct agent *a = context;
	int r = check(a, err);

	if (r == 0)
		r = gn_emulation_poll_machine(a->e, err);
	return r < 0 ? r : a->e->is_stopping;
}

/* Every machine reads what it has sent before any reads what it has received, so that a frame of a daemon
 * that is still on its way does not count as lost. */
static int send_tunnel_counters(struct agent *a, struct gn_err *err)
{
	const struct gn_tunnels *tunnels = a->e->o->tunnels;
	const uint32_t n = tunnels->n_machines;
	GN_CLEANUP(gn_free_p) struct gn_tunnel_counters *first = calloc(2 * (size_t)n, sizeof(*first));
	int r = first ? gn_network_tunnel_counters(a->e->net, first, err)
		      : gn_fail(err, -ENOMEM, "out of memory");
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
	const struct gn_summary_message summary = { e->failure, frozen_node, e->settled, e->failure_reason };
	struct gn_pack p;

	gn_reporter_flush_counters(e->reporter);
	gn_store_commit(e->store, NULL);
	gn_pack_init(&p);
	gn_pack_bytes(&p, &summary, sizeof(summary));
	gn_measures_pack(&e->measures, &p);
	gn_dispatcher_send_pack(a->coordinator, 0, GN_MESSAGE_MEASURES, &p);
}

static void end(struct agent *a)
{
	struct emulation *e = a->e;
	enum gn_ending ignored;
	struct gn_err why;

	gn_emulation_end_schedule(e, 0);
	if (e->is_stopping)
		e->ended = GN_MAX(GN_MIN(a->stop.ended, e->ended), e->start);
	report(a, gn_emulation_stop_sending(e, 0, *a->stop.split ? a->stop.split : NULL, &ignored, &why),
	       &why);
	wait_at_end(a);
	gn_emulation_await_silence(e, a->stop.longest_link);
	wait_at_end(a); /* meanwhile, the coordinator inspects the network and ends the commands */
	const uint32_t frozen_node = gn_emulation_stop_nodes(e);

	report(a, send_tunnel_counters(a, &why), &why);
	report(a, gn_usage_write(e->usage, e->store, &why), &why);
	if (gn_usage_failure(e->usage))
		e->o->on_warning(e->o->context, gn_usage_failure(e->usage));
	send_summary(a, frozen_node);
}

int gn_agent_run(struct emulation *e, struct gn_err *err)
{
	struct agent a = { .e = e, .coordinator = e->o->dispatcher };
	const struct gn_barrier barrier = { wait_in_setup, &a };
	enum gn_ending ignored;

	a.taps = (struct gn_tap_server){ .t = e->t, .net = &e->net, .coordinator = a.coordinator };
	gn_row_sender_init(&a.rows, a.coordinator);
	listen_to_coordinator(&a, on_message);
	a.reporting = (struct gn_timer){ .on_expire = on_reporting, .context = &a };
	gn_timer_set(&e->loop, &a.reporting, 0);
	int r = measure_paths(&a, err);

	if (r == 0)
		r = gn_emulation_set_up(e, &barrier, err);
	if (r == 0)
		r = begin(&a, err);
	if (r == 0) {
		r = gn_emulation_loop(e, tick, &a, &ignored, err);
		report(&a, r, err);
		end(&a);
	} else if (!e->is_stopping) {
		check(&a, err); /* it knows the cause of an interrupt */
		report(&a, r, err);
	}
	gn_timer_set(&e->loop, &a.reporting, GN_NEVER);
	gn_descriptor_watch(&e->loop, &a.commands, 0);
	gn_tap_server_done(&a.taps);
	gn_store_close(gn_steal_ptr(&e->store), NULL);
	listen_to_coordinator(&a, NULL);
	return r;
}
