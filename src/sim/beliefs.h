/* SPDX-License-Identifier: MIT */
/* Tracks, in a simulation of a membership protocol, what each member believes about the others (alive,
 * suspected, dead) and their true state. Internal to src/sim. */
#pragma once

#include "sim/faults.h"
#include "topo/schedule/active_faults.h"

/* Start tracking what the simulated members believe about each other (alive, suspected, dead) by creating
 * s->beliefs. Nothing is created unless the protocol tracks membership. Return: 0 or -ENOMEM. */
int gn_sim_beliefs_init(struct gn_simulation *s);
void gn_sim_beliefs_done(struct gn_simulation *s);

/* Record that the current member now believes another member to be in a different state. This is the
 * simulator's gn_output.believe callback; @host is the struct gn_simulation. */
void gn_sim_believe(void *host, const struct gn_belief *b);

/* Record the true state of the member on @node after the fault action @a has made @change to that node,
 * such as killing or pausing it. The failure detector is evaluated against this ground truth. */
void gn_sim_beliefs_act(struct gn_simulation *s, const struct gn_active_faults *f, const struct gn_action *a,
			uint32_t node, enum gn_node_change change);
/* Record that the fault action @a has been applied to the links or the partition. */
void gn_sim_beliefs_network(struct gn_simulation *s, const struct gn_action *a);
/* Evaluate the ground truth after the last action of an instant, and then the beliefs that members have
 * reported since its first action. */
void gn_sim_beliefs_settle(struct gn_simulation *s, const struct gn_active_faults *f);

/* At the end of the run, write the failure detection tables to run.db and hand the belief tracker over to
 * s->result. */
void gn_sim_beliefs_end(struct gn_simulation *s);
