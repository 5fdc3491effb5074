/* SPDX-License-Identifier: MIT */
#include "live/node/program/wipe.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "live/node/clock_disk/settings.h"
#include "live/node/container/container.h"
#include "live/node/program/mounts.h"

/* A directory at this depth is moved to the top and deleted later, which bounds the stack and the
 * descriptors. */
enum { DEPTH_MAX = 64 };

struct wipe {
	const char *work_dir; /* NULL if nothing is mounted in the directory */
	char **writable;      /* the real paths of `writable:`, followed by NULL */
	int top;	      /* the private directory */
	dev_t device;	      /* its file system */
	bool moved;	      /* a directory was moved to the top */
};

static int open_dir(int parent, const char *name)
{
	return openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* The node's commands keep running, and deleting one of their mount points would detach the mount. */
static bool leads_to_mount(const struct wipe *w, const char *path)
{
	if (!w->work_dir)
		return false;
	for (char **writable = w->writable; *writable; writable++)
		if (gn_is_below(*writable, path))
			return true;
	return gn_is_below(w->work_dir, path) || gn_is_below(GN_PROGRAM_OWN_BIN "/gossipnet", path) ||
	       gn_is_below(GN_CLOCK_DISK_DIR, path);
}

static int move_to_top(struct wipe *w, int dir, const char *name, ino_t inode)
{
	char unique[64];

	snprintf(unique, sizeof(unique), ".wiped-%llu-%llu", (unsigned long long)inode,
		 (unsigned long long)gn_now());
	w->moved = true;
	return renameat(dir, name, w->top, unique) < 0 ? -errno : 0;
}

static int empty_dir(struct wipe *w, int parent, const char *name, const char *path, unsigned depth);

/* Delete the entry @name of @dir, whose path in the node is @dir_path. Return: 0 or -errno. */
static int delete_entry(struct wipe *w, int dir, const char *dir_path, const char *name, unsigned depth)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir_path, name);
	struct stat st;

	if (!path || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return path ? -errno : -ENOMEM;
	const bool stays = !S_ISLNK(st.st_mode) && leads_to_mount(w, path);

	if (!S_ISDIR(st.st_mode))
		return stays || unlinkat(dir, name, 0) == 0 ? 0 : -errno;
	if (depth >= DEPTH_MAX && !stays)
		return move_to_top(w, dir, name, st.st_ino);
	const int r = empty_dir(w, dir, name, path, depth + 1);

	return r < 0 || stays || unlinkat(dir, name, AT_REMOVEDIR) == 0 ? r : -errno;
}

/* These errors mean that a command of the node has changed an entry since the wipe began. */
static bool is_concurrent_change(int code)
{
	return code == -ENOENT || code == -ENOTEMPTY || code == -ENOTDIR || code == -EISDIR || code == -ELOOP;
}

static int empty_dir(struct wipe *w, int parent, const char *name, const char *path, unsigned depth)
{
	GN_CLEANUP(gn_close_p) int fd = open_dir(parent, name);
	struct stat st;
	int r = 0;

	if (fd < 0 || fstat(fd, &st) < 0)
		return -errno;
	if (st.st_dev != w->device)
		return -EXDEV;
	DIR *dir = fdopendir(fd);

	if (!dir)
		return -errno;
	gn_steal_fd(&fd);
	for (const struct dirent *e; (r == 0 || is_concurrent_change(r)) && (e = readdir(dir));)
		if (strcmp(e->d_name, ".") && strcmp(e->d_name, ".."))
			r = delete_entry(w, dirfd(dir), path, e->d_name, depth);
	closedir(dir);
	return is_concurrent_change(r) ? 0 : r;
}

/* Empty the private directory that is stored as @name in @node_dir and mounted at @at. Return: 0 or -errno.
 */
static int empty_private_dir(struct wipe *w, int node_dir, const char *name, const char *at)
{
	GN_CLEANUP(gn_close_p) int top = open_dir(node_dir, name);
	struct stat st;
	int r = 0;

	if (top < 0 || fstat(top, &st) < 0)
		return errno == ENOENT ? 0 : -errno; /* the program has never been started */
	w->top = top;
	w->device = st.st_dev;
	do {
		w->moved = false;
		r = empty_dir(w, top, ".", at, 0);
	} while (r == 0 && w->moved);
	return r;
}

int gn_wipe_directory(const char *path)
{
	return empty_private_dir(&(struct wipe){ .work_dir = NULL }, AT_FDCWD, path, "");
}

/* A program may have write access to the result, so a symbolic link in it must not redirect the deletion.
 * Return: a descriptor, or -errno. */
static int open_node_dir(const char *result, const char *node)
{
	GN_CLEANUP(gn_close_p) int top = open(result, O_PATH | O_DIRECTORY | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int nodes = top < 0 ? -1 : open_dir(top, "nodes");
	const int fd = nodes < 0 ? -1 : open_dir(nodes, node);

	return fd < 0 ? -errno : fd;
}

/* A mount point is at the real path, such as /run/x for /var/run/x. Return: 0 or -errno. */
static int resolve_writable(struct wipe *w, gn_strv paths)
{
	size_t n = 0;

	while (paths[n])
		n++;
	w->writable = calloc(n + 1, sizeof(*w->writable));
	for (size_t i = 0; w->writable && i < n; i++) {
		w->writable[i] = realpath(paths[i], NULL);
		if (!w->writable[i])
			return -errno;
	}
	return w->writable ? 0 : -ENOMEM;
}

static void wipe_done(struct wipe *w)
{
	for (size_t i = 0; w->writable && w->writable[i]; i++)
		free(w->writable[i]);
	free(w->writable);
}

int gn_wipe_node(const struct gn_topology *t, uint32_t node, const char *result, struct gn_err *err)
{
	if (gn_container_of(t, node))
		return gn_container_wipe(t, node, err);
	const struct gn_node *v = &t->nodes[node];
	GN_CLEANUP(wipe_done) struct wipe w = { .work_dir = v->program->directory };
	GN_CLEANUP(gn_close_p) int dir = open_node_dir(result, v->name);
	const char *name, *at;

	if (dir == -ENOENT) /* the program has never been started */
		return 0;
	if (dir < 0)
		return gn_fail(err, dir, "cannot wipe %s/nodes/%s: %s", result, v->name, strerror(-dir));
	int r = resolve_writable(&w, v->program->writable);

	if (r < 0)
		return gn_fail(err, r, "cannot resolve the node's writable paths: %s", strerror(-r));
	for (size_t i = 0; r == 0 && (name = gn_private_dir(i, &at)); i++)
		r = empty_private_dir(&w, dir, name, at);
	return r < 0 ? gn_fail(err, r, "cannot wipe the node's %s: %s", at, strerror(-r)) : 0;
}
