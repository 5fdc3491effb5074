/* SPDX-License-Identifier: MIT */
#include "live/node/program/mounts.h"

#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "live/node/enter.h"
#include "live/node/program/files.h"
#include "store/tree.h"
#include "util/compat.h"
#include "util/privileges.h"

/* The private directories: the name in the node's directory of the result, and the mount point in the
 * node. */
static const struct private_dir {
	const char *name, *at;
	mode_t mode;
} private_dirs[] = {
	{ "tmp", "/tmp", 01777 },	 { "run", "/run", 0755 },	  { "var-tmp", "/var/tmp", 01777 },
	{ "var-lib", "/var/lib", 0755 }, { "var-log", "/var/log", 0755 }, { "shm", "/dev/shm", 01777 },
};

bool gn_program_may_have_stored(const struct gn_topology *t, uint32_t node, const char *result_dir)
{
	const struct gn_program *program = t->nodes[node].program;
	bool may = program->container || (program->writable && *program->writable);

	for (size_t i = 0; !may && i < GN_ARRAY_LEN(private_dirs); i++) {
		/* Outside the home directory, /run holds gossipnet's own files. */
		const char *name = strcmp(private_dirs[i].name, "run") ? private_dirs[i].name : "run/home";
		GN_CLEANUP(gn_free_p)
		char *dir = gn_format("%s/nodes/%s/%s", result_dir, t->nodes[node].name, name);

		may = !dir || gn_tree_may_have_files(dir);
	}
	return may;
}

/* ---- user ---- */

static uint32_t getenv_u32(const char *variable)
{
	const char *text = getenv(variable);

	return text ? (uint32_t)strtoul(text, NULL, 10) : 0;
}

struct gn_program_user gn_invoking_user(void)
{
	const uid_t uid = geteuid() ? geteuid() : getenv_u32("SUDO_UID");
	const gid_t gid = geteuid() ? getegid() : getenv_u32("SUDO_GID");

	return (struct gn_program_user){ uid, gid || geteuid() ? gid : uid };
}

int gn_program_user(const struct gn_program *program, uint32_t runner, struct gn_program_user *ret,
		    struct gn_err *err)
{
	const struct gn_program_user invoking = gn_invoking_user();
	const struct passwd *named = program->user ? getpwnam(program->user) : NULL;

	if (program->user && !named)
		return gn_fail(err, -EINVAL, "user %s does not exist on this machine", program->user);
	if (named)
		*ret = (struct gn_program_user){ named->pw_uid, named->pw_gid };
	else if (invoking.uid)
		*ret = invoking;
	else
		*ret = (struct gn_program_user){ GN_NODE_UID + runner, GN_NODE_UID + runner };
	return 0;
}

/* EINVAL means that the user namespace does not map these IDs. The process then keeps its IDs, but still
 * drops its capabilities. */
static int switch_ids(const struct gn_program_user *u, struct gn_err *err)
{
	if (setgroups(0, NULL) < 0 && errno != EPERM)
		return gn_fail(err, -errno, "cannot drop the supplementary groups: %m");
	if (setresgid(u->gid, u->gid, u->gid) < 0 && errno != EINVAL)
		return gn_fail(err, -errno, "cannot switch to group %u: %m", u->gid);
	if (setresuid(u->uid, u->uid, u->uid) < 0 && errno != EINVAL)
		return gn_fail(err, -errno, "cannot switch to user %u: %m", u->uid);
	return 0;
}

static int switch_user(const struct gn_program_user *u, bool dumpable, struct gn_err *err)
{
	int r = switch_ids(u, err);

	if (r == 0 && u->uid)
		r = dumpable ? gn_capabilities_drop_but_token(err) : gn_capabilities_drop(err);
	if (r == 0 && u->uid &&
	    (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 || prctl(PR_SET_DUMPABLE, dumpable, 0, 0, 0) < 0))
		r = gn_fail(err, -errno, "cannot drop privileges: %m");
	return r;
}

int gn_program_switch_user(const struct gn_program_user *u, struct gn_err *err)
{
	return switch_user(u, false, err);
}

int gn_program_switch_user_rootless(const struct gn_program_user *u, struct gn_err *err)
{
	prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0);
	return switch_user(u, true, err);
}

const char *gn_private_dir_of(const char *path, const char **ret_rest)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(private_dirs); i++) {
		const size_t n = strlen(private_dirs[i].at);

		if (!gn_is_below(path, private_dirs[i].at))
			continue;
		*ret_rest = path + n + (path[n] == '/');
		return private_dirs[i].name;
	}
	return NULL;
}

const char *gn_private_dir(size_t i, const char **ret_at)
{
	if (i >= GN_ARRAY_LEN(private_dirs))
		return NULL;
	*ret_at = private_dirs[i].at;
	return private_dirs[i].name;
}

/* ---- mounts ---- */

/* If the topology file is directly in a directory like /tmp, commands keep their private /tmp and see the
 * host's at /run/folder. */
const char *gn_node_work_dir(const struct gn_topology *t, uint32_t node)
{
	const char *dir = gn_exec_settings(t, node)->directory, *rest;

	return !t->nodes[node].program && gn_private_dir_of(dir, &rest) && !*rest ? "/run/folder" : dir;
}

int gn_mount_clone(const char *path)
{
	const int fd = open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);

	return fd < 0 ? -errno : fd;
}

int gn_mount_attach(int tree, const char *at)
{
	return move_mount(tree, "", AT_FDCWD, at, MOVE_MOUNT_F_EMPTY_PATH) < 0 ? -errno : 0;
}

static int make_dir(const char *path, mode_t mode, const struct gn_program_user *u)
{
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return -errno;
	/* A program whose `writable` paths include the result can have replaced the directory with a link. */
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 || (fchown(fd, u->uid, u->gid) < 0 && errno != EPERM && errno != EINVAL))
		return -errno;
	return fchmod(fd, mode) < 0 ? -errno : 0;
}

/* Detached mounts, cloned while the whole host file system is still visible. */
struct mounts {
	int dir, start, self;
	int private_dirs[GN_ARRAY_LEN(private_dirs)];
	int *writable; /* one per entry of the program's `writable:` */
	struct gn_program_files files;
};

/* If a private directory hides the program's working directory, mount the latter again, read-only. */
static int restore_work_dir(int tree, const char *path, const struct gn_program_user *u)
{
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };
	const char *rest;

	if (tree < 0 || !gn_private_dir_of(path, &rest))
		return 0;
	if (mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &read_only, sizeof(read_only)) < 0)
		return -errno;
	gn_make_parent_dirs(path, u);
	mkdir(path, 0755);
	return gn_mount_attach(tree, path);
}

/* Make the gossipnet executable available in the node, unless its file has been replaced since the start. */
static int mount_self(int self, const struct gn_program_user *u, struct gn_err *err)
{
	static const char path[] = GN_PROGRAM_OWN_BIN "/gossipnet";

	if (self < 0)
		return 0;
	gn_make_parent_dirs(path, u);
	gn_set_effective_user(u->uid, u->gid);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0755);

	gn_restore_root();
	const int r = fd < 0 ? -errno : gn_mount_attach(self, path);

	return r < 0 ? gn_fail(err, r, "cannot mount %s in the node: %s", path, strerror(-r)) : 0;
}

/* Make the host file system read-only, then mount the node's private directories. */
static int mount_private_dirs(const struct mounts *t, const char *dir, const struct gn_program_user *u,
			      struct gn_err *err)
{
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };
	int r = mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof(read_only)) < 0 ? -errno : 0;

	if (r < 0)
		return gn_fail(err, r, "cannot make the host file system read-only for the node: %s",
			       strerror(-r));
	for (size_t i = 0; i < GN_ARRAY_LEN(private_dirs); i++) {
		r = gn_mount_attach(t->private_dirs[i], private_dirs[i].at);
		if (r < 0 && r != -ENOENT) /* a mount point may not exist on this system */
			return gn_fail(err, r, "cannot mount the node's private %s: %s", private_dirs[i].at,
				       strerror(-r));
	}
	r = mount_self(t->self, u, err);
	if (r < 0)
		return r;
	r = restore_work_dir(t->start, dir, u);
	return r < 0 ? gn_fail(err, r, "cannot mount the working directory %s in the node: %s", dir,
			       strerror(-r))
		     : 0;
}

/* Clone the working directory, which the program's user must be able to read. This often fails for root's
 * directories, because root's programs run as another user. */
static int clone_work_dir(const char *dir, const struct gn_program_user *u, struct gn_err *err)
{
	gn_set_effective_user(u->uid, u->gid);
	int r = faccessat(AT_FDCWD, dir, R_OK | X_OK, AT_EACCESS) < 0 ? -errno : 0;

	gn_restore_root();
	if (r == 0)
		r = gn_mount_clone(dir);
	return r < 0 ? gn_fail(err, r,
			       "cannot access %s: %s (the program runs as user %u); grant access with "
			       "chmod, or run gossipnet with sudo from your own account",
			       dir, strerror(-r), u->uid)
		     : r;
}

static size_t count(gn_strv words)
{
	size_t n = 0;

	while (words[n])
		n++;
	return n;
}

/* Clone the executable by its path, because /proc/self/exe refers to the previous mount namespace. */
static int clone_self(void)
{
	char path[PATH_MAX] = "";

	return readlink("/proc/self/exe", path, sizeof(path) - 1) < 0 ? -errno : gn_mount_clone(path);
}

static int clone_all(const struct gn_topology *t, uint32_t node, const char *dir,
		     const struct gn_program_user *u, struct mounts *ret, struct gn_err *err)
{
	const struct gn_program *program = gn_exec_settings(t, node);
	int r = mkdir(dir, 0755) < 0 && errno != EEXIST ? -errno : 0;

	if (r < 0)
		return gn_fail(err, r, "cannot create the node's directory %s: %s", dir, strerror(-r));
	ret->dir = gn_mount_clone(dir);
	if (ret->dir < 0)
		return gn_fail(err, ret->dir, "cannot bind-mount the node's directory %s: %s", dir,
			       strerror(-ret->dir));
	ret->start = clone_work_dir(program->directory, u, err);
	if (ret->start < 0 && t->nodes[node].program) /* commands can run without it */
		return ret->start;
	ret->self = clone_self();
	for (size_t i = 0; i < GN_ARRAY_LEN(private_dirs); i++) {
		GN_CLEANUP(gn_free_p) char *own = gn_format("%s/%s", dir, private_dirs[i].name);

		r = own ? make_dir(own, private_dirs[i].mode, u) : -ENOMEM;
		ret->private_dirs[i] = r < 0 ? r : gn_mount_clone(own);
		if (ret->private_dirs[i] < 0)
			return gn_fail(err, ret->private_dirs[i],
				       "cannot set up the node's private directory %s/%s: %s", dir,
				       private_dirs[i].name, strerror(-ret->private_dirs[i]));
	}
	ret->writable = calloc(count(program->writable) + 1, sizeof(*ret->writable));
	for (size_t i = 0; ret->writable && program->writable[i]; i++) {
		ret->writable[i] = gn_mount_clone(program->writable[i]);
		if (ret->writable[i] < 0)
			return gn_fail(err, ret->writable[i], "cannot bind-mount the writable path %s: %s",
				       program->writable[i], strerror(-ret->writable[i]));
	}
	return ret->writable ? gn_program_files_prepare(t, node, dir, u, &ret->files, err)
			     : gn_fail(err, -ENOMEM, "out of memory");
}

/* The detached mounts are closed with all other descriptors when the program starts. */
int gn_node_mounts_setup(const struct gn_topology *t, uint32_t node, const char *dir,
			 const struct gn_program_user *u, int hosts, int *ret, struct gn_err *err)
{
	const struct gn_program *program = gn_exec_settings(t, node);
	struct mounts mounts = { .start = -1 };
	int r = clone_all(t, node, dir, u, &mounts, err);

	if (r == 0 && program->n_files) /* an overlay for one of the files may have covered /etc */
		r = gn_hosts_mount(hosts, t->nodes[node].name, err);
	if (r == 0)
		r = gn_program_files_mount(program, &mounts.files, err);
	if (r == 0)
		r = mount_private_dirs(&mounts, gn_node_work_dir(t, node), u, err);
	for (size_t i = 0; r == 0 && program->writable[i]; i++) {
		r = gn_mount_attach(mounts.writable[i], program->writable[i]);
		if (r < 0)
			gn_fail(err, r, "cannot mount the writable path %s in the node: %s",
				program->writable[i], strerror(-r));
	}
	free(mounts.writable);
	/* Mount /proc for this PID namespace. It stays writable, because many programs write to it. */
	if (r == 0 && mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
		r = gn_fail(err, -errno, "cannot mount /proc in the node: %m");
	*ret = mounts.dir;
	return r;
}
