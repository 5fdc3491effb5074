/* SPDX-License-Identifier: MIT */
#include "hunt/journal.h"

#include <string.h>

#include "store/reader.h"
#include "util/version.h"

static const char schema[] =
	"PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; BEGIN;"
	"CREATE TABLE IF NOT EXISTS meta(key TEXT PRIMARY KEY, value);"
	"CREATE TABLE IF NOT EXISTS trial(hash INTEGER UNIQUE, status INTEGER, held INTEGER, broken INTEGER,"
	" value REAL, censored INTEGER, reasons TEXT, seed INTEGER, duration_ns INTEGER, faults TEXT,"
	" extended_ns INTEGER, notes BLOB);"
	"CREATE TABLE IF NOT EXISTS sightings(id INTEGER PRIMARY KEY, json TEXT);";

static const char *const used_keys[GN_HUNT_LIMITS] = {
	[GN_HUNT_RUNS] = "used_runs", [GN_HUNT_TIME] = "used_ns", [GN_HUNT_FINDINGS] = "used_findings"
};

struct gn_journal {
	char *path;
	int lock_fd;
	bool is_live;
	sqlite3 *db;
	sqlite3_stmt *find, *add;
};

static int db_fail(const struct gn_journal *j, struct gn_err *err)
{
	const int code = sqlite3_errcode(j->db);

	return gn_fail(err, code == SQLITE_FULL ? -ENOSPC : -EIO, "%s: %s%s", j->path, sqlite3_errmsg(j->db),
		       code == SQLITE_CORRUPT ? "; start again with --fresh" : "");
}

static int execute(struct gn_journal *j, const char *sql, struct gn_err *err)
{
	return sqlite3_exec(j->db, sql, NULL, NULL, NULL) ? db_fail(j, err) : 0;
}

static int set_meta(struct gn_journal *j, const char *key, uint64_t value, struct gn_err *err)
{
	const struct gn_row row = GN_ROW(gn_text(key), gn_integer((int64_t)value));

	return gn_db_execute(j->db, "INSERT OR REPLACE INTO meta VALUES(?, ?)", row, NULL) ? db_fail(j, err)
											   : 0;
}

static uint64_t get_meta(sqlite3 *db, const char *key, int64_t otherwise)
{
	return (uint64_t)gn_run_meta_int(db, key, otherwise);
}

/* ---- opening and closing ---- */

/* A hunt that is killed at its very start leaves a database without tables. */
static bool is_blank(sqlite3 *db)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	return !gn_run_query(db, "SELECT 1 FROM sqlite_master", &q, NULL) && sqlite3_step(q) == SQLITE_DONE;
}

int gn_journal_find_obstacle(const char *path, const struct gn_hunt_options *o, uint64_t definition,
			     const char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;

	*ret = o->fresh ? "the previous hunt" : NULL;
	if (o->fresh)
		return 0;
	if (access(o->dir, W_OK) || access(path, R_OK | W_OK))
		return gn_fail(err, -errno, "cannot write to %s: %m; choose another directory with -o", path);
	const bool is_open = !sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL);
	const uint64_t stored = !is_open ? 0 : is_blank(db) ? definition : get_meta(db, "definition", 0);

	if (!stored)
		return gn_fail(err, -EINVAL,
			       "%s is damaged or is not from a hunt; choose another directory "
			       "with -o, or move this one aside with --fresh",
			       path);
	for (int limit = 0; limit < GN_HUNT_LIMITS; limit++)
		if (o->limits[limit] <= get_meta(db, used_keys[limit], 0))
			*ret = "the finished hunt";
	if (stored != definition)
		*ret = "a hunt with other files, options or another version";
	return 0;
}

static int open_database(struct gn_journal *j, uint64_t definition, struct gn_err *err)
{
	if (sqlite3_open(j->path, &j->db))
		return db_fail(j, err);
	sqlite3_busy_timeout(j->db, 5000);
	int r = execute(j, schema, err);

	r = r ? r : set_meta(j, "definition", definition, err);
	r = r ? r : execute(j, "DELETE FROM meta WHERE key LIKE 'used%'; COMMIT; BEGIN", err);
	r = r ? r : gn_run_query(j->db, "SELECT * FROM trial WHERE hash = ?", &j->find, err);
	return r ? r
		 : gn_run_query(j->db,
				"INSERT OR IGNORE INTO trial VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
				&j->add, err);
}

int gn_journal_open(const struct gn_hunt_options *o, struct gn_journal **ret, gn_dur *ret_spent,
		    struct gn_err *err)
{
	struct gn_journal *j = *ret = gn_alloc(1, sizeof(*j));
	uint64_t definition;

	*j = (struct gn_journal){ .path = gn_format("%s/hunt.db", o->dir),
				  .lock_fd = -1,
				  .is_live = o->subject->options.live };
	int r = gn_subject_hash(o->subject, &definition, err);

	if (r)
		return r;
	definition = gn_hash_bytes(definition, gn_exact_version, strlen(gn_exact_version));
	r = gn_hunt_claim_directory(j->path, &j->lock_fd, o, definition, err);
	r = r ? r : open_database(j, definition, err);
	*ret_spent = r ? 0 : get_meta(j->db, "spent_ns", 0);
	return r;
}

void gn_journal_close(struct gn_journal *j)
{
	if (!j)
		return;
	sqlite3_finalize(j->find);
	sqlite3_finalize(j->add);
	sqlite3_close(j->db);
	gn_close_p(&j->lock_fd);
	free(j->path);
	free(j);
}

/* ---- trials ---- */

static struct gn_value hash_of(const struct gn_trial *trial, uint32_t attempt)
{
	return gn_integer((int64_t)gn_trial_key(trial, attempt));
}

int gn_journal_find(struct gn_journal *j, const struct gn_trial *trial, uint32_t attempt,
		    struct gn_trial_outcome *ret, struct gn_err *err)
{
	sqlite3_stmt *q = j->find;

	gn_db_bind(q, GN_ROW(hash_of(trial, attempt)));
	const int step = sqlite3_step(q);
	const int r = step == SQLITE_ROW ? 1 : step == SQLITE_DONE ? 0 : db_fail(j, err);

	if (r == 1) {
		ret->status = (enum gn_trial_status)sqlite3_column_int(q, 1);
		ret->held = (uint64_t)sqlite3_column_int64(q, 2);
		ret->broken = (uint64_t)sqlite3_column_int64(q, 3);
		ret->value = gn_db_is_null(q, 4) ? NAN : sqlite3_column_double(q, 4);
		ret->censored = sqlite3_column_int(q, 5);
		ret->extended = (gn_dur)sqlite3_column_int64(q, 10);
		if (sqlite3_column_bytes(q, 11)) /* older notes are shorter */
			memcpy(&ret->notes, sqlite3_column_blob(q, 11),
			       GN_MIN((size_t)sqlite3_column_bytes(q, 11), sizeof(ret->notes)));
		snprintf(ret->reasons, sizeof(ret->reasons), "%s", gn_db_string(q, 6));
	}
	sqlite3_reset(q);
	return r;
}

int gn_journal_add(struct gn_journal *j, const struct gn_trial *trial, uint32_t attempt,
		   const struct gn_trial_outcome *o, struct gn_err *err)
{
	/* Omit the faults of simulations that pass, because they would make up most of the file. */
	const bool is_notable = j->is_live || o->broken || o->status != GN_TRIAL_COMPLETE;

	gn_db_bind(j->add,
		   GN_ROW(hash_of(trial, attempt), gn_integer(o->status), gn_integer((int64_t)o->held),
			  gn_integer((int64_t)o->broken), gn_real(o->value), gn_integer(o->censored),
			  gn_text(o->reasons), gn_integer((int64_t)trial->seed),
			  gn_integer((int64_t)trial->duration), gn_text(is_notable ? trial->faults : NULL),
			  gn_integer((int64_t)o->extended)));
	sqlite3_bind_blob(j->add, 12, j->is_live ? &o->notes : NULL, sizeof(o->notes), SQLITE_STATIC);
	const int r = sqlite3_step(j->add) == SQLITE_DONE ? 0 : db_fail(j, err);

	sqlite3_reset(j->add);
	return r;
}

int gn_journal_add_sightings(struct gn_journal *j, const char *text, int64_t *ret, struct gn_err *err)
{
	if (gn_db_execute(j->db, "INSERT INTO sightings VALUES(NULL, ?)", GN_ROW(gn_text(text)), NULL))
		return db_fail(j, err);
	*ret = sqlite3_last_insert_rowid(j->db);
	return 0;
}

json_t *gn_journal_sightings(struct gn_journal *j, int64_t id)
{
	GN_EACH_OPTIONAL_ROW (q, j->db, "SELECT json FROM sightings WHERE id = ?", GN_ROW(gn_integer(id)))
		return json_loads(gn_db_string(q, 0), 0, NULL);
	return NULL;
}

int gn_journal_commit(struct gn_journal *j, gn_dur spent, struct gn_err *err)
{
	const int r = set_meta(j, "spent_ns", spent, err);

	return r ? r : execute(j, "COMMIT; BEGIN", err);
}

int gn_journal_finish(struct gn_journal *j, const uint64_t used[GN_HUNT_LIMITS], struct gn_err *err)
{
	int r = 0;

	for (int limit = 0; !r && limit < GN_HUNT_LIMITS; limit++)
		r = set_meta(j, used_keys[limit], used[limit], err);
	return r;
}

int gn_journal_clear(struct gn_journal *j, struct gn_err *err)
{
	return execute(j, "DELETE FROM trial", err);
}
