/* SPDX-License-Identifier: MIT */
/* Opens the sources of a container's mounts and attaches them to its stage, at first and again after a
 * real disk has lost power. They are volumes in the result directory or on that disk, paths of the
 * machine, and texts. */
#include <dirent.h>
#include <linux/openat2.h>
#include <sys/stat.h>

#include "live/node/container/stage.h"
#include "live/node/files.h"
#include "live/node/shm.h"
#include "store/directory.h"
#include "topo/disk.h"

#ifndef MOUNT_ATTR_IDMAP /* Linux 5.12 */
#define MOUNT_ATTR_IDMAP 0x00100000
#endif

/* ---- directories in the result ---- */

static int open_dir(int parent, const char *name, mode_t mode)
{
	if (parent < 0)
		return parent;
	const int fd = mkdirat(parent, name, mode) < 0 && errno != EEXIST
			       ? -1
			       : openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

/* Return a detached mount of the directory @name, which belongs to the container's root user if it is new. */
static int clone_own_dir(int parent, const char *name, bool is_on_disk)
{
	const struct gn_container_ids *ids = gn_containers_ids();
	const bool is_new = parent >= 0 && faccessat(parent, name, F_OK, 0) < 0;
	GN_CLEANUP(gn_close_p) int dir = open_dir(parent, name, 0755);

	/* On NFS, root may not give a directory away. Its parent protects it then. */
	if (dir >= 0 && is_new &&
	    fchmod(dir, fchown(dir, gn_id_on_machine(&ids->users, 0), gn_id_on_machine(&ids->groups, 0))
				? 0777
				: 0755) < 0)
		return -errno;
	return dir >= 0 && is_on_disk ? gn_shm_clone(dir, ".") : gn_mount_clone_fd(dir);
}

/* A container can create set-user-ID files, so only the user of the run may enter the directories that hold
 * its files. No container sees these directories themselves. */
static int open_own_dir(const struct gn_stage *s, int top)
{
	GN_CLEANUP(gn_close_p) int nodes = open_dir(top, "nodes", 0755);
	GN_CLEANUP(gn_close_p) int node = open_dir(nodes, s->t->nodes[s->node].name, 0755);

	return open_dir(node, "container", 0700);
}

bool gn_volume_is_shared(const struct gn_topology *t, uint32_t node, const struct gn_volume *volume)
{
	for (uint32_t v = 0; volume->type == GN_VOLUME_MANAGED && volume->source && v < t->n_nodes; v++) {
		const struct gn_container *c = v == node ? NULL : gn_container_of(t, v);

		for (uint32_t i = 0; c && i < c->n_volumes; i++)
			if (c->volumes[i].type == GN_VOLUME_MANAGED && c->volumes[i].source &&
			    !strcmp(c->volumes[i].source, volume->source))
				return true;
	}
	return false;
}

/* Return whether the volume @v, or the overlay if that is NULL, is on the node's real disk. */
static bool is_on_disk(const struct gn_stage *s, const struct gn_volume *v)
{
	return gn_has_real_disk(s->t, s->node) &&
	       (!v || (v->type == GN_VOLUME_MANAGED && !gn_volume_is_shared(s->t, s->node, v)));
}

/* Return a detached mount for the volume of @m, or for /state if @m is NULL. */
static int open_storage(const struct gn_stage *s, int result, const struct gn_container_mount *m)
{
	const bool has_disk = is_on_disk(s, m ? &m->v : NULL);
	GN_CLEANUP(gn_close_p) int top = has_disk ? gn_shm_open_disk(s->t->nodes[s->node].name) : dup(result);
	GN_CLEANUP(gn_close_p) int own = open_own_dir(s, top);

	if (!m)
		return clone_own_dir(own, "overlay", has_disk);
	GN_CLEANUP(gn_close_p) int volumes = open_dir(m->v.source ? top : own, "volumes", 0700);
	GN_CLEANUP(gn_free_p) char *number = gn_format("%td", m - s->mounts);

	return clone_own_dir(volumes, m->v.source ?: number, has_disk);
}

/* ---- opening the sources ---- */

/* The IDs of root's containers own nothing on the machine. Through this mount, every owner has the same
 * number in the container as on the disk, as in Docker. */
static void map_owners(struct gn_stage *s, const struct gn_container_mount *m, int userns)
{
	struct mount_attr a = { .attr_set = MOUNT_ATTR_IDMAP, .userns_fd = (uint64_t)userns };
	const int r =
		mount_setattr(m->tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &a, sizeof(a)) < 0 ? -errno : 0;
	struct gn_err why;

	if (r == 0)
		return;
	gn_fail(&why, r,
		"the container has only the permissions of \"others\" in %s, because an ID-mapped mount is not "
		"possible there (%s); grant access with chmod, or run gossipnet as the owner",
		m->v.source, strerror(-r));
	gn_stage_warn(s, GN_WARNED_ID_MAP, why.text);
}

static bool is_private(int dir, const char *name)
{
	struct stat st;

	return fstatat(dir, name, &st, AT_EMPTY_PATH) == 0 && (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)) &&
	       !(st.st_mode & S_IROTH);
}

/* Without an ID map, root's containers cannot read a private source, or a directory's private entries. */
static void warn_of_private(struct gn_stage *s, const struct gn_container_mount *m)
{
	DIR *dir = opendir(m->v.source);
	bool found = is_private(m->tree, "");
	struct gn_err why;

	for (const struct dirent *e; dir && !found && (e = readdir(dir));)
		found = strcmp(e->d_name, "..") && is_private(dirfd(dir), e->d_name);
	if (dir)
		closedir(dir);
	gn_fail(&why, 0,
		"the container cannot read the private files of %s, which is outside the project; copy them into "
		"the project, or run gossipnet as their owner",
		m->v.source);
	if (found)
		gn_stage_warn(s, GN_WARNED_ID_MAP, why.text);
}

/* Planning has checked the real path, so a symbolic link in it is a later change. */
static int open_bind(struct gn_stage *s, struct gn_container_mount *m, int userns, struct gn_err *err)
{
	const struct gn_volume *v = &m->v;
	const bool is_granted = m->role == GN_MOUNT_VOLUME && (v->in_project || !v->read_only);
	const struct open_how how = { .flags = O_PATH | O_CLOEXEC,
				      .resolve = m->role == GN_MOUNT_DEVICE ? 0 : RESOLVE_NO_SYMLINKS };
	GN_CLEANUP(gn_free_p) char *path = gn_bind_mount_path(v->source);
	long fd = syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof(how));

	if (fd < 0 && errno == ENOENT && v->create) {
		const int r = gn_mkdir_parents(path, err);

		if (r < 0)
			return r;
		fd = syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof(how));
	}
	GN_CLEANUP(gn_close_p) int source = fd < 0 ? -errno : (int)fd;

	m->tree = gn_mount_clone_fd(source);
	if (m->tree < 0)
		return gn_fail(err, m->tree, "cannot mount %s at %s: %s; correct the source of the volume",
			       v->source, v->target, strerror(-m->tree));
	if (gn_containers_are_in_guest()) /* every owner has its own number there */
		return 0;
	if (is_granted && !geteuid())
		map_owners(s, m, userns);
	else if (m->role == GN_MOUNT_VOLUME && !geteuid())
		warn_of_private(s, m);
	return 0;
}

static int read_file(const struct gn_stage *s, struct gn_container_mount *m, struct gn_err *err)
{
	struct gn_program_user u;
	int r = gn_program_user(s->t->nodes[s->node].program, 0, &u, err);

	if (r == 0 && (r = gn_program_file_read(s->t, s->node, m->v.source, &u, &m->text, &m->size)) < 0)
		gn_fail(err, r, "cannot read %s as user %u: %s", m->v.source, u.uid, strerror(-r));
	return r;
}

int gn_sources_open(struct gn_stage *s, const char *result, int userns, struct gn_err *err)
{
	const char *name = s->t->nodes[s->node].name;
	GN_CLEANUP(gn_close_p) int top = open(result, O_PATH | O_DIRECTORY | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int own = open_own_dir(s, top < 0 ? -errno : top);
	GN_CLEANUP(gn_close_p) int state = own < 0 ? own : open_storage(s, top, NULL);
	int r = 0;

	if (state < 0)
		return gn_fail(err, state, "cannot create %s/nodes/%s/container: %s", result, name,
			       strerror(-state));
	for (uint32_t i = 0; r >= 0 && i < s->n_mounts; i++) {
		struct gn_container_mount *m = &s->mounts[i];

		if (m->role == GN_MOUNT_FILE)
			r = read_file(s, m, err);
		else if (m->v.type == GN_VOLUME_BIND)
			r = open_bind(s, m, userns, err);
		else if (m->v.type == GN_VOLUME_MANAGED && (r = m->tree = open_storage(s, top, m)) < 0)
			gn_fail(err, r, "cannot create the volume for %s: %s", m->v.target, strerror(-r));
	}
	return r < 0 ? r : gn_steal_fd(&state);
}

/* ---- attaching the sources ---- */

/* Hide the result directory in the bind mount at @at, because the run writes there with its own privileges.
 * The directories above it become mount points, which the container cannot rename. */
static int hide_result(struct gn_stage *s, const char *at, const char *source, const char *result)
{
	const size_t n = strcmp(source, "/") ? strlen(source) : 0;

	if (n && !gn_is_below(result, source))
		return 0;
	char *path = gn_arena_format(&s->arena, "%s%s", at, result + n);
	int r = 0;

	for (char *slash = path + strlen(at); r == 0 && *slash && (slash = strchr(slash + 1, '/'));) {
		*slash = '\0';
		r = mount(path, path, NULL, MS_BIND | MS_REC, NULL) < 0 ? -errno : 0;
		*slash = '/';
	}
	if (r == 0 && mount("tmpfs", path, "tmpfs", MS_RDONLY, "mode=755") < 0)
		r = -errno;
	return r == -EACCES ? 0 : r; /* the container cannot reach the directory either */
}

static int attach(struct gn_stage *s, uint32_t i, const char *result, uid_t user)
{
	const struct gn_container_mount *m = &s->mounts[i];
	GN_CLEANUP(gn_close_p) int stage = open("/", O_PATH | O_CLOEXEC);
	char at[32];

	snprintf(at, sizeof(at), "/sources/%u", i);
	if (m->role == GN_MOUNT_FILE) {
		const int r = gn_stage_write(at, m->text, m->size, m->v.mode);

		return r == 0 && chown(at, user, (gid_t)-1) < 0 && errno != EINVAL ? -errno : r;
	}
	if (m->role == GN_MOUNT_NAMES || m->v.type == GN_VOLUME_TMPFS)
		return 0;
	if (m->v.type == GN_VOLUME_TEXT) {
		const int r = gn_stage_write(at, m->v.source, strlen(m->v.source), m->v.mode);

		return r == 0 && chown(at, m->v.uid, m->v.gid) < 0 && errno != EINVAL ? -errno : r;
	}
	const int r = gn_root_attach(
		gn_mount_restrict(m->tree, m->role == GN_MOUNT_DEVICE ? 0 : MOUNT_ATTR_NODEV), stage, at);

	return r == 0 && m->v.type == GN_VOLUME_BIND && !gn_containers_are_in_guest()
		       ? hide_result(s, at, m->v.source, result)
		       : r;
}

int gn_sources_attach(struct gn_stage *s, const char *result, struct gn_err *err)
{
	const uid_t user = gn_settings_guess_user(s);

	for (uint32_t i = 0; i < s->n_mounts; i++) {
		const int r = attach(s, i, result, user);

		if (r < 0)
			return gn_fail(err, r, "cannot prepare the mount at %s: %s", s->mounts[i].v.target,
				       strerror(-r));
	}
	return 0;
}

static int replace_mount(int tree, const char *at)
{
	umount2(at, MNT_DETACH);
	return tree < 0 ? tree : gn_mount_attach(tree, at);
}

int gn_container_replace_disk(const struct gn_topology *t, uint32_t node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int stage = gn_container_open_stage(node, err);
	struct gn_stage s;
	char at[GN_STAGE_PATH_MAX];
	int r = stage < 0 ? stage : gn_stage_init(&s, t, node, err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_close_p) int state = open_storage(&s, -1, NULL);

	for (struct gn_container_mount *m = s.mounts; m < s.mounts + s.n_mounts; m++)
		m->tree = is_on_disk(&s, &m->v) ? open_storage(&s, -1, m) : -1;
	r = gn_stage_reenter(&s, stage, err);
	if (r < 0)
		return r;
	umount2("/overlay", MNT_DETACH);
	r = replace_mount(state, "/state");
	for (uint32_t i = 0; r == 0 && i < s.n_mounts; i++) {
		snprintf(at, sizeof(at), "/sources/%u", i);
		r = is_on_disk(&s, &s.mounts[i].v) ? replace_mount(s.mounts[i].tree, at) : 0;
	}
	if (r < 0)
		return gn_fail(err, r, "cannot mount the container's disk again: %s", strerror(-r));
	return gn_root_mount_overlay(&s, err) ?: gn_root_assemble(&s, err);
}
