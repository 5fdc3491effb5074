/* SPDX-License-Identifier: MIT */
/* Judges whether a service had recovered by the end of a run: its clients succeed again, its nodes agree on
 * their states, and its programs have stopped crashing. */
#include "metrics/evidence.h"
#include "metrics/observation.h"
#include "store/service/state_history.h"

struct final_times {
	int64_t last_fault, stretch;
	int64_t brief_from; /* only a later disturbance can be too brief to matter */
};

static struct final_times final_times_of(sqlite3 *db, const struct gn_recorded_faults *f, int64_t end)
{
	const int64_t last = gn_last_change(f, end), stretch = gn_final_stretch(last, end);

	/* Ending a run takes a moment, in which a disturbance must not outgrow the limit. */
	return (struct final_times){ last, stretch,
				     gn_run_meta_int(db, "end_is_proposed", 0)
					     ? GN_MAX(stretch, end - GN_BRIEF / 2)
					     : stretch };
}

/* Return the kind of request of which none succeeded during the outage @p. */
static const char *what_failed(const struct gn_past_client *c, const struct gn_pause *p)
{
	for (size_t i = p->symptom.after; i-- > p->symptom.first;)
		if (c->requests[i].failing && c->requests[i].outcome == GN_PAST_OK)
			return gn_access_names[c->requests[i].failing];
	return gn_access_names[GN_ANY_ACCESS];
}

static void judge_open_outage(const struct gn_past_client *c, const struct gn_pause *p,
			      const struct final_times *times, struct gn_judgment *j)
{
	if (times->last_fault && p->end < times->stretch)
		gn_judge(j, GN_CHECK_UNJUDGED, "the client %s stopped before the service had time to recover",
			 c->name);
	else if (p->errors > 1 || (c->reported && c->interval && p->end - p->begin >= 2 * c->interval))
		gn_judge(j, GN_CHECK_FAILED, "no %s of the client %s succeeded after %.3f s",
			 what_failed(c, p), c->name, gn_in_seconds(p->begin));
	else
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "the client %s has had no reply since %.3f s, but at most one request failed",
			 c->name, gn_in_seconds(p->begin));
}

/* One kind of @access must have succeeded since the last fault. Failures after its last success are steady
 * errors only if it has recovered from as many in a row during the final stretch. */
static void doubt_last_requests(const struct gn_observation *o, enum gn_access access,
				const struct final_times *times)
{
	const struct gn_past_client *c = o->c;
	int64_t succeeded = INT64_MIN, aborted = INT64_MIN, failures = 0, usual = 0;

	for (const struct gn_past_request *r = c->requests; r < c->requests + c->n; r++) {
		if (!gn_has_access(r, access))
			continue;
		failures += gn_has_failed(r);
		aborted = r->outcome == GN_PAST_ABORTED ? r->sent : aborted;
		if (r->outcome != GN_PAST_OK)
			continue;
		usual = succeeded >= times->stretch ? GN_MAX(usual, failures) : 0;
		succeeded = r->sent;
		failures = 0;
	}
	if (succeeded < times->last_fault)
		gn_judge(o->result, GN_CHECK_UNJUDGED,
			 "the client %s had no successful %s after the last fault; %s", c->name,
			 gn_access_names[access], gn_remedy_for_stop(o));
	else if (failures > usual || aborted > succeeded + GN_BRIEF)
		gn_judge(o->result, GN_CHECK_UNJUDGED, "no %s of the client %s succeeded after %.3f s; %s",
			 gn_access_names[access], c->name, gn_in_seconds(succeeded), gn_remedy_for_stop(o));
}

/* Errors that began with the faults and outlast them, as on one shard of several, are no steady errors. */
static void doubt_new_errors(const struct gn_observation *o, const struct final_times *times)
{
	enum { SERIES_MIN = 6 };
	const struct gn_past_client *c = o->c;
	struct {
		int64_t requests, series; /* of failures */
	} before = { 0 }, after = { 0 }, *period;
	int64_t last = INT64_MIN;

	for (size_t i = 0; i < o->faults.n; i++)
		if (o->faults.all[i].end > o->end)
			return;
	for (size_t i = 0; o->faults.n && i < c->n; i++) {
		const struct gn_past_request *r = &c->requests[i];
		const bool begins = gn_has_failed(r) && !(i && gn_has_failed(r - 1));

		if (r->ended >= o->faults.all->begin - GN_RECORDING_DELAY && r->sent < times->stretch)
			continue;
		period = r->sent < times->stretch ? &before : &after;
		period->requests++;
		period->series += begins;
		last = begins ? r->sent : last;
	}
	/* One more series is assumed before the faults, in case that period was too short to show any. */
	if (after.series >= SERIES_MIN && last > times->stretch / 2 + o->end / 2 &&
	    after.series * before.requests > 3 * (before.series + 1) * after.requests)
		gn_judge(
			o->result, GN_CHECK_UNJUDGED,
			"the requests of the client %s still failed now and then at %.3f s, far more often than before the faults",
			c->name, gn_in_seconds(last));
}

/* Finds the programs that may only happen to be up at the end ?3. They have kept crashing from the last fault
 * ?1 into the final stretch ?2; or they crash without a fault, and the next crash is not overdue. */
static const char crash_loops[] =
	"SELECT printf('the program of %s kept crashing until %.3f s', name, max(t_ns) / 1e9), id FROM"
	" (SELECT *, iif(EXISTS (SELECT 1 FROM fault AS f WHERE c.t_ns BETWEEN f.t_ns - 1e8 AND ifnull(until_ns, ?3) + 2e9),"
	"   NULL, t_ns) AS calm FROM crash AS c WHERE kind IN ('unexpected', 'tolerated')) JOIN node ON id = node"
	" GROUP BY id HAVING (sum(t_ns >= ?1) > 1 AND max(t_ns) >= ?2)"
	"  OR ?3 - max(t_ns) < 1.5 * (max(calm) - min(calm)) / (count(calm) - 1)";

static void doubt_late_crashes(const struct gn_observation *o, const struct final_times *times)
{
	GN_EACH_OPTIONAL_ROW (
		q, o->db, crash_loops,
		GN_ROW(gn_integer(times->last_fault), gn_integer(times->stretch), gn_integer(o->end)))
		if (gn_is_related(&o->faults, sqlite3_column_int64(q, 1)))
			gn_judge(o->result, GN_CHECK_UNJUDGED, "%s", gn_db_string(q, 0));
}

int gn_judge_crash_loops(sqlite3 *db, struct gn_judgment *j, struct gn_err *err)
{
	int64_t end = 0;

	return gn_run_observed(db, &end, err)
		       ?: gn_judge_doubt(db, crash_loops, GN_ROW(GN_NULL, GN_NULL, gn_integer(end)), j, err);
}

static int examine_recovery(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;
	const struct final_times times = final_times_of(o->db, &o->faults, o->end);
	const int64_t crash = gn_find_unseen_crash(o);
	int64_t outages = 0, down = 0;

	for (const struct gn_pause *p = o->pauses.all; p < o->pauses.all + o->pauses.n; p++) {
		if (!p->is_outage)
			continue;
		/* A reply to a request that was still in flight can arrive after the end. */
		if ((!p->recovered || p->end > o->end) &&
		    !gn_is_brief(p->begin, p->recovered ? o->end : p->end, times.brief_from))
			judge_open_outage(c, p, &times, o->result);
		outages += p->end > times.stretch;
		down += GN_MAX(p->end, times.stretch) - GN_MAX(p->begin, times.stretch);
	}
	/* A service that answers only now and then has short outages, but has not recovered. */
	if (outages > 2 && 2 * down > times.stretch - times.last_fault)
		gn_judge(o->result, GN_CHECK_FAILED,
			 "the client %s had %d outages after %.3f s, for most of the time", c->name,
			 (int)outages, gn_in_seconds(times.stretch));
	for (enum gn_access access = 0; access < GN_ACCESSES; access++)
		if (c->needs[access] || (access == GN_READ_ACCESS && c->n_reads))
			doubt_last_requests(o, access, &times);
	doubt_new_errors(o, &times);
	doubt_late_crashes(o, &times);
	if (crash)
		gn_judge(o->result, GN_CHECK_UNJUDGED, GN_UNSEEN_CRASH, c->name, gn_in_seconds(crash),
			 gn_remedy_for_stop(o));
	if (!c->interval && c->requests[c->n - 1].ended < times.stretch)
		gn_judge(o->result, GN_CHECK_UNJUDGED, GN_SILENT_CLIENT, c->name,
			 gn_in_seconds(c->requests[c->n - 1].ended));
	return 0;
}

int gn_judge_clients(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err)
{
	const struct gn_check check = { .subject = name };
	GN_CLEANUP(gn_observation_done) struct gn_observation o = { .db = db, .check = &check, .result = j };
	const int r = gn_judge_doubt(
		db,
		"SELECT printf('the client %s finished no request', name) FROM client"
		" LEFT JOIN client_total ON client = id WHERE (?1 IS NULL OR name = ?1) AND NOT ifnull(requests, 0)"
		" UNION ALL SELECT 'the client recorded nothing' WHERE NOT EXISTS"
		" (SELECT 1 FROM client WHERE ?1 IS NULL OR name = ?1)",
		GN_ROW(gn_text(name)), j, err);

	return r ? r : gn_observe(&o, INT64_MAX, examine_recovery, err);
}

struct state_search {
	struct gn_judgment *judgment;
	bool any;
};

static int judge_state(sqlite3 *db, const struct gn_state_history *h, void *context, struct gn_err *err)
{
	static const char storm[] =
		"SELECT printf('%s had %d new leaders in the final stretch', ?1, count(*)) FROM state"
		" JOIN state_source USING (node, name) WHERE name = ?1 AND value = leader AND t_ns >= ?2"
		" HAVING count(*) > 3 * max(ifnull(leaders, 1))";
	struct state_search *s = context;
	const int64_t at_end = h->end - 2 * (int64_t)GN_SLOW_POLL;
	const struct final_times times = final_times_of(db, h->faults, h->end);
	const int r =
		gn_judge_agreement(db, h, times.brief_from, s->judgment, err)
			?: gn_judge_doubt(db, storm, GN_ROW(gn_text(h->name), gn_integer(times.stretch)),
					  s->judgment, err);

	s->any = true;
	return r ? r
		 : gn_judge_doubt(db, gn_hanging_polls, GN_HANGING_AFTER(h->name, at_end), s->judgment, err);
}

int gn_judge_states(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err)
{
	struct state_search s = { .judgment = j };
	const int r = gn_states_visit(db, name, judge_state, &s, err);

	if (!s.any)
		gn_judge(j, GN_CHECK_UNJUDGED, "the run recorded no state");
	return r;
}
