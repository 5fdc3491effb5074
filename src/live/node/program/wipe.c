/* SPDX-License-Identifier: MIT */
/* Empties the private directories of a node, for a restart with `wipe: true`. */
#include <fcntl.h>
#include <string.h>

#include "live/node/container/container.h"
#include "live/node/mounts.h"
#include "live/node/program/supervisor.h"
#include "live/node/shm.h"
#include "util/walk.h"

struct wipe {
	const struct gn_program *program;
	const char *at; /* the mount point of the private directory that is being emptied */
};

static int open_dir(int parent, const char *name)
{
	return openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* A link is never kept, because it may have taken the place of a mount point. */
static bool leads_to_mount(const void *context, const struct gn_walk *entry)
{
	const struct wipe *w = context;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s%.*s", w->at, PATH_MAX, entry->path);

	return !S_ISLNK(entry->st.st_mode) && gn_leads_to_mount(w->program, path);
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

/* A later power loss must not bring the files back. Return: 0 or -errno. */
static int wipe_disk(struct wipe *w, const char *node)
{
	GN_CLEANUP(gn_close_p) int top = gn_shm_open_disk(node);
	const char *name;
	int r = GN_MIN(top, 0);

	for (size_t i = 0; r == 0 && (name = gn_disk_dir(i, &w->at)); i++) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("nodes/%s/%s", node, name);

		r = gn_empty_directory(top, path, leads_to_mount, w);
	}
	syncfs(top);
	return r;
}

int gn_wipe_node(const struct gn_topology *t, uint32_t node, const char *result, struct gn_err *err)
{
	if (gn_container_of(t, node))
		return gn_container_wipe(t, node, err);
	const struct gn_node *v = &t->nodes[node];
	struct wipe w = { v->program, "disk" };
	GN_CLEANUP(gn_close_p) int dir = open_node_dir(result, v->name);
	const char *name;

	if (dir == -ENOENT) /* the program has never been started */
		return 0;
	if (dir < 0)
		return gn_fail(err, dir, "cannot wipe %s/nodes/%s: %s", result, v->name, strerror(-dir));
	int r = v->program->disk ? wipe_disk(&w, v->name) : 0;

	for (size_t i = 0; r == 0 && (name = gn_private_dir(i, &w.at)); i++)
		r = strcmp(name, GN_SHM_IN_RESULT)
			    ? gn_empty_directory(dir, name, leads_to_mount, &w)
			    : gn_empty_directory(gn_shm_top(), v->name, leads_to_mount, &w);
	return r < 0 ? gn_fail(err, r, "cannot wipe the node's %s: %s", w.at, strerror(-r)) : 0;
}
