/* SPDX-License-Identifier: MIT */
/* Creates and covers mount points in an untrusted tree, whose symbolic links must not lead out of it. */
#include <sys/stat.h>

#include "live/node/container/stage.h"

enum { MAKE_DEPTH_MAX = 256 }; /* missing directories and dangling symbolic links on the way to one path */

static int make(int root, const char *path, bool is_dir, unsigned depth);

/* Create the entry @name of the directory @parent, or its target if it is a dangling symbolic link. */
static int make_entry(int root, const char *parent, const char *name, bool is_dir, unsigned depth)
{
	GN_CLEANUP(gn_close_p) int dir = make(root, parent, true, depth + 1);
	GN_CLEANUP(gn_free_p) char *link = gn_alloc(1, PATH_MAX);

	if (dir < 0)
		return dir;
	if (readlinkat(dir, name, link, PATH_MAX - 1) < 0) {
		const int r = is_dir ? mkdirat(dir, name, 0755) : mknodat(dir, name, S_IFREG | 0644, 0);

		return r < 0 && *name && errno != EEXIST ? -errno : 0;
	}
	GN_CLEANUP(gn_free_p) char *target = gn_format("%s/%s", *link == '/' ? "" : parent, link);
	GN_CLEANUP(gn_close_p) int made = make(root, target, is_dir, depth + 1);

	return GN_MIN(made, 0);
}

static int make(int root, const char *path, bool is_dir, unsigned depth)
{
	const char *slash = strrchr(path, '/');
	int r = depth < MAKE_DEPTH_MAX ? gn_root_open(root, *path ? path : "/", O_PATH) : -ELOOP;

	if (r != -ENOENT)
		return r;
	GN_CLEANUP(gn_free_p) char *parent = gn_strndup(path, slash ? (size_t)(slash - path) : 0);

	r = make_entry(root, parent, slash ? slash + 1 : path, is_dir, depth);
	return r < 0 ? r : gn_root_open(root, path, O_PATH);
}

int gn_root_make(int root, const char *path, bool is_dir)
{
	return make(root, path, is_dir, 0);
}

int gn_root_attach(int tree, int root, const char *path)
{
	GN_CLEANUP(gn_close_p) int owned = tree;
	struct stat source, target;

	if (tree < 0 || fstat(owned, &source) < 0)
		return tree < 0 ? tree : -errno;
	GN_CLEANUP(gn_close_p) int at = gn_root_make(root, path, S_ISDIR(source.st_mode));

	if (at < 0 || fstat(at, &target) < 0)
		return at < 0 ? at : -errno;
	if (S_ISDIR(source.st_mode) != S_ISDIR(target.st_mode))
		return S_ISDIR(target.st_mode) ? -EISDIR : -ENOTDIR;
	return move_mount(tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0 ? -errno
												   : 0;
}
