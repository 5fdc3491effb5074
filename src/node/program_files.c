/* SPDX-License-Identifier: MIT */
#include "node/program_files.h"

#include <ctype.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "util/save.h"
#include "util/privileges.h"

enum { FILE_MAX = 64 << 20 };

/* ---- the text ---- */

/* The variable whose name begins at @text, and what it stands for; NULL: none of ours. */
static const char *value_at(const char *text, size_t n, const struct gn_node_variables *v, size_t *ret)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(v->all); i++) {
		*ret = strlen(v->all[i].name);
		if (n >= *ret && !memcmp(text, v->all[i].name, *ret) &&
		    (n == *ret || (!isalnum((unsigned char)text[*ret]) && text[*ret] != '_')))
			return v->all[i].text;
	}
	return NULL;
}

/* @text with $NAME, $IP and $INDEX filled in. */
static void fill_in(const struct gn_topology *t, uint32_t node, const char *text, size_t n, FILE *to)
{
	const char *const end = text + n;
	struct gn_node_variables v;
	size_t length;

	gn_node_variables(t, node, &v);
	while (text < end) {
		const char c = *text++;
		const char *value = c == '$' ? value_at(text, (size_t)(end - text), &v, &length) : NULL;

		if (value) {
			fputs(value, to);
			text += length;
		} else {
			fputc(c, to);
		}
	}
}

/* A file of the user's, with its variables filled in; owned by the caller. Return: 0 or -errno. */
static int read_filled(const struct gn_topology *t, uint32_t node, const char *path,
		       const struct gn_program_user *u, char **ret, size_t *ret_n)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n;

	gn_act_as(u->uid, u->gid);
	FILE *source = fopen(path, "re");
	int r = source ? gn_slurp(source, FILE_MAX, &text, &n) : -errno;

	gn_act_as_root();
	if (source)
		fclose(source);
	FILE *f = r < 0 ? NULL : open_memstream(ret, ret_n);

	if (!f)
		return r < 0 ? r : -ENOMEM;
	fill_in(t, node, text, n, f);
	return fclose(f) ? -ENOMEM : 0;
}

/* ---- the file ---- */

/* Return: 0 or -errno; -EEXIST: there is something. */
static int write_new(int folder, const char *name, const char *text, size_t n, mode_t mode)
{
	GN_CLEANUP(gn_close_p)
	int fd = openat(folder, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);

	return fd < 0 ? -errno : gn_write_all(fd, text, n);
}

/* In a place of the node's own, as the program: it may change the file, and finds that after a restart. */
static int write_in_place(const char *place, const char *rest, const char *text, size_t n,
			  const struct gn_program_user *u)
{
	GN_CLEANUP(gn_close_p) int folder = open(place, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(rest);

	if (folder < 0 || !part)
		return folder < 0 ? -errno : -ENOMEM;
	gn_act_as(u->uid, u->gid);
	for (char *slash = strchr(part, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		mkdirat(folder, part, 0755);
		*slash = '/';
	}
	const int r = write_new(folder, rest, text, n, 0600);

	gn_act_as_root();
	return r == -EEXIST ? 0 : r;
}

/* In the node's folder, to be put over something. Return: what gn_mount_take() gives, or -errno. */
static int write_aside(const char *path, const char *text, size_t n, mode_t mode,
		       const struct gn_program_user *u)
{
	unlink(path);
	int r = write_new(AT_FDCWD, path, text, n, mode);

	if (r == 0 && mode == 0600 && lchown(path, u->uid, u->gid) < 0 && errno != EPERM && errno != EINVAL)
		r = -errno;
	return r < 0 ? r : gn_mount_take(path);
}

/* ---- room for it ---- */

void gn_make_way(const char *path, const struct gn_program_user *u)
{
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(path);

	for (char *slash = part ? strchr(part + 1, '/') : NULL; slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(part, 0755) == 0 && chown(part, u->uid, u->gid) < 0)
			errno = 0; /* there is nobody else */
		*slash = '/';
	}
}

/* Folders that are covered by one that shows the same, and more. */
struct overlays {
	char **folders;
	uint32_t n;
};

/* The nearest folder on the way to @path that is there, without links; owned by the caller. */
static char *nearest_folder(const char *path)
{
	GN_CLEANUP(gn_free_p) char *part = gn_strdup(path);

	while (part && *part && access(part, F_OK) < 0)
		*strrchr(part, '/') = '\0';
	return part && *part ? realpath(part, NULL) : NULL;
}

/* Without an index the node's program and its commands can each have the same cover. */
static int cover(const char *folder, const char *own)
{
	GN_CLEANUP(gn_free_p) char *upper = gn_format("%s-above", own);
	GN_CLEANUP(gn_free_p) char *work = gn_format("%s-work", own);
	GN_CLEANUP(gn_free_p)
	char *options =
		upper && work ? gn_format("lowerdir=%s,upperdir=%s,workdir=%s,index=off", folder, upper, work)
			      : NULL;

	if (!options)
		return -ENOMEM;
	mkdir(upper, 0755);
	mkdir(work, 0755);
	return mount("overlay", folder, "overlay", MS_NODEV, options) < 0 ? -errno : 0;
}

/* The machine does not have a file at @path, and is not to get one: the folder on the way there is covered,
 * and the file made in the cover. */
static int make_room(const char *path, const char *own, const struct gn_program_user *u, struct overlays *all)
{
	GN_CLEANUP(gn_free_p) char *folder = nearest_folder(path);
	struct stat st;
	bool covered = false;

	if (!folder || !strcmp(folder, "/") || lstat(path, &st) == 0) /* a link that leads nowhere */
		return -ENOENT;
	for (uint32_t i = 0; i < all->n; i++)
		covered |= gn_is_below(folder, all->folders[i]);
	const int r = covered ? 0 : cover(folder, own);

	if (r < 0)
		return r;
	if (!covered)
		all->folders[all->n++] = gn_steal_ptr(&folder);
	gn_make_way(path, u);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);

	gn_close_p(&fd);
	return fd < 0 && errno != EEXIST ? -errno : 0; /* of a former life */
}

/* ---- all ---- */

/* Return: 0, or -Exxx with a sentence. */
static int take_file(const struct gn_topology *t, uint32_t node, const char *folder, uint32_t i,
		     const struct gn_program_user *u, struct overlays *overlays, int *ret, struct gn_err *err)
{
	const struct gn_named_text *file = &gn_surroundings(t, node)->files[i];
	const char *rest, *place = gn_program_place(file->name, &rest);
	GN_CLEANUP(gn_free_p)
	char *own = place ? gn_format("%s/%s", folder, place) : gn_format("%s/file-%u", folder, i + 1);
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n;
	int r = own ? read_filled(t, node, file->text, u, &text, &n) : -ENOMEM;

	if (r < 0)
		return gn_fail(err, r, "%s: %s, for user %u, who the program runs as", file->text,
			       strerror(-r), u->uid);
	if (place)
		r = write_in_place(own, rest, text, n, u);
	else if (access(file->name, F_OK) < 0)
		r = make_room(file->name, own, u, overlays);
	if (r == 0 && !place)
		r = *ret = write_aside(own, text, n, 0600, u);
	return r < 0 ? gn_fail(err, r, "%s: %s: the file cannot be put there; try a place below /run or /tmp",
			       file->name, strerror(-r))
		     : 0;
}

/* Programs ask for the name of their user, and some do not start without one. */
static int take_passwd(const char *folder, const struct gn_program_user *u, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *own = gn_format("%s/passwd", folder);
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

	r = own && all ? write_aside(own, all, strlen(all), 0644, u) : -ENOMEM;
	*ret = r;
	return r < 0 ? gn_fail(err, r, "/etc/passwd for a node: %s", strerror(-r)) : 0;
}

int gn_program_files_take(const struct gn_topology *t, uint32_t node, const char *folder,
			  const struct gn_program_user *u, struct gn_program_files *ret, struct gn_err *err)
{
	const uint32_t n = gn_surroundings(t, node)->n_files;
	struct overlays overlays = { .folders = calloc(n + 1, sizeof(*overlays.folders)) };

	*ret = (struct gn_program_files){ .trees = calloc(n + 1, sizeof(*ret->trees)), .passwd = -1 };
	int r = overlays.folders && ret->trees ? 0 : gn_fail(err, -ENOMEM, "out of memory");

	for (uint32_t i = 0; r == 0 && i < n; i++) {
		ret->trees[i] = -1;
		r = take_file(t, node, folder, i, u, &overlays, &ret->trees[i], err);
	}
	if (r == 0)
		r = take_passwd(folder, u, &ret->passwd, err);
	for (uint32_t i = 0; i < overlays.n; i++)
		free(overlays.folders[i]);
	free(overlays.folders);
	return r;
}

int gn_program_files_put(const struct gn_program *program, struct gn_program_files *files, struct gn_err *err)
{
	int r = files->passwd < 0 ? 0 : gn_mount_put(files->passwd, "/etc/passwd");

	if (r < 0)
		return gn_fail(err, r, "/etc/passwd for a node: %s", strerror(-r));
	for (uint32_t i = 0; r == 0 && i < program->n_files; i++) {
		r = files->trees[i] < 0 ? 0 : gn_mount_put(files->trees[i], program->files[i].name);
		if (r < 0)
			gn_fail(err, r, "%s: %s", program->files[i].name, strerror(-r));
	}
	free(files->trees);
	files->trees = NULL;
	return r;
}
