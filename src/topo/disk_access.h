/* SPDX-License-Identifier: MIT */
/* What the planner and the nodes both know about disk faults. */
#pragma once

#include <stdbool.h>

#define GN_INTERCEPT_DIR "/run/gossipnet-faults" /* a mount point in each prepared node */

enum gn_disk_access { GN_DISK_READ, GN_DISK_WRITE, GN_DISK_SYNC, GN_DISK_ACCESSES };

enum { GN_DISK_PATTERN_MAX = 255 };

/* Return whether @pattern matches the absolute @path or a directory above it. A relative pattern may begin at
 * any directory, and the empty one matches everything. */
bool gn_disk_path_matches(const char *pattern, const char *path);
