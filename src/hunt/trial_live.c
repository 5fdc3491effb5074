/* SPDX-License-Identifier: MIT */
/* Executes a live trial and judges it from its run.db. */
#include <string.h>

#include "hunt/subject.h"
#include "live/checks/bounds.h"
#include "live/start.h"
#include "store/service/derive.h"
#include "util/spawn.h"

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
	const struct gn_subject_state *s;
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
	return gn_fail(why, 0, "%s",
		       sqlite3_column_bytes(q, 1) ? (const char *)sqlite3_column_text(q, 1) : "");
}

/* Judge any property but the absence of crashes. After a crash, no property counts as held, and one that
 * needs a quiet period does not count as broken. */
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
	if (crashed && (result == GN_CHECK_PASSED || e->s->subject.properties[property].is_eventual))
		gn_trial_judge(ret, property, GN_CHECK_UNJUDGED, "a program crashed");
	else
		gn_trial_judge(ret, property, result, why.text);
	return 0;
}

static int judge(struct evidence *e, const char *dir, struct gn_trial_outcome *ret, struct gn_err *err)
{
	enum gn_check_outcome fidelity;
	struct gn_err why;
	int r = ask(e->db, invalid_measure, GN_NO_ARGS, &fidelity, &why, err);

	if (r || fidelity != GN_CHECK_PASSED)
		return r ? r : gn_trial_discard(ret, GN_TRIAL_INVALID, why.text);
	const bool crashed = e->failure == GN_FAILURE_CRASH ||
			     gn_run_meta(e->db, "restarted_crash", e->reason.text, sizeof(e->reason.text));

	gn_trial_judge(ret, e->s->crash, crashed ? GN_CHECK_FAILED : GN_CHECK_PASSED, e->reason.text);
	r = gn_run_derive_missing(e->db, err);
	for (uint32_t p = e->s->crash != GN_NONE; !r && p < e->s->subject.n_properties; p++)
		r = judge_property(e, p, ret, err);
	return r || !e->s->metric || !e->is_complete ? r
						     : gn_metric_of_result(e->s, e->t, dir, e->db, ret, err);
}

static int judge_result(struct evidence *e, const char *dir, struct gn_trial_outcome *ret, struct gn_err *err)
{
	char name[16];

	gn_run_meta(e->db, "failure", name, sizeof(name));
	while (e->failure < GN_FAILURES - 1 && strcmp(name, gn_failure_names[e->failure]))
		e->failure++;
	gn_run_meta(e->db, "failure_reason", e->reason.text, sizeof(e->reason.text));
	e->is_complete = gn_run_meta_int(e->db, "ended_ns", 0) >= (int64_t)e->t->duration;
	if (e->failure == GN_FAILURE_DISK)
		return gn_fail(err, -ENOSPC, "%s", e->reason.text);
	if (e->failure == GN_FAILURE_ERROR || e->failure == GN_FAILURE_SUPPORT)
		return gn_trial_discard(ret,
					e->failure == GN_FAILURE_ERROR ? GN_TRIAL_REFUSED : GN_TRIAL_INVALID,
					e->reason.text);
	return judge(e, dir, ret, err);
}

/* Check that this machine can run the subject without any drawn fault. */
static int check_machine(const void *subject, struct gn_err *err)
{
	const struct gn_subject *s = subject;
	struct gn_environment environment;
	const int r = s->options.trust ? 0 : gn_live_check_trust(s->topology, err);

	gn_log_set_level(GN_LOG_ERROR);
	return r ? r : gn_live_prepare(s->topology, s->options.kernel, s->options.shaper, &environment, err);
}

static bool is_fatal(int code)
{
	return code == -EINTR || code == -ENOMEM || code == -ENOSPC || code == -EDQUOT ||
	       code == -ENAMETOOLONG;
}

int gn_trial_emulate(const struct gn_subject_state *s, const struct gn_topology *t, const char *dir,
		     struct gn_trial_outcome *ret, struct gn_err *err)
{
	const struct gn_subject_options *so = &s->subject.options;
	const struct gn_live_options o = { .topology = t,
					   .output = dir,
					   .kernel = so->kernel,
					   .shaper = so->shaper,
					   .trust = so->trust,
					   .wanted = { .quiet = true, .no_report = true } };
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char ended_by[16];
	bool created;
	int r = path ? gn_mkdir_output(dir, &created, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (r)
		return r;
	const int status = gn_study_run_live(&o, err);

	if (is_fatal(status))
		return status;
	if (status && access(path, F_OK)) { /* the run did not start */
		r = gn_run_in_child(check_machine, &s->subject, err);
		return r ? r : gn_trial_discard(ret, GN_TRIAL_REFUSED, err->text);
	}
	r = gn_run_open(path, &db, err);
	if (r)
		return r;
	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	if (gn_has_word("interrupt killed", ended_by)) /* @err has the cause */
		return *ended_by == 'i' ? -EINTR : -EIO;
	return judge_result(&(struct evidence){ .s = s, .t = t, .db = db }, dir, ret, err);
}
