/* SPDX-License-Identifier: MIT */
/* Turns stopped calls into records of the undo log. A change that cannot be recorded is made durable instead,
 * because a program may rely on its order. */
#include "live/node/faults/disk/recorder.h"

#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include "live/node/faults/disk/damage.h"
#include "live/node/faults/disk/failing_calls.h"
#include "live/node/faults/disk/shadows.h"

#define DELETION_MAX (UINT64_C(64) << 20) /* bytes of a removed file or a truncated end that are saved */

#define SHADOW_MAX (UINT64_C(1) << 30) /* allocated bytes of a file when it is mapped */

#ifndef FALLOC_FL_WRITE_ZEROES /* Linux 6.17 */
#define FALLOC_FL_WRITE_ZEROES 0x80
#endif

struct recording {
	const struct gn_undo_log *log;
	const struct gn_call *c;
	struct gn_err *err;
};

/* mprotect() matters only after a process has mapped a file that it may write, for reading. */
static bool has_latent_mapping;

/* The next call of a thread proves that its last one is complete, unless that one was asynchronous. Each
 * asynchronous operation therefore gets an ID that no thread has. */
static uint32_t thread_of(const struct gn_call *c)
{
	static uint32_t submitted;

	return c->n.data.nr == SYS_io_submit ? ++submitted | 1u << 31 : c->n.pid;
}

static struct gn_undo_entry describe(const struct recording *g, enum gn_undo_type type,
				     const struct gn_disk_file *f)
{
	struct gn_undo_entry e = { { .type = type,
				     .thread = thread_of(g->c),
				     .descriptor = (uint16_t)gn_call_argument(g->c, g->c->type->fd) },
				   f ? f->path : "",
				   "",
				   .source = -1 };

	if (f && f->st.stx_ino) {
		e.r.file = gn_inode_of(&f->st);
		e.r.mode = f->st.stx_mode;
		e.r.uid = f->st.stx_uid;
		e.r.gid = f->st.stx_gid;
		e.r.links = f->st.stx_nlink;
		e.r.size = f->st.stx_size;
	}
	return e;
}

static int note(const struct recording *g, enum gn_undo_type type, const struct gn_disk_file *f)
{
	const struct gn_undo_entry e = describe(g, type, f);

	return gn_undo_log_append(g->log, &e, 1, g->err);
}

static struct gn_shadow *shadow_of(const struct recording *g, const struct gn_disk_file *f)
{
	return gn_shadow_of(g->log, gn_inode_of(&f->st));
}

/* Unlock the log after a change of a shadow, which had the result @r. */
static int end_shadow_change(const struct gn_undo_log *log, int r, struct gn_err *err)
{
	flock(log->fd, LOCK_UN);
	return r < 0 ? gn_fail(err, r,
			       "cannot copy a mapped file for power losses to the result directory: %s",
			       strerror(-r))
		     : 0;
}

/* Record @e for the file that @link opens, in its shadow if it has one. */
static int record_data(const struct recording *g, const struct gn_undo_entry *e, const char *link)
{
	struct gn_shadow *s = gn_shadow_of(g->log, e->r.file);

	if (!s)
		return gn_undo_log_append(g->log, e, 1, g->err);
	GN_CLEANUP(gn_close_p) int fd = open(link, O_RDONLY | O_CLOEXEC);

	if (fd < 0 && errno == EACCES)
		s->file = (struct gn_inode){ 0 };
	flock(g->log->fd, LOCK_EX);
	const int r = fd < 0 ? 0 : gn_shadow_record(g->log, s, fd, &e->r);
	const bool is_alone = fd >= 0 && e->r.type == GN_UNDO_SYNCHRONOUS_WRITE && s->synchronous.thread;
	GN_CLEANUP(gn_free_p)
	char *data = is_alone && e->r.length <= DELETION_MAX ? gn_call_data(g->c, e->r.length) : NULL;

	return end_shadow_change(g->log, r == 0 && data ? gn_shadow_copy_write(g->log, s, fd, data) : r,
				 g->err);
}

int gn_record_write_back(const struct gn_undo_log *log, int root, bool is_sync, struct gn_err *err)
{
	return root < 0 || !log->settings->n_shadows
		       ? 0
		       : end_shadow_change(log, gn_write_back_shadows(log, root, is_sync), err);
}

/* Make a change of the file @f, or else of names, durable, although the program has not synced it. */
static int give_up(const struct recording *g, const struct gn_disk_file *f)
{
	struct gn_unsaved_change *u = f ? &g->log->settings->unsaved_data : &g->log->settings->unsaved_names;

	u->inode = f && (!u->t || u->inode == f->st.stx_ino) ? f->st.stx_ino : 0;
	u->t = gn_wall_now();
	return note(g, f ? GN_UNDO_SYNC : GN_UNDO_SYNC_NAMES, f);
}

/* Record a sync of the file or directory @f, which @link opens, or of everything. */
static int record_sync(const struct recording *g, const struct gn_disk_file *f, const char *link)
{
	struct gn_intercept_settings *s = g->log->settings;
	const bool of_names = f && S_ISDIR(f->st.stx_mode);
	const struct gn_undo_entry e = describe(g, GN_UNDO_SYNC, f);
	GN_CLEANUP(gn_close_p) int root = f ? -1 : gn_call_root(g->c);

	s->has_repeated_sync |= !!(s->failed_syncs & (f ? gn_inode_bit(f->st.stx_ino) : UINT64_MAX));
	if (!f || f->st.stx_ino == s->unsaved_data.inode)
		s->unsaved_data.t = 0;
	if (!f || of_names)
		s->unsaved_names.t = 0;
	if (!f)
		return gn_record_write_back(g->log, root, true, g->err) ?: note(g, GN_UNDO_SYNC_ALL, NULL);
	return of_names ? note(g, GN_UNDO_SYNC_NAMES, f) : record_data(g, &e, link);
}

/* Linux reports a failed write-back once to each descriptor, but the fault fails only one call. A writer with
 * another descriptor would never learn of it. */
static bool has_other_descriptor(const struct gn_call *c, const struct gn_undo_record *r)
{
	GN_CLEANUP(gn_free_p) char *sibling = gn_format("/proc/%u/task/%u", c->n.pid, r->thread);
	GN_CLEANUP(gn_free_p) char *link = gn_format("/proc/%u/fd/%u", r->thread, r->descriptor);
	struct stat st;

	return (r->descriptor != gn_call_argument(c, c->type->fd) || access(sibling, F_OK)) &&
	       !stat(link, &st) && st.st_ino == r->file.number;
}

int gn_record_failed_sync(const struct gn_undo_log *log, const struct gn_call *c, struct gn_err *err)
{
	GN_CLEANUP(gn_undo_history_done) struct gn_undo_history h = { 0 };
	struct gn_disk_file f;

	if (!c->type->fd || c->type->number == SYS_syncfs)
		log->settings->failed_syncs = UINT64_MAX;
	if (!c->type->fd || gn_call_file(c, c->type->fd, &f) <= 0)
		return 0;
	const int r = gn_undo_log_load(log, gn_wall_now(), &h, err);
	const struct gn_undo_file *file = gn_undo_file_of(&h, gn_inode_of(&f.st));
	bool keeps_some = S_ISDIR(f.st.stx_mode) || (file && file->escape);

	for (size_t i = 0; file && i < file->n; i++) {
		const struct gn_undo_entry *e = file->entries[i];

		if (e->r.type == GN_UNDO_WRITE && !e->r.is_durable && !e->r.is_discarded)
			keeps_some |= has_other_descriptor(c, &e->r) || !gn_undo_log_discard(log, &h, e);
	}
	log->settings->failed_syncs |= keeps_some ? gn_inode_bit(f.st.stx_ino) : 0;
	flock(log->fd, LOCK_UN);
	return r;
}

/* Linux calls a file from O_TMPFILE "#INODE (deleted)", even after it has been linked. */
static bool is_temporary(const struct gn_disk_file *f)
{
	return *basename(f->path) == '#' && gn_ends_with(f->path, " (deleted)");
}

static bool can_survive(const struct gn_disk_file *f)
{
	return S_ISREG(f->st.stx_mode) && (f->st.stx_nlink || is_temporary(f));
}

/* ---- data ---- */

/* Record a write or a resize of the file @f, which the path @link opens. */
static int change(const struct recording *g, enum gn_undo_type type, const struct gn_disk_file *f,
		  const char *link, uint64_t offset, uint64_t length)
{
	struct gn_undo_entry e = describe(g, type, f);
	const uint64_t old = e.r.size - GN_MIN(offset, e.r.size);

	if (!can_survive(f) || (offset | length) >> 62 ||
	    (type == GN_UNDO_WRITE ? !length : offset == e.r.size))
		return 0;
	e.r.offset = offset;
	e.r.length = length;
	if (shadow_of(g, f))
		return record_data(g, &e, link);
	if (type == GN_UNDO_RESIZE && old > DELETION_MAX)
		return give_up(g, f);
	e.r.saved = type == GN_UNDO_WRITE ? GN_MIN(old, length) : old;
	GN_CLEANUP(gn_close_p) int source = e.source = e.r.saved ? open(link, O_RDONLY | O_CLOEXEC) : -1;

	return e.r.saved && source < 0 ? note(g, GN_UNDO_ESCAPE, f)
				       : gn_undo_log_append(g->log, &e, 1, g->err);
}

static bool has_sync_attribute(const struct recording *g, const char *link)
{
	GN_CLEANUP(gn_close_p)
	int fd = g->log->settings->has_set_attributes ? open(link, O_RDONLY | O_CLOEXEC) : -1;

	return fd >= 0 && gn_has_attribute(fd, FS_SYNC_FL);
}

/* If threads race for a descriptor's position, some of their data stays. The saved state is still old. */
static int record_write(const struct recording *g, const struct gn_disk_file *f, const char *link,
			struct gn_fd_state file)
{
	const struct gn_call *c = g->c;
	const uint64_t given = gn_call_argument(c, c->type->offset);
	const int64_t length = gn_call_length(c);
	const bool has_offset = c->type->kind != GN_CALL_COPY && c->type->offset && given != UINT64_MAX;
	const uint64_t offset = gn_call_offset(c, file, f->st.stx_size);

	if (length < 0 || (!length && c->type->kind != GN_CALL_COPY))
		return (int)length;
	if (gn_call_is_synchronous(c, file) || has_sync_attribute(g, link)) {
		struct gn_undo_entry e = describe(g, GN_UNDO_SYNCHRONOUS_WRITE, f);
		/* Plain writes can move the end, or the position for RWF_DSYNC, and a source can grow. */
		const bool is_vague = gn_call_appends(c, file) || c->type->kind == GN_CALL_COPY ||
				      !(has_offset || file.flags & O_DSYNC);

		e.r.offset = GN_MIN(offset, GN_UNDO_ENDLESS);
		e.r.length = is_vague ? GN_UNDO_ENDLESS : (uint64_t)length;
		e.r.uses_position = !has_offset;
		gn_sync_log_add(&g->log->settings->syncs, f->path, false);
		return record_data(g, &e, link);
	}
	/* The pipe of a splice may still be empty. */
	return change(g, GN_UNDO_WRITE, f, link, offset,
		      GN_MAX((uint64_t)length, (uint64_t)(c->type->number == SYS_splice)));
}

static int record_allocation(const struct recording *g, const struct gn_disk_file *f, const char *link)
{
	const struct gn_call *c = g->c;
	const uint64_t mode = gn_call_argument(c, c->type->flags),
		       offset = gn_call_argument(c, c->type->offset);
	const uint64_t length = gn_call_argument(c, c->type->length);

	if (mode & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE))
		return give_up(g, f);
	if (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE | FALLOC_FL_WRITE_ZEROES))
		return length > DELETION_MAX ? give_up(g, f)
					     : change(g, GN_UNDO_WRITE, f, link, offset, length);
	return mode & FALLOC_FL_KEEP_SIZE ? 0
					  : change(g, GN_UNDO_RESIZE, f, link,
						   GN_MAX(offset + length, (uint64_t)f->st.stx_size), 0);
}

/* A clone of a length of 0 reaches up to the end of its source. */
static int record_control(const struct recording *g, const struct gn_disk_file *f, const char *link,
			  struct gn_fd_state file)
{
	const uint32_t request = (uint32_t)gn_call_argument(g->c, 2);
	struct file_clone_range range = { .src_fd = (int)gn_call_argument(g->c, 3) };
	struct gn_call direct = *g->c;
	struct gn_disk_file source;

	g->log->settings->has_set_attributes |= request == FS_IOC_SETFLAGS;
	if (request == FICLONERANGE)
		gn_call_read_memory(g->c, gn_call_argument(g->c, 3), &range, sizeof(range));
	direct.n.data.args[0] = (uint64_t)range.src_fd;
	if (request == FS_IOC_SETFLAGS || gn_call_file(&direct, 1, &source) <= 0)
		return 0;
	return file.flags & O_DSYNC ? record_sync(g, f, link)
				    : change(g, GN_UNDO_WRITE, f, link, range.dest_offset,
					     range.src_length ?: source.st.stx_size - range.src_offset);
}

/* A file that gets no shadow keeps all its changes. record_mapped() needs a path. */
static int record_writable_mapping(const struct recording *g, const struct gn_disk_file *f, const char *link)
{
	if (shadow_of(g, f))
		return 0;
	GN_CLEANUP(gn_close_p) int fd = is_temporary(f) ? -1 : open(link, O_RDONLY | O_CLOEXEC);
	const int r = fd < 0 || f->st.stx_blocks * 512 > SHADOW_MAX
			      ? 0
			      : gn_create_shadow(g->log, gn_inode_of(&f->st), fd);

	/* The log stays locked until the record is written. */
	return r < 0 ? end_shadow_change(g->log, r, g->err) : note(g, GN_UNDO_ESCAPE, f);
}

static int record_mapping(const struct recording *g, const struct gn_disk_file *f, const char *link,
			  struct gn_fd_state file)
{
	if (gn_call_argument(g->c, 4) & MAP_ANONYMOUS || !can_survive(f) ||
	    (file.flags & O_ACCMODE) != O_RDWR)
		return 0;
	if (gn_call_argument(g->c, 3) & PROT_WRITE || is_temporary(f))
		return record_writable_mapping(g, f, link);
	has_latent_mapping = true;
	return 0;
}

/* sync_file_range() makes nothing durable. */
static int record_descriptor(const struct recording *g)
{
	const struct gn_call *c = g->c;
	struct gn_disk_file f;
	char link[64];
	const int r = gn_call_file(c, c->type->fd, &f);

	if (r <= 0)
		return r;
	const struct gn_fd_state file = gn_call_open_file(c, c->type->fd);

	gn_call_descriptor_path(c, c->type->fd, link);
	if (gn_fails_on_descriptor(c, &f, link, file))
		return 0;
	switch (c->type->kind) {
	case GN_CALL_SYNC:
		if (c->type->number == SYS_fsync || c->type->number == SYS_fdatasync)
			return record_sync(g, &f, link);
		return c->type->number == SYS_syncfs ? record_sync(g, NULL, NULL) : 0;
	case GN_CALL_RESIZE:
		return change(g, GN_UNDO_RESIZE, &f, link, gn_call_argument(c, c->type->length), 0);
	case GN_CALL_ALLOCATE:
		return record_allocation(g, &f, link);
	case GN_CALL_MAP:
		return record_mapping(g, &f, link, file);
	case GN_CALL_CONTROL:
		return record_control(g, &f, link, file);
	default:
		return record_write(g, &f, link, file);
	}
}

/* ---- paths ---- */

static bool exists(const struct gn_call_target *p)
{
	return p->file.st.stx_ino;
}

static int record_open(const struct recording *g)
{
	const struct gn_call *c = g->c;
	GN_CLEANUP(gn_call_target_done) struct gn_call_target p = { .fd = -1 };
	uint64_t flags = c->type->flags ? gn_call_argument(c, c->type->flags) : O_CREAT | O_TRUNC;

	if (c->type->kind == GN_CALL_RESIZE)
		flags = O_TRUNC;
	else if (c->type->number == SYS_openat2)
		gn_call_read_memory(c, gn_call_argument(c, 3), &flags, sizeof(flags));
	const int r =
		flags & (O_CREAT | O_TRUNC) ? gn_call_find(c, c->type->dir, c->type->name, true, &p) : 0;

	if (r <= 0)
		return r;
	if (!exists(&p))
		return flags & O_CREAT && !gn_fails_on_name(c, &p, NULL) ? note(g, GN_UNDO_CREATE, &p.file)
									 : 0;
	return flags & O_TRUNC && !(flags & (O_EXCL | O_DIRECTORY)) &&
			       !faccessat(AT_FDCWD, p.link, W_OK, AT_EACCESS)
		       ? change(g, GN_UNDO_RESIZE, &p.file, p.link, gn_call_argument(c, c->type->length), 0)
		       : 0;
}

/* Open what a rollback of the removal of @p restores. Half of the files with a @shadow keep their unsynced
 * data. */
static int open_removed(const struct recording *g, const struct gn_call_target *p,
			const struct gn_shadow *shadow)
{
	const struct gn_intercept_settings *s = g->log->settings;

	return shadow && (!shadow->synchronous.end || shadow->synchronous.is_copied) &&
			       gn_rand_seed(s->seed, GN_RAND_DISK, s->log_end) % 2
		       ? gn_shadow_open(g->log, shadow)
		       : open(p->link, O_RDONLY | O_CLOEXEC);
}

/* Record the removal of @p, and then @rename unless that is NULL. */
static int record_removal(const struct recording *g, const struct gn_call_target *p,
			  const struct gn_undo_entry *rename)
{
	struct gn_undo_entry e[2] = { describe(g, rename ? GN_UNDO_REPLACE : GN_UNDO_REMOVE, &p->file) };
	GN_CLEANUP(gn_close_p) int source = -1;
	struct gn_shadow *shadow = e->r.links == 1 ? shadow_of(g, &p->file) : NULL;
	char target[PATH_MAX];

	if (S_ISLNK(e->r.mode)) {
		const ssize_t n = readlinkat(p->fd, "", target, sizeof(target) - 1);

		e->r.saved = (uint64_t)GN_MAX(n, 0);
		e->data = target;
	} else if (S_ISREG(e->r.mode) && e->r.links == 1) {
		source = e->source = open_removed(g, p, shadow);
		e->r.is_durable = (uint64_t)lseek(source, 0, SEEK_END) > DELETION_MAX;
		e->r.saved = e->r.is_durable ? 0 : (uint64_t)lseek(source, 0, SEEK_END);
	}
	if (rename)
		e[1] = *rename;
	const int r = gn_undo_log_append(g->log, e, rename ? 2 : 1, g->err);

	if (shadow)
		shadow->file = (struct gn_inode){ 0 };
	return r == 0 && e->r.is_durable ? give_up(g, NULL) : r;
}

static int record_rename(const struct recording *g, const struct gn_call_target *from,
			 const struct gn_call_target *to)
{
	const uint64_t flags = gn_call_argument(g->c, g->c->type->flags);
	struct gn_undo_entry e =
		describe(g, flags & RENAME_EXCHANGE ? GN_UNDO_EXCHANGE : GN_UNDO_RENAME, &from->file);
	const struct gn_inode replaced = gn_inode_of(&to->file.st);

	e.path = to->file.path;
	e.other = from->file.path;
	if (!memcmp(&replaced, &e.r.file, sizeof(replaced)))
		return 0;
	return exists(to) && e.r.type == GN_UNDO_RENAME ? record_removal(g, to, &e)
							: gn_undo_log_append(g->log, &e, 1, g->err);
}

/* Find the file that linkat() names by a descriptor: with an empty path, or as /proc/self/fd/N. */
static bool find_linked_descriptor(const struct gn_call *c, struct gn_disk_file *ret)
{
	char given[PATH_MAX + 1] = "", *end = given;
	struct gn_call direct = *c;

	if (c->type->number != SYS_linkat || gn_call_read_path(c, c->type->old_name, given) < 0)
		return false;
	if (*given)
		direct.n.data.args[c->type->old_dir - 1] = strtoul(basename(given), &end, 10);
	return !*end && gn_call_file(&direct, c->type->old_dir, ret) > 0;
}

static int record_name(const struct recording *g)
{
	const struct gn_call_type *t = g->c->type;
	GN_CLEANUP(gn_call_target_done) struct gn_call_target p = { .fd = -1 }, old = { .fd = -1 };
	const int r = gn_call_find(g->c, t->dir, t->name, false, &p);
	const int has_old =
		r > 0 && t->old_name ? gn_call_find(g->c, t->old_dir, t->old_name, false, &old) : 0;

	if (r <= 0 || has_old < 0)
		return GN_MIN(r, has_old);
	if (t->kind == GN_CALL_RENAME && !has_old && old.fd != -ENOENT &&
	    old.fd != -ENOTDIR) /* as through /proc/self/fd */
		return note(g, GN_UNDO_SYNC_NAMES, NULL);
	if (gn_fails_on_name(g->c, &p, has_old ? &old : NULL))
		return 0;
	if (t->kind == GN_CALL_RENAME)
		return record_rename(g, &old, &p);
	if (t->kind == GN_CALL_REMOVE)
		return S_ISSOCK(p.file.st.stx_mode) ? 0 : record_removal(g, &p, NULL);
	if (has_old || find_linked_descriptor(g->c, &old.file))
		p.file.st = old.file.st;
	return note(g, GN_UNDO_CREATE, &p.file);
}

static int record_msync(const struct recording *g, const struct gn_call_target *p, uint64_t offset,
			uint64_t length)
{
	struct gn_undo_entry e =
		describe(g, shadow_of(g, &p->file) ? GN_UNDO_SYNC : GN_UNDO_SYNCHRONOUS_WRITE, &p->file);
	struct gn_intercept_settings *s = g->log->settings;

	e.r.offset = offset;
	e.r.length = length;
	s->has_repeated_sync |= !!(s->failed_syncs & gn_inode_bit(e.r.file.number));
	return !offset && length >= e.r.size ? record_sync(g, &p->file, p->link)
					     : record_data(g, &e, p->link);
}

/* A mapping has no path if its name has been removed, and the file may have another. Its shadow is then given
 * up. */
static void forget_shadow(const struct gn_undo_log *log, uint64_t inode)
{
	for (struct gn_shadow *s = log->settings->shadows; s < log->settings->shadows + GN_SHADOWS_MAX; s++)
		if (s->file.number == inode)
			s->file = (struct gn_inode){ 0 };
}

/* Record an mprotect() or an msync() for each file that has a shared mapping in its range. */
static int record_mapped(const struct recording *g)
{
	const uint64_t page = (uint64_t)getpagesize(), first = gn_call_argument(g->c, 1);
	const uint64_t limit = (first + gn_call_argument(g->c, 2) + page - 1) / page * page;
	const bool syncs = g->c->type->kind == GN_CALL_SYNC;
	GN_CLEANUP(gn_free_p) char *name = gn_format("/proc/%u/maps", g->c->n.pid), *line = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = first % page || limit <= first ? NULL : fopen(name, "re");
	uint64_t start = 0, end, offset, inode;
	size_t cap = 0;
	int r = 0;

	while (r >= 0 && f && start < limit && getline(&line, &cap, f) > 0) {
		GN_CLEANUP(gn_call_target_done) struct gn_call_target p = { .fd = -1 };
		char *path = strchr(line, '/');

		line[strcspn(line, "\n")] = '\0';
		if (sscanf(line, "%" SCNx64 "-%" SCNx64 " %*3cs %" SCNx64 " %*s %" SCNu64, &start, &end,
			   &offset, &inode) != 4 ||
		    !path || end <= first || start >= limit || gn_is_virtual_path(path))
			continue;
		const uint64_t from = GN_MAX(first, start);

		r = gn_call_resolve(g->c, path, true, &p);
		if (r > 0 && exists(&p))
			r = syncs ? record_msync(g, &p, offset + from - start, GN_MIN(limit, end) - from)
				  : record_writable_mapping(g, &p.file, p.link);
		else if (syncs && !kill((pid_t)g->c->n.pid, 0))
			forget_shadow(g->log, inode);
	}
	return GN_MIN(r, 0);
}

int gn_record_call(const struct gn_undo_log *log, const struct gn_call *c, struct gn_err *err)
{
	const struct recording g = { log, c, err };

	if (c->type->fd && c->type->kind != GN_CALL_SPACE)
		return record_descriptor(&g);
	switch (c->type->kind) {
	case GN_CALL_RESIZE:
	case GN_CALL_OPEN:
		return record_open(&g);
	case GN_CALL_CREATE:
	case GN_CALL_RENAME:
	case GN_CALL_REMOVE:
		return record_name(&g);
	case GN_CALL_PROTECT:
		return has_latent_mapping ? record_mapped(&g) : 0;
	case GN_CALL_SYNC:
		if (c->type->number == SYS_sync)
			return record_sync(&g, NULL, NULL);
		if (gn_call_argument(c, c->type->flags) & ~(uint64_t)(MS_SYNC | MS_INVALIDATE) &
		    UINT32_MAX) /* EINVAL */
			return 0;
		return has_latent_mapping || log->settings->n_shadows ? record_mapped(&g) : 0;
	default:
		return 0;
	}
}
