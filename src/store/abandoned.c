/* SPDX-License-Identifier: MIT */
#include "store/abandoned.h"

#include <fcntl.h>

#include "store/directory.h"
#include "store/reader.h"

enum { BUSY_MS = 3000 };

/* The writer was killed together with its parent, and the transaction waits for its locks. Closing the
 * database merges the write-ahead log. Without the key ended_ns, readers take the last measurement as the
 * end. Return: 1; 0 if the writer had committed nothing; or -Exxx. */
static int mark_failed(const char *file, const char *kind, const char *reason, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	if (access(file, F_OK) && errno == ENOENT)
		return 0;
	if (sqlite3_open_v2(file, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL))
		return gn_fail(err, -EIO, "%s", sqlite3_errmsg(db));
	sqlite3_busy_timeout(db, BUSY_MS);
	int r = gn_db_execute(db, "BEGIN IMMEDIATE", GN_NO_ARGS, err);

	if (r == 0)
		r = gn_db_select_one(db, "SELECT count(*) FROM sqlite_master WHERE name = 'meta'", GN_NO_ARGS,
				     &q, err);
	if (r < 0 || !sqlite3_column_int(q, 0))
		return r;
	sqlite3_reset(q);
	r = gn_db_execute(
		db,
		"INSERT OR REPLACE INTO meta (key, value) SELECT * FROM"
		" (VALUES ('ended_by', 'failure'), ('failure', ?1), ('failure_reason', ?2))"
		" WHERE NOT EXISTS (SELECT 1 FROM meta WHERE key = 'ended_by' AND value != 'killed')",
		GN_ROW(gn_text(kind), gn_text(reason)), err);
	if (r == 0)
		r = gn_db_execute(db, "COMMIT", GN_NO_ARGS, err);
	return r < 0 ? r : 1;
}

int gn_result_abandon(const char *path, const char *kind, const char *reason, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(path);
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/run.db", path);
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", path);
	const struct gn_result_dir dir = { .path = copy, .log_fd = -1 };

	if (!copy || !file || !log)
		return gn_fail(err, -ENOMEM, "out of memory");
	GN_CLEANUP(gn_close_p) int fd = open(log, O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		dprintf(fd, "gossipnet: %s\n", reason);
	const int r = mark_failed(file, kind, reason, err);

	if (r == 0)
		gn_result_dir_keep_logs(&dir, reason);
	gn_result_dir_chown(&dir);
	return r < 0 ? gn_wrap(err, r, "cannot record the failure in %s", file) : 0;
}
