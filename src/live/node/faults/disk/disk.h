/* SPDX-License-Identifier: MIT */
/*
 * Disk faults, by seccomp user notification (seccomp_unotify(2)). A filter stops the calls of a program that
 * concern files, and the supervisor lets each call continue, delays it or fails it. Unlike cgroup throttling
 * and loop devices, this needs no privileges. It works for any executable, and leaves the machine's disk
 * alone. A call that fires a trigger waits before it enters the undo log, so a power loss never takes it for
 * durable.
 */
#pragma once

#include "live/node/faults/disk/undo_log.h"
#include "live/node/faults/intercept/calls.h"
#include "util/loop.h"

/* Answer the calls that arrive on @listener from @loop, until the filter's last process has exited. The
 * function takes over @listener. */
void gn_disk_serve(struct gn_event_loop *loop, int listener, const struct gn_undo_log *log);
