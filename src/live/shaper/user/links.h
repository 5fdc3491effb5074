/* SPDX-License-Identifier: MIT */
/*
 * The model of the links inside the userspace shaper: the queues, pair rules and cuts that a frame meets on
 * its way from one node to the next, with their current settings. This module has no socket and no clock.
 *
 * Any thread may pass frames through the links. The functions that change or read the state of the links
 * require that no thread does so at the same time.
 *
 * In a distributed run, each queue is modelled on one machine, which also counts and captures its frames. As
 * a rule, that is the machine of the sender. It exports a frame as soon as the departure time is known, and
 * the frame waits for that time on the next machine, so the link's delay absorbs the transit.
 *
 * The direction from a switch to a host or router is modelled on the receiver's machine instead. A frame on
 * the fast path (switches.h) therefore never visits the switch's machine, and the delays of both links can
 * absorb its transit. A switch with a shared rate is the exception, because all its frames meet in one queue.
 */
#pragma once

#include "live/shaper/tunnel/tunnels.h"
#include "live/shaper/user/departures.h"
#include "live/shaper/user/paths.h"
#include "live/shaper/user/switches.h"
#include "live/shaper/user/taps.h"
#include "topo/schedule/active_faults.h"

struct gn_links {
	const struct gn_topology *t; /* borrowed, like @diversions */
	const struct gn_diversions *diversions;
	struct gn_link_queue *queues; /* see gn_shapes_queues() */
	uint32_t *changes;	      /* by link: how often it went down or up; odd while it is down */
	struct gn_reach_copy cuts;    /* what the partition and the cuts block, if @partitioned */
	bool partitioned;
	struct gn_pair_rules rules;
	bool has_port_rules;
	struct gn_fragment_ports fragments;
	struct gn_address_map nodes; /* from an address to its node */
	struct gn_senders *senders;  /* NULL without NAT */
	struct gn_user_switches switches;
	struct gn_user_paths paths; /* with a hidden switch, the caller initializes them */
	struct gn_user_taps taps;
	_Atomic uint64_t down_drops, partition_drops, rule_hits[GN_RULE_COUNTERS],
		rule_drops[GN_RULE_COUNTERS];
	/* Only in a distributed run. */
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

static inline bool gn_is_modelled_at_receiver(const struct gn_topology *t, uint32_t direction)
{
	const struct gn_node *from = &t->nodes[gn_sender_of(t, direction)];

	return gn_bridges(from->kind) && !from->shared &&
	       !gn_bridges(t->nodes[gn_sender_of(t, direction ^ 1)].kind);
}

static inline uint32_t gn_receiving_machine(const struct gn_topology *t, uint32_t direction)
{
	return t->placement->machine_of[gn_sender_of(t, direction ^ 1)];
}

static inline uint32_t gn_modelling_machine(const struct gn_topology *t, uint32_t direction)
{
	return gn_receiving_machine(t, direction ^ !gn_is_modelled_at_receiver(t, direction));
}

/* Create the links with the shaping @shapes. Call gn_links_done() even after a failure. */
int gn_links_init(struct gn_links *l, const struct gn_shapes *shapes, const struct gn_diversions *diversions,
		  struct gn_err *err);
void gn_links_done(struct gn_links *l);

/* Give a queue new settings, which are its @changes-th change. Waiting frames keep their departure times. */
void gn_links_shape(struct gn_links *l, uint32_t queue, const struct gn_shape *shape, uint32_t changes);

/*
 * Before gn_links_shape() during a run, move the backlog of @queue to the rate of @shape. Return: true if
 * frames must move. Then, after all queues, call gn_forwarder_retime() for each forwarder, and
 * gn_links_end_retiming().
 */
bool gn_links_retime(struct gn_links *l, uint32_t queue, const struct gn_shape *shape, gn_time now);
void gn_forwarder_retime(struct gn_forwarder *fw, gn_time now);
void gn_links_end_retiming(struct gn_links *l);

/* Replace the delays and losses between hosts that have no link. The links take over the array of @rules. */
void gn_links_set_pair_rules(struct gn_links *l, struct gn_pair_rules rules);

/* Take a link down or bring it up at the time @now. */
void gn_links_set_down(struct gn_links *l, uint32_t link, bool down, gn_time now);

/* Set the time from which packet-delivery traces count. */
void gn_links_set_origin(struct gn_links *l, gn_time origin);

struct gn_qdisc_counters gn_links_counters(const struct gn_links *l, uint32_t queue);

/* Return a time that every frame spends at least in the shaper. */
gn_dur gn_links_min_delay(const struct gn_links *l);

/* Take over a frame that a node sent into the link direction f->direction at the time @sent. */
void gn_forwarder_enter(struct gn_forwarder *fw, struct gn_frame *f, gn_time sent);

/* Take over a frame that the machine f->origin has exported with the time @t. Its link must exist. */
void gn_forwarder_import(struct gn_forwarder *fw, struct gn_frame *f, gn_time t);

/* Count the exported frames that have left their links by @now. */
void gn_forwarder_settle(struct gn_forwarder *fw, gn_time now);

/* Admit the held frames at once, because the state of the links is about to change. */
void gn_forwarder_admit_held(struct gn_forwarder *fw);

/* Return the earliest departure time of a waiting frame, or GN_NEVER. */
static inline gn_time gn_forwarder_next(const struct gn_forwarder *fw)
{
	const gn_time next = GN_MIN(gn_departures_next(&fw->waiting), gn_departures_next(&fw->passing));

	return GN_MIN(next, gn_departures_next(&fw->held));
}

/* Return the earliest time at which a waiting frame may have to be transmitted, or GN_NEVER. @min_delay is
 * from gn_links_min_delay(). */
gn_time gn_forwarder_deadline(const struct gn_forwarder *fw, gn_dur min_delay);

/* Move on the waiting frame with the earliest departure time, which must have come. */
void gn_forwarder_depart(struct gn_forwarder *fw);
