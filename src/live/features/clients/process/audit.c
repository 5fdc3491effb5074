/* SPDX-License-Identifier: MIT */
/*
 * The audit of a client's targets. The client uses one target and keeps its connection, so its first instance
 * also sends the request to every target on a new connection: before time zero, now and then during the run,
 * and at the end. These probes never move the client to another target. judge/audit.c compares their
 * outcomes.
 * A write before time zero need not survive, because the setup of the service may still erase it.
 */
#include <string.h>

#include "live/features/clients/process/client.h"

#define START_LIMIT (20 * GN_SEC) /* for which time zero waits for the service */
#define GUESS_LIMIT (5 * GN_SEC)  /* or if its replies only sound like errors */
#define STRAGGLING  (2 * GN_SEC)  /* and then for its silent targets */
#define END_LIMIT   (10 * GN_SEC) /* for which the end waits for a target to recover */
#define RETRY_DELAY (250 * GN_MSEC)
#define LEAD	    (100 * GN_MSEC) /* of a probe before the planned end of a fault */

enum { REQUESTS_PER_PROBE = 4, IN_FLIGHT_MAX = 16, QUICK_RETRIES = 8 };

/* One operation at one target. */
struct probe {
	uint32_t position; /* among the plan's targets */
	enum gn_op_function function;
	gn_time sent, due;
	gn_dur first_latency;
	enum gn_answer first, latest;
	uint32_t number, retries;
	bool is_in_flight;
	struct gn_client_record record; /* of the latest attempt in this stage, if .type says so */
};

struct gn_audit {
	struct gn_client *c;
	struct gn_session session; /* keeps the connections to a database apart from the client's */
	struct gn_exchanger *exchangers[GN_WORKLOAD_FUNCTIONS];
	struct gn_timer timer;
	enum gn_audit_stage stage;
	const struct gn_target_set *running; /* after the run */
	gn_dur period, start_limit;
	uint32_t in_flight, n;
	struct probe probes[];
};

#define EACH_PROBE(p, a) for (struct probe *p = (a)->probes; p < (a)->probes + (a)->n; p++)

/* ---- probes ---- */

static bool is_allowed(const struct gn_audit *a, const struct probe *p)
{
	const struct gn_client *c = a->c;
	const struct gn_exchange_plan *request = gn_client_request(c->plan, p->function);
	const bool writes = c->workload ? p->function != GN_OP_READ : gn_exchange_uses(request, "VALUE");

	if (a->stage == GN_AUDIT_BEFORE) /* the states are still unknown */
		return !c->plan->state || !writes;
	if (a->stage == GN_AUDIT_DURING && gn_load_at(a->c, gn_now()).ppm < GN_NORMAL_LOAD)
		return false; /* a probe is judged by the requests around it */
	if (a->stage == GN_AUDIT_AFTER && c->workload && writes && gn_is_agent(c->o->topology))
		return false; /* the final reads on another machine may have begun */
	if (a->stage == GN_AUDIT_AFTER && request->kind == GN_EXCHANGE_DRIVER &&
	    !gn_target_set_has(a->running, p->position))
		return false; /* a silent target might block the driver during the read-back */
	return !c->plan->state || gn_target_set_has(&c->in_state, p->position);
}

static uint32_t target_of(const struct gn_audit *a, const struct probe *p)
{
	const struct gn_client_plan *plan = a->c->plan;
	const uint32_t named = gn_client_request(plan, p->function)->server;

	return named != GN_NONE || !plan->n_targets ? named : plan->targets[p->position];
}

static void send_probe(struct gn_audit *a, struct probe *p, gn_time now)
{
	struct gn_client *c = a->c;
	const uint32_t index = (uint32_t)(p - a->probes);
	/* The client's timeout need not cover a handshake. */
	const gn_time deadline =
		now + c->plan->timeout +
		(a->stage == GN_AUDIT_BEFORE ? GN_SEC : GN_MIN(2 * p->first_latency, GN_SEC));
	struct gn_request_variables v;

	a->in_flight++;
	p->is_in_flight = true;
	p->sent = now;
	if (c->workload) {
		p->sent = gn_workload_probe(c->workload, a->exchangers[p->function], p->function,
					    target_of(a, p), index, deadline);
		return;
	}
	p->number = gn_extra_write_number(c, now);
	gn_client_variables_for(c, p->number, target_of(a, p), &v);
	gn_exchange_start(a->exchangers[p->function], v.all, deadline, index);
}

/* Return when a probe is due again. The damage of a fault is greatest just before it ends. */
static gn_time next_time(const struct gn_audit *a, gn_time last)
{
	const struct gn_topology *t = a->c->o->topology;
	gn_time next = last + a->period;

	for (const struct gn_action *x = t->actions; x < t->actions + t->n_actions; x++)
		if (x->ends && !x->after && a->c->start + x->at > last + a->period / 4 + LEAD)
			next = GN_MIN(next, a->c->start + x->at - LEAD);
	return next;
}

static void send_due(struct gn_timer *timer)
{
	struct gn_audit *a = timer->context;
	const gn_time now = gn_now();
	gn_time next = GN_NEVER;

	if (a->stage == GN_AUDIT_DURING && now >= a->c->end)
		return;
	EACH_PROBE (p, a) {
		if (p->is_in_flight || a->in_flight == IN_FLIGHT_MAX) /* a reply sets the timer again */
			continue;
		if (p->due <= now) {
			p->due = a->stage == GN_AUDIT_DURING ? next_time(a, now) : GN_NEVER;
			if (is_allowed(a, p))
				send_probe(a, p, now);
		}
		next = GN_MIN(next, p->due);
	}
	gn_timer_set(&a->c->loop, timer, next);
}

void gn_audit_complete(struct gn_audit *a, uint32_t index, const struct gn_exchange_result *reply)
{
	struct probe *p = &a->probes[index];
	const gn_time now = gn_now();

	a->in_flight--;
	p->is_in_flight = false;
	gn_timer_set(&a->c->loop, &a->timer, now);
	if (reply->local || reply->outcome == GN_REPLY_UNFINISHED)
		return;
	p->latest = gn_answer_of(gn_exchange_outcome_name(reply->outcome));
	p->record = (struct gn_client_record){ .type = GN_CLIENT_PROBE,
					       .outcome = (uint8_t)reply->outcome,
					       .target = target_of(a, p),
					       .latency = now - p->sent,
					       .connect = reply->connect,
					       .operation = { gn_client_time(a->c, p->sent), a->stage,
							      .function = (uint8_t)p->function } };
	strcpy(p->record.text, reply->detail);
	if (reply->is_presumed)
		a->start_limit = GUESS_LIMIT;
	if (a->stage == GN_AUDIT_BEFORE || !p->first_latency) {
		p->first = p->latest;
		p->first_latency = p->record.latency;
	}
	if (a->stage != GN_AUDIT_BEFORE)
		gn_client_report(a->c, &p->record);
	/* Quick retries tell a short deviation from a long one. */
	p->retries = p->latest < p->first ? p->retries + 1 : 0;
	if (a->stage == GN_AUDIT_DURING && p->retries && p->retries <= QUICK_RETRIES)
		p->due = GN_MIN(p->due, p->sent + RETRY_DELAY);
}

static void on_done(void *context, uint64_t tag, const struct gn_exchange_result *result)
{
	struct gn_audit *a = context;
	const struct probe *p = &a->probes[tag];
	struct gn_exchange_result reply = *result;

	if (gn_reply_examine(a->c, p->function, true, &reply) && a->stage != GN_AUDIT_BEFORE)
		gn_client_remember(a->c, (struct gn_acknowledgment){ gn_now() - p->sent, p->number,
								     target_of(a, p), .is_audit = true });
	gn_audit_complete(a, (uint32_t)tag, &reply);
}

/* ---- before and after the run ---- */

static void await_replies(struct gn_audit *a)
{
	while ((a->in_flight || a->timer.serial) && gn_client_wait(a->c, GN_NEVER))
		;
}

/* Send each probe that has not succeeded in this stage at the time @at, and wait for the replies. */
static void run_round(struct gn_audit *a, gn_time at)
{
	EACH_PROBE (p, a)
		p->due = p->record.type == GN_CLIENT_PROBE && p->latest == GN_SERVES ? GN_NEVER : at;
	gn_timer_set(&a->c->loop, &a->timer, at);
	await_replies(a);
}

/* Return a probe whose operation has failed at all targets, or NULL. */
static const struct probe *find_unserved(struct gn_audit *a)
{
	bool is_served[GN_WORKLOAD_FUNCTIONS] = { false };

	EACH_PROBE (p, a)
		is_served[p->function] |= p->latest == GN_SERVES;
	EACH_PROBE (p, a)
		if (!is_served[p->function] && p->record.type == GN_CLIENT_PROBE)
			return p;
	return NULL;
}

static bool has_silent_target(struct gn_audit *a)
{
	EACH_PROBE (p, a)
		if (p->record.type == GN_CLIENT_PROBE && p->latest == GN_SILENT)
			return true;
	return false;
}

void gn_audit_await_service(struct gn_audit *a)
{
	struct gn_client *c = a->c;
	const gn_time began = gn_now();
	const struct probe *unserved;
	bool has_told = false;

	if (c->plan->start)
		return;
	run_round(a, began);
	while ((unserved = find_unserved(a)) && gn_now() < began + a->start_limit && gn_client_goes_on(c)) {
		if (!has_told && (has_told = gn_now() > began + STRAGGLING))
			gn_client_tell(c, GN_CLIENT_WAITING,
				       "time zero waits up to %d s for the service (%s)",
				       (int)(a->start_limit / GN_SEC), unserved->record.text);
		run_round(a, gn_now() + RETRY_DELAY);
	}
	for (const gn_time limit = gn_now() + STRAGGLING;
	     !unserved && has_silent_target(a) && gn_now() < limit && gn_client_goes_on(c);)
		run_round(a, gn_now() + RETRY_DELAY);
	if (unserved && unserved->record.connect && gn_exchange_only_connects(&c->plan->exchange))
		gn_client_report_gap(c, GN_GAP_BARE_HANDSHAKE,
				     "only connects, which also works with a frozen program");
	else
		c->started_early = unserved && a->start_limit == START_LIMIT;
	EACH_PROBE (p, a)
		if (p->record.type == GN_CLIENT_PROBE)
			gn_client_report(c, &p->record);
}

/* The probes are spread over the period, and begin between two requests of the client. */
void gn_audit_begin(struct gn_audit *a)
{
	const struct gn_client_plan *plan = a->c->plan;

	a->stage = GN_AUDIT_DURING;
	EACH_PROBE (p, a) {
		const enum gn_transport_kind kind = gn_client_request(plan, p->function)->kind;
		const bool adds_nothing =
			plan->n_targets < 2 && (kind == GN_EXCHANGE_COMMAND || kind == GN_EXCHANGE_UDP);
		const bool may_block_client = kind == GN_EXCHANGE_DRIVER && plan->audit != GN_AUDIT_ALWAYS;
		const uint64_t slot = (uint64_t)(p - a->probes) * (a->period / plan->interval) / a->n + 1;

		p->due = adds_nothing || may_block_client
				 ? GN_NEVER
				 : a->c->start + plan->start + slot * plan->interval + plan->interval / 2;
	}
	gn_timer_set(&a->c->loop, &a->timer, 0);
}

/* Return a probe of a running target that fares worse than at first, unless another target has
 * taken over its role. */
static const struct probe *find_unrecovered(struct gn_audit *a)
{
	const struct probe *found = NULL;
	int balance = 0;

	EACH_PROBE (p, a) {
		if (!gn_target_set_has(a->running, p->position) || p->record.type != GN_CLIENT_PROBE)
			continue;
		balance += (int)p->latest - (int)p->first;
		found = p->latest < p->first ? p : found;
	}
	return balance < 0 ? found : NULL;
}

void gn_audit_finish(struct gn_audit *a, const struct gn_target_set *running)
{
	const gn_time limit = gn_now() + END_LIMIT;

	gn_timer_set(&a->c->loop, &a->timer, GN_NEVER);
	await_replies(a);
	if (a->c->plan->until < a->c->o->topology->duration) /* the service may have been shut down since */
		return;
	a->stage = GN_AUDIT_AFTER;
	a->running = running;
	EACH_PROBE (p, a)
		p->record = (struct gn_client_record){ 0 };
	run_round(a, gn_now());
	for (const struct probe *p;
	     a->c->is_served && (p = find_unrecovered(a)) && gn_now() < limit && gn_client_goes_on(a->c);) {
		gn_client_report_wait(a->c, limit, "%s fails the audit",
				      p->record.target == GN_NONE
					      ? "the server"
					      : a->c->o->topology->nodes[p->record.target].name);
		run_round(a, gn_now() + RETRY_DELAY);
	}
}

bool gn_audit_is_silent(const struct gn_audit *a, uint32_t position)
{
	return position < a->n && a->stage == GN_AUDIT_AFTER &&
	       a->probes[position].record.type == GN_CLIENT_PROBE && a->probes[position].latest == GN_SILENT;
}

/* ---- setup ---- */

void gn_audit_cancel(struct gn_audit *a)
{
	for (uint32_t f = 0; f < GN_WORKLOAD_FUNCTIONS; f++)
		if (a->exchangers[f])
			gn_exchanger_cancel(a->exchangers[f]);
}

static int add_probes(struct gn_audit *a, enum gn_op_function function, struct gn_err *err)
{
	struct gn_client *c = a->c;
	const struct gn_exchange_plan *request = gn_client_request(c->plan, function);
	struct gn_exchanger_options o = { .reply_max = GN_REPLY_MAX, .on_done = on_done, .context = a };

	if (!request->kind)
		return 0;
	if (c->workload)
		o = gn_workload_exchanger_options(c->workload);
	o.plan = request;
	o.never_reuses = true;
	o.session = request->database ? &a->session : NULL;
	for (uint32_t i = 0; i < (gn_exchange_uses_target(request) ? c->plan->n_targets : 1); i++)
		a->probes[a->n++] = (struct probe){ .position = i, .function = function };
	return gn_client_exchanger(c, o, &a->exchangers[function], err);
}

/* Registers are only read, because a write at another target could conflict with the client's. */
int gn_audit_open(struct gn_client *c, struct gn_err *err)
{
	if (c->o->instance != c->plan->first || !gn_client_is_audited(c->o->topology, c->plan))
		return 0;
	struct gn_audit *a = c->audit =
		gn_alloc(1, sizeof(*a) + 2 * (c->plan->n_targets + 1) * sizeof(*a->probes));

	a->c = c;
	a->start_limit = START_LIMIT;
	a->session.timeout = c->plan->timeout;
	a->timer = (struct gn_timer){ .on_expire = send_due, .context = a };
	a->period = GN_MAX(GN_SEC, REQUESTS_PER_PROBE * GN_MAX(c->plan->n_targets, 1u) * c->plan->interval);
	return add_probes(a, GN_OP_ADD, err) ?: c->workload ? add_probes(a, GN_OP_READ, err) : 0;
}
