/* SPDX-License-Identifier: MIT */
/*
 * Mounts /proc, /sys and the cgroups again for an agent in a Swarm task. Docker mounts /proc/sys and the
 * cgroups read-only, and hides parts of /proc and /sys, even in a container with CAP_SYS_ADMIN. A Swarm task
 * has no setting that changes this. Nodes need their sysctls and limits, and the kernel refuses a container
 * its own /proc and /sys unless unmasked ones exist.
 */
#pragma once

#include "util/err.h"

#define GN_REMOUNT_VARIABLE "GOSSIPNET_REMOUNT"
#define GN_APPARMOR_REMEDY                                                                          \
	"start the agents over ssh with --on HOST,HOST, or disable the profile as DOCKER SWARM in " \
	"gossipnet-distributed(7) describes"

/* If GN_REMOUNT_VARIABLE is 1, enter a new mount namespace with a new /proc and /sys, in which the task's own
 * cgroups are writable. Call this function before creating any thread or child. */
int gn_task_remount(struct gn_err *err);
