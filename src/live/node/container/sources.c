/* SPDX-License-Identifier: MIT */
/* The sources of a container's mounts: volumes in the result directory, paths of the machine, and texts. */
#include <linux/openat2.h>
#include <sched.h>
#include <string.h>
#include <sys/stat.h>

#include "live/node/container/stage.h"
#include "live/node/program/files.h"
#include "store/directory.h"
#include "util/spawn.h"
#include "util/sysctl.h"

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
static int clone_own_dir(int parent, const char *name)
{
	const struct gn_container_ids *ids = gn_containers_ids();
	const bool is_new = parent >= 0 && faccessat(parent, name, F_OK, 0) < 0;
	GN_CLEANUP(gn_close_p) int dir = open_dir(parent, name, 0755);

	/* On NFS, root may not give a directory away. Its parent protects it then. */
	if (dir >= 0 && is_new &&
	    fchmod(dir, fchown(dir, ids->users.root, ids->groups.root) ? 0777 : 0755) < 0)
		return -errno;
	return gn_mount_clone_fd(dir);
}

/* A container can create set-user-ID files, so only the user of the run may enter the directories that hold
 * its files. No container sees these directories themselves. */
static int open_volume(int result, int own, const struct gn_volume *v, uint32_t index)
{
	GN_CLEANUP(gn_close_p) int volumes = open_dir(v->source ? result : own, "volumes", 0700);
	char number[16];

	snprintf(number, sizeof(number), "%u", index);
	return clone_own_dir(volumes, v->source ? v->source : number);
}

/* ---- ID-mapped mounts ---- */

/* Show the files of @owner as those of the container's root user, and keep the numbers of the other owners.
 */
static int write_map(pid_t pid, const char *file, uint32_t owner, const struct gn_id_range *ids)
{
	const uint32_t below = GN_MIN(owner ? owner - 1 : 0, ids->count);
	char path[48], map[128];
	size_t n = (size_t)snprintf(map, sizeof(map), "%u %u 1\n", owner, ids->root);

	if (below)
		n += (size_t)snprintf(map + n, sizeof(map) - n, "1 %u %u\n", ids->first, below);
	if (owner < ids->count)
		snprintf(map + n, sizeof(map) - n, "%u %u %u\n", owner + 1, ids->first + owner,
			 ids->count - owner);
	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	return gn_sysctl_write(path, map);
}

/* Return a user namespace that describes the mapping for a file with the status @st, or -errno. */
static int open_mapping(const struct stat *st)
{
	const struct gn_spawn_options o = { .name = "a child process",
					    .clone_flags = CLONE_NEWUSER,
					    .death_signal = SIGKILL };
	const pid_t holder = gn_spawn(&o, NULL);
	char path[48];

	while (holder == 0)
		pause();
	int r = holder < 0 ? holder : write_map(holder, "uid_map", st->st_uid, &gn_containers_ids()->users);

	if (r == 0)
		r = write_map(holder, "gid_map", st->st_gid, &gn_containers_ids()->groups);
	snprintf(path, sizeof(path), "/proc/%d/ns/user", (int)holder);
	if (r == 0 && (r = open(path, O_RDONLY | O_CLOEXEC)) < 0)
		r = -errno;
	gn_kill_and_reap(holder);
	return r;
}

static int map_ids(int tree, int userns)
{
	struct mount_attr a = { .attr_set = MOUNT_ATTR_IDMAP, .userns_fd = (uint64_t)userns };

	if (tree < 0 || userns < 0)
		return GN_MIN(tree, userns);
	return mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &a, sizeof(a)) < 0 ? -errno : 0;
}

/* The IDs of root's containers own nothing on the machine, so the mount translates them. */
static void map_owner(struct gn_stage *s, struct gn_container_mount *m, int source, int userns)
{
	struct gn_err why;
	struct stat st;
	int r = fstat(source, &st) < 0 ? -errno : 0;
	GN_CLEANUP(gn_close_p) int mapping = r == 0 && st.st_uid ? open_mapping(&st) : -1;

	if (r == 0)
		r = map_ids(m->tree, st.st_uid ? mapping : userns);
	if (r == 0 && st.st_uid) {
		m->owner = st.st_uid;
		m->tree_for_owner = gn_mount_clone_fd(source);
		r = map_ids(m->tree_for_owner, userns);
	}
	if (r == 0)
		return;
	gn_fail(&why, r,
		"the container has only the permissions of \"others\" in %s, because an ID-mapped mount is not "
		"possible there (%s); grant access with chmod, or run gossipnet as the owner",
		m->v.source, strerror(-r));
	gn_stage_warn(s, GN_WARNED_ID_MAP, why.text);
}

/* ---- opening the sources ---- */

/* Planning has checked the real path, so a symbolic link in it is a later change. */
static int open_bind(struct gn_stage *s, struct gn_container_mount *m, int userns, struct gn_err *err)
{
	const struct gn_volume *v = &m->v;
	const bool is_granted = m->role == GN_MOUNT_VOLUME && (v->in_project || !v->read_only);
	const struct open_how how = { .flags = O_PATH | O_CLOEXEC,
				      .resolve = m->role == GN_MOUNT_DEVICE ? 0 : RESOLVE_NO_SYMLINKS };
	long fd = syscall(SYS_openat2, AT_FDCWD, v->source, &how, sizeof(how));

	if (fd < 0 && errno == ENOENT && v->create) {
		GN_CLEANUP(gn_free_p) char *path = gn_strdup(v->source);
		const int r = path ? gn_mkdir_parents(path, err) : gn_fail(err, -ENOMEM, "out of memory");

		if (r < 0)
			return r;
		fd = syscall(SYS_openat2, AT_FDCWD, v->source, &how, sizeof(how));
	}
	GN_CLEANUP(gn_close_p) int source = fd < 0 ? -errno : (int)fd;

	m->tree = gn_mount_clone_fd(source);
	if (m->tree < 0)
		return gn_fail(err, m->tree, "cannot mount %s at %s: %s; correct the source of the volume",
			       v->source, v->target, strerror(-m->tree));
	if (is_granted && !geteuid())
		map_owner(s, m, source, userns);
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
	GN_CLEANUP(gn_close_p) int nodes = open_dir(top < 0 ? -errno : top, "nodes", 0755);
	GN_CLEANUP(gn_close_p) int node = open_dir(nodes, name, 0755);
	GN_CLEANUP(gn_close_p) int own = open_dir(node, "container", 0700);
	GN_CLEANUP(gn_close_p) int state = clone_own_dir(own, "overlay");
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
		else if (m->v.type == GN_VOLUME_MANAGED &&
			 (r = m->tree = open_volume(top, own, &m->v, i)) < 0)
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
	int r = path ? 0 : -ENOMEM;

	for (char *slash = path ? path + strlen(at) : NULL;
	     r == 0 && *slash && (slash = strchr(slash + 1, '/'));) {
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
	if (m->v.type == GN_VOLUME_TEXT)
		return gn_stage_write(at, m->v.source, strlen(m->v.source), m->v.mode);
	const int tree = m->tree_for_owner >= 0 && user == m->owner ? m->tree_for_owner : m->tree;
	const int r = gn_root_attach(
		gn_mount_restrict(tree, m->role == GN_MOUNT_DEVICE ? 0 : MOUNT_ATTR_NODEV), stage, at);

	return r == 0 && m->v.type == GN_VOLUME_BIND ? hide_result(s, at, m->v.source, result) : r;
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
