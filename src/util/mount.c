/* SPDX-License-Identifier: MIT */
#include "util/mount.h"

#include <linux/openat2.h>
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
