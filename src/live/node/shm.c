/* SPDX-License-Identifier: MIT */
#include "live/node/shm.h"

#include <sched.h>
#include <string.h>

#include "util/fd_passing.h"
#include "util/mount.h"
#include "util/spawn.h"
#include "util/walk.h"

#define MOUNT_POINT "/sys" /* any directory that every machine has */

static struct {
	int namespace, top;
} shm = { .namespace = -1, .top = -1 };

/* Send the result of open(), or the earlier error @r. */
static void send_opened(int socket, int r, const char *path)
{
	const int fd = r < 0 ? -1 : open(path, O_RDONLY | O_CLOEXEC);

	if (r == 0 && fd < 0)
		r = -errno;
	gn_send_with_fd(socket, &r, sizeof(r), fd);
}

static int receive_opened(int socket, int *ret)
{
	int r = 0;

	return gn_receive_with_fd(socket, &r, sizeof(r), ret) ? r : -ECHILD;
}

int gn_shm_create(struct gn_err *err)
{
	if (shm.top >= 0)
		return 0;
	GN_CLEANUP(gn_close_p) int socket = -1;
	const struct gn_spawn_options o = { .name = "the process that creates the nodes' /dev/shm",
					    .clone_flags = CLONE_NEWNS,
					    .ret_socket = &socket };
	const pid_t pid = gn_spawn(&o, err);
	int r = 0;

	if (pid < 0)
		return pid;
	if (pid == 0) {
		if (mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
		    mount("tmpfs", MOUNT_POINT, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755") < 0)
			r = -errno;
		send_opened(socket, r, "/proc/self/ns/mnt");
		send_opened(socket, r, MOUNT_POINT);
		_exit(EXIT_SUCCESS);
	}
	r = receive_opened(socket, &shm.namespace) ?: receive_opened(socket, &shm.top);
	gn_reap(pid);
	return r < 0 ? gn_fail(err, r, "cannot mount a tmpfs for the nodes' /dev/shm: %s", strerror(-r)) : 0;
}

/* A program that may write to the result can have put links there. */
int gn_shm_save(const struct gn_topology *t, const char *result, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int top = open(result, O_PATH | O_DIRECTORY | O_CLOEXEC);

	for (uint32_t v = 0; shm.top >= 0 && v < t->n_nodes; v++) {
		GN_CLEANUP(gn_close_p) int from = openat(shm.top, t->nodes[v].name, O_PATH | O_CLOEXEC);

		if (from < 0) /* no process has entered the node */
			continue;
		GN_CLEANUP(gn_free_p) char *path = gn_format("nodes/%s/" GN_SHM_IN_RESULT, t->nodes[v].name);
		GN_CLEANUP(gn_close_p) int to = gn_root_open_exactly(top, path, O_PATH | O_DIRECTORY);
		char lost[256] = "";
		const int r = to < 0 ? to : gn_copy_directory(from, to, false, lost);

		if (r < 0)
			return gn_fail(err, r, "cannot save %s/%s%s: %s", result, path, lost, strerror(-r));
	}
	return 0;
}

void gn_shm_close(void)
{
	gn_close_p(&shm.namespace);
	gn_close_p(&shm.top);
	shm.namespace = shm.top = -1;
}

int gn_shm_top(void)
{
	return shm.top;
}

int gn_shm_namespace(void)
{
	return shm.namespace;
}

int gn_shm_open_disk(const char *node)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format(GN_DISK_MOUNT_POINT, node);

	return gn_root_open(shm.top, path, O_RDONLY | O_DIRECTORY);
}

/* A process can clone only the mounts of its own namespace. setns() resets the root and working directory. */
int gn_shm_clone(int dir, const char *path)
{
	GN_CLEANUP(gn_close_p) int home = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int cwd = open(".", O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int root = home < 0 ? -1 : open("/", O_PATH | O_CLOEXEC);

	if (root < 0 || setns(shm.namespace, CLONE_NEWNS) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p) int tree = fchdir(dir) < 0 ? -errno : gn_mount_clone(path);

	if (setns(home, CLONE_NEWNS) < 0 || fchdir(root) < 0 || chroot(".") < 0 ||
	    (cwd >= 0 && fchdir(cwd) < 0))
		return -errno;
	return gn_steal_fd(&tree);
}

int gn_shm_clone_inbox(const char *node)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format(GN_INBOX_IN_SHM, node);

	return gn_shm_clone(shm.top, path);
}
