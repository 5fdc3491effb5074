/* SPDX-License-Identifier: MIT */
/*
 * This directory decides every check. Begin with gn_judge_check() in judge.c. Its steps only gather evidence,
 * and gn_decide() in judgment.c alone turns evidence into an outcome.
 *
 *   bounds.c     the best and the worst value of a metric, for a limit such as max_outage
 *   exposure.c   whether a run could have lost a write
 *   audit.c      the failures of targets and of new connections that a client has missed
 *   recovery.c   eventually: served, and eventually: agreed for states
 *   members.c    eventually: informed, and eventually: agreed for gossip members
 *   programs.c   eventually: ready, and the command of gossipnet test
 *   pings.c      reaches and does_not_reach
 *   addresses.c  the checks of addresses, subnets and VLANs
 *   gaps.c       what gossipnet could not do or see, as doubts and excuses
 *   no_effect.c  which faults were missed or idle, and so are gaps
 *
 * gossipnet-checks(5) has the definitions.
 */
#pragma once

#include "judge/judgment.h"

enum gn_standard {
	GN_AS_WRITTEN, /* a pass also needs a run that went as its file says, with all of its faults */
	GN_AS_EXECUTED /* for a hunt, which has its own rules for failed runs and missed faults */
};

/* Judge the check @c of @t from the records in @db, which has the derived tables. Return: 0 or -Exxx. */
int gn_judge_check(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
		   enum gn_standard standard, struct gn_judgment *ret, struct gn_err *err);

/* Write the final row of the table `grade` for each check of a finished live run. Return: 0 or -Exxx. */
int gn_judge_run(const struct gn_topology *t, sqlite3 *db, struct gn_err *err);

/* Return whether @c can fail only through lost writes or wrong reads, which no delay excuses. */
bool gn_check_forbids_wrong_data(const struct gn_check *c);

/* A simulation may have no database, so it keeps its evidence in memory. */
struct gn_simulated_evidence {
	bool is_complete; /* the simulation has reached its end */
	struct gn_evidence of[GN_EVENTUALS];
	struct gn_note missed; /* the first scheduled fault that did not happen */
};

/* Like gn_judge_check(), for a simulation. */
struct gn_judgment gn_judge_simulated(const struct gn_topology *t, const struct gn_check *c,
				      const struct gn_simulated_evidence *s, enum gn_standard standard);
