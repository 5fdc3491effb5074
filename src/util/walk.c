/* SPDX-License-Identifier: MIT */
/* Walks a directory tree without recursion; walk.h gives the reasons for the design. */
#include "util/walk.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>

/* A directory that has been entered. */
struct gn_walk_level {
	const char *name;
	struct stat st;
	size_t path_length;
	struct dirent **entries;
	int n, next;
};

static int is_child(const struct dirent *e)
{
	return strcmp(e->d_name, ".") && strcmp(e->d_name, "..");
}

static int compare_names(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static void free_level(struct gn_walk_level *l)
{
	while (l->n > 0)
		free(l->entries[--l->n]);
	free(l->entries);
}

/* Make @fd the current directory. The parent of the top is borrowed. */
static void change_dir(struct gn_walk *w, int fd)
{
	if (w->dir != w->parent)
		gn_close_p(&w->dir);
	w->dir = fd;
}

/* Open the entry w->name. Return: false if it does not exist. */
static bool visit(struct gn_walk *w)
{
	const size_t at = w->n ? w->levels[w->n - 1].path_length : 0, size = at + strlen(w->name) + 2;

	if (size > w->path_cap)
		w->path = gn_resize(w->path, w->path_cap = 2 * size, 1);
	snprintf(w->path + at, size - at, "%s%s", w->n ? "/" : "", w->n ? w->name : "");
	w->depth = w->n;
	w->is_leaving = w->skip = false;
	w->st = (struct stat){ 0 };
	w->fd = openat(w->dir, w->name, O_PATH | O_CLOEXEC | (!w->n && w->follows_top ? 0 : O_NOFOLLOW));
	w->error = w->fd < 0 || fstat(w->fd, &w->st) ? -errno : 0;
	return w->error != -ENOENT;
}

/* Return: false if the current entry cannot be read. */
static bool descend(struct gn_walk *w)
{
	struct gn_walk_level l = { .name = w->name, .st = w->st, .path_length = strlen(w->path) };

	l.n = scandirat(w->fd, ".", &l.entries, is_child, compare_names);
	if (l.n < 0) {
		w->error = -errno;
		return false;
	}
	*GN_APPEND(w->levels, w->n, w->cap) = l;
	change_dir(w, gn_steal_fd(&w->fd));
	return true;
}

/* If the current directory has been moved, its parent may lie outside the tree. */
static void ascend(struct gn_walk *w)
{
	struct gn_walk_level *l = &w->levels[--w->n];
	struct stat st;

	free_level(l);
	w->name = l->name;
	w->st = l->st;
	w->path[l->path_length] = '\0';
	w->depth = w->n;
	w->error = 0;
	change_dir(w, w->n ? openat(w->dir, "..", O_PATH | O_CLOEXEC) : w->parent);
	if (w->n && (fstat(w->dir, &st) || st.st_dev != l[-1].st.st_dev || st.st_ino != l[-1].st.st_ino)) {
		change_dir(w, -1);
		w->error = -ESTALE;
	}
}

bool gn_walk_next(struct gn_walk *w)
{
	if (!w->has_begun) {
		w->has_begun = true;
		w->dir = w->parent;
		return visit(w);
	}
	const bool is_unreadable = S_ISDIR(w->st.st_mode) && !w->is_leaving && !w->skip && !descend(w);

	gn_close_p(&w->fd);
	w->fd = -1;
	if (!is_unreadable) {
		if (!w->n || w->dir < 0)
			return false;
		for (struct gn_walk_level *l = &w->levels[w->n - 1]; l->next < l->n;) {
			w->name = l->entries[l->next++]->d_name;
			if (visit(w))
				return true;
		}
		ascend(w);
	}
	w->is_leaving = true;
	return true;
}

void gn_walk_done(struct gn_walk *w)
{
	while (w->n)
		free_level(&w->levels[--w->n]);
	change_dir(w, -1);
	gn_close_p(&w->fd);
	free(w->levels);
	free(w->path);
}

int gn_walk_open(const struct gn_walk *w)
{
	return openat(w->dir, w->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}
