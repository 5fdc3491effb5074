/* SPDX-License-Identifier: MIT */
/* Decides how the gaps of a run (store/gaps.h) bear on its checks: which gaps keep a check from being
 * judged, and which faults are gaps because they affected nothing that is checked. */
#include "metrics/evidence.h"
#include "store/gaps.h"
#include "store/service/state_history.h"

/* What the checks of the client or state ?1 depend on, or all checks if that is NULL. */
static const char subjects[] =
	"SELECT -id FROM client WHERE ?1 IS NULL OR name = ?1 OR history IN (SELECT history FROM client WHERE name = ?1)"
	" UNION " GN_OF_STATES
	" UNION SELECT id FROM node WHERE ?1 IS NULL AND (member NOT NULL OR NOT EXISTS"
	" (SELECT 1 FROM client UNION SELECT 1 FROM state_source UNION SELECT 1 FROM node WHERE member NOT NULL))";

/* Return whether a slow network alone can fail the check @c. */
static bool limits_timing(const struct gn_check *c)
{
	if (c->kind->claim != GN_CLAIM_BOUND)
		return false;
	return gn_metrics[c->kind->metric].unit != GN_IN_COUNT;
}

bool gn_check_forbids_wrong_data(const struct gn_check *c)
{
	if (c->kind->claim != GN_CLAIM_BOUND)
		return false;
	const struct gn_metric *m = &gn_metrics[c->kind->metric];

	return m->grave || (m->of_history && !c->bound && m->needs != GN_WITH_REPLICAS);
}

static bool covers_all_nodes(const struct gn_check *c)
{
	return c->kind->claim == GN_CLAIM_EVENTUALLY && c->eventual == GN_EVENTUALLY_READY;
}

/* Return whether all faults that began at @t are unrelated, and there is such a fault. */
static bool is_unrelated_at(const struct gn_recorded_faults *f, int64_t t)
{
	bool any = false;

	for (size_t i = 0; i < f->n_every; i++) {
		if (f->every[i].begin == t && f->every[i].is_related)
			return false;
		any |= f->every[i].begin == t;
	}
	return any;
}

int gn_judge_gaps(sqlite3 *db, const struct gn_check *c, bool needs_all_faults, struct gn_judgment *j,
		  struct gn_err *err)
{
	static const char gaps[] =
		"SELECT " GN_GAP_TEXT_SQL
		", n.id, t_ns, entry FROM gap LEFT JOIN node AS n ON id = node AND n.kind = 'host'"
		" WHERE iif(?1, causes, hides) IN ('all', 'records', ?2, ?4, ?5) AND (?3 OR entry IS NULL) ORDER BY gap.rowid";
	const bool has_failed = j->outcome == GN_CHECK_FAILED;
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };
	int r = 0;

	if (j->outcome == GN_CHECK_UNJUDGED)
		return 0;
	GN_EACH_ROW (q, db, gaps,
		     GN_ROW(gn_integer(has_failed), gn_text(limits_timing(c) ? "timing" : ""),
			    gn_integer(needs_all_faults),
			    gn_text(gn_check_forbids_wrong_data(c) ? "" : "progress"),
			    gn_text(c->percentile ? "latency" : "")),
		     r, err) {
		if (!f.all)
			r = gn_recorded_faults_read(db, &f, err)
				    ?: gn_faults_select(db, &f, subjects, gn_text(c->subject), err);
		const bool is_unrelated =
			gn_db_is_null(q, 1)
				? !gn_db_is_null(q, 3) && is_unrelated_at(&f, gn_time_column(q, 2))
				: !gn_is_related(&f, sqlite3_column_int64(q, 1));
		const struct gn_judgment before = *j;

		if (is_unrelated && !covers_all_nodes(c))
			continue;
		j->outcome = GN_CHECK_PASSED;
		gn_judge(j, GN_CHECK_UNJUDGED, "%s%s%s", gn_db_string(q, 0),
			 has_failed ? "; this may have caused the result: " : "", before.why);
		break;
	}
	return r;
}

#define IDLE_AT "t_ns = ? AND entry NOT NULL AND kind IN ('idle network fault', 'futile action')"

int gn_escalate_idle_faults(sqlite3 *db, struct gn_err *err)
{
	static const char idle[] =
		"SELECT 1 FROM gap, fault_packets WHERE " IDLE_AT " AND fault = ? AND met = 0";
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };

	if (!gn_db_number(db, "SELECT 1 FROM client", GN_NO_ARGS))
		return 0;
	int r = gn_recorded_faults_read(db, &f, err)
			?: gn_faults_select(db, &f, GN_OF_CLIENTS("1"), GN_NULL, err);

	for (size_t i = 0; i < f.n; i++)
		if (!gn_db_number(db, idle, GN_ROW(gn_integer(f.all[i].begin), gn_integer(f.all[i].id))))
			return r;
	for (size_t i = 0; !r && i < f.n; i++)
		r = gn_db_execute(
			db,
			"UPDATE gap SET hides = 'records', remedy = ifnull(remedy, 'check its nodes') WHERE " IDLE_AT,
			GN_ROW(gn_integer(f.all[i].begin)), err);
	return r;
}

int gn_record_unrelated_faults(sqlite3 *db, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };

	for (const struct gn_check *c = t->checks; c < t->checks + t->n_checks; c++)
		if (!gn_check_is_bound(c) || covers_all_nodes(c))
			return 0;
	int r = gn_recorded_faults_read(db, &f, err) ?: gn_faults_select(db, &f, subjects, GN_NULL, err);

	for (size_t i = 0; !r && i < f.n_every; i++)
		if (!f.every[i].is_related)
			r = gn_db_add_gap(db,
					  (struct gn_gap){ GN_GAP_UNRELATED_FAULT, f.every[i].begin, GN_NONE,
							   .subject = f.every[i].title },
					  err);
	return r;
}
