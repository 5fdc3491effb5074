/* SPDX-License-Identifier: MIT */
/* The role of the coordinator of a distributed run, which has no nodes of its own: it keeps the agents in
 * step from the setup to the end, and merges their reports into one result. agent.c has the same phases and
 * barriers. */
#include <string.h>

#include "live/distributed/mirror.h"
#include "live/distributed/node_files.h"
#include "live/distributed/paths.h"
#include "live/distributed/remote_shaper.h"
#include "live/distributed/rows.h"
#include "live/faults/orders.h"
#include "live/roles/roles.h"
#include "util/log.h"
#include "util/priority.h"

#define START_MARGIN  (50 * GN_MSEC) /* for the start time and the first orders to reach the agents */
#define ABORT_TIMEOUT (4 * GN_SEC)   /* for the agents to deliver their last records */

struct agent {
	struct gn_status status;
	struct gn_ready_message ready;
	uint32_t barriers; /* how many the agent has reached */
	bool is_ready, has_measures;
};

struct coordinator {
	struct emulation *e;
	struct gn_dispatcher *agents;
	struct agent *of; /* by machine */
	uint32_t n;
	uint32_t barriers; /* how many have been released */
	gn_time abort_by;  /* 0 unless the agents were told to abort */
	struct gn_agent_clocks clocks;
	struct gn_mirror mirror;
	struct gn_row_receiver rows;
	struct gn_machine_paths paths;
	struct gn_arena texts;
	const char *warnings[16]; /* the first ones of the agents, which other agents are likely to repeat */
};

static const char *name_of(const struct coordinator *c, uint32_t machine)
{
	return c->e->t->placement->machines[machine].name;
}

/* ---- messages ---- */

static bool is_repeated(struct coordinator *c, const char *warning)
{
	size_t i = 0;

	for (; i < GN_ARRAY_LEN(c->warnings) && c->warnings[i]; i++)
		if (!strcmp(c->warnings[i], warning))
			return true;
	if (i < GN_ARRAY_LEN(c->warnings))
		c->warnings[i] = gn_arena_format(&c->texts, "%s", warning);
	return false;
}

static int on_text(struct coordinator *c, uint32_t from, const struct gn_channel_message *m,
		   struct gn_err *err)
{
	struct gn_run *run = c->e->o->context;
	struct gn_err text, line;
	uint32_t level;

	if (gn_message_text(m, &level, &text) < 0)
		return -EBADMSG;
	if (m->type == GN_MESSAGE_FAILURE)
		return gn_fail(err, -EIO, "%s", text.text);
	gn_fail(&line, 0, "machine %s: %s", name_of(c, from), text.text);
	if (level == GN_LOG_ERROR || (level == GN_LOG_WARNING && !is_repeated(c, text.text)))
		gn_run_log(run, level, line.text);
	else
		gn_log(GN_LOG_DEBUG, "%s", line.text);
	return 0;
}

static int on_death(struct coordinator *c, uint32_t from, const struct gn_channel_message *m)
{
	struct emulation *e = c->e;
	struct gn_death_message d;

	if (gn_message_copy(m, &d, sizeof(d)) || !e->start || d.node >= e->t->n_nodes ||
	    (d.member != GN_NONE && d.member >= e->t->gossip.n_members))
		return -EBADMSG;
	d.t = gn_agent_clocks_convert(&c->clocks, from, d.t);
	d.why.text[sizeof(d.why.text) - 1] = '\0';
	gn_emulation_lose_node(e, &d);
	gn_collector_forget(&e->collector, (int64_t)(d.t - e->start));
	return 0;
}

static int on_throttled(struct coordinator *c, const struct gn_channel_message *m)
{
	uint32_t runner;

	if (gn_message_copy(m, &runner, sizeof(runner)) || !c->e->start ||
	    runner >= c->e->t->gossip.n_runners)
		return -EBADMSG;
	gn_collector_throttled(&c->e->collector, runner);
	return 0;
}

static int on_measures(struct coordinator *c, uint32_t from, const struct gn_channel_message *m)
{
	struct emulation *e = c->e;
	struct gn_unpack u = gn_message_payload(m);
	struct gn_summary_message s;

	gn_unpack_bytes(&u, &s, sizeof(s));
	if (u.bad || s.failure >= GN_FAILURES || (s.frozen_node != GN_NONE && s.frozen_node >= e->t->n_nodes))
		return -EBADMSG;
	s.reason.text[sizeof(s.reason.text) - 1] = '\0';
	gn_emulation_record_failure(e, s.failure, s.reason.text);
	if (s.frozen_node != GN_NONE)
		gn_emulation_count_lost(e, s.frozen_node);
	e->settled &= s.settled;
	c->of[from].has_measures = true;
	return gn_measures_merge(&e->measures, &u, e->t, from, &c->texts, e->store);
}

static int on_done(struct coordinator *c, uint32_t from, const struct gn_channel_message *m,
		   struct gn_err *err)
{
	struct gn_unpack u = gn_message_payload(m);
	const uint32_t failed_node = gn_unpack_u32(&u);

	if (failed_node < c->e->t->n_nodes)
		c->e->outcome.failed_node = failed_node;
	gn_dispatcher_finish(c->agents, from);
	return c->of[from].has_measures || c->abort_by ? 0 : gn_fail(err, -EIO, "its agent ended early");
}

static int on_processes(struct coordinator *c, uint32_t from, const struct gn_channel_message *m)
{
	const int r = gn_mirror_processes(&c->mirror, from, m);

	gn_dependencies_update(c->e->dependencies);
	return r;
}

static int on_message(void *context, uint32_t from, const struct gn_channel_message *m, struct gn_err *err)
{
	struct coordinator *c = context;
	struct agent *a = &c->of[from];

	switch (m->type) {
	case GN_MESSAGE_STATUS:
		return gn_message_copy(m, &a->status, sizeof(a->status));
	case GN_MESSAGE_BARRIER:
		a->barriers++;
		return 0;
	case GN_MESSAGE_READY:
		a->is_ready = true;
		return gn_message_copy(m, &a->ready, sizeof(a->ready));
	case GN_MESSAGE_TUNNELS:
		return gn_machine_paths_set_measured(&c->paths, from, m);
	case GN_MESSAGE_TUNNEL_COUNTERS:
		return gn_machine_paths_set_counters(&c->paths, from, m);
	case GN_MESSAGE_PROCESSES:
		return on_processes(c, from, m);
	case GN_MESSAGE_RECORDS:
		return gn_mirror_records(&c->mirror, from, m);
	case GN_MESSAGE_ROWS:
		return gn_rows_receive(&c->rows, &c->clocks, from, m, c->e->store);
	case GN_MESSAGE_NODE_FILE:
		return gn_node_files_receive(c->e->o->dir, m, err);
	case GN_MESSAGE_DEATH:
		return on_death(c, from, m);
	case GN_MESSAGE_THROTTLED:
		return on_throttled(c, m);
	case GN_MESSAGE_MEASURES:
		return on_measures(c, from, m);
	case GN_MESSAGE_DONE:
		return on_done(c, from, m, err);
	case GN_MESSAGE_NETWORK_CHANGE:
		for (uint32_t to = 0; to < c->n; to++)
			if (to != from)
				gn_dispatcher_send(c->agents, to, m->type, m->data, m->len);
		return 0;
	case GN_MESSAGE_LOG:
	case GN_MESSAGE_FAILURE:
		return on_text(c, from, m, err);
	default:
		return 0;
	}
}

/* ---- keeping in step ---- */

/* Return whether every agent that is still connected has reached the next barrier. */
static bool have_all_arrived(const struct coordinator *c)
{
	for (uint32_t i = 0; i < c->n; i++)
		if (gn_dispatcher_is_open(c->agents, i) && c->of[i].barriers <= c->barriers)
			return false;
	return true;
}

static bool have_all_ended(const struct coordinator *c)
{
	for (uint32_t i = 0; i < c->n; i++)
		if (gn_dispatcher_is_open(c->agents, i))
			return false;
	return true;
}

static void release(struct coordinator *c)
{
	c->barriers++;
	gn_dispatcher_send(c->agents, GN_DISPATCH_ALL, GN_MESSAGE_BARRIER, NULL, 0);
}

static void send_stop(struct coordinator *c, bool is_aborted)
{
	const struct emulation *e = c->e;
	struct gn_stop_message stop = { .is_aborted = is_aborted,
					.longest_link = e->faults ? gn_emulation_longest_link(e) : 0 };

	for (uint32_t i = 0; i < c->n; i++) {
		const struct gn_clock_estimate clock = gn_dispatcher_clock(c->agents, i);

		stop.ended = gn_clock_to_agent(&clock, e->ended);
		gn_dispatcher_send(c->agents, i, GN_MESSAGE_STOP, &stop, sizeof(stop));
	}
	if (is_aborted)
		c->abort_by = gn_now() + ABORT_TIMEOUT;
}

static void give_up(struct coordinator *c)
{
	struct gn_err warning;

	for (uint32_t i = 0; i < c->n; i++) {
		if (!gn_dispatcher_is_open(c->agents, i))
			continue;
		gn_dispatcher_finish(c->agents, i);
		gn_fail(&warning, 0, "machine %s did not deliver its last records and files in time",
			name_of(c, i));
		gn_emulation_warn(c->e, warning.text);
	}
}

/* Check the agents. @r is the result so far, which takes precedence. */
static int check(struct coordinator *c, int r, struct gn_err *err)
{
	struct gn_err why;
	const int checked = gn_dispatcher_check(c->agents, &why);

	if (checked == -ENOTCONN)
		gn_emulation_record_failure(c->e, GN_FAILURE_MACHINE, why.text);
	return r < 0 || !checked ? r : gn_fail(err, checked, "%s", why.text);
}

/* Collect the agents' records until @is_reached. After an error or an interrupt, the agents must abort, and
 * those that take too long are given up. @r is the result so far. */
static int await(struct coordinator *c, bool (*is_reached)(const struct coordinator *c), int r,
		 struct gn_err *err)
{
	struct emulation *e = c->e;

	while (r = check(c, r, err), !is_reached(c)) {
		if ((r < 0 || e->interrupted) && !c->abort_by)
			send_stop(c, true);
		if (c->abort_by && gn_now() > c->abort_by)
			give_up(c);
		gn_keep_waiting(&e->cancel);
		if (r < 0 || !e->start)
			continue;
		gn_agent_clocks_poll(&c->clocks, false, e->store);
		gn_collector_drain(&e->collector, gn_now() + GN_MSEC);
	}
	return r;
}

/* ---- setup ---- */

/* Show the earliest phase of any agent. Return: whether all agents are starting their programs. */
static bool show_setup(struct coordinator *c)
{
	uint32_t wired = c->e->t->n_nodes, ready = 0;
	bool are_starting = true;

	for (const struct agent *a = c->of; a < c->of + c->n; a++) {
		const bool is_starting = !strncmp(a->status.phase, "starting", sizeof(a->status.phase));

		are_starting &= is_starting;
		wired = is_starting ? wired : GN_MIN(wired, a->status.done);
		ready += a->status.done;
	}
	if (are_starting)
		gn_emulation_show(c->e, "starting", ready, c->e->nodes.total);
	else
		gn_emulation_show(c->e, "wiring", wired, c->e->t->n_nodes);
	return are_starting;
}

/* Release the barriers of the setup, and judge the paths at the first one after they were measured. */
static int poll_setup(struct coordinator *c, struct gn_err *err)
{
	struct emulation *e = c->e;
	int r = check(c, gn_emulation_check_startup(e, err), err);

	if (r == 0 && have_all_arrived(c) && c->barriers == 1)
		r = gn_machine_paths_check(&c->paths, gn_emulation_warn, e, err);
	if (r == 0 && have_all_arrived(c))
		release(c);
	gn_agent_clocks_poll(&c->clocks, false, NULL);
	return r;
}

static int await_ready(struct coordinator *c, struct gn_err *err)
{
	struct emulation *e = c->e;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < c->n;) {
		if (c->of[i].is_ready) {
			i++;
			continue;
		}
		gn_keep_waiting(&e->cancel);
		r = poll_setup(c, err);
		if (show_setup(c) && !e->wired)
			e->wired = gn_now();
		if (r == 0 && e->wired &&
		    gn_now() > gn_emulation_ready_deadline(e, e->wired + GN_START_ALL_TIMEOUT))
			r = gn_fail(err, -ETIMEDOUT, "machine %s: only %u of %u nodes became ready in time",
				    name_of(c, i), c->of[i].status.done, c->of[i].status.total);
	}
	e->ready = gn_now();
	if (r == 0)
		gn_dependencies_begin(e->dependencies);
	return r;
}

static void write_machines(const struct coordinator *c)
{
	for (uint32_t i = 0; i < c->n; i++) {
		const struct gn_placed_machine *m = &c->e->t->placement->machines[i];
		char *kernel = c->of[i].ready.kernel;

		kernel[sizeof(c->of[i].ready.kernel) - 1] = '\0';
		gn_store_row(c->e->store, GN_TABLE_MACHINE,
			     GN_ROW(gn_id(i), gn_text(m->name), gn_integer(m->cores),
				    gn_integer((int64_t)m->memory), gn_text(kernel)));
	}
	gn_machine_paths_write(&c->paths, c->e->store);
}

static int set_up(struct coordinator *c, struct gn_err *err)
{
	struct emulation *e = c->e;
	int r = gn_emulation_init_nodes(e, err);

	gn_machine_paths_init(&c->paths, e->t);
	if (r == 0)
		e->net = gn_network_of_coordinator(e->t, gn_remote_shaper_new(e->t, c->agents));
	if (r == 0)
		r = gn_command_runners_new(e->t, e->net, e->o->dir, NULL, &e->cancel, &e->runners, err);
	if (r == 0)
		r = gn_command_runners_use_agents(e->runners, c->agents, err);
	if (r == 0)
		r = GN_FEATURES_TRY(e->o->features, on_links, err);
	if (r == 0) {
		e->o->role->serve_network(e);
		r = await_ready(c, err);
	}
	if (r == 0)
		r = gn_emulation_open_result(e, err);
	if (r < 0)
		return r;
	gn_run_database(e->o->context);
	write_machines(c);
	return 0;
}

/* ---- the run ---- */

static int begin(struct coordinator *c, struct gn_err *err)
{
	struct emulation *e = c->e;
	gn_dur lead = 0;

	gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH);
	for (uint32_t i = 0; i < c->n; i++)
		lead = GN_MAX(lead, c->of[i].ready.lead + 2 * gn_dispatcher_clock(c->agents, i).error);
	e->start = gn_now() + lead + START_MARGIN;
	gn_agent_clocks_begin(&c->clocks, e->start);
	for (uint32_t i = 0; i < c->n; i++)
		gn_dispatcher_send(c->agents, i, GN_MESSAGE_START, &c->clocks.of[i].start, sizeof(gn_time));
	gn_nodes_go(&e->nodes, e->start);
	GN_FEATURES_DO(e->o->features, set_start);
	gn_measures_init(&e->measures, e->t->gossip.period);
	gn_agent_clocks_poll(&c->clocks, true, e->store);
	return gn_emulation_begin(e, err);
}

static int tick(void *context, struct gn_err *err)
{
	struct coordinator *c = context;
	int r = check(c, 0, err);

	if (r == 0)
		gn_agent_clocks_poll(&c->clocks, false, c->e->store);
	return r < 0 ? r : gn_emulation_collect(c->e, err);
}

/* Add the measures that only the coordinator knows. The nodes of a machine without measures count as lost. */
static void measure(struct coordinator *c)
{
	struct emulation *e = c->e;

	gn_machine_paths_write(&c->paths, e->store);
	gn_machine_paths_measure(&c->paths, &e->measures);
	for (uint32_t i = 0; i < c->n; i++) {
		const gn_dur error = c->clocks.of[i].error;

		gn_measure_keep_worst(&e->measures.of[GN_MEASURE_CLOCK_ERROR], (double)error, 0,
				      gn_arena_format(&c->texts, "machine %s", name_of(c, i)));
		gn_store_row(e->store, GN_TABLE_MACHINE_STAT,
			     GN_ROW(gn_id(i), gn_text(gn_measure_name(GN_MEASURE_CLOCK_ERROR)),
				    gn_real((double)error)));
	}
	for (uint32_t node = 0; node < e->t->n_nodes; node++) {
		if (!e->nodes.processes[node].type || c->of[e->t->placement->machine_of[node]].has_measures)
			continue;
		gn_emulation_count_lost(e, node);
		e->settled = false;
		if (e->outcome.failure) /* the machine was lost after another failure, which remains the
					   reason */
			e->outcome.failure = GN_FAILURE_MACHINE;
	}
}

static int end(struct coordinator *c, int r, struct gn_err *err)
{
	struct emulation *e = c->e;

	if (r == 0)
		r = gn_live_faults_settle(e->faults, err);
	gn_emulation_end_schedule(e, r);
	gn_nodes_stop_sending(&e->nodes);
	send_stop(c, r < 0 || e->interrupted);
	r = await(c, have_all_arrived, r, err); /* the nodes have stopped sending */
	release(c);
	r = await(c, have_all_arrived, r, err); /* the links are empty */
	e->settled = !c->abort_by;
	r = gn_emulation_inspect(e, r, err);
	if (r == 0)
		gn_agent_clocks_poll(&c->clocks, true, e->store);
	release(c);
	r = await(c, have_all_arrived, r, err); /* the nodes have exited */
	release(c);
	r = await(c, have_all_ended, r, err);
	if (e->interrupted && r == 0)
		e->outcome.ending = GN_ENDED_INTERRUPT;
	if (r < 0)
		e->outcome.ending = GN_ENDED_FAILURE;
	measure(c);
	return r;
}

static int run(struct emulation *e, struct gn_err *err)
{
	struct coordinator c = { .e = e, .agents = e->o->dispatcher, .n = e->t->placement->n_machines };

	c.mirror = (struct gn_mirror){ &e->nodes, &e->collector, &c.clocks };
	c.of = gn_alloc(c.n, sizeof(*c.of));
	gn_agent_clocks_init(&c.clocks, c.agents);
	int r = gn_host_serve_control(e, err);

	gn_dispatcher_on(c.agents, GN_MESSAGE_OTHER, on_message, &c);
	if (r == 0)
		r = set_up(&c, err);
	if (r == 0)
		r = begin(&c, err);
	if (r == 0) {
		r = end(&c, gn_emulation_loop(e, tick, &c, err), err);
		r = gn_emulation_finish(e, r, err);
	} else if (e->net) { /* the output of the nodes may explain the failure */
		await(&c, have_all_ended, r, err);
	}
	gn_dispatcher_on(c.agents, GN_MESSAGE_OTHER, NULL, NULL);
	gn_machine_paths_done(&c.paths);
	gn_agent_clocks_done(&c.clocks);
	gn_arena_done(&c.texts);
	free(c.of);
	return r;
}

static void count(void *context, uint32_t first, struct gn_pack *p)
{
	const struct emulation *e = context;

	if (!first)
		gn_mirror_refresh_counters(e->o->dispatcher);
	gn_emulation_count(context, first, p);
}

static void serve_network(struct emulation *e)
{
	gn_host_serve_nodes(e, count);
}

const struct gn_role gn_coordinator_role = {
	.run = run,
	.show = gn_host_show,
	.defers_interrupt = gn_host_defers_interrupt,
	.log = gn_run_log,
	.serve_network = serve_network,
	.stop_serving = gn_host_stop_serving,
	.begin_dependencies = gn_dependencies_decide,
	.distribute_faults = gn_issuer_new,
	.serve_faults = gn_host_serve_faults,
	/* Rows are written while a message is being handled, so the wait must not handle others. */
	.wait_for_store = gn_emulation_wait_for_signal,
};
