/* SPDX-License-Identifier: MIT */
#include "live/checks/bounds.h"

#include <string.h>

#include "live/checks/checks.h"
#include "report/numbers.h"
#include "store/service/metrics.h"
#include "topo/check.h"

static const enum gn_service_metric metrics[GN_CLAIMS] = {
	[GN_CLAIM_MAX_OUTAGE] = GN_SERVICE_OUTAGE,	     [GN_CLAIM_MAX_DOWNTIME] = GN_SERVICE_DOWNTIME,
	[GN_CLAIM_MAX_ERROR_RATE] = GN_SERVICE_ERROR_RATE,   [GN_CLAIM_MAX_LATENCY] = GN_SERVICE_P99,
	[GN_CLAIM_MAX_LOST_WRITES] = GN_SERVICE_LOST_WRITES, [GN_CLAIM_AGREE_WITHIN] = GN_SERVICE_AGREEMENT,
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

/* Leave @why empty if the check passes. */
static int judge(const struct gn_check *c, sqlite3 *db, struct gn_err *why, struct gn_err *err)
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
						       : "the client recorded nothing");
	else if (v.value > c->bound)
		gn_fail(why, 0, "%s%s%s%s", *v.unknown ? "at least " : "", format(text, metric, v.value),
			*v.unknown ? "; " : "", v.unknown);
	else if (*v.unknown)
		gn_fail(why, 0, "%s", v.unknown);
	else if (gn_run_meta(db, "ended_by", text, sizeof(text)) && !strcmp(text, "failure"))
		gn_fail(why, 0, "cannot be judged: the run failed");
	return 0;
}

int gn_checks_evaluate_bounds(const struct gn_topology *t, sqlite3 *db, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; !r && i < t->n_checks; i++) {
		const struct gn_check *c = &t->checks[i];
		struct gn_value values[GN_CHECK_COLUMNS];
		struct gn_err why = { "" };

		if (!gn_check_is_bound(c))
			continue;
		r = judge(c, db, &why, err);
		if (!r)
			r = gn_db_execute(db, "INSERT INTO grade VALUES(?, ?, ?, ?, ?, ?, ?)",
					  gn_check_row(t, i, *why.text ? why.text : NULL, values), err);
	}
	return r;
}
