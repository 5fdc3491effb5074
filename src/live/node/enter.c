/* SPDX-License-Identifier: MIT */
#include "live/node/enter.h"

#include <sched.h>
#include <string.h>

#include "util/mount.h"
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

int gn_enter_namespaces(const struct gn_enter *e, struct gn_err *err)
{
	if (setns(e->netns, CLONE_NEWNET) < 0)
		return gn_fail(err, -errno, "cannot enter the network namespace of %s: %m", e->node);
	if (unshare(CLONE_NEWNS | CLONE_NEWUTS) < 0)
		return gn_fail(err, -errno, "cannot create namespaces for a command in node %s: %m", e->node);
	if (mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return gn_fail(err, -errno, "cannot make the mounts private for a command in node %s: %m",
			       e->node);
	/* A container may forbid this mount. /sys/class/net then shows another namespace's interfaces. */
	mount("sysfs", "/sys", "sysfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
	return 0;
}

int gn_enter(const struct gn_enter *e, struct gn_err *err)
{
	const int r = gn_enter_namespaces(e, err);

	return r < 0 ? r : gn_hosts_mount(e->hosts, e->node, GN_ETC_MIRROR, err);
}

/* Network tools such as tc and tcpdump are in directories that an ordinary user's PATH lacks. */
static void extend_path(void)
{
	const char *path = getenv("PATH");
	GN_CLEANUP(gn_free_p) char *longer = path ? gn_format("%s:/usr/sbin:/sbin", path) : NULL;

	if (path && !strstr(path, "/usr/sbin"))
		setenv("PATH", longer, 1);
}

int gn_enter_exec(char *const command[], int (*execute)(const char *, char *const[]), struct gn_err *err)
{
	gn_reset_signals();
	extend_path();
	execute(command[0], command);
	if (errno == ENOENT) {
		gn_fail(err, -ENOENT, "%s: command not found", command[0]);
		return 127;
	}
	gn_fail(err, -errno, "%s: %m", command[0]);
	return 126;
}
