/* SPDX-License-Identifier: MIT */
/* Operates the nodes' real disks during a run, from mounting them to saving their files. In between, it
 * remounts a disk after a power loss, applies its faults, and notes the outside syncs that reach it. */
#include "live/disks/disks.h"

#include <sched.h>

#include "live/disks/foreign_syncs.h"
#include "live/node/container/container.h"
#include "live/node/mounts.h"
#include "live/node/shm.h"
#include "util/mount.h"
#include "util/printable.h"
#include "util/proc.h"
#include "util/spawn.h"
#include "util/walk.h"

#define BALLAST	  "ballast" /* takes the space of a full disk, in a directory that the node does not see */
#define SYNC_TIME GN_SEC    /* between the write-back of a disk and its detection, at most */
#define MAKE_ROOM "free some space, or choose another directory with -o"

struct gn_disks {
	const struct gn_topology *t;
	const char *result;
	pid_t main_process;
	bool has_files; /* that are not in the result yet */
	struct gn_sync_detector detector;
	struct syncs {
		gn_time own, foreign; /* the last sync(2) in the node, and the last one outside it */
	} * syncs;		      /* by node */
	struct gn_device of[];	      /* by node */
};

const struct gn_device *gn_disk_of(const struct gn_disks *d, uint32_t node)
{
	return d && d->of[node].state ? &d->of[node] : NULL;
}

/* ---- mounting ---- */

struct task {
	const struct gn_disks *d;
	uint32_t node;
	int mounts;
};

static int mount_disk(const void *context, struct gn_err *err)
{
	const struct task *k = context;
	const struct gn_node *n = &k->d->t->nodes[k->node];
	GN_CLEANUP(gn_free_p) char *at = gn_format(GN_DISK_MOUNT_POINT, n->name);
	struct gn_program_user u = { 0 };

	if (setns(gn_shm_namespace(), CLONE_NEWNS) < 0 || fchdir(gn_shm_top()) < 0)
		return gn_fail(err, -errno, "cannot enter the namespace of the disks: %m");
	if (mkdir(at, 0700) < 0)
		gn_device_unmount(at);
	const int r = gn_program_user(n->program, 0, &u, err)
			      ?: gn_device_mount(&k->d->of[k->node], at, u.gid, err);

	if (r == 0 && !chdir(at)) {
		rmdir("lost+found");
		unlink(BALLAST);
	}
	return r;
}

int gn_disks_new(const struct gn_topology *t, const char *result, struct gn_disks **ret, struct gn_err *err)
{
	bool has_any = false;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		has_any |= gn_has_local_disk(t, v);
	if (!has_any)
		return 0;
	struct gn_disks *d = *ret = gn_alloc(1, sizeof(*d) + t->n_nodes * sizeof(*d->of));

	*d = (struct gn_disks){ .t = t, .result = result, .main_process = getpid() };
	d->syncs = gn_alloc(t->n_nodes, sizeof(*d->syncs));
	if (gn_sync_detector_start(&d->detector, result, err) < 0)
		return gn_wrap(err, -EIO, "cannot create a real disk in %s", result);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		if (!gn_has_local_disk(t, v))
			continue;
		d->of[v].layout.kind = t->nodes[v].program->disk;
		d->of[v].layout.size = t->nodes[v].program->disk_size;
		int r = gn_device_start(&d->of[v], result,
					gn_rand_seed(t->seed, GN_RAND_DISK, gn_node_stream(t, v)), err);

		if (r == 0)
			r = gn_shm_create(err);
		if (r == 0)
			r = gn_run_in_child(mount_disk, &(struct task){ d, v, -1 }, err);
		if (r < 0)
			return gn_wrap(err, r, "node %s: cannot create its disk in %s", t->nodes[v].name,
				       result);
	}
	d->has_files = true;
	return 0;
}

static int replace_mounts(const void *context, struct gn_err *err)
{
	const struct task *k = context;

	return gn_container_of(k->d->t, k->node)
		       ? gn_container_replace_disk(k->d->t, k->node, err)
		       : gn_node_mounts_replace_disk(k->d->t, k->node, k->mounts, err);
}

static bool is_in_netns(pid_t pid, int netns)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("/proc/%d/ns/net", (int)pid);
	struct stat own, wanted;

	return !stat(path, &own) && !fstat(netns, &wanted) && own.st_ino == wanted.st_ino;
}

/* Return the mount namespace of @pid if that is the command runner or a client of @node, and otherwise -1. A
 * sidecar has the same network namespace as its host. */
static int open_mounts(const struct gn_disks *d, uint32_t node, int netns, pid_t pid)
{
	struct gn_proc_stat p;

	if (!is_in_netns(pid, netns) || !gn_proc_stat(pid, &p) || p.parent != d->main_process)
		return -1;
	GN_CLEANUP(gn_free_p) char *path = gn_format("/proc/%d", (int)pid), *line = NULL;
	GN_CLEANUP(gn_free_p) char *source = gn_format(" /nodes/%s/tmp ", d->t->nodes[node].name);
	GN_CLEANUP(gn_close_p) int process = open(path, O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_fclose_p) FILE *f = fdopen(openat(process, "mountinfo", O_RDONLY | O_CLOEXEC), "r");
	size_t cap = 0;

	while (f && getline(&line, &cap, f) > 0)
		if (strstr(line, source))
			return openat(process, "ns/mnt", O_RDONLY | O_CLOEXEC);
	return -1;
}

int gn_disk_recover(const struct gn_disks *d, uint32_t node, int netns, int mounts, struct gn_err *err)
{
	const struct task k = { d, node, mounts };
	int r = gn_run_in_child(mount_disk, &k, err);

	if (r == 0 && (mounts >= 0 || gn_container_of(d->t, node)))
		r = gn_run_in_child(replace_mounts, &k, err);
	GN_EACH_PID (it, "/proc") {
		GN_CLEANUP(gn_close_p) int other = r < 0 ? -1 : open_mounts(d, node, netns, it.pid);

		if (other >= 0)
			r = gn_run_in_child(replace_mounts, &(struct task){ d, node, other }, err);
	}
	return r;
}

/* ---- faults ---- */

void gn_disk_exempt(const struct gn_disks *d, uint32_t node, bool is_exempt)
{
	if (gn_disk_of(d, node))
		d->of[node].state->exemptions += is_exempt ? 1 : -1;
	gn_activity_note();
}

void gn_disks_end_faults(const struct gn_disks *d)
{
	for (uint32_t v = 0; d && d->has_files && v < d->t->n_nodes; v++)
		gn_disk_exempt(d, v, true);
}

/* An allocation writes no data, so it takes no space on the machine. Return: 0 or -errno. */
static int fill(int top, uint64_t size)
{
	GN_CLEANUP(gn_close_p) int fd = openat(top, BALLAST, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	for (uint64_t blocks = size / GN_DISK_BLOCK; fd >= 0 && blocks;)
		if (fallocate(fd, 0, lseek(fd, 0, SEEK_END), (off_t)(blocks * GN_DISK_BLOCK)) < 0)
			blocks /= 2;
	return errno == ENOSPC ? 0 : -errno;
}

int gn_disk_update_space(const struct gn_disks *d, uint32_t node, struct gn_err *err)
{
	if (!gn_disk_of(d, node))
		return 0;
	GN_CLEANUP(gn_close_p) int top = gn_shm_open_disk(d->t->nodes[node].name);
	int r = 0;

	gn_disk_exempt(d, node, true);
	if (d->of[node].state->rule.is_full)
		r = fill(top, d->of[node].layout.size);
	else
		unlinkat(top, BALLAST, 0);
	gn_disk_exempt(d, node, false);
	return r < 0 ? gn_fail(err, r, "cannot fill the disk of %s: %s", d->t->nodes[node].name, strerror(-r))
		     : 0;
}

int gn_disks_poll(const struct gn_disks *d, struct gn_err *err)
{
	for (uint32_t v = 0; d && d->has_files && v < d->t->n_nodes; v++) {
		const struct gn_device *device = gn_disk_of(d, v);

		if (device && device->state->error)
			return gn_fail(err, -ENOSPC,
				       "this machine cannot store the disk of %s in %s: %s; " MAKE_ROOM,
				       d->t->nodes[v].name, d->result, strerror(device->state->error));
		if (device && gn_wait_for(device->pidfd, POLLIN, 0))
			return gn_fail(err, -ECHILD, "the process that serves the disk of %s has died",
				       d->t->nodes[v].name);
	}
	return 0;
}

/* ---- syncs outside a node ---- */

void gn_disks_watch(struct gn_disks *d, const struct gn_network *net)
{
	pid_t callers[GN_SYNC_CALLERS_MAX];
	const size_t n = d ? gn_sync_detector_poll(&d->detector, callers) : 0;

	for (uint32_t v = 0; n && v < d->t->n_nodes; v++) {
		if (!gn_disk_of(d, v))
			continue;
		if (d->of[v].state->written_at > GN_MAX(d->syncs[v].own, gn_now() - SYNC_TIME))
			d->syncs[v].foreign = gn_now();
		for (size_t i = 0; i < n; i++)
			if (is_in_netns(callers[i], gn_network_netns(net, v)))
				d->syncs[v] = (struct syncs){ .own = gn_now() };
	}
}

bool gn_disk_was_saved(const struct gn_disks *d, uint32_t node, gn_time when)
{
	const gn_time foreign = d->syncs[node].foreign;
	const bool has_written_since = d->of[node].state->written_at > foreign;

	return foreign && foreign < when + SYNC_TIME &&
	       when < foreign + (has_written_since ? SYNC_TIME : GN_WRITE_BACK_TIME);
}

/* ---- the end ---- */

int gn_disks_save(struct gn_disks *d, struct gn_err *err)
{
	if (!d || !d->has_files)
		return 0;
	GN_CLEANUP(gn_close_p) int result = open(d->result, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int r = gn_disks_poll(d, err);

	d->has_files = false;
	for (uint32_t v = 0; v < d->t->n_nodes; v++) {
		if (!gn_disk_of(d, v))
			continue;
		GN_CLEANUP(gn_close_p) int top = gn_shm_open_disk(d->t->nodes[v].name);
		char lost[256] = "";

		unlinkat(top, BALLAST, 0);
		if (r < 0 || (r = gn_copy_directory(top, result, false, lost)) == 0)
			continue;
		gn_make_printable(lost);
		gn_fail(err, r, "cannot save %s%s: %s; " MAKE_ROOM, d->result, lost, strerror(-r));
	}
	return r;
}

void gn_disks_free(struct gn_disks *d)
{
	if (!d)
		return;
	gn_shm_close();
	gn_sync_detector_stop(&d->detector);
	free(d->syncs);
	for (uint32_t v = 0; v < d->t->n_nodes; v++)
		if (gn_disk_of(d, v))
			gn_device_stop(&d->of[v]);
	free(d);
}
