/* SPDX-License-Identifier: MIT */
/* Completes run.db on the host after the network of a live run is gone, with what can be concluded only then:
 * the derived tables, the checks of bounds, exceeded limits and the grade of the test command. */
#include "judge/judge.h"
#include "judge/programs.h"
#include "live/roles/roles.h"
#include "live/roles/start.h"
#include "metrics/derive.h"
#include "store/gaps.h"
#include "topo/check.h"
#include "util/log.h"

enum { BUSY_MS = 5000 };

static int open_to_complete(const char *path, sqlite3 **ret, struct gn_err *err)
{
	if (sqlite3_open_v2(path, ret, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL))
		return gn_fail(err, -EIO, "cannot complete %s: %s", path, sqlite3_errmsg(*ret));
	sqlite3_busy_timeout(*ret, BUSY_MS);
	return 0;
}

static int add_rows(const struct gn_topology *t, const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char ended_by[16], failure[16];
	int r = open_to_complete(path, &db, err);

	if (r)
		return r;
	r = gn_db_execute(db, "BEGIN IMMEDIATE", GN_NO_ARGS, err);
	if (!r)
		r = gn_run_derive(db, err);
	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	gn_run_meta(db, "failure", failure, sizeof(failure));
	/* An incomplete run proves no bound. */
	if (!r && !gn_has_word("interrupt killed", ended_by) && !gn_has_word("machine", failure))
		r = gn_judge_run(t, db, err);
	return r ? r : gn_db_execute(db, "COMMIT", GN_NO_ARGS, err);
}

static bool has_service(const char *path)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;

	return !gn_run_open(path, &db, NULL) && gn_run_has_service(db);
}

int gn_run_conclude(const struct gn_topology *t, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", dir);
	struct gn_err why;

	if (t->n_checks)
		return add_rows(t, path, err);
	if (has_service(path) && add_rows(t, path, &why))
		gn_log(GN_LOG_WARNING, "%s; the derived tables, such as outage, stay empty in that file",
		       why.text);
	return 0;
}

/* Finds the node ?1 if its limit ?2 was not applied, and its peak memory or its mean load exceeded ?3. */
static const char exceeded_limit[] =
	"SELECT printf('the %s limit of %s', ?2, name) FROM resource JOIN node ON id = node WHERE id = ?1"
	" AND id IN (SELECT node FROM node_stat WHERE key = ?2 || '_limit_skipped')"
	" GROUP BY id HAVING iif(?2 = 'cpu', 1e6 * max(cpu_ns) / max(max(t_ns), 1e9), max(memory_bytes)) > ?3";

int gn_run_record_exceeded_limits(const struct gn_run *run, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", run->dir.path);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const struct gn_topology *t = run->topology;
	int r = 0;

	for (uint32_t k = 0; k < t->n_actions; k++) {
		const struct gn_action *a = &t->actions[k];

		for (uint32_t i = 0; !r && a->optional && a->value && i < a->n_targets; i++) {
			r = db ? 0 : open_to_complete(path, &db, err);
			GN_EACH_ROW (q, db, exceeded_limit,
				     GN_ROW(gn_id(a->targets[i]), gn_text(gn_action_name(a->what)),
					    gn_integer((int64_t)a->value)),
				     r, err)
				r = gn_db_add_gap(db,
						  (struct gn_gap){ GN_GAP_UNENFORCED_LIMIT, GN_GAP_UNTIMED,
								   a->targets[i],
								   .subject = gn_db_string(q, 0) },
						  err);
		}
	}
	return r;
}

int gn_run_judge_test(const struct gn_run *r, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", r->dir.path);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const struct gn_test_command *c = r->test;
	const struct gn_finished_test test = { *c->words, c->is_interrupted, c->is_cut_short,
					       c->phase == GN_TEST_ENDED, c->status };

	return open_to_complete(path, &db, err) ?: gn_judge_test(r->topology, &test, db, err);
}
