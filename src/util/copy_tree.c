/* SPDX-License-Identifier: MIT */
/* Copies a directory tree, with its symbolic links and the holes in its files. */
#include <fcntl.h>
#include <limits.h>
#include "util/walk.h"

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
