/* SPDX-License-Identifier: MIT */
#include "judge/judge.h"

#include "judge/network.h"
#include "judge/no_effect.h"
#include "judge/steps.h"
#include "util/duration.h"

static const char *format(char out[GN_NUMBER_MAX], enum gn_metric_id metric, double value)
{
	if (gn_metrics[metric].unit == GN_IN_NS)
		return gn_duration(out, (int64_t)value);
	if (gn_metrics[metric].unit == GN_IN_FRACTION)
		snprintf(out, GN_NUMBER_MAX, "%.4g %%", 100 * value);
	else
		snprintf(out, GN_NUMBER_MAX, "%.0f", value);
	return out;
}

/* A limit is violated if even the best value exceeds it, and in doubt if the worst one does. */
static void compare_with_limit(const struct gn_check *c, const struct gn_measurement *estimate,
			       const struct gn_bounds *b, struct gn_evidence *e)
{
	const enum gn_metric_id metric = c->kind->metric;
	const char *remark = *estimate->detail ? estimate->detail : estimate->unknown;
	/* If the check names no number, a count would stand in its reason without a noun. */
	const bool names_number = c->kind->phrase && (c->bound || c->kind->needs != GN_WITH_LIST_APPEND);
	char text[GN_NUMBER_MAX];

	e->margin = b->margin;
	if (b->best > c->bound && !names_number)
		gn_note(&e->violation, "%s", estimate->detail);
	else if (b->best > c->bound)
		gn_note(&e->violation, "%s%s%s%s", *estimate->unknown ? "at least " : "",
			format(text, metric, estimate->value), *remark ? "; " : "", remark);
	else if (b->worst > c->bound)
		gn_note(&e->doubt, "%s", b->why);
	else if (isnan(estimate->value))
		gn_note(&e->doubt, "%s", gn_metrics[metric].absent ?: "the client recorded nothing");
	else if (estimate->value > c->bound)
		gn_note(&e->doubt,
			"the estimate is %s, which the records do not prove; raise the client's rate",
			format(text, metric, estimate->value));
}

static int measure(sqlite3 *db, const struct gn_check *c, struct gn_measurement *ret, struct gn_err *err)
{
	return c->percentile ? gn_metric_measure_latency(db, c->subject, c->percentile, ret, err)
			     : gn_metric_measure(db, c->kind->metric, c->subject, ret, err);
}

static int examine_final_state(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
			       struct gn_evidence *e, struct gn_err *err)
{
	switch (c->eventual) {
	case GN_EVENTUALLY_SERVED:
		return gn_examine_clients(db, c, e, err);
	case GN_EVENTUALLY_READY:
		gn_final_evidence_read(db, c->eventual, e);
		return gn_examine_crash_loops(db, e, err);
	case GN_EVENTUALLY_AGREED:
		if (!c->subject && gn_topology_has(t, GN_WITH_MEMBERSHIP, NULL))
			gn_final_evidence_read(db, c->eventual, e);
		return gn_topology_has(t, GN_WITH_STATE, c->subject) ? gn_examine_states(db, c, e, err) : 0;
	case GN_EVENTUALLY_INFORMED:
		gn_final_evidence_read(db, c->eventual, e);
	}
	return 0;
}

/* The network is gone by now. Its last probes (network.h) have left a provisional grade. */
static int read_probes(sqlite3 *db, uint32_t check, struct gn_evidence *e, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, "SELECT outcome, reason FROM grade WHERE id = ?", GN_ROW(gn_id(check)), r, err) {
		const enum gn_check_outcome outcome = gn_check_outcome_named(gn_db_string(q, 0));

		if (outcome != GN_CHECK_PASSED)
			gn_note(outcome == GN_CHECK_FAILED ? &e->violation : &e->doubt, "%s",
				gn_judgment_cause(gn_db_string(q, 1)));
		return 0;
	}
	gn_note(&e->doubt, "the run ended before this check");
	return r;
}

/* Measure, bound, apply the gaps, and decide. Only a limit has a number to bound. */
int gn_judge_check(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
		   enum gn_standard standard, struct gn_judgment *ret, struct gn_err *err)
{
	struct gn_evidence e = { 0 };
	struct gn_measurement estimate;
	struct gn_bounds bounds;
	int r;

	if (!gn_check_uses_records(c)) {
		r = read_probes(db, (uint32_t)(c - t->checks), &e, err);
	} else if (c->kind->claim == GN_CLAIM_EVENTUALLY) {
		r = examine_final_state(t, c, db, &e, err);
	} else {
		r = measure(db, c, &estimate, err) ?: gn_bound_metric(t, db, c, &estimate, &bounds, err);
		if (!r)
			compare_with_limit(c, &estimate, &bounds, &e);
	}
	r = r ?: gn_examine_audit(t, c, db, &e, err);
	r = r ?: gn_apply_gaps(db, c, standard, &e, err);
	if (!r && standard == GN_AS_WRITTEN && gn_check_limits(c, GN_METRIC_LOST_WRITES))
		r = gn_examine_exposure(t, c, db, &e, err);
	*ret = gn_decide(&e);
	return r;
}

struct gn_judgment gn_judge_probes(const struct gn_probed_network *net, const struct gn_check *c)
{
	struct gn_evidence e = { 0 };

	if (c->failure_reason)
		gn_note(&e.violation, "%s", c->failure_reason);
	else if (gn_check_pings(c))
		gn_examine_pings(net, c, &e);
	else
		gn_examine_addresses(net, c, &e);
	return gn_decide(&e);
}

struct gn_judgment gn_judge_simulated(const struct gn_topology *t, const struct gn_check *c,
				      const struct gn_simulated_evidence *s, enum gn_standard standard)
{
	struct gn_evidence e = { 0 };

	if (c->failure_reason) /* no fault has caused that, so it is not a finding of a hunt */
		gn_note(standard == GN_AS_WRITTEN ? &e.violation : &e.doubt, "%s", c->failure_reason);
	else if (s->is_complete && c->kind->claim == GN_CLAIM_EVENTUALLY &&
		 gn_checks_eventually(t, c->eventual))
		e = s->of[c->eventual];
	else
		gn_note(&e.doubt, "the simulation did not evaluate this check");
	if (standard == GN_AS_WRITTEN && s->missed.exists)
		gn_note(&e.doubt, "%s", s->missed.text);
	return gn_decide(&e);
}

static int record_claim(sqlite3 *db, uint32_t check, const struct gn_check *c, struct gn_err *err)
{
	static const char *const eventuals[GN_EVENTUALS] = {
		[GN_EVENTUALLY_AGREED] = "agreed", [GN_EVENTUALLY_SERVED] = "served"
	};
	const char *metric = c->kind->claim == GN_CLAIM_EVENTUALLY ? eventuals[c->eventual]
			     : c->kind->claim == GN_CLAIM_BOUND	   ? gn_metrics[c->kind->metric].key
								   : NULL;

	return gn_db_execute(db, "REPLACE INTO claim VALUES(?, ?, ?, ?)",
			     GN_ROW(gn_id(check), gn_text(metric), gn_text(c->subject),
				    gn_integer(gn_check_forbids_wrong_data(c))),
			     err);
}

int gn_judge_run(const struct gn_topology *t, sqlite3 *db, struct gn_err *err)
{
	int r = t->n_checks && !t->until_command ? gn_record_unrelated_faults(db, t, err) : 0;

	if (!r && t->n_checks)
		r = gn_no_effect_escalate(db, err);
	r = r ?: gn_record_failed_audits(db, t, err);
	for (uint32_t i = 0; !r && i < t->n_checks; i++) {
		const struct gn_check *c = &t->checks[i];
		struct gn_value values[GN_CHECK_COLUMNS];
		struct gn_judgment j;

		r = gn_judge_check(t, c, db, GN_AS_WRITTEN, &j, err);
		r = r
			    ?: gn_db_execute(db, "REPLACE INTO grade VALUES(?, ?, ?, ?, ?, ?, ?, ?)",
					     gn_check_row(c, i, &j, values), err);
		if (!r && gn_check_uses_records(c))
			r = record_claim(db, i, c, err);
	}
	return r;
}
