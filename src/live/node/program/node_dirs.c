/* SPDX-License-Identifier: MIT */
/* Looks after the nodes' directories in the result, in the main process: whether a run needs them, whether
 * they have space, and what must not remain in them. */
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/vfs.h>

#include "live/node/enter.h"
#include "live/node/mounts.h"
#include "live/node/program/process.h"
#include "live/node/shm.h"
#include "topo/check.h"

bool gn_needs_node_dirs(const struct gn_topology *t)
{
	return gn_has_programs(t) || gn_all_commands(t) || t->n_clients || gn_any_check_pings(t);
}

int gn_node_dirs_check_space(const char *result_dir, const struct gn_environment *environment,
			     struct gn_err *err)
{
	enum { RESERVE = 1 << 20 }; /* a file system refuses writes a little before its last block */
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", result_dir);
	struct statfs fs;

	if (statfs(nodes, &fs) < 0 || !fs.f_blocks)
		return 0;
	const uint64_t reserve = GN_MIN(RESERVE / (uint64_t)fs.f_bsize, (uint64_t)fs.f_blocks / 16);

	if (fs.f_bavail > reserve && (fs.f_ffree || !fs.f_files))
		return 0;
	return gn_fail(
		err, -ENOSPC,
		"the disk for the nodes' files is full, so files and output in %s may be cut short; %s",
		nodes,
		environment->has_memory_disk
			? "in virtual time, these files may fill only half of the guest's memory, so store less"
		: environment->is_guest && fs.f_type == TMPFS_MAGIC
			? "install e2fsprogs, and choose a directory on a Linux file system with -o"
			: "free some space, or choose another directory with -o");
}

/* The program, or an agent, may have put a symbolic link in the place of bin. */
void gn_node_dirs_clean_up(const struct gn_program_common *c)
{
	const struct gn_topology *t = c->setting.topology;
	const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		GN_CLEANUP(gn_free_p)
		char *path = gn_exec_settings(t, v) || t->n_clients
				     ? gn_format("%s/nodes/%s/run", c->setting.result_dir, t->nodes[v].name)
				     : NULL;
		GN_CLEANUP(gn_close_p) int run = path ? open(path, flags) : -1;

		if (run < 0)
			continue;
		GN_CLEANUP(gn_close_p) int bin = openat(run, basename(GN_PROGRAM_OWN_BIN), flags);

		if (bin >= 0 && unlinkat(bin, "gossipnet", 0) == 0)
			unlinkat(run, basename(GN_PROGRAM_OWN_BIN), AT_REMOVEDIR);
		unlinkat(run, basename(GN_PROGRAM_INBOX), AT_REMOVEDIR);
		unlinkat(run, basename(GN_API_SOCKET), 0); /* a killed supervisor leaves it behind */
	}
}
