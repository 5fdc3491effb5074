/* SPDX-License-Identifier: MIT */
/*
 * Rows go through a ring in memory that both processes have at the same address: a row lies there with its
 * texts as gn_store_row() takes it. Nobody but the process opens the database, and it is forked before that:
 * SQLite never sees a fork.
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

#include "store/schema.h"
#include "store/writer.h"
#include "util/priority.h"
#include "util/privileges.h"
#include "util/time.h"

#define RING	     (UINT64_C(32) << 20) /* bytes: some 250,000 arrivals */
#define COMMIT_EVERY (250 * GN_MSEC)	  /* a run that is killed loses less than a second */
#define LOOK_EVERY   (25 * GN_MSEC)
#define LOCKED_MAX   (5 * GN_SEC) /* somebody writes into the file by hand: wait that long after the run */
/* Interrupted, so long without any progress: of a process that is held up; of one that may be just slow. */
#define HELD_UP_MAX (150 * GN_MSEC)
#define SLOW_MAX    (2 * GN_SEC)
#define STUCK_MAX   (60 * GN_SEC) /* the process does nothing at all: it was stopped, or its disk hangs */

enum stage { MAKING, WRITING, WHOLE /* every row is in the file */, CLOSED, FAILED };

/* A row, its texts behind it. */
struct given {
	uint32_t size;	/* of all, a multiple of 8 */
	uint16_t table; /* GN_N_TABLES: none, go on at the ring's beginning */
	uint16_t n;
	struct gn_value values[];
};

struct shared {
	_Alignas(64) _Atomic uint64_t given; /* bytes, ever */
	_Alignas(64) _Atomic uint64_t taken;
	_Alignas(64) _Atomic uint32_t over; /* futex; 1: no more rows come */
	_Atomic uint32_t stage;
	_Atomic uint32_t locked; /* somebody else has the file */
	_Atomic gn_time awaited; /* since when its parent has nothing else to do; 0: it has */
	int failed;		 /* valid with FAILED, as the next one */
	struct gn_err reason;
	_Alignas(64) uint8_t ring[RING];
};

struct gn_writer_process {
	struct shared *shared;
	char *path;
	const struct gn_patience *patience; /* borrowed */
	pid_t pid;			    /* 0: it has ended and is reaped */
	int status;
	bool stopped; /* by somebody else */
};

/* How long it has been waited for without any progress. */
struct waiting {
	gn_time since;
	uint64_t progress;
};

static uint64_t queued(const struct shared *s)
{
	return atomic_load_explicit(&s->given, memory_order_acquire) -
	       atomic_load_explicit(&s->taken, memory_order_acquire);
}

static bool has_failed(const struct shared *s)
{
	return atomic_load_explicit(&s->stage, memory_order_acquire) == FAILED;
}

/* ---- the process ---- */

static void enter(struct shared *s, enum stage stage)
{
	atomic_store_explicit(&s->stage, stage, memory_order_release);
}

/* Whoever has locked the file is waited for while the run lasts, and a little longer. */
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

static int take_row(struct shared *s, struct gn_store *store, uint64_t at, struct gn_err *err)
{
	const struct given *g = (const void *)(s->ring + at % RING);
	int r = 0;

	if (g->table < GN_N_TABLES)
		r = gn_store_row(store, g->table, (struct gn_row){ g->values, g->n }, err);
	atomic_store_explicit(&s->taken, at + g->size, memory_order_release);
	return r;
}

/* The nodes come first, until too much is left waiting for that. */
static void hurry(bool now, bool *before)
{
	if (now != *before)
		gn_priority_set(0, now ? GN_PRIORITY_HIGH : GN_PRIORITY_NORMAL);
	*before = now;
}

static int take_rows(struct shared *s, struct gn_store *store, struct gn_err *err)
{
	const struct timespec pause = gn_timespec(LOOK_EVERY);
	gn_time committed = gn_now();
	bool hurries = false;
	int r = 0;

	enter(s, WRITING);
	for (uint32_t over = 0; r == 0 && !over;) {
		if (!hurries)
			syscall(SYS_futex, &s->over, FUTEX_WAIT, 0, &pause, NULL, 0);
		over = atomic_load_explicit(&s->over, memory_order_acquire);
		const uint64_t given = atomic_load_explicit(&s->given, memory_order_acquire);

		hurry(over || queued(s) > RING / 8, &hurries);
		for (uint64_t at; r == 0 && (at = atomic_load(&s->taken)) < given;)
			r = take_row(s, store, at, err);
		if (r == 0 && (over || gn_now() - committed > COMMIT_EVERY)) {
			r = gn_store_commit(store, err);
			committed = gn_now();
			atomic_store(&s->locked, 0);
		}
	}
	return r;
}

/* It ends with its parent, and only then: no key of the terminal is for it. It holds nothing of what it has
 * inherited: a descriptor that stays open here would keep others waiting. */
static int leave_parent(pid_t parent, struct gn_err *err)
{
	const int nothing = open("/dev/null", O_RDWR);
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	prctl(PR_SET_NAME, "run.db writer", 0, 0, 0);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (dup2(nothing, fd) < 0)
			return gn_fail(err, -errno, "dup2: %m");
	if (close_range(STDERR_FILENO + 1, ~0U, 0) < 0)
		return gn_fail(err, -errno, "close_range: %m");
	return gn_die_with_parent(parent, err);
}

static int live(struct shared *s, const struct gn_store_options *o, const struct gn_topology *t, pid_t parent,
		struct gn_err *err)
{
	struct gn_store *store = NULL;
	struct gn_err closing;
	int r = leave_parent(parent, err);

	if (r == 0)
		r = gn_store_create(o, t, &store, err);
	if (r < 0)
		return r;
	sqlite3_busy_handler(store->db, on_locked, s);
	/* Now, so that the end of a long run is as quick as that of a short one. */
	r = gn_schema_index(store->db) == SQLITE_OK ? take_rows(s, store, err)
						    : gn_store_sql_failed(store, err);
	if (r == 0)
		enter(s, WHOLE);
	int closed = gn_store_close(store, &closing);

	if (r == 0 && closed < 0)
		*err = closing;
	return r < 0 ? r : closed;
}

static _Noreturn void become_writer(struct shared *s, const struct gn_store_options *o,
				    const struct gn_topology *t, pid_t parent)
{
	struct gn_store_options here = *o;

	here.patience = NULL;
	s->failed = live(s, &here, t, parent, &s->reason);
	enter(s, s->failed ? FAILED : CLOSED);
	_exit(0);
}

/* ---- its parent ---- */

static bool has_ended(struct gn_writer_process *a)
{
	pid_t pid = a->pid ? waitpid(a->pid, &a->status, WNOHANG | WUNTRACED | WCONTINUED) : 0;

	if (pid > 0)
		a->stopped = WIFSTOPPED(a->status);
	if ((pid > 0 && !a->stopped && !WIFCONTINUED(a->status)) || (pid < 0 && errno == ECHILD))
		a->pid = 0;
	return !a->pid;
}

int gn_writer_process_look(struct gn_writer_process *a, struct gn_err *err)
{
	const struct shared *s = a->shared;
	const bool ended = has_ended(a); /* before the look at what it said last */

	if (has_failed(s)) {
		if (err)
			*err = s->reason;
		return s->failed;
	}
	if (!ended || atomic_load(&s->stage) == CLOSED)
		return 0;
	return gn_fail(err, -EIO, "%s: the process that writes it was killed by signal %d (%s)%s", a->path,
		       WTERMSIG(a->status), strsignal(WTERMSIG(a->status)),
		       atomic_load(&s->stage) == MAKING ? ""
							: "; the results up to the last commit are kept");
}

/* What changes whenever the process gets on. */
static uint64_t progress_of(const struct shared *s)
{
	return atomic_load(&s->taken) + atomic_load(&s->stage);
}

/* Wait a little more for the process. @w: zero at first. */
static int wait_for(struct gn_writer_process *a, struct waiting *w, struct gn_err *err)
{
	const uint64_t progress = progress_of(a->shared);
	const gn_time now = gn_now();

	if (!w->since || progress != w->progress)
		*w = (struct waiting){ .since = now, .progress = progress };
	if (now - w->since > STUCK_MAX)
		return gn_fail(err, -ETIMEDOUT, "%s: the process that writes it has done nothing for %u s",
			       a->path, (unsigned)(STUCK_MAX / GN_SEC));
	if (!gn_go_on_waiting(a->patience) &&
	    gn_now() - w->since > (a->stopped || atomic_load(&a->shared->locked) ? HELD_UP_MAX : SLOW_MAX))
		return gn_fail(err, -EINTR, "interrupted before all results were written to %s", a->path);
	return gn_writer_process_look(a, err);
}

static size_t size_of(struct gn_row row)
{
	size_t size = sizeof(struct given) + row.n * sizeof(struct gn_value);

	for (size_t i = 0; i < row.n; i++)
		if (row.values[i].type == GN_VALUE_TEXT)
			size += strlen(row.values[i].text) + 1;
	return (size + 7) / 8 * 8;
}

static void copy_row(struct given *g, size_t size, enum gn_table table, struct gn_row row)
{
	char *text = (char *)(g->values + row.n);

	*g = (struct given){ .size = (uint32_t)size, .table = (uint16_t)table, .n = (uint16_t)row.n };
	memcpy(g->values, row.values, row.n * sizeof(*row.values));
	for (size_t i = 0; i < row.n; i++) {
		if (row.values[i].type != GN_VALUE_TEXT)
			continue;
		g->values[i].text = text;
		text = stpcpy(text, row.values[i].text) + 1;
	}
}

int gn_writer_process_give(struct gn_writer_process *a, enum gn_table table, struct gn_row row,
			   struct gn_err *err)
{
	struct shared *s = a->shared;
	const size_t size = size_of(row);
	struct waiting w = { 0 };
	int r = 0;

	if (has_failed(s))
		return gn_writer_process_look(a, err);
	/* Room for what is left over at the ring's end as well. */
	while (r == 0 && RING - queued(s) < 2 * size)
		r = wait_for(a, &w, err);
	if (r < 0)
		return r;
	uint64_t at = atomic_load_explicit(&s->given, memory_order_relaxed);
	const uint64_t left = RING - at % RING;

	if (left < size) {
		*(struct given *)(void *)(s->ring + at % RING) =
			(struct given){ .size = (uint32_t)left, .table = GN_N_TABLES };
		at += left;
	}
	copy_row((void *)(s->ring + at % RING), size, table, row);
	atomic_store_explicit(&s->given, at + size, memory_order_release);
	return 0;
}

bool gn_writer_process_is_behind(const struct gn_writer_process *a)
{
	return queued(a->shared) > RING / 2;
}

/* Nobody has anything else to do from now on: it comes first. */
static void await(struct gn_writer_process *a)
{
	if (!atomic_load(&a->shared->awaited))
		atomic_store(&a->shared->awaited, gn_now());
	if (a->pid)
		gn_priority_set(a->pid, GN_PRIORITY_HIGH);
}

int gn_writer_process_catch_up(struct gn_writer_process *a, struct gn_err *err)
{
	struct waiting w = { 0 };
	int r = 0;

	await(a);
	while (r == 0 && gn_writer_process_is_behind(a))
		r = wait_for(a, &w, err);
	return r;
}

static struct gn_writer_process *release(struct gn_writer_process *a)
{
	if (a->pid) {
		kill(a->pid, SIGKILL);
		waitpid(a->pid, NULL, 0);
	}
	munmap(a->shared, sizeof(*a->shared));
	free(a->path);
	free(a);
	return NULL;
}

static int wait_until_made(struct gn_writer_process *a, struct gn_err *err)
{
	struct waiting w = { 0 };
	int r = 0;

	while (r == 0 && atomic_load(&a->shared->stage) == MAKING)
		r = wait_for(a, &w, err);
	return r;
}

int gn_writer_process_start(const struct gn_store_options *o, const struct gn_topology *t,
			    struct gn_writer_process **ret, struct gn_err *err)
{
	const pid_t parent = getpid();
	struct gn_writer_process *a = calloc(1, sizeof(*a));
	void *shared = mmap(NULL, sizeof(struct shared), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

	if (!a || shared == MAP_FAILED) {
		if (shared != MAP_FAILED)
			munmap(shared, sizeof(struct shared));
		free(a);
		return gn_fail(err, -ENOMEM, "out of memory");
	}
	*a = (struct gn_writer_process){
		.shared = shared, .path = gn_strdup(o->path), .patience = o->patience, .pid = fork()
	};
	if (a->pid == 0)
		become_writer(shared, o, t, parent);
	int r = a->pid < 0 ? gn_fail(err, -errno, "cannot start the process that writes %s: %m", o->path) : 0;

	a->pid = GN_MAX(a->pid, 0);
	if (r == 0)
		r = wait_until_made(a, err);
	if (r == 0)
		*ret = a;
	else
		release(a);
	return r;
}

int gn_writer_process_close(struct gn_writer_process *a, struct gn_err *err)
{
	struct shared *s = a->shared;
	struct waiting w = { 0 };
	int r = 0;

	await(a);
	atomic_store_explicit(&s->over, 1, memory_order_release);
	syscall(SYS_futex, &s->over, FUTEX_WAKE, 1, NULL, NULL, 0);
	while (r == 0 && !has_ended(a))
		r = wait_for(a, &w, err);
	/* With its log the file has all that matters. */
	if (r == -EINTR && atomic_load(&s->stage) == WHOLE)
		r = 0;
	else if (r == 0)
		r = gn_writer_process_look(a, err);
	release(a);
	return r;
}
