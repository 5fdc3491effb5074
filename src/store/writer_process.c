/* SPDX-License-Identifier: MIT */
/*
 * The process that writes run.db, and the queue to it. Rows pass through a ring buffer that both processes
 * map at the same address, so a row and its strings can be handed to gn_store_row() in place. Only the writer
 * opens the database, after the fork, so no SQLite connection crosses a fork.
 */
#include "store/writer_process.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "util/log.h"
#include "util/priority.h"
#include "util/spawn.h"

#define RING		(UINT64_C(32) << 20) /* bytes, enough for about 250,000 arrivals */
#define COMMIT_INTERVAL (250 * GN_MSEC)	     /* a killed run loses less than a second of results */
#define POLL_INTERVAL	(25 * GN_MSEC)
#define LOCKED_MAX	(5 * GN_SEC) /* how long to wait after the run for another program's lock */
/* After an interrupt, how long to wait without progress for a writer that is stopped or locked out, and
 * for one that may only be slow. */
#define BLOCKED_MAX (150 * GN_MSEC)
#define SLOW_MAX    (2 * GN_SEC)
#define STUCK_MAX   (60 * GN_SEC) /* timeout for a writer that is stopped or whose disk hangs */

enum stage { CREATING, WRITING, COMMITTED /* all rows are committed */, CLOSED, FAILED };

/* A row in the ring, followed by its strings. */
struct queued_row {
	uint32_t size;	/* total bytes, a multiple of 8 */
	uint16_t table; /* GN_N_TABLES marks padding up to the end of the ring */
	uint16_t n;
	struct gn_value values[];
};

struct shared {
	_Alignas(64) _Atomic uint64_t produced; /* total bytes ever queued */
	_Alignas(64) _Atomic uint64_t consumed;
	_Alignas(64) _Atomic uint32_t over; /* futex; 1 when no more rows will come */
	_Atomic uint32_t stage;
	_Atomic uint32_t locked; /* another program has locked the file */
	_Atomic gn_time awaited; /* when the parent began to wait for the writer, or 0 */
	int failed;		 /* valid in the stage FAILED, and so is reason */
	struct gn_err reason;
	_Alignas(64) uint8_t ring[RING];
};

struct gn_writer_process {
	struct shared *shared;
	char *path;
	const struct gn_cancel_check *cancel; /* borrowed */
	pid_t pid;			      /* 0 after the process has been reaped */
	int status;
	bool stopped; /* stopped by a signal */
	int dropped;  /* the error with which a row was first dropped because the queue stayed full, or 0 */
	struct gn_err why_dropped;
};

/* Tracks how long the writer has made no progress. */
struct waiting {
	gn_time since;
	uint64_t progress;
};

static uint64_t queued(const struct shared *s)
{
	return atomic_load_explicit(&s->produced, memory_order_acquire) -
	       atomic_load_explicit(&s->consumed, memory_order_acquire);
}

static bool has_failed(const struct shared *s)
{
	return atomic_load_explicit(&s->stage, memory_order_acquire) == FAILED;
}

/* ---- the writer process ---- */

static void set_stage(struct shared *s, enum stage stage)
{
	atomic_store_explicit(&s->stage, stage, memory_order_release);
}

/* SQLite busy handler: wait for another program's lock during the whole run, and up to LOCKED_MAX after
 * it. */
static int on_locked(void *context, int times GN_UNUSED)
{
	const struct timespec moment = gn_timespec(5 * GN_MSEC);
	struct shared *s = context;
	const gn_time awaited = atomic_load(&s->awaited);

	atomic_store(&s->locked, 1);

	if (awaited && gn_now() > awaited + LOCKED_MAX)
		return 0;
	nanosleep(&moment, NULL);
	return 1;
}

static void write_row(struct shared *s, struct gn_store *store, uint64_t at)
{
	const struct queued_row *g = (const void *)(s->ring + at % RING);

	if (g->table < GN_N_TABLES)
		gn_store_row(store, g->table, (struct gn_row){ g->values, g->n });
	atomic_store_explicit(&s->consumed, at + g->size, memory_order_release);
}

/* The writer runs at normal priority, below the nodes, until its backlog grows too large. */
static void set_urgent(bool now, bool *before)
{
	if (now != *before)
		gn_priority_set(0, now ? GN_PRIORITY_HIGH : GN_PRIORITY_NORMAL);
	*before = now;
}

static int write_rows(struct shared *s, struct gn_store *store, struct gn_err *err)
{
	const struct timespec pause = gn_timespec(POLL_INTERVAL);
	gn_time committed = gn_now();
	uint64_t committed_bytes = 0, seen = 0;
	bool urgent = false;
	int r = 0;

	set_stage(s, WRITING);
	for (uint32_t over = 0; r == 0 && !over;) {
		if (atomic_load(&s->produced) == committed_bytes && !atomic_load(&s->over))
			gn_activity_await(GN_ACTIVITY_RECORDS, &seen);
		if (!urgent)
			syscall(SYS_futex, &s->over, FUTEX_WAIT, 0, &pause, NULL, 0);
		over = atomic_load_explicit(&s->over, memory_order_acquire);
		const uint64_t produced = atomic_load_explicit(&s->produced, memory_order_acquire);

		set_urgent(over || queued(s) > RING / 8, &urgent);
		for (uint64_t at; (at = atomic_load(&s->consumed)) < produced;)
			write_row(s, store, at);
		if (over || gn_now() - committed > COMMIT_INTERVAL) {
			r = gn_store_commit(store, err);
			committed = gn_now();
			committed_bytes = produced;
			atomic_store(&s->locked, 0);
		}
	}
	return r;
}

static int run_writer(struct shared *s, const struct gn_store_options *o, const struct gn_topology *t,
		      struct gn_err *err)
{
	struct gn_store *store = NULL;
	struct gn_err closing;
	int r = gn_store_create(o, t, &store, err);

	if (r < 0)
		return r;
	r = write_rows(s, store, err);
	if (r == 0)
		set_stage(s, COMMITTED);
	int closed = gn_store_close(store, &closing);

	if (r == 0 && closed < 0)
		*err = closing;
	return r < 0 ? r : closed;
}

/* Start the writer. It exits with its parent and ignores signals from the terminal. It closes all inherited
 * file descriptors, because an open copy would keep other processes waiting for end of file. */
static int spawn_writer(struct gn_writer_process *a, const struct gn_store_options *o,
			const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	const struct gn_spawn_options options = { .name = "the run.db writer process",
						  .death_signal = SIGKILL,
						  .block_signals = true,
						  .stdio = (const int[]){ null, null, null },
						  .keep = GN_FDS(0, 1, 2) };
	const pid_t pid =
		null < 0 ? gn_fail(err, -errno, "cannot open /dev/null: %m") : gn_spawn(&options, err);
	struct gn_store_options direct = *o;

	a->pid = GN_MAX(pid, 0);
	if (pid)
		return GN_MIN(pid, 0);
	prctl(PR_SET_NAME, "run.db writer", 0, 0, 0);
	gn_log_set_file(-1); /* closed above, and run.db may get its number */
	direct.cancel = NULL;
	direct.on_locked = on_locked;
	direct.context = a->shared;
	a->shared->failed = run_writer(a->shared, &direct, t, &a->shared->reason);
	set_stage(a->shared, a->shared->failed ? FAILED : CLOSED);
	_exit(0);
}

/* ---- the parent ---- */

static bool has_ended(struct gn_writer_process *a)
{
	pid_t pid = a->pid ? waitpid(a->pid, &a->status, WNOHANG | WUNTRACED | WCONTINUED) : 0;

	if (pid > 0)
		a->stopped = WIFSTOPPED(a->status);
	if ((pid > 0 && !a->stopped && !WIFCONTINUED(a->status)) || (pid < 0 && errno == ECHILD))
		a->pid = 0;
	return !a->pid;
}

static int check_writer(struct gn_writer_process *a, struct gn_err *err)
{
	const struct shared *s = a->shared;
	const bool ended = has_ended(a); /* check this first, so that the final status is not missed */

	if (has_failed(s)) {
		if (err)
			*err = s->reason;
		return s->failed;
	}
	if (!ended || atomic_load(&s->stage) == CLOSED)
		return 0;
	if (WIFEXITED(a->status) && WEXITSTATUS(a->status)) /* see gn_out_of_memory() */
		return gn_fail(err, -ENOMEM, "%s: the database writer process ran out of memory", a->path);
	return gn_fail(err, -EIO, "%s: the database writer process was killed by signal %d (%s)%s", a->path,
		       WTERMSIG(a->status), strsignal(WTERMSIG(a->status)),
		       atomic_load(&s->stage) == CREATING ? ""
							  : "; the results up to the last commit are kept");
}

int gn_writer_process_check(struct gn_writer_process *a, struct gn_err *err)
{
	return a->dropped ? gn_fail(err, a->dropped, "%s", a->why_dropped.text) : check_writer(a, err);
}

/* Return a number that changes whenever the writer makes progress. */
static uint64_t progress_of(const struct shared *s)
{
	return atomic_load(&s->consumed) + atomic_load(&s->stage);
}

/* Wait briefly for the writer. @w must be zeroed before the first call. */
static int wait_for(struct gn_writer_process *a, struct waiting *w, struct gn_err *err)
{
	const uint64_t progress = progress_of(a->shared);
	const gn_time now = gn_now();

	if (!w->since || progress != w->progress)
		*w = (struct waiting){ .since = now, .progress = progress };
	if (now - w->since > STUCK_MAX)
		return gn_fail(err, -ETIMEDOUT,
			       "%s: the database writer process has made no progress for %u s", a->path,
			       (unsigned)(STUCK_MAX / GN_SEC));
	if (!gn_keep_waiting(a->cancel) &&
	    gn_now() - w->since > (a->stopped || atomic_load(&a->shared->locked) ? BLOCKED_MAX : SLOW_MAX))
		return gn_fail(err, -EINTR, "interrupted before all results were written to %s", a->path);
	return check_writer(a, err);
}

static size_t size_of(struct gn_row row)
{
	size_t size = sizeof(struct queued_row) + row.n * sizeof(struct gn_value);

	for (size_t i = 0; i < row.n; i++)
		if (row.values[i].type == GN_VALUE_TEXT)
			size += strlen(row.values[i].text) + 1;
	return (size + 7) / 8 * 8;
}

static void copy_row(struct queued_row *g, size_t size, enum gn_db_table table, struct gn_row row)
{
	char *text = (char *)(g->values + row.n);

	*g = (struct queued_row){ .size = (uint32_t)size, .table = (uint16_t)table, .n = (uint16_t)row.n };
	memcpy(g->values, row.values, row.n * sizeof(*row.values));
	for (size_t i = 0; i < row.n; i++) {
		if (row.values[i].type != GN_VALUE_TEXT)
			continue;
		g->values[i].text = text;
		text = stpcpy(text, row.values[i].text) + 1;
	}
}

void gn_writer_process_enqueue(struct gn_writer_process *a, enum gn_db_table table, struct gn_row row)
{
	struct shared *s = a->shared;
	const size_t size = size_of(row);
	struct waiting w = { 0 };

	if (has_failed(s))
		return;
	/* Leave room for padding at the end of the ring too. */
	while (RING - queued(s) < 2 * size)
		if (a->dropped || (a->dropped = wait_for(a, &w, &a->why_dropped)))
			return;
	uint64_t at = atomic_load_explicit(&s->produced, memory_order_relaxed);
	const uint64_t left = RING - at % RING;

	if (left < size) {
		*(struct queued_row *)(void *)(s->ring + at % RING) =
			(struct queued_row){ .size = (uint32_t)left, .table = GN_N_TABLES };
		at += left;
	}
	copy_row((void *)(s->ring + at % RING), size, table, row);
	atomic_store_explicit(&s->produced, at + size, memory_order_release);
	gn_activity_note();
}

bool gn_writer_process_has_backlog(const struct gn_writer_process *a)
{
	return queued(a->shared) > RING / 2;
}

/* The parent now only waits for the writer, so raise the writer's priority. */
static void begin_waiting(struct gn_writer_process *a)
{
	if (!atomic_load(&a->shared->awaited))
		atomic_store(&a->shared->awaited, gn_now());
	if (a->pid)
		gn_priority_set(a->pid, GN_PRIORITY_HIGH);
}

int gn_writer_process_drain(struct gn_writer_process *a, struct gn_err *err)
{
	struct waiting w = { 0 };
	int r = 0;

	begin_waiting(a);
	while (r == 0 && gn_writer_process_has_backlog(a))
		r = wait_for(a, &w, err);
	return r;
}

static void release(struct gn_writer_process *a)
{
	gn_kill_and_reap(a->pid);
	munmap(a->shared, sizeof(*a->shared));
	free(a->path);
	free(a);
}

static int wait_until_created(struct gn_writer_process *a, struct gn_err *err)
{
	struct waiting w = { 0 };
	int r = 0;

	while (r == 0 && atomic_load(&a->shared->stage) == CREATING)
		r = wait_for(a, &w, err);
	return r;
}

int gn_writer_process_start(const struct gn_store_options *o, const struct gn_topology *t,
			    struct gn_writer_process **ret, struct gn_err *err)
{
	void *shared = mmap(NULL, sizeof(struct shared), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

	if (shared == MAP_FAILED)
		return gn_fail(err, -ENOMEM, "out of memory");
	struct gn_writer_process *a = gn_alloc(1, sizeof(*a));

	*a = (struct gn_writer_process){ .shared = shared, .path = gn_strdup(o->path), .cancel = o->cancel };
	int r = spawn_writer(a, o, t, err);

	if (r == 0)
		r = wait_until_created(a, err);
	if (r == 0)
		*ret = a;
	else
		release(a);
	return r;
}

static bool pause_and_cancel(void *context GN_UNUSED)
{
	return !gn_keep_waiting(NULL);
}

void gn_writer_process_hurry(struct gn_writer_process *a)
{
	static const struct gn_cancel_check canceled = { .wait = pause_and_cancel };

	a->cancel = &canceled;
}

int gn_writer_process_close(struct gn_writer_process *a, struct gn_err *err)
{
	struct shared *s = a->shared;
	struct waiting w = { 0 };
	int r = 0;

	begin_waiting(a);
	atomic_store_explicit(&s->over, 1, memory_order_release);
	gn_activity_note();
	syscall(SYS_futex, &s->over, FUTEX_WAKE, 1, NULL, NULL, 0);
	while (r == 0 && !has_ended(a))
		r = wait_for(a, &w, err);
	/* All rows are committed, so the file is complete together with its log. */
	if (r == -EINTR && atomic_load(&s->stage) == COMMITTED && !a->dropped)
		r = 0;
	else if (r == 0)
		r = gn_writer_process_check(a, err);
	release(a);
	return r;
}
