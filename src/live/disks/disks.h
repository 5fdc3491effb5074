/* SPDX-License-Identifier: MIT */
/*
 * The real disks of a run's nodes. Each one has the node's files under the same paths as the result
 * directory, to which they are copied at the end. The disks are mounted in the namespace of live/node/shm.h,
 * so that they disappear with the run. The functions accept NULL, and do nothing for a node without a real
 * disk.
 *
 * A real disk is the oracle for the model of power losses in live/node/faults/disk.
 */
#pragma once

#include "live/disks/device.h"
#include "live/net/network.h"

struct gn_disks;

bool gn_has_local_disk(const struct gn_topology *t, uint32_t node);

/* Check the packages and the users that the real disks of @t need, and whether the host kernel offers the
 * disks. */
int gn_disks_check(const struct gn_topology *t, struct gn_err *err);
int gn_disks_check_kernel(const struct gn_topology *t, const struct gn_environment *host, struct gn_err *err);

/* Create the disks before any node process. The arguments are borrowed. Free *@ret even after a failure. */
int gn_disks_new(const struct gn_topology *t, const char *result, struct gn_disks **ret, struct gn_err *err);

/* Return the device of @node, or NULL. */
const struct gn_device *gn_disk_of(const struct gn_disks *d, uint32_t node);

/* Suspend the delays and errors of a disk, or resume them. Nothing else could end a fault while the main
 * process waits for the disk, or for a process that does so. The calls nest. */
void gn_disk_exempt(const struct gn_disks *d, uint32_t node, bool is_exempt);

/* Take or release all free space of a mounted disk, as the rule of its device demands. */
int gn_disk_update_space(const struct gn_disks *d, uint32_t node, struct gn_err *err);

/* In a child of the main process: mount a disk again after a power loss, also for the node's processes that
 * have outlived it. @netns and @mounts are namespaces of the node; the latter may be -1. */
int gn_disk_recover(const struct gn_disks *d, uint32_t node, int netns, int mounts, struct gn_err *err);

/* Return: 0, or -Exxx if a device has failed, as when the machine's disk is full. */
int gn_disks_poll(const struct gn_disks *d, struct gn_err *err);

/* Look for calls of sync(2), which reach all disks. Call this once per tick. */
void gn_disks_watch(struct gn_disks *d, const struct gn_network *net);

/* Return whether such a call outside @node has left the power loss at @when little or nothing to drop. @node
 * must have a disk. */
bool gn_disk_was_saved(const struct gn_disks *d, uint32_t node, gn_time when);

/* End all faults, so that the nodes can exit. */
void gn_disks_end_faults(const struct gn_disks *d);

/* Copy the files to the result, unless that has been done. */
int gn_disks_save(struct gn_disks *d, struct gn_err *err);
void gn_disks_free(struct gn_disks *d);
