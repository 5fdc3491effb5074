/* SPDX-License-Identifier: MIT */
/* What a client does before time zero: it waits for its driver, and prepares its database. */
#include "live/features/clients/process/client.h"

#define RETRY_DELAY (100 * GN_MSEC)
#define ATTEMPT_MIN (5 * GN_SEC)
#define WARM_SPAN   (100 * GN_MSEC) /* the requests of this time find connections open */

struct statement {
	struct gn_client *c;
	struct gn_exchange_plan plan;
	const struct gn_dialect *dialect;
	struct gn_exchanger *x;
	struct gn_exchange_result result; /* without the reply */
};

static void on_done(void *context, uint64_t tag GN_UNUSED, const struct gn_exchange_result *result)
{
	((struct statement *)context)->result = *result;
}

/* Run @sql on one target after another, until it succeeds. After the time @until, each target
 * gets one more attempt at most. The client stays at the target that succeeded. */
static bool execute(struct statement *s, const char *sql, gn_time until)
{
	struct gn_client *c = s->c;
	const char *detail = s->result.detail;

	s->plan.statement = sql;
	for (uint32_t tried = 1;; tried++) {
		gn_client_start(c, s->x, 0, 0, gn_now() + GN_MAX(c->plan->timeout, ATTEMPT_MIN));
		while (gn_exchanger_in_flight(s->x))
			gn_event_loop_run_once(&c->loop, GN_NEVER);
		/* A duplicate comes from another client, or from an attempt whose reply was lost. */
		if (!s->result.outcome || s->dialect->is_duplicate(detail))
			return true;
		c->failovers++;
		if (s->result.local || s->dialect->is_malformed(detail))
			return false;
		if (tried % GN_MAX(c->plan->n_targets, 1u))
			continue;
		if (gn_now() >= until)
			return false;
		for (const gn_time next = gn_now() + RETRY_DELAY; gn_now() < next;)
			gn_event_loop_run_once(&c->loop, next);
	}
}

/* A server may fork for each connection, so the first requests would look like an outage. */
static void open_connections(struct statement *s)
{
	struct gn_client *c = s->c;
	const gn_time deadline = gn_now() + ATTEMPT_MIN;

	s->plan.statement = s->dialect->ping;
	for (uint32_t i = 0; i < s->plan.database->connections && i * c->plan->interval < WARM_SPAN; i++)
		gn_client_start(c, s->x, 0, 0, deadline);
	while (gn_exchanger_in_flight(s->x) || (c->session.connecting && gn_now() < deadline))
		gn_event_loop_run_once(&c->loop, deadline);
}

static bool writes_with(const struct gn_client_plan *c, enum gn_transport_kind kind)
{
	for (uint32_t i = 0; i < GN_CLIENT_EXCHANGES; i++) {
		const struct gn_exchange_plan *x = gn_client_exchange(c, i);

		if (x->kind == kind && x != &c->verify.exchange && gn_exchange_uses(x, "VALUE"))
			return true;
	}
	return false;
}

static int prepare_database(struct gn_client *c, enum gn_transport_kind kind, struct gn_err *err)
{
	const struct gn_database_plan *database = c->plan->databases[kind];
	const gn_time until = *database->setup ? gn_now() + database->setup_timeout : 0;
	const uint32_t first_target = c->failovers;
	/* An exchanger lasts as long as the process. */
	struct statement *s = gn_alloc(1, sizeof(*s));
	const struct gn_exchanger_options o = { .loop = &c->loop,
						.topology = c->o->topology,
						.node = c->o->node,
						.plan = &s->plan,
						.session = &c->session,
						.reply_max = GN_DETAIL_TEXT,
						.on_done = on_done,
						.context = s };

	s->c = c;
	s->dialect = gn_exchange_dialect(kind);
	s->plan = (struct gn_exchange_plan){ .kind = kind, .host = database->host, .database = database };
	const int r = gn_exchanger_new(&o, &s->x, err);

	for (uint32_t i = 0; !r && c->o->instance == c->plan->first && database->setup[i]; i++)
		if (!execute(s, database->setup[i], until))
			return gn_fail(err, -EIO, "statement %u of setup failed (%s: %s)", i + 1,
				       gn_exchange_outcome_name(s->result.outcome), s->result.detail);
	c->failovers = first_target;
	/* A writer that began at a standby would record an outage without a fault. */
	s->plan.expect = s->dialect->writable;
	if (!r && c->plan->n_targets > 1 && writes_with(c->plan, kind) &&
	    !execute(s, s->dialect->ask_writable, until))
		c->failovers = first_target;
	if (!r)
		open_connections(s);
	return r;
}

int gn_client_prepare(struct gn_client *c, struct gn_err *err)
{
	int r = 0;

	for (enum gn_transport_kind kind = 0; !r && !*c->session.failure && kind < GN_TRANSPORT_KINDS; kind++)
		if (c->plan->databases[kind])
			r = prepare_database(c, kind, err);
	while (!r && c->session.is_waiting && !*c->session.failure)
		gn_event_loop_run_once(&c->loop, GN_NEVER);
	return r || !*c->session.failure ? r : gn_fail(err, -EIO, "%s", c->session.failure);
}
