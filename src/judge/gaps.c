/* SPDX-License-Identifier: MIT */
/* Decides how the gaps of a run (store/gaps.h) bear on its checks: which gaps keep a check from being
 * judged, and which faults are gaps because they affected nothing that is checked. */
#include <string.h>

#include "judge/steps.h"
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
	return c->kind->claim == GN_CLAIM_BOUND && gn_metrics[c->kind->metric].unit != GN_IN_COUNT;
}

bool gn_check_forbids_wrong_data(const struct gn_check *c)
{
	if (c->kind->claim != GN_CLAIM_BOUND)
		return false;
	const struct gn_metric *m = &gn_metrics[c->kind->metric];
	const bool counts_damaged_data = m->grave; /* such as lost writes */
	const bool forbids_wrong_reads = m->of_history && !c->bound && m->needs != GN_WITH_REPLICAS;

	return counts_damaged_data || forbids_wrong_reads;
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

/* A gap without a host or a fault may concern anything. */
static bool is_related(const struct gn_recorded_faults *f, const struct gn_recorded_gap *gap)
{
	return gap->host ? gn_is_related(f, gap->host) : !gap->entry || !is_unrelated_at(f, gap->t);
}

static bool is_in_scope(const struct gn_check *c, enum gn_gap_scope scope)
{
	switch (scope) {
	case GN_SCOPE_ALL:
	case GN_SCOPE_RECORDS:
		return true;
	case GN_SCOPE_PROGRESS:
		return !gn_check_forbids_wrong_data(c);
	case GN_SCOPE_TIMING:
		return limits_timing(c);
	case GN_SCOPE_LATENCY:
		return c->percentile;
	default:
		return false;
	}
}

/*
 * Return by how many ns an invalid run may have lengthened a period that a client has seen. If only the
 * clients were late, that is their lateness at both ends. It has no bound if the cluster was disturbed too,
 * or if a late request had less than half of its timeout left.
 */
static double distortion_of(sqlite3 *db)
{
	const int64_t timeout = gn_db_number(db, "SELECT min(timeout_ns) FROM client", GN_NO_ARGS);
	double lateness = INFINITY;

	GN_EACH_OPTIONAL_ROW (q, db, "SELECT what, value, verdict = 'invalid' FROM fidelity", GN_NO_ARGS) {
		const char *measure = gn_db_string(q, 0);
		const bool is_invalid = sqlite3_column_int(q, 2);

		if (!strcmp(measure, "client_lateness_any"))
			lateness = sqlite3_column_double(q, 1);
		else if (is_invalid &&
			 !gn_has_word("client_lateness_p99 client_lateness_max nodes_lost", measure))
			return INFINITY;
	}
	return 2 * lateness < (double)timeout ? 2 * lateness : INFINITY;
}

static bool may_have_caused(sqlite3 *db, const struct gn_recorded_gap *gap, const struct gn_check *c,
			    const struct gn_evidence *e)
{
	return e->violation.exists && is_in_scope(c, gap->causes) &&
	       (gap->kind != GN_GAP_INVALID_RUN || e->margin <= distortion_of(db));
}

static int apply_to_records(sqlite3 *db, const struct gn_check *c, enum gn_standard standard,
			    const struct gn_recorded_gaps *gaps, struct gn_evidence *e, struct gn_err *err)
{
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };
	int r = 0;

	if (standard == GN_AS_WRITTEN && gn_run_meta_is(db, "ended_by", "failure") &&
	    !gn_run_meta_is(db, "failure", "assertion"))
		gn_note(&e->doubt, "the run failed");
	if (gaps->n)
		r = gn_faults_select(db, &f, subjects, gn_text(c->subject), err);
	for (size_t i = 0; !r && i < gaps->n; i++) {
		const struct gn_recorded_gap *gap = &gaps->all[i];
		const bool may_hide = !e->doubt.exists && is_in_scope(c, gap->hides);
		const bool excuses = may_have_caused(db, gap, c, e);
		const bool is_left_to_hunt = gap->entry && standard == GN_AS_EXECUTED;

		if ((!may_hide && !excuses) || is_left_to_hunt ||
		    (!covers_all_nodes(c) && !is_related(&f, gap)))
			continue;
		if (may_hide)
			gn_note(&e->doubt, "%s", gap->text);
		if (excuses)
			gn_note(&e->excuse, "%s; this may have caused the result: %s", gap->text,
				e->violation.text);
	}
	return r;
}

/* A probe does not depend on the records. It misleads only if a scheduled fault is not in effect. */
static void apply_to_probes(const struct gn_recorded_gaps *gaps, struct gn_evidence *e)
{
	for (size_t i = 0; i < gaps->n; i++)
		if (gaps->all[i].kind == GN_GAP_MISSED_FAULT || gaps->all[i].kind == GN_GAP_MASKED_FAULT)
			gn_note(&e->doubt, "%s", gaps->all[i].text);
}

int gn_apply_gaps(sqlite3 *db, const struct gn_check *c, enum gn_standard standard, struct gn_evidence *e,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_recorded_gaps_done) struct gn_recorded_gaps gaps = { 0 };

	/* A hunt is asking whether its run may end now, and a longer run would close no gap. */
	if (standard == GN_AS_EXECUTED && gn_run_meta_int(db, "end_is_proposed", 0))
		return 0;
	const int r = gn_recorded_gaps_read(db, &gaps, err);

	if (gn_check_uses_records(c))
		return r ?: apply_to_records(db, c, standard, &gaps, e, err);
	if (standard == GN_AS_WRITTEN)
		apply_to_probes(&gaps, e);
	return r;
}

int gn_apply_gaps_to_test(sqlite3 *db, struct gn_evidence *e, struct gn_err *err)
{
	GN_CLEANUP(gn_recorded_gaps_done) struct gn_recorded_gaps gaps = { 0 };
	const int r = gn_recorded_gaps_read(db, &gaps, err);

	for (size_t i = 0; i < gaps.n; i++) {
		if (gaps.all[i].hides == GN_SCOPE_ALL || gaps.all[i].hides == GN_SCOPE_TEST)
			gn_note(&e->doubt, "%s", gaps.all[i].text);
		if (gaps.all[i].causes == GN_SCOPE_TEST && e->violation.exists)
			gn_note(&e->excuse, "%s; this may have caused the result: %s", gaps.all[i].text,
				e->violation.text);
	}
	return r;
}

int gn_record_unrelated_faults(sqlite3 *db, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };

	for (const struct gn_check *c = t->checks; c < t->checks + t->n_checks; c++)
		if (!gn_check_uses_records(c) || covers_all_nodes(c))
			return 0;
	int r = gn_faults_select(db, &f, subjects, GN_NULL, err);

	for (size_t i = 0; !r && i < f.n_every; i++)
		if (!f.every[i].is_related)
			r = gn_db_add_gap(db,
					  (struct gn_gap){ GN_GAP_UNRELATED_FAULT, f.every[i].begin, GN_NONE,
							   .subject = f.every[i].title },
					  err);
	return r;
}
