/* SPDX-License-Identifier: MIT */
/*
 * Prepares a node's sandbox for clock and disk faults, and gives it its time namespace. For other nodes,
 * these functions do nothing. A process supervises only one sandbox, so the state is per process.
 */
#ifndef GN_LIVE_NODE_CLOCK_DISK_SETUP_H
#define GN_LIVE_NODE_CLOCK_DISK_SETUP_H

#include "live/node/program/mounts.h"

/* Map the node's settings while the result directory @result is still visible. @ret receives a detached
 * mount of their file, which the caller closes, or is left alone if the node has none. */
int gn_clock_disk_open(const struct gn_node *n, const char *result, int *ret, struct gn_err *err);

/* Mount the @settings from gn_clock_disk_open() and the clock library in the node, and create the time
 * namespace for the caller's children. Call this with privileges, after gn_node_mounts_setup(). */
int gn_clock_disk_mount(const struct gn_node *n, int settings, const struct gn_program_user *u,
			struct gn_err *err);

/*
 * Start the monitor, unless it is running: a thread that answers the write and sync calls of the sandbox's
 * programs, and checks that a clock fault reaches them. Call this without privileges, before each fork of a
 * program. Return: 0 or a negative errno.
 */
int gn_clock_disk_start_monitor(void);

/* Return whether the monitor can start in a node with a time namespace. Before Linux 6.2, a process that has
 * created one for its children cannot create threads. */
bool gn_clock_disk_can_monitor_shifted(void);

/* Return the descriptor that a child needs for gn_clock_disk_apply(), or -1. */
int gn_clock_disk_socket(void);

/* In a child that is about to execute a program: preload the clock library and install the disk filter. */
int gn_clock_disk_apply(struct gn_err *err);

/* Add the clock library to LD_PRELOAD if the caller's mount namespace has it. */
int gn_clock_preload(struct gn_err *err);

/* Give the clocks of a node's program to a process that has joined the program's mount namespace. */
int gn_clock_join(struct gn_err *err);

/* Likewise for the disk. Call this with privileges, once /proc shows the caller again. */
int gn_disk_join(struct gn_err *err);

#endif
