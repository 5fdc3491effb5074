/* SPDX-License-Identifier: MIT */
/*
 * Fault injection in a simulation: applies the topology's schedule entries to the network and the members.
 * It logs their effects, and tracks which members run and which events these still know. Only a topology with
 * such entries uses this module, and it always runs on event_engine.c. Internal to src/sim.
 *
 * With `clock: rounds`, an entry takes effect at the start of the first round at or after its time.
 */
#pragma once

#include "sim/event_engine.h"

/* Set up s->faults and queue every entry of the schedule. Return: 0 or -Exxx. */
int gn_sim_faults_init(struct gn_simulation *s);
void gn_sim_faults_done(struct gn_simulation *s);

/* At the end of a simulation, record the remaining actions without effect. */
void gn_sim_faults_end(struct gn_simulation *s);

/* Execute entry number @action of the topology's fault schedule at the current simulated time. */
void gn_sim_faults_act(struct gn_simulation *s, uint32_t action);

/* Return the active faults. @ret_since receives the time of the last fault that concerns the members. */
const struct gn_active_faults *gn_sim_faults_in_force(const struct gn_simulation *s, gn_time *ret_since);

/* Return true, and count a dropped datagram, if a partition or a cut blocks the packets from the node @from
 * to the node @to. */
bool gn_sim_faults_partitioned(struct gn_simulation *s, uint32_t from, uint32_t to);

/* Return the delay and loss that apply from the node @from to the node @to in a topology with links. */
struct gn_pair_effect gn_sim_faults_pair(const struct gn_simulation *s, uint32_t from, uint32_t to);

/* What happens to a datagram that reaches a member while faults are being injected. */
enum gn_sim_admission {
	GN_SIM_ACCEPTED, /* passed to the protocol */
	GN_SIM_IGNORED,	 /* dropped by an injected fault that discards the member's next datagrams */
	GN_SIM_HELD,	 /* the member is paused; the datagram is kept, to be delivered or dropped later */
	GN_SIM_LOST,	 /* the member was killed or has left */
};
enum gn_sim_admission gn_sim_faults_admit(struct gn_simulation *s, uint32_t member,
					  struct gn_sim_datagram *d);

/* Return true if the member is neither paused nor stopped. */
bool gn_sim_faults_runs(const struct gn_simulation *s, uint32_t member);

/* Return true if the member has a process, which may be paused. */
bool gn_sim_faults_exists(const struct gn_simulation *s, uint32_t member);
/* Return false while the member's node is powered off. */
bool gn_sim_faults_has_power(const struct gn_simulation *s, uint32_t member);

/* Decide whether an event that is due can be published now. Return false if the event's origin is paused
 * (the event is postponed) or stopped (the event is canceled). */
bool gn_sim_faults_publish(struct gn_simulation *s, uint32_t event);
bool gn_sim_faults_is_published(const struct gn_simulation *s, uint32_t event);

/* Record that the current member (s->in.self) has just learned @event. Return: false if the member had
 * known the event before and lost it in a restart, otherwise true. */
bool gn_sim_faults_learn(struct gn_simulation *s, uint32_t event);

/* Return how many living members know @event. @ret_living receives the total number of living members.
 * Both numbers cover only the members that are included in the statistics. */
uint32_t gn_sim_faults_informed(const struct gn_simulation *s, uint32_t event, uint32_t *ret_living);
