/* SPDX-License-Identifier: MIT */
/* The state of the links inside the userspace shaper, and of a thread that passes frames through them. */
#ifndef GN_LIVE_SHAPER_USER_LINKS_STATE_H
#define GN_LIVE_SHAPER_USER_LINKS_STATE_H

#include "link/pair_rules.h"
#include "live/shaper/counters.h"
#include "live/shaper/tunnel/tunnels.h"
#include "live/shaper/user/address_map.h"
#include "live/shaper/user/departures.h"
#include "live/shaper/user/paths.h"
#include "live/shaper/user/switches.h"
#include "live/shaper/user/taps.h"
#include "topo/schedule/reachability.h"

struct gn_links {
	const struct gn_topology *t; /* borrowed, like @diversions */
	const struct gn_diversions *diversions;
	struct gn_link_queue *queues; /* see gn_shapes_queues() */
	uint32_t *changes;	      /* by link: how often it went down or up; odd while it is down */
	struct gn_reach_copy cuts;    /* what the partition and the cuts block, if @partitioned */
	bool partitioned;
	struct gn_pair_rules rules;
	struct gn_address_map nodes; /* from an address to its node */
	struct gn_senders *senders;  /* NULL without NAT */
	struct gn_user_switches switches;
	struct gn_user_paths paths; /* with a hidden switch, the caller initializes them */
	struct gn_user_taps taps;
	_Atomic uint64_t down_drops, partition_drops;
	/* Only in a distributed run; see crossings.h. */
	gn_time *changed;     /* by link: when it last went down or up */
	gn_dur transit_bound; /* a time within which frames from other machines normally arrive */
};

/* The state of one thread that passes frames through the links. */
struct gn_forwarder {
	struct gn_links *links;
	/* The waiting frames. Those in @passing will continue on another link, so their departure can be
	 * handled late without making them late. */
	struct gn_departures waiting, passing;
	gn_time now; /* the real time, at which frames are handed to @transmit */
	/* Takes over a frame that has crossed the link direction f->direction at the time @due. */
	void (*transmit)(struct gn_forwarder *fw, struct gn_frame *f, gn_time due);
	uint64_t missed; /* frames dropped for lack of memory */

	/* Only in a distributed run. The frames in @held wait for their admission to a link. Those in
	 * @exported only remain to be counted, so no deadline depends on them. */
	struct gn_departures held, exported;
	/* Sends a copy of a frame to @machine, which passes it to gn_forwarder_import() with the time @t. */
	void (*export)(struct gn_forwarder *fw, uint32_t machine, const struct gn_frame *f, gn_time t);
	struct gn_tunnel_counters *tunnels; /* by machine */
};

#endif
