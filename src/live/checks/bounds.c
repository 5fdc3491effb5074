/* SPDX-License-Identifier: MIT */
#include "live/checks/bounds.h"

#include "metrics/evidence.h"
#include "report/format.h"
#include "store/gaps.h"
#include "store/membership/final_state.h"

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

/* A check fails if the best value exceeds its limit, and passes if the worst one does not. */
static int judge_bound(const struct gn_check *c, sqlite3 *db, struct gn_judgment *j, struct gn_err *err)
{
	const enum gn_metric_id metric = c->kind->metric;
	struct gn_measurement v;
	char text[GN_NUMBER_MAX];
	int r = c->percentile ? gn_metric_measure_latency(db, c->subject, c->percentile, &v, err)
			      : gn_metric_measure(db, metric, c->subject, &v, err);

	struct gn_bounds b = { .best = v.value,
			       .worst = !*v.unknown	? 0
					: v.at_most > 0 ? v.at_most
							: INFINITY };

	snprintf(b.why, sizeof(b.why), "%s", v.unknown);
	if (!r && gn_metrics[metric].bound)
		r = gn_metrics[metric].bound(db, c, &b, err);
	if (r)
		return r;
	if (b.best > c->bound && !c->kind->phrase)
		gn_judge(j, GN_CHECK_FAILED, "%s", v.detail);
	else if (b.best > c->bound)
		gn_judge(j, GN_CHECK_FAILED, "%s%s%s%s", *v.unknown ? "at least " : "",
			 format(text, metric, v.value), *v.unknown || *v.detail ? "; " : "",
			 *v.detail ? v.detail : v.unknown);
	else if (b.worst > c->bound)
		gn_judge(j, GN_CHECK_UNJUDGED, "%s", b.why);
	else if (isnan(v.value))
		gn_judge(j, GN_CHECK_UNJUDGED, "%s",
			 gn_metrics[metric].absent ?: "the client recorded nothing");
	else if (v.value > c->bound)
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "the estimate is %s, which the records do not prove; raise the client's rate",
			 format(text, metric, v.value));
	return 0;
}

static int judge_eventual(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
			  struct gn_judgment *j, struct gn_err *err)
{
	const bool agreed = c->eventual == GN_EVENTUALLY_AGREED;

	if (c->eventual == GN_EVENTUALLY_SERVED)
		return gn_judge_clients(db, c->subject, j, err);
	if (!agreed || (!c->subject && gn_topology_has(t, GN_WITH_MEMBERSHIP, NULL)))
		gn_judge_recorded(db, c->eventual, j);
	if (c->eventual == GN_EVENTUALLY_READY)
		return gn_judge_crash_loops(db, j, err);
	return agreed && gn_topology_has(t, GN_WITH_STATE, c->subject)
		       ? gn_judge_states(db, c->subject, j, err)
		       : 0;
}

static int judge(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db, struct gn_judgment *j,
		 struct gn_err *err)
{
	return c->kind->claim == GN_CLAIM_EVENTUALLY ? judge_eventual(t, c, db, j, err)
						     : judge_bound(c, db, j, err);
}

int gn_check_judge_record(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
			  enum gn_check_outcome *ret, struct gn_err *why, struct gn_err *err)
{
	struct gn_judgment j = { 0 };
	int r = judge(t, c, db, &j, err);

	if (!r && !gn_run_meta_int(db, "end_is_proposed", 0)) /* a longer run would close no gap */
		r = gn_judge_gaps(db, c, false, &j, err);
	*ret = j.outcome;
	return gn_fail(why, r, "%s", j.why);
}

/* A run proves nothing unless it went as the file says. A hunt has its own rules for that. */
static int judge_course(sqlite3 *db, const struct gn_check *c, struct gn_judgment *j, struct gn_err *err)
{
	if (gn_run_meta_is(db, "ended_by", "failure"))
		gn_judge(j, GN_CHECK_UNJUDGED, "the run failed");
	return gn_judge_gaps(db, c, true, j, err);
}

/* The running network has left a row for this check, unless the run failed. Make @j unjudged if that row is
 * missing, or is a pass without one of the faults. */
static int judge_network(sqlite3 *db, uint32_t check, struct gn_judgment *j, struct gn_err *err)
{
	return gn_judge_doubt(
		db,
		"SELECT 'the run ended before this check' WHERE ?1 NOT IN (SELECT id FROM grade)"
		" UNION ALL SELECT " GN_GAP_TEXT_SQL " FROM gap, grade"
		" WHERE id = ?1 AND passed AND kind IN ('missed fault', 'masked fault')",
		GN_ROW(gn_id(check)), j, err);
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

int gn_checks_evaluate_bounds(const struct gn_topology *t, sqlite3 *db, struct gn_err *err)
{
	int r = t->n_checks && !t->until_command ? gn_record_unrelated_faults(db, t, err) : 0;

	if (!r && t->n_checks)
		r = gn_escalate_idle_faults(db, err);
	for (uint32_t i = 0; !r && i < t->n_checks; i++) {
		const struct gn_check *c = &t->checks[i];
		struct gn_value values[GN_CHECK_COLUMNS];
		struct gn_judgment j = { 0 };

		r = gn_check_is_bound(c) ? judge(t, c, db, &j, err) ?: judge_course(db, c, &j, err)
					 : judge_network(db, i, &j, err);
		if (!r && (gn_check_is_bound(c) || j.outcome == GN_CHECK_UNJUDGED))
			r = gn_db_execute(db, "REPLACE INTO grade VALUES(?, ?, ?, ?, ?, ?, ?, ?)",
					  gn_check_row(t, i, j.why, values), err);
		if (!r && gn_check_is_bound(c))
			r = record_claim(db, i, c, err);
	}
	return r;
}
