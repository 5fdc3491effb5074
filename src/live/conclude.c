/* SPDX-License-Identifier: MIT */
#include "live/conclude.h"

#include "store/service/derive.h"

enum { BUSY_MS = 5000 };

static int add_rows(const struct gn_topology *t GN_UNUSED, const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;

	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL))
		return gn_fail(err, -EIO, "cannot complete %s: %s", path, sqlite3_errmsg(db));
	sqlite3_busy_timeout(db, BUSY_MS);
	int r = gn_db_execute(db, "BEGIN IMMEDIATE", GN_NO_ARGS, err);

	if (!r)
		r = gn_run_derive(db, err);
	return r ? r : gn_db_execute(db, "COMMIT", GN_NO_ARGS, err);
}

int gn_run_conclude(const struct gn_topology *t, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", dir);
	sqlite3 *db = NULL;
	const int r = path ? gn_run_open(path, &db, err) : gn_fail(err, -ENOMEM, "out of memory");
	const bool needed = !r && gn_run_has_service(db);

	sqlite3_close(db);
	return needed ? add_rows(t, path, err) : r;
}
