/* SPDX-License-Identifier: MIT */
/*
 * Opening and closing of run.db.
 *
 * The file must be readable after kill -9 at any moment. It is a write-ahead log (WAL) database: a
 * reader takes the log's longest prefix whose checksums hold and that ends with a commit. What a
 * killed process has written is in the kernel's page cache, so there is no fsync.
 *
 * In a guest the page cache dies too, but hostfs writes through: a write() in the guest is one on the
 * host by the time it returns (tests/cli/store-kill.sh). A memory mapping is not: the log's index
 * must not be the shared file that other programs look into (guard.c), and as the guest does not see
 * them, the log only grows until the end of the run, so that what they read from it stays where it is.
 */
#include "store/writer.h"

#include <fcntl.h>
#include <stdio.h>
#include <time.h>

#include "store/writer_process.h"
#include "store/schema.h"

#define CACHE_KIB	"16384" /* a batch's pages: what does not fit is written twice */
#define BUSY_MS		5000	/* somebody writes into the file by hand: wait that long */
#define READERS_LEAVE	20	/* tries, .. */
#define READERS_WAIT_MS 50	/* .. this long apart */

/* Delete "PATH<suffix>" for all that SQLite may have made. */
static void remove_files(const char *path)
{
	static const char *const suffixes[] = { "", "-wal", "-shm", "-journal" };

	for (size_t i = 0; i < GN_ARRAY_LEN(suffixes); i++) {
		GN_CLEANUP(gn_free_p) char *name = gn_format("%s%s", path, suffixes[i]);

		if (name)
			remove(name);
	}
}

static struct gn_store *release(struct gn_store *s)
{
	for (int i = 0; i < GN_N_TABLES; i++)
		gn_batch_done(&s->batches[i]);
	sqlite3_close(s->db);
	free(s->path);
	free(s);
	return NULL;
}

static int set_modes(struct gn_store *s, bool own_page_cache, struct gn_err *err)
{
	int r = 0;

	sqlite3_busy_timeout(s->db, BUSY_MS);
	if (own_page_cache) /* before WAL: then no index is shared; no journal that another could play back */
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

static int bar_index(struct gn_store *s, struct gn_err *err)
{
	int r = gn_store_bar_index(s->path);

	if (!r) {
		s->barred = true;
		return 0;
	}
	return gn_store_system_failed(s, -r, err);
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
	int r = o->own_page_cache ? bar_index(s, err) : 0;

	if (!r)
		r = set_modes(s, o->own_page_cache, err);
	return r ? r : make_tables(s, t, err);
}

/* Make the file itself: SQLite alone would open another run's, and says less about why it cannot. */
static int create_empty(const char *path, struct gn_err *err)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);

	if (fd >= 0) {
		close(fd);
		return 0;
	}
	if (errno == EEXIST)
		return gn_fail(err, -EEXIST, "%s exists already: choose another folder or remove it", path);
	return gn_fail(err, -errno, "%s: cannot create the result file: %m", path);
}

static int create_here(struct gn_store *s, const struct gn_store_options *o, const struct gn_topology *t,
		       struct gn_err *err)
{
	/* "./", for SQLite gives names like file:x and :memory: a meaning of their own. */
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
	int r = gn_schema_needs(sqlite3_libversion_number(), err);

	if (r)
		return r;
	struct gn_store *s = calloc(1, sizeof(*s));

	if (!s)
		return gn_fail(err, -ENOMEM, "out of memory");
	r = o->patience ? gn_writer_process_start(o, t, &s->process, err) : create_here(s, o, t, err);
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

/*
 * Leave WAL mode, so that run.db alone is the result. Fails while somebody reads: wait a little,
 * then leave it; the last reader to go cleans up, and with its log the file is complete.
 */
static int leave_wal(struct gn_store *s, struct gn_err *err)
{
	const struct timespec pause = { .tv_nsec = READERS_WAIT_MS * 1000000L };

	for (int i = 0; i < READERS_LEAVE; i++) {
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

static int close_here(struct gn_store *s, struct gn_err *err)
{
	int r = finish(s, err);
	GN_CLEANUP(gn_free_p) char *barred = s->barred ? gn_steal_ptr(&s->path) : NULL;

	release(s);
	if (barred)
		gn_store_tidy(barred);
	return r;
}

int gn_store_close(struct gn_store *s, struct gn_err *err)
{
	if (!s)
		return 0;
	if (!s->process)
		return close_here(s, err);
	int r = gn_writer_process_close(s->process, err);

	release(s);
	return r;
}
