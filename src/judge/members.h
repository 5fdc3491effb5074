/* SPDX-License-Identifier: MIT */
/* The evidence for the checks `eventually` that concern the gossip members. A simulation and a live run both
 * call this module at their end, while they still know the state of each member, so the outcome does not
 * depend on how much the run logs. */
#pragma once

#include "judge/judgment.h"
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

/* Examine the properties that the topology checks, and record them in the table `meta` unless @store is NULL.
 * @ret is indexed by enum gn_eventual. Return: 0 or -Exxx. */
int gn_examine_members(const struct gn_final_state *s, struct gn_store *store,
		       struct gn_evidence ret[GN_EVENTUALS], struct gn_err *err);
