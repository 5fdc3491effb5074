/* SPDX-License-Identifier: MIT */
#include "live/node/program/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "util/compat.h"
#include "util/save.h"
#include "util/privileges.h"

enum { FILE_MAX = 64 << 20 };

/* ---- variable expansion ---- */

int gn_program_file_read(const struct gn_topology *t, uint32_t node, const char *path,
			 const struct gn_program_user *u, char **ret, size_t *ret_n)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n;

	gn_set_effective_user(u->uid, u->gid);
	FILE *source = fopen(path, "re");
	int r = source ? gn_slurp(source, FILE_MAX, &text, &n) : -errno;

	gn_restore_root();
	if (source)
		fclose(source);
	FILE *f = r < 0 ? NULL : open_memstream(ret, ret_n);

	if (!f)
		return r < 0 ? r : -ENOMEM;
	gn_node_variables_expand(t, node, text, n, f);
	return fclose(f) ? -ENOMEM : 0;
}

/* ---- writing the copy ---- */

/* Create a file. Return: 0 or -errno, which is -EEXIST if the file exists. */
static int write_new(int dir, const char *name, const char *text, size_t n, mode_t mode)
{
	GN_CLEANUP(gn_close_p)
	int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);

	return fd < 0 ? -errno : gn_write_all(fd, text, n);
}

/* Write a file into a private directory of the node, as the program's user. An existing file is kept, so
 * that the program's changes survive a restart. */
static int write_private(const char *private_dir, const char *rest, const char *text, size_t n,
			 const struct gn_program_user *u)
{
	GN_CLEANUP(gn_close_p) int dir = open(private_dir, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(rest);

	if (dir < 0 || !part)
		return dir < 0 ? -errno : -ENOMEM;
	gn_set_effective_user(u->uid, u->gid);
	for (char *slash = strchr(part, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdirat(dir, part, 0755);
		*slash = '/';
	}
	const int r = write_new(dir, rest, text, n, 0600);

	gn_restore_root();
	return r == -EEXIST ? 0 : r;
}

/* Write a file into the node's directory, to be mounted elsewhere. Return: a detached mount, or -errno. */
static int write_detached(const char *path, const char *text, size_t n, mode_t mode,
			  const struct gn_program_user *u)
{
	unlink(path);
	int r = write_new(AT_FDCWD, path, text, n, mode);

	if (r == 0 && mode == 0600 && lchown(path, u->uid, u->gid) < 0 && errno != EPERM && errno != EINVAL)
		r = -errno;
	return r < 0 ? r : gn_mount_clone(path);
}

/* ---- mount points ---- */

void gn_make_parent_dirs(const char *path, const struct gn_program_user *u)
{
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(path);

	for (char *slash = part ? strchr(part + 1, '/') : NULL; slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(part, 0755) == 0 && chown(part, u->uid, u->gid) < 0)
			errno = 0; /* the user namespace may map no other user */
		*slash = '/';
	}
}

/* Host directories that are already covered by a writable overlay or mirror. */
struct overlays {
	char **dirs;
	uint32_t n;
};

/* Return the real path of the nearest existing ancestor of @path. The caller frees it. */
static char *nearest_dir(const char *path)
{
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(path);

	while (part && *part && access(part, F_OK) < 0)
		*strrchr(part, '/') = '\0';
	return part && *part ? realpath(part, NULL) : NULL;
}

/* Mount an overlay on @dir. index=off lets the node's program and its commands share the upper directory. */
static int mount_overlay(const char *dir, const char *own)
{
	GN_CLEANUP(gn_free_p) char *upper = gn_format("%s-above", own);
	GN_CLEANUP(gn_free_p) char *work = gn_format("%s-work", own);
	GN_CLEANUP(gn_free_p)
	char *options = upper && work
				? gn_format("lowerdir=%s,upperdir=%s,workdir=%s,index=off", dir, upper, work)
				: NULL;

	if (!options)
		return -ENOMEM;
	mkdir(upper, 0755);
	mkdir(work, 0755);
	const int r = mount("overlay", dir, "overlay", MS_NODEV, options) < 0 ? -errno : 0;
	/* The kernel creates this directory with mode 0, which would keep its owner from copying the result.
	 */
	GN_CLEANUP(gn_free_p) char *inner = gn_format("%s/work", work);

	if (inner)
		chmod(inner, 0700);
	return r;
}

/* Recreate the entry @name of the directory @from in @to, as a symbolic link or a bind mount. */
static int mirror_entry(int from, int to, const char *name)
{
	char target[PATH_MAX] = "";
	struct stat st;

	if (readlinkat(from, name, target, sizeof(target) - 1) >= 0)
		return symlinkat(target, to, name) < 0 ? -errno : 0;
	GN_CLEANUP(gn_close_p)
	int tree = open_tree(from, name, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);

	if (tree < 0 || fstat(tree, &st) < 0 ||
	    (S_ISDIR(st.st_mode) ? mkdirat(to, name, 0755) : mknodat(to, name, S_IFREG | 0644, 0)) < 0)
		return -errno;
	return move_mount(tree, "", to, name, MOVE_MOUNT_F_EMPTY_PATH) < 0 ? -errno : 0;
}

/*
 * Cover @dir with a tmpfs that has the same entries. This is slower than an overlay, but also works if the
 * result is on NFS, and in a user namespace if @dir contains mounts, as /etc does in a container.
 */
static int mount_mirror(const char *dir)
{
	DIR *from = opendir(dir);

	if (!from)
		return -errno;
	GN_CLEANUP(gn_close_p)
	int to = mount("tmpfs", dir, "tmpfs", MS_NODEV, "mode=755") < 0 ? -1 : open(dir, O_PATH | O_CLOEXEC);
	int r = to < 0 ? -errno : 0;

	for (const struct dirent *e; r == 0 && (e = readdir(from));)
		if (strcmp(e->d_name, ".") && strcmp(e->d_name, ".."))
			r = mirror_entry(dirfd(from), to, e->d_name);
	closedir(from);
	return r;
}

/* Return whether a file that is created in @dir would be stored in the mount that covers @cover. In a user
 * namespace, an overlay cannot copy up the directories of other users. */
static bool is_covered_by(const char *dir, const char *cover)
{
	struct stat inner, outer;

	return gn_is_below(dir, cover) && !stat(dir, &inner) && !stat(cover, &outer) &&
	       inner.st_dev == outer.st_dev && !access(dir, W_OK);
}

/* Create a mount point at @path without changing the host: cover the nearest existing ancestor with an
 * overlay or a mirror, and create the file there. */
static int make_mount_point(const char *path, const char *own, const struct gn_program_user *u,
			    struct overlays *all)
{
	GN_CLEANUP(gn_free_p) char *dir = nearest_dir(path);
	struct stat st;
	bool covered = false;

	if (!dir || !strcmp(dir, "/") || lstat(path, &st) == 0) /* a dangling symbolic link */
		return -ENOENT;
	for (uint32_t i = 0; i < all->n; i++)
		covered |= is_covered_by(dir, all->dirs[i]);
	const int r = covered || mount_overlay(dir, own) == 0 ? 0 : mount_mirror(dir);

	if (r < 0)
		return r;
	if (!covered)
		all->dirs[all->n++] = gn_steal_ptr(&dir);
	gn_make_parent_dirs(path, u);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);

	gn_close_p(&fd);
	return fd < 0 && errno != EEXIST ? -errno : 0; /* EEXIST: created before a restart */
}

/* ---- all files of a node ---- */

/* Prepare the node's file number @i. Return: 0, or a negative errno with a message in @err. */
static int prepare_file(const struct gn_topology *t, uint32_t node, const char *dir, uint32_t i,
			const struct gn_program_user *u, struct overlays *overlays, int *ret,
			struct gn_err *err)
{
	const struct gn_named_text *file = &gn_exec_settings(t, node)->files[i];
	const char *rest, *private_dir = gn_private_dir_of(file->name, &rest);
	GN_CLEANUP(gn_free_p)
	char *own = private_dir ? gn_format("%s/%s", dir, private_dir) : gn_format("%s/file-%u", dir, i + 1);
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n;
	int r = own ? gn_program_file_read(t, node, file->text, u, &text, &n) : -ENOMEM;

	if (r < 0)
		return gn_fail(err, r, "cannot read %s: %s (the program runs as user %u)", file->text,
			       strerror(-r), u->uid);
	if (private_dir)
		r = write_private(own, rest, text, n, u);
	else if (access(file->name, F_OK) < 0)
		r = make_mount_point(file->name, own, u, overlays);
	if (r == 0 && !private_dir)
		r = *ret = write_detached(own, text, n, 0600, u);
	return r < 0 ? gn_fail(err, r, "cannot create %s in the node: %s; try a path below /run or /tmp",
			       file->name, strerror(-r))
		     : 0;
}

/* Add an entry for the user to a copy of /etc/passwd, because some programs do not start without one. */
static int prepare_passwd(const char *dir, const struct gn_program_user *u, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *own = gn_format("%s/passwd", dir);
	GN_CLEANUP(gn_free_p) char *text = NULL;
	FILE *f = getpwuid(u->uid) ? NULL : fopen("/etc/passwd", "re");
	size_t n = 0;

	if (!f)
		return 0;
	int r = gn_slurp(f, FILE_MAX, &text, &n);

	fclose(f);
	GN_CLEANUP(gn_free_p)
	char *all = r < 0 ? NULL
			  : gn_format("%.*snode:x:%u:%u::/run/home:/bin/sh\n", (int)n, text, u->uid, u->gid);

	r = own && all ? write_detached(own, all, strlen(all), 0644, u) : -ENOMEM;
	*ret = r;
	return r < 0 ? gn_fail(err, r, "cannot create the node's /etc/passwd: %s", strerror(-r)) : 0;
}

int gn_program_files_prepare(const struct gn_topology *t, uint32_t node, const char *dir,
			     const struct gn_program_user *u, struct gn_program_files *ret,
			     struct gn_err *err)
{
	const uint32_t n = gn_exec_settings(t, node)->n_files;
	struct overlays overlays = { .dirs = calloc(n + 1, sizeof(*overlays.dirs)) };

	*ret = (struct gn_program_files){ .trees = calloc(n + 1, sizeof(*ret->trees)), .passwd = -1 };
	int r = overlays.dirs && ret->trees ? 0 : gn_fail(err, -ENOMEM, "out of memory");

	for (uint32_t i = 0; r == 0 && i < n; i++) {
		ret->trees[i] = -1;
		r = prepare_file(t, node, dir, i, u, &overlays, &ret->trees[i], err);
	}
	if (r == 0)
		r = prepare_passwd(dir, u, &ret->passwd, err);
	for (uint32_t i = 0; i < overlays.n; i++)
		free(overlays.dirs[i]);
	free(overlays.dirs);
	return r;
}

int gn_program_files_mount(const struct gn_program *program, struct gn_program_files *files,
			   struct gn_err *err)
{
	int r = files->passwd < 0 ? 0 : gn_mount_attach(files->passwd, "/etc/passwd");

	if (r < 0)
		return gn_fail(err, r, "cannot mount the node's /etc/passwd: %s", strerror(-r));
	for (uint32_t i = 0; r == 0 && i < program->n_files; i++) {
		r = files->trees[i] < 0 ? 0 : gn_mount_attach(files->trees[i], program->files[i].name);
		if (r < 0)
			gn_fail(err, r, "cannot mount the file %s in the node: %s", program->files[i].name,
				strerror(-r));
	}
	free(files->trees);
	files->trees = NULL;
	return r;
}
