/* SPDX-License-Identifier: MIT */
/*
 * A full or slow disk, by seccomp user notification (seccomp_unotify(2)). A filter stops each write and sync
 * call of a program, and the supervisor lets the call continue, delays it or fails it. This needs no
 * privileges, works for any executable, and leaves the machine's disk alone.
 */
#ifndef GN_LIVE_NODE_CLOCK_DISK_DISK_H
#define GN_LIVE_NODE_CLOCK_DISK_DISK_H

#include "live/node/clock_disk/settings.h"
#include "util/loop.h"

/* Install the filter in the calling process. The process must not write until another one serves the
 * listener. Return: the listener's descriptor, or a negative errno. */
int gn_disk_filter_install(struct gn_err *err);

/* Exempt the files that are now the caller's standard output and error from the faults that it serves. */
void gn_disk_exempt_output(void);

/* Answer the calls that arrive on @listener from @loop, until the filter's last process has exited. The
 * function takes over @listener. */
void gn_disk_serve(struct gn_event_loop *loop, int listener, struct gn_clock_disk_settings *settings);

/* Tell the main process that a fault has no effect on a process. Only the first @reason is kept. */
void gn_clock_disk_report(struct gn_clock_disk_settings *settings, const struct gn_err *reason);

#endif
