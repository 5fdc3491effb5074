/* SPDX-License-Identifier: MIT */
/* An agent's side of orders.h: executes the orders on its own nodes and link ends, and reports. */
#include <string.h>

#include "live/distributed/mirror.h"
#include "live/faults/orders.h"
#include "live/faults/programs.h"

enum { RESULT_MAX = 2 * sizeof(struct gn_err) }; /* bytes of one result in a message */

struct received_order {
	struct queued q;
	gn_time due;
};

struct gn_order_runner {
	struct received_order *orders;
	size_t n, cap, next;
	gn_time start;			  /* of the run, on the coordinator's clock */
	char *text;			  /* of the next plan */
	struct gn_program_duties *duties; /* by node, as last reported; NULL until an order imposes one */
};

/* ---- reports ---- */

static void begin_report(struct gn_pack *p, enum gn_order_report what)
{
	gn_pack_init(p);
	gn_pack_u32(p, what);
}

static void send_report(const struct gn_live_faults *c, const struct gn_pack *p)
{
	gn_dispatcher_send_pack(c->o.dispatcher, 0, GN_MESSAGE_ORDER_DONE, p);
}

static void send_with_error(const struct gn_live_faults *c, struct gn_pack *p, int code,
			    const struct gn_err *why)
{
	gn_pack_u32(p, (uint32_t)-code);
	gn_pack_string(p, code ? why->text : "");
	send_report(c, p);
}

/* Convert @t, which is relative to the start on this machine's clock. */
static void pack_time(struct gn_pack *p, const struct gn_live_faults *c, int64_t t)
{
	const struct gn_clock_estimate clock = gn_dispatcher_clock(c->o.dispatcher, 0);

	gn_pack_u64(p, gn_clock_to_coordinator(&clock, c->o.start + (gn_dur)t) - c->runner->start);
}

/* Report the results that have a note; the others belong to other machines. */
static void report_results(const struct gn_live_faults *c, size_t number, const struct action_result *rows,
			   uint32_t n)
{
	struct gn_pack p;

	for (uint32_t i = 0; i < n; send_report(c, &p)) {
		begin_report(&p, GN_ORDER_RESULTS);
		gn_pack_u64(&p, number);
		for (; i < n && p.len + RESULT_MAX < GN_MESSAGE_MAX; i++) {
			if (!rows[i].note)
				continue;
			gn_pack_u32(&p, i);
			pack_time(&p, c, rows[i].t);
			gn_pack_u32(&p, rows[i].change);
			gn_pack_u32(&p, rows[i].replaces);
			gn_pack_string(&p, rows[i].note);
			gn_pack_string(&p, rows[i].outcome);
		}
	}
}

void gn_order_runner_report_restart(struct gn_live_faults *c, uint32_t node, gn_time at,
				    const struct action_result *row)
{
	const struct gn_shared *shared = &c->o.nodes->shared;
	const uint32_t member = gn_member_of(c->o.topology, node);
	const struct gn_record *run[2];
	size_t len[2];
	struct gn_pack p;

	if (member == GN_NONE)
		return;
	if (gn_ring_peek(gn_shared_slice(shared, member), shared->capacity, run, len))
		gn_reporter_flush(c->o.reporter);
	begin_report(&p, GN_ORDER_RESTARTS);
	gn_pack_u32(&p, node);
	gn_pack_u64(&p, at);
	gn_pack_u32(&p, row->replaces);
	pack_time(&p, c, row->t);
	send_report(c, &p);
}

static void report_duties(struct gn_live_faults *c)
{
	struct gn_program_duties *last = c->runner->duties;
	struct gn_pack p;

	for (uint32_t node = 0; last && node < c->o.topology->n_nodes; node++) {
		const struct gn_program_duties now = gn_faults_duties(c, node);

		if (!memcmp(&now, &last[node], sizeof(now)))
			continue;
		last[node] = now;
		begin_report(&p, GN_ORDER_DUTIES);
		gn_pack_u32(&p, node);
		gn_pack_bytes(&p, &now, sizeof(now));
		send_report(c, &p);
	}
}

/* ---- execution ---- */

/* Execute the part @i of @a, or only follow it if it is another machine's or an earlier part has @failed. */
static int run_part(struct gn_live_faults *c, const struct gn_action *a, uint32_t i, bool failed,
		    struct action_result *row, struct gn_err *err)
{
	const bool is_local = !targets_nodes(a) || gn_is_local(c->o.topology, a->targets[i]);
	const int r = is_local && !failed ? gn_faults_execute(c, a, i, row, err)
					  : gn_faults_follow_node(c, a, i, row, err);

	if (!is_local && !gn_switches_power(a)) {
		row->note = NULL;
	} else if (failed || r < 0) {
		row->note = "it failed";
		row->change = GN_NODE_UNCHANGED;
	}
	return r;
}

static int run_order(struct gn_live_faults *c, size_t number, struct gn_err *err)
{
	struct gn_order_runner *s = c->runner;
	struct gn_action a = *s->orders[number].q.action;
	GN_CLEANUP(gn_free_p) struct action_result *rows = gn_alloc(a.n_targets + 1u, sizeof(*rows));
	struct gn_err why;
	struct gn_pack p;
	int failure = 0;

	if ((a.wipes || a.expects_crash) && !s->duties)
		s->duties = gn_alloc(c->o.topology->n_nodes, sizeof(*s->duties));
	a.at = s->orders[number].q.at;
	for (uint32_t i = 0; i < rows_of(&a); i++) {
		const int r = run_part(c, &a, i, failure, &rows[i], failure ? NULL : &why);

		failure = failure ? failure : r;
	}
	if (!gn_order_involves(c->o.topology, &a, c->o.topology->placement->here))
		return failure ? gn_fail(err, failure, "%s", why.text) : 0;
	/* Otherwise, the run could end because an event seems lost that a stopped node has just published. */
	if (c->o.topology->until_informed && targets_nodes(&a))
		gn_reporter_flush(c->o.reporter);
	report_results(c, number, rows, rows_of(&a));
	if (failure) {
		begin_report(&p, GN_ORDER_FAILED);
		gn_pack_u64(&p, number);
		send_with_error(c, &p, failure, &why);
	}
	return 1;
}

/* The time is converted as late as possible, because the estimate of the clocks improves. */
gn_time gn_order_runner_next(const struct gn_live_faults *c)
{
	const struct gn_order_runner *s = c->runner;

	if (s->next == s->n)
		return GN_NEVER;
	const struct gn_clock_estimate clock = gn_dispatcher_clock(c->o.dispatcher, 0);

	return gn_clock_to_agent(&clock, s->start + s->orders[s->next].due);
}

/* The state of the processes is sent once for all orders that are due, so that it delays none of them. */
int gn_order_runner_due(struct gn_live_faults *c, struct gn_err *err)
{
	bool took_part = false;
	struct gn_pack p;

	while (gn_order_runner_next(c) <= gn_now()) {
		const int r = run_order(c, c->runner->next++, err);

		if (r < 0)
			return r;
		took_part |= r > 0;
	}
	while (c->next < c->n && (int64_t)c->queue[c->next].at < elapsed(c)) /* announced actions */
		c->next++;
	report_duties(c);
	if (!took_part)
		return 0;
	gn_reporter_flush(c->o.reporter);
	begin_report(&p, GN_ORDER_FINISHED);
	gn_pack_u64(&p, c->runner->next);
	send_report(c, &p);
	return 0;
}

/* ---- messages from the coordinator ---- */

static bool unpack_action(const struct gn_live_faults *c, struct gn_unpack *u, struct queued *ret)
{
	const uint32_t plan = gn_unpack_u32(u), i = gn_unpack_u32(u);
	const gn_time at = gn_unpack_u64(u);

	if (u->bad || plan > c->n_manual || i >= gn_faults_plan(c, plan).n)
		return false;
	*ret = (struct queued){ .action = &gn_faults_plan(c, plan).actions[i], .at = at, .plan = plan };
	return true;
}

static int on_order(void *context, uint32_t from GN_UNUSED, const struct gn_channel_message *m,
		    struct gn_err *err GN_UNUSED)
{
	struct gn_live_faults *c = context;
	struct gn_order_runner *s = c->runner;
	struct gn_unpack u = gn_message_payload(m);
	struct queued q;

	if (!unpack_action(c, &u, &q))
		return -EBADMSG;
	*GN_APPEND(s->orders, s->n, s->cap) = (struct received_order){ q, gn_unpack_u64(&u) };
	s->start = gn_unpack_u64(&u);
	return 0;
}

/* Find out in advance what would make a manual entry fail here, so that it acts on all machines or on none.
 */
static int check_manual(struct gn_live_faults *c, const struct gn_actions *parsed, struct gn_err *err)
{
	struct gn_topology with_actions = *c->o.topology;

	with_actions.actions = parsed->actions;
	with_actions.n_actions = parsed->n;
	const int r = gn_cgroups_prepare_for(c->o.cgroups, &with_actions, err);

	return r < 0 || !parsed->n || parsed->actions->selection
		       ? r
		       : gn_faults_check_targets(c, parsed->actions, err);
}

/* Planning fails if the entry names a file that this machine lacks. The plan still takes its numbers. */
static void plan_manual(struct gn_live_faults *c, const char *text, struct gn_unpack *u)
{
	const gn_time at = gn_unpack_u64(u);
	const uint32_t n = gn_unpack_u32(u);
	struct gn_actions parsed = { .n = 0 };
	struct gn_err why;
	struct gn_pack p;
	int r = gn_faults_plan_entry(c, text, at, &parsed, &why);

	if (r == 0)
		r = check_manual(c, &parsed, &why);
	begin_report(&p, GN_ORDER_CHECKED);
	send_with_error(c, &p, r, &why);
	c->next_fault += n - parsed.n;
	gn_faults_adopt(c, &parsed);
}

static int plan_chosen(struct gn_live_faults *c, const char *names, struct gn_unpack *u, struct gn_err *err)
{
	const struct gn_choice *choice;
	struct gn_actions parsed;
	struct queued q;

	if (!unpack_action(c, u, &q) || !q.action->selection ||
	    gn_selection_recall(c->o.topology, q.action->selection, names, &c->choices, &choice) < 0)
		return -EBADMSG;
	const int r =
		gn_selection_plan(c->o.topology, q.action->selection, choice, q.action->at, &parsed, err);

	if (r == 0)
		gn_faults_adopt(c, &parsed);
	return r;
}

static int on_prepare(void *context, uint32_t from GN_UNUSED, const struct gn_channel_message *m,
		      struct gn_err *err)
{
	struct gn_live_faults *c = context;
	struct gn_unpack u = gn_message_payload(m);
	GN_CLEANUP(gn_free_p) char *taken = gn_steal_ptr(&c->runner->text);
	const char *text = taken ? taken : "";
	struct queued q;

	switch ((enum gn_order_preparation)gn_unpack_u32(&u)) {
	case GN_PREPARE_ACTION:
		if (!unpack_action(c, &u, &q))
			break;
		gn_faults_enqueue(c, q);
		return 0;
	case GN_PREPARE_TEXT:
		c->runner->text = gn_format("%s%.*s", text, (int)u.left, (const char *)u.at);
		return 0;
	case GN_PREPARE_MANUAL:
		plan_manual(c, text, &u);
		return 0;
	case GN_PREPARE_CHOSEN:
		return plan_chosen(c, text, &u, err);
	}
	return -EBADMSG;
}

void gn_order_runner_new(struct gn_live_faults *c)
{
	c->runner = gn_alloc(1, sizeof(*c->runner));
	c->planned = NULL;
	c->set_manually = true; /* the coordinator sends no order whose conflict would be an error */
	gn_dispatcher_on(c->o.dispatcher, GN_MESSAGE_ORDER, on_order, c);
	gn_dispatcher_on(c->o.dispatcher, GN_MESSAGE_PREPARE, on_prepare, c);
}

void gn_order_runner_free(struct gn_live_faults *c)
{
	if (!c->runner)
		return;
	gn_dispatcher_on(c->o.dispatcher, GN_MESSAGE_ORDER, NULL, NULL);
	gn_dispatcher_on(c->o.dispatcher, GN_MESSAGE_PREPARE, NULL, NULL);
	free(c->runner->orders);
	free(c->runner->text);
	free(c->runner->duties);
	free(c->runner);
}
