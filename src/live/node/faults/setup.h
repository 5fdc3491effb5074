/* SPDX-License-Identifier: MIT */
/*
 * Prepares a node's sandbox for clock and disk faults, and gives it its time namespace. For other nodes,
 * these functions do nothing. A process supervises only one sandbox, so the state is per process.
 */
#pragma once

#include "live/node/faults/disk/undo_log.h"
#include "live/node/mounts.h"

/* Map the node's settings while the result directory @result is still visible. @ret receives a detached
 * mount of their directory, which the caller closes, or is left alone if the node has none. */
int gn_intercept_open(const struct gn_node *n, const char *result, int *ret, struct gn_err *err);

/* Return whether the node's clock faults use the preloaded library instead of the tracer. */
bool gn_clock_uses_library(void);

/* Return the node's undo log, whose descriptors must stay open. They are -1 if the node is not prepared. */
const struct gn_undo_log *gn_intercept_undo_log(void);

/* Mount the @settings from gn_intercept_open() and the clock library in the node, and create the time
 * namespace for the caller's children. Call this with privileges, after gn_node_mounts_setup(). */
int gn_intercept_mount(const struct gn_node *n, int settings, const struct gn_program_user *u,
		       struct gn_err *err);

/*
 * Start the monitor, unless it is running: a thread that answers the write and sync calls of the sandbox's
 * programs, and one that checks that a clock fault reaches them. Call this without privileges, before each
 * fork of a program. Return: 0 or a negative errno.
 */
int gn_intercept_start_monitor(void);

/* Return whether the monitor can start in a node with a time namespace. Before Linux 6.2, a process that has
 * created one for its children cannot create threads. */
bool gn_intercept_can_monitor_shifted(void);

/* Return the descriptor that a child needs for gn_intercept_apply(), or -1. */
int gn_intercept_socket(void);

/* In a child that is about to call gn_clock_execvp(): install the filter, and preload the library if the node
 * uses it. A process can have only one listener. With @has_other_listener, the caller's own filter must
 * include gn_clock_filter(), and this function installs one only for disk faults. */
int gn_intercept_apply(bool has_other_listener, struct gn_err *err);

/* Give the time namespace of a node's program to a process that has joined the program's mount namespace. */
int gn_clock_join(struct gn_err *err);

/* Prepare such a process for gn_intercept_apply(). Call this with privileges, once /proc shows the caller
 * again. */
int gn_disk_join(struct gn_err *err);
