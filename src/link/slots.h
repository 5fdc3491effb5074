/* SPDX-License-Identifier: MIT */
/*
 * netem's slots, which hold packets whose delay has elapsed and release them in bursts.
 *
 * netem (netem_dequeue()) starts a new slot when a burst reaches its limit of packets or bytes, and whenever
 * it finds that the first packet of its queue will not be ready by the end of the current slot. It looks
 * when a packet arrives, when one leaves and when the first packet becomes ready. The link model must know
 * the departure time when a packet arrives, and therefore differs in two ways:
 *
 * - Later arrivals start no slot for a packet that is already queued. This matters only if the packet is not
 *   ready within one slot of reaching the head of the queue. It then leaves one slot after it is ready,
 *   whereas in netem, a packet that arrives during the last slot length before that lets it leave earlier.
 * - Bursts that have been scheduled do not move. A packet that overtakes others because of jitter gets a
 *   burst of its own only if a whole slot fits between that burst and the next, and otherwise joins the next.
 *   The packets of a burst are admitted and sent in order of arrival, not of readiness.
 */
#ifndef GN_LINK_SLOTS_H
#define GN_LINK_SLOTS_H

#include "config/shape.h"
#include "link/retiming.h"
#include "util/rand.h"

/* The scheduled bursts in ascending order, from index @first to before @end. A zeroed struct has none. */
struct gn_slots {
	struct gn_burst *bursts;
	size_t first, end, cap;
	gn_time latest_ready; /* only a packet that is ready before this time may overtake others */
};

/* Forget all bursts and free their memory. The struct can be used again. */
void gn_slots_done(struct gn_slots *s);

/* Move the bursts with the backlog that they carry. */
void gn_slots_retime(struct gn_slots *s, const struct gn_retiming *m);

/**
 * gn_slots_schedule() - assign a packet of @size bytes that arrives at @now to a burst.
 * @t: on entry, the time at which the packet is ready, not before @now; on return, its departure time.
 *
 * Return: 0 or -ENOMEM.
 */
int gn_slots_schedule(struct gn_slots *s, const struct gn_slot *config, struct gn_rand *r, uint32_t size,
		      gn_time now, gn_time *t);

#endif
