/* SPDX-License-Identifier: MIT */
/* Determines the outcome of a trial: its validity, the properties that held or broke, and its metric. */
#include <string.h>

#include "hunt/watch.h"
#include "judge/judge.h"
#include "live/phases/emulation.h"
#include "metrics/derive.h"
#include "store/gaps.h"
#include "topo/client.h"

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

struct evidence {
	const struct gn_subject *s;
	const struct gn_topology *t;
	sqlite3 *db;
	struct gn_recorded_gaps gaps;
	enum gn_failure failure;
	struct gn_err reason; /* of @failure */
	bool is_complete;     /* the run lasted for its whole duration */
};

/* Run a query that returns no row if a property held, and otherwise whether it is broken and why. */
static int ask(sqlite3 *db, const char *sql, struct gn_judgment *ret, struct gn_err *err)
{
	int r = 0;

	*ret = (struct gn_judgment){ GN_CHECK_PASSED, "" };
	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err) {
		ret->outcome = sqlite3_column_int(q, 0) ? GN_CHECK_FAILED : GN_CHECK_UNJUDGED;
		snprintf(ret->why, sizeof(ret->why), "%s", gn_db_string(q, 1));
		break;
	}
	return r;
}

/* Return whether @property can fail only through wrong data, which load does not cause. A read-back proves
 * nothing before the quiet period has passed. */
static bool is_proof(const struct evidence *e, uint32_t property)
{
	const struct gn_property *p = &e->s->properties[property];

	return property == e->s->assertion || p->is_about_reads ||
	       (p->is_about_lost_writes && e->is_complete);
}

/* Return why a violation could have gone unnoticed, or NULL. */
static const char *unread_assertion(const struct evidence *e)
{
	for (size_t i = 0; i < e->gaps.n; i++)
		if (e->gaps.all[i].kind == GN_GAP_UNREAD_ASSERTION)
			return e->gaps.all[i].text;
	return NULL;
}

static bool may_miss_violation(const struct evidence *e)
{
	return unread_assertion(e) ||
	       (e->s->assertion == GN_NONE && gn_run_meta_is(e->db, "violated_assertion", NULL));
}

static bool has_assertions(const struct evidence *e)
{
	return unread_assertion(e) || gn_db_number(e->db, "SELECT 1 FROM assertion", GN_NO_ARGS);
}

/* A corrected program may have no assertion left to report, so a retest needs none. */
static int ask_about_assertions(const struct evidence *e, struct gn_judgment *ret, struct gn_err *err)
{
	const int r = ask(e->db, "SELECT 1, value FROM meta WHERE key = 'violated_assertion'", ret, err);
	const char *doubt = e->s->options.retest || has_assertions(e) ? unread_assertion(e)
								      : "no program has asserted anything";

	if (ret->outcome == GN_CHECK_PASSED && doubt) {
		ret->outcome = GN_CHECK_UNJUDGED;
		snprintf(ret->why, sizeof(ret->why), "%s", doubt);
	}
	return r;
}

static int ask_about(const struct evidence *e, uint32_t property, struct gn_judgment *ret, struct gn_err *err)
{
	const struct gn_subject *s = e->s;

	if (property == s->command)
		return ask(e->db, failed_command, ret, err);
	if (property == s->undo)
		return ask(e->db, "SELECT 1, value FROM meta WHERE key = 'failed_undo'", ret, err);
	if (property == s->assertion)
		return ask_about_assertions(e, ret, err);
	return gn_judge_check(e->t, &e->t->checks[property - s->first_check], e->db, GN_AS_EXECUTED, ret,
			      err);
}

/* Judge any property but the absence of crashes. After a crash, only wrong data counts. */
static int judge_property(const struct evidence *e, uint32_t property, struct gn_trial_outcome *ret,
			  struct gn_err *err)
{
	const bool crashed = e->failure == GN_FAILURE_CRASH &&
			     (e->s->crash != GN_NONE || !e->is_complete || property == e->s->undo);
	struct gn_judgment j;
	const int r = ask_about(e, property, &j, err);

	if (r < 0)
		return r;
	if (crashed && (j.outcome == GN_CHECK_PASSED || !is_proof(e, property)))
		gn_trial_judge(ret, property, GN_CHECK_UNJUDGED, "a program crashed");
	else
		gn_trial_judge(ret, property, j.outcome, j.why);
	return 0;
}

/* Return the mask of the drawn faults that did not happen, or met nothing to act on. */
static uint32_t futile_faults(const struct evidence *e)
{
	uint32_t mask = 0;

	for (size_t i = 0; i < e->gaps.n; i++) {
		const uint64_t drawn = (uint64_t)e->gaps.all[i].entry - e->s->n_entries - 1;

		if (drawn < 32 && e->gaps.all[i].kind <= GN_GAP_LAST_FUTILE)
			mask |= UINT32_C(1) << drawn;
	}
	return mask;
}

static struct gn_trial_notes take_notes(const struct evidence *e, bool is_valid)
{
	static const char deposing[] =
		"SELECT sum(DISTINCT 1 << (entry - ?1 - 1)) FROM choice AS c, fault AS f, state AS s"
		" JOIN state_source USING (node, name) WHERE entry > ?1 AND failure IS NULL AND value = leader"
		" AND f.id = (SELECT min(id) FROM fault WHERE t_ns >= c.t_ns AND what <> 'load')"
		" AND s.t_ns BETWEEN f.t_ns AND f.until_ns";
	/* The verdict tolerates a burst of load, but a burst can end a run. The pressure then shows it. */
	static const char strained[] =
		"SELECT 1 FROM fidelity WHERE verdict <> 'valid' AND (what GLOB 'cpu_*' OR what = 'program_wait')"
		" OR what = 'cpu_pressure' AND value > 0.5";
	const struct gn_row own_entries = GN_ROW(gn_integer(e->s->n_entries));
	char digest[32];

	gn_run_meta(e->db, "system_calls_digest", digest, sizeof(digest));
	return (struct gn_trial_notes){ .futile = futile_faults(e),
					.deposing = (uint32_t)gn_db_number(e->db, deposing, own_entries),
					.digest = strtoull(digest, NULL, 10),
					.is_invalid = !is_valid,
					.has_unread_assertion = may_miss_violation(e),
					.is_strained =
						!is_valid || gn_db_number(e->db, strained, GN_NO_ARGS) };
}

/* A run of a retest that has broken nothing is no evidence unless it went as the finding says. */
static int require_all_faults(const struct evidence *e, struct gn_trial_outcome *ret)
{
	for (size_t i = 0; i < e->gaps.n; i++) {
		const struct gn_recorded_gap *gap = &e->gaps.all[i];

		if (gap->hides == GN_SCOPE_ALL || (gap->entry && gap->hides))
			return gn_trial_discard(ret, GN_TRIAL_INVALID, gap->text);
	}
	return e->failure == GN_FAILURE_SCHEDULE ? gn_trial_discard(ret, GN_TRIAL_INVALID, e->reason.text)
						 : 0;
}

/* A load that the hunt has raised can exhaust the real time of a correct program. */
static bool is_too_costly(const struct evidence *e)
{
	for (const struct gn_action *a = e->t->actions; a < e->t->actions + e->t->n_actions; a++)
		if (a->load && a->load->ppm && a->entry > e->s->n_entries)
			return gn_run_meta_is(e->db, "real_time_limit_reached_ns", NULL);
	return false;
}

/* Of an invalid run, only crashes and wrong data count. */
static int judge(struct evidence *e, const char *dir, struct gn_trial_outcome *ret, struct gn_err *err)
{
	struct gn_judgment fidelity;
	int r = ask(e->db, invalid_measure, &fidelity, err);
	const bool is_valid = fidelity.outcome == GN_CHECK_PASSED && e->failure != GN_FAILURE_SUPPORT;
	const struct gn_err cause = e->reason;
	const bool crashed = e->failure == GN_FAILURE_CRASH ||
			     gn_run_meta(e->db, "restarted_crash", e->reason.text, sizeof(e->reason.text));

	ret->notes = take_notes(e, is_valid);
	for (size_t i = 0; i < e->gaps.n; i++)
		ret->notes.has_disk_gap |= gn_gap_needs_real_disk(e->gaps.all[i].kind);
	gn_trial_judge(ret, e->s->crash,
		       !crashed		  ? GN_CHECK_PASSED
		       : is_too_costly(e) ? GN_CHECK_UNJUDGED
					  : GN_CHECK_FAILED,
		       e->reason.text);
	r = r ? r : gn_run_derive_missing(e->db, err);
	for (uint32_t p = e->s->crash != GN_NONE; !r && p < e->s->n_properties; p++)
		if (is_valid || is_proof(e, p))
			r = judge_property(e, p, ret, err);
	if (!r && !is_valid) {
		ret->held = 0;
		return ret->broken ? 0
				   : gn_trial_discard(ret, GN_TRIAL_INVALID,
						      e->failure == GN_FAILURE_SUPPORT ? cause.text
										       : fidelity.why);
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
	if (e->failure == GN_FAILURE_ERROR)
		return gn_trial_discard(ret, GN_TRIAL_REFUSED, e->reason.text);
	const int r = gn_recorded_gaps_read(db, &e->gaps, err) ?: judge(e, w->dir, ret, err);

	gn_recorded_gaps_done(&e->gaps);
	return r;
}
