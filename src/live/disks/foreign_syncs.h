/* SPDX-License-Identifier: MIT */
/*
 * Detects the calls of sync(2) on the machine. Such a call also saves the unsynced data on the real disks of
 * other nodes, and could hide a missing sync there.
 *
 * A loop device without a file system always has one dirty page. Its device holds the write of that page for
 * a moment, during which the callers of sync(2) can be found.
 */
#pragma once

#include "live/disks/device.h"

struct gn_sync_detector {
	struct gn_device device;
	int loop;
};

/* Call gn_sync_detector_stop() even after a failure. @dir is as for gn_device_start(). */
int gn_sync_detector_start(struct gn_sync_detector *d, const char *dir, struct gn_err *err);
void gn_sync_detector_stop(struct gn_sync_detector *d);

/* Call this once per tick. Return: the number of threads in @ret, which are calling sync(2). */
enum { GN_SYNC_CALLERS_MAX = 256 };
size_t gn_sync_detector_poll(const struct gn_sync_detector *d, pid_t ret[GN_SYNC_CALLERS_MAX]);
