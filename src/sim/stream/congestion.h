/* SPDX-License-Identifier: MIT */
/*
 * The congestion window of a simulated TCP connection: Reno (RFC 5681), or CUBIC (RFC 9438) with HyStart (Ha
 * and Rhee, Computer Networks 55(9), 2011), with the constants of Linux. Windows count segments. The
 * arithmetic is in integers, so that results do not depend on the machine.
 */
#ifndef GN_SIM_STREAM_CONGESTION_H
#define GN_SIM_STREAM_CONGESTION_H

#include <stdbool.h>

#include "util/time.h"

#define GN_TCP_INITIAL_WINDOW 10 /* RFC 6928 */

struct gn_congestion {
	uint32_t window, threshold;
	uint32_t credit; /* acknowledged segments that have not yet increased the window */
	bool is_cubic;
	/* CUBIC's own minimum of the round-trip time, or 0. As in Linux, it excludes the handshake, so a
	 * queue that already delays the first segments does not end slow start. */
	gn_dur min_rtt;
	struct gn_cubic {
		gn_time epoch;			   /* start of the current curve; 0 if there is none */
		uint32_t last_max, origin;	   /* W_max, and the plateau of the current curve */
		uint32_t plateau_ms;		   /* K */
		uint32_t reno_window, reno_credit; /* W_est */
	} cubic;
	struct gn_hystart {
		gn_time round_began, last_ack;
		gn_dur round_rtt;   /* the smallest sample of this round */
		uint32_t round_end; /* the segment whose acknowledgment begins the next round */
		uint32_t samples;
		bool has_ended;
	} hystart;
};

/* A train of acknowledgments, the last of which arrives at @now. */
struct gn_ack_sample {
	gn_time now;
	gn_dur spread;		/* time since the first of them would have arrived */
	gn_dur rtt;		/* of the first of them */
	uint32_t acks;		/* packets in the train */
	uint32_t delivered;	/* segments that they acknowledge for the first time */
	uint32_t unacked, next; /* SND.UNA and SND.NXT */
};

void gn_congestion_init(struct gn_congestion *c, bool is_cubic);
/* Track the round-trip time, and let HyStart end slow start. Call this for every sample. */
void gn_congestion_observe(struct gn_congestion *c, const struct gn_ack_sample *a);
/* Increase the window. Call this outside of fast recovery, if the window has limited the sender. */
void gn_congestion_grow(struct gn_congestion *c, const struct gn_ack_sample *a);
/* Lower the threshold after a loss. The caller reduces the window. */
void gn_congestion_loss(struct gn_congestion *c);
/* Return to slow start with one segment after a retransmission timeout. */
void gn_congestion_timeout(struct gn_congestion *c);
/* Return the threshold that lets slow start regain most of the current window (RFC 2861). */
uint32_t gn_congestion_memory(const struct gn_congestion *c);
/* Prepare for sending at @now after nothing was sent for the time @idle (RFC 2861). */
void gn_congestion_restart(struct gn_congestion *c, gn_time now, gn_dur idle, gn_dur rto);

#endif
