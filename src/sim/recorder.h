/* SPDX-License-Identifier: MIT */
/* Writes the records of a simulation to run.db. A simulation without a database writes nothing. Internal
 * to src/sim. */
#ifndef GN_SIM_RECORDER_H
#define GN_SIM_RECORDER_H

#include "sim/simulation.h"

/* Record in run.db that the current member (s->in.self) publishes @event at the current simulated time. */
void gn_sim_write_event(struct gn_simulation *s, uint32_t event);
/* Record in run.db that a copy of an event has arrived at the current member. @first is true if the member
 * has never had the event, not even before a restart. */
void gn_sim_write_arrival(struct gn_simulation *s, const struct gn_delivery *d, bool first);
/* If the first arrival @d came over a stream, add its wait in the queue to the result. */
void gn_sim_count_wait(struct gn_simulation *s, const struct gn_delivery *d);
void gn_sim_write_call(struct gn_simulation *s, uint32_t round, uint32_t partner);

/* Record in run.db that @event is not published because the node that should publish it is dead. */
void gn_sim_write_unpublished(struct gn_simulation *s, uint32_t event);

/* Record in run.db that the fault schedule entry @a is executed at the current simulated time. @node is
 * the affected node, or GN_NONE for an action on the network. @note is additional detail, or "". */
void gn_sim_write_action(struct gn_simulation *s, const struct gn_action *a, uint32_t node, const char *note);

/* At the end of the run, write the totals to the table meta and the members' counters to node_stat.
 * Return: 0 or -Exxx. */
int gn_sim_write_totals(struct gn_simulation *s);

#endif
