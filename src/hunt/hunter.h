/* SPDX-License-Identifier: MIT */
/* The state of a hunt in progress, and the steps that the files of src/hunt share. Each step returns 0,
 * -ECANCELED if the hunt has been interrupted or is out of time, or another -Exxx. */
#ifndef GN_HUNT_HUNTER_H
#define GN_HUNT_HUNTER_H

#include "hunt/journal.h"

/* The number of faults of each kind in a schedule. */
struct gn_fault_counts {
	uint8_t of[GN_DRAWN_KINDS];
};

/* The shape of a schedule that is known to break a property. */
struct gn_known_shape {
	struct gn_fault_counts counts;
	struct gn_finding *finding;
};

struct gn_hunter {
	const struct gn_hunt_options *o;
	struct gn_hunt_result *result;
	struct gn_journal *journal;
	bool live;
	uint32_t parallel;   /* at most o->cores; lower while the machine distorts live runs */
	gn_dur spent_before; /* by earlier invocations */
	gn_time begun, last_progress;
	gn_dur deadline; /* no trial runs once the hunt has spent this time */
	const char *phase;
	int error; /* of a progress callback, with the message in @error_text */
	struct gn_err error_text;
	uint32_t injected_kinds; /* mask of the kinds that occurred in a complete run */
	struct gn_known_shape *shapes;
	size_t n_shapes, cap_shapes;
};

static inline gn_dur gn_hunter_spent(const struct gn_hunter *h)
{
	return h->spent_before + (gn_now() - h->begun);
}

/* Return the deadline for shrinking and repeating, which may exceed the time @limit of the search. */
static inline gn_dur gn_hunter_overtime(gn_dur limit)
{
	return limit > UINT64_MAX / 2 ? UINT64_MAX : limit + GN_MAX(limit / 10, 5 * GN_SEC);
}

static inline bool gn_outcome_breaks(const struct gn_trial_outcome *o, uint32_t property)
{
	return o->status == GN_TRIAL_COMPLETE && (o->broken >> property & 1);
}

/* ---- execute.c ---- */

struct gn_hunter_runs {
	const struct gn_candidate *candidates;
	struct gn_trial_outcome *outcomes;
	uint32_t n;
	bool is_search;	  /* simulations are sent to other machines only for the search */
	const char *keep; /* if not NULL, run i leaves its result in the directory "@keep.i" */
	uint32_t n_done;  /* receives the number of leading runs with an outcome, also after an error */
};

/* Look up the outcomes of @runs in the journal, and execute the others. An invalid run is retried once. */
int gn_hunter_execute(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err);
int gn_hunter_execute_one(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome *ret,
			  struct gn_err *err);

/* ---- search.c and maximize.c ---- */

/* Draw the run with the index @run. The first run has no faults. */
void gn_hunter_draw(const struct gn_hunter *h, uint32_t run, struct gn_candidate *ret);

/* Add the next run of the search to the coverage, and stop drawing a kind of fault that caused a refusal. */
int gn_hunter_count(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o,
		    struct gn_err *err);

int gn_hunter_search(struct gn_hunter *h, struct gn_err *err);
int gn_hunter_maximize(struct gn_hunter *h, struct gn_err *err);

/* ---- finding.c ---- */

/* Decide whether the failure of the latest run @c is new, and if so, make it a finding. */
int gn_hunter_investigate(struct gn_hunter *h, const struct gn_candidate *c, uint32_t property,
			  struct gn_err *err);

/* Build in @ret the run with which an investigation begins. Return: false if it needs no such run. */
bool gn_hunter_follow_up(const struct gn_hunter *h, const struct gn_candidate *c, uint32_t property,
			 struct gn_candidate *ret);

/* Shrink, repeat and save findings[n_findings] of the result, which the caller has initialized. A worst case
 * counts as reproduced if its metric reaches @threshold. */
int gn_hunter_complete_finding(struct gn_hunter *h, double threshold, struct gn_err *err);

/* Remove the findings that an earlier invocation saved and that are not part of this result. */
void gn_hunter_remove_stale_findings(const struct gn_hunter *h);

/* The name of the finding on which a hunt was working when it ended. */
#define GN_UNFINISHED_NAME "unfinished"

#endif
