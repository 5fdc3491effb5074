/* SPDX-License-Identifier: MIT */
/*
 * The link model decides whether a packet is lost, duplicated, corrupted or reordered, and when it departs.
 * The simulator and the userspace shaper share it, so only one model must be kept faithful to netem, which
 * defines what a link key means. A packet first waits for its delay, then in a FIFO queue for the rate or the
 * trace, and finally for a slot. Except for traces, CoDel and changes of the rate, the model follows
 * net/sched/sch_netem.c of Linux 6.1 to 6.18, including the integer arithmetic.
 *
 * - Correlation (get_crandom): each value is a weighted mix of 32 random bits and the previous value.
 * - Loss: random, Gilbert-Elliott or four-state; the state models start in the good state. Uncorrelated
 * probabilities are exact in parts per million, whereas the kernel rounds them to 32 bits.
 * - Delay (tabledist): the offset is 32 random bits modulo 2 * jitter, or a random entry of the
 * distribution table times the jitter, rounded. A negative delay counts as 0.
 * - Rate and `order: kept`: transmission starts when the packet's delay has elapsed and the previous
 * packet has departed.
 * - A change of the rate also applies to the backlog, as on a real link; see below.
 * - Limit: counts both queued and delayed packets.
 * - Slots: see below.
 * - Trains: if a link treats consecutive packets alike, they can pass the queue as one entry.
 * - Trace: as in Mahimahi, packets share opportunities, a packet departs with its last byte, and an
 * opportunity that finds the queue empty is forfeited.
 * - CoDel: RFC 8289 spares a packet that leaves at most one full-size packet waiting
 * behind it. Later packets are unknown when the model decides, so it spares a packet if the link sends at
 * most one full-size packet during its wait; with a rate at most two, because one is already being
 * transmitted.
 */
#pragma once

#include "config/shape.h"
#include "util/rand.h"
#include "util/time.h"

/* The state of CoDel, zero for an idle queue. The first five members are those of RFC 8289, section 5.2. */
struct gn_codel {
	gn_time first_above_time, drop_next;
	uint32_t count, last_count;
	bool dropping;
	/* The RFC's dequeue() schedules the next drop only after it has examined the following packet. */
	bool must_schedule;
};

/*
 * How a change of a link's rate moves the departures of its backlog. The link model fixes a departure time
 * when a packet arrives, and its caller holds the packet until then. A backlog is sent back to back, so at
 * another rate its departures keep their proportions. netem itself does not move them. A zeroed struct
 * moves nothing.
 */
struct gn_retiming {
	gn_time from, until;	   /* the departures of the backlog are after @from, up to @until */
	uint64_t old_bps, new_bps; /* @new_bps is 0 for no limit */
};

/* Return how long the link now needs for what took it @time. */
static inline gn_dur gn_retime_duration(const struct gn_retiming *m, gn_dur time)
{
	const unsigned __int128 scaled = m->new_bps ? (unsigned __int128)time * m->old_bps / m->new_bps : 0;

	return scaled < INT64_MAX / 4 ? (gn_dur)scaled : INT64_MAX / 4;
}

/* Return the new value of the departure time @t. Times keep their order. */
static inline gn_time gn_retime(const struct gn_retiming *m, gn_time t)
{
	if (!m->old_bps || t <= m->from)
		return t;
	const gn_dur later = t > m->until ? t - m->until : 0;

	return m->from + gn_retime_duration(m, t - later - m->from) + later;
}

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
struct gn_slots {
	struct gn_burst *bursts; /* ascending, from @first to before @end; a zeroed struct has none */
	size_t first, end, cap;
	gn_time latest_ready; /* only a packet that is ready before this time may overtake others */
};

/* The random decisions for which netem supports correlation between consecutive packets. The link model
 * remembers the previous random value of each. */
enum gn_link_draw {
	GN_LINK_DRAW_DUPLICATE,
	GN_LINK_DRAW_LOSS,
	GN_LINK_DRAW_CORRUPT,
	GN_LINK_DRAW_REORDER,
	GN_LINK_DRAW_DELAY,
	GN_LINK_DRAWS,
};

/* Positive results of gn_link_model_enqueue(). */
enum {
	GN_LINK_CONGESTED = 1, /* CoDel drops the packet */
	GN_LINK_MARKED = 2,    /* the packet is queued, and the caller must set its ECN field to CE */
};

/* Queued packets of one size that depart back to back; see gn_link_model_enqueue_train(). */
struct gn_link_train {
	gn_time last; /* departure of the last packet */
	uint32_t gap; /* ns between two departures */
	uint32_t count;
};

struct gn_link_model {
	struct gn_shape shape;
	/* The time at which a packet-delivery trace starts. The caller may set it at any time. The trace also
	 * repeats before its origin. */
	gn_time origin;
	/* Whether the next packet is ECN-capable. The caller sets it before gn_link_model_enqueue(). */
	bool ecn_capable;
	uint32_t last[GN_LINK_DRAWS]; /* previous value of each correlated variable */
	uint32_t delayed;	      /* packets delayed since the last reordered packet */
	/* state of the Markov loss model, 1 to 4, numbered as in the kernel's netem */
	uint8_t loss_state;
	gn_time *departures; /* of the @n queued packets, as a binary min-heap */
	size_t n, cap;
	struct gn_link_trains {
		struct gn_link_train *ring; /* has @cap entries, a power of two */
		uint32_t first, n, cap;
		uint32_t packets;
	} trains;	/* further queued packets, in the order of their departure */
	gn_time latest; /* the latest time at which a queued packet is ready for a slot, or departs without
			   one */
	gn_time last_ready;  /* the latest time at which the delay of a packet ends */
	gn_time trace_at;    /* the time of the last opportunity that was used */
	int64_t trace_bytes; /* how much has been used of all opportunities at that time */
	gn_time entered;     /* when the last packet entered CoDel's queue */
	uint32_t largest;    /* the size of the largest frame that has entered it */
	struct gn_codel codel;
	struct gn_slots slots;
	struct gn_retiming moved; /* see gn_link_model_retime() */
};

/* Free the packet queue of the netem model. A zeroed struct needs no initialization. */
void gn_link_model_done(struct gn_link_model *e);

/* Apply new link parameters, like netem_change(). The loss and correlation state is reset; queued packets
 * are unaffected. The state of CoDel and of the slots is reset only if their parameters change. */
void gn_link_model_set(struct gn_link_model *e, const struct gn_shape *s, struct gn_rand *r);

/* Return how a change from the settings @old to @new at @now moves a backlog of any length. */
struct gn_retiming gn_link_retiming(const struct gn_shape *old, const struct gn_shape *new, gn_time now);

/* Move the backlog to the rate of @s, which the caller then passes to gn_link_model_set(). Return: true if
 * packets have moved. The caller must then apply e->moved to those that it holds, and zero it. */
bool gn_link_model_retime(struct gn_link_model *e, const struct gn_shape *s, gn_time now);

/* Decide at random whether the link duplicates the next packet. To match the kernel's netem, test each
 * packet for duplication, loss, corruption and a full queue, in that order. */
bool gn_link_model_duplicates(struct gn_link_model *e, struct gn_rand *r);
/* Decide at random whether the link loses the next packet. */
bool gn_link_model_loses(struct gn_link_model *e, struct gn_rand *r);
/* Decide at random whether the link corrupts the next packet. */
bool gn_link_model_corrupts(struct gn_link_model *e, struct gn_rand *r);
/* Return true if the link's queue is at its packet limit at time @now, so that a new packet is dropped. */
bool gn_link_model_is_full(struct gn_link_model *e, gn_time now);

/**
 * gn_link_model_enqueue() - queue a packet that was neither lost nor dropped, and compute its departure
 * time.
 * @size: frame size in bytes.
 * @now: must not decrease between calls.
 * @ret: the departure time, not before @now. For GN_LINK_CONGESTED, it is the time of the drop, until which
 * the packet counts toward the limit.
 *
 * Return: 0, GN_LINK_MARKED or GN_LINK_CONGESTED.
 */
int gn_link_model_enqueue(struct gn_link_model *e, struct gn_rand *r, uint32_t size, gn_time now,
			  gn_time *ret);

/* Return true if the link treats consecutive packets alike, except for loss and the queue limit. */
bool gn_link_model_keeps_trains(const struct gn_link_model *e);
/* Return how many more packets the queue accepts at the time @now. */
uint32_t gn_link_model_room(struct gn_link_model *e, gn_time now);
/* Return the time for which a frame of @size bytes occupies the link; 0 without a rate. */
gn_dur gn_link_model_frame_time(const struct gn_link_model *e, uint32_t size);

/**
 * gn_link_model_enqueue_train() - queue @count packets at once, in constant time.
 * @e: a link for which gn_link_model_keeps_trains() holds, and which has room for the packets.
 * @gap: gn_link_model_frame_time() of each packet but the last.
 * @busy: the same for all packets together.
 *
 * Return: when the link begins to transmit the first packet.
 */
gn_time gn_link_model_enqueue_train(struct gn_link_model *e, uint32_t count, gn_dur gap, gn_dur busy,
				    gn_time now);

/* Draw an uncorrelated, non-negative delay in ns from the link parameters @s. */
gn_dur gn_link_model_delay(const struct gn_shape *s, struct gn_rand *r);
