/* SPDX-License-Identifier: MIT */
/* The commands of the schedule in a running network: when they begin, what follows them, and their rows. */
#ifndef GN_RUN_COMMANDS_H
#define GN_RUN_COMMANDS_H

#include "run/command_keepers.h"
#include "run/faults.h"

struct gn_live_commands;

struct gn_live_commands_options {
	const struct gn_topology *topology; /* all borrowed */
	struct gn_command_keepers *keepers;
	struct gn_live_faults *faults;
	struct gn_store *store;
	gn_time start; /* the run's zero, CLOCK_MONOTONIC as all times here */
};

/* Return: 0; -ENOMEM. */
int gn_live_commands_new(const struct gn_live_commands_options *o, struct gn_live_commands **ret,
			 struct gn_err *err);
struct gn_live_commands *gn_live_commands_free(struct gn_live_commands *c);

/* When the next one is due; GN_NEVER: none is before a keeper has reported. */
gn_time gn_live_commands_next(const struct gn_live_commands *c);

/* Take what keepers have reported, and start what is due. Faults of the same moment come first. */
int gn_live_commands_due(struct gn_live_commands *c, struct gn_err *err);

/* Is the schedule through, with its faults and sleeps? */
bool gn_live_commands_are_done(const struct gn_live_commands *c);

/* The run was over at @ended: end what still runs. Each command has a row for each of its nodes then. */
int gn_live_commands_end(struct gn_live_commands *c, gn_time ended, const struct gn_patience *patience,
			 struct gn_err *err);

#endif
