/* SPDX-License-Identifier: MIT */
/*
 * The links inside the userspace shaper: what happens to a frame between the time at which a node sends it
 * and the time at which the next node receives it. This module has no socket and no clock.
 *
 * Any thread may pass frames through the links. The functions that change or read the state of the links
 * require that no thread does so at the same time.
 */
#ifndef GN_LIVE_SHAPER_USER_LINKS_H
#define GN_LIVE_SHAPER_USER_LINKS_H

#include "live/shaper/user/links_state.h"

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

/* Return the counters of a queue. */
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

#endif
