/* SPDX-License-Identifier: MIT */
/* The steps of disk faults in a live run, from the checks of the kernel and the creation of the real disks
 * (live/disks) to the record of the nodes' syncs. live/faults/disk.h and live/faults/files.h execute the
 * faults. */
#include <string.h>
#include <sys/prctl.h>

#include "live/disks/disks.h"
#include "live/node/faults/disk/disk.h"
#include "live/phases/emulation.h"
#include "live/uml/vm.h"
#include "store/gaps.h"
#include "topo/disk.h"
#include "util/spawn.h"

/* The state of the feature has one of these for each node. */
struct sync_reader {
	uint64_t syncs_read, syncs_left_out;
};

static bool is_used(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_is_local(t, v) && (t->nodes[v].prepared & GN_PREPARED_DISK || gn_has_real_disk(t, v)))
			return true;
	return false;
}

static int check_packages(struct gn_feature *f, struct gn_err *err)
{
	return gn_disks_check(f->t, err);
}

static int try_filter(const void *context GN_UNUSED, struct gn_err *err)
{
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	return gn_call_filter_install(GN_PREPARED_DISK, err);
}

static int check_kernel(struct gn_feature *f, const struct gn_environment *environment, struct gn_err *err)
{
	bool needs_filter = false;

	for (uint32_t v = 0; v < f->t->n_nodes; v++)
		needs_filter |= gn_is_local(f->t, v) && f->t->nodes[v].prepared & GN_PREPARED_DISK;
	const int r = needs_filter && !environment->is_guest ? gn_run_in_child(try_filter, NULL, NULL) : 0;

	return r < 0 ? gn_fail(err, -ENOTSUP,
			       "disk faults need seccomp user notification on x86-64, ARM64 or RISC-V, which "
			       "this kernel or container refuses (%s); try --kernel uml",
			       strerror(-r))
		     : 0;
}

/* If memory is scarce, the kernel writes the dirty pages of a real disk early. */
static void size_guest(struct gn_feature *f, struct gn_vm_options *o)
{
	enum { PROGRAMS_PER_DISK = 16 };

	for (uint32_t v = 0; v < f->t->n_nodes; v++)
		o->programs += gn_has_real_disk(f->t, v) * PROGRAMS_PER_DISK;
}

static int create(struct gn_feature *f, struct gn_err *err)
{
	f->state = gn_alloc(f->t->n_nodes, sizeof(struct sync_reader));
	return gn_disks_new(f->t, f->e->o->dir, &f->e->support.disks, err);
}

static void watch(struct gn_feature *f)
{
	gn_disks_watch(f->e->support.disks, f->e->net);
}

static int check_health(struct gn_feature *f, struct gn_err *err)
{
	return gn_disks_poll(f->e->support.disks, err);
}

/* Return NULL if nothing on this machine sees the syncs of @node. */
static const struct gn_sync_log *sync_log_of(const struct emulation *e, uint32_t node)
{
	const struct gn_device *device = gn_disk_of(e->support.disks, node);

	if (device)
		return &device->state->flushes;
	return gn_is_local(e->t, node) && e->t->nodes[node].prepared & GN_PREPARED_DISK
		       ? &e->support.settings[node]->syncs
		       : NULL;
}

/* The log is untrusted, and its times are those of CLOCK_REALTIME. */
static void store_syncs(const struct emulation *e, uint32_t node, struct sync_reader *n)
{
	const struct gn_sync_log *log = sync_log_of(e, node);
	const gn_time zero = gn_wall_now() - gn_now() + e->start;
	const uint64_t end = log->n,
		       first = GN_MAX(n->syncs_read, end - GN_MIN(end, (uint64_t)GN_SYNC_LOG_SIZE));

	if (log->ring[first % GN_SYNC_LOG_SIZE].t >= zero)
		n->syncs_left_out += first - n->syncs_read;
	for (n->syncs_read = first; n->syncs_read < end; n->syncs_read++) {
		const struct gn_logged_sync *shared = &log->ring[n->syncs_read % GN_SYNC_LOG_SIZE];
		const uint64_t number = shared->number;
		struct gn_logged_sync s = *shared;

		s.path[GN_SYNC_PATH_MAX] = '\0';
		if (number < end && n->syncs_read + 1 == end) /* the last entry is still being written */
			break;
		if (number != n->syncs_read + 1 || number != shared->number)
			n->syncs_left_out++;
		else if (s.t >= zero)
			gn_store_row(e->store, GN_TABLE_SYNC,
				     GN_ROW(gn_id(node), gn_ns(s.t - zero), gn_text(*s.path ? s.path : NULL),
					    gn_integer(s.failed)));
	}
}

static int poll_syncs(struct gn_feature *f, gn_time next_fault, struct gn_err *err GN_UNUSED)
{
	struct sync_reader *readers = f->state;

	watch(f);
	const gn_time until =
		gn_store_has_backlog(f->e->store) ? 0 : GN_MIN(gn_now() + GN_DRAIN_BUDGET, next_fault);

	for (uint32_t v = 0; v < f->t->n_nodes; v++)
		if (sync_log_of(f->e, v) && gn_now() < until)
			store_syncs(f->e, v, &readers[v]);
	return 0;
}

static void stop(struct gn_feature *f)
{
	gn_disks_end_faults(f->e->support.disks);
}

static void save(struct gn_feature *f)
{
	struct sync_reader *readers = f->state;
	struct emulation *e = f->e;
	struct gn_err why;

	for (uint32_t v = 0; e->ended && v < e->t->n_nodes; v++) {
		if (!sync_log_of(e, v))
			continue;
		store_syncs(e, v, &readers[v]);
		gn_store_node_stat(e->store, v, "syncs_left_out", (int64_t)readers[v].syncs_left_out);
	}
	if (e->ended && check_health(f, NULL) < 0)
		gn_store_untimed_gap(e->store, GN_GAP_FAILED_DISK, GN_NONE, "a real disk");
	if (gn_disks_save(e->support.disks, &why) < 0 && e->ended)
		gn_emulation_fail(e, GN_FAILURE_DISK, why.text);
}

static void destroy(struct gn_feature *f)
{
	gn_disks_free(f->e->support.disks);
	free(f->state);
}

const struct gn_feature_type gn_feature_disk = {
	.is_used = is_used,
	.check_packages = check_packages,
	.check_kernel = check_kernel,
	.size_guest = size_guest,
	.create = create,
	.poll_starting = watch,
	.check_health = check_health,
	.poll = poll_syncs,
	.stop = stop,
	.save = save,
	.destroy = destroy,
};
