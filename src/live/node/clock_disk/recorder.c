/* SPDX-License-Identifier: MIT */
/* A change that cannot be recorded is made durable instead, because a program may rely on its order. */
#include "live/node/clock_disk/recorder.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "util/mount.h"
#include "util/text.h"

#define DELETION_MAX (UINT64_C(64) << 20) /* bytes of a removed file or a truncated end that are saved */

struct recording {
	const struct gn_undo_log *log;
	const struct gn_call *c;
	struct gn_err *err;
};

/* mprotect() and msync() matter only after a process has mapped a file that it may write, for reading. */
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
	struct gn_undo_entry e = {
		{ .type = type, .thread = thread_of(g->c) }, f ? f->path : "", "", .source = -1
	};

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

/* Make a change of the file @f, or else of names, durable, although the program has not synced it. */
static int give_up(const struct recording *g, const struct gn_disk_file *f)
{
	struct gn_unsaved_change *u = f ? &g->log->settings->unsaved_data : &g->log->settings->unsaved_names;

	u->inode = f && (!u->t || u->inode == f->st.stx_ino) ? f->st.stx_ino : 0;
	u->t = gn_wall_now();
	return note(g, f ? GN_UNDO_SYNC : GN_UNDO_SYNC_NAMES, f);
}

/* Record a sync of the file or directory @f, or of everything. */
static int record_sync(const struct recording *g, const struct gn_disk_file *f)
{
	struct gn_clock_disk_settings *s = g->log->settings;
	const bool of_names = f && S_ISDIR(f->st.stx_mode);

	if (!f || f->st.stx_ino == s->unsaved_data.inode)
		s->unsaved_data.t = 0;
	if (!f || of_names)
		s->unsaved_names.t = 0;
	return note(g, !f ? GN_UNDO_SYNC_ALL : of_names ? GN_UNDO_SYNC_NAMES : GN_UNDO_SYNC, f);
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
	if (type == GN_UNDO_RESIZE && old > DELETION_MAX)
		return give_up(g, f);
	e.r.offset = offset;
	e.r.length = length;
	e.r.saved = type == GN_UNDO_WRITE ? GN_MIN(old, length) : old;
	GN_CLEANUP(gn_close_p) int source = e.source = e.r.saved ? open(link, O_RDONLY | O_CLOEXEC) : -1;

	return e.r.saved && source < 0 ? note(g, GN_UNDO_ESCAPE, f)
				       : gn_undo_log_append(g->log, &e, 1, g->err);
}

/* If threads race for a descriptor's position, some of their data stays. What is saved is still an old state.
 */
static int record_write(const struct recording *g, const struct gn_disk_file *f, const char *link)
{
	const struct gn_call *c = g->c;
	const struct gn_fd_state file = gn_call_open_file(c, c->type->fd);
	const uint64_t given = gn_call_argument(c, c->type->offset);
	const int64_t length = gn_call_length(c);
	const bool has_offset = c->type->kind != GN_CALL_COPY && c->type->offset && given != UINT64_MAX;
	const bool appends = file.flags & O_APPEND || gn_call_argument(c, c->type->flags) & RWF_APPEND;
	uint64_t offset = (uint64_t)file.position;

	if ((file.flags & O_ACCMODE) == O_RDONLY)
		return 0;
	if (c->type->kind == GN_CALL_COPY && given)
		gn_call_read_memory(c, given, &offset, sizeof(offset));
	else if (has_offset)
		offset = given;
	if (appends)
		offset = f->st.stx_size;
	if (length < 0)
		return (int)length;
	if (gn_call_is_synchronous(c, file)) {
		struct gn_undo_entry e = describe(g, GN_UNDO_SYNCHRONOUS_WRITE, f);
		/* Plain writes can move the end, or the position for RWF_DSYNC, and a source can grow. */
		const bool is_vague =
			appends || c->type->kind == GN_CALL_COPY || !(has_offset || file.flags & O_DSYNC);

		e.r.offset = GN_MIN(offset, GN_UNDO_ENDLESS);
		e.r.length = is_vague ? GN_UNDO_ENDLESS : (uint64_t)length;
		e.r.uses_position = !has_offset;
		return gn_undo_log_append(g->log, &e, 1, g->err);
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
	if (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE))
		return length > DELETION_MAX ? give_up(g, f)
					     : change(g, GN_UNDO_WRITE, f, link, offset, length);
	return mode & FALLOC_FL_KEEP_SIZE ? 0
					  : change(g, GN_UNDO_RESIZE, f, link,
						   GN_MAX(offset + length, (uint64_t)f->st.stx_size), 0);
}

static int record_mapping(const struct recording *g, const struct gn_disk_file *f)
{
	if (gn_call_argument(g->c, 4) & MAP_ANONYMOUS || !can_survive(f))
		return 0;
	if (gn_call_argument(g->c, 3) & PROT_WRITE || is_temporary(f)) /* record_mapped() needs a path */
		return note(g, GN_UNDO_ESCAPE, f);
	has_latent_mapping |= (gn_call_open_file(g->c, g->c->type->fd).flags & O_ACCMODE) == O_RDWR;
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
	gn_call_descriptor_path(c, c->type->fd, link);
	switch (c->type->kind) {
	case GN_CALL_SYNC:
		if (gn_call_open_file(c, c->type->fd).flags & O_PATH) /* the call fails with EBADF */
			return 0;
		if (g->log->settings->failed_syncs & gn_inode_bit(f.st.stx_ino))
			g->log->settings->has_repeated_sync = true;
		if (c->type->number == SYS_fsync || c->type->number == SYS_fdatasync)
			return record_sync(g, &f);
		return c->type->number == SYS_syncfs ? record_sync(g, NULL) : 0;
	case GN_CALL_RESIZE:
		return change(g, GN_UNDO_RESIZE, &f, link, gn_call_argument(c, c->type->length), 0);
	case GN_CALL_ALLOCATE:
		return record_allocation(g, &f, link);
	case GN_CALL_MAP:
		return record_mapping(g, &f);
	default:
		return record_write(g, &f, link);
	}
}

/* ---- paths ---- */

/* What a path leads to. If nothing has that name yet, .file.st is zero. */
struct place {
	struct gn_disk_file file;
	int fd; /* O_PATH */
	char link[32];
};

static void place_done(struct place *p)
{
	gn_close_p(&p->fd);
}

static bool exists(const struct place *p)
{
	return p->file.st.stx_ino;
}

static bool is_dir(const struct place *p)
{
	return S_ISDIR(p->file.st.stx_mode);
}

/* Resolve the absolute @path as the calling process would, which changes @path. Return: 1, or 0 if it does
 * not lead to the disk. */
static int resolve(const struct gn_call *c, char *path, bool follows, struct place *ret)
{
	char *last = NULL;

	snprintf(ret->link, sizeof(ret->link), "/proc/%u/root", c->n.pid);
	GN_CLEANUP(gn_close_p) int root = open(ret->link, O_PATH | O_CLOEXEC);

	if (root < 0)
		return errno == ENOENT ? 0 : -errno;
	for (char *end = path + strlen(path); end > path + 1 && end[-1] == '/';)
		*--end = '\0';
	ret->fd = gn_root_open(root, path, O_PATH | (follows ? 0 : O_NOFOLLOW));
	if (ret->fd == -ENOENT) {
		last = strrchr(path, '/');
		*last++ = '\0';
		ret->fd = gn_root_open(root, *path ? path : "/", O_PATH | O_DIRECTORY);
		if (ret->fd >= 0 && !faccessat(ret->fd, last, F_OK, AT_SYMLINK_NOFOLLOW))
			return 0; /* a dangling symbolic link */
	}
	snprintf(ret->link, sizeof(ret->link), "/proc/self/fd/%d", ret->fd);
	const ssize_t n = ret->fd < 0 ? -1 : readlink(ret->link, ret->file.path, PATH_MAX - NAME_MAX - 2);

	if (n <= 0 || n == PATH_MAX - NAME_MAX - 2)
		return 0;
	ret->file.path[n] = '\0';
	ret->file.st = (struct statx){ 0 };
	if (last)
		snprintf(ret->file.path + (n > 1 ? n : 0), NAME_MAX + 2, "/%s", last);
	return *ret->file.path == '/' && !gn_is_virtual_path(ret->file.path) &&
	       (last || gn_stat_file(ret->fd, "", 0, &ret->file.st));
}

/* Read the path that is the argument at the position @name. @ret must be zeroed. */
static int read_path(const struct gn_call *c, unsigned name, char ret[PATH_MAX + 1])
{
	const uint64_t address = gn_call_argument(c, name);
	const size_t in_page = PATH_MAX - address % PATH_MAX; /* the next page may be unmapped */
	const int r = gn_call_read_memory(c, address, ret, in_page);

	return r == 0 && strlen(ret) == in_page
		       ? gn_call_read_memory(c, address + in_page, ret + in_page, PATH_MAX - in_page)
		       : r;
}

/* Like resolve(), for the arguments at the positions @dir and @name. */
static int find(const struct gn_call *c, unsigned dir, unsigned name, bool follows, struct place *ret)
{
	char given[PATH_MAX + 1] = "", link[64], path[2 * PATH_MAX + 2];
	const int r = read_path(c, name, given);

	if (r < 0 || !*given || gn_is_virtual_path(given))
		return r;
	if (dir && (int)gn_call_argument(c, dir) != AT_FDCWD)
		gn_call_descriptor_path(c, dir, link);
	else
		snprintf(link, sizeof(link), "/proc/%u/cwd", c->n.pid);
	const ssize_t n = *given == '/' ? 0 : readlink(link, path, PATH_MAX);

	if (n < 0)
		return errno == ENOENT ? 0 : -errno;
	snprintf(path + n, PATH_MAX + 2, "/%s", given);
	return resolve(c, path, follows, ret);
}

static int record_open(const struct recording *g)
{
	const struct gn_call *c = g->c;
	GN_CLEANUP(place_done) struct place p = { .fd = -1 };
	uint64_t flags = c->type->flags ? gn_call_argument(c, c->type->flags) : O_CREAT | O_TRUNC;

	if (c->type->kind == GN_CALL_RESIZE)
		flags = O_TRUNC;
	else if (c->type->number == SYS_openat2)
		gn_call_read_memory(c, gn_call_argument(c, 3), &flags, sizeof(flags));
	const int r = flags & (O_CREAT | O_TRUNC) ? find(c, c->type->dir, c->type->name, true, &p) : 0;

	if (r <= 0)
		return r;
	if (!exists(&p))
		return flags & O_CREAT ? note(g, GN_UNDO_CREATE, &p.file) : 0;
	return flags & O_TRUNC && !(flags & O_EXCL)
		       ? change(g, GN_UNDO_RESIZE, &p.file, p.link, gn_call_argument(c, c->type->length), 0)
		       : 0;
}

/* Record the removal of @p, and then @rename unless that is NULL. */
static int record_removal(const struct recording *g, const struct place *p,
			  const struct gn_undo_entry *rename)
{
	struct gn_undo_entry e[2] = { describe(g, rename ? GN_UNDO_REPLACE : GN_UNDO_REMOVE, &p->file) };
	GN_CLEANUP(gn_close_p) int source = -1;
	char target[PATH_MAX];

	if (S_ISLNK(e->r.mode)) {
		const ssize_t n = readlinkat(p->fd, "", target, sizeof(target) - 1);

		e->r.saved = (uint64_t)GN_MAX(n, 0);
		e->data = target;
	} else if (S_ISREG(e->r.mode) && e->r.links == 1) {
		source = e->source = e->r.size > DELETION_MAX ? -1 : open(p->link, O_RDONLY | O_CLOEXEC);
		e->r.saved = source < 0 ? 0 : e->r.size;
		e->r.is_durable = source < 0;
	}
	if (rename)
		e[1] = *rename;
	const int r = gn_undo_log_append(g->log, e, rename ? 2 : 1, g->err);

	return r == 0 && e->r.is_durable ? give_up(g, NULL) : r;
}

static int record_rename(const struct recording *g, const struct place *from, const struct place *to)
{
	const uint64_t flags = gn_call_argument(g->c, g->c->type->flags);
	struct gn_undo_entry e =
		describe(g, flags & RENAME_EXCHANGE ? GN_UNDO_EXCHANGE : GN_UNDO_RENAME, &from->file);
	const struct gn_inode replaced = gn_inode_of(&to->file.st);

	e.path = to->file.path;
	e.other = from->file.path;
	if (!exists(from) || !memcmp(&replaced, &e.r.file, sizeof(replaced)) ||
	    (exists(to) && (flags & RENAME_NOREPLACE || from->file.st.stx_mnt_id != to->file.st.stx_mnt_id ||
			    (e.r.type == GN_UNDO_RENAME && is_dir(from) != is_dir(to)))))
		return 0;
	return exists(to) && e.r.type == GN_UNDO_RENAME ? record_removal(g, to, &e)
							: gn_undo_log_append(g->log, &e, 1, g->err);
}

/* Find the file that linkat() names by a descriptor: with an empty path, or as /proc/self/fd/N. */
static bool find_linked_descriptor(const struct gn_call *c, struct gn_disk_file *ret)
{
	char given[PATH_MAX + 1] = "", *end = given;
	struct gn_call direct = *c;

	if (c->type->number != SYS_linkat || read_path(c, c->type->old_name, given) < 0)
		return false;
	if (*given)
		direct.n.data.args[c->type->old_dir - 1] = strtoul(basename(given), &end, 10);
	return !*end && gn_call_file(&direct, c->type->old_dir, ret) > 0;
}

static bool removes_dir(const struct gn_call *c)
{
#ifdef SYS_rmdir
	if (c->type->number == SYS_rmdir)
		return true;
#endif
	return gn_call_argument(c, c->type->flags) & AT_REMOVEDIR;
}

/* A removal or a replacement that is bound to fail gets no record, which would end the life of the file. */
static int record_name(const struct recording *g)
{
	const struct gn_call_type *t = g->c->type;
	GN_CLEANUP(place_done) struct place p = { .fd = -1 }, old = { .fd = -1 };
	const int r = find(g->c, t->dir, t->name, false, &p);
	const int has_old = r > 0 && t->old_name ? find(g->c, t->old_dir, t->old_name, false, &old) : 0;

	if (r <= 0 || has_old < 0)
		return GN_MIN(r, has_old);
	if (t->kind == GN_CALL_RENAME)
		return has_old ? record_rename(g, &old, &p) : note(g, GN_UNDO_SYNC_NAMES, NULL);
	if (t->kind == GN_CALL_REMOVE)
		return exists(&p) && !S_ISSOCK(p.file.st.stx_mode) && is_dir(&p) == removes_dir(g->c)
			       ? record_removal(g, &p, NULL)
			       : 0;
	if (exists(&p))
		return 0;
	if (has_old || find_linked_descriptor(g->c, &old.file))
		p.file.st = old.file.st;
	return note(g, GN_UNDO_CREATE, &p.file);
}

/* Add a record for each file that has a shared mapping in the range of an mprotect() or an msync(). */
static int record_mapped(const struct recording *g, enum gn_undo_type type)
{
	const uint64_t first = gn_call_argument(g->c, 1), limit = first + gn_call_argument(g->c, 2);
	GN_CLEANUP(gn_free_p) char *name = gn_format("/proc/%u/maps", g->c->n.pid), *line = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(name, "re");
	uint64_t start = 0, end;
	size_t cap = 0;
	char sharing;
	int r = 0;

	while (r >= 0 && f && start < limit && getline(&line, &cap, f) > 0) {
		GN_CLEANUP(place_done) struct place p = { .fd = -1 };
		char *path = strchr(line, '/');

		line[strcspn(line, "\n")] = '\0';
		if (sscanf(line, "%" SCNx64 "-%" SCNx64 " %*c%*c%*c%c", &start, &end, &sharing) != 3 ||
		    !path || sharing != 's' || end <= first || start >= limit)
			continue;
		r = resolve(g->c, path, true, &p);
		if (r > 0 && exists(&p))
			r = note(g, type, &p.file);
	}
	return GN_MIN(r, 0);
}

int gn_record_call(const struct gn_undo_log *log, const struct gn_call *c, struct gn_err *err)
{
	const struct recording g = { log, c, err };

	if (c->type->fd)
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
		return has_latent_mapping ? record_mapped(&g, GN_UNDO_ESCAPE) : 0;
	case GN_CALL_SYNC:
		if (c->type->number == SYS_sync)
			return record_sync(&g, NULL);
		return has_latent_mapping ? record_mapped(&g, GN_UNDO_SYNC) : 0;
	default:
		return 0;
	}
}
