/* SPDX-License-Identifier: MIT */
/* The main process's side of clock and disk faults: it checks that they can work, and publishes each node's
 * current faults to the code in live/node/faults. */
#ifndef GN_LIVE_FAULTS_CLOCK_DISK_H
#define GN_LIVE_FAULTS_CLOCK_DISK_H

#include "live/disks/disks.h"
#include "live/process/processes.h"

struct gn_clock_disk;
struct gn_no_effect_log;
struct gn_store;

/* Check what can be known before anything is built: the programs' executables and the kernel's features.
 * Return: 0, or a negative errno with the reason. */
int gn_clock_disk_check(const struct gn_topology *t, const struct gn_environment *environment,
			struct gn_err *err);

/* Create the nodes' settings in the result directory @dir, before their programs start. The arguments are
 * borrowed. *@ret stays NULL if no node needs them; all functions but gn_clock_disk_act() accept that. */
int gn_clock_disk_new(const struct gn_topology *t, const char *dir, const struct gn_nodes *nodes,
		      const struct gn_disks *disks, struct gn_clock_disk **ret, struct gn_err *err);
/* Remove the settings, after the nodes' processes have exited. */
struct gn_clock_disk *gn_clock_disk_free(struct gn_clock_disk *c);

/* Check that clock faults will reach the running programs. Call this once they are ready. */
int gn_clock_disk_check_programs(const struct gn_clock_disk *c, struct gn_err *err);

/* Return -EINVAL if @a is a clock fault that would not reach a process of one of its local targets. */
int gn_clock_disk_check_action(const struct gn_clock_disk *c, const struct gn_action *a, struct gn_err *err);

/* Execute a clock or disk action on its local target @i. Return: 0 or, for the first such target,
 * as gn_clock_disk_check_action(), so that the fault hits all targets or none. */
int gn_clock_disk_act(struct gn_clock_disk *c, const struct gn_action *a, uint32_t i, int64_t t,
		      struct gn_no_effect_log *log, struct gn_err *err);

/* Store the syncs since the last call, for a run that began at @start. Stop at the time @until. */
void gn_clock_disk_store_syncs(struct gn_clock_disk *c, gn_time start, gn_time until, struct gn_store *store);

/* At the end of the run, record the last syncs, and what the disk faults that are still active have done. */
void gn_clock_disk_end(struct gn_clock_disk *c, struct gn_no_effect_log *log);

/* Return whether @node has synced a file after a failed sync of it, since the last call. */
bool gn_clock_disk_take_repeated_sync(const struct gn_clock_disk *c, uint32_t node);

/* Return whether a power loss of @node would keep an unsynced change of data, @or_names, that was not saved.
 */
bool gn_clock_disk_has_unsaved(const struct gn_clock_disk *c, uint32_t node, bool or_names);

/* Let no later power loss undo what has been done to the files of @node, whose processes have ended. */
void gn_clock_disk_keep_files(const struct gn_clock_disk *c, uint32_t node);

/* Return: 0, or -ENOTSUP with the reason if a supervisor has found that an active fault misses a process. */
int gn_clock_disk_poll(const struct gn_clock_disk *c, struct gn_err *err);

/* Add to @err what the filter may have contributed to the failed start of @node, which may be GN_NONE. */
void gn_clock_disk_explain_failure(const struct gn_clock_disk *c, uint32_t node, struct gn_err *err);

#endif
