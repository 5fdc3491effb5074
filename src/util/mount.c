/* SPDX-License-Identifier: MIT */
#include "util/mount.h"

#include <dirent.h>
#include <limits.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "util/util.h"

int gn_mount_clone(const char *path)
{
	const int fd = open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);

	return fd < 0 ? -errno : fd;
}

int gn_mount_attach(int tree, const char *at)
{
	return move_mount(tree, "", AT_FDCWD, at, MOVE_MOUNT_F_EMPTY_PATH) < 0 ? -errno : 0;
}

int gn_mount_new(const char *type, unsigned attributes, const char *const *options)
{
	GN_CLEANUP(gn_close_p) int fs = fsopen(type, FSOPEN_CLOEXEC);
	int r = fs < 0 ? -1 : fsconfig(fs, FSCONFIG_SET_STRING, "source", type, 0);

	for (; r == 0 && options && *options; options += 2)
		r = fsconfig(fs, *options[1] ? FSCONFIG_SET_STRING : FSCONFIG_SET_FLAG, options[0],
			     *options[1] ? options[1] : NULL, 0);
	if (r == 0)
		r = fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0);
	if (r == 0)
		r = fsmount(fs, FSMOUNT_CLOEXEC, attributes);
	return r < 0 ? -errno : r;
}

int gn_mount_clone_fd(int fd)
{
	if (fd < 0)
		return fd;
	const int tree =
		open_tree(fd, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | AT_RECURSIVE);

	return tree < 0 ? -errno : tree;
}

int gn_mount_restrict(int tree, unsigned attributes)
{
	struct mount_attr a = { .attr_set = attributes };

	if (tree < 0 || mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &a, sizeof(a)) == 0)
		return tree;
	gn_close_p(&tree);
	return -errno;
}

int gn_mount_read_only(int dir, const char *path)
{
	struct mount_attr a = { .attr_set = MOUNT_ATTR_RDONLY };

	return mount_setattr(dir, path, AT_EMPTY_PATH | AT_RECURSIVE, &a, sizeof(a)) < 0 ? -errno : 0;
}

/* Recreate the entry @name of the directory @from in @to, as a symbolic link or a bind mount. */
static int mirror_entry(int from, int to, const char *name)
{
	char target[PATH_MAX] = "";
	struct stat st;

	if (readlinkat(from, name, target, sizeof(target) - 1) >= 0)
		return symlinkat(target, to, name) < 0 ? -errno : 0;
	GN_CLEANUP(gn_close_p)
	int tree = open_tree(from, name, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);

	if (tree < 0 && errno == ENOENT) /* it has just been deleted */
		return 0;
	if (tree < 0 || fstat(tree, &st) < 0 ||
	    (S_ISDIR(st.st_mode) ? mkdirat(to, name, 0755) : mknodat(to, name, S_IFREG | 0644, 0)) < 0)
		return -errno;
	return move_mount(tree, "", to, name, MOVE_MOUNT_F_EMPTY_PATH) < 0 ? -errno : 0;
}

int gn_mount_mirror(const char *dir)
{
	DIR *from = opendir(dir);

	if (!from)
		return -errno;
	GN_CLEANUP(gn_close_p)
	int to = mount("tmpfs", dir, "tmpfs", MS_NODEV, "mode=755") < 0 ? -1 : open(dir, O_PATH | O_CLOEXEC);
	struct stat st;
	int r = to < 0 || fstat(dirfd(from), &st) < 0 || chmod(dir, st.st_mode) < 0 ? -errno : 0;

	if (r == 0 && chown(dir, st.st_uid, st.st_gid) < 0)
		errno = 0; /* the user namespace may map no other user */
	for (const struct dirent *e; r == 0 && (e = readdir(from));)
		if (strcmp(e->d_name, ".") && strcmp(e->d_name, ".."))
			r = mirror_entry(dirfd(from), to, e->d_name);
	closedir(from);
	return r;
}

char *gn_real_parent(const char *path)
{
	GN_CLEANUP(gn_free_p) char *parent = gn_format("%.*s", (int)(basename(path) - path), path);

	return realpath(parent, NULL);
}

static int open_in_root(int root, const char *path, int flags, unsigned resolve)
{
	const struct open_how how = { .flags = (unsigned)flags | O_CLOEXEC,
				      .resolve = RESOLVE_IN_ROOT | resolve };
	long fd;

	do /* any mount or rename on the machine interrupts the lookup of ".." */
		fd = syscall(SYS_openat2, root, path, &how, sizeof(how));
	while (fd < 0 && errno == EAGAIN && flags & O_PATH);
	return fd < 0 ? -errno : (int)fd;
}

int gn_root_open(int root, const char *path, int flags)
{
	return open_in_root(root, path, flags, RESOLVE_NO_MAGICLINKS);
}

int gn_root_open_exactly(int root, const char *path, int flags)
{
	return open_in_root(root, path, flags, RESOLVE_NO_SYMLINKS);
}

uint64_t gn_mount_id(int dir, const char *path)
{
	struct statx st;

	return statx(dir, path, AT_EMPTY_PATH, STATX_MNT_ID, &st) == 0 ? st.stx_mnt_id : 0;
}
