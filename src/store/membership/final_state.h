/* SPDX-License-Identifier: MIT */
/* Judges the checks `eventually` that concern the gossip members, and keeps the judgments in run.db for later
 * grading; gossipnet-checks(5) has the definitions. A simulation and a live run both call this module at
 * their end, while they still know the state of each member, so the outcome does not depend on how much the
 * run logs. */
#pragma once

#include "store/judgment.h"
#include "store/membership/beliefs.h"

struct gn_active_faults;

enum gn_holding { GN_LACKS, GN_HOLDS, GN_MAY_HOLD };

/* The state of the members at the end of a run. */
struct gn_final_state {
	const struct gn_topology *topology;
	const struct gn_active_faults *faults; /* may be NULL */
	const struct gn_beliefs *beliefs;      /* NULL without a membership protocol */
	gn_time last_fault, end;	       /* see last_fault.h */
	bool lost_records;
	const void *context;
	bool (*runs)(const void *context, uint32_t member); /* neither stopped nor paused */
	enum gn_holding (*holding)(const void *context, uint32_t event, uint32_t member);
};

/* Judge the properties that the topology checks, and record them in the table `meta` unless @store is NULL.
 * @ret is indexed by enum gn_eventual. Return: 0 or -Exxx. */
int gn_judge_members(const struct gn_final_state *s, struct gn_store *store,
		     struct gn_judgment ret[GN_EVENTUALS], struct gn_err *err);

/* Record the judgment @j of the property @e in the table `meta`. */
void gn_record_judgment(struct gn_store *store, enum gn_eventual e, const struct gn_judgment *j);

/* Add to @j what the run recorded about the property @e. */
void gn_judge_recorded(sqlite3 *db, enum gn_eventual e, struct gn_judgment *j);
