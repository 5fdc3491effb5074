/* SPDX-License-Identifier: MIT */
/* Checks that this machine can safely provide the real disks of its nodes: the kernel's features, the
 * packages, and the users of the programs. */
#include "live/disks/disks.h"
#include "live/node/user.h"
#include "topo/disk.h"
#include "util/mount.h"

bool gn_has_local_disk(const struct gn_topology *t, uint32_t node)
{
	return gn_has_real_disk(t, node) && gn_is_local(t, node);
}

static int check_kernel(const struct gn_file_system *fs, const struct gn_environment *environment,
			struct gn_err *err)
{
	static const char *const devices[] = { "/dev/loop-control", "/dev/fuse" };

	if (!environment->is_real_root || environment->is_rootless)
		return gn_fail(err, -EPERM, "on the host kernel, only root can mount a real disk");
	for (size_t i = 0; i < GN_ARRAY_LEN(devices); i++) {
		GN_CLEANUP(gn_close_p) int fd = open(devices[i], O_RDWR | O_CLOEXEC);

		if (fd < 0)
			return gn_fail(err, -ENOTSUP, "a real disk needs %s: %m", devices[i]);
	}
	GN_CLEANUP(gn_close_p) int fd = fsopen(fs->name, FSOPEN_CLOEXEC);

	return fd < 0 ? gn_fail(err, -ENOTSUP, "this kernel cannot mount %s: %m", fs->name) : 0;
}

int gn_disks_check_kernel(const struct gn_topology *t, const struct gn_environment *host, struct gn_err *err)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_has_local_disk(t, v) &&
		    check_kernel(&gn_file_systems[t->nodes[v].program->disk], host, err) < 0)
			return gn_wrap(err, -ENOTSUP, "node %s", t->nodes[v].name);
	return 0;
}

/* The kernel trusts the image of a file system, and root can write to every loop device. */
int gn_disks_check(const struct gn_topology *t, struct gn_err *err)
{
	const bool has_disks = gn_any_real_disk(t);
	struct gn_program_user u;

	for (uint32_t v = 0; has_disks && v < t->n_nodes; v++) {
		const struct gn_node *n = &t->nodes[v];
		const struct gn_file_system *fs =
			gn_has_local_disk(t, v) ? &gn_file_systems[n->program->disk] : NULL;

		if (fs && access(*fs->command, X_OK))
			return gn_fail(err, -ENOENT, "node %s: its disk needs %s; install the package %s",
				       n->name, *fs->command, fs->package);
		if (n->program && n->program->user && !gn_program_user(n->program, 0, &u, NULL) && !u.uid)
			return gn_fail(
				err, -EPERM,
				"node %s: as root, its program could write to the image of a real disk; remove \"user\" or \"disk\"",
				n->name);
	}
	return 0;
}
