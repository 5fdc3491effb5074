/* SPDX-License-Identifier: MIT */
/* Examines whether a service had recovered by the end of a run: its clients succeed again, its nodes agree on
 * their states, and its programs have stopped crashing. */
#include "judge/observation.h"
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

/* Return whether a disturbance from @begin to the @end of the observation is too brief to be a violation. */
static bool is_brief(int64_t begin, int64_t end, const struct final_times *times)
{
	return begin > times->brief_from && end - begin < GN_BRIEF;
}

/* Note a doubt, and return true, if the run ended inside a temporary fault that can explain a disturbance
 * from the time @begin on. A service must recover in spite of a mere delay or loss. */
static bool doubt_early_end(const struct gn_recorded_faults *f, int64_t begin, struct gn_evidence *e)
{
	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++)
		if (x->is_unfinished && x->begin <= begin + GN_BRIEF &&
		    (x->what != GN_ACTION_SET || gn_fault_is_separating(f, x))) {
			gn_note(&e->doubt, "the run ended during %s; raise the duration", x->title);
			return true;
		}
	return false;
}

/* ---- clients and programs ---- */

/* Return the kind of request of which none succeeded during the outage @p. */
static const char *what_failed(const struct gn_past_client *c, const struct gn_pause *p)
{
	for (size_t i = p->symptom.after; i-- > p->symptom.first;)
		if (c->requests[i].failing && c->requests[i].outcome == GN_PAST_OK)
			return gn_access_names[c->requests[i].failing];
	return gn_access_names[GN_ANY_ACCESS];
}

static void examine_open_outage(const struct gn_past_client *c, const struct gn_pause *p,
				const struct final_times *times, struct gn_evidence *e)
{
	if (times->last_fault && p->end < times->stretch) {
		gn_note(&e->doubt, "the client %s stopped before the service had time to recover", c->name);
	} else if (p->errors > 1 || (c->reported && c->interval && p->end - p->begin >= 2 * c->interval)) {
		gn_note(&e->violation, "no %s of the client %s succeeded after %.3f s", what_failed(c, p),
			c->name, gn_in_seconds(p->begin));
		e->margin = fmax(e->margin, (double)(p->end - p->begin - GN_BRIEF));
	} else {
		gn_note(&e->doubt,
			"the client %s has had no reply since %.3f s, but at most one request failed",
			c->name, gn_in_seconds(p->begin));
	}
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
		gn_note(&o->evidence->doubt, "the client %s had no successful %s after the last fault; %s",
			c->name, gn_access_names[access], gn_remedy_for_stop(o));
	else if (failures > usual || aborted > succeeded + GN_BRIEF)
		gn_note(&o->evidence->doubt, "no %s of the client %s succeeded after %.3f s; %s",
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
		gn_note(&o->evidence->doubt,
			"the requests of the client %s still failed now and then at %.3f s, far more often than before the faults",
			c->name, gn_in_seconds(last));
}

/* The crashes of one program. */
struct crashes {
	int64_t last, after_faults;
	int64_t calm, first_calm, last_calm; /* those that no fault explains */
};

static void add_crash(struct crashes *c, int64_t t, const struct gn_recorded_faults *f, int64_t last_fault)
{
	const int64_t before = 100 * GN_MSEC,
		      after = 2 * GN_SEC; /* a fault explains a crash this close to it */

	c->last = t;
	c->after_faults += t >= last_fault;
	for (size_t i = 0; i < f->n_every; i++)
		if (t + before >= f->every[i].begin && t - after <= f->every[i].end)
			return;
	if (!c->calm++)
		c->first_calm = t;
	c->last_calm = t;
}

/* Return whether the program may only happen to be up at the @end. */
static bool may_crash_again(const struct crashes *c, int64_t stretch, int64_t end)
{
	const bool has_kept_crashing = c->after_faults > 1 && c->last >= stretch;
	const double interval =
		(double)(c->last_calm - c->first_calm) / (double)GN_MAX(c->calm - 1, (int64_t)1);
	const bool is_periodic = c->calm > 1 && (double)(end - c->last) < 1.5 * interval;

	return has_kept_crashing || is_periodic;
}

/* Examine the programs on which the client o->c depends, or all programs if there is no client. */
static void doubt_crash_loops(const struct gn_observation *o, const struct final_times *times)
{
	static const char sql[] =
		"SELECT id, name, t_ns, id IS lead(id) OVER (ORDER BY id, t_ns) FROM crash JOIN node"
		" ON id = node WHERE crash.kind IN ('unexpected', 'tolerated') ORDER BY id, t_ns";
	struct crashes c = { 0 };

	GN_EACH_OPTIONAL_ROW (q, o->db, sql, GN_NO_ARGS) {
		const bool has_more = sqlite3_column_int(q, 3);

		add_crash(&c, gn_time_column(q, 2), &o->faults, times->last_fault);
		if (has_more)
			continue;
		if (may_crash_again(&c, times->stretch, o->end) &&
		    (!o->c || gn_is_related(&o->faults, sqlite3_column_int64(q, 0))))
			gn_note(&o->evidence->doubt, "the program of %s kept crashing until %.3f s",
				gn_db_string(q, 1), gn_in_seconds(c.last));
		c = (struct crashes){ 0 };
	}
}

/* gn_examine_readiness() has covered the final stretch. */
int gn_examine_crash_loops(sqlite3 *db, struct gn_evidence *e, struct gn_err *err)
{
	GN_CLEANUP(gn_observation_done) struct gn_observation o = { .db = db, .evidence = e };
	const int r = gn_run_observed(db, &o.end, err) ?: gn_recorded_faults_read(db, &o.faults, err);

	if (!r)
		doubt_crash_loops(&o, &(struct final_times){ .stretch = INT64_MAX });
	return r;
}

static void examine_recovery(const struct gn_observation *o)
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
		    !is_brief(p->begin, p->recovered ? o->end : p->end, &times) &&
		    !doubt_early_end(&o->faults, p->begin, o->evidence))
			examine_open_outage(c, p, &times, o->evidence);
		outages += p->end > times.stretch;
		down += GN_MAX(p->end, times.stretch) - GN_MAX(p->begin, times.stretch);
	}
	/* A service that answers only now and then has short outages, but has not recovered. */
	const int64_t excess = down - (times.stretch - times.last_fault) / 2;

	if (outages > 2 && excess > 0 && !doubt_early_end(&o->faults, times.stretch, o->evidence)) {
		o->evidence->margin = fmax(o->evidence->margin, (double)excess / (double)outages);
		gn_note(&o->evidence->violation,
			"the client %s had %d outages after %.3f s, for most of the time", c->name,
			(int)outages, gn_in_seconds(times.stretch));
	}
	for (enum gn_access access = 0; access < GN_ACCESSES; access++)
		if (c->needs[access] || (access == GN_READ_ACCESS && c->n_reads))
			doubt_last_requests(o, access, &times);
	doubt_new_errors(o, &times);
	doubt_crash_loops(o, &times);
	if (crash)
		gn_note(&o->evidence->doubt, GN_UNSEEN_CRASH, c->name, gn_in_seconds(crash),
			gn_remedy_for_stop(o));
	if (!c->interval && c->requests[c->n - 1].ended < times.stretch)
		gn_note(&o->evidence->doubt, GN_SILENT_CLIENT, c->name,
			gn_in_seconds(c->requests[c->n - 1].ended));
}

int gn_examine_clients(sqlite3 *db, const struct gn_check *c, struct gn_evidence *e, struct gn_err *err)
{
	static const char totals[] =
		"SELECT name, requests FROM client LEFT JOIN client_total ON client = id WHERE " GN_NAMED;
	GN_CLEANUP(gn_observation_done) struct gn_observation o = { .db = db, .check = c, .evidence = e };
	bool any = false;
	int r = 0;

	GN_EACH_ROW (q, db, totals, GN_ROW(gn_text(c->subject)), r, err) {
		any = true;
		if (!sqlite3_column_int64(q, 1))
			gn_note(&e->doubt, "the client %s finished no request", gn_db_string(q, 0));
	}
	if (!any)
		gn_note(&e->doubt, "the client recorded nothing");
	return r ?: gn_observe(&o, INT64_MAX, examine_recovery, err);
}

/* ---- states ---- */

static int examine_agreement(sqlite3 *db, const struct gn_state_history *h, const struct final_times *times,
			     struct gn_evidence *e, struct gn_err *err)
{
	struct gn_final_agreement a;
	const int r = gn_final_agreement_read(db, h, &a, err);

	if (r || a.last.degree == GN_NODES_AGREE || is_brief(a.since, h->end, times))
		return r;
	if (!a.had_value)
		gn_note(&e->doubt, "the state %s never had a value", h->name);
	else if (a.is_divided)
		gn_note(&e->doubt, "the network is still divided at the end");
	else if (!doubt_early_end(h->faults, a.since, e))
		gn_note(a.last.degree == GN_NODES_DISAGREE ? &e->violation : &e->doubt, "%s", a.last.why);
	return 0;
}

/* Nodes that keep electing may only happen to agree at the end. */
static int doubt_elections(sqlite3 *db, const char *name, const struct final_times *times,
			   struct gn_evidence *e, struct gn_err *err)
{
	enum { ELECTIONS_MAX = 3 }; /* for each expected leader */
	static const char sql[] =
		"SELECT count(*), max(ifnull(leaders, 1)) FROM state JOIN state_source USING (node, name)"
		" WHERE value = leader AND name = ? AND t_ns >= ?";
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_ROW(gn_text(name), gn_integer(times->stretch)), r, err) {
		const int elected = sqlite3_column_int(q, 0), expected = sqlite3_column_int(q, 1);

		if (elected > (int64_t)ELECTIONS_MAX * expected)
			gn_note(&e->doubt, "%s had %d new leaders in the final stretch", name, elected);
	}
	return r;
}

struct state_search {
	struct gn_evidence *evidence;
	bool any;
};

static int examine_state(sqlite3 *db, const struct gn_state_history *h, void *search, struct gn_err *err)
{
	struct state_search *s = search;
	const struct final_times times = final_times_of(db, h->faults, h->end);
	int r = examine_agreement(db, h, &times, s->evidence, err);

	s->any = true;
	r = r ?: doubt_elections(db, h->name, &times, s->evidence, err);
	return r
		       ?: gn_find_hanging_poll(db, h->name, h->end - 2 * (int64_t)GN_SLOW_POLL,
					       &s->evidence->doubt, err);
}

int gn_examine_states(sqlite3 *db, const struct gn_check *c, struct gn_evidence *e, struct gn_err *err)
{
	struct state_search s = { .evidence = e };
	const int r = gn_states_visit(db, c->subject, examine_state, &s, err);

	if (!s.any)
		gn_note(&e->doubt, "the run recorded no state");
	return r;
}
