/* SPDX-License-Identifier: MIT */
/* The CPU scheduling settings that keep gossipnet's own processes responsive while thousands of node
 * processes are runnable: priorities, timer slack, and whether the nodes share a session. */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

enum gn_priority {
	GN_PRIORITY_NORMAL,
	GN_PRIORITY_HIGH,	   /* nice -20: gets most of a contended CPU */
	GN_PRIORITY_REALTIME,	   /* real-time priority, for a process that is about to exit */
	GN_PRIORITY_REALTIME_HIGH, /* higher real-time priority: for bursts of a few milliseconds */
};

/* Set the priority of process @pid (0: the caller); its children start with normal priority. Changes that
 * the system denies are ignored, and a positive nice value set by the user is kept. */
void gn_priority_set(pid_t pid, enum gn_priority priority);

/* Return whether this process may give itself a real-time priority. */
bool gn_priority_can_raise(void);

/* The child of a real-time process inherits a timer slack of 0. Give such a caller the kernel's default. */
void gn_priority_restore_timer_slack(void);

/*
 * Choose whether the programs and commands that descend from the caller stay in its session. With the sysctl
 * kernel.sched_autogroup_enabled, sessions share the CPUs equally. A shaper without a real-time priority then
 * competes with all nodes together instead of with each of them.
 */
void gn_priority_share_session(bool shares);
bool gn_priority_shares_session(void);
