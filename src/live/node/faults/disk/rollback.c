/* SPDX-License-Identifier: MIT */
/* Reconstructs the durable state of files from the undo log: in place at a power loss, and in the shadows of
 * mapped files. The data of each file is rolled back by itself. The changes of names are lost from the latest
 * backward, as in a journal, so the state is also right if the rollback has to end early. */
#include <fcntl.h>
#include <linux/fs.h>

#include "live/node/faults/disk/damage.h"
#include "live/node/faults/disk/shadows.h"
#include "live/node/faults/intercept/calls.h"
#include "util/mount.h"

enum { SECTOR = 512, PAGE = 4096, ALIASES_MAX = 64 };

struct rollback {
	struct gn_damage *d;
	const struct gn_undo_log *log;
	gn_time when;
	enum gn_data_loss model;
	struct gn_undo_history h;
	struct present {
		struct gn_inode inode; /* differs from that in the log if the file has been restored */
		int fd;		       /* O_PATH, only if a hard link may have to be restored; otherwise -1 */
	} * present;		       /* by file */
	struct gn_err *err;
};

bool gn_damage_spares(const struct gn_damage *d, const char *path)
{
	bool is_spared = false;

	for (gn_strv dir = d->spared; *dir; dir++)
		is_spared |= gn_is_below(path, *dir);
	for (gn_strv dir = d->expendable; *dir; dir++)
		is_spared &= !gn_is_below(path, *dir);
	return is_spared;
}

static void report(const struct rollback *b, enum gn_damage_kind what, const char *path, uint64_t amount)
{
	if (b->d->report)
		b->d->report(b->d->context, what, path, amount);
}

static struct present *present_of(const struct rollback *b, const struct gn_undo_file *f)
{
	return &b->present[f - b->h.files];
}

static bool is_file(const struct rollback *b, int dir, const char *name, const struct gn_undo_file *f)
{
	struct statx st;

	if (!f || !gn_stat_file(dir, name, AT_SYMLINK_NOFOLLOW, &st))
		return false;
	const struct gn_inode found = gn_inode_of(&st);

	return !memcmp(&found, &present_of(b, f)->inode, sizeof(found));
}

/* ---- data ---- */

/* Which of the unsynced changes of a file survive. */
struct fate {
	size_t first, limit; /* those before .first do, and those from .limit on do not */
	size_t cut;	     /* those before it determine the size */
	uint64_t unit;	     /* each block of this size has a cut of its own; 0 if all have .cut */
	uint64_t seed;
	uint64_t size; /* that the file gets */
	/* Synchronous writes have made these pages durable in the changes before .until. */
	struct range {
		uint64_t start, end;
		size_t until;
	} ranges[GN_UNDO_RANGES_MAX];
	size_t n_ranges;
};

/* Draw a fate for a file that now has @size bytes. Without @rand, it loses all @changes. No sector mixes data
 * from before and after a truncation. */
static struct fate draw_fate(struct gn_rand *rand, const struct gn_undo_entry *const *changes, size_t n,
			     uint64_t size)
{
	static const uint64_t units[] = { 0, SECTOR, PAGE };
	struct fate f = { .limit = n };

	if (rand) {
		f.cut = gn_rand_below(rand, n + 1);
		f.unit = units[gn_rand_below(rand, GN_ARRAY_LEN(units))];
		f.seed = gn_rand_next(rand);
	}
	f.size = f.cut < n ? changes[f.cut]->r.size : size;
	for (size_t i = 0; i < f.limit; i++)
		if (changes[i]->r.type == GN_UNDO_RESIZE)
			*(i < f.cut ? &f.first : &f.limit) = i + (i < f.cut);
	return f;
}

/* Let @f keep what the synchronous write @e has written to a file that now has @size bytes. */
static void keep_range(struct fate *f, const struct gn_undo_entry *e,
		       const struct gn_undo_entry *const *changes, size_t n, uint64_t size)
{
	const uint64_t end = e->r.offset + e->r.length;
	size_t until = 0;

	while (until < n && changes[until] < e->range_until)
		until++;
	const uint64_t written = GN_MIN(end, until < n ? changes[until]->r.size : size);

	if (f->cut < until)
		f->size = GN_MAX(f->size, written);
	if (until)
		f->ranges[f->n_ranges++] =
			(struct range){ e->r.offset / PAGE * PAGE, (end + PAGE - 1) / PAGE * PAGE, until };
}

static bool is_lost(const struct fate *f, size_t change, uint64_t offset)
{
	for (const struct range *r = f->ranges; r < f->ranges + f->n_ranges; r++)
		if (change < r->until && offset >= r->start && offset < r->end)
			return false;
	if (!f->unit || change >= f->limit)
		return change >= f->cut;
	return change >=
	       f->first + gn_rand_seed(f->seed, GN_RAND_DISK, offset / f->unit) % (f->limit - f->first + 1);
}

/* Return whether @f keeps some of the @changes, but not all. */
static bool is_partial(const struct fate *f, const struct gn_undo_entry *const *changes, size_t n)
{
	if (!f->unit || !n)
		return f->cut && f->cut < n;
	bool keeps = f->size != changes[0]->r.size, loses = false;

	for (size_t i = 0; i < n; i++) {
		const uint64_t end = changes[i]->r.offset + changes[i]->r.length;

		loses |= end > f->size;
		for (uint64_t at = changes[i]->r.offset; at < GN_MIN(end, f->size) && !(keeps && loses);
		     at += f->unit - at % f->unit)
			*(is_lost(f, i, at) ? &loses : &keeps) = true;
	}
	return keeps && loses;
}

/* One draw tears only a sixth of single appends, so a partial fate mostly gets several chances. Some first
 * draws stand, because a file with many changes could otherwise hardly lose or keep all of them. The further
 * draws do not affect the fates of other files. */
static struct fate choose_fate(struct rollback *b, const struct gn_undo_entry *const *changes, size_t n,
			       uint64_t size)
{
	enum { DRAWS = 6, FIRST_STANDS_ONE_IN = 4 };
	struct gn_rand further;

	if (b->model == GN_LOSE_WRITES)
		return draw_fate(NULL, changes, n, size);
	struct fate f = draw_fate(&b->d->rand, changes, n, size);

	if (f.seed % FIRST_STANDS_ONE_IN == 0)
		return f;
	gn_rand_init(&further, f.seed, GN_RAND_DISK, 0);
	for (int i = 1; i < DRAWS && !is_partial(&f, changes, n); i++)
		f = draw_fate(&further, changes, n, size);
	return f;
}

/* Give the bytes from @from up to @to their contents before the change @e. */
static bool restore(int fd, const struct gn_undo_entry *e, uint64_t from, uint64_t to)
{
	static const char zeros[1 << 16];

	for (ssize_t n; from < to; from += (uint64_t)n) {
		const uint64_t at = from - e->r.offset;

		n = at < e->r.saved
			    ? pwrite(fd, e->data + at, GN_MIN(to - from, e->r.saved - at), (off_t)from)
			    : pwrite(fd, zeros, GN_MIN(to - from, sizeof(zeros)), (off_t)from);
		if (n <= 0)
			return false;
	}
	return true;
}

/* Undo the lost parts of the change @i in a file of @size bytes, and add their length to @lost. */
static bool undo_change(int fd, const struct fate *f, size_t i, const struct gn_undo_entry *e, uint64_t size,
			uint64_t *lost)
{
	const uint64_t end = e->r.offset + GN_MAX(e->r.length, e->r.saved);

	for (uint64_t at = e->r.offset, next; at < end; at = next) {
		next = (f->unit || f->n_ranges) && i < f->limit && at < size
			       ? GN_MIN(end, at - at % SECTOR + SECTOR)
			       : end;
		const bool is_undone = is_lost(f, i, at);

		*lost += is_undone ? next - at : next - GN_MIN(next, GN_MAX(at, size));
		/* If threads raced to append, the data lies further on than the record says. */
		const uint64_t limit =
			next == end && end > e->r.size ? (end + SECTOR - 1) / SECTOR * SECTOR : next;

		if (is_undone && !restore(fd, e, at, GN_MIN(limit, size)))
			return false;
	}
	return true;
}

static bool undo_discarded(const struct rollback *b, const struct gn_undo_file *file, int fd, uint64_t size,
			   uint64_t *lost)
{
	struct gn_undo_entry page;

	for (size_t i = file->n; i--;)
		for (uint64_t next = 0;
		     gn_undo_next_discarded(file->entries[i], b->model != GN_LOSE_WRITES, &next, &page);
		     *lost += page.r.length)
			if (!restore(fd, &page, page.r.offset, GN_MIN(page.r.offset + page.r.length, size)))
				return false;
	return true;
}

static int roll_back_data(struct rollback *b, const struct gn_undo_file *file, int fd, const char *path)
{
	GN_CLEANUP(gn_free_p) const struct gn_undo_entry **changes = gn_alloc(file->n, sizeof(*changes));
	uint64_t size = (uint64_t)lseek(fd, 0, SEEK_END), lost = 0;
	size_t n = 0;

	for (size_t i = 0; i < file->n; i++)
		if (gn_undo_changes_data(&file->entries[i]->r) && !file->entries[i]->r.is_durable)
			changes[n++] = file->entries[i];
	struct fate f = choose_fate(b, changes, n, size);
	const uint64_t before = size;

	for (size_t i = 0; i < file->n; i++)
		if (file->entries[i]->range_until && !file->entries[i]->r.is_durable)
			keep_range(&f, file->entries[i], changes, n, size);
	for (size_t i = n; i-- > f.first;) {
		const uint64_t wanted = i >= f.limit ? changes[i]->r.size : f.size;

		if ((wanted != size && ftruncate(fd, (off_t)wanted)) ||
		    !undo_change(fd, &f, i, changes[i], size = wanted, &lost))
			return gn_fail(b->err, -errno, "cannot roll back %s: %m", path);
	}
	if (!undo_discarded(b, file, fd, size, &lost))
		return gn_fail(b->err, -errno, "cannot roll back %s: %m", path);
	if (lost || size != before || (f.cut < n && !f.n_ranges))
		report(b, GN_DAMAGE_WRITES_LOST, path, lost);
	return 0;
}

/* ---- finding files ---- */

struct aliases {
	char *of[ALIASES_MAX]; /* a ring */
	size_t n;
};

static void aliases_done(struct aliases *a)
{
	for (size_t i = 0; i < ALIASES_MAX; i++)
		free(a->of[i]);
}

static void add_alias(struct aliases *a, const char *start, const char *rest)
{
	char *path = gn_format("%s%s", start, rest);

	for (size_t i = 0; i < ALIASES_MAX && a->of[i]; i++) {
		if (!strcmp(a->of[i], path)) {
			free(path);
			return;
		}
	}
	free(a->of[a->n % ALIASES_MAX]);
	a->of[a->n++ % ALIASES_MAX] = path;
}

static void follow_rename(struct aliases *a, const char *from, const char *to)
{
	for (size_t i = 0, n = GN_MIN(a->n, ALIASES_MAX); i < n; i++)
		if (gn_is_below(a->of[i], from))
			add_alias(a, to, a->of[i] + strlen(from));
}

static int open_alias(const struct rollback *b, const struct gn_undo_file *f, const struct aliases *a,
		      char ret[PATH_MAX])
{
	for (size_t i = 0; i < ALIASES_MAX && a->of[i]; i++) {
		int fd = gn_root_open_exactly(b->d->root, a->of[i], O_PATH | O_NOFOLLOW);

		snprintf(ret, PATH_MAX, "%s", a->of[i]);
		if (fd >= 0 && is_file(b, fd, "", f))
			return fd;
		gn_close_p(&fd);
	}
	return -1;
}

/* Try every name that @f may have, because any rename may have failed. Return: a descriptor with O_PATH, or
 * -1. */
static int find_file(const struct rollback *b, const struct gn_undo_file *f, char ret[PATH_MAX])
{
	GN_CLEANUP(aliases_done) struct aliases a = { 0 };

	for (size_t i = 0; i < f->n; i++)
		add_alias(&a, f->entries[i]->path, "");
	const int fd = open_alias(b, f, &a, ret);

	for (const struct gn_undo_entry *e = *f->entries; fd < 0 && e < b->h.entries + b->h.n; e++) {
		if (e->r.type == GN_UNDO_RENAME || e->r.type == GN_UNDO_EXCHANGE)
			follow_rename(&a, e->other, e->path);
		if (e->r.type == GN_UNDO_EXCHANGE)
			follow_rename(&a, e->path, e->other);
	}
	return fd < 0 ? open_alias(b, f, &a, ret) : fd;
}

static bool has_unsynced_data(const struct gn_undo_file *f)
{
	for (size_t i = 0; i < f->n; i++)
		if (gn_undo_changes_data(&f->entries[i]->r) &&
		    (!f->entries[i]->r.is_durable || f->entries[i]->r.is_discarded))
			return true;
	return false;
}

static bool may_regain_link(const struct rollback *b, const struct gn_undo_file *f)
{
	for (size_t i = 0; i < f->n; i++) {
		const struct gn_undo_record *r = &f->entries[i]->r;

		if (gn_undo_removes(r) && !r->is_durable && S_ISREG(r->mode) && r->links > 1)
			return b->model == GN_LOSE_METADATA;
	}
	return false;
}

/* A program may have made its file read-only since it wrote it. */
static int reopen(int path_fd, int mode)
{
	char link[32];
	struct stat st;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", path_fd);
	if (fstat(path_fd, &st) || !S_ISREG(st.st_mode))
		return -1;
	int fd = open(link, mode | O_CLOEXEC);

	if (fd < 0 && errno == EACCES && !chmod(link, st.st_mode | S_IWUSR)) {
		fd = open(link, mode | O_CLOEXEC);
		chmod(link, st.st_mode);
	}
	return fd;
}

static struct gn_shadow *shadow_of(const struct rollback *b, const struct gn_undo_file *f)
{
	return f->escape && !f->is_removed ? gn_shadow_of(b->log, f->escape->r.file) : NULL;
}

static int roll_back_mapped(struct rollback *b, struct gn_shadow *s, int fd, const char *path)
{
	const int64_t lost =
		gn_shadow_expire(b->log, s, fd, b->when)
			?: gn_shadow_restore(b->log, s, fd, b->model == GN_LOSE_WRITES ? NULL : &b->d->rand);

	if (lost > 0)
		report(b, GN_DAMAGE_WRITES_LOST, path, (uint64_t)lost);
	return lost < 0 ? gn_fail(b->err, (int)lost, "cannot roll back %s: %s", path, strerror((int)-lost))
			: 0;
}

/* A removed file that can still be found shows that its removal has failed. */
static bool is_gone(const struct rollback *b, const struct gn_undo_file *f)
{
	const struct gn_undo_entry *last = f->entries[f->n - 1];
	GN_CLEANUP(gn_close_p)
	int fd = f->is_removed && gn_undo_is_unmistakable(&last->r)
			 ? gn_root_open_exactly(b->d->root, last->path, O_PATH)
			 : -1;

	return f->is_unnamed || (f->is_removed && !is_file(b, fd, "", f));
}

static int roll_back_file(struct rollback *b, const struct gn_undo_file *f)
{
	struct gn_shadow *shadow = shadow_of(b, f);
	const bool has_data = shadow || has_unsynced_data(f), keeps_fd = may_regain_link(b, f);
	char path[PATH_MAX];

	if (!(has_data || keeps_fd || f->escape) || is_gone(b, f))
		return 0;
	GN_CLEANUP(gn_close_p) int found = find_file(b, f, path);
	const bool is_spared = gn_damage_spares(b->d, path);
	GN_CLEANUP(gn_close_p)
	int fd = found < 0 || is_spared || !has_data ? -1 : reopen(found, shadow ? O_RDWR : O_WRONLY);

	if (keeps_fd && found >= 0)
		present_of(b, f)->fd = dup(found);
	if (f->escape && !shadow && found >= 0)
		report(b, GN_DAMAGE_MAPPED, path, 0);
	else if (has_data && fd < 0)
		report(b, is_spared ? GN_DAMAGE_SPARED : GN_DAMAGE_UNREACHABLE, path, 0);
	/* The recorder looks for the attribute only after a process of the node has set one. */
	if (fd < 0 || (!b->log->settings->has_set_attributes && gn_has_attribute(fd, FS_SYNC_FL)))
		return 0;
	return shadow ? roll_back_mapped(b, shadow, fd, path) : roll_back_data(b, f, fd, path);
}

/* ---- names ---- */

struct name {
	int dir; /* or negative */
	const char *last;
};

static void name_done(struct name *n)
{
	gn_close_p(&n->dir);
}

static struct name open_name(const struct rollback *b, const char *path)
{
	const char *slash = strrchr(path, '/');
	GN_CLEANUP(gn_free_p) char *dir = gn_format("/%.*s", slash ? (int)(slash - path) : 0, path);

	return (struct name){ slash ? gn_root_open_exactly(b->d->root, dir, O_PATH | O_DIRECTORY) : -1,
			      slash ? slash + 1 : "" };
}

static bool exists(struct name n)
{
	return !fstatat(n.dir, n.last, &(struct stat){ 0 }, AT_SYMLINK_NOFOLLOW);
}

/* The following functions return 1, 0 if there is nothing to undo, -EAGAIN if the rollback of names has to
 * end here, or another negative errno. */

static int restore_contents(struct rollback *b, const struct gn_undo_entry *e, struct name n)
{
	GN_CLEANUP(gn_close_p) int fd = openat(n.dir, n.last, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return -EAGAIN;
	const int r = gn_write_all(fd, e->data, e->r.saved);

	if (r < 0)
		return gn_fail(b->err, r, "cannot restore %s: %s", e->path, strerror(-r));
	return roll_back_data(b, e->file, fd, e->path) ?: 1;
}

static int undo_removal(struct rollback *b, const struct gn_undo_entry *e, struct name n)
{
	struct present *p = e->file ? present_of(b, e->file) : NULL;
	GN_CLEANUP(gn_free_p) char *text = NULL;
	struct statx st;
	int r;

	if (!p || exists(n))
		return 0;
	if (S_ISREG(e->r.mode) && e->r.links > 1) {
		text = gn_format("/proc/self/fd/%d", p->fd);
		return linkat(AT_FDCWD, text, n.dir, n.last, AT_SYMLINK_FOLLOW) ? -EAGAIN : 1;
	}
	if (S_ISREG(e->r.mode))
		r = restore_contents(b, e, n);
	else if (S_ISLNK(e->r.mode))
		r = symlinkat(text = gn_strndup(e->data, e->r.saved), n.dir, n.last) ? -EAGAIN : 1;
	else
		r = (S_ISDIR(e->r.mode) ? mkdirat(n.dir, n.last, 0700) : mkfifoat(n.dir, n.last, 0600))
			    ? -EAGAIN
			    : 1;
	if (r < 0)
		return r;
	if (fchownat(n.dir, n.last, e->r.uid, e->r.gid, AT_SYMLINK_NOFOLLOW) && errno != EPERM &&
	    errno != EINVAL)
		return gn_fail(b->err, -errno, "cannot restore the owner of %s: %m", e->path);
	if (!S_ISLNK(e->r.mode))
		fchmodat(n.dir, n.last, e->r.mode & 07777, 0);
	if (gn_stat_file(n.dir, n.last, AT_SYMLINK_NOFOLLOW, &st))
		p->inode = gn_inode_of(&st);
	if (p->fd < 0 && may_regain_link(b, e->file))
		p->fd = openat(n.dir, n.last, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	return 1;
}

/* Return whether @e removes a hard link of a file whose other names are unknown. */
static bool is_irreversible(const struct rollback *b, const struct gn_undo_entry *e)
{
	return e->r.type == GN_UNDO_REPLACE && S_ISREG(e->r.mode) && e->r.links > 1 &&
	       (!e->file || present_of(b, e->file)->fd < 0);
}

static int undo_rename(struct rollback *b, const struct gn_undo_entry *e, struct name to)
{
	GN_CLEANUP(name_done) struct name from = open_name(b, e->other);
	const bool exchanges = e->r.type == GN_UNDO_EXCHANGE;

	if (is_file(b, from.dir, from.last, e->file))
		return 0;
	if (!is_file(b, to.dir, to.last, e->file) || exists(from) != exchanges ||
	    (e > b->h.entries && is_irreversible(b, e - 1)))
		return -EAGAIN;
	return renameat2(to.dir, to.last, from.dir, from.last, exchanges ? RENAME_EXCHANGE : 0) ? -EAGAIN : 1;
}

static int undo_creation(struct name n)
{
	if (!exists(n))
		return 0;
	return !unlinkat(n.dir, n.last, 0) || !unlinkat(n.dir, n.last, AT_REMOVEDIR) ? 1 : -EAGAIN;
}

static int undo_name(struct rollback *b, const struct gn_undo_entry *e)
{
	GN_CLEANUP(name_done) struct name n = open_name(b, e->path);
	const enum gn_damage_kind what = gn_undo_removes(&e->r)	       ? GN_DAMAGE_DELETION_LOST
					 : e->r.type == GN_UNDO_CREATE ? GN_DAMAGE_CREATION_LOST
								       : GN_DAMAGE_RENAME_LOST;

	if (gn_damage_spares(b->d, e->path) || gn_damage_spares(b->d, e->other)) {
		report(b, GN_DAMAGE_SPARED, e->path, 0);
		return 0;
	}
	GN_CLEANUP(gn_close_p) int dir = openat(n.dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (gn_has_attribute(dir, FS_SYNC_FL | FS_DIRSYNC_FL))
		return -EAGAIN;
	const int r = what == GN_DAMAGE_DELETION_LOST	? undo_removal(b, e, n)
		      : what == GN_DAMAGE_CREATION_LOST ? undo_creation(n)
							: undo_rename(b, e, n);

	if ((r > 0 && e->r.type != GN_UNDO_REPLACE) || r == -EAGAIN)
		report(b, r > 0 ? what : GN_DAMAGE_UNREACHABLE, e->path, 0);
	return r;
}

/* Half of the power losses lose all changes that they may, and the others a random number. */
static int roll_back_names(struct rollback *b)
{
	uint64_t n = 0;
	int r = 0;

	for (const struct gn_undo_entry *e = b->h.entries; e < b->h.entries + b->h.n; e++)
		n += gn_undo_changes_name(&e->r) && !e->r.is_durable && e->r.type != GN_UNDO_REPLACE;
	if (gn_rand_below(&b->d->rand, 2))
		n = gn_rand_below(&b->d->rand, n + 1);
	for (size_t i = b->h.n; r >= 0 && i--;) {
		const struct gn_undo_entry *e = &b->h.entries[i];

		if (!gn_undo_changes_name(&e->r))
			continue;
		if (e->r.is_durable || (e->r.type != GN_UNDO_REPLACE && !n--))
			break;
		r = undo_name(b, e);
	}
	return r == -EAGAIN ? 0 : GN_MIN(r, 0);
}

/* ---- the whole log ---- */

static int load(struct rollback *b)
{
	const int r = gn_undo_log_load(b->log, b->when, &b->h, b->err);

	b->present = gn_alloc(b->h.n_files, sizeof(*b->present));
	for (size_t i = 0; i < b->h.n_files; i++)
		b->present[i] = (struct present){ (*b->h.files[i].entries)->r.file, -1 };
	return r;
}

static void rollback_done(struct rollback *b)
{
	for (size_t i = 0; i < b->h.n_files; i++)
		gn_close_p(&b->present[i].fd);
	free(b->present);
	gn_undo_history_done(&b->h);
}

int gn_create_shadow(const struct gn_undo_log *log, struct gn_inode inode, int fd)
{
	GN_CLEANUP(rollback_done)
	struct rollback b = { &(struct gn_damage){ 0 }, log, gn_wall_now(), .model = GN_LOSE_WRITES };
	int r = load(&b);
	const struct gn_undo_file *f = gn_undo_file_of(&b.h, inode);
	struct gn_shadow *s = r < 0 || (f && f->escape) ? NULL : gn_shadow_new(log);

	if (!s)
		return r;
	GN_CLEANUP(gn_close_p) int copy = gn_shadow_open(log, s);

	r = gn_shadow_commit(log, s, fd, 0, GN_UNDO_ENDLESS) ?: f ? roll_back_data(&b, f, copy, "") : 0;
	for (size_t i = 0; r == 0 && f && i < f->n; i++) {
		const struct gn_undo_record *change = &f->entries[i]->r;

		log->settings->failed_syncs |= change->is_discarded ? gn_inode_bit(inode.number) : 0;
		if (change->type == GN_UNDO_RESIZE && !change->is_durable)
			r = gn_shadow_record(log, s, fd, change);
	}
	s->file = inode;
	return r;
}

/* A file that has missed a sync must keep its changes, so it loses its shadow. */
int gn_write_back_shadows(const struct gn_undo_log *log, int root, bool is_sync)
{
	GN_CLEANUP(rollback_done)
	struct rollback b = { &(struct gn_damage){ .root = root }, log, .when = gn_wall_now() };
	int r = load(&b);
	char path[PATH_MAX];

	for (const struct gn_undo_file *f = b.h.files; r == 0 && f < b.h.files + b.h.n_files; f++) {
		struct gn_shadow *s = shadow_of(&b, f);
		GN_CLEANUP(gn_close_p) int found = s ? find_file(&b, f, path) : -1;
		GN_CLEANUP(gn_close_p) int fd = found < 0 ? -1 : reopen(found, O_RDONLY);

		if (fd >= 0)
			r = is_sync ? gn_shadow_commit(log, s, fd, 0, GN_UNDO_ENDLESS)
				    : gn_shadow_expire(log, s, fd, b.when);
		else if (s && is_sync)
			s->file = (struct gn_inode){ 0 };
	}
	return r;
}

int gn_roll_back(struct gn_damage *d, const struct gn_undo_log *log, enum gn_data_loss model, gn_time when,
		 struct gn_err *err)
{
	GN_CLEANUP(rollback_done) struct rollback b = { d, log, when, model, .err = err };
	int r = load(&b);

	/* In the order of the log, because the numbers of inodes differ between runs with the same seed. */
	for (const struct gn_undo_entry *e = b.h.entries; r == 0 && e < b.h.entries + b.h.n; e++)
		if (e->file && e == *e->file->entries)
			r = roll_back_file(&b, e->file);
	if (r == 0 && model == GN_LOSE_METADATA)
		r = roll_back_names(&b);
	gn_undo_log_clear(log->settings);
	return r;
}
