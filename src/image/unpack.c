/* SPDX-License-Identifier: MIT */
/* Unpacks the untrusted archive of one layer onto the stack of the layers below it. */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <string.h>

#include "image/layers.h"
#include "util/log.h"

/* Every entry counts as at least one block, so the size limit also bounds the number of entries. */
enum { ENTRY_BYTES = 4096, NOBODY = 65534 };

struct unpacker {
	struct gn_layer_job *job;
	struct gn_tar *tar;
	const struct gn_tar_entry *entry;
	uint64_t unmapped_owners, lost_xattrs, lost_devices;
};

/* The place of an entry. */
struct place {
	char parent[PATH_MAX];
	char name[NAME_MAX + 1]; /* empty for the root */
};

static int fail(int code, struct gn_err *err)
{
	switch (code) {
	case 0:
		return 0;
	case -EXDEV:
		return gn_fail(err, code,
			       "refused, because the path follows a symbolic link out of the image");
	case -E2BIG:
		return gn_fail(err, code, "refused, because the layer's paths take too long to resolve");
	case -ENOTSUP:
		return gn_fail(err, code,
			       "the cache's file system cannot record deleted files; set XDG_CACHE_HOME to a "
			       "directory on ext4, XFS or Btrfs");
	default: /* -EDQUOT is reserved for the limit of the cache */
		return gn_fail(err, code == -EDQUOT ? -ENOSPC : code, "%s", strerror(-code));
	}
}

static bool starts_with(const char *text, const char *start)
{
	return !strncmp(text, start, strlen(start));
}

static int find_place(const char *path, struct place *ret, struct gn_err *err)
{
	ret->parent[0] = '\0';
	ret->name[0] = '\0';
	for (size_t n; *path; path += n + (path[n] == '/')) {
		n = strcspn(path, "/");
		if (n == 2 && starts_with(path, ".."))
			return gn_fail(err, -EPERM, "refused, because the path contains \"..\"");
		if (!n || (n == 1 && *path == '.'))
			continue;
		if (n > NAME_MAX || (*ret->name && gn_stack_append(ret->parent, ret->name)))
			return fail(-ENAMETOOLONG, err);
		*(char *)mempcpy(ret->name, path, n) = '\0';
	}
	return 0;
}

static bool is_in_dev(const struct place *p)
{
	return !strcmp(p->parent, "dev") || starts_with(p->parent, "dev/");
}

/* ---- attributes ---- */

static uint32_t map_id(int64_t id, const struct gn_id_range *range)
{
	const uint32_t wanted = id >= 0 && id < GN_NO_ID ? (uint32_t)id : GN_NO_ID;
	const uint32_t choices[] = { wanted, gn_id_usual_slot(range, wanted), NOBODY };

	for (size_t i = 0; i < GN_ARRAY_LEN(choices); i++)
		if (gn_id_on_machine(range, choices[i]) != GN_NO_ID)
			return choices[i];
	return 0;
}

/* The order matters: a change of the owner clears the set-user-ID bit and the file capabilities. */
static int set_attributes(struct unpacker *u, int dir, const char *name)
{
	const struct gn_tar_entry *e = u->entry;
	const uid_t uid = map_id(e->uid, &u->job->ids->users);
	const gid_t gid = map_id(e->gid, &u->job->ids->groups);
	const mode_t lost = (uid == e->uid ? 0 : S_ISUID) | (gid == e->gid || S_ISDIR(e->mode) ? 0 : S_ISGID);
	const char *attribute;
	const void *value;
	size_t size;

	u->unmapped_owners +=
		(uid != e->uid && (!uid || uid == NOBODY)) || (gid != e->gid && (!gid || gid == NOBODY));
	if (fchownat(dir, name, uid, gid, AT_SYMLINK_NOFOLLOW) ||
	    (!S_ISLNK(e->mode) && fchmodat(dir, name, e->mode & ALLPERMS & ~lost, 0)))
		return -errno;
	while (gn_tar_next_xattr(u->tar, &attribute, &value, &size))
		if (gn_stack_allows_xattr(attribute))
			u->lost_xattrs += fchdir(dir) || lsetxattr(name, attribute, value, size, 0);
	return utimensat(dir, name, (struct timespec[]){ e->mtime, e->mtime }, AT_SYMLINK_NOFOLLOW) ? -errno
												    : 0;
}

/* ---- the types of entries ---- */

static int add_file(struct unpacker *u, int dir, const char *name, struct gn_err *err)
{
	struct gn_layer_job *job = u->job;
	struct stat st;

	if (!u->entry->sparse && u->entry->size > job->limit - job->bytes)
		return gn_fail(err, -EDQUOT, "the file is too large");
	GN_CLEANUP(gn_close_p) int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	const int r = fd < 0 ? fail(-errno, err) : gn_tar_extract(u->tar, fd, err);
	const uint64_t bytes =
		u->entry->sparse && !fstat(fd, &st) ? (uint64_t)st.st_blocks * 512 : u->entry->size;

	job->bytes += bytes ? (bytes - 1) / ENTRY_BYTES * ENTRY_BYTES : 0;
	return r;
}

/* Open the directory of the top layer that has the @target of a hard link. The target is copied if it is in a
 * lower layer, because other images share that layer. */
static int open_target(struct gn_layer_job *job, const struct place *target, struct stat *ret)
{
	char path[PATH_MAX];
	struct stat in_top;
	int r = gn_stack_resolve(&job->stack, target->parent, path);

	if (!r)
		r = gn_stack_append(path, target->name);
	GN_CLEANUP(gn_close_p) int from = r ? r : gn_stack_find(&job->stack, path, ret);

	if (from < 0 || S_ISDIR(ret->st_mode))
		return from < 0 ? from : -ENOENT;
	GN_CLEANUP(gn_close_p) int dir = gn_stack_enter(&job->stack, target->parent, path);

	if (dir < 0 || !fstatat(dir, target->name, &in_top, AT_SYMLINK_NOFOLLOW))
		return gn_steal_fd(&dir);
	job->bytes += (uint64_t)ret->st_size;
	r = job->bytes > job->limit ? -EFBIG : gn_stack_copy_up(from, dir, target->name, ret);
	if (!r && fstatat(dir, target->name, ret, AT_SYMLINK_NOFOLLOW))
		r = -errno;
	return r ? r : gn_steal_fd(&dir);
}

static int add_hard_link(struct unpacker *u, int dir, const char *name, struct gn_err *err)
{
	struct place target;
	struct stat st, old;
	int r = find_place(u->entry->hard_link, &target, err);
	GN_CLEANUP(gn_close_p) int from = r || !*target.name ? -ENOENT : open_target(u->job, &target, &st);

	if (!r && from == -ENOENT && is_in_dev(&target))
		return 0; /* a device that was left out */
	if (from == -ENOENT || from == -EXDEV)
		return gn_fail(
			err, -EPERM,
			"refused, because it is a hard link to %.200s, which is not a file of the image",
			u->entry->hard_link);
	if (from < 0)
		return fail(from, err);
	if (!fstatat(dir, name, &old, AT_SYMLINK_NOFOLLOW) && old.st_ino == st.st_ino)
		return 0;
	r = gn_stack_unlink(dir, name);
	return fail(r ? r : linkat(from, target.name, dir, name, 0) ? -errno : 0, err);
}

/* No device is ever created. A container gets its own /dev, and some images have copies of null, zero, full,
 * random, urandom and tty for a chroot. */
static int skip_device(struct unpacker *u, const struct place *p, struct gn_err *err)
{
	const unsigned high = major(u->entry->device), low = minor(u->entry->device);
	const bool harmless =
		(high == 1 && (low == 3 || low == 5 || (low >= 7 && low <= 9))) || (high == 5 && !low);

	if (is_in_dev(p))
		return 0;
	if (!S_ISCHR(u->entry->mode) || !harmless)
		return gn_fail(err, -EPERM, "refused, because it is a device (%u:%u) outside /dev", high,
			       low);
	u->lost_devices++;
	return 0;
}

static int add_whiteout(struct gn_stack *s, int dir, const char *name, char *path, struct gn_err *err)
{
	if (!*name || !strcmp(name, ".") || !strcmp(name, ".."))
		return gn_fail(err, -EPERM, "refused, because the whiteout names no file");
	const int r = gn_stack_append(path, name);

	return fail(r ? r : gn_stack_whiteout(s, dir, name, path), err);
}

/* Add the entry as @name to the directory @dir, whose resolved path is @path. */
static int add(struct unpacker *u, int dir, const char *name, char *path, struct gn_err *err)
{
	const struct gn_tar_entry *e = u->entry;

	if (!strcmp(name, GN_OPAQUE_MARKER))
		return fail(gn_stack_make_opaque(dir, "."), err);
	if (starts_with(name, GN_WHITEOUT))
		return add_whiteout(&u->job->stack, dir, name + strlen(GN_WHITEOUT), path, err);
	if (e->hard_link)
		return add_hard_link(u, dir, name, err);
	int r = fail(S_ISDIR(e->mode) ? gn_stack_mkdir(dir, name) : gn_stack_unlink(dir, name), err);

	if (r)
		return r;
	if (S_ISREG(e->mode))
		r = add_file(u, dir, name, err);
	else if (S_ISLNK(e->mode) && e->symlink)
		r = symlinkat(e->symlink, dir, name) ? fail(-errno, err) : 0;
	else if (S_ISFIFO(e->mode))
		r = mkfifoat(dir, name, 0600) ? fail(-errno, err) : 0;
	else if (!S_ISDIR(e->mode))
		r = gn_fail(err, -EBADMSG, "unknown type of file");
	return r ? r : fail(set_attributes(u, dir, name), err);
}

static int unpack_entry(struct unpacker *u, struct gn_err *err)
{
	struct gn_layer_job *job = u->job;
	char path[PATH_MAX];
	struct place p;
	struct stat before;
	int r = find_place(u->entry->path, &p, err);

	if (r || !*p.name || starts_with(p.parent, GN_AUFS_METADATA) ||
	    (starts_with(p.name, GN_AUFS_METADATA) && strcmp(p.name, GN_OPAQUE_MARKER)))
		return r;
	if ((S_ISCHR(u->entry->mode) || S_ISBLK(u->entry->mode)) && !starts_with(p.name, GN_WHITEOUT))
		return skip_device(u, &p, err);
	job->stack.made_directories = 0;
	GN_CLEANUP(gn_close_p) int dir = gn_stack_enter(&job->stack, p.parent, path);

	if (dir < 0 || fstat(dir, &before))
		return fail(dir < 0 ? dir : -errno, err);
	r = add(u, dir, p.name, path, err);
	futimens(dir, (struct timespec[]){ before.st_mtim, before.st_mtim });
	job->bytes += job->stack.made_directories * ENTRY_BYTES;
	return r;
}

static int visit(void *context, struct gn_tar *tar, const struct gn_tar_entry *e, struct gn_err *err)
{
	struct unpacker *u = context;

	u->tar = tar;
	u->entry = e;
	u->job->bytes += ENTRY_BYTES;
	int r = u->job->bytes > u->job->limit ? 0 : unpack_entry(u, err);

	if (u->job->bytes > u->job->limit)
		r = gn_fail(err, -EDQUOT, "the layer is too large");
	return r ? gn_wrap(err, r, "%.200s", e->path) : 0;
}

static void warn(uint64_t count, const char *text)
{
	if (count)
		gn_log(GN_LOG_WARNING, "%s (%llu in this layer)", text, (unsigned long long)count);
}

static int unpack_as_root(const void *context, struct gn_err *err)
{
	struct unpacker u = { .job = *(struct gn_layer_job *const *)context };
	const struct gn_stack *stack = &u.job->stack;

	/* An ordinary user could not give the directory to a subordinate ID. */
	if (u.job->ids->users.n_moved && fchown(stack->layers[stack->n_layers - 1], 0, 0))
		return gn_fail(err, -errno, "cannot change the owner of a directory in the cache: %m");
	const int r = gn_tar_read(u.job->archive, (struct gn_tar_options){ u.job->limit, -1 }, visit, &u,
				  &u.job->diff_id, err);

	if (r)
		return r;
	warn(u.job->ids->users.count ? u.unmapped_owners : 0,
	     "files whose owner has no ID in containers got another owner");
	warn(u.lost_xattrs, "extended attributes that the cache's file system rejects were left out");
	warn(u.lost_devices, "devices outside /dev were left out");
	return 0;
}

int gn_layer_unpack(struct gn_layer_job *u, struct gn_err *err)
{
	struct gn_layer_job *shared =
		mmap(NULL, sizeof(*u), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED)
		return gn_fail(err, -ENOMEM, "out of memory");
	*shared = *u;
	const int r = gn_run_as_container_root(u->ids, unpack_as_root, &shared, err);

	u->bytes = shared->bytes;
	u->stack.used_lower = shared->stack.used_lower;
	memcpy(u->diff_id.text, shared->diff_id.text, GN_SHA256_DIGITS);
	munmap(shared, sizeof(*u));
	return r;
}
