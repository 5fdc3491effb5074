/* SPDX-License-Identifier: MIT */
/* Opens the files of a result for reading: its topology and its database. The database may be untrusted,
 * still being written, or left by a killed run. */
#include "store/reader.h"

#include <ctype.h>
#include <string.h>
#include <sys/stat.h>

#include "store/schema.h"
#include "topo/load/load.h"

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

int gn_result_topology(const char *dir, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", dir);
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const struct gn_load_options o = { .file = file, .live = true };
	int r = gn_topology_load(&o, ret, &errors);

	if (r == -EINVAL && errors.n)
		return gn_fail(err, -EIO, "%s", errors.lines[0]);
	return r ? gn_fail(err, r, "cannot load the topology in %s: %s", dir, strerror(-r)) : 0;
}
