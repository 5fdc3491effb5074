/* SPDX-License-Identifier: MIT */
#include "util/walk.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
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

/* ---- deleting ---- */

int gn_walk_remove(const struct gn_walk *w)
{
	if ((S_ISDIR(w->st.st_mode) && !w->is_leaving) ||
	    !unlinkat(w->dir, w->name, w->is_leaving ? AT_REMOVEDIR : 0))
		return 0;
	return w->error ? w->error : errno == ENOENT ? 0 : -errno;
}

/* These errors mean that another process has changed an entry since the walk began. */
static bool is_concurrent_change(int code)
{
	return code == -ENOENT || code == -ENOTEMPTY || code == -ENOTDIR || code == -EISDIR;
}

static int empty_once(int dir, const char *name, bool (*keeps)(const void *context, const struct gn_walk *w),
		      const void *context)
{
	dev_t device = 0;

	GN_WALK (w, dir, name, false) {
		int r = w.error;

		if (!w.depth && !r && !S_ISDIR(w.st.st_mode))
			return -ENOTDIR;
		if (!w.depth)
			device = w.st.st_dev;
		else if (S_ISDIR(w.st.st_mode) && w.st.st_dev != device)
			r = -EXDEV;
		else if (!keeps || !keeps(context, &w))
			r = gn_walk_remove(&w);
		if (r && !is_concurrent_change(r))
			return r;
	}
	return 0;
}

int gn_empty_directory(int dir, const char *name, bool (*keeps)(const void *context, const struct gn_walk *w),
		       const void *context)
{
	enum { ATTEMPTS = 100 };
	int r = -ESTALE;

	for (int i = 0; r == -ESTALE && i < ATTEMPTS; i++)
		r = empty_once(dir, name, keeps, context);
	return r;
}

/* ---- copying ---- */

/* Copy the contents of a regular file, and keep its holes. */
static int copy_data(int from, int to, off_t size)
{
	static char block[1 << 17];

	for (off_t at = 0; at < size && (at = lseek(from, at, SEEK_DATA)) >= 0;) {
		const ssize_t n = read(from, block, sizeof(block));

		if (n <= 0 || lseek(to, at, SEEK_SET) < 0)
			return n ? -errno : -EIO;
		const int r = gn_write_all(to, block, (size_t)n);

		at += n;
		if (r < 0 || at >= size)
			return r;
	}
	return size && (errno != ENXIO || ftruncate(to, size) < 0) ? -errno : 0; /* ENXIO: a final hole */
}

/* Create the current entry of @w in the directory *@to. If it is a directory, it replaces *@to. */
static int copy_entry(const struct gn_walk *w, int *to, bool is_exact)
{
	const bool is_dir = S_ISDIR(w->st.st_mode);
	const mode_t mode = (is_exact ? 0 : w->st.st_mode & 0777) | (is_dir ? 0700 : 0600);
	const int flags = is_dir ? O_PATH | O_DIRECTORY : O_WRONLY | O_CREAT | O_EXCL;

	if (S_ISLNK(w->st.st_mode)) {
		char target[PATH_MAX] = "";

		return readlinkat(w->fd, "", target, sizeof(target) - 1) < 0 ||
				       symlinkat(target, *to, w->name)
			       ? -errno
			       : 0;
	}
	if (!is_dir && !S_ISREG(w->st.st_mode))
		return is_exact && mknodat(*to, w->name, w->st.st_mode & S_IFMT, 0) ? -errno : 0;
	GN_CLEANUP(gn_close_p)
	int out = is_dir && mkdirat(*to, w->name, mode) && errno != EEXIST
			  ? -1
			  : openat(*to, w->name, flags | O_NOFOLLOW | O_CLOEXEC, mode);

	if (is_dir)
		return out < 0 || dup3(out, *to, O_CLOEXEC) < 0 ? -errno : 0;
	GN_CLEANUP(gn_close_p) int in = out < 0 ? -1 : gn_walk_open(w);

	return in < 0 ? -errno : copy_data(in, out, w->st.st_size);
}

/* The change of the owner comes first, because it clears the set-user-ID bit. */
static int copy_attributes(int dir, const char *name, const struct stat *st)
{
	if (fchownat(dir, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) ||
	    (!S_ISLNK(st->st_mode) && fchmodat(dir, name, st->st_mode & 07777, AT_SYMLINK_NOFOLLOW)))
		return -errno;
	return utimensat(dir, name, (struct timespec[]){ st->st_atim, st->st_mtim }, AT_SYMLINK_NOFOLLOW)
		       ? -errno
		       : 0;
}

int gn_copy_directory(int from, int to, bool is_exact, char ret_lost[256])
{
	GN_CLEANUP(gn_close_p)
	int here = fcntl(to, F_DUPFD_CLOEXEC, 0); /* the copy of the walk's directory */
	int first = 0;

	GN_WALK (w, from, ".", false) {
		int r = w.error;

		if (w.depth && w.is_leaving) {
			GN_CLEANUP(gn_close_p) int left = here;

			here = openat(left, "..", O_PATH | O_CLOEXEC);
		} else if (w.depth && !r) {
			r = copy_entry(&w, &here, is_exact);
		}
		if (!r && is_exact && (w.is_leaving || !S_ISDIR(w.st.st_mode)))
			r = copy_attributes(here, w.name, &w.st);
		w.skip = r;
		if (r && !first && ret_lost)
			snprintf(ret_lost, 256, "%s", w.path);
		first = first ? first : r;
	}
	return first;
}
