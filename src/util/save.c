/* SPDX-License-Identifier: MIT */
#include "util/save.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#include "util/privileges.h"

enum { MAX_ATTEMPTS = 100 };

/* When root (typically under sudo) creates a file in a user's directory, give the file to that user. */
static void chown_to_directory_owner(int fd, const char *path)
{
	const char *slash = strrchr(path, '/');
	GN_CLEANUP(gn_free_p)
	char *directory = slash ? gn_strndup(path, (size_t)(slash - path) + 1) : gn_strdup(".");
	struct stat st;

	if (geteuid() || stat(directory, &st) || !st.st_uid)
		return;
	if (fchown(fd, st.st_uid, st.st_gid) < 0)
		return; /* the file system may not support ownership */
}

/* Create a new temporary file next to @path. O_EXCL rules out existing files and symbolic links. */
static int open_temporary(const char *path, struct gn_save *s)
{
	for (int i = 0; i < MAX_ATTEMPTS; i++) {
		GN_CLEANUP(gn_free_p) char *part = gn_format("%s.%ld-%d.tmp", path, (long)getpid(), i);

		s->fd = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
		if (s->fd < 0 && errno != EEXIST)
			return -errno;
		if (s->fd < 0)
			continue;
		chown_to_directory_owner(s->fd, path);
		s->temporary = gn_steal_ptr(&part);
		return 0;
	}
	return -EEXIST;
}

/* Root must not follow a symbolic link that belongs to another user, unless that user invoked sudo. */
static bool is_unsafe_link(const struct stat *st)
{
	return !geteuid() && S_ISLNK(st->st_mode) && st->st_uid && st->st_uid != gn_sudo_uid();
}

int gn_save_open(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	struct stat st;

	if (fd >= 0)
		chown_to_directory_owner(fd, path);
	else if (errno == EEXIST && !lstat(path, &st) && is_unsafe_link(&st))
		return -EACCES;
	else if (errno == EEXIST)
		fd = open(path, O_WRONLY | O_NOCTTY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int gn_save_begin(const char *path, struct gn_save *ret)
{
	struct gn_save s = { .path = path };
	struct stat st;
	int r = lstat(path, &st) ? -errno : 0;

	if (r < 0 && r != -ENOENT)
		return r;
	if (r == -ENOENT || S_ISREG(st.st_mode))
		r = open_temporary(path, &s);
	else if (is_unsafe_link(&st))
		r = -EACCES;
	else if ((s.fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOCTTY | O_CLOEXEC, 0666)) < 0)
		r = -errno;
	if (!r)
		*ret = s;
	return r;
}

int gn_save_end(struct gn_save *s, int r)
{
	if (close(s->fd) && !r)
		r = -errno;
	if (s->temporary && !r && rename(s->temporary, s->path))
		r = -errno;
	if (s->temporary && r)
		unlink(s->temporary);
	free(s->temporary);
	*s = (struct gn_save){ .fd = -1 };
	return r;
}

/* A stdio stream does not keep the errno of a failed write; write to the descriptor again to recover it. */
static int write_error(int fd)
{
	return write(fd, "", 1) < 0 ? -errno : -EIO;
}

static int write_stream(int fd, int (*write)(const void *context, FILE *f, struct gn_err *err),
			const void *context, struct gn_err *err)
{
	FILE *f = fdopen(dup(fd), "we");

	if (!f)
		return -errno;
	int r = write(context, f, err);
	const bool failed = ferror(f);

	if (fclose(f) && !r)
		r = -errno;
	return !r && failed ? write_error(fd) : r;
}

int gn_save(const char *path, int (*write)(const void *context, FILE *f, struct gn_err *err),
	    const void *context, struct gn_err *err)
{
	struct gn_err reason = { "" };
	struct gn_save file;

	if (!strcmp(path, "-"))
		return write(context, stdout, err);
	int r = gn_save_begin(path, &file);

	if (!r)
		r = gn_save_end(&file, write_stream(file.fd, write, context, &reason));
	if (!r)
		return 0;
	return *reason.text ? gn_fail(err, r, "%s", reason.text)
			    : gn_fail(err, r, "cannot write %s: %s", path, strerror(-r));
}

void gn_save_remove_temporaries(const char *directory, pid_t pid)
{
	GN_CLEANUP(gn_free_p) char *pattern = gn_format("*.%ld-*.tmp", (long)pid);
	DIR *d = opendir(directory);

	if (!d)
		return;
	for (const struct dirent *e = readdir(d); e; e = readdir(d)) {
		if (!fnmatch(pattern, e->d_name, 0))
			unlinkat(dirfd(d), e->d_name, 0);
	}
	closedir(d);
}

int gn_save_bytes(const char *path, const void *bytes, size_t n)
{
	struct gn_save s;
	const int r = gn_save_begin(path, &s);

	return r ? r : gn_save_end(&s, gn_write_all(s.fd, bytes, n));
}
