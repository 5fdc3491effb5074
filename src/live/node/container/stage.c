/* SPDX-License-Identifier: MIT */
/* The list of a container's mounts, and the operations on files and mounts from which its stage is built. */
#include "live/node/container/stage.h"

#include <linux/nsfs.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "util/log.h"
#include "util/privileges.h"
#include "util/save.h"

enum { MAKE_DEPTH_MAX = 256 }; /* missing directories and dangling symbolic links on the way to one path */

/* ---- the list of mounts ---- */

/* The first mount at a target wins. */
static void add_mount(struct gn_stage *s, struct gn_container_mount m)
{
	for (uint32_t i = 0; i < s->n_mounts; i++)
		if (!strcmp(s->mounts[i].v.target, m.v.target))
			return;
	m.tree = -1;
	s->mounts[s->n_mounts++] = m;
}

static int compare_targets(const void *a, const void *b)
{
	return strcmp(((const struct gn_container_mount *)a)->v.target,
		      ((const struct gn_container_mount *)b)->v.target);
}

static void add_named(struct gn_stage *s, const struct gn_named_text *all, uint32_t n,
		      struct gn_container_mount m)
{
	for (uint32_t i = 0; i < n; i++) {
		m.v.target = all[i].name;
		m.v.source = all[i].text;
		add_mount(s, m);
	}
}

int gn_stage_init(struct gn_stage *s, const struct gn_topology *t, uint32_t node, struct gn_err *err)
{
	static const struct gn_named_text names[] = { { "/etc/hosts", NULL },
						      { "/etc/hostname", NULL },
						      { "/etc/resolv.conf", NULL } };
	const struct gn_program *p = t->nodes[node].program;
	const struct gn_container *c = p->container;
	const struct gn_image *first = gn_container_image(p->original ?: p); /* a roll keeps the volumes */
	size_t n = c->n_volumes + c->n_devices + p->n_files + GN_ARRAY_LEN(names);

	*s = (struct gn_stage){ .t = t, .node = node, .container = c, .image = gn_container_image(p) };
	for (size_t i = 0; s->image && first->config.volumes[i]; i++)
		n++;
	s->mounts = gn_arena_alloc(&s->arena, n * sizeof(*s->mounts));
	if (!s->image)
		return gn_fail(err, -ENOENT, "the container's image is not loaded");
	for (uint32_t i = 0; i < c->n_volumes; i++)
		add_mount(s, (struct gn_container_mount){ .v = c->volumes[i] });
	add_named(s, p->files, p->n_files,
		  (struct gn_container_mount){ .v = { .type = GN_VOLUME_TEXT, .mode = 0644 },
					       .role = GN_MOUNT_FILE });
	add_named(s, c->devices, c->n_devices,
		  (struct gn_container_mount){ .v.type = GN_VOLUME_BIND, .role = GN_MOUNT_DEVICE });
	add_named(s, names, GN_ARRAY_LEN(names),
		  (struct gn_container_mount){ .v = { .type = GN_VOLUME_TEXT, .read_only = c->read_only },
					       .role = GN_MOUNT_NAMES });
	for (gn_strv path = first->config.volumes; *path; path++) {
		const char *target = gn_path_in_root("", *path);

		if (strlen(target) < 2)
			return gn_fail(err, -EINVAL, "the image declares its root as a volume; rebuild it");
		add_mount(s, (struct gn_container_mount){ .v = { .target = target, .copy = true } });
	}
	qsort(s->mounts, s->n_mounts, sizeof(*s->mounts), compare_targets);
	return 0;
}

void gn_stage_warn(struct gn_stage *s, enum gn_container_warning kind, const char *text)
{
	if (!(s->warned & kind))
		gn_log(GN_LOG_WARNING, "node %s: %s", s->t->nodes[s->node].name, text);
	s->warned |= kind;
}

/* ---- the stage ---- */

int gn_stage_join_owner(int fd, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int owner = ioctl(fd, NS_GET_USERNS);

	return owner < 0 || setns(owner, CLONE_NEWUSER) < 0
		       ? gn_fail(err, -errno, "cannot enter the user namespace of the containers: %m")
		       : 0;
}

int gn_stage_become_root(struct gn_err *err)
{
	return gn_switch_user(&(struct gn_user){ .is_required = true }, err);
}

int gn_stage_lock(int operation)
{
	GN_CLEANUP(gn_close_p) int fd = open("/", O_RDONLY | O_CLOEXEC);

	return fd < 0 || TEMP_FAILURE_RETRY(flock(fd, operation)) < 0 ? -errno : gn_steal_fd(&fd);
}

int gn_stage_reenter(struct gn_stage *s, int fd, struct gn_err *err)
{
	const int r = gn_stage_join_owner(fd, err) ?: gn_stage_become_root(err);

	if (r == 0 && (setns(fd, CLONE_NEWNS) < 0 || gn_stage_lock(LOCK_EX) < 0))
		return gn_fail(err, -errno, "cannot enter the container: %m");
	umask(0);
	s->warned = ~0u; /* the log belongs to the main process */
	return r;
}

/* With O_TRUNC, a command could find /etc/hosts empty during a restart, or after an interrupted one. */
int gn_stage_write(const char *path, const void *bytes, size_t n, mode_t mode)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, mode);
	const int r = fd < 0 ? -errno : gn_write_all(fd, bytes, n);

	return r == 0 && ftruncate(fd, (off_t)n) < 0 ? -errno : r;
}

int gn_stage_write_names(const struct gn_name_files *f, struct gn_err *err)
{
	const struct gn_named_text files[] = { { "/etc/hosts", f->hosts },
					       { "/etc/hostname", f->hostname },
					       { "/etc/resolv.conf", f->resolv_conf },
					       { "/etc/host.conf", f->host_conf } };

	for (size_t i = 0; i < GN_ARRAY_LEN(files); i++) {
		const int r = gn_stage_write(files[i].name, files[i].text, strlen(files[i].text), 0644);

		if (r < 0)
			return gn_fail(err, r, "cannot write the container's %s: %s", files[i].name,
				       strerror(-r));
	}
	return 0;
}

void gn_stage_clear_spare(const char *link, char ret[GN_STAGE_PATH_MAX])
{
	const ssize_t n = readlink(link, ret, GN_STAGE_PATH_MAX);
	const int spare = n > 0 && ret[n - 1] == '0';

	snprintf(ret, GN_STAGE_PATH_MAX, "%s.%d", link, spare);
	while (umount2(ret, MNT_DETACH) == 0) /* a link in the image can lead a mount to the root */
		;
}

int gn_stage_switch(const char *link, const char *spare)
{
	char previous[GN_STAGE_PATH_MAX];

	unlink("/link");
	if (symlink(basename(spare), "/link") < 0 || rename("/link", link) < 0)
		return -errno;
	gn_stage_clear_spare(link, previous);
	return 0;
}

int gn_stage_keep_namespace(const char *file, const char *name)
{
	char from[48], link[16], to[GN_STAGE_PATH_MAX];

	snprintf(from, sizeof(from), "/proc/self/ns/%s", file);
	snprintf(link, sizeof(link), "/ns/%s", name);
	gn_stage_clear_spare(link, to);
	mknod(to, S_IFREG | 0444, 0);
	return mount(from, to, NULL, MS_BIND, NULL) < 0 ? -errno : gn_stage_switch(link, to);
}

int gn_pivot_root(void)
{
	if (syscall(SYS_pivot_root, ".", ".") == 0)
		return umount2(".", MNT_DETACH) < 0 || chdir("/") < 0 ? -errno : 0;
	if (errno != EPERM)
		return -errno;
	/* Docker's default seccomp profile lacks pivot_root(), and a Swarm task has no other profile. Cover
	 * the previous root as switch_root(8) does. Unlike after a plain chroot(), ".." cannot lead back to
	 * it. */
	if (mount(".", "/", NULL, MS_MOVE, NULL) < 0 && errno != ELOOP) /* ELOOP: it is covered already */
		return -errno;
	return chroot(".") < 0 || chdir("/") < 0 ? -errno : 0;
}

uint64_t gn_mount_id(int dir, const char *path)
{
	struct statx st;

	return statx(dir, path, AT_EMPTY_PATH, STATX_MNT_ID, &st) == 0 ? st.stx_mnt_id : 0;
}

/* ---- paths in an untrusted tree ---- */

static int make(int root, const char *path, bool is_dir, unsigned depth);

/* Create the entry @name of the directory @parent, or its target if it is a dangling symbolic link. */
static int make_entry(int root, const char *parent, const char *name, bool is_dir, unsigned depth)
{
	GN_CLEANUP(gn_close_p) int dir = make(root, parent, true, depth + 1);
	GN_CLEANUP(gn_free_p) char *link = gn_alloc(1, PATH_MAX);

	if (dir < 0)
		return dir;
	if (readlinkat(dir, name, link, PATH_MAX - 1) < 0) {
		const int r = is_dir ? mkdirat(dir, name, 0755) : mknodat(dir, name, S_IFREG | 0644, 0);

		return r < 0 && *name && errno != EEXIST ? -errno : 0;
	}
	GN_CLEANUP(gn_free_p) char *target = gn_format("%s/%s", *link == '/' ? "" : parent, link);
	GN_CLEANUP(gn_close_p) int made = make(root, target, is_dir, depth + 1);

	return GN_MIN(made, 0);
}

static int make(int root, const char *path, bool is_dir, unsigned depth)
{
	const char *slash = strrchr(path, '/');
	int r = depth < MAKE_DEPTH_MAX ? gn_root_open(root, *path ? path : "/", O_PATH) : -ELOOP;

	if (r != -ENOENT)
		return r;
	GN_CLEANUP(gn_free_p) char *parent = gn_strndup(path, slash ? (size_t)(slash - path) : 0);

	r = make_entry(root, parent, slash ? slash + 1 : path, is_dir, depth);
	return r < 0 ? r : gn_root_open(root, path, O_PATH);
}

int gn_root_make(int root, const char *path, bool is_dir)
{
	return make(root, path, is_dir, 0);
}

int gn_root_attach(int tree, int root, const char *path)
{
	GN_CLEANUP(gn_close_p) int owned = tree;
	struct stat source, target;

	if (tree < 0 || fstat(owned, &source) < 0)
		return tree < 0 ? tree : -errno;
	GN_CLEANUP(gn_close_p) int at = gn_root_make(root, path, S_ISDIR(source.st_mode));

	if (at < 0 || fstat(at, &target) < 0)
		return at < 0 ? at : -errno;
	if (S_ISDIR(source.st_mode) != S_ISDIR(target.st_mode))
		return S_ISDIR(target.st_mode) ? -EISDIR : -ENOTDIR;
	return move_mount(tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0 ? -errno
												   : 0;
}
