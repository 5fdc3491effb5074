/* SPDX-License-Identifier: MIT */
/* The operations that the discrete-event engine (event_engine.c) offers to fault injection (faults.c) and
 * to streams (streams.c). Internal to src/sim. */
#pragma once

#include "sim/network.h"
#include "sim/simulation.h"

/* A datagram in flight. The engine owns it until it reaches a paused member; faults.c then holds it. */
struct gn_sim_datagram;

/* Return the simulated network, or NULL if the network is ideal (has no links). */
struct gn_sim_network *gn_sim_events_network(struct gn_simulation *s);

/* Schedule entry number @action of the topology's fault schedule for the time @t. */
void gn_sim_events_schedule_action(struct gn_simulation *s, gn_time t, uint32_t action);

struct gn_tcp_packet;
struct gn_connection;

/* Schedule gn_sim_streams_packet() or gn_sim_streams_timer() for the time @t. */
void gn_sim_events_schedule_packet(struct gn_simulation *s, gn_time t, struct gn_tcp_packet *p);
void gn_sim_events_schedule_connection(struct gn_simulation *s, gn_time t, struct gn_connection *c);

/* Deliver, or discard, a datagram that was held for a paused member. */
void gn_sim_events_arrive(struct gn_simulation *s, struct gn_sim_datagram *d);
void gn_sim_events_drop(struct gn_simulation *s, struct gn_sim_datagram *d);
/* Deliver a datagram that was held for a paused member after a further delay of @later ns. */
void gn_sim_events_arrive_later(struct gn_simulation *s, struct gn_sim_datagram *d, gn_dur later);

/* Run the member's timer if it has expired. */
void gn_sim_events_run_timer(struct gn_simulation *s, uint32_t member);

/* Run the member's timer, if it has one, as if it expired now. */
void gn_sim_events_run_timer_early(struct gn_simulation *s, uint32_t member);

/* Cancel the member's timer. */
void gn_sim_events_stop(struct gn_simulation *s, uint32_t member);

/* Move the packets whose departure gn_sim_network_shape() has changed. */
void gn_sim_events_retime(struct gn_simulation *s);
