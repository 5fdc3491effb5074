/* SPDX-License-Identifier: MIT */
/* The shaper operations of the userspace shaper in the main process, which divert the affected links to a
 * child process and send it requests. That process (process.h) runs the simulator's link model on the frames
 * that cross the wire namespace (wire.h), and also cuts and captures the links. It needs neither netem nor
 * eBPF, and no privilege beyond the network's own namespaces. */
#pragma once

#include "live/shaper/shaper.h"
#include "live/shaper/tunnel/tunnels.h"
#include "live/shaper/user/wire.h"

struct gn_user_shaper {
	struct gn_shaper base;
	struct gn_wire wire;
	const struct gn_tunnels *tunnels; /* borrowed; NULL in a local run */
	struct gn_diversions *diversions; /* shared with the process, like @report */
	struct gn_shaper_report *report;
	pid_t pid;
	int socket;
	struct gn_err failure; /* why the process is gone, or "" */
	const void **tables;   /* the tables that the process has a copy of */
	size_t n_tables, tables_cap;
	uint32_t taps; /* number of packet captures started so far */
};

/* Create the wire and start the process. The caller must have a single thread, and frees *@ret even after a
 * failure. With @addresses_frames, all frames for a switch pass the shaper, which addresses them in place of
 * the rule in live/netlink/nft.h. @tunnels is NULL in a local run; an agent has measured them. */
int gn_user_shaper_new(const struct gn_topology *t, const struct gn_namespaces *netns, bool addresses_frames,
		       bool has_exact_timers, const struct gn_tunnels *tunnels, struct gn_user_shaper **ret,
		       struct gn_err *err);

/* Return whether the kernel is to forward a link direction by itself. It never does if an end of
 * the link is on another machine. */
bool gn_user_shaper_bypasses(const struct gn_user_shaper *s, uint32_t direction);
