/* SPDX-License-Identifier: MIT */
#include "live/node/enter.h"

#include <fcntl.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>

#include "live/node/clock_disk/setup.h"
#include "live/node/program/mounts.h"
#include "util/spawn.h"

static const char *node_name(const void *context, size_t i)
{
	const struct gn_topology *t = context;

	return i < t->n_nodes ? t->nodes[i].name : NULL;
}

int gn_node_find(const struct gn_topology *t, const char *name, uint32_t *ret, struct gn_err *err)
{
	for (uint32_t i = 0; i < t->n_nodes; i++) {
		if (strcmp(t->nodes[i].name, name) == 0) {
			*ret = i;
			return 0;
		}
	}
	const char *near = gn_nearest(name, node_name, t);

	return gn_fail(err, -ENOENT, "%s has no node \"%s\"%s%s%s", t->name, name,
		       near ? " (did you mean " : "", near ? near : "", near ? "?)" : "");
}

/*
 * Join the mount namespace of the node's program. Keep the working directory if it exists there. @ret_proc
 * receives a clone of the caller's /proc, or a negative errno.
 */
static int join_program(const struct gn_enter *e, int *ret_proc, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = realpath(".", NULL);

	*ret_proc = unshare(CLONE_NEWNS) < 0 ? -errno : gn_mount_clone("/proc");
	if (setns(e->hosts, CLONE_NEWNS) < 0)
		return gn_fail(err, -errno, "cannot enter the mount namespace of node %s: %m", e->node);
	return !dir || chdir(dir) == 0 || chdir("/") == 0
		       ? 0
		       : gn_fail(err, -errno, "cannot change to the directory /: %m");
}

/* Replace the program's /proc, in which this process does not appear. Mounting a new one needs capabilities
 * over the PID namespace, which a rootless run lacks. */
static bool restore_proc(int clone)
{
	return mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) == 0 ||
	       (clone >= 0 && gn_mount_attach(clone, "/proc") == 0);
}

/* Take the host name from the /etc/hostname of the node's program. */
static int adopt_host_name(const char *node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open("/etc/hostname", O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
	char text[HOST_NAME_MAX + 1] = "";
	const char *name = fd >= 0 && read(fd, text, HOST_NAME_MAX) > 0 ? text : node;

	return sethostname(name, strcspn(name, "\n")) < 0
		       ? gn_fail(err, -errno, "cannot set the host name of node %s: %m", node)
		       : 0;
}

int gn_enter(const struct gn_enter *e, struct gn_err *err)
{
	const bool has_program = e->hosts >= 0 && ioctl(e->hosts, NS_GET_NSTYPE) == CLONE_NEWNS;
	GN_CLEANUP(gn_close_p) int proc = -1;

	if (setns(e->netns, CLONE_NEWNET) < 0)
		return gn_fail(err, -errno, "cannot enter the network namespace of %s: %m", e->node);
	int r = has_program ? join_program(e, &proc, err) : 0;

	if (r == 0 && has_program)
		r = gn_clock_join(err);
	if (r < 0)
		return r;
	if (unshare(CLONE_NEWNS | CLONE_NEWUTS) < 0)
		return gn_fail(err, -errno, "cannot create namespaces for a command in node %s: %m", e->node);
	if (mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return gn_fail(err, -errno, "cannot make the mounts private for a command in node %s: %m",
			       e->node);
	if (has_program && (r = adopt_host_name(e->node, err)) < 0)
		return r;
	if (!has_program)
		r = gn_hosts_mount(e->hosts, e->node, err);
	else if (!restore_proc(proc))
		r = gn_fail(err, -errno, "cannot mount /proc for a command in node %s: %m", e->node);
	else
		setenv(GN_API_VARIABLE, GN_API_SOCKET, 1);
	if (r < 0)
		return r;
	/* A container may forbid this mount. /sys/class/net then shows another namespace's interfaces. */
	mount("sysfs", "/sys", "sysfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
	return has_program ? gn_disk_join(err) : 0;
}

/* Network tools such as tc and tcpdump are in directories that an ordinary user's PATH lacks. */
static void extend_path(void)
{
	const char *path = getenv("PATH");
	GN_CLEANUP(gn_free_p) char *longer = path ? gn_format("%s:/usr/sbin:/sbin", path) : NULL;

	if (longer && !strstr(path, "/usr/sbin"))
		setenv("PATH", longer, 1);
}

int gn_enter_exec(char *const command[], struct gn_err *err)
{
	gn_reset_signals();
	extend_path();
	execvp(command[0], command);
	if (errno == ENOENT) {
		gn_fail(err, -ENOENT, "%s: command not found", command[0]);
		return 127;
	}
	gn_fail(err, -errno, "%s: %m", command[0]);
	return 126;
}
