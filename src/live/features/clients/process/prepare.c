/* SPDX-License-Identifier: MIT */
/* What a client does before time zero: it waits for its driver, and prepares its database. */
#include <string.h>

#include "live/features/clients/process/client.h"

#define RETRY_DELAY (100 * GN_MSEC)
#define ATTEMPT_MIN (5 * GN_SEC)
#define WARM_SPAN   (100 * GN_MSEC) /* the requests of this time find connections open */

struct statement {
	struct gn_client *c;
	struct gn_exchange_plan plan;
	struct gn_exchanger *x;
	struct gn_exchange_result result; /* without the reply */
};

static void on_done(void *context, uint64_t tag GN_UNUSED, const struct gn_exchange_result *result)
{
	((struct statement *)context)->result = *result;
}

/* Return whether the @detail of an error has the SQLSTATE of an object or a row that exists already. Another
 * client has then created it, or an attempt whose reply was lost. */
static bool is_duplicate(const char *detail)
{
	GN_CLEANUP(gn_free_p) char *state = gn_strndup(detail, strcspn(detail, ":"));

	return gn_has_word("23505 42701 42710 42723 42P04 42P06 42P07", state);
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
		if (!s->result.outcome || is_duplicate(detail))
			return true;
		c->failovers++;
		/* Class 42 has the errors in the statement itself. */
		if (s->result.local || !strncmp(detail, "42", 2))
			return false;
		if (tried % GN_MAX(c->plan->n_targets, 1u))
			continue;
		if (gn_now() >= until)
			return false;
		for (const gn_time next = gn_now() + RETRY_DELAY; gn_now() < next;)
			gn_event_loop_run_once(&c->loop, next);
	}
}

/* A server forks for each connection, so the first requests would look like an outage. */
static void open_connections(struct statement *s)
{
	struct gn_client *c = s->c;
	const gn_time deadline = gn_now() + ATTEMPT_MIN;

	s->plan.statement = "SELECT 1";
	for (uint32_t i = 0; i < s->plan.postgres->connections && i * c->plan->interval < WARM_SPAN; i++)
		gn_client_start(c, s->x, 0, 0, deadline);
	while (gn_exchanger_in_flight(s->x) || (c->session.connecting && gn_now() < deadline))
		gn_event_loop_run_once(&c->loop, deadline);
}

/* Return the first of the client's exchanges that is in SQL and has the variable @name, if given; or NULL. */
static const struct gn_exchange_plan *find_sql(const struct gn_client_plan *c, const char *name)
{
	for (uint32_t i = 0; i < GN_CLIENT_EXCHANGES; i++) {
		const struct gn_exchange_plan *x = gn_client_exchange(c, i);

		if (x->kind == GN_EXCHANGE_SQL &&
		    (!name || (x != &c->verify.exchange && gn_exchange_uses(x, name))))
			return x;
	}
	return NULL;
}

static int prepare_database(struct gn_client *c, const struct gn_exchange_plan *sql, struct gn_err *err)
{
	const struct gn_postgres_plan *postgres = sql->postgres;
	const gn_time until = *postgres->setup ? gn_now() + postgres->setup_timeout : 0;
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
	s->plan =
		(struct gn_exchange_plan){ .kind = GN_EXCHANGE_SQL, .host = sql->host, .postgres = postgres };
	const int r = gn_exchanger_new(&o, &s->x, err);

	for (uint32_t i = 0; !r && c->o->instance == c->plan->first && postgres->setup[i]; i++)
		if (!execute(s, postgres->setup[i], until))
			return gn_fail(err, -EIO, "statement %u of setup failed (%s: %s)", i + 1,
				       gn_exchange_outcome_name(s->result.outcome), s->result.detail);
	c->failovers = first_target;
	/* A writer that began at a standby would record an outage without a fault. */
	s->plan.expect = "^off";
	if (!r && c->plan->n_targets > 1 && find_sql(c->plan, "VALUE") &&
	    !execute(s, "SHOW transaction_read_only", until))
		c->failovers = first_target;
	if (!r)
		open_connections(s);
	return r;
}

int gn_client_prepare(struct gn_client *c, struct gn_err *err)
{
	const struct gn_exchange_plan *sql = find_sql(c->plan, NULL);
	const int r = sql && !*c->session.failure ? prepare_database(c, sql, err) : 0;

	while (!r && c->session.is_waiting && !*c->session.failure)
		gn_event_loop_run_once(&c->loop, GN_NEVER);
	return r || !*c->session.failure ? r : gn_fail(err, -EIO, "%s", c->session.failure);
}
