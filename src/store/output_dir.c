/* SPDX-License-Identifier: MIT */
/* Claims the directory into which a command writes its output: it is created with its parents, and can be
 * locked. Under sudo, the new parents go to the owner of the directory above them. */
#include <dirent.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/file.h>

#include "store/directory.h"

bool gn_needs_chown(const char *dir, struct stat *ret)
{
	return geteuid() == 0 && stat(dir, ret) == 0 && ret->st_uid != 0;
}

void gn_chown_like_parent(const char *dir, const char *path)
{
	GN_CLEANUP(gn_free_p) char *parent = gn_format("%s/..", dir);
	struct stat st;

	if (gn_needs_chown(parent, &st) && lchown(path, st.st_uid, st.st_gid) < 0)
		return; /* some file systems have no owners */
}

int gn_mkdir_parents(char *path, struct gn_err *err)
{
	for (char *slash = strchr(path + 1, '/');; slash = strchr(slash + 1, '/')) {
		if (slash)
			*slash = '\0';
		if (mkdir(path, 0777) == 0)
			gn_chown_like_parent(path, path);
		else if (errno != EEXIST)
			return gn_fail(err, -errno, "cannot create directory %s: %m", path);
		if (!slash)
			return 0;
		*slash = '/';
	}
}

int gn_mkdir_above(const char *path, unsigned *ret_missing, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(path);
	struct stat st;

	*ret_missing = 0;
	char *parent = dirname(copy);

	if (parent != copy || lstat(parent, &st) == 0 || errno != ENOENT)
		return 0; /* whoever writes @path reports other errors */
	const int r = gn_mkdir_above(parent, ret_missing, err);

	++*ret_missing;
	if (r < 0)
		return r;
	if (mkdir(parent, 0777) == 0) {
		gn_chown_like_parent(parent, parent);
		return 0;
	}
	if (errno != EEXIST)
		return gn_fail(err, -errno, "cannot create directory %s: %m", parent);
	*ret_missing = 0; /* another process uses the directory too */
	return 0;
}

void gn_rmdir_above(const char *path, unsigned missing)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(path);

	for (char *dir = copy; missing; missing--) {
		dir = dirname(dir);
		rmdir(dir);
	}
}

static bool is_empty(const char *path)
{
	DIR *d = opendir(path);
	size_t n = 0;

	if (!d)
		return false;
	while (readdir(d))
		n++;
	closedir(d);
	return n == 2; /* . and .. */
}

/* An existing directory gets no mkdir(). A killed process completes its last system call, which could
 * otherwise bring back a directory that has just been removed. */
int gn_mkdir_output(const char *output, bool *ret_made, struct gn_err *err)
{
	struct stat st;
	const bool exists = !lstat(output, &st);

	*ret_made = !exists && mkdir(output, 0777) == 0;
	if (*ret_made)
		return 0;
	if (!exists && errno != EEXIST)
		return gn_fail(err, -errno, "-o %s: cannot create the directory: %m", output);
	if (stat(output, &st) < 0 || !S_ISDIR(st.st_mode))
		return gn_fail(err, -EINVAL, "-o %s: not a directory", output);
	if (!is_empty(output))
		return gn_fail(err, -EINVAL,
			       "-o %s: the directory is not empty; choose a new or empty directory", output);
	if (access(output, W_OK) < 0)
		return gn_fail(err, -errno, "-o %s: cannot write to the directory: %m", output);
	return 0;
}

/* A process that was just killed may hold the lock briefly. */
int gn_lock_directory(const char *dir, const char *activity, int *ret_fd, struct gn_err *err)
{
	enum { TRIES = 20, WAIT_US = 50000 };

	*ret_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (*ret_fd < 0)
		return gn_fail(err, -errno, "cannot open %s: %m", dir);
	for (int i = 0; i < TRIES; i++) {
		if (!flock(*ret_fd, LOCK_EX | LOCK_NB))
			return 0;
		usleep(WAIT_US);
	}
	return gn_fail(err, -EINVAL, "%s: another %s is already running in this directory", dir, activity);
}
