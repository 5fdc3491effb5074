/* SPDX-License-Identifier: MIT */
/*
 * Creates, fills and closes run.db.
 *
 * The file must be readable after kill -9 at any moment. It uses a write-ahead log (WAL): a reader takes the
 * longest prefix of the log that has valid checksums and ends with a commit. The writes of a killed process
 * are in the kernel's page cache, so no fsync is needed.
 *
 * The page cache of a guest kernel dies with it, but hostfs writes through: when write() returns in the
 * guest, the data is on the host (tests/net/store-kill.sh). Memory mappings are not written through, so the
 * log's index must not be the shared file that other programs use (see guard.c). The guest cannot see those
 * readers, so the log only grows until the run ends, and the data that they read never moves.
 */
#include "store/store.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "store/reader.h"
#include "store/schema.h"
#include "store/writer_process.h"

/* Values per batch. SQLite before 3.32 allows 999 parameters, and larger batches are no faster. */
#define VALUES_MAX 448

/* The buffered rows of one table. They are written with a multi-row INSERT, because executing a statement
 * costs SQLite more than inserting a row. */
struct batch {
	sqlite3_stmt *one, *all; /* statements that insert one row and a full batch; prepared on demand */
	struct gn_value *values; /* values in row order; the batch owns the strings */
	size_t columns, rows;
};

struct gn_store {
	struct gn_writer_process *process; /* the writer process, or NULL; if set, no other field is used */
	struct gn_store_sink *sink;	   /* likewise */
	char *path;			   /* absolute, or starting with "./" */
	sqlite3 *db;
	struct batch batches[GN_N_TABLES];
	bool created; /* the tables exist */
	bool in_transaction;
	bool index_blocked; /* a directory takes the place of SQLite's WAL index file */
	int failed;	    /* first error (-Exxx); no later row is written */
	struct gn_err reason;
};

/* ---- failures ---- */

/* Copy the store's error message to @err. Return: its error code. */
static int copy_failure(const struct gn_store *s, struct gn_err *err)
{
	if (err)
		*err = s->reason;
	return s->failed;
}

/* Fail with the errno value @errnum, or with SQLite's message if @errnum is 0. */
static int fail_with_errno(struct gn_store *s, int errnum, struct gn_err *err)
{
	if (errnum == ENOSPC || errnum == EDQUOT)
		s->failed = gn_fail(&s->reason, -ENOSPC, "%s: %s%s", s->path,
				    errnum == ENOSPC ? "the disk is full" : "the disk quota is exceeded",
				    s->created ? "; the results up to the last commit are kept" : "");
	else if (errnum)
		s->failed = gn_fail(&s->reason, -errnum, "cannot write %s: %s", s->path, strerror(errnum));
	else
		s->failed = gn_fail(&s->reason, -EIO, "%s: SQLite error: %s", s->path, sqlite3_errmsg(s->db));
	return copy_failure(s, err);
}

static int fail_as_moved(struct gn_store *s, struct gn_err *err)
{
	s->failed = gn_fail(&s->reason, -ENOENT,
			    "%s was moved or deleted during the run, so the run was stopped; a "
			    "moved file has the results up to that moment",
			    s->path);
	return copy_failure(s, err);
}

/* Return the errno value behind SQLite's last failure, or 0 if it is unknown. The connection forgets the
 * value during cleanup, so the database and log files are queried too. */
static int system_reason(sqlite3 *db)
{
	int number = sqlite3_system_errno(db);
	sqlite3_file *log = NULL;

	if (!number)
		sqlite3_file_control(db, "main", SQLITE_FCNTL_LAST_ERRNO, &number);
	if (!number && !sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &log) && log &&
	    log->pMethods)
		log->pMethods->xFileControl(log, SQLITE_FCNTL_LAST_ERRNO, &number);
	return number;
}

static int fail_with_sqlite(struct gn_store *s, struct gn_err *err)
{
	switch (sqlite3_errcode(s->db)) {
	case SQLITE_FULL:
		return fail_with_errno(s, ENOSPC, err);
	case SQLITE_IOERR:
	case SQLITE_CANTOPEN:
		return fail_with_errno(s, system_reason(s->db), err);
	case SQLITE_BUSY:
		s->failed =
			gn_fail(&s->reason, -EBUSY, "%s: the database is locked by another program", s->path);
		return copy_failure(s, err);
	}
	return fail_with_errno(s, 0, err);
}

/* ---- rows ---- */

static bool is_full(const struct batch *b)
{
	return (b->rows + 1) * b->columns > VALUES_MAX;
}

static void clear_rows(struct batch *b)
{
	for (size_t i = 0; i < b->rows * b->columns; i++)
		if (b->values[i].type == GN_VALUE_TEXT)
			free((char *)b->values[i].text);
	b->rows = 0;
}

static int flush_batch(struct gn_store *s, enum gn_db_table table, struct gn_err *err)
{
	struct batch *b = &s->batches[table];
	sqlite3_stmt **insert = is_full(b) ? &b->all : &b->one;
	const size_t at_once = is_full(b) ? b->rows : 1;

	if (b->rows && !*insert && gn_schema_insert(s->db, table, at_once, insert) != SQLITE_OK)
		return fail_with_sqlite(s, err);
	for (size_t row = 0; row < b->rows && !s->failed; row += at_once) {
		gn_db_bind(*insert, (struct gn_row){ b->values + row * b->columns, at_once * b->columns });
		if (sqlite3_step(*insert) != SQLITE_DONE)
			fail_with_sqlite(s, err);
		sqlite3_reset(*insert);
	}
	clear_rows(b);
	return s->failed;
}

static void add_to_batch(struct gn_store *s, enum gn_db_table table, struct gn_row row)
{
	struct batch *b = &s->batches[table];

	if (!b->values) {
		b->values = gn_alloc(VALUES_MAX, sizeof(*b->values));
		b->columns = gn_schema_width(table);
	}
	assert(row.n == b->columns);
	struct gn_value *kept = b->values + b->rows * b->columns;

	for (size_t i = 0; i < row.n; i++) {
		kept[i] = row.values[i];
		if (kept[i].type == GN_VALUE_TEXT)
			kept[i].text = gn_strdup(kept[i].text);
	}
	b->rows++;
	if (is_full(b))
		flush_batch(s, table, NULL);
}

static int execute(struct gn_store *s, const char *text, struct gn_err *err)
{
	if (sqlite3_exec(s->db, text, NULL, NULL, NULL) != SQLITE_OK)
		return fail_with_sqlite(s, err);
	return 0;
}

void gn_store_row(struct gn_store *s, enum gn_db_table table, struct gn_row row)
{
	if (s->sink) {
		s->sink->add(s->sink, table, row);
	} else if (s->process) {
		gn_writer_process_enqueue(s->process, table, row);
	} else if (!s->failed && (s->in_transaction || !execute(s, "BEGIN IMMEDIATE", NULL))) {
		s->in_transaction = true;
		add_to_batch(s, table, row);
	}
}

int gn_store_commit(struct gn_store *s, struct gn_err *err)
{
	int r = 0, moved = 0;

	if (s->sink) {
		s->sink->commit(s->sink);
		return 0;
	}
	if (s->process)
		return gn_writer_process_check(s->process, err);
	if (s->failed)
		return copy_failure(s, err);
	for (int i = 0; i < GN_N_TABLES && !r; i++)
		r = flush_batch(s, i, err);
	if (!r && s->in_transaction)
		r = execute(s, "COMMIT", err);
	if (r)
		return r;
	s->in_transaction = false;
	sqlite3_file_control(s->db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
	return moved ? fail_as_moved(s, err) : 0;
}

bool gn_store_has_backlog(const struct gn_store *s)
{
	return s->sink ? s->sink->has_backlog(s->sink)
		       : s->process && gn_writer_process_has_backlog(s->process);
}

int gn_store_drain(struct gn_store *s, struct gn_err *err)
{
	return s->process ? gn_writer_process_drain(s->process, err) : 0;
}

/* ---- creating and closing ---- */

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

		remove(name);
	}
}

static void release(struct gn_store *s)
{
	gn_forget_on_out_of_memory(s);
	for (struct batch *b = s->batches; b < s->batches + GN_N_TABLES; b++) {
		sqlite3_finalize(b->one);
		sqlite3_finalize(b->all);
		clear_rows(b);
		free(b->values);
	}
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
		r = execute(s,
			    "PRAGMA locking_mode = EXCLUSIVE; PRAGMA wal_autocheckpoint = 0;"
			    "PRAGMA journal_mode = MEMORY",
			    err);
	return r ? r
		 : execute(s,
			   "PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL;"
			   "PRAGMA cache_size = -" CACHE_KIB "; PRAGMA temp_store = MEMORY",
			   err);
}

/* Create a directory with the name of SQLite's WAL index file. Other programs then cannot create that file,
 * so they can open run.db only for reading. */
static int block_index(struct gn_store *s, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *index = gn_format("%s-shm", s->path);

	remove(index); /* left over from an earlier database */
	s->index_blocked = !mkdir(index, 0777);
	return s->index_blocked ? 0 : fail_with_errno(s, errno, err);
}

static int make_tables(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	int r = execute(s, "BEGIN IMMEDIATE", err);

	if (r)
		return r;
	s->in_transaction = true;
	if (gn_schema_create(s->db) != SQLITE_OK)
		return fail_with_sqlite(s, err);
	gn_store_describe(s, t);
	return gn_store_commit(s, err);
}

static int open_database(struct gn_store *s, const struct gn_store_options *o, const struct gn_topology *t,
			 struct gn_err *err)
{
	const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX;

	if (sqlite3_open_v2(s->path, &s->db, flags, NULL) != SQLITE_OK)
		return fail_with_sqlite(s, err);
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
	int r = create_empty(o->path, err);

	if (r == 0)
		r = open_database(s, o, t, err);
	s->created = r == 0;
	if (r || !o->on_locked)
		return r;
	sqlite3_busy_handler(s->db, o->on_locked, o->context);
	return gn_schema_index(s->db) == SQLITE_OK ? 0 : fail_with_sqlite(s, err);
}

static void discard(struct gn_store *s)
{
	GN_CLEANUP(gn_free_p) char *incomplete = s->db && !s->created ? gn_steal_ptr(&s->path) : NULL;

	release(s);
	if (incomplete)
		remove_files(incomplete);
}

static void record_out_of_memory(struct gn_store *s)
{
	gn_store_meta(s, "ended_by", "failure");
	gn_store_meta(s, "failure", "error");
	gn_store_meta(s, "failure_reason", "out of memory");
	gn_store_close(s, NULL);
}

void gn_store_record_out_of_memory(const char *path)
{
	struct gn_store *s = gn_alloc(1, sizeof(*s));

	s->path = gn_strdup(path);
	s->created = true;
	if (sqlite3_open_v2(path, &s->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL) == SQLITE_OK)
		sqlite3_busy_timeout(s->db, BUSY_MS);
	else
		fail_with_sqlite(s, NULL);
	record_out_of_memory(s);
}

/* Keep the rows so far, and record the run as failed. */
static void close_out_of_memory(void *context)
{
	struct gn_store *s = context;

	if (!s->process && !s->created) {
		discard(s);
		return;
	}
	if (s->process)
		gn_writer_process_hurry(s->process);
	record_out_of_memory(s);
}

int gn_store_create(const struct gn_store_options *o, const struct gn_topology *t, struct gn_store **ret,
		    struct gn_err *err)
{
	int r = gn_schema_check_sqlite(sqlite3_libversion_number(), err);

	if (r)
		return r;
	struct gn_store *s = gn_alloc(1, sizeof(*s));

	gn_on_out_of_memory(close_out_of_memory, s);
	r = o->cancel ? gn_writer_process_start(o, t, &s->process, err) : create_direct(s, o, t, err);
	if (r)
		discard(s);
	else
		*ret = s;
	return r;
}

struct gn_store *gn_store_create_forwarding(struct gn_store_sink *sink)
{
	struct gn_store *s = gn_alloc(1, sizeof(*s));

	s->sink = sink;
	return s;
}

/* Leave WAL mode, so that run.db is self-contained. This fails while another program is reading, so retry
 * briefly and then give up: the file is complete together with its log, and the last reader cleans up. */
static int leave_wal(struct gn_store *s, struct gn_err *err)
{
	for (int i = 0; i < LEAVE_WAL_TRIES; i++) {
		int rc = sqlite3_exec(s->db, "PRAGMA journal_mode = DELETE", NULL, NULL, NULL);

		if (rc == SQLITE_OK)
			return 0;
		if (rc != SQLITE_BUSY && rc != SQLITE_LOCKED)
			return fail_with_sqlite(s, err);
		usleep(LEAVE_WAL_WAIT_MS * 1000);
	}
	return 0;
}

static int finish(struct gn_store *s, struct gn_err *err)
{
	int r = gn_store_commit(s, err);

	if (r)
		return r;
	return gn_schema_index(s->db) == SQLITE_OK ? leave_wal(s, err) : fail_with_sqlite(s, err);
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
	gn_forget_on_out_of_memory(s);
	if (!s->process && !s->sink)
		return close_direct(s, err);
	int r = s->sink ? gn_store_commit(s, err) : gn_writer_process_close(s->process, err);

	release(s);
	return r;
}
