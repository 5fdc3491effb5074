/* SPDX-License-Identifier: MIT */
#include "live/checks/bounds.h"

#include <string.h>

#include "report/numbers.h"
#include "store/service/metrics.h"
#include "store/service/recovery.h"

static const enum gn_service_metric metrics[GN_CLAIMS] = {
	[GN_CLAIM_MAX_OUTAGE] = GN_SERVICE_OUTAGE,
	[GN_CLAIM_MAX_DOWNTIME] = GN_SERVICE_DOWNTIME,
	[GN_CLAIM_MAX_ERROR_RATE] = GN_SERVICE_ERROR_RATE,
	[GN_CLAIM_MAX_LATENCY] = GN_SERVICE_P99,
	[GN_CLAIM_MAX_LOST_WRITES] = GN_SERVICE_LOST_WRITES,
	[GN_CLAIM_AGREE_WITHIN] = GN_SERVICE_AGREEMENT,
	[GN_CLAIM_MAX_NEEDLESS_ELECTIONS] = GN_SERVICE_NEEDLESS_ELECTIONS,
};

static const char *format(char out[GN_NUMBER_MAX], enum gn_service_metric metric, double value)
{
	if (gn_service_metric_kinds[metric].is_time)
		return gn_duration(out, (int64_t)value);
	if (metric == GN_SERVICE_ERROR_RATE)
		snprintf(out, GN_NUMBER_MAX, "%.4g %%", 100 * value);
	else
		snprintf(out, GN_NUMBER_MAX, "%.0f", value);
	return out;
}

static int judge_bound(const struct gn_check *c, sqlite3 *db, enum gn_check_outcome *ret, struct gn_err *why,
		       struct gn_err *err)
{
	const enum gn_service_metric metric = metrics[c->claim];
	struct gn_service_value v;
	char text[GN_NUMBER_MAX];
	const int r = metric == GN_SERVICE_P99 ? gn_service_latency(db, c->subject, c->percentile, &v, err)
					       : gn_service_measure(db, metric, c->subject, &v, err);

	if (r)
		return r;
	if (isnan(v.value))
		gn_fail(why, 0, "cannot be judged: %s",
			metric == GN_SERVICE_AGREEMENT ? "no fault happened to nodes that had a state"
			: metric == GN_SERVICE_NEEDLESS_ELECTIONS ? "no state was a role with a single leader"
								  : "the client recorded nothing");
	else if (v.value > c->bound)
		gn_fail(why, 0, "%s%s%s%s", *v.unknown ? "at least " : "", format(text, metric, v.value),
			*v.unknown || *v.detail ? "; " : "", *v.unknown ? v.unknown : v.detail);
	else if (*v.unknown)
		gn_fail(why, 0, "%s", v.unknown);
	*ret = v.value > c->bound ? GN_CHECK_FAILED : *why->text ? GN_CHECK_UNJUDGED : GN_CHECK_PASSED;
	return 0;
}

int gn_check_judge_record(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
			  enum gn_check_outcome *ret, struct gn_err *why, struct gn_err *err)
{
	const bool agreed = c->eventual == GN_EVENTUALLY_AGREED;
	struct gn_judgment j = { 0 };
	int r = 0;

	*why->text = '\0';
	if (c->claim != GN_CLAIM_EVENTUALLY)
		return judge_bound(c, db, ret, why, err);
	if (c->eventual == GN_EVENTUALLY_INFORMED || (agreed && !c->subject && gn_has_membership(t)))
		gn_judge_recorded(db, c->eventual, &j);
	if (agreed && gn_has_state(t, c->subject))
		r = gn_judge_states(db, c->subject, &j, err);
	if (c->eventual == GN_EVENTUALLY_SERVED)
		r = gn_judge_clients(db, c->subject, &j, err);
	*ret = j.outcome;
	return gn_fail(why, r, "%s", j.why);
}

int gn_checks_evaluate_bounds(const struct gn_topology *t, sqlite3 *db, struct gn_err *err)
{
	char ended_by[16];
	int r = 0;

	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	for (uint32_t i = 0; !r && i < t->n_checks; i++) {
		const struct gn_check *c = &t->checks[i];
		struct gn_value values[GN_CHECK_COLUMNS];
		enum gn_check_outcome outcome;
		struct gn_err why = { "" };

		if (!gn_check_is_bound(c))
			continue;
		r = gn_check_judge_record(t, c, db, &outcome, &why, err);
		if (!r && outcome == GN_CHECK_PASSED && !strcmp(ended_by, "failure"))
			gn_fail(&why, 0, "cannot be judged: the run failed");
		if (!r)
			r = gn_db_execute(db, "INSERT INTO grade VALUES(?, ?, ?, ?, ?, ?, ?)",
					  gn_check_row(t, i, *why.text ? why.text : NULL, values), err);
	}
	return r;
}
