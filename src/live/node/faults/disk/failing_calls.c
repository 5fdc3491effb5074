/* SPDX-License-Identifier: MIT */
#include "live/node/faults/disk/failing_calls.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/vfs.h>

#include "util/walk.h"

enum { SECTOR = 512 };

static bool is_on(const char *link, unsigned magic)
{
	struct statfs fs;

	return !statfs(link, &fs) && (unsigned)fs.f_type == magic;
}

/* Some file systems fall back to the page cache for a direct write that is not aligned. */
static bool write_fails(const struct gn_call *c, const struct gn_disk_file *f, const char *link,
			struct gn_fd_state file)
{
	const uint64_t offset = gn_call_offset(c, file, f->st.stx_size);

	if (c->type->kind == GN_CALL_COPY)
		return file.flags & O_APPEND;
	return (int64_t)offset < 0 ||
	       (gn_call_is_synchronous(c, file) &&
		gn_thread_read((pid_t)c->n.pid, gn_call_argument(c, 2), &(char){ 0 }, 1) == -EFAULT) ||
	       (file.flags & O_DIRECT && (offset | (uint64_t)GN_MAX(gn_call_length(c), 0)) % SECTOR &&
		(is_on(link, EXT4_SUPER_MAGIC) || is_on(link, XFS_SUPER_MAGIC)));
}

static bool allocation_fails(const struct gn_call *c, const struct gn_disk_file *f)
{
	const uint64_t mode = gn_call_argument(c, 2), offset = gn_call_argument(c, 3),
		       length = gn_call_argument(c, 4);

	if (mode & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE))
		return (offset | length) % SECTOR ||
		       offset + (mode & FALLOC_FL_COLLAPSE_RANGE ? length : 0) >= f->st.stx_size;
	return !length || (mode & FALLOC_FL_PUNCH_HOLE && !(mode & FALLOC_FL_KEEP_SIZE));
}

bool gn_fails_on_descriptor(const struct gn_call *c, const struct gn_disk_file *f, const char *link,
			    struct gn_fd_state file)
{
	const uint64_t persistent = MAP_SHARED_VALIDATE | MAP_SYNC;
	const bool is_read_only = (file.flags & O_ACCMODE) == O_RDONLY;

	switch (c->type->kind) {
	case GN_CALL_SYNC:
		return file.flags & O_PATH;
	case GN_CALL_MAP:
		return (gn_call_argument(c, 4) & persistent) == persistent &&
		       !(f->st.stx_attributes & STATX_ATTR_DAX);
	case GN_CALL_CONTROL:
		return (uint32_t)gn_call_argument(c, 2) != FS_IOC_SETFLAGS &&
		       (is_read_only || is_on(link, EXT4_SUPER_MAGIC) || is_on(link, TMPFS_MAGIC));
	case GN_CALL_RESIZE:
		return is_read_only;
	case GN_CALL_ALLOCATE:
		return is_read_only || allocation_fails(c, f);
	default:
		return is_read_only || write_fails(c, f, link, file);
	}
}

static bool removes_dir(const struct gn_call *c)
{
#ifdef SYS_rmdir
	if (c->type->number == SYS_rmdir)
		return true;
#endif
	return gn_call_argument(c, c->type->flags) & AT_REMOVEDIR;
}

static bool has_entries(const struct gn_call_target *p)
{
	GN_WALK (w, p->fd, ".", false)
		if (w.depth)
			return true;
	return false;
}

/* The supervisor has at least the rights of the caller. Return: the ID of the directory's mount, or 0 if the
 * caller may not change the directory that has @p. */
static uint64_t writable_mount(const struct gn_call *c, const struct gn_call_target *p)
{
	const char *path = p->file.path;
	GN_CLEANUP(gn_free_p)
	char *dir = gn_format("/proc/%u/root%.*s/", c->n.pid, (int)(strrchr(path, '/') - path), path);
	struct statx st;

	if (faccessat(AT_FDCWD, dir, W_OK, AT_EACCESS) && (errno == EACCES || errno == EROFS))
		return 0;
	return gn_stat_file(AT_FDCWD, dir, 0, &st) ? st.stx_mnt_id : UINT64_MAX;
}

bool gn_fails_on_name(const struct gn_call *c, const struct gn_call_target *p,
		      const struct gn_call_target *old)
{
	const uint64_t flags = gn_call_argument(c, c->type->flags), mount = writable_mount(c, p);
	const bool exists = p->file.st.stx_ino, is_dir = S_ISDIR(p->file.st.stx_mode);

	if (!mount || (old && !old->file.st.stx_ino))
		return true;
	if (c->type->kind == GN_CALL_REMOVE)
		return !exists || is_dir != removes_dir(c) || (is_dir && has_entries(p));
	if (c->type->kind != GN_CALL_RENAME)
		return exists;
	if (!old || writable_mount(c, old) != mount)
		return true;
	if (flags & RENAME_EXCHANGE)
		return !exists;
	return exists && (flags & RENAME_NOREPLACE || is_dir != S_ISDIR(old->file.st.stx_mode) ||
			  (is_dir && has_entries(p)));
}
