/* SPDX-License-Identifier: MIT */
/*
 * Streams in a simulation (struct gn_stream_message), as TCP connections whose packets cross the simulated
 * network. The subsection "Streams" of gossipnet-environment(7) describes the model. Only a run with
 * gn_cluster.streams uses this module, and it always runs on event_engine.c. Internal to src/sim.
 *
 * Segments pass through the same queues and faults as datagrams. Consecutive segments travel as one train,
 * because an event per packet would be too slow for the gigabytes of traffic that one large message causes.
 */
#pragma once

#include "sim/event_engine.h"

/* Set up s->streams and the callbacks for streams in s->output. Return: 0 or -ENOMEM. */
int gn_sim_streams_init(struct gn_simulation *s);
void gn_sim_streams_done(struct gn_simulation *s);

/* Transmit what the protocol has queued. Call this after each step. */
void gn_sim_streams_flush(struct gn_simulation *s);

/* Handle the entries of the event queue. */
void gn_sim_streams_packet(struct gn_simulation *s, struct gn_tcp_packet *p);
void gn_sim_streams_timer(struct gn_simulation *s, struct gn_connection *c);

/* Load what the @n @packets, which are due soon, will need into the cache. */
void gn_sim_streams_prefetch(const struct gn_simulation *s, const struct gn_tcp_packet *const *packets,
			     size_t n);

/* Return the counters of @member, one for each kind of message. */
const struct gn_message_counts *gn_sim_streams_counts(const struct gn_simulation *s, uint32_t member);

/* Close the connections of a member whose process has ended. If @gracefully, its kernel still delivers the
 * bytes that it has accepted. */
void gn_sim_streams_stop(struct gn_simulation *s, uint32_t member, bool gracefully);
/* Let a member that was paused read and write again. */
void gn_sim_streams_resume(struct gn_simulation *s, uint32_t member);
/* Execute the action @a, of the type GN_ACTION_RESET_CONNECTIONS, for @member. */
void gn_sim_streams_reset(struct gn_simulation *s, uint32_t member, const struct gn_action *a);

/* Like gn_sim_network_retime(), for the packet or train @p that is queued for the time @t. */
gn_time gn_sim_streams_retime(struct gn_simulation *s, struct gn_tcp_packet *p, gn_time t);
