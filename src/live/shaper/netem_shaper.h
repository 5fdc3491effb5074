/* SPDX-License-Identifier: MIT */
/* The shaper in the kernel: netem qdiscs shape the links, and eBPF programs cut and capture them. The
 * builder of the network attaches both to the interfaces. */
#pragma once

#include "live/shaper/cut.h"
#include "live/shaper/shaper.h"

struct gn_netem_shaper {
	struct gn_shaper base;
	struct gn_cut *cut; /* NULL if the kernel cannot run eBPF programs at interfaces */
	int packet_counter; /* eBPF array with the counter that numbers captured packets, or -1 */
	uint32_t taps;	    /* number of packet captures started so far */
};

/* Create a shaper that cannot cut or capture yet. */
struct gn_netem_shaper *gn_netem_shaper_new(const struct gn_topology *t, const struct gn_namespaces *netns);

/* Load the eBPF programs for cuts and captures. @relays is as for gn_cut_new(). */
int gn_netem_shaper_load_ebpf(struct gn_netem_shaper *s, bool relays, struct gn_err *err);
