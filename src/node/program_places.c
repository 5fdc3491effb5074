/* SPDX-License-Identifier: MIT */
#include "node/program_places.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "node/enter.h"
#include "node/program_files.h"
#include "util/privileges.h"
#include "util/save.h"

/* In the result's folder of the node, and in the node. */
static const struct place {
	const char *name, *at;
	mode_t mode;
} places[] = {
	{ "tmp", "/tmp", 01777 },	 { "run", "/run", 0755 },	  { "var-tmp", "/var/tmp", 01777 },
	{ "var-lib", "/var/lib", 0755 }, { "var-log", "/var/log", 0755 }, { "shm", "/dev/shm", 01777 },
};

/* ---- who ---- */

static uint32_t number_in(const char *variable)
{
	const char *text = getenv(variable);

	return text ? (uint32_t)strtoul(text, NULL, 10) : 0;
}

int gn_program_user(const struct gn_program *program, uint32_t runner, struct gn_program_user *ret,
		    struct gn_err *err)
{
	const uid_t uid = geteuid() ? geteuid() : number_in("SUDO_UID");
	const gid_t gid = geteuid() ? getegid() : number_in("SUDO_GID");
	const struct passwd *named = program->user ? getpwnam(program->user) : NULL;

	if (program->user && !named)
		return gn_fail(err, -EINVAL, "there is no user %s", program->user);
	if (named)
		*ret = (struct gn_program_user){ named->pw_uid, named->pw_gid };
	else if (uid)
		*ret = (struct gn_program_user){ uid, gid ? gid : uid };
	else
		*ret = (struct gn_program_user){ GN_NODE_UID + runner, GN_NODE_UID + runner };
	return 0;
}

/* EINVAL: a user namespace without these ids: there is nobody else to become, but no rights are left either.
 */
int gn_program_become(const struct gn_program_user *u, struct gn_err *err)
{
	if (geteuid() == 0 && setgroups(0, NULL) < 0 && errno != EPERM)
		return gn_fail(err, -errno, "setgroups: %m");
	if (setresgid(u->gid, u->gid, u->gid) < 0 && errno != EINVAL)
		return gn_fail(err, -errno, "becoming group %u: %m", u->gid);
	if (setresuid(u->uid, u->uid, u->uid) < 0 && errno != EINVAL)
		return gn_fail(err, -errno, "becoming user %u: %m", u->uid);
	int r = u->uid ? gn_capabilities_drop(err) : 0;

	if (r == 0 && u->uid &&
	    (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 || prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0))
		r = gn_fail(err, -errno, "giving up rights: %m");
	return r;
}

void gn_node_variables(const struct gn_topology *t, uint32_t node, struct gn_node_variables *ret)
{
	const struct in_addr address = { .s_addr = htonl(t->nodes[node].ip) };

	*ret = (struct gn_node_variables){
		.all = { { "NAME", t->nodes[node].name }, { "IP", ret->ip }, { "INDEX", ret->index } }
	};
	inet_ntop(AF_INET, &address, ret->ip, sizeof(ret->ip));
	snprintf(ret->index, sizeof(ret->index), "%u", node - gn_group_of(t, node)->first + 1);
}

bool gn_is_below(const char *path, const char *folder)
{
	const size_t n = strlen(folder);

	return !strncmp(path, folder, n) && (path[n] == '/' || !path[n]);
}

const char *gn_program_place(const char *path, const char **ret_rest)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(places); i++) {
		const size_t n = strlen(places[i].at);

		if (!gn_is_below(path, places[i].at))
			continue;
		*ret_rest = path + n + (path[n] == '/');
		return places[i].name;
	}
	return NULL;
}

/* ---- places ---- */

/* Commands keep their own /tmp when the topology lies in the machine's. */
const char *gn_start_folder(const struct gn_topology *t, uint32_t node)
{
	const char *folder = gn_surroundings(t, node)->folder, *rest;

	return !t->nodes[node].program && gn_program_place(folder, &rest) && !*rest ? "/run/folder" : folder;
}

/* A folder as something that can be put elsewhere. Return: a descriptor or -errno. */
int gn_mount_take(const char *path)
{
	const int fd = open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);

	return fd < 0 ? -errno : fd;
}

int gn_mount_put(int tree, const char *at)
{
	return move_mount(tree, "", AT_FDCWD, at, MOVE_MOUNT_F_EMPTY_PATH) < 0 ? -errno : 0;
}

static int make_folder(const char *path, mode_t mode, const struct gn_program_user *u)
{
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return -errno;
	if (chown(path, u->uid, u->gid) < 0 && errno != EPERM && errno != EINVAL)
		return -errno;
	return chmod(path, mode) < 0 ? -errno : 0;
}

/* What is to be put in its place, taken while all of the machine can be seen. */
struct taken {
	int folder, start, self;
	int places[GN_ARRAY_LEN(places)];
	int *writable; /* by the program's */
	struct gn_program_files files;
};

/* Where the program starts may lie in a place that is covered: it is to be seen again, and only read. */
static int put_back(int tree, const char *path, const struct gn_program_user *u)
{
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };
	const char *rest;

	if (tree < 0 || !gn_program_place(path, &rest))
		return 0;
	if (mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &read_only, sizeof(read_only)) < 0)
		return -errno;
	gn_make_way(path, u);
	mkdir(path, 0755);
	return gn_mount_put(tree, path);
}

/* This program, wherever it lies, is a command there; unless its file has been replaced meanwhile. */
static int put_self(int self, const struct gn_program_user *u, struct gn_err *err)
{
	static const char path[] = GN_PROGRAM_OWN_BIN "/gossipnet";

	if (self < 0)
		return 0;
	gn_make_way(path, u);
	gn_act_as(u->uid, u->gid);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0755);

	gn_act_as_root();
	const int r = fd < 0 ? -errno : gn_mount_put(self, path);

	return r < 0 ? gn_fail(err, r, "%s for a node: %s", path, strerror(-r)) : 0;
}

/* Everything but the node's own places can only be read. */
static int lock_and_put(const struct taken *t, const char *folder, const struct gn_program_user *u,
			struct gn_err *err)
{
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };
	int r = mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof(read_only)) < 0 ? -errno : 0;

	if (r < 0)
		return gn_fail(err, r, "making the machine's files read-only: %s", strerror(-r));
	for (size_t i = 0; i < GN_ARRAY_LEN(places); i++) {
		r = gn_mount_put(t->places[i], places[i].at);
		if (r < 0 && r != -ENOENT) /* not every system has all of them */
			return gn_fail(err, r, "%s for a node: %s", places[i].at, strerror(-r));
	}
	r = put_self(t->self, u, err);
	if (r < 0)
		return r;
	r = put_back(t->start, folder, u);
	return r < 0 ? gn_fail(err, r, "%s for a node: %s", folder, strerror(-r)) : 0;
}

/* What has a limit or a right in each network namespace: some systems do not allow it. */
static void set(const char *path, const char *value)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CLOEXEC);

	if (fd >= 0)
		gn_write_all(fd, value, strlen(value));
}

/* Where the program starts: it must be able to look into it. Root's own folders are closed to others, and
 * root's programs run as others. */
static int take_start(const char *folder, const struct gn_program_user *u, struct gn_err *err)
{
	gn_act_as(u->uid, u->gid);
	int r = faccessat(AT_FDCWD, folder, R_OK | X_OK, AT_EACCESS) < 0 ? -errno : 0;

	gn_act_as_root();
	if (r == 0)
		r = gn_mount_take(folder);
	return r < 0 ? gn_fail(err, r,
			       "%s: %s for user %u, who the program runs as: open it with chmod, or call gossipnet by "
			       "sudo from your own account",
			       folder, strerror(-r), u->uid)
		     : r;
}

static size_t count(gn_words words)
{
	size_t n = 0;

	while (words[n])
		n++;
	return n;
}

/* By its path: the file itself is known in the namespace that this process has left. */
static int take_self(void)
{
	char path[PATH_MAX] = "";

	return readlink("/proc/self/exe", path, sizeof(path) - 1) < 0 ? -errno : gn_mount_take(path);
}

static int take_all(const struct gn_topology *t, uint32_t node, const char *folder,
		    const struct gn_program_user *u, struct taken *ret, struct gn_err *err)
{
	const struct gn_program *program = gn_surroundings(t, node);
	int r = mkdir(folder, 0755) < 0 && errno != EEXIST ? -errno : 0;

	if (r < 0)
		return gn_fail(err, r, "%s: %s", folder, strerror(-r));
	ret->folder = gn_mount_take(folder);
	if (ret->folder < 0)
		return gn_fail(err, ret->folder, "%s: %s", folder, strerror(-ret->folder));
	ret->start = take_start(program->folder, u, err);
	if (ret->start < 0 && t->nodes[node].program) /* few commands need it */
		return ret->start;
	ret->self = take_self();
	for (size_t i = 0; i < GN_ARRAY_LEN(places); i++) {
		GN_CLEANUP(gn_free_p) char *own = gn_format("%s/%s", folder, places[i].name);

		r = own ? make_folder(own, places[i].mode, u) : -ENOMEM;
		ret->places[i] = r < 0 ? r : gn_mount_take(own);
		if (ret->places[i] < 0)
			return gn_fail(err, ret->places[i], "%s/%s: %s", folder, places[i].name,
				       strerror(-ret->places[i]));
	}
	ret->writable = calloc(count(program->writable) + 1, sizeof(*ret->writable));
	for (size_t i = 0; ret->writable && program->writable[i]; i++) {
		ret->writable[i] = gn_mount_take(program->writable[i]);
		if (ret->writable[i] < 0)
			return gn_fail(err, ret->writable[i], "%s: %s", program->writable[i],
				       strerror(-ret->writable[i]));
	}
	return ret->writable ? gn_program_files_take(t, node, folder, u, &ret->files, err)
			     : gn_fail(err, -ENOMEM, "out of memory");
}

/* What is taken is closed with all else when the program starts. */
int gn_places_make(const struct gn_topology *t, uint32_t node, const char *folder,
		   const struct gn_program_user *u, int hosts, int *ret, struct gn_err *err)
{
	const struct gn_program *program = gn_surroundings(t, node);
	struct taken taken = { .start = -1 };
	int r = take_all(t, node, folder, u, &taken, err);

	if (r == 0 && program->n_files) /* room for one of them may have covered /etc */
		r = gn_hosts_mount(hosts, err);
	if (r == 0)
		r = gn_program_files_put(program, &taken.files, err);
	if (r == 0)
		r = lock_and_put(&taken, gn_start_folder(t, node), u, err);
	for (size_t i = 0; r == 0 && program->writable[i]; i++) {
		r = gn_mount_put(taken.writable[i], program->writable[i]);
		if (r < 0)
			gn_fail(err, r, "%s: %s", program->writable[i], strerror(-r));
	}
	free(taken.writable);
	/* Of this namespace of processes; writable, as all have something to write there. */
	if (r == 0 && mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
		r = gn_fail(err, -errno, "/proc for a node: %m");
	set("/proc/sys/net/ipv4/ping_group_range", "0 2147483647");
	set("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
	*ret = taken.folder;
	return r;
}
