/* SPDX-License-Identifier: MIT */
/* The coordinator's side of orders.h: sends orders, and records them from the agents' reports. */
#include <string.h>

#include "live/faults/orders.h"
#include "live/faults/programs.h"
#include "util/log.h"

/* These two are in addition to the round trip. The lead exceeds the time for which an agent may be busy with
 * forking standby processes. */
#define LEAD	       (50 * GN_MSEC)
#define MARGIN	       (3 * GN_MSEC)
#define REPORT_TIMEOUT (10 * GN_SEC)
#define CHECK_INTERVAL (50 * GN_MSEC)

enum { TEXT_PIECE = GN_MESSAGE_MAX / 2 };

struct issued_order {
	struct queued q;
	int64_t *ret_t;
	struct action_result *rows; /* a row without a note has not been reported yet */
	int error;
	const char *why;
};

struct gn_issuer {
	struct issued_order *orders;
	size_t n, cap, recorded;
	uint64_t *finished;   /* by machine; see GN_ORDER_FINISHED */
	uint32_t *restarts;   /* by node: the orders to start it that have not been recorded */
	size_t last_on_nodes; /* 1 + the number of the last order that acts on nodes */
	size_t last_manual;   /* 1 + the number of the last order for which a user waits */
	uint32_t unchecked;   /* agents that have not replied to GN_PREPARE_MANUAL */
	gn_time last_due;
	int error, manual_error;
	struct gn_err why, manual_why;
};

/* ---- times ---- */

/* The error of a clock estimate is half the round trip of its probes. */
static gn_dur one_way(const struct gn_live_faults *c)
{
	gn_dur longest = 0;

	for (uint32_t i = 0; i < gn_dispatcher_count(c->o.dispatcher); i++)
		longest = GN_MAX(longest, gn_dispatcher_clock(c->o.dispatcher, i).error);
	return longest;
}

gn_dur gn_issuer_lead(const struct gn_live_faults *c)
{
	return LEAD + 2 * one_way(c);
}

gn_dur gn_issuer_shortest_lead(const struct gn_live_faults *c)
{
	return MARGIN + 2 * one_way(c);
}

/* Return the first time from @wanted at which an order that takes @transit fits into the sequence. */
static gn_time earliest(const struct gn_live_faults *c, gn_time wanted, gn_dur transit)
{
	return (gn_time)GN_MAX((int64_t)GN_MAX(wanted, c->issuer->last_due), elapsed(c) + (int64_t)transit);
}

gn_time gn_issuer_soonest(const struct gn_live_faults *c)
{
	return earliest(c, 0, gn_issuer_shortest_lead(c));
}

gn_time gn_issuer_oldest(const struct gn_live_faults *c)
{
	const struct gn_issuer *s = c->issuer;

	return s->recorded < s->n ? s->orders[s->recorded].q.at : GN_NEVER;
}

bool gn_issuer_changes_nodes(const struct gn_live_faults *c)
{
	return c->issuer->recorded < c->issuer->last_on_nodes;
}

bool gn_issuer_restarts(const struct gn_live_faults *c, uint32_t node)
{
	return c->issuer->restarts[node] > 0;
}

/* ---- sending ---- */

static void pack_action(struct gn_pack *p, const struct gn_live_faults *c, const struct queued *q)
{
	gn_pack_u32(p, q->plan);
	gn_pack_u32(p, (uint32_t)(q->action - gn_faults_plan(c, q->plan).actions));
	gn_pack_u64(p, q->at);
}

/* Apply @a to the faults that will be active, on which later choices and checks depend. */
static int anticipate(struct gn_live_faults *c, const struct gn_action *a, struct gn_err *err)
{
	const char *note;

	if (!targets_nodes(a)) {
		GN_CLEANUP(gn_free_p) struct gn_shape *shapes = NULL;
		const int r = gn_faults_apply_to_network(c, c->planned, a, &shapes, &note, err);

		return GN_MIN(r, 0);
	}
	for (uint32_t i = 0; i < a->n_targets; i++) {
		gn_active_faults_apply_node(c->planned, a, i, &note);
		c->issuer->restarts[a->targets[i]] += gn_verb_starts_processes(a->what);
	}
	return 0;
}

int gn_issuer_send(struct gn_live_faults *c, const struct queued *q, int64_t *ret_t, struct gn_err *err)
{
	struct gn_issuer *s = c->issuer;
	struct gn_action timed = *q->action;
	struct gn_pack p;

	timed.at = q->at;
	const int r = anticipate(c, &timed, err);

	if (r < 0)
		return r;
	*GN_APPEND(s->orders, s->n, s->cap) = (struct issued_order){
		.q = *q, .ret_t = ret_t, .rows = gn_alloc(rows_of(&timed), sizeof(struct action_result))
	};
	s->last_on_nodes = targets_nodes(&timed) ? s->n : s->last_on_nodes;
	s->last_manual = ret_t ? s->n : s->last_manual;
	s->last_due = earliest(c, q->at, one_way(c));
	gn_pack_init(&p);
	pack_action(&p, c, q);
	gn_pack_u64(&p, s->last_due);
	gn_pack_u64(&p, c->o.start);
	gn_dispatcher_send_pack(c->o.dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_ORDER, &p);
	return 0;
}

static void send_preparation(struct gn_live_faults *c, enum gn_order_preparation what, const struct queued *q)
{
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_u32(&p, what);
	pack_action(&p, c, q);
	gn_dispatcher_send_pack(c->o.dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_PREPARE, &p);
}

void gn_issuer_announce(struct gn_live_faults *c, const struct queued *q)
{
	send_preparation(c, GN_PREPARE_ACTION, q);
}

/* The names of thousands of chosen nodes do not fit into one message. */
static void send_text(struct gn_live_faults *c, const char *text)
{
	struct gn_pack p;

	for (size_t at = 0, len = strlen(text); at < len; at += TEXT_PIECE) {
		gn_pack_init(&p);
		gn_pack_u32(&p, GN_PREPARE_TEXT);
		gn_pack_bytes(&p, text + at, GN_MIN(len - at, (size_t)TEXT_PIECE));
		gn_dispatcher_send_pack(c->o.dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_PREPARE, &p);
	}
}

void gn_issuer_share_choice(struct gn_live_faults *c, const struct queued *q, const struct gn_choice *choice)
{
	send_text(c, choice->names);
	send_preparation(c, GN_PREPARE_CHOSEN, q);
}

/* ---- recording ---- */

static bool is_reported(const struct gn_live_faults *c, size_t number)
{
	for (uint32_t i = 0; i < gn_dispatcher_count(c->o.dispatcher); i++)
		if (c->issuer->finished[i] <= number &&
		    gn_order_involves(c->o.topology, c->issuer->orders[number].q.action, i))
			return false;
	return true;
}

static void fail_manual(struct gn_issuer *s, int code, const char *why)
{
	if (!s->manual_error)
		s->manual_error = gn_fail(&s->manual_why, code, "%s", why);
}

/* Like the user's request itself, the later actions of a manual entry do not end the run if they fail,
 * because they may undo what only some of the machines have done. */
static int record(struct gn_live_faults *c, const struct issued_order *o, struct gn_err *err)
{
	const struct gn_action *a = o->q.action;

	for (uint32_t i = 0; gn_verb_starts_processes(a->what) && i < a->n_targets; i++)
		c->issuer->restarts[a->targets[i]]--;
	if (o->error && !o->q.manual)
		return gn_fail(err, o->error, "%s", o->why);
	if (o->error && o->ret_t)
		fail_manual(c->issuer, -EIO, o->why);
	else if (o->error)
		gn_log(GN_LOG_WARNING, "%s: %s", gn_action_name(a->what), o->why);
	for (uint32_t i = 0; i < rows_of(a); i++)
		if (!o->rows[i].note)
			return gn_fail(err, -EPROTO, "an agent did not report its part");
	return gn_faults_record_reported(c, &o->q, o->rows, o->ret_t, err);
}

static void record_reported(struct gn_live_faults *c)
{
	struct gn_issuer *s = c->issuer;

	while (!s->error && s->recorded < s->n && is_reported(c, s->recorded)) {
		struct issued_order *o = &s->orders[s->recorded++];

		s->error = record(c, o, &s->why);
		if (s->error)
			gn_wrap(&s->why, 0, "%s", gn_action_name(o->q.action->what));
		free(o->rows);
	}
}

/* ---- reports ---- */

static struct issued_order *unpack_order(const struct gn_issuer *s, struct gn_unpack *u)
{
	const uint64_t number = gn_unpack_u64(u);

	return number >= s->recorded && number < s->n ? &s->orders[number] : NULL;
}

/* Merge the result @new of one machine into @row. A fault counts from when it is active on all machines, and
 * until the first one clears it. Only the machine of a node knows what became of its processes. */
static void merge(const struct gn_action *a, struct action_result *row, struct action_result new,
		  bool is_authoritative)
{
	if (row->note)
		new.t = gn_verbs[a->what].is_stamped_before ? GN_MIN(new.t, row->t) : GN_MAX(new.t, row->t);
	if (!row->note || is_authoritative)
		*row = new;
	row->t = new.t;
}

/* The collector learns of stopped members at once, because a report of their restart may follow. */
static int take_results(struct gn_live_faults *c, uint32_t from, struct gn_unpack *u)
{
	const struct issued_order *o = unpack_order(c->issuer, u);
	struct action_result row = { .t = 0 };

	while (o && u->left) {
		const struct gn_action *a = o->q.action;
		const uint32_t i = gn_unpack_u32(u);

		row.t = (int64_t)gn_unpack_u64(u);
		row.change = (enum gn_node_change)gn_unpack_u32(u);
		row.replaces = gn_unpack_u32(u);
		GN_CLEANUP(gn_free_p) char *note = gn_unpack_string(u);
		GN_CLEANUP(gn_free_p) char *outcome = gn_unpack_string(u);

		if (u->bad || i >= rows_of(a))
			return -EBADMSG;
		row.note = *note ? gn_arena_copy(&c->choices, note, strlen(note)) : "";
		snprintf(row.outcome, sizeof(row.outcome), "%s", outcome);
		const bool is_owner =
			targets_nodes(a) && c->o.topology->placement->machine_of[a->targets[i]] == from;

		merge(a, &o->rows[i], row, targets_nodes(a) ? is_owner : *note != '\0');
		if (is_owner)
			gn_faults_stop_counting(c, a, i, &row);
		if (!o->ret_t)
			gn_faults_record_lateness(c, &o->q, row.t);
	}
	if (!o)
		return -EBADMSG;
	gn_collector_forget(c->o.collector, row.t);
	return 0;
}

/* Read an errno and its message. Return: the negative errno. */
static int unpack_error(const struct gn_live_faults *c, uint32_t from, struct gn_unpack *u,
			struct gn_err *ret)
{
	const int code = -(int)(gn_unpack_u32(u) & 0xfff);
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(u);

	return gn_fail(ret, code, "machine %s: %s", c->o.topology->placement->machines[from].name,
		       text ? text : "");
}

static int take_failure(struct gn_live_faults *c, uint32_t from, struct gn_unpack *u)
{
	struct issued_order *o = unpack_order(c->issuer, u);
	struct gn_err why;

	if (!o)
		return -EBADMSG;
	o->error = unpack_error(c, from, u, &why);
	o->why = gn_arena_copy(&c->choices, why.text, strlen(why.text));
	return 0;
}

static int take_check(struct gn_live_faults *c, uint32_t from, struct gn_unpack *u)
{
	struct gn_err why;
	const int code = unpack_error(c, from, u, &why);

	if (code)
		fail_manual(c->issuer, code, why.text);
	c->issuer->unchecked--;
	return 0;
}

static int take_restart(struct gn_live_faults *c, struct gn_unpack *u)
{
	const uint32_t node = gn_unpack_u32(u);
	const gn_time at = gn_unpack_u64(u);
	struct action_result row = { .replaces = gn_unpack_u32(u) };

	row.t = (int64_t)gn_unpack_u64(u);
	if (u->bad || node >= c->o.topology->n_nodes)
		return -EBADMSG;
	gn_faults_record_restart(c, node, at, &row);
	return 0;
}

static int take_duties(struct gn_live_faults *c, struct gn_unpack *u)
{
	const uint32_t node = gn_unpack_u32(u);
	struct gn_program_duties duties;

	if (u->left != sizeof(duties) || node >= c->o.topology->n_nodes)
		return -EBADMSG;
	memcpy(&duties, u->at, sizeof(duties));
	gn_faults_mirror_duties(c, node, &duties);
	return 0;
}

static int on_report(void *context, uint32_t from, const struct gn_channel_message *m,
		     struct gn_err *err GN_UNUSED)
{
	struct gn_live_faults *c = context;
	struct gn_unpack u = gn_message_payload(m);

	switch ((enum gn_order_report)gn_unpack_u32(&u)) {
	case GN_ORDER_CHECKED:
		return take_check(c, from, &u);
	case GN_ORDER_RESTARTS:
		return take_restart(c, &u);
	case GN_ORDER_RESULTS:
		return take_results(c, from, &u);
	case GN_ORDER_FAILED:
		return take_failure(c, from, &u);
	case GN_ORDER_DUTIES:
		return take_duties(c, &u);
	case GN_ORDER_FINISHED:
		c->issuer->finished[from] = gn_unpack_u64(&u);
		record_reported(c);
		return 0;
	}
	return -EBADMSG;
}

/* ---- waiting ---- */

int gn_issuer_check(const struct gn_live_faults *c, struct gn_err *err)
{
	return c->issuer->error ? gn_fail(err, c->issuer->error, "%s", c->issuer->why.text) : 0;
}

/* Wait until @n orders have been recorded and all checks answered. The schedule continues meanwhile. */
static int await(struct gn_live_faults *c, size_t n, struct gn_err *err)
{
	const gn_time deadline = gn_now() + REPORT_TIMEOUT;
	struct gn_issuer *s = c->issuer;
	int r = gn_issuer_check(c, err);

	while (r == 0 && (s->recorded < n || s->unchecked)) {
		gn_wait_for(gn_dispatcher_fd(c->o.dispatcher), POLLIN,
			    GN_MIN(gn_live_faults_next(c), gn_now() + CHECK_INTERVAL));
		gn_dispatcher_handle(c->o.dispatcher);
		r = gn_dispatcher_check(c->o.dispatcher, err);
		if (r == 0)
			r = gn_live_faults_due(c, err);
		if (r == 0 && gn_now() > deadline)
			r = gn_fail(err, -ETIMEDOUT, "an agent has not executed a fault within %d s",
				    (int)(REPORT_TIMEOUT / GN_SEC));
	}
	/* The error must also end the run, because the user's request cannot be withdrawn. */
	if (r < 0 && !s->error)
		s->error = gn_fail(&s->why, r, "%s", err ? err->text : strerror(-r));
	return r;
}

int gn_issuer_await_manual(struct gn_live_faults *c, struct gn_err *err)
{
	struct gn_issuer *s = c->issuer;
	int r = await(c, s->last_manual, err);

	if (r == 0 && s->manual_error)
		r = gn_fail(err, s->manual_error, "%s", s->manual_why.text);
	s->manual_error = 0;
	return r;
}

int gn_issuer_share_manual(struct gn_live_faults *c, const char *text, gn_time planned, uint32_t n,
			   struct gn_err *err)
{
	struct gn_pack p;

	send_text(c, text);
	gn_pack_init(&p);
	gn_pack_u32(&p, GN_PREPARE_MANUAL);
	gn_pack_u64(&p, planned);
	gn_pack_u32(&p, n);
	gn_dispatcher_send_pack(c->o.dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_PREPARE, &p);
	c->issuer->unchecked = gn_dispatcher_count(c->o.dispatcher);
	return gn_issuer_await_manual(c, err);
}

int gn_live_faults_settle(struct gn_live_faults *c, struct gn_err *err)
{
	if (!c->issuer)
		return 0;
	c->is_settling = true;
	return await(c, c->issuer->n, err);
}

/* ---- creation and destruction ---- */

void gn_issuer_new(struct gn_live_faults *c)
{
	struct gn_issuer *s = c->issuer = gn_alloc(1, sizeof(*s));

	s->finished = gn_alloc(gn_dispatcher_count(c->o.dispatcher), sizeof(*s->finished));
	s->restarts = gn_alloc(c->o.topology->n_nodes, sizeof(*s->restarts));
	c->planned = gn_active_faults_new(c->o.topology);
	gn_dispatcher_on(c->o.dispatcher, GN_MESSAGE_ORDER_DONE, on_report, c);
}

void gn_issuer_free(struct gn_live_faults *c)
{
	struct gn_issuer *s = c->issuer;

	if (!s)
		return;
	gn_dispatcher_on(c->o.dispatcher, GN_MESSAGE_ORDER_DONE, NULL, NULL);
	for (size_t i = s->recorded; i < s->n; i++)
		free(s->orders[i].rows);
	free(s->orders);
	free(s->finished);
	free(s->restarts);
	free(s);
	gn_active_faults_free(c->planned);
}
