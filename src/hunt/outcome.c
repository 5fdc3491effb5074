/* SPDX-License-Identifier: MIT */
/* Determines the outcome of a trial: its validity, the properties that held or broke, and its metric. */
#include <string.h>

#include "hunt/watch.h"
#include "live/checks/bounds.h"
#include "live/phases/emulation.h"
#include "metrics/derive.h"
#include "store/gaps.h"

void gn_trial_judge(struct gn_trial_outcome *o, uint32_t property, enum gn_check_outcome result,
		    const char *reason)
{
	enum { REASON_MAX = 400 };
	char line[REASON_MAX + 16];

	if (property == GN_NONE)
		return;
	o->held |= (uint64_t)(result == GN_CHECK_PASSED) << property;
	o->broken |= (uint64_t)(result == GN_CHECK_FAILED) << property;
	if (result == GN_CHECK_PASSED)
		return;
	snprintf(line, sizeof(line), "%u %.*s\n", property,
		 (int)GN_MIN(strcspn(reason, "\n"), (size_t)REASON_MAX), reason);
	if (strlen(o->reasons) + strlen(line) < sizeof(o->reasons))
		strcat(o->reasons, line);
}

int gn_trial_discard(struct gn_trial_outcome *o, enum gn_trial_status status, const char *reason)
{
	*o = (struct gn_trial_outcome){ .status = status, .value = NAN };
	snprintf(o->reasons, sizeof(o->reasons), "%.*s", (int)sizeof(o->reasons) - 1, reason);
	return 0;
}

/* ---- the metric that the hunt maximizes ---- */

/* An event also stays incomplete if all its holders are killed. No protocol can prevent that, and it would
 * be the worst case of every hunt, so incomplete events count only if the run has left members uninformed. */
static bool counts_incomplete_events(const struct gn_subject *s, const struct gn_trial_outcome *o)
{
	const uint32_t check = gn_find_eventual(s->topology, GN_EVENTUALLY_INFORMED);

	return check == GN_NONE || o->broken >> (s->first_check + check) & 1;
}

void gn_trial_take_metric(const struct gn_subject *s, const struct gn_topology *t, struct gn_study_outcome *o,
			  struct gn_trial_outcome *ret)
{
	const struct gn_metric *m = s->metric;

	for (uint32_t i = 0; i < o->n_metrics; i++)
		if (!strcmp(o->metrics[i].key, m->key))
			ret->value = o->metrics[i].value;
	for (uint32_t i = 0; m->source == GN_FROM_EVENTS && i < o->n_events; i++) {
		const double time = o->times[i][m->stage];

		if (time < 0 && !counts_incomplete_events(s, ret))
			continue;
		ret->censored |= time < 0;
		ret->value = fmax(ret->value, time < 0 ? (double)(t->duration - t->events[i].at) : time);
	}
	free(o->times);
}

static int metric_of_result(const struct gn_subject *s, const struct gn_topology *t, const char *dir,
			    sqlite3 *db, struct gn_trial_outcome *ret, struct gn_err *err)
{
	const struct gn_metric *m = s->metric;
	struct gn_study_outcome o = { .counted = t->gossip.n_counted };
	struct gn_measurement v = { .value = NAN };
	const int r = m->source != GN_FROM_SERVICE ? gn_study_measure_result(t, dir, &o, err)
						   : gn_metric_measure(db, m - gn_metrics, NULL, &v, err);

	ret->value = v.value;
	ret->censored = *v.unknown;
	gn_trial_take_metric(s, t, &o, ret);
	return r;
}

/* ---- live trials, which are judged from their run.db ---- */

/* A crash makes the verdict invalid through the measure nodes_lost, but is a finding. */
static const char invalid_measure[] = "SELECT 1, (SELECT value FROM meta WHERE key = 'verdict_reason')"
				      " FROM fidelity WHERE verdict = 'invalid' AND what <> 'nodes_lost'";

/* The first command that did not pass, and whether its node had power. Later failures may be its effects. */
static const char failed_command[] =
	"SELECT node IS NOT NULL AND NOT EXISTS (SELECT 1 FROM fault AS f JOIN fault_node AS n ON n.fault = f.id"
	"  WHERE n.node = c.node AND f.t_ns <= c.ended_ns AND (f.until_ns IS NULL OR f.until_ns >= c.t_ns) AND"
	"  what = 'power-off') AS ran,"
	" printf('%s%.100s: %s', (SELECT 'in ' || name || ': ' FROM node WHERE id = c.node),"
	"  replace(text, char(10), ' '), reason)"
	" FROM command AS c WHERE outcome <> 'passed' ORDER BY id, ran DESC";

static const char failed_grade[] =
	"SELECT outcome IS 'failed', ifnull(reason, 'the run ended before this check')"
	" FROM (SELECT ?1 AS id) LEFT JOIN grade USING (id) WHERE passed IS NOT 1";

struct evidence {
	const struct gn_subject *s;
	const struct gn_topology *t;
	sqlite3 *db;
	enum gn_failure failure;
	struct gn_err reason; /* of @failure */
	bool is_complete;     /* the run lasted for its whole duration */
};

/* Run a query that returns no row if a property held, and otherwise whether it is broken and why. */
static int ask(sqlite3 *db, const char *sql, struct gn_row args, enum gn_check_outcome *ret,
	       struct gn_err *why, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	const int r = gn_db_select(db, sql, args, &q, err), step = r ? 0 : sqlite3_step(q);

	*ret = GN_CHECK_PASSED;
	if (step != SQLITE_ROW)
		return r ? r : gn_run_end(db, step, err);
	*ret = sqlite3_column_int(q, 0) ? GN_CHECK_FAILED : GN_CHECK_UNJUDGED;
	return gn_fail(why, 0, "%s", sqlite3_column_bytes(q, 1) ? gn_db_text(q, 1) : "");
}

/* Return whether @property can fail only through wrong data, which load does not cause. A read-back proves
 * nothing before the quiet period has passed. */
static bool is_proof(const struct evidence *e, uint32_t property)
{
	const struct gn_property *p = &e->s->properties[property];

	return p->is_about_reads || (p->is_about_lost_writes && e->is_complete);
}

/* Judge any property but the absence of crashes. After a crash, only wrong data counts. */
static int judge_property(const struct evidence *e, uint32_t property, struct gn_trial_outcome *ret,
			  struct gn_err *err)
{
	const uint32_t i = property - e->s->first_check;
	const bool crashed = e->failure == GN_FAILURE_CRASH && (e->s->crash != GN_NONE || !e->is_complete);
	enum gn_check_outcome result;
	struct gn_err why = { "" };
	int r;

	if (property == e->s->command)
		r = ask(e->db, failed_command, GN_NO_ARGS, &result, &why, err);
	else if (gn_check_is_bound(&e->t->checks[i]))
		r = gn_check_judge_record(e->t, &e->t->checks[i], e->db, &result, &why, err);
	else
		r = ask(e->db, failed_grade, GN_ROW(gn_id(i)), &result, &why, err);
	if (r < 0)
		return r;
	if (crashed && (result == GN_CHECK_PASSED || !is_proof(e, property)))
		gn_trial_judge(ret, property, GN_CHECK_UNJUDGED, "a program crashed");
	else
		gn_trial_judge(ret, property, result, why.text);
	return 0;
}

static struct gn_trial_notes take_notes(const struct evidence *e, bool is_valid)
{
	static const char futile[] = "SELECT sum(DISTINCT 1 << (entry - ?1 - 1)) FROM gap WHERE entry > ?1"
				     " AND (kind IN ('missed fault', 'masked fault') OR kind GLOB 'idle *')";
	static const char deposing[] =
		"SELECT sum(DISTINCT 1 << (entry - ?1 - 1)) FROM choice AS c, fault AS f, state AS s"
		" JOIN state_source USING (node, name) WHERE entry > ?1 AND failure IS NULL AND value = leader"
		" AND f.id = (SELECT min(id) FROM fault WHERE t_ns >= c.t_ns) AND s.t_ns BETWEEN f.t_ns AND f.until_ns";
	/* The verdict tolerates a burst of load, but a burst can end a run. The pressure then shows it. */
	static const char strained[] =
		"SELECT 1 FROM fidelity WHERE verdict <> 'valid' AND (what GLOB 'cpu_*' OR what = 'program_wait')"
		" OR what = 'cpu_pressure' AND value > 0.5";
	const struct gn_row own_entries = GN_ROW(gn_integer(e->s->n_entries));
	char digest[32];

	gn_run_meta(e->db, "system_calls_digest", digest, sizeof(digest));
	return (struct gn_trial_notes){ .futile = (uint32_t)gn_db_number(e->db, futile, own_entries),
					.deposing = (uint32_t)gn_db_number(e->db, deposing, own_entries),
					.digest = strtoull(digest, NULL, 10),
					.is_invalid = !is_valid,
					.is_strained =
						!is_valid || gn_db_number(e->db, strained, GN_NO_ARGS) };
}

/* A run of a retest that has broken nothing is no evidence unless it went as the finding says. */
static int require_all_faults(const struct evidence *e, struct gn_trial_outcome *ret)
{
	GN_EACH_OPTIONAL_ROW (q, e->db,
			      "SELECT " GN_GAP_TEXT_SQL
			      " FROM gap WHERE hides = 'all' OR (entry AND hides NOT NULL)",
			      GN_NO_ARGS)
		return gn_trial_discard(ret, GN_TRIAL_INVALID, gn_db_string(q, 0));
	return e->failure == GN_FAILURE_SCHEDULE ? gn_trial_discard(ret, GN_TRIAL_INVALID, e->reason.text)
						 : 0;
}

/* Of an invalid run, only crashes and wrong data count. */
static int judge(struct evidence *e, const char *dir, struct gn_trial_outcome *ret, struct gn_err *err)
{
	enum gn_check_outcome fidelity = GN_CHECK_FAILED;
	struct gn_err why = e->reason;
	int r = e->failure == GN_FAILURE_SUPPORT
			? 0
			: ask(e->db, invalid_measure, GN_NO_ARGS, &fidelity, &why, err);
	const bool is_valid = fidelity == GN_CHECK_PASSED;
	const bool crashed = e->failure == GN_FAILURE_CRASH ||
			     gn_run_meta(e->db, "restarted_crash", e->reason.text, sizeof(e->reason.text));

	GN_EACH_OPTIONAL_ROW (q, e->db, "SELECT " GN_GAP_TEXT_SQL " FROM gap WHERE remedy = ? LIMIT 1",
			      GN_ROW(gn_text(GN_USE_REAL_DISK)))
		snprintf(ret->reasons, sizeof(ret->reasons), "%d %s\n", GN_PROPERTIES_MAX,
			 gn_db_string(q, 0));
	ret->notes = take_notes(e, is_valid);
	gn_trial_judge(ret, e->s->crash, crashed ? GN_CHECK_FAILED : GN_CHECK_PASSED, e->reason.text);
	r = r ? r : gn_run_derive_missing(e->db, err);
	for (uint32_t p = e->s->crash != GN_NONE; !r && p < e->s->n_properties; p++)
		if (is_valid || is_proof(e, p))
			r = judge_property(e, p, ret, err);
	if (!r && !is_valid) {
		ret->held = 0;
		return ret->broken ? 0 : gn_trial_discard(ret, GN_TRIAL_INVALID, why.text);
	}
	if (!r && e->s->options.retest && !ret->broken)
		return require_all_faults(e, ret);
	return r || !e->s->metric || !e->is_complete ? r : metric_of_result(e->s, e->t, dir, e->db, ret, err);
}

int gn_watch_judge(sqlite3 *db, const struct gn_watch *w, struct gn_trial_outcome *ret, struct gn_err *err)
{
	struct evidence *e = &(struct evidence){ .s = w->subject, .t = w->topology, .db = db };
	const gn_time ended = (gn_time)gn_run_meta_int(e->db, "ended_ns", 0);
	char name[16];

	gn_run_meta(e->db, "failure", name, sizeof(name));
	while (e->failure < GN_FAILURES - 1 && strcmp(name, gn_failure_names[e->failure]))
		e->failure++;
	gn_run_meta(e->db, "failure_reason", e->reason.text, sizeof(e->reason.text));
	e->is_complete = ended >= w->duration;
	if (e->is_complete && (w->has_waited || ended >= e->t->duration))
		ret->extended = GN_MIN((ended / GN_SEC + 1) * GN_SEC, e->t->duration) - w->duration;
	if (e->failure == GN_FAILURE_DISK || e->failure == GN_FAILURE_MEMORY)
		return gn_fail(err, -ENOSPC, "%s", e->reason.text);
	return e->failure == GN_FAILURE_ERROR ? gn_trial_discard(ret, GN_TRIAL_REFUSED, e->reason.text)
					      : judge(e, w->dir, ret, err);
}
