/* SPDX-License-Identifier: MIT */
/*
 * Creates and closes run.db.
 *
 * The file must be readable after kill -9 at any moment. It uses a write-ahead log (WAL): a reader takes
 * the longest prefix of the log that has valid checksums and ends with a commit. The writes of a killed
 * process are in the kernel's page cache, so no fsync is needed.
 *
 * The page cache of a guest kernel dies with it, but hostfs writes through: when write() returns in the
 * guest, the data is on the host (tests/cli/store-kill.sh). Memory mappings are not written through, so
 * the log's index must not be the shared file that other programs use (guard.c). The guest cannot see
 * those readers, so the log only grows until the run ends, and the data that they read never moves.
 */
#include "store/writer.h"

#include <fcntl.h>
#include <stdio.h>
#include <time.h>

#include "store/writer_process.h"
#include "store/schema.h"

#define CACHE_KIB	  "16384" /* holds one transaction; pages that do not fit are written twice */
#define BUSY_MS		  5000	  /* how long to wait for another program's write lock */
#define LEAVE_WAL_TRIES	  20	  /* attempts to leave WAL mode while readers are connected */
#define LEAVE_WAL_WAIT_MS 50	  /* delay between these attempts */

/* Remove the database and all auxiliary files that SQLite may have created. */
static void remove_files(const char *path)
{
	static const char *const suffixes[] = { "", "-wal", "-shm", "-journal" };

	for (size_t i = 0; i < GN_ARRAY_LEN(suffixes); i++) {
		GN_CLEANUP(gn_free_p) char *name = gn_format("%s%s", path, suffixes[i]);

		if (name)
			remove(name);
	}
}

static void release(struct gn_store *s)
{
	for (int i = 0; i < GN_N_TABLES; i++)
		gn_batch_done(&s->batches[i]);
	sqlite3_close(s->db);
	free(s->path);
	free(s);
}

static int set_modes(struct gn_store *s, bool own_page_cache, struct gn_err *err)
{
	int r = 0;

	sqlite3_busy_timeout(s->db, BUSY_MS);
	/* before WAL mode, so that there is no shared index and no journal to roll back */
	if (own_page_cache)
		r = gn_store_execute(s,
				     "PRAGMA locking_mode = EXCLUSIVE; PRAGMA wal_autocheckpoint = 0;"
				     "PRAGMA journal_mode = MEMORY",
				     err);
	return r ? r
		 : gn_store_execute(s,
				    "PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL;"
				    "PRAGMA cache_size = -" CACHE_KIB "; PRAGMA temp_store = MEMORY",
				    err);
}

static int block_index(struct gn_store *s, struct gn_err *err)
{
	int r = gn_store_block_index(s->path);

	s->index_blocked = !r;
	return r ? gn_store_system_failed(s, -r, err) : 0;
}

static int make_tables(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	int r = gn_store_execute(s, "BEGIN IMMEDIATE", err);

	if (r)
		return r;
	s->in_transaction = true;
	r = gn_schema_create(s->db) == SQLITE_OK ? gn_store_describe(s, t, err) : gn_store_sql_failed(s, err);
	return r ? r : gn_store_commit(s, err);
}

static int open_database(struct gn_store *s, const struct gn_store_options *o, const struct gn_topology *t,
			 struct gn_err *err)
{
	const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX;

	if (sqlite3_open_v2(s->path, &s->db, flags, NULL) != SQLITE_OK)
		return s->db ? gn_store_sql_failed(s, err) : gn_fail(err, -ENOMEM, "out of memory");
	int r = o->own_page_cache ? block_index(s, err) : 0;

	if (!r)
		r = set_modes(s, o->own_page_cache, err);
	return r ? r : make_tables(s, t, err);
}

/* Create the file exclusively. SQLite would open another run's file, and its errors are less specific. */
static int create_empty(const char *path, struct gn_err *err)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);

	if (fd >= 0) {
		close(fd);
		return 0;
	}
	if (errno == EEXIST)
		return gn_fail(err, -EEXIST, "%s already exists; remove it or choose another directory",
			       path);
	return gn_fail(err, -errno, "cannot create the result file %s: %m", path);
}

static int create_direct(struct gn_store *s, const struct gn_store_options *o, const struct gn_topology *t,
			 struct gn_err *err)
{
	/* Prefix "./", because SQLite treats names such as file:x and :memory: specially. */
	s->path = gn_format("%s%s", o->path[0] == '/' ? "" : "./", o->path);
	int r = s->path ? create_empty(o->path, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (r == 0)
		r = open_database(s, o, t, err);
	s->created = r == 0;
	return r;
}

int gn_store_create(const struct gn_store_options *o, const struct gn_topology *t, struct gn_store **ret,
		    struct gn_err *err)
{
	int r = gn_schema_check_sqlite(sqlite3_libversion_number(), err);

	if (r)
		return r;
	struct gn_store *s = calloc(1, sizeof(*s));

	if (!s)
		return gn_fail(err, -ENOMEM, "out of memory");
	r = o->cancel ? gn_writer_process_start(o, t, &s->process, err) : create_direct(s, o, t, err);
	if (r) {
		const bool made = s->db != NULL;

		release(s);
		if (made)
			remove_files(o->path);
		return r;
	}
	*ret = s;
	return 0;
}

int gn_store_create_forwarding(struct gn_store_sink *sink, struct gn_store **ret, struct gn_err *err)
{
	*ret = calloc(1, sizeof(**ret));
	if (!*ret)
		return gn_fail(err, -ENOMEM, "out of memory");
	(*ret)->sink = sink;
	return 0;
}

/* Leave WAL mode, so that run.db is self-contained. This fails while another program is reading, so retry
 * briefly and then give up: the file is complete together with its log, and the last reader cleans up. */
static int leave_wal(struct gn_store *s, struct gn_err *err)
{
	const struct timespec pause = { .tv_nsec = LEAVE_WAL_WAIT_MS * 1000000L };

	for (int i = 0; i < LEAVE_WAL_TRIES; i++) {
		int rc = sqlite3_exec(s->db, "PRAGMA journal_mode = DELETE", NULL, NULL, NULL);

		if (rc == SQLITE_OK)
			return 0;
		if (rc != SQLITE_BUSY && rc != SQLITE_LOCKED)
			return gn_store_sql_failed(s, err);
		nanosleep(&pause, NULL);
	}
	return 0;
}

static int finish(struct gn_store *s, struct gn_err *err)
{
	int r = gn_store_commit(s, err);

	if (r)
		return r;
	return gn_schema_index(s->db) == SQLITE_OK ? leave_wal(s, err) : gn_store_sql_failed(s, err);
}

static int close_direct(struct gn_store *s, struct gn_err *err)
{
	int r = finish(s, err);
	GN_CLEANUP(gn_free_p) char *index_blocked = s->index_blocked ? gn_steal_ptr(&s->path) : NULL;

	release(s);
	if (index_blocked)
		gn_store_unprotect(index_blocked);
	return r;
}

int gn_store_close(struct gn_store *s, struct gn_err *err)
{
	if (!s)
		return 0;
	if (!s->process && !s->sink)
		return close_direct(s, err);
	int r = s->sink ? gn_store_commit(s, err) : gn_writer_process_close(s->process, err);

	release(s);
	return r;
}
