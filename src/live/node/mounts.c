/* SPDX-License-Identifier: MIT */
#include "live/node/mounts.h"

#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "live/node/enter.h"
#include "live/node/files.h"
#include "live/node/shared.h"
#include "live/node/shm.h"
#include "store/tree.h"
#include "topo/disk_access.h"
#include "util/mount.h"
#include "util/privileges.h"

/* The private directories: the name in the node's directory of the result, and the mount point in the
 * node. */
static const struct private_dir {
	const char *name, *at;
	mode_t mode;
} private_dirs[] = {
	{ "tmp", "/tmp", 01777 },	  { "run", "/run", 0755 },
	{ "var-tmp", "/var/tmp", 01777 }, { "var-lib", "/var/lib", 0755 },
	{ "var-log", "/var/log", 0755 },  { GN_SHM_IN_RESULT, "/dev/shm", 01777 },
};

/* The directories of a real disk, which cover the private ones. */
static const struct private_dir disk_dirs[] = {
	{ "tmp", "/tmp", 01777 },
	{ "var-tmp", "/var/tmp", 01777 },
	{ "var-lib", "/var/lib", 0755 },
	{ "var-log", "/var/log", 0755 },
	{ "run/home", GN_PROGRAM_HOME, 0755 },
};

/* Detached mounts, cloned while the whole host file system is still visible. */
struct mounts {
	int dir, start, self;
	int private_dirs[GN_ARRAY_LEN(private_dirs)], disk_dirs[GN_ARRAY_LEN(disk_dirs)];
	size_t n_disk_dirs; /* 0 without a real disk */
	int *writable;	    /* one per entry of the program's `writable:` */
	size_t n_writable, cap_writable;
	struct gn_program_files files;
};

/* Return the one of the @n @dirs that contains @path, or NULL. @ret_rest receives the rest of @path. */
static const struct private_dir *find_dir(const struct private_dir *dirs, size_t n, const char *path,
					  const char **ret_rest)
{
	for (const struct private_dir *d = dirs; d < dirs + n; d++) {
		if (!gn_is_below(path, d->at))
			continue;
		path += strlen(d->at);
		*ret_rest = path + (*path == '/');
		return d;
	}
	return NULL;
}

static const struct private_dir *private_dir_of(const char *path, const char **ret_rest)
{
	return find_dir(private_dirs, GN_ARRAY_LEN(private_dirs), path, ret_rest);
}

static struct gn_file_target target_of(const struct mounts *m, const char *path)
{
	const char *rest = NULL;
	const struct private_dir *d = private_dir_of(path, &rest);
	const struct private_dir *on_disk = find_dir(disk_dirs, m->n_disk_dirs, path, &rest);

	if (on_disk)
		return (struct gn_file_target){ m->disk_dirs[on_disk - disk_dirs], rest, true };
	return (struct gn_file_target){ d ? m->private_dirs[d - private_dirs] : -1, rest, false };
}

const char *gn_private_dir(size_t i, const char **ret_at)
{
	if (i >= GN_ARRAY_LEN(private_dirs))
		return NULL;
	*ret_at = private_dirs[i].at;
	return private_dirs[i].name;
}

const char *gn_disk_dir(size_t i, const char **ret_at)
{
	if (i >= GN_ARRAY_LEN(disk_dirs))
		return NULL;
	*ret_at = disk_dirs[i].at;
	return disk_dirs[i].name;
}

bool gn_program_may_have_stored(const struct gn_topology *t, uint32_t node, const char *result_dir)
{
	const struct gn_program *program = t->nodes[node].program;
	bool may = program->container || (program->writable && *program->writable);

	for (size_t i = 0; !may && i < GN_ARRAY_LEN(private_dirs); i++) {
		/* Outside the home directory, /run holds gossipnet's own files. */
		const char *name = strcmp(private_dirs[i].name, "run") ? private_dirs[i].name : "run/home";
		GN_CLEANUP(gn_free_p)
		char *dir = gn_format("%s/nodes/%s/%s", result_dir, t->nodes[node].name, name);

		may = gn_tree_may_have_files(dir);
	}
	return may;
}

/* ---- links in /etc ---- */

/* The symbolic links in /etc to files that the private directories hide, such as settings that a service of
 * the machine generates in /run. A link to a directory leads to the node's own, as a program expects of
 * /etc/httpd/logs. */
static struct {
	char **paths;
	size_t n, cap;
	bool are_known;
} hidden_links;

static bool leads_to_hidden_file(const char *link)
{
	char target[PATH_MAX] = "";
	bool is_candidate = false;
	const char *rest;
	struct stat st;

	if (readlink(link, target, sizeof(target) - 1) < 0)
		return false;
	for (size_t i = 0; i < GN_ARRAY_LEN(private_dirs); i++)
		is_candidate |= strstr(target, private_dirs[i].at) != NULL;
	GN_CLEANUP(gn_free_p) char *real = is_candidate ? realpath(link, NULL) : NULL;

	return real && (private_dir_of(real, &rest) || private_dir_of(target, &rest)) && !stat(real, &st) &&
	       S_ISREG(st.st_mode);
}

/* GN_WALK() would open each of thousands of entries, which takes seconds in the guest kernel. */
static void find_links_in(const char *path)
{
	DIR *dir = opendir(path);

	for (const struct dirent *e; dir && (e = readdir(dir));) {
		GN_CLEANUP(gn_free_p) char *entry = gn_format("%s/%s", path, e->d_name);
		struct stat st;
		const int type =
			e->d_type == DT_UNKNOWN && !lstat(entry, &st) ? IFTODT(st.st_mode) : e->d_type;

		if (type == DT_DIR && strcmp(e->d_name, ".") && strcmp(e->d_name, ".."))
			find_links_in(entry);
		else if (type == DT_LNK && leads_to_hidden_file(entry))
			*GN_APPEND(hidden_links.paths, hidden_links.n, hidden_links.cap) =
				gn_steal_ptr(&entry);
	}
	if (dir)
		closedir(dir);
}

void gn_node_mounts_find_links(void)
{
	if (!hidden_links.are_known)
		find_links_in("/etc");
	hidden_links.are_known = true;
}

/* Mount each file over its link, unless the user could not read it on the machine either. A file that
 * gossipnet generates has already covered its link. */
static int mount_linked_files(const struct gn_program_user *u, struct gn_err *err)
{
	for (size_t i = 0; i < hidden_links.n; i++) {
		const char *link = hidden_links.paths[i];

		if (!leads_to_hidden_file(link))
			continue;
		gn_set_effective_user(u->uid, u->gid);
		const bool is_readable = faccessat(AT_FDCWD, link, R_OK, AT_EACCESS) == 0;

		gn_restore_root();
		if (!is_readable)
			continue;
		GN_CLEANUP(gn_close_p) int tree = gn_mount_clone(link);
		const int r = gn_mount_over_file(tree, link);

		if (r < 0)
			return gn_fail(err, r, "cannot mount the target of the link %s in the node: %s", link,
				       strerror(-r));
	}
	return 0;
}

/* ---- mounts ---- */

/* A mount point is at the real path, such as /run/x for /var/run/x. */
bool gn_leads_to_mount(const struct gn_program *program, const char *path)
{
	char real[PATH_MAX];

	for (gn_strv writable = program->writable; *writable; writable++)
		if (gn_is_below(realpath(*writable, real) ?: *writable, path))
			return true;
	return gn_is_below(program->directory, path) || gn_is_below(GN_PROGRAM_OWN_BIN "/gossipnet", path) ||
	       gn_is_below(GN_INTERCEPT_DIR, path) || gn_is_below(GN_PROGRAM_INBOX, path) ||
	       (program->disk && !strcmp(path, GN_PROGRAM_HOME));
}

bool gn_may_write_etc(const struct gn_program *program)
{
	char real[PATH_MAX];

	for (gn_strv writable = program->writable; *writable; writable++)
		if (realpath(*writable, real) && !strcmp(real, "/etc"))
			return true;
	return false;
}

bool gn_is_exposed_mount_point(const char *path)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_real_parent(path);
	const char *rest;

	return dir && !gn_is_below(dir, "/etc") && !private_dir_of(path, &rest);
}

/* If the topology file is directly in a directory like /tmp, commands keep their private /tmp and see the
 * host's at /run/folder. */
const char *gn_node_work_dir(const struct gn_topology *t, uint32_t node)
{
	const char *dir = gn_exec_settings(t, node)->directory, *rest;

	return !t->nodes[node].program && private_dir_of(dir, &rest) && !*rest ? "/run/folder" : dir;
}

static int make_dir(int at, const char *path, mode_t mode, const struct gn_program_user *u)
{
	if (mkdirat(at, path, 0700) < 0 && errno != EEXIST)
		return -errno;
	/* A program whose `writable` paths include the result can have replaced the directory with a link. */
	GN_CLEANUP(gn_close_p) int fd = openat(at, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 || (fchown(fd, u->uid, u->gid) < 0 && errno != EPERM && errno != EINVAL))
		return -errno;
	return fchmod(fd, mode) < 0 ? -errno : 0;
}

/* The directories are created again if a power loss has undone that. Return: 0 or -errno. */
static int clone_disk_dirs(const char *node, const struct gn_program_user *u, struct mounts *ret)
{
	GN_CLEANUP(gn_close_p) int top = gn_shm_open_disk(node);

	for (const struct private_dir *d = disk_dirs; d < disk_dirs + GN_ARRAY_LEN(disk_dirs); d++) {
		GN_CLEANUP(gn_free_p)
		char *path = gn_format("/proc/self/fd/%d/nodes/%s/%s", top, node, d->name);
		const char *on_disk = strstr(path, "nodes/");

		gn_make_parent_dirs_for(path, u);
		const int tree = make_dir(top, on_disk, d->mode, u) ?: gn_shm_clone(top, on_disk);

		if (tree < 0)
			return tree;
		ret->disk_dirs[ret->n_disk_dirs++] = tree;
	}
	return 0;
}

static int mount_disk_dirs(const struct mounts *m, const struct gn_program_user *u)
{
	int r = 0;

	if (m->n_disk_dirs)
		gn_make_parent_dirs_for(GN_PROGRAM_HOME "/", u);
	for (size_t i = 0; r == 0 && i < m->n_disk_dirs; i++)
		r = access(disk_dirs[i].at, F_OK) ? 0 : gn_mount_attach(m->disk_dirs[i], disk_dirs[i].at);
	return r;
}

/* If a private directory hides the program's working directory, mount the latter again, read-only. */
static int restore_work_dir(int tree, const char *path, const struct gn_program_user *u)
{
	const char *rest;

	if (tree < 0 || !private_dir_of(path, &rest))
		return 0;
	if (gn_mount_read_only(tree, "") < 0)
		return -errno;
	gn_make_parent_dirs_for(path, u);
	mkdir(path, 0755);
	return gn_mount_attach(tree, path);
}

/* Make the gossipnet executable available in the node, unless its file has been replaced since the start. */
static int mount_self(int self, const struct gn_program_user *u, struct gn_err *err)
{
	static const char path[] = GN_PROGRAM_OWN_BIN "/gossipnet";

	if (self < 0)
		return 0;
	gn_make_parent_dirs_for(path, u);
	gn_set_effective_user(u->uid, u->gid);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0755);

	gn_restore_root();
	const int r = fd < 0 ? -errno : gn_mount_attach(self, path);

	return r < 0 ? gn_fail(err, r, "cannot mount %s in the node: %s", path, strerror(-r)) : 0;
}

static int mount_inbox(const char *node, const struct gn_program_user *u, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int tree = gn_shm_clone_inbox(node);

	gn_make_parent_dirs_for(GN_PROGRAM_INBOX "/", u);
	const int r = tree < 0 ? tree : gn_mount_attach(tree, GN_PROGRAM_INBOX);

	return r < 0 ? gn_fail(err, r, "cannot mount %s: %s", GN_PROGRAM_INBOX, strerror(-r)) : 0;
}

/* Make the host file system read-only, then mount the node's private directories. */
static int mount_private_dirs(const struct mounts *t, const char *dir, const struct gn_program_user *u,
			      struct gn_err *err)
{
	int r = gn_mount_read_only(AT_FDCWD, "/");

	if (r < 0)
		return gn_fail(err, r, "cannot make the host file system read-only for the node: %s",
			       strerror(-r));
	for (size_t i = 0; i < GN_ARRAY_LEN(private_dirs); i++) {
		r = gn_mount_attach(t->private_dirs[i], private_dirs[i].at);
		if (r < 0 && r != -ENOENT) /* a mount point may not exist on this system */
			return gn_fail(err, r, "cannot mount the node's private %s: %s", private_dirs[i].at,
				       strerror(-r));
	}
	r = mount_disk_dirs(t, u);
	if (r < 0)
		return gn_fail(err, r, "cannot mount the node's disk: %s", strerror(-r));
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
	const char *name = t->nodes[node].name;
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
		const bool is_shm = !strcmp(private_dirs[i].name, GN_SHM_IN_RESULT);

		r = make_dir(AT_FDCWD, own, private_dirs[i].mode, u);
		if (r == 0 && is_shm)
			r = make_dir(gn_shm_top(), name, private_dirs[i].mode, u);
		ret->private_dirs[i] = r < 0	? r
				       : is_shm ? gn_shm_clone(gn_shm_top(), name)
						: gn_mount_clone(own);
		if (ret->private_dirs[i] < 0)
			return gn_fail(err, ret->private_dirs[i],
				       "cannot set up the node's private directory %s/%s: %s", dir,
				       private_dirs[i].name, strerror(-ret->private_dirs[i]));
	}
	r = program->disk ? clone_disk_dirs(name, u, ret) : 0;
	if (r < 0)
		return gn_fail(err, r, "cannot set up the directories on the node's disk: %s", strerror(-r));
	for (gn_strv path = program->writable; *path; path++) {
		r = gn_mount_clone(*path);
		if (r < 0)
			return gn_fail(err, r, "cannot bind-mount the writable path %s: %s", *path,
				       strerror(-r));
		*GN_APPEND(ret->writable, ret->n_writable, ret->cap_writable) = r;
	}
	GN_CLEANUP(gn_free_p)
	struct gn_file_target *targets = gn_alloc(program->n_files + 1, sizeof(*targets));

	for (uint32_t i = 0; i < program->n_files; i++)
		targets[i] = target_of(ret, program->files[i].name);
	return gn_program_files_prepare(t, node, dir, targets, u, &ret->files, err);
}

/* The detached mounts are closed with all other descriptors when the program starts. */
int gn_node_mounts_setup(const struct gn_topology *t, uint32_t node, const char *dir,
			 const struct gn_program_user *u, int hosts, int *ret, struct gn_err *err)
{
	const struct gn_program *program = gn_exec_settings(t, node);
	struct mounts mounts = { .start = -1 };
	GN_CLEANUP(gn_close_p) int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	flock(lock, LOCK_EX); /* a fault on files may enter the node while its supervisor does */
	const bool writes_etc = gn_may_write_etc(program); /* the clone of /etc then needs the node's files */
	int r = writes_etc ? gn_hosts_mount(hosts, t->nodes[node].name, GN_ETC_UNCOVERED, err) : 0;

	if (r == 0)
		r = clone_all(t, node, dir, u, &mounts, err);
	if (r == 0 && !writes_etc)
		r = gn_hosts_mount(hosts, t->nodes[node].name, GN_ETC_OVERLAY, err);
	if (r == 0)
		r = mount_linked_files(u, err);
	if (r == 0)
		r = gn_program_files_mount(program, &mounts.files, err);
	if (r == 0)
		r = mount_private_dirs(&mounts, gn_node_work_dir(t, node), u, err);
	if (r == 0 && t->nodes[node].program)
		r = mount_inbox(t->nodes[node].name, u, err);
	for (size_t i = 0; r == 0 && i < mounts.n_writable; i++) {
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

/* A node that can lose power on a real disk has no `writable` paths. */
int gn_node_mounts_replace_disk(const struct gn_topology *t, uint32_t node, int namespace, struct gn_err *err)
{
	const struct gn_node *n = &t->nodes[node];
	const char *dir = n->program->directory, *rest;
	struct gn_program_user u = { 0 };
	struct mounts m = { .start = gn_mount_clone(dir) };
	int r = gn_program_user(n->program, gn_runner_of(t, node), &u, err)
			?: clone_disk_dirs(n->name, &u, &m);

	if (r == 0 && setns(namespace, CLONE_NEWNS) < 0)
		r = -errno;
	for (size_t i = 0; r == 0 && i < m.n_disk_dirs; i++)
		for (int mounts = strcmp(dir, disk_dirs[i].at) ? 1 : 2; mounts--;)
			umount2(disk_dirs[i].at, MNT_DETACH | UMOUNT_NOFOLLOW);
	if (r == 0)
		r = mount_disk_dirs(&m, &u);
	if (r == 0 && find_dir(disk_dirs, m.n_disk_dirs, dir, &rest))
		r = restore_work_dir(m.start, dir, &u);
	return r < 0 ? gn_fail(err, r, "cannot mount its disk again: %s", strerror(-r)) : 0;
}
