/* SPDX-License-Identifier: MIT */
/* Plans power losses, resets of connections and signals, and the options `wipe` and `expect: crash`. */
#ifndef GN_TOPO_SCHEDULE_CRASHES_H
#define GN_TOPO_SCHEDULE_CRASHES_H

#include "topo/schedule/schedule.h"

/* Expand the entry @s->raw into actions. Return: 0 (even after reporting invalid input), -ENOMEM or -E2BIG.
 */
int gn_schedule_power(struct gn_schedule *s); /* power-off, power-on */
int gn_schedule_reset_connections(struct gn_schedule *s);
int gn_schedule_signal(struct gn_schedule *s);

/* A planning step after gn_planning_ethernet(): refuse to power off nodes whose services would survive it. */
int gn_planning_power(struct gn_planning *p);

/* Copy `wipe` and `expect: crash` from the entry @s->raw to its action @a, if they apply to that action. */
void gn_schedule_set_crash_options(const struct gn_schedule *s, struct gn_action *a);

/* Report a `wipe` or `expect` that does not suit the entry @s->raw, whose actions begin at
 * @s->drafts[@first]. */
void gn_schedule_check_crash_options(struct gn_schedule *s, size_t first);

#endif
