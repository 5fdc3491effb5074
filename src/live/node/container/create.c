/* SPDX-License-Identifier: MIT */
/*
 * Creates the stages and the network namespaces of a run's containers, and holds them in the main process. It
 * also opens the sources of the containers' mounts.
 */
#include <dirent.h>
#include <glob.h>
#include <linux/nsfs.h>
#include <linux/openat2.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "live/net/sysctls.h"
#include "live/node/faults/clock/reach.h"
#include "live/node/faults/setup.h"
#include "live/node/container/stage.h"
#include "live/node/mounts.h"
#include "live/node/shm.h"
#include "store/directory.h"
#include "topo/clock_disk.h"
#include "topo/topology.h"
#include "util/fd_passing.h"
#include "util/spawn.h"
#include "util/sysctl.h"

/* The sources of a container's mounts: volumes in the result directory, paths of the machine, and texts. */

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

/* Without an ID map, root's containers cannot read a private source, or the private entries of a directory.
 */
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
	long fd = syscall(SYS_openat2, AT_FDCWD, v->source, &how, sizeof(how));

	if (fd < 0 && errno == ENOENT && v->create) {
		GN_CLEANUP(gn_free_p) char *path = gn_strdup(v->source);
		const int r = gn_mkdir_parents(path, err);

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

/* With the privileges of the run: create the node's directories, and open the source of each mount. @userns
 * is the containers' user namespace. Return: a detached mount for /state, or -Exxx. */
static int sources_open(struct gn_stage *s, const char *result, int userns, struct gn_err *err)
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

	return r == 0 && m->v.type == GN_VOLUME_BIND ? hide_result(s, at, m->v.source, result) : r;
}

/* Put the sources into the current stage. This needs /overlay. */
static int sources_attach(struct gn_stage *s, const char *result, struct gn_err *err)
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

#define CHECK_INTERVAL (100 * GN_MSEC) /* between checks for an interrupt, which sleep */
#define SYS_ATTRIBUTES (MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC)

static struct {
	int *stages, *networks; /* by node; -1 for a node without a container */
	uint32_t n;
	char holder[16]; /* the main process's name in /proc */
} containers;

/* The task of the child process that creates one container. */
struct task {
	const struct gn_topology *t;
	uint32_t node;
	const char *result;
	int userns, hosts;
	int socket; /* receives the stage and then the network namespace, each with @warned */
	unsigned warned;
};

/* Detached mounts of the parts of the machine that the stage needs, besides the sources. */
struct parts {
	int state, faults;
	int *layers;
};

/* ---- with the privileges of the run ---- */

static int open_layers(struct gn_stage *s, struct parts *p, struct gn_err *err)
{
	p->layers = gn_arena_alloc(&s->arena, s->image->n_layers * sizeof(*p->layers));
	for (uint32_t i = 0; i < s->image->n_layers; i++) {
		const char *path = s->image->layers[i].path;

		p->layers[i] = gn_mount_restrict(gn_mount_clone(path), MOUNT_ATTR_RDONLY);
		if (p->layers[i] < 0)
			return gn_fail(err, p->layers[i], "cannot open the layer %s: %s", path,
				       strerror(-p->layers[i]));
	}
	return 0;
}

static int open_parts(struct gn_stage *s, const struct task *task, struct parts *p, struct gn_err *err)
{
	const struct gn_ulimit *failed = gn_settings_raise_limits(s->container);
	struct gn_err why;

	if (failed) {
		gn_fail(&why, 0,
			"the ulimit %s stays at this session's hard limit, which the run may not raise; raise "
			"it before the run, for example in /etc/security/limits.conf",
			failed->name);
		gn_stage_warn(s, GN_WARNED_ULIMIT, why.text);
	}
	if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return gn_fail(err, -errno, "cannot create a mount namespace for the container: %m");
	p->state = sources_open(s, task->result, task->userns, err);
	const int r = p->state < 0 ? p->state : open_layers(s, p, err);

	return r < 0 ? r : gn_clock_disk_open(&s->t->nodes[s->node], task->result, &p->faults, err);
}

/* ---- as the root user of the container ---- */

/* The network namespace belongs to the containers' user namespace, so that capabilities such as NET_RAW apply
 * to it. Of a host and its sidecars, the first container creates it, and the others get it as @netns. */
static int enter_namespaces(const struct gn_node *n, int userns, int netns, struct gn_err *err)
{
	const char *const ping = "net/ipv4/ping_group_range";
	const struct gn_id_range *ids = &gn_containers_ids()->groups;
	char groups[24];

	if (setns(userns, CLONE_NEWUSER) < 0 || unshare(CLONE_NEWNS | CLONE_NEWUTS) < 0 ||
	    (netns < 0 ? unshare(CLONE_NEWNET) : setns(netns, CLONE_NEWNET)) < 0)
		return gn_fail(err, -errno, "cannot create the namespaces of the container: %m%s",
			       errno == ENOSPC ? "; raise the sysctls user.max_*_namespaces" : "");
	const int r = gn_stage_become_root(err);

	prctl(PR_SET_DUMPABLE, 1, 0, 0, 0); /* gives the files in /proc/self to the new user */
	umask(0);
	gn_sysctls_allow_unprivileged(n);
	snprintf(groups, sizeof(groups), "%u %u", gn_id_in_slot(ids, 0), ids->count);
	if (!gn_sysctl_value(n->sysctls, ping))
		gn_sysctl_write("/proc/sys/net/ipv4/ping_group_range", groups);
	return r;
}

/* Where a new sysfs is forbidden, /sys/class/net shows the interfaces of another namespace. */
static int attach_sys(int stage)
{
	GN_CLEANUP(gn_close_p)
	int cgroups = gn_mount_restrict(gn_mount_clone("/sys/fs/cgroup"), SYS_ATTRIBUTES);
	int r = gn_root_attach(gn_mount_new("sysfs", SYS_ATTRIBUTES, NULL), stage, "/sys");

	if (r < 0)
		r = gn_root_attach(gn_mount_restrict(gn_mount_clone("/sys"), SYS_ATTRIBUTES), stage, "/sys");
	else
		gn_root_attach(gn_steal_fd(&cgroups), stage, "/sys/fs/cgroup");
	gn_root_attach(gn_mount_new("tmpfs", SYS_ATTRIBUTES, NULL), stage, "/sys/firmware");
	return r;
}

static int fill_stage(const struct gn_stage *s, const struct parts *p, int stage)
{
	static const char *const dirs[] = { "etc", "ns", "overlay", "root.0", "root.1", "run", "sources" };
	static const char *const shared[] = { "/dev/null",    "/dev/zero", "/dev/full", "/dev/random",
					      "/dev/urandom", "/dev/tty",  "/proc" };
	char path[32];
	int r = gn_root_attach(p->state, stage, "/state");

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(dirs); i++)
		r = mkdirat(stage, dirs[i], 0755) < 0 ? -errno : 0;
	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(shared); i++)
		r = gn_root_attach(gn_mount_clone(shared[i]), stage, shared[i]);
	for (uint32_t i = 0; r == 0 && i < s->image->n_layers; i++) {
		snprintf(path, sizeof(path), "/layers/%u", i);
		r = gn_root_attach(p->layers[i], stage, path);
	}
	return r < 0 ? r : attach_sys(stage);
}

/* A mount on top of the root is reachable only by descriptor, so the machine's files remain visible until the
 * stage is complete. */
static int enter_stage(const struct gn_stage *s, const struct parts *p, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int stage = gn_mount_new("tmpfs", 0, (const char *[]){ "mode", "755", NULL });
	int r = stage < 0 ? stage : gn_mount_attach(stage, "/");

	if (r == 0)
		r = fill_stage(s, p, stage);
	if (r == 0)
		r = fchdir(stage) < 0 ? -errno : gn_pivot_root();
	return r < 0 ? gn_fail(err, r, "cannot set up the mounts of the container: %s", strerror(-r)) : 0;
}

static int prepare_faults(const struct gn_node *n, int settings, struct gn_err *err)
{
	if (n->prepared & GN_PREPARED_DISK && !gn_containers_ids()->users.count)
		return gn_fail(
			err, -ENOTSUP,
			"disk faults do not work in a container with only one user ID; get subordinate "
			"IDs as `gossipnet doctor` describes, or run as root");
	const int r = gn_clock_disk_mount(n, settings, &(struct gn_program_user){ 0, 0 }, err);

	if (r == 0 && n->program->monotonic_offset &&
	    gn_stage_keep_namespace("time_for_children", "time") < 0)
		return gn_fail(err, -errno, "cannot keep the time namespace of the container: %m");
	return r;
}

/* Refuse a clock fault that cannot reach the program. The caller's root is the container's afterwards. */
static int check_clock(const struct gn_stage *s, struct gn_err *err)
{
	char **command = gn_settings_read_list("/command"), **all = gn_settings_read_list("/environment");
	struct gn_named_text path = { "PATH", "" };
	glob_t found;

	if (!command || !all || chroot("/root") < 0)
		return gn_fail(err, -errno, "cannot inspect the container's program: %m");
	for (; *all; all++)
		if (!strncmp(*all, "PATH=", strlen("PATH=")))
			path.text = *all + strlen("PATH=");
	if (glob("/lib/ld-musl-*", 0, NULL, &found) == 0 && glob("/lib*/ld-linux*", 0, NULL, &found) != 0)
		return gn_fail(
			err, -ENOTSUP,
			"a clock fault cannot reach the image %s: it has musl instead of glibc; use the node "
			"key \"monotonic_offset\" or the action \"pause\" instead",
			s->container->image.text);
	return gn_clock_reaches_command(&(struct gn_program){ .command = (gn_strv)command,
							      .directory = gn_stage_working_dir(s),
							      .environment = &path,
							      .n_environment = 1 },
					err);
}

static int furnish(struct gn_stage *s, const struct task *task, int faults, struct gn_err *err)
{
	const struct gn_node *n = &s->t->nodes[s->node];
	GN_CLEANUP(gn_name_files_done) struct gn_name_files names;
	int r = gn_name_files_read(task->hosts, n->name, &names, err);

	if (r == 0 && (gn_name_files_set_host(&names) < 0 || gn_stage_keep_namespace("uts", "uts") < 0))
		r = gn_fail(err, -errno, "cannot set the container's host name: %m");
	if (r == 0)
		r = gn_stage_write_names(&names, err);
	if (r == 0)
		r = prepare_faults(n, faults, err);
	if (r == 0)
		r = gn_root_mount_overlay(s, err);
	if (r == 0)
		r = sources_attach(s, task->result, err);
	if (r == 0)
		r = gn_root_fill_volumes(s, err);
	if (r == 0)
		r = gn_root_assemble(s, err);
	return r < 0 ? r : gn_settings_write(s, names.host_name, err);
}

static int send_namespace(const struct task *task, unsigned warned, const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd >= 0 && gn_send_with_fd(task->socket, &warned, sizeof(warned), fd)
		       ? 0
		       : gn_fail(err, -errno, "cannot pass on the namespaces of the container: %m");
}

static int create_in_child(const void *context, struct gn_err *err)
{
	const struct task *task = context;
	const struct gn_node *n = &task->t->nodes[task->node];
	struct parts p = { .faults = -1 };
	struct gn_stage s;
	int r = gn_stage_init(&s, task->t, task->node, err);

	s.warned = task->warned;
	if (r == 0)
		r = open_parts(&s, task, &p, err);
	if (r == 0)
		r = enter_namespaces(n, task->userns,
				     containers.networks[gn_network_owner(task->t, task->node)], err);
	if (r == 0)
		r = enter_stage(&s, &p, err);
	if (r == 0)
		r = furnish(&s, task, p.faults, err);
	if (r == 0)
		r = send_namespace(task, s.warned, "/proc/self/ns/mnt", err);
	if (r == 0)
		r = send_namespace(task, s.warned, "/proc/self/ns/net", err);
	return r == 0 && gn_clock_uses_library() ? check_clock(&s, err) : r;
}

/* ---- the main process ---- */

static bool has_local_container(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_container_of(t, v) && gn_is_local(t, v))
			return true;
	return false;
}

static int create_all(struct task *task, int socket, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	gn_time checked = gn_now();

	for (uint32_t v = 0; v < containers.n; v++) {
		if (!gn_container_of(task->t, v) || !gn_is_local(task->t, v))
			continue;
		if (gn_now() > checked + CHECK_INTERVAL) {
			if (!gn_keep_waiting(cancel))
				return gn_fail(err, -EINTR,
					       "interrupted during startup; no result was written");
			checked = gn_now();
		}
		task->node = v;
		int *netns = &containers.networks[gn_network_owner(task->t, v)];
		int r = gn_run_in_child(create_in_child, task, err);

		if (*netns >= 0) /* the child has sent the same namespace again */
			close(gn_steal_fd(netns));
		if (r == 0 &&
		    !(gn_receive_with_fd(socket, &task->warned, sizeof(task->warned),
					 &containers.stages[v]) &&
		      gn_receive_with_fd(socket, &task->warned, sizeof(task->warned), netns) && *netns >= 0))
			r = gn_fail(
				err, -EMFILE,
				"cannot keep the container open; raise the limit of open files (ulimit -n)");
		if (r < 0)
			return gn_wrap(err, r, "node %s", task->t->nodes[v].name);
	}
	return 0;
}

int gn_containers_create(const struct gn_topology *t, const char *result,
			 const struct gn_cancel_check *cancel, struct gn_err *err)
{
	int ends[2];

	if (!has_local_container(t))
		return 0;
	containers.stages = gn_alloc(2 * (size_t)t->n_nodes, sizeof(*containers.stages));
	if (readlink("/proc/self", containers.holder, sizeof(containers.holder) - 1) < 0 ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "cannot create the containers: %m");
	containers.networks = containers.stages + t->n_nodes;
	for (; containers.n < t->n_nodes; containers.n++)
		containers.stages[containers.n] = containers.networks[containers.n] = -1;
	GN_CLEANUP(gn_close_p) int ours = ends[0];
	GN_CLEANUP(gn_close_p) int theirs = ends[1];
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int userns = gn_container_namespace_new(gn_containers_complete_ids(t), err);
	const int r = userns < 0 ? userns : gn_hosts_open(t, &hosts, err);
	struct task task = { .t = t, .result = result, .userns = userns, .hosts = hosts, .socket = theirs };

	return r < 0 ? r : create_all(&task, ours, cancel, err);
}

void gn_containers_destroy(void)
{
	for (uint32_t v = 0; v < containers.n; v++) {
		gn_close_p(&containers.stages[v]);
		gn_close_p(&containers.networks[v]);
	}
	free(containers.stages);
	memset(&containers, 0, sizeof(containers));
}

const int *gn_containers_network_namespaces(void)
{
	return containers.networks;
}

/* The caller may have closed the descriptors that it inherited. */
int gn_container_open_stage(uint32_t node, struct gn_err *err)
{
	char path[64];

	if (node >= containers.n || containers.stages[node] < 0)
		return gn_fail(err, -ENOENT, "the node's container is not on this machine");
	snprintf(path, sizeof(path), "/proc/%s/fd/%d", containers.holder, containers.stages[node]);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? gn_fail(err, -errno, "cannot open the node's container: %m") : fd;
}
