/* SPDX-License-Identifier: MIT */
#include "util/held_dir.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "util/compat.h"
#include "util/util.h"

#define OPEN_DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

enum { ATTEMPTS = 100 };

int gn_held_dir_lock(int at, const char *path, int operation)
{
	GN_CLEANUP(gn_close_p) int fd = openat(at, path, OPEN_DIRECTORY);
	struct stat locked, now;

	if (fd < 0 || TEMP_FAILURE_RETRY(flock(fd, operation)) || fstat(fd, &locked) ||
	    fstatat(at, path, &now, 0))
		return -errno;
	return locked.st_ino == now.st_ino ? gn_steal_fd(&fd) : -ENOENT;
}

int gn_held_dir_create(char *path)
{
	int fd = -ENOENT;

	for (int i = 0; fd == -ENOENT && i < ATTEMPTS; i++) { /* until it is locked, a sweep may remove it */
		if (gn_ends_with(path, "XXXXXX") ? !mkdtemp(path) : mkdir(path, 0700) < 0)
			return -errno;
		fd = gn_held_dir_lock(AT_FDCWD, path, LOCK_SH);
	}
	if (fd == -ENOLCK || fd == -ENOSYS || fd == -EOPNOTSUPP) { /* a sweep cannot lock it either */
		fd = open(path, OPEN_DIRECTORY);
		return fd < 0 ? -errno : fd;
	}
	return fd;
}

void gn_held_dir_sweep(const char *parent, const char *pattern, void (*remove)(const char *path))
{
	DIR *d = opendir(parent);
	struct stat st;

	for (const struct dirent *e; d && (e = readdir(d));) {
		if (fnmatch(pattern, e->d_name, FNM_PERIOD) ||
		    fstatat(dirfd(d), e->d_name, &st, AT_SYMLINK_NOFOLLOW) || st.st_uid != geteuid())
			continue;
		GN_CLEANUP(gn_close_p) int lock = gn_held_dir_lock(dirfd(d), e->d_name, LOCK_EX | LOCK_NB);
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", parent, e->d_name);

		if (lock >= 0)
			remove(path);
	}
	if (d)
		closedir(d);
}
