/* SPDX-License-Identifier: MIT */
/*
 * The window that a simulated TCP receiver announces. As in Linux, the receive buffer grows with the amount
 * that the process reads per round trip (dynamic right-sizing; Fisk and Feng, LACSI 2001). That lags behind
 * slow start, so the window limits a new connection for one or two round trips.
 */
#ifndef GN_SIM_STREAM_RECEIVE_WINDOW_H
#define GN_SIM_STREAM_RECEIVE_WINDOW_H

#include <stdbool.h>

#include "util/time.h"

#define GN_TCP_FIRST_WINDOW 65160 /* bytes that the SYN-ACK announces */

/* Offsets and sizes are in bytes. */
struct gn_receive_window {
	uint64_t end;		 /* the announced offset, which never decreases */
	uint64_t received, read; /* offsets up to which the stream has arrived, and has been read */
	uint64_t measured;	 /* @read at the time @measured_at */
	gn_time measured_at;
	uint32_t buffer;    /* what the receive buffer can hold */
	uint32_t threshold; /* the part of it that may be announced; rcv_ssthresh */
	uint32_t per_rtt;   /* the most that was read in a round trip */
};

struct gn_receive_state {
	gn_time now;
	gn_dur rtt;
	uint64_t received; /* the offset up to which the stream has arrived */
	uint64_t early;	   /* how far beyond that the latest segment ends */
	uint32_t bytes;	   /* of the train that has just arrived */
	bool ends_message; /* the unread bytes complete a message */
};

struct gn_receive_window gn_receive_window_new(gn_time now);

/* Move the window after bytes have arrived for a process that is not paused. */
void gn_receive_window_update(struct gn_receive_window *w, const struct gn_receive_state *s);

#endif
