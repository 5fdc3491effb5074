/* SPDX-License-Identifier: MIT */
#include "image/stack.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <sys/xattr.h>

#include "store/tree.h"
#include "util/walk.h"

#define OPAQUE	       "user.overlay.opaque"
#define OPEN_DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

enum { LINKS_MAX = 40, STEPS_MAX = 20000000 };

static int open_directory(int dir, const char *path)
{
	const struct open_how how = { .flags = OPEN_DIRECTORY,
				      .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };
	const int fd = (int)syscall(SYS_openat2, dir, *path ? path : ".", &how, sizeof(how));

	return fd < 0 ? -errno : fd;
}

static void replace_fd(int *fd, int next)
{
	gn_close_p(fd);
	*fd = next;
}

static bool is_whiteout(const struct stat *st)
{
	return S_ISCHR(st->st_mode);
}

bool gn_stack_is_opaque(int dir)
{
	return fgetxattr(dir, OPAQUE, NULL, 0) > 0;
}

bool gn_stack_allows_xattr(const char *name)
{
	return !strcmp(name, "security.capability") ||
	       (!strncmp(name, "user.", 5) && strncmp(name, "user.overlay.", 13));
}

/* ---- reading ---- */

/* *@hides is set if this layer hides whatever the layers below it have at @path. */
static int find_in_layer(struct gn_stack *s, int layer, const char *path, struct stat *st, bool *hides)
{
	GN_CLEANUP(gn_close_p) int dir = open_directory(layer, "");
	char copy[PATH_MAX], *rest = strcpy(copy, path);

	while (dir >= 0) {
		const char *name = strsep(&rest, "/");

		if (++s->steps > STEPS_MAX)
			return -E2BIG;
		*hides |= gn_stack_is_opaque(dir);
		if (fstatat(dir, name, st, AT_SYMLINK_NOFOLLOW))
			return -errno;
		if (is_whiteout(st) || (rest && !S_ISDIR(st->st_mode))) {
			*hides = true;
			return -ENOENT;
		}
		if (!rest)
			break;
		replace_fd(&dir, open_directory(dir, name));
	}
	return gn_steal_fd(&dir);
}

int gn_stack_find(struct gn_stack *s, const char *path, struct stat *ret)
{
	bool hides = false;
	int r = -ENOENT;

	for (uint32_t i = s->n_layers; r == -ENOENT && !hides && i--;) {
		r = find_in_layer(s, s->layers[i], path, ret, &hides);
		s->used_lower |= r == -ENOENT && !hides;
	}
	return r;
}

int gn_stack_append(char path[PATH_MAX], const char *name)
{
	const size_t n = strlen(path);
	unsigned depth = 1;

	for (const char *p = path; *p; p++)
		depth += *p == '/';
	if (depth >= GN_IMAGE_DEPTH_MAX || n + 1 + strlen(name) >= PATH_MAX)
		return -ENAMETOOLONG;
	strcpy(stpcpy(path + n, n ? "/" : ""), name);
	return 0;
}

static void remove_last(char *path)
{
	char *slash = strrchr(path, '/');

	*(slash ? slash : path) = '\0';
}

/* Walk from the directory @at along @rest, which is the target of a link if @in_link is set. */
static int walk(struct gn_stack *s, char *at, char *rest, bool in_link, unsigned *links)
{
	for (const char *name; (name = strsep(&rest, "/"));) {
		char target[PATH_MAX] = "";
		struct stat st;

		if (!*name || !strcmp(name, "."))
			continue;
		if (!strcmp(name, "..")) {
			if (!*at)
				return -EXDEV;
			remove_last(at);
			continue;
		}
		int r = gn_stack_append(at, name);
		GN_CLEANUP(gn_close_p) int dir = r ? r : gn_stack_find(s, at, &st);

		if (dir < 0 ? dir == -ENOENT && !in_link : S_ISDIR(st.st_mode))
			continue;
		if (dir < 0)
			return dir == -ENOENT ? -EXDEV : dir;
		if (readlinkat(dir, name, target, sizeof(target) - 1) < 0)
			return -ENOTDIR;
		if (*target == '/')
			*at = '\0';
		remove_last(at);
		if ((r = ++*links > LINKS_MAX ? -ELOOP : walk(s, at, target, true, links)))
			return r;
	}
	return 0;
}

int gn_stack_resolve(struct gn_stack *s, const char *path, char ret[PATH_MAX])
{
	char copy[PATH_MAX];

	*ret = '\0';
	return walk(s, ret, strcpy(copy, path), false, &(unsigned){ 0 });
}

/* ---- writing ---- */

int gn_stack_unlink(int dir, const char *name)
{
	if (!unlinkat(dir, name, 0) || errno == ENOENT)
		return 0;
	if (errno != EISDIR || fchdir(dir))
		return -errno;
	gn_tree_remove(name);
	return 0;
}

/* The kernel would list a whiteout in a directory that it does not merge with another. */
static void remove_whiteouts(int fd)
{
	GN_WALK (w, fd, ".", false) {
		if (w.is_leaving)
			utimensat(w.dir, w.name, (struct timespec[]){ w.st.st_mtim, w.st.st_mtim },
				  AT_SYMLINK_NOFOLLOW);
		else if (is_whiteout(&w.st))
			gn_walk_remove(&w);
	}
}

int gn_stack_make_opaque(int dir, const char *name)
{
	GN_CLEANUP(gn_close_p) int fd = open_directory(dir, name);

	if (fd < 0 || gn_stack_is_opaque(fd))
		return GN_MIN(fd, 0);
	if (fsetxattr(fd, OPAQUE, "y", 1, 0))
		return -ENOTSUP;
	remove_whiteouts(fd);
	return 0;
}

int gn_stack_mkdir(int dir, const char *name)
{
	struct stat st;

	if (!mkdirat(dir, name, 0755))
		return 0;
	if (errno != EEXIST || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW))
		return -errno;
	if (S_ISDIR(st.st_mode))
		return 0;
	/* The file or whiteout hid the lower layers, and so must the directory that replaces it. */
	return unlinkat(dir, name, 0) || mkdirat(dir, name, 0755) ? -errno : gn_stack_make_opaque(dir, name);
}

int gn_stack_whiteout(struct gn_stack *s, int dir, const char *name, const char *path)
{
	struct stat st;

	if (!fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW))
		return S_ISDIR(st.st_mode) ? gn_stack_make_opaque(dir, name) : 0;
	GN_CLEANUP(gn_close_p) int lower = gn_stack_find(s, path, &st);

	if (lower < 0)
		return lower == -ENOENT ? 0 : lower;
	return !mknodat(dir, name, S_IFCHR, 0) ? 0 : errno == EPERM ? -ENOTSUP : -errno;
}

static void copy_xattrs(int from, int to)
{
	char names[4096], value[4096];
	const ssize_t n = from < 0 ? 0 : flistxattr(from, names, sizeof(names));

	for (const char *name = names; name - names < n; name += strlen(name) + 1) {
		const ssize_t size = fgetxattr(from, name, value, sizeof(value));

		if (size >= 0 && gn_stack_allows_xattr(name))
			fsetxattr(to, name, value, (size_t)size, 0);
	}
}

/* Give the new file @name in @dir the attributes @st, and restore the time of @dir from @parent. */
static int copy_attributes(int dir, const char *name, const struct stat *st, const struct stat *parent)
{
	if (fchownat(dir, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) ||
	    (!S_ISLNK(st->st_mode) && fchmodat(dir, name, st->st_mode & ALLPERMS, 0)) ||
	    utimensat(dir, name, (struct timespec[]){ st->st_mtim, st->st_mtim }, AT_SYMLINK_NOFOLLOW) ||
	    futimens(dir, (struct timespec[]){ parent->st_mtim, parent->st_mtim }))
		return -errno;
	return 0;
}

/* Create the directory @name in @dir, for which the archive has no entry. Return: its descriptor. */
static int copy_up_directory(struct gn_stack *s, int dir, const char *name, const char *path)
{
	struct stat st, parent;
	GN_CLEANUP(gn_close_p) int lower_parent = gn_stack_find(s, path, &st);
	GN_CLEANUP(gn_close_p)
	int lower = lower_parent < 0 ? lower_parent : open_directory(lower_parent, name);

	if (lower < 0 && lower != -ENOENT)
		return lower;
	if (lower < 0)
		st = (struct stat){ .st_mode = S_IFDIR | 0755 };
	int r = fstat(dir, &parent) ? -errno : gn_stack_mkdir(dir, name);

	if (r || (r = copy_attributes(dir, name, &st, &parent)))
		return r;
	const int fd = open_directory(dir, name);

	s->made_directories++;
	copy_xattrs(lower, fd);
	return fd;
}

int gn_stack_copy_up(int from, int dir, const char *name, const struct stat *st)
{
	GN_CLEANUP(gn_close_p) int in = -1, out = -1;
	char target[PATH_MAX] = "";
	struct stat parent;
	ssize_t n = fstat(dir, &parent);

	if (S_ISLNK(st->st_mode)) {
		n = readlinkat(from, name, target, sizeof(target) - 1) < 0 ? -1
									   : symlinkat(target, dir, name);
	} else if (S_ISFIFO(st->st_mode)) {
		n = mkfifoat(dir, name, 0600);
	} else {
		in = openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
		out = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		while ((n = in < 0 || out < 0 ? -1 : sendfile(out, in, NULL, 1 << 30)) > 0)
			continue;
	}
	const int r = n < 0 ? -errno : copy_attributes(dir, name, st, &parent);

	copy_xattrs(in, out);
	return r;
}

int gn_stack_enter(struct gn_stack *s, const char *path, char ret[PATH_MAX])
{
	const int top = s->layers[s->n_layers - 1];
	GN_CLEANUP(gn_close_p) int dir = open_directory(top, strcpy(ret, path));
	char resolved[PATH_MAX], *rest = resolved;

	if (dir >= 0)
		return gn_steal_fd(&dir);
	const int r = gn_stack_resolve(s, path, resolved);

	dir = r ? r : open_directory(top, strcpy(ret, ""));
	for (const char *name; dir >= 0 && (name = strsep(&rest, "/")) && *name;) {
		const int next = open_directory(dir, name);

		gn_stack_append(ret, name);
		replace_fd(&dir, next >= 0 ? next : copy_up_directory(s, dir, name, ret));
	}
	return gn_steal_fd(&dir);
}
