/* SPDX-License-Identifier: MIT */
#include "judge/observation.h"

const char *const gn_access_names[GN_ACCESSES] = { "request", "read", "write", "cas" };

void gn_observation_done(struct gn_observation *o)
{
	gn_recorded_faults_done(&o->faults);
	free(o->pauses.all);
	free(o->proven);
}

const struct gn_past_request *gn_last_request_of(const struct gn_past_client *c, enum gn_access access)
{
	for (size_t i = c->n; i--;)
		if (gn_has_access(&c->requests[i], access) && c->requests[i].outcome != GN_PAST_ABORTED)
			return &c->requests[i];
	return NULL;
}

/* Postpone @proven to the next success of one kind of @access. After the last request of that kind, if it
 * succeeded, the period without a proof ends when the client stops. */
static void require_success(const struct gn_past_client *c, enum gn_access access, int64_t *proven)
{
	const struct gn_past_request *last = gn_last_request_of(c, access);
	int64_t next = INT64_MAX;

	for (size_t i = c->n; i--;) {
		const struct gn_past_request *r = &c->requests[i];
		const bool is_after_last = last && last->outcome == GN_PAST_OK && r > last;

		if (gn_has_access(r, access) && r->outcome == GN_PAST_OK)
			next = GN_MIN(next, r->ended);
		proven[i] = GN_MAX(proven[i], is_after_last ? c->requests[c->n - 1].ended : next);
	}
}

int gn_observe(struct gn_observation *o, int64_t wait, void (*examine)(const struct gn_observation *),
	       struct gn_err *err)
{
	GN_CLEANUP(gn_past_clients_done) struct gn_past_clients clients = { 0 };
	int r = gn_run_observed(o->db, &o->end, err);

	if (!r)
		r = gn_past_clients_read(o->db, o->check->subject, &clients, err);
	for (size_t k = 0; !r && k < clients.n; k++) {
		const struct gn_past_client *c = o->c = &clients.all[k];

		free(o->proven);
		if (!(o->proven = calloc(c->n + 1, sizeof(*o->proven))))
			return gn_fail(err, -ENOMEM, "out of memory");
		o->proven[c->n] = INT64_MAX;
		for (enum gn_access access = 0; access < GN_ACCESSES; access++)
			if (c->needs[access])
				require_success(c, access, o->proven);
		o->pauses.n = 0;
		r = gn_faults_select(o->db, &o->faults, GN_OF_CLIENTS("id = ?"), gn_integer(c->id), err);
		if (!r)
			r = gn_pauses_find(c, &o->faults, GN_MAX(wait, c->stall), &o->pauses, err);
		if (!r && c->n)
			examine(o);
	}
	return r;
}

const char *gn_remedy_for_stop(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;

	return c->requests[c->n - 1].sent + c->interval + GN_FAULT_SLACK >= o->end ? "raise the duration"
	       : c->reported ? "let its program report all requests, and give them a timeout"
			     : "let it send until the run ends";
}

int64_t gn_find_unseen_crash(const struct gn_observation *o)
{
	GN_EACH_OPTIONAL_ROW (
		q, o->db,
		"SELECT id, t_ns FROM action JOIN node ON name = target WHERE what IN ('crash', 'restart') AND t_ns > ? ORDER BY 2",
		GN_ROW(gn_integer(o->c->requests[o->c->n - 1].sent)))
		if (gn_is_related(&o->faults, sqlite3_column_int64(q, 0)))
			return gn_time_column(q, 1);
	return 0;
}

/* A row of slow_poll begins one interval before its poll, and ends up to GN_SLOW_POLL before the answer. */
int gn_find_hanging_poll(sqlite3 *db, const char *name, int64_t after, struct gn_note *ret,
			 struct gn_err *err)
{
	static const char polls[] =
		"SELECT (SELECT name FROM node WHERE id = node), t_ns, interval_ns, until_ns"
		" FROM slow_poll JOIN state_source USING (node, name) WHERE " GN_NAMED;
	int r = 0;

	GN_EACH_ROW (q, db, polls, GN_ROW(gn_text(name)), r, err) {
		const int64_t sent = GN_MAX(gn_time_column(q, 1) + gn_time_column(q, 2), (int64_t)0);
		const int64_t until = gn_time_column(q, 3);

		if (until > after && until + (int64_t)GN_SLOW_POLL - sent > GN_BRIEF)
			gn_note(ret,
				"a poll of %s went unanswered from %.3f s; give the state a shorter timeout",
				gn_db_string(q, 0), gn_in_seconds(sent));
	}
	return r;
}
