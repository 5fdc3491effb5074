/* SPDX-License-Identifier: MIT */
/*
 * Compares the rollback of a power loss with a naive model. Threads make random calls on real files, under
 * the real filter and recorder. The model looks at all files after each call, and keeps every version of
 * each file and of the names since their last sync. The state after the rollback must consist of those.
 *
 *	rollback	600 sequences
 *	rollback long	100,000 sequences
 */
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/uio.h>

#include "live/node/faults/disk/damage.h"
#include "live/node/faults/disk/disk.h"
#include "models.h"
#include "util/walk.h"

enum {
	NAMES = 9,
	FILES = 7,
	STEPS = 40,
	VERSIONS = 3 * STEPS,
	SIZE = 12000,
	SECTOR = 512,
	FDS = 3,
	NONE = -1
};

static const char *const names[NAMES] = { "a", "b", "c", "d/a", "d/b", "e/a", "e/b", "d", "e" };

struct version {
	size_t size;
	char bytes[SIZE + SECTOR];
};

static struct model {
	struct inode {
		ino_t number;
		bool is_dir, is_uncertain; /* the rollback may keep more of it than it must */
		struct version versions[VERSIONS];
		size_t n;
	} inodes[STEPS + NAMES];
	size_t n_inodes;
	int trees[STEPS + 2][NAMES]; /* the versions of the names: indexes of inodes, or NONE */
	size_t n_trees;
	int fds[FDS], inode_of[FDS];
} m;

static struct gn_rand generator;
static struct gn_undo_log undo_log;
static struct gn_event_loop loop;
static pthread_barrier_t turn, round_trip;
static bool is_unreachable;

#define ANY(call) ((void)!(call)) /* the call may fail */

static size_t below(size_t n)
{
	return gn_rand_below(&generator, n);
}

/* ---- the model ---- */

static void read_version(const char *path, struct version *ret)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY);

	*ret = (struct version){ 0 };
	const ssize_t n = read(fd, ret->bytes, sizeof(ret->bytes));

	ret->size = (size_t)GN_MAX(n, 0);
}

static int *tree(void)
{
	return m.trees[m.n_trees - 1];
}

static void add_version(struct inode *f, const struct version *v)
{
	if (!f->n || memcmp(v, &f->versions[f->n - 1], sizeof(*v)))
		f->versions[f->n++] = *v;
}

static void observe(void)
{
	int *now = m.trees[m.n_trees];
	struct version v;
	struct stat st;

	for (int i = 0; i < NAMES; i++) {
		now[i] = NONE;
		if (lstat(names[i], &st))
			continue;
		for (int k = 0; m.n_trees && k < NAMES; k++)
			if (tree()[k] != NONE && m.inodes[tree()[k]].number == st.st_ino)
				now[i] = tree()[k];
		if (now[i] == NONE) {
			struct inode *f = &m.inodes[now[i] = (int)m.n_inodes++];

			f->number = st.st_ino;
			f->is_dir = S_ISDIR(st.st_mode);
			f->is_uncertain = false;
			f->n = 0;
		}
		read_version(names[i], &v);
		add_version(&m.inodes[now[i]], &v);
	}
	m.n_trees++;
}

static void sync_file(struct inode *f)
{
	f->versions[0] = f->versions[f->n - 1];
	f->n = 1;
}

static void sync_names(void)
{
	memmove(m.trees[0], tree(), sizeof(*m.trees));
	m.n_trees = 1;
}

/* Keep the latest versions of the names, as long as they have the present entries of the directory @letter.
 */
static void sync_directory(char letter)
{
	size_t first = m.n_trees - 1;

	for (bool agrees = true; agrees && first; first -= agrees)
		for (int i = 0; i < NAMES; i++)
			if ((names[i][1] ? *names[i] : '.') == letter)
				agrees &= m.trees[first - 1][i] == tree()[i];
	m.n_trees -= first;
	memmove(m.trees[0], m.trees[first], m.n_trees * sizeof(*m.trees));
}

/* Only the bytes of a synchronous write are durable. */
static void sync_range(struct inode *f, size_t offset, const char *bytes, size_t n)
{
	for (struct version *v = f->versions; v < f->versions + f->n; v++) {
		memcpy(v->bytes + offset, bytes, n);
		v->size = GN_MAX(v->size, offset + n);
	}
	f->is_uncertain = true;
}

static bool allows_contents(const struct inode *f, const struct version *found)
{
	bool has_size = false;

	for (size_t i = 0; i < f->n; i++)
		has_size |= f->versions[i].size == found->size;
	for (size_t at = 0; has_size && at < found->size; at += SECTOR) {
		size_t i = 0;

		while (i < f->n && memcmp(f->versions[i].bytes + at, found->bytes + at,
					  GN_MIN((size_t)SECTOR, found->size - at)))
			i++;
		has_size = i < f->n;
	}
	return has_size;
}

/* With @exactly, each file must be as it was at its last sync. */
static bool allows_tree(const int *expected, bool exactly)
{
	struct stat st[NAMES];
	struct version found;

	for (int i = 0; i < NAMES; i++) {
		const struct inode *f = &m.inodes[GN_MAX(expected[i], 0)];

		if (!lstat(names[i], &st[i]) != (expected[i] != NONE))
			return false;
		if (expected[i] == NONE)
			continue;
		read_version(names[i], &found);
		if (S_ISDIR(st[i].st_mode) != f->is_dir || !allows_contents(f, &found) ||
		    (exactly && !f->is_uncertain && memcmp(&found, f->versions, sizeof(found))))
			return false;
		for (int k = 0; k < i; k++)
			if (expected[k] != NONE &&
			    (expected[k] == expected[i]) != (st[k].st_ino == st[i].st_ino))
				return false;
	}
	return true;
}

/* ---- the program ---- */

static bool has_name(int inode)
{
	for (int i = 0; i < NAMES; i++)
		if (tree()[i] == inode && inode != NONE)
			return true;
	return false;
}

static void open_file(size_t slot)
{
	static const int flags[] = {
		O_CREAT,  O_CREAT,	    O_CREAT | O_APPEND, O_CREAT | O_TRUNC, O_CREAT | O_EXCL,
		O_APPEND, O_CREAT | O_SYNC, O_DSYNC | O_APPEND, O_TRUNC,	   O_DSYNC,
		0
	};
	const size_t name = below(FILES);

	gn_close_p(&m.fds[slot]);
	m.fds[slot] = open(names[name], O_WRONLY | flags[below(GN_ARRAY_LEN(flags))], 0644);
	observe();
	m.inode_of[slot] = m.fds[slot] < 0 ? NONE : tree()[name];
}

static void write_file(int fd, struct inode *f)
{
	const int flags = fcntl(fd, F_GETFL);
	const size_t n = 1 + below(3600), size = f->versions[f->n - 1].size, how = below(3);
	const size_t offset = flags & O_APPEND ? size
			      : how	       ? (size_t)lseek(fd, 0, SEEK_CUR)
					       : below(SIZE / 2);
	char bytes[SIZE];
	const struct iovec parts[] = { { bytes, n / 2 }, { bytes + n / 2, n - n / 2 } };

	if (offset + n > SIZE)
		return;
	memset(bytes, 1 + (int)below(255), n);
	ANY(how == 2 ? writev(fd, parts, 2)
	    : how    ? write(fd, bytes, n)
		     : pwrite(fd, bytes, n, (off_t)offset));
	observe();
	if (flags & O_DSYNC)
		sync_range(f, offset, bytes, n);
}

struct racer {
	int fd;
	char bytes[300];
	bool syncs;
};

static void *race(void *argument)
{
	const struct racer *r = argument;

	pthread_barrier_wait(&turn);
	ANY(write(r->fd, r->bytes, sizeof(r->bytes)));
	if (r->syncs)
		fdatasync(r->fd);
	return NULL;
}

/* Two threads append at once, and the first makes its bytes durable, in one of two ways, or does not. */
static void race_appends(const char *path, struct inode *f)
{
	const size_t how = below(3), size = f->versions[f->n - 1].size;
	struct racer r[2] = { { open(path, O_WRONLY | O_APPEND | (how == 1 ? O_SYNC : 0)), "", how == 2 },
			      { open(path, O_WRONLY | O_APPEND), "", false } };
	struct version between = f->versions[f->n - 1], after;
	pthread_t other;

	memset(r[0].bytes, 'x', sizeof(r->bytes));
	memset(r[1].bytes, 'y', sizeof(r->bytes));
	pthread_create(&other, NULL, race, &r[1]);
	race(&r[0]);
	pthread_join(other, NULL);
	close(r[0].fd);
	close(r[1].fd);
	if (how == 2)
		sync_file(f);
	read_version(path, &after);
	memcpy(between.bytes, after.bytes, between.size += sizeof(r->bytes));
	add_version(f, &between);
	observe();
	if (how)
		sync_range(f, size + (after.bytes[size] == 'x' ? 0 : sizeof(r->bytes)), r[0].bytes,
			   sizeof(r->bytes));
}

static void change_file(size_t slot)
{
	struct inode *f = &m.inodes[m.inode_of[slot]];
	const int fd = m.fds[slot];
	const size_t what = below(12), offset = below(SIZE / 2), length = 1 + below(SIZE / 2);

	if (what < 7) {
		write_file(fd, f);
		return;
	}
	if (what == 7)
		ANY(ftruncate(fd, (off_t)offset));
	else if (what == 8)
		ANY(fallocate(fd, length % 2 ? FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE : 0, (off_t)offset,
			      (off_t)length));
	else if (what == 9)
		ANY(sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE));
	else if (!fsync(fd))
		sync_file(f);
	observe();
}

static void change_names(void)
{
	const size_t what = below(12), i = below(FILES), k = below(FILES), dir = below(2);
	const int inode = tree()[i];

	if (what < 3) {
		ANY(renameat2(AT_FDCWD, names[i], AT_FDCWD, names[k],
			      what  ? 0
			      : dir ? RENAME_EXCHANGE
				    : RENAME_NOREPLACE));
	} else if (what < 5) {
		ANY(link(names[i], names[k]));
	} else if (what < 7) {
		if (dir && what == 5 && inode != NONE) /* both calls fail on a file */
			ANY(rmdir(names[i]) && rename(names[FILES], names[i]));
		else
			ANY(unlink(names[i]));
	} else if (what == 7) {
		ANY(mkdir(names[FILES + dir], 0755) && rmdir(names[FILES + dir]));
	} else if (what == 8) {
		ANY(rename(names[FILES + dir], names[FILES + !dir]));
	} else if (what == 9) {
		ANY(truncate(names[i], (off_t)below(SIZE / 2)));
	} else if (what == 10) {
		const char *path = i % 2 ? "." : names[FILES + dir];
		GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY);

		if (!fsync(fd))
			sync_directory(*path);
	} else if (inode != NONE && m.inodes[inode].versions[m.inodes[inode].n - 1].size < SIZE - 600) {
		race_appends(names[i], &m.inodes[inode]);
		return;
	}
	observe();
}

static void run_sequence(void)
{
	for (size_t step = 0, n = 1 + below(STEPS - 1); step < n; step++) {
		const size_t slot = below(FDS), what = below(10);

		if (what < 3)
			change_names();
		else if (what == 3 || !has_name(m.inode_of[slot]))
			open_file(slot);
		else
			change_file(slot);
	}
	for (size_t slot = 0; slot < FDS; slot++)
		gn_close_p(&m.fds[slot]);
}

static void append_record(void)
{
	GN_CLEANUP(gn_close_p) int fd = open("log", O_WRONLY | O_APPEND);

	ANY(write(fd, "record", 6));
}

/* ---- the threads ---- */

static void (*next_calls)(void);

static void *monitor(void *argument GN_UNUSED)
{
	for (;;)
		gn_event_loop_run_once(&loop, GN_NEVER);
	return NULL;
}

/* Only this thread and those that it starts have the filter. */
static void *program(void *listener)
{
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	*(int *)listener = gn_call_filter_install(undo_log.settings->prepared, NULL);
	for (;;) {
		pthread_barrier_wait(&round_trip);
		pthread_barrier_wait(&round_trip);
		next_calls();
	}
	return NULL;
}

static void record(void (*calls)(void))
{
	next_calls = calls;
	pthread_barrier_wait(&round_trip);
	pthread_barrier_wait(&round_trip);
}

static bool start_threads(void)
{
	static struct gn_intercept_settings settings = { .prepared = GN_PREPARED_DISK | GN_PREPARED_POWER };
	pthread_t thread;
	int listener;

	undo_log = (struct gn_undo_log){ memfd_create("log", 0), &settings, -1 };
	pthread_barrier_init(&turn, NULL, 2);
	pthread_barrier_init(&round_trip, NULL, 2);
	pthread_create(&thread, NULL, program, &listener);
	pthread_detach(thread);
	pthread_barrier_wait(&round_trip);
	if (listener < 0 || gn_event_loop_open(&loop, NULL))
		return false;
	gn_disk_serve(&loop, listener, &undo_log);
	return !pthread_create(&thread, NULL, monitor, NULL) && !pthread_detach(thread);
}

/* ---- the comparison ---- */

static void note_report(void *context, enum gn_damage_kind what, const char *path GN_UNUSED,
			uint64_t n GN_UNUSED)
{
	((unsigned *)context)[what]++;
	is_unreachable |= what == GN_DAMAGE_UNREACHABLE;
}

static void set_up_files(void)
{
	gn_empty_directory(AT_FDCWD, ".", NULL, NULL);
	mkdir("d", 0755);
	for (size_t i = 0; i < FILES; i++) {
		GN_CLEANUP(gn_close_p) int fd = below(2) ? creat(names[i], 0644) : -1;
		char bytes[SIZE / 2];

		memset(bytes, 'A' + (int)i, sizeof(bytes));
		ANY(write(fd, bytes, below(sizeof(bytes))));
	}
	m.n_inodes = m.n_trees = 0;
	for (size_t slot = 0; slot < FDS; slot++)
		m.fds[slot] = m.inode_of[slot] = NONE;
	observe();
}

/* Return whether the model allows the result. Some sequences compact the log in between, and some are old. */
static bool try_sequence(struct gn_damage *d, unsigned seed)
{
	const enum gn_data_loss model = GN_LOSE_WRITES + seed % 3;
	const bool is_old = seed % 20 == 0;
	struct gn_err err;

	gn_rand_init(&generator, seed, GN_RAND_SCHEDULE, 0);
	gn_rand_init(&d->rand, seed, GN_RAND_DISK, 0);
	set_up_files();
	record(run_sequence);
	if (seed % 7 == 0) {
		static const char filler[5 << 20];
		const struct gn_undo_entry e = {
			{ .type = GN_UNDO_SYNC, .saved = sizeof(filler) }, "", "", filler, -1, NULL, NULL
		};

		gn_undo_log_append(&undo_log, &e, 1, &err);
	}
	is_unreachable = false;
	for (size_t i = 0; is_old && i < m.n_inodes; i++)
		sync_file(&m.inodes[i]);
	if (is_old || model != GN_LOSE_METADATA)
		sync_names();
	if (gn_roll_back(d, &undo_log, model, gn_wall_now() + (is_old ? 31 * GN_SEC : 0), &err))
		return false;
	for (size_t i = 0; i < m.n_trees; i++)
		if (allows_tree(m.trees[i], model == GN_LOSE_WRITES && !is_unreachable))
			return true;
	return false;
}

/* Return whether a power loss leaves zeros in place of a short record. */
static bool tears_append(struct gn_damage *d)
{
	GN_CLEANUP(gn_close_p) int fd = open("log", O_RDWR | O_CREAT | O_TRUNC, 0644);
	struct gn_err err;
	char first;

	record(append_record);
	return !gn_roll_back(d, &undo_log, GN_LOSE_SECTORS, gn_wall_now(), &err) &&
	       read(fd, &first, 1) == 1 && !first;
}

static bool loses_all_appends(struct gn_damage *d)
{
	GN_CLEANUP(gn_close_p) int fd = open("log", O_RDWR | O_CREAT | O_TRUNC, 0644);
	struct gn_err err;

	for (int i = 0; i < 4; i++)
		record(append_record);
	return !gn_roll_back(d, &undo_log, GN_LOSE_METADATA, gn_wall_now(), &err) && !lseek(fd, 0, SEEK_END);
}

int main(int argc, char **argv)
{
	static const char *const nothing[] = { NULL };
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/rollback-XXXXXX", getenv("TMPDIR") ?: "/tmp");
	unsigned reports[GN_N_DAMAGE_KINDS] = { 0 }, wrong = 0, first_wrong = 0, torn = 0, lost = 0;
	struct gn_damage d = { open("/", O_PATH), nothing, nothing, .report = note_report,
			       .context = reports };
	struct test t;

	test_begin(&t, argc, argv);
	const unsigned n = t.is_long ? 100000 : 600;
	const bool is_ready = mkdtemp(dir) && !chdir(dir) && start_threads();

	for (unsigned seed = 1; is_ready && seed <= n; seed++)
		if (!try_sequence(&d, seed) && !wrong++)
			first_wrong = seed;
	check(&t, is_ready && !undo_log.settings->failed, "the calls are recorded%s",
	      is_ready ? undo_log.settings->failure : "");
	check(&t, !wrong, "the model forbids %u of %u states; the first has the seed %u", wrong, n,
	      first_wrong);
	check(&t,
	      reports[GN_DAMAGE_WRITES_LOST] > n / 2 && reports[GN_DAMAGE_CREATION_LOST] > n / 10 &&
		      reports[GN_DAMAGE_RENAME_LOST] > n / 50 && reports[GN_DAMAGE_DELETION_LOST] > n / 50,
	      "lost: the writes of %u files, %u creations, %u renames and %u deletions",
	      reports[GN_DAMAGE_WRITES_LOST], reports[GN_DAMAGE_CREATION_LOST],
	      reports[GN_DAMAGE_RENAME_LOST], reports[GN_DAMAGE_DELETION_LOST]);
	check(&t, reports[GN_DAMAGE_UNREACHABLE] < n / 100, "%u changes could not be undone",
	      reports[GN_DAMAGE_UNREACHABLE]);
	for (int i = 0; is_ready && i < 300; i++)
		torn += tears_append(&d);
	check(&t, torn > 130 && torn < 195, "%u of 300 appends are torn", torn);
	for (int i = 0; is_ready && i < 300; i++)
		lost += loses_all_appends(&d);
	check(&t, lost >= 5, "%u of 300 files lose all of their four appends", lost);
	if (is_ready) {
		gn_empty_directory(AT_FDCWD, ".", NULL, NULL);
		rmdir(dir);
	}
	return test_end(&t);
}
