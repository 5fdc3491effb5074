/* SPDX-License-Identifier: MIT */
/* Buffers captured packets until it is known whether each one arrived or was lost, and then writes them to
 * the capture file in the order in which they were sent. */
#pragma once

#include "live/shaper/tap.h"
#include "store/capture/capture.h"

struct gn_in_flight {
	const struct gn_topology *topology; /* borrowed, like @capture and @rows */
	struct gn_capture *capture;
	gn_time start;		    /* start of the run, CLOCK_MONOTONIC */
	struct gn_packet_row *rows; /* array of GN_PACKET_ROWS rows, or NULL */
	uint32_t n_rows;
	gn_time last_poll; /* all capture records up to this time have been read */
	/* Longest time that a packet can spend on a captured link, without and with queueing. */
	gn_dur longest, longest_queued;
	/* per link direction: the latest send time among the packets that arrived */
	int64_t *reached;
	/* Circular buffer of the packets not yet written: the packet with number p is at index p % size. */
	struct gn_pending_packet *held;
	/* @held has @size slots, a power of two, and holds the packets numbered @first to @next - 1. */
	uint32_t size, first, next;
};

/* Initialize the packet buffer @f for the capture that @plan describes. The caller must have set the
 * borrowed fields of @f, and must call gn_in_flight_end(). */
void gn_in_flight_begin(struct gn_in_flight *f, const struct gn_capture_plan *plan);

/* Read new capture records from @reader, and write to the capture file the packets that are now known to
 * have arrived or to be lost. Return: 0, or the error from writing the file. */
int gn_in_flight_poll(struct gn_in_flight *f, struct gn_tap_reader *reader);

/*
 * Write all buffered packets to the capture file and free the buffer. If @drained is true, the links are
 * empty, so packets that have not arrived are marked as lost. Otherwise, packets that may still arrive are
 * marked as in flight.
 */
void gn_in_flight_end(struct gn_in_flight *f, bool drained);
