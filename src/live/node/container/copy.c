/* SPDX-License-Identifier: MIT */
/* Copying the files of an image into an empty volume. Symbolic links are copied and never followed. */
#include <dirent.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "live/node/container/stage.h"

enum { DEPTH_MAX = 128 };

static int copy_entries(int from, int to, unsigned depth);

static int open_entry(int dir, const char *name)
{
	return openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

/* The change of the owner comes first, because it clears the set-user-ID bit. */
static int copy_attributes(int dir, const char *name, const struct stat *st)
{
	return fchownat(dir, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) < 0 ||
			       (!S_ISLNK(st->st_mode) &&
				fchmodat(dir, name, st->st_mode & 07777, AT_SYMLINK_NOFOLLOW) < 0) ||
			       utimensat(dir, name, (struct timespec[]){ st->st_atim, st->st_mtim },
					 AT_SYMLINK_NOFOLLOW) < 0
		       ? -errno
		       : 0;
}

static int copy_file(int from, int to, const char *name)
{
	GN_CLEANUP(gn_close_p) int in = open_entry(from, name);
	GN_CLEANUP(gn_close_p)
	int out = in < 0 ? -1 : openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	ssize_t n = out < 0 ? -1 : 1;

	while (n > 0)
		n = sendfile(out, in, NULL, 1 << 30);
	return n < 0 ? -errno : 0;
}

static int copy_link(int from, int to, const char *name)
{
	char target[PATH_MAX] = "";

	return readlinkat(from, name, target, sizeof(target) - 1) < 0 || symlinkat(target, to, name) < 0
		       ? -errno
		       : 0;
}

static int copy_dir(int from, int to, const char *name, unsigned depth)
{
	GN_CLEANUP(gn_close_p) int in = open_entry(from, name);
	GN_CLEANUP(gn_close_p) int out = in < 0 || mkdirat(to, name, 0700) < 0 ? -1 : open_entry(to, name);

	return out < 0 ? -errno : depth < DEPTH_MAX ? copy_entries(in, out, depth + 1) : -ENAMETOOLONG;
}

static int copy_entry(int from, int to, const char *name, unsigned depth)
{
	struct stat st;
	int r;

	if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return -errno;
	if (S_ISDIR(st.st_mode))
		r = copy_dir(from, to, name, depth);
	else if (S_ISREG(st.st_mode))
		r = copy_file(from, to, name);
	else if (S_ISLNK(st.st_mode))
		r = copy_link(from, to, name);
	else
		r = mknodat(to, name, st.st_mode & S_IFMT, 0) < 0 ? -errno : 0;
	return r < 0 ? r : copy_attributes(to, name, &st);
}

/* Return the name of the next entry other than "." and "..", or NULL. */
static const char *next_name(DIR *dir)
{
	const struct dirent *e;

	while ((e = readdir(dir)) && (!strcmp(e->d_name, ".") || !strcmp(e->d_name, "..")))
		;
	return e ? e->d_name : NULL;
}

static int copy_entries(int from, int to, unsigned depth)
{
	DIR *dir = fdopendir(open_entry(from, "."));
	int r = 0;

	if (!dir)
		return -errno;
	for (const char *name; r == 0 && (name = next_name(dir));)
		r = copy_entry(from, to, name, depth);
	closedir(dir);
	return r;
}

int gn_copy_if_empty(int from, int to)
{
	DIR *dir = fdopendir(open_entry(to, "."));
	struct stat st;

	if (!dir)
		return -errno;
	const bool is_empty = !next_name(dir);

	closedir(dir);
	if (!is_empty)
		return 0;
	const int r = fstat(from, &st) < 0 ? -errno : copy_entries(from, to, 0);

	return r < 0 ? r : copy_attributes(to, ".", &st);
}
