/* SPDX-License-Identifier: MIT */
#include "live/node/files.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>

#include "live/node/name_files.h"
#include "util/mount.h"
#include "util/privileges.h"

enum { FILE_MAX = 64 << 20 };

/* ---- variable expansion ---- */

int gn_program_file_read(const struct gn_topology *t, uint32_t node, const char *path,
			 const struct gn_program_user *u, char **ret, size_t *ret_n)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	struct gn_string expanded;
	size_t n;

	gn_set_effective_user(u->uid, u->gid);
	FILE *source = fopen(path, "re");
	int r = source ? gn_slurp(source, FILE_MAX, &text, &n) : -errno;

	gn_restore_root();
	if (source)
		fclose(source);
	if (r < 0)
		return r;
	gn_node_variables_expand(t, node, text, n, gn_string_begin(&expanded));
	*ret = gn_string_finish(&expanded);
	*ret_n = expanded.n;
	return 0;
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
 * that the program's changes survive a restart. On a real disk, a power loss must not truncate it. */
static int write_private(int dir, const char *rest, const char *text, size_t n, bool syncs,
			 const struct gn_program_user *u)
{
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(rest);

	gn_set_effective_user(u->uid, u->gid);
	for (char *slash = strchr(part, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdirat(dir, part, 0755);
		*slash = '/';
	}
	const int r = write_new(dir, rest, text, n, 0600);
	GN_CLEANUP(gn_close_p)
	int written = r == 0 && syncs ? gn_root_open(dir, rest, O_RDONLY | O_NONBLOCK) : -1;

	if (written >= 0)
		fsync(written);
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

void gn_make_parent_dirs_for(const char *path, const struct gn_program_user *u)
{
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(path);

	for (char *slash = strchr(part + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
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

	while (*part && access(part, F_OK) < 0)
		*strrchr(part, '/') = '\0';
	return *part ? realpath(part, NULL) : NULL;
}

/* Mount an overlay on @dir. index=off lets the node's program and its commands share the upper directory. */
static int mount_overlay(const char *dir, const char *own)
{
	GN_CLEANUP(gn_free_p) char *upper = gn_format("%s-above", own);
	GN_CLEANUP(gn_free_p) char *work = gn_format("%s-work", own);
	GN_CLEANUP(gn_free_p)
	char *options = gn_format("lowerdir=%s,upperdir=%s,workdir=%s,index=off", dir, upper, work);

	mkdir(upper, 0755);
	mkdir(work, 0755);
	const int r = mount("overlay", dir, "overlay", MS_NODEV, options) < 0 ? -errno : 0;
	/* The kernel creates this directory with mode 0, so its owner could not copy the result. */
	GN_CLEANUP(gn_free_p) char *inner = gn_format("%s/work", work);

	chmod(inner, 0700);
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
	bool covered = false;

	if (!dir || !strcmp(dir, "/"))
		return -ENOENT;
	for (uint32_t i = 0; i < all->n; i++)
		covered |= is_covered_by(dir, all->dirs[i]);
	const int r = covered || mount_overlay(dir, own) == 0 ? 0 : gn_mount_mirror(dir);

	if (r < 0)
		return r;
	if (!covered)
		all->dirs[all->n++] = gn_steal_ptr(&dir);
	gn_make_parent_dirs_for(path, u);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);

	gn_close_p(&fd);
	return fd < 0 && errno != EEXIST ? -errno : 0; /* EEXIST: created before a restart */
}

/* ---- all files of a node ---- */

/* Prepare the node's file number @i. Return: 0, or a negative errno with a message in @err. */
static int prepare_file(const struct gn_topology *t, uint32_t node, const char *dir,
			const struct gn_file_target *target, uint32_t i, const struct gn_program_user *u,
			struct overlays *overlays, int *ret, struct gn_err *err)
{
	const struct gn_named_text *file = &gn_exec_settings(t, node)->files[i];
	GN_CLEANUP(gn_free_p) char *own = gn_format("%s/file-%u", dir, i + 1);
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n;
	int r = gn_program_file_read(t, node, file->text, u, &text, &n);

	if (r < 0)
		return gn_fail(err, r, "cannot read %s: %s (the program runs as user %u)", file->text,
			       strerror(-r), u->uid);
	if (target->tree >= 0)
		r = write_private(target->tree, target->rest, text, n, target->is_on_disk, u);
	else if (lstat(file->name, &(struct stat){ 0 }) < 0) /* a mount can cover even a dangling link */
		r = make_mount_point(file->name, own, u, overlays);
	if (r == 0 && target->tree < 0)
		r = *ret = write_detached(own, text, n, 0600, u);
	return r < 0 ? gn_fail(err, r, "cannot create %s in the node: %s; try a path below /run or /tmp",
			       file->name, strerror(-r))
		     : 0;
}

/* Add the line @entry to a copy of /etc/@name, unless that file has the ID @id in its third field. */
static int add_account(const char *dir, const char *name, unsigned id, const char *entry,
		       const struct gn_program_user *u, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("/etc/%s", name);
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	GN_CLEANUP(gn_free_p) char *line = NULL;
	struct gn_string all;
	bool is_listed = !f;
	size_t size = 0;
	FILE *copy = gn_string_begin(&all);

	for (unsigned its; !is_listed && getline(&line, &size, f) > 0;) {
		const char *password = strchrnul(line, ':');

		is_listed = *password && sscanf(strchrnul(password + 1, ':'), ":%u", &its) == 1 && its == id;
		fprintf(copy, "%.*s\n", (int)strcspn(line, "\n"), line);
	}
	fputs(entry, copy);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&all);
	GN_CLEANUP(gn_free_p) char *own = gn_format("%s/%s", dir, name);

	if (is_listed)
		return 0;
	*ret = write_detached(own, text, all.n, 0644, u);
	return *ret < 0 ? gn_fail(err, *ret, "cannot create the node's %s: %s", path, strerror(-*ret)) : 0;
}

/* Some programs do not start unless their user and group have names. A node cannot reach a directory service
 * such as SSSD, so the names must be in its files. */
static int prepare_accounts(const char *dir, const struct gn_program_user *u, struct gn_program_files *ret,
			    struct gn_err *err)
{
	const struct passwd *p = getpwuid(u->uid);
	const struct group *g = getgrgid(u->gid);
	GN_CLEANUP(gn_free_p)
	char *user = gn_format("%s:x:%u:%u::/run/home:/bin/sh\n", p ? p->pw_name : "node", u->uid, u->gid);
	GN_CLEANUP(gn_free_p) char *group = gn_format("%s:x:%u:\n", g ? g->gr_name : "node", u->gid);

	return add_account(dir, "passwd", u->uid, user, u, &ret->passwd, err)
		       ?: add_account(dir, "group", u->gid, group, u, &ret->group, err);
}

int gn_program_files_prepare(const struct gn_topology *t, uint32_t node, const char *dir,
			     const struct gn_file_target *targets, const struct gn_program_user *u,
			     struct gn_program_files *ret, struct gn_err *err)
{
	const uint32_t n = gn_exec_settings(t, node)->n_files;
	struct overlays overlays = { .dirs = gn_alloc(n + 1, sizeof(*overlays.dirs)) };

	*ret = (struct gn_program_files){ .trees = gn_alloc(n + 1, sizeof(*ret->trees)),
					  .passwd = -1,
					  .group = -1 };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < n; i++) {
		ret->trees[i] = -1;
		r = prepare_file(t, node, dir, &targets[i], i, u, &overlays, &ret->trees[i], err);
	}
	if (r == 0)
		r = prepare_accounts(dir, u, ret, err);
	for (uint32_t i = 0; i < overlays.n; i++)
		free(overlays.dirs[i]);
	free(overlays.dirs);
	return r;
}

int gn_program_files_mount(const struct gn_program *program, struct gn_program_files *files,
			   struct gn_err *err)
{
	int r = files->passwd < 0 ? 0 : gn_mount_over_file(files->passwd, "/etc/passwd");

	if (r == 0 && files->group >= 0)
		r = gn_mount_over_file(files->group, "/etc/group");
	if (r < 0)
		return gn_fail(err, r, "cannot mount the node's /etc/passwd and /etc/group: %s",
			       strerror(-r));
	for (uint32_t i = 0; r == 0 && i < program->n_files; i++) {
		r = files->trees[i] < 0 ? 0 : gn_mount_over_file(files->trees[i], program->files[i].name);
		if (r < 0)
			gn_fail(err, r, "cannot mount the file %s in the node: %s", program->files[i].name,
				strerror(-r));
	}
	free(files->trees);
	files->trees = NULL;
	return r;
}
