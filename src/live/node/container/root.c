/* SPDX-License-Identifier: MIT */
/* Assembles the root file system of a container: the overlay, and on top of it the volumes, /dev, /sys and
 * the node's cgroups. Empty volumes are filled with the image's files. */
#include <inttypes.h>
#include <linux/magic.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "live/net/sysctls.h"
#include "live/node/container/stage.h"
#include "live/node/shm.h"
#include "topo/disk.h"
#include "util/walk.h"

/* If the directory @to is empty, give it the contents, the owner and the mode of the directory @from. */
static int copy_if_empty(int from, int to)
{
	GN_WALK (w, to, ".", false)
		if (w.depth || w.error)
			return w.error;
	return gn_copy_directory(from, to, true, NULL);
}

#define INERT (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC)

/* ---- the overlay ---- */

/* The layers have short names in the stage, so neither their number nor their paths matter. The kernel
 * refuses a repeated layer, and its upper occurrence hides the lower one completely. Without the option
 * `volatile`, each unmount would write the whole file system of the result to the disk. That option ignores
 * syncs, so a real disk cannot have it. */
static void write_options(const void *context, FILE *f)
{
	const struct gn_stage *s = context;
	const struct gn_image *image = s->image;

	fprintf(f, "userxattr,index=off,%supperdir=/state/upper,workdir=/state/work,lowerdir",
		gn_has_real_disk(s->t, s->node) ? "" : "volatile,");
	for (uint32_t i = image->n_layers; i--;) {
		bool is_repeated = false;

		for (uint32_t above = i + 1; above < image->n_layers; above++)
			is_repeated |= !strcmp(image->layers[above].path, image->layers[i].path);
		if (!is_repeated)
			fprintf(f, "%c%u", i + 1 == image->n_layers ? '=' : ':', i);
	}
}

static int mount_overlay(const char *options)
{
	mkdir("/state/upper", 0755);
	mkdir("/state/work", 0755);
	if (chdir("/layers") < 0 || mount("overlay", "/overlay", "overlay", MS_NODEV, options) < 0)
		return -errno;
	/* The kernel creates directories with mode 0, so their owner could not remove the result. */
	chmod("/state/work/work", 0700);
	chmod("/state/work/work/incompat", 0700);
	chmod("/state/work/work/incompat/volatile", 0700);
	chmod("/state/work/work/incompat/volatile/dirty", 0600);
	return access("/overlay", W_OK) < 0 ? -errno : 0;
}

/* Without this file, glibc resolves a group's name to one member. A mount would hide the image's own file. */
static void add_host_conf(void)
{
	GN_CLEANUP(gn_close_p) int root = open("/overlay", O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int etc = gn_root_make(root, "/etc", true);
	GN_CLEANUP(gn_close_p)
	int fd = openat(etc, "host.conf", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	char **text = fd < 0 ? NULL : gn_stage_read_list("/etc/host.conf");

	if (text && *text)
		dprintf(fd, "%s", *text);
}

/* A power loss must not undo what gossipnet itself has written to a real disk. */
static void make_durable(const struct gn_stage *s)
{
	GN_CLEANUP(gn_close_p) int state = open("/state", O_RDONLY | O_CLOEXEC);

	if (gn_has_real_disk(s->t, s->node))
		syncfs(state);
}

int gn_root_mount_overlay(struct gn_stage *s, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *options = gn_write_to_string(write_options, s);
	int r = mount_overlay(options);

	if (r < 0 && !gn_has_real_disk(s->t, s->node)) {
		umount2("/overlay", MNT_DETACH);
		r = mount("tmpfs", "/state", "tmpfs", 0, "mode=755") < 0 ? -errno : mount_overlay(options);
		if (r == 0)
			gn_stage_warn(
				s, GN_WARNED_UPPER,
				"the file system of the result directory cannot hold an overlay, so the "
				"changes to the roots of containers stay in memory and are not kept; choose "
				"a directory on a local disk with -o");
	}
	if (r < 0)
		return gn_fail(
			err, r,
			"cannot mount the image as an overlay: %s; containers need Linux 5.12 or later "
			"with overlayfs, and an image cache on a local file system",
			strerror(-r));
	mknod("/overlay/.dockerenv", S_IFREG | 0755, 0); /* tells programs that they are in a container */
	if (!s->t->nets)				 /* on networks, the name server resolves groups */
		add_host_conf();
	make_durable(s);
	return 0;
}

/* ---- volumes ---- */

static int open_source(const struct gn_stage *s, uint32_t i)
{
	const struct gn_container_mount *m = &s->mounts[i];
	char path[32];

	snprintf(path, sizeof(path), "/sources/%u", i);
	GN_CLEANUP(gn_close_p)
	int fd = open(m->role == GN_MOUNT_NAMES ? m->v.target : path, O_PATH | O_CLOEXEC);

	return fd < 0 ? -errno : m->v.subpath ? gn_root_make(fd, m->v.subpath, true) : gn_steal_fd(&fd);
}

int gn_root_fill_volumes(struct gn_stage *s, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int root = open("/overlay", O_PATH | O_CLOEXEC);

	for (uint32_t i = 0; i < s->n_mounts; i++) {
		const struct gn_volume *v = &s->mounts[i].v;

		if (v->type != GN_VOLUME_MANAGED || !v->copy)
			continue;
		GN_CLEANUP(gn_close_p) int from = gn_root_open(root, v->target, O_PATH | O_DIRECTORY);
		GN_CLEANUP(gn_close_p) int to = open_source(s, i);
		const int r = from < 0 ? 0 : to < 0 ? to : copy_if_empty(from, to);

		if (r < 0)
			return gn_fail(err, r, "cannot copy the image's %s into its volume: %s", v->target,
				       strerror(-r));
	}
	make_durable(s);
	return 0;
}

static int new_tmpfs(unsigned attributes, mode_t mode, uint64_t size)
{
	char octal[16], bytes[24];

	snprintf(octal, sizeof(octal), "%o", mode);
	snprintf(bytes, sizeof(bytes), "%" PRIu64, size);
	return gn_mount_new("tmpfs", attributes,
			    (const char *[]){ "mode", octal, size ? "size" : NULL, bytes, NULL });
}

/* With only one ID, every user has access anyway. */
static int new_tmpfs_volume(const struct gn_volume *v)
{
	GN_CLEANUP(gn_close_p) int tree = new_tmpfs(MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV, v->mode, v->size);

	if (tree >= 0 && gn_containers_ids()->users.count &&
	    fchownat(tree, "", v->uid, v->gid, AT_EMPTY_PATH) < 0)
		return -errno;
	return gn_steal_fd(&tree);
}

static int clone_source(const struct gn_stage *s, uint32_t i)
{
	const struct gn_volume *v = &s->mounts[i].v;
	const unsigned attributes = v->read_only ? MOUNT_ATTR_RDONLY : 0;

	if (v->type == GN_VOLUME_TMPFS)
		return gn_mount_restrict(new_tmpfs_volume(v), attributes);
	GN_CLEANUP(gn_close_p) int source = open_source(s, i);

	return gn_mount_restrict(gn_mount_clone_fd(source), attributes);
}

/* ---- /dev, /sys and the files of gossipnet ---- */

static int mount_dev(const struct gn_container *c, int root)
{
	static const char *const devices[] = { "/dev/null",   "/dev/zero",    "/dev/full",
					       "/dev/random", "/dev/urandom", "/dev/tty" };
	static const char *const links[][2] = {
		{ "fd", "/proc/self/fd" },	 { "stdin", "/proc/self/fd/0" },
		{ "stdout", "/proc/self/fd/1" }, { "stderr", "/proc/self/fd/2" },
		{ "core", "/proc/kcore" },	 { "ptmx", "pts/ptmx" },
	};
	const char *const pts[] = { "newinstance", "", "ptmxmode", "0666", "mode", "0620", NULL };
	int r = gn_root_attach(new_tmpfs(MOUNT_ATTR_NOSUID, 0755, 64 << 20), root, "/dev");
	GN_CLEANUP(gn_close_p) int dev = r < 0 ? r : gn_root_open(root, "/dev", O_PATH);

	r = GN_MIN(dev, 0);
	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(devices); i++)
		r = gn_root_attach(gn_mount_clone(devices[i]), root, devices[i]);
	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(links); i++)
		r = symlinkat(links[i][1], dev, links[i][0]) < 0 ? -errno : 0;
	if (r == 0)
		r = gn_root_attach(gn_mount_new("devpts", MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC, pts), dev,
				   "pts");
	if (r == 0)
		r = gn_root_attach(new_tmpfs(INERT, 01777, c->shm_size), dev, "shm");
	if (r == 0)
		r = gn_root_attach(gn_mount_new("mqueue", INERT, NULL), dev, "mqueue");
	return r == -ENODEV ? 0 : r; /* the kernel has no message queues */
}

/* The socket of the node API appears and disappears with the supervisor, so its directory is mounted. */
static int mount_own_files(const struct gn_stage *s, int root)
{
	int r = gn_root_attach(gn_mount_restrict(gn_mount_clone("/run"), MOUNT_ATTR_RDONLY), root,
			       GN_CONTAINER_RUN);

	r = r ?: gn_root_attach(gn_mount_clone("/inbox"), root, GN_CONTAINER_INBOX);
	if (r == 0 && s->t->nodes[s->node].prepared)
		r = gn_root_attach(gn_mount_clone(GN_INTERCEPT_DIR), root, GN_INTERCEPT_DIR);
	if (r < 0 || !s->container->has_variables)
		return r;
	/* The usual path is a convenience, which must not create a file on the machine. */
	for (uint32_t i = 0; i < s->n_mounts; i++)
		if (s->mounts[i].v.type == GN_VOLUME_BIND && gn_ends_with(s->mounts[i].v.target, "/run"))
			return 0;
	GN_CLEANUP(gn_close_p) int run = gn_root_make(root, "/run", true);

	if (symlinkat(GN_CONTAINER_API_SOCKET, run, strrchr(GN_API_SOCKET, '/') + 1) < 0)
		errno = 0; /* the environment has the real path */
	return 0;
}

static int mount_all(struct gn_stage *s, int root, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int proc = gn_root_make(root, "/proc", true);
	int r = proc < 0 ? proc : gn_root_attach(gn_mount_clone("/sys"), root, "/sys");

	if (r == 0)
		r = mount_dev(s->container, root);
	if (r < 0)
		return gn_fail(err, r, "cannot mount /proc, /sys and /dev in the container: %s",
			       strerror(-r));
	for (uint32_t i = 0; i < s->n_mounts; i++) {
		r = gn_root_attach(clone_source(s, i), root, s->mounts[i].v.target);
		if (r < 0)
			return gn_fail(err, r, "cannot mount %s in the container: %s%s",
				       s->mounts[i].v.target, strerror(-r),
				       r == -EISDIR || r == -ENOTDIR
					       ? "; mount a file on a file, and a directory on a directory"
				       : r == -EROFS
					       ? "; create the mount point in the read-only volume above it"
					       : "");
	}
	r = mount_own_files(s, root);
	return r < 0 ? gn_fail(err, r, "cannot mount gossipnet's files in the container: %s", strerror(-r))
		     : 0;
}

int gn_root_assemble(struct gn_stage *s, struct gn_err *err)
{
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };
	char at[GN_STAGE_PATH_MAX];
	int r = gn_sysctls_new_ipc_namespace(&s->t->nodes[s->node], err);

	if (r < 0)
		return r;
	gn_stage_clear_spare("/root", at);
	if (gn_stage_keep_namespace("ipc", "ipc") < 0 || mount("/overlay", at, NULL, MS_BIND, NULL) < 0)
		return gn_fail(err, -errno, "cannot mount the container's root: %m");
	GN_CLEANUP(gn_close_p) int root = open(at, O_PATH | O_CLOEXEC);

	r = mount_all(s, root, err);
	if (r < 0)
		return r;
	GN_CLEANUP(gn_close_p) int dir = gn_root_make(root, gn_stage_working_dir(s), true);

	if (dir < 0)
		return gn_fail(err, dir, "cannot create the container's working directory: %s",
			       strerror(-dir));
	if (s->container->read_only &&
	    mount_setattr(root, "", AT_EMPTY_PATH, &read_only, sizeof(read_only)) < 0)
		return gn_fail(err, -errno, "cannot make the container's root read-only: %m");
	r = gn_stage_switch("/root", at);
	return r < 0 ? gn_fail(err, r, "cannot replace the container's root: %s", strerror(-r)) : 0;
}

/* ---- /sys/fs/cgroup ---- */

#define CGROUPS "/sys/fs/cgroup"

/* Mount the cgroup v1 hierarchy with the comma-separated @controllers in @top, under each of their names. */
static void mount_hierarchy(int top, const char *controllers)
{
	GN_CLEANUP(gn_free_p) char *names = gn_strdup(controllers);
	const char *options[33] = { NULL };
	char *rest = names;

	for (size_t n = 0; rest && n + 2 < GN_ARRAY_LEN(options); n += 2) {
		options[n] = strsep(&rest, ",");
		options[n + 1] = "";
		if (strchr(controllers, ',') && symlinkat(controllers, top, options[n]) < 0)
			return;
	}
	gn_root_attach(gn_mount_new("cgroup", INERT | MOUNT_ATTR_RDONLY, options), top, controllers);
}

/* Runtimes append their path in /proc/self/cgroup to the mount point, and scripts read the files at the mount
 * point itself. A cgroup namespace serves both. Where it is forbidden, the machine's cgroups stay visible. */
void gn_root_show_limits(const struct gn_stage *s)
{
	GN_CLEANUP(gn_free_p) char **own = gn_stage_read_list("/proc/self/cgroup");
	GN_CLEANUP(gn_free_p) char *name = gn_format("/node.%s\n", s->t->nodes[s->node].name);
	GN_CLEANUP(gn_close_p) int root = open("/root", O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int old = gn_root_open(root, CGROUPS, O_PATH);
	char controllers[256];
	struct statfs fs;

	for (uint32_t i = 0; i < s->n_mounts; i++)
		if (gn_has_word("/sys /sys/fs " CGROUPS, s->mounts[i].v.target))
			return;
	if (!own || !*own || !strstr(*own, name) || fstatfs(old, &fs) < 0 || fchdir(old) < 0 ||
	    unshare(CLONE_NEWCGROUP) < 0)
		return;
	const bool is_unified = fs.f_type == CGROUP2_SUPER_MAGIC;
	GN_CLEANUP(gn_close_p)
	int top = is_unified ? gn_mount_new("cgroup2", INERT | MOUNT_ATTR_RDONLY, NULL)
			     : new_tmpfs(INERT, 0755, 0);

	gn_stage_keep_namespace("cgroup", "cgroup");
	umount2(".", MNT_DETACH);
	if (gn_root_attach(dup(top), root, CGROUPS) < 0 || is_unified)
		return;
	for (char *rest = *own; rest;)
		if (sscanf(strsep(&rest, "\n"), "%*u:%255[^:]", controllers) == 1 &&
		    !strchr(controllers, '='))
			mount_hierarchy(top, controllers);
	gn_root_attach(gn_mount_new("cgroup2", INERT | MOUNT_ATTR_RDONLY, NULL), top, "unified");
	gn_mount_read_only(top, "");
}
