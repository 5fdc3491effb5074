/* SPDX-License-Identifier: MIT */
#include "live/conclude.h"

#include "live/checks/bounds.h"
#include "store/service/derive.h"
#include "topo/check.h"
#include "util/log.h"

enum { BUSY_MS = 5000 };

static int add_rows(const struct gn_topology *t, const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char ended_by[16], failure[16];

	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL))
		return gn_fail(err, -EIO, "cannot complete %s: %s", path, sqlite3_errmsg(db));
	sqlite3_busy_timeout(db, BUSY_MS);
	int r = gn_db_execute(db, "BEGIN IMMEDIATE", GN_NO_ARGS, err);

	if (!r)
		r = gn_run_derive(db, err);
	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	gn_run_meta(db, "failure", failure, sizeof(failure));
	/* An incomplete run proves no bound. */
	if (!r && !gn_has_word("interrupt killed", ended_by) && !gn_has_word("machine", failure))
		r = gn_checks_evaluate_bounds(t, db, err);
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

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (t->n_checks)
		return add_rows(t, path, err);
	if (has_service(path) && add_rows(t, path, &why))
		gn_log(GN_LOG_WARNING, "%s; the derived tables, such as outage, stay empty in that file",
		       why.text);
	return 0;
}
