/* SPDX-License-Identifier: MIT */
/* Empties the private directories of a node, for a restart with `wipe: true`. */
#include <fcntl.h>
#include <string.h>

#include "live/node/clock_disk/settings.h"
#include "live/node/container/container.h"
#include "live/node/mounts.h"
#include "live/node/program/supervisor.h"
#include "live/node/shm.h"
#include "util/walk.h"

struct wipe {
	const char *work_dir;
	char **writable; /* the real paths of `writable:`, followed by NULL */
	const char *at;	 /* the mount point of the private directory that is being emptied */
};

static int open_dir(int parent, const char *name)
{
	return openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* The node's commands keep running, and deleting one of their mount points would detach the mount. */
static bool leads_to_mount(const void *context, const char *below)
{
	const struct wipe *w = context;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s%.*s", w->at, PATH_MAX, below);

	for (char **writable = w->writable; *writable; writable++)
		if (gn_is_below(*writable, path))
			return true;
	return gn_is_below(w->work_dir, path) || gn_is_below(GN_PROGRAM_OWN_BIN "/gossipnet", path) ||
	       gn_is_below(GN_CLOCK_DISK_DIR, path);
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
	w->writable = gn_alloc(n + 1, sizeof(*w->writable));
	for (size_t i = 0; i < n; i++) {
		w->writable[i] = realpath(paths[i], NULL);
		if (!w->writable[i])
			return -errno;
	}
	return 0;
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
	const char *name;

	if (dir == -ENOENT) /* the program has never been started */
		return 0;
	if (dir < 0)
		return gn_fail(err, dir, "cannot wipe %s/nodes/%s: %s", result, v->name, strerror(-dir));
	int r = resolve_writable(&w, v->program->writable);

	if (r < 0)
		return gn_fail(err, r, "cannot resolve the node's writable paths: %s", strerror(-r));
	for (size_t i = 0; r == 0 && (name = gn_private_dir(i, &w.at)); i++)
		r = strcmp(name, GN_SHM_IN_RESULT)
			    ? gn_empty_directory(dir, name, leads_to_mount, &w)
			    : gn_empty_directory(gn_shm_top(), v->name, leads_to_mount, &w);
	return r < 0 ? gn_fail(err, r, "cannot wipe the node's %s: %s", w.at, strerror(-r)) : 0;
}
