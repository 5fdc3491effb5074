/* SPDX-License-Identifier: MIT */
#include "store/reader.h"

#include <ctype.h>
#include <math.h>
#include <string.h>
#include <sys/stat.h>

#include "store/schema.h"

/* Convert a path to an SQLite URI, escaping characters such as "?", "#" and "%". */
static char *uri_of(const char *path, const char *parameters)
{
	char *uri = gn_alloc(3 * strlen(path) + strlen(parameters) + sizeof("file:./?"), 1);
	char *end = uri + sprintf(uri, "file:%s", path[0] == '/' ? "" : "./");

	for (; *path; path++)
		end += sprintf(end, isalnum((unsigned char)*path) || strchr("/._-", *path) ? "%c" : "%%%02X",
			       (unsigned char)*path);
	sprintf(end, "?%s", parameters);
	return uri;
}

/* Return the size of "PATH<suffix>" in bytes, or -1 if it is not a regular file. */
static long long size_of(const char *path, const char *suffix)
{
	GN_CLEANUP(gn_free_p) char *name = gn_format("%s%s", path, suffix);
	struct stat st;

	return !stat(name, &st) && S_ISREG(st.st_mode) ? (long long)st.st_size : -1;
}

struct open_mode {
	const char *parameters;
	bool private_index; /* build the log's index in memory and ignore locks */
};

/* Open the database in one mode. *@ret is set even on failure, because it holds the error. Return: the
 * schema version, or 0. */
static int try_open(const char *path, const struct open_mode *open_mode, sqlite3 **ret)
{
	GN_CLEANUP(gn_free_p) char *uri = uri_of(path, open_mode->parameters);
	const int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX;

	if (sqlite3_open_v2(uri, ret, flags, NULL))
		return 0;
	sqlite3_busy_timeout(*ret, 5000);
	/* The file is untrusted; see sqlite.org/security.html. */
	sqlite3_db_config(*ret, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
	sqlite3_db_config(*ret, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	if (open_mode->private_index) {
		sqlite3_db_config(*ret, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
		sqlite3_exec(*ret, "PRAGMA locking_mode = EXCLUSIVE", NULL, NULL, NULL);
	}
	return (int)gn_db_number(*ret, "SELECT value FROM meta WHERE key = 'schema'", GN_NO_ARGS);
}

static int open_failed(const char *path, sqlite3 *db, struct gn_err *err)
{
	switch (sqlite3_errcode(db)) {
	case SQLITE_ERROR: /* the table meta is missing */
	case SQLITE_NOTADB:
	case SQLITE_OK: /* the row `schema` is missing */
	case SQLITE_DONE:
		return gn_fail(err, -EINVAL, "%s is not a gossipnet result", path);
	}
	return gn_fail(err, -EIO, "cannot read %s: %s", path, sqlite3_errmsg(db));
}

/*
 * A write-ahead log without an index file belongs to a guest kernel, running or killed, whose index is
 * private. SQLite would create a new index next to the file; but the log only grows, so it can be read
 * without locks. Without a log, a file in a read-only directory must be opened as immutable, or SQLite
 * tries to create a log. With both log and index, the default mode works.
 */
int gn_database_open(const char *path, int newest, sqlite3 **ret, struct gn_err *err)
{
	static const struct open_mode plain = { "mode=ro", false },
				      lockless = { "mode=ro&vfs=unix-none", true },
				      immutable = { "mode=ro&immutable=1", false };
	bool log = size_of(path, "-wal") > 0, index = size_of(path, "-shm") >= 0;
	const struct open_mode *modes[] = { log && !index ? &lockless : &plain,
					    log ? &lockless : &immutable };
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int schema = 0;

	if (access(path, R_OK))
		return gn_fail(err, -errno, "cannot open %s: %m", path);
	for (size_t i = 0; i < GN_ARRAY_LEN(modes) && !schema; i++) {
		sqlite3_close(db);
		db = NULL;
		schema = try_open(path, modes[i], &db);
	}
	if (!db)
		gn_out_of_memory();
	if (!schema)
		return open_failed(path, db, err);
	if (schema > newest)
		return gn_fail(err, -EINVAL,
			       "%s was written by a newer gossipnet (schema %d; "
			       "this version reads up to %d)",
			       path, schema, newest);
	*ret = gn_steal_ptr(&db);
	return 0;
}

int gn_run_open(const char *path, sqlite3 **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_database_open(path, GN_SCHEMA_VERSION, &db, err);

	if (r)
		return r;
	if (gn_schema_add_missing(db))
		return open_failed(path, db, err);
	*ret = gn_steal_ptr(&db);
	return 0;
}

int gn_result_open(const char *directory, sqlite3 **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", directory);

	return gn_run_open(path, ret, err);
}

int gn_db_error(sqlite3 *db, struct gn_err *err)
{
	return gn_fail(err, -EIO, "%s: %s", sqlite3_db_filename(db, "main"), sqlite3_errmsg(db));
}

int gn_run_query(sqlite3 *db, const char *text, sqlite3_stmt **ret, struct gn_err *err)
{
	return sqlite3_prepare_v2(db, text, -1, ret, NULL) ? gn_db_error(db, err) : 0;
}

void gn_db_bind(sqlite3_stmt *q, struct gn_row values)
{
	for (int i = 0; i < (int)values.n; i++) {
		const struct gn_value *v = &values.values[i];

		if (v->type == GN_VALUE_INTEGER)
			sqlite3_bind_int64(q, i + 1, v->integer);
		else if (v->type == GN_VALUE_REAL)
			sqlite3_bind_double(q, i + 1, v->real);
		else if (v->type == GN_VALUE_TEXT)
			sqlite3_bind_text(q, i + 1, v->text, -1, SQLITE_STATIC);
		else
			sqlite3_bind_null(q, i + 1);
	}
}

int gn_db_select(sqlite3 *db, const char *sql, struct gn_row args, sqlite3_stmt **ret, struct gn_err *err)
{
	if (sqlite3_prepare_v2(db, sql, -1, ret, NULL))
		return gn_db_error(db, err);
	gn_db_bind(*ret, args);
	return 0;
}

int gn_db_select_one(sqlite3 *db, const char *sql, struct gn_row args, sqlite3_stmt **ret, struct gn_err *err)
{
	int r = gn_db_select(db, sql, args, ret, err);

	return r || sqlite3_step(*ret) == SQLITE_ROW ? r : gn_db_error(db, err);
}

int gn_db_execute(sqlite3 *db, const char *sql, struct gn_row args, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	const int r = gn_db_select(db, sql, args, &q, err);

	return r || sqlite3_step(q) == SQLITE_DONE ? r : gn_db_error(db, err);
}

int gn_db_insert(sqlite3_stmt *q, struct gn_row args, struct gn_err *err)
{
	sqlite3_reset(q);
	gn_db_bind(q, args);
	return gn_run_end(sqlite3_db_handle(q), sqlite3_step(q), err);
}

int gn_db_script(sqlite3 *db, const char *sql, struct gn_err *err)
{
	return sqlite3_exec(db, sql, NULL, NULL, NULL) ? gn_db_error(db, err) : 0;
}

int64_t gn_db_number(sqlite3 *db, const char *sql, struct gn_row args)
{
	GN_EACH_OPTIONAL_ROW (q, db, sql, args)
		return sqlite3_column_int64(q, 0);
	return 0;
}

int gn_run_end(sqlite3 *db, int step, struct gn_err *err)
{
	return step == SQLITE_DONE ? 0 : gn_db_error(db, err);
}

sqlite3_stmt *gn_db_first(sqlite3 *db, const char *sql, struct gn_row args, int *r, struct gn_err *err)
{
	sqlite3_stmt *q = NULL;

	if (*r == 0)
		*r = gn_db_select(db, sql, args, &q, err);
	return q;
}

bool gn_db_next(sqlite3_stmt *q, int *r, struct gn_err *err)
{
	if (*r)
		return false;
	const int step = sqlite3_step(q);

	if (step != SQLITE_ROW && step != SQLITE_DONE)
		*r = gn_db_error(sqlite3_db_handle(q), err);
	return step == SQLITE_ROW;
}

bool gn_run_meta(sqlite3 *db, const char *key, char *out, size_t size)
{
	GN_EACH_OPTIONAL_ROW (q, db, "SELECT value FROM meta WHERE key = ?", GN_ROW(gn_text(key))) {
		snprintf(out, size, "%s", gn_db_string(q, 0));
		return true;
	}
	out[0] = '\0';
	return false;
}

bool gn_run_meta_is(sqlite3 *db, const char *key, const char *value)
{
	return gn_db_number(db, "SELECT ?2 IS NULL OR value = ?2 FROM meta WHERE key = ?1",
			    GN_ROW(gn_text(key), gn_text(value)));
}

int64_t gn_run_meta_int(sqlite3 *db, const char *key, int64_t otherwise)
{
	char text[32];

	return gn_run_meta(db, key, text, sizeof(text)) ? strtoll(text, NULL, 10) : otherwise;
}

int gn_run_observed(sqlite3 *db, int64_t *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(
		db,
		"SELECT coalesce((SELECT value FROM meta WHERE key = 'ended_ns'),"
		" (SELECT max(t_ns) FROM (SELECT t_ns FROM event UNION ALL SELECT t_ns FROM arrival"
		" UNION ALL SELECT t_ns + coalesce(latency_ns, 0) FROM request UNION ALL SELECT t_ns FROM state"
		" UNION ALL SELECT t_ns FROM fault UNION ALL SELECT t_ns FROM resource"
		" UNION ALL SELECT value FROM meta WHERE key = 'inspected_ns'"
		" UNION ALL SELECT e.t_ns + p.t_ns FROM coverage_point AS p JOIN event AS e"
		" ON e.id = p.event)))",
		GN_NO_ARGS, &q, err);

	if (!r)
		*ret = sqlite3_column_int64(q, 0);
	return r;
}

int gn_run_counter(sqlite3 *db, const char *key, struct gn_run_counter *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(
		db,
		"SELECT count(*), total(value > 0), total(value), max(value) FROM node_stat WHERE key = ?",
		GN_ROW(gn_text(key)), &q, err);

	if (r)
		return r;
	*ret = (struct gn_run_counter){ .nodes = sqlite3_column_int64(q, 0),
					.above = sqlite3_column_int64(q, 1),
					.sum = sqlite3_column_double(q, 2),
					.max = sqlite3_column_double(q, 3) };
	return 0;
}

int gn_run_per_member(sqlite3 *db, const char *key, const char *total, double *ret, struct gn_err *err)
{
	const int64_t members = gn_run_meta_int(db, "members", 0), all = gn_run_meta_int(db, total, -1);
	struct gn_run_counter counter;
	int r = gn_run_counter(db, key, &counter, err);

	if (r)
		return r;
	*ret = counter.nodes		 ? counter.sum / (double)counter.nodes
	       : all >= 0 && members > 0 ? (double)all / (double)members
					 : NAN;
	return 0;
}

void gn_run_spreads_done(struct gn_spreads *s)
{
	for (size_t i = 0; i < s->n; i++)
		free(s->events[i].label);
	free(s->events);
}

int gn_run_spreads(sqlite3 *db, struct gn_spreads *ret, struct gn_err *err)
{
	static const char sql[] = "SELECT e.id, nullif(e.label, ''), e.t_ns, s.nodes, s.informed, f.nodes,"
				  " s.t50_ns, s.t90_ns, s.t99_ns, s.t100_ns"
				  " FROM spread AS s JOIN event AS e ON e.id = s.event LEFT JOIN"
				  " (SELECT event, sum(nodes) AS nodes FROM forgotten GROUP BY event) AS f"
				  " ON f.event = e.id ORDER BY s.event";
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err)
		*GN_APPEND(ret->events, ret->n, ret->cap) = (struct gn_spread){
			.event = sqlite3_column_int64(q, 0),
			.label = gn_strdup(gn_db_text(q, 1)),
			.published = sqlite3_column_int64(q, 2),
			.nodes = sqlite3_column_int64(q, 3),
			.informed = sqlite3_column_int64(q, 4),
			.forgotten = sqlite3_column_int64(q, 5),
			.t = { gn_db_time(q, 6), gn_db_time(q, 7), gn_db_time(q, 8), gn_db_time(q, 9) },
		};
	return r;
}
