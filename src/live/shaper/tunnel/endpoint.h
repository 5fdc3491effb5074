/* SPDX-License-Identifier: MIT */
/* Passes frames between the threads of the userspace shaper and the tunnels, and converts their times. All
 * times in this interface are on this machine's clock, and those in the datagrams are on the coordinator's.
 * Both ends last until the process exits. */
#pragma once

#include "live/shaper/tunnel/packing.h"
#include "live/shaper/tunnel/socket.h"

/* Each thread has one sender. */
struct gn_tunnel_sender {
	const struct gn_tunnels *tunnels; /* borrowed */
	struct gn_packer *packers;	  /* by machine */
	uint32_t *pending, n_pending;	  /* the machines for which frames wait */
	struct gn_converted_time *latest; /* by link direction */
	bool offloads;
};

void gn_tunnel_sender_init(struct gn_tunnel_sender *s, const struct gn_tunnels *t, uint32_t directions,
			   uint32_t lane);

/* Copy a frame whose next step is due at @time. It leaves at the latest with gn_tunnel_sender_flush(). */
void gn_tunnel_sender_add(struct gn_tunnel_sender *s, uint32_t to, const struct gn_frame *f, gn_time time);
void gn_tunnel_sender_flush(struct gn_tunnel_sender *s);

/* A machine has one receiver. */
struct gn_tunnel_receiver {
	/* Takes over a frame whose link direction exists. The caller sets @take and @context. */
	void (*take)(void *context, struct gn_frame *f, gn_time time);
	void *context;
	struct gn_unpacker unpacker;
	struct gn_converted_time *latest;
	uint32_t directions;
	struct gn_clock_estimate clock;
	gn_time arrived; /* of the current datagram */
	struct gn_tunnel_reader reader;
};

/* @counters, by machine, are borrowed. */
void gn_tunnel_receiver_init(struct gn_tunnel_receiver *r, const struct gn_tunnels *t, uint32_t directions,
			     struct gn_tunnel_counters *counters);

/* Take the frames that have arrived, but stop early in a flood. */
void gn_tunnel_receive(struct gn_tunnel_receiver *r);
