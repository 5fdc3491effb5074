/* SPDX-License-Identifier: MIT */
/* The state of a hunt in progress, and the steps that the files of src/hunt share. Each step returns 0,
 * -ECANCELED if the hunt has been interrupted or is out of time, or another -Exxx. */
#ifndef GN_HUNT_HUNTER_H
#define GN_HUNT_HUNTER_H

#include "hunt/live_pool.h"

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
	struct gn_live_pool *pool; /* NULL unless the runs are live and local */
	/* Offers the pool the runs that the search will need next; NULL while the search is suspended. */
	int (*look_ahead)(struct gn_hunter *h, struct gn_err *err);
	gn_dur spent_before; /* by earlier invocations */
	gn_time begun, last_progress;
	gn_dur deadline; /* no trial runs once the hunt has spent this time */
	const char *phase;
	int error; /* of a progress callback, with the message in @error_text */
	struct gn_err error_text;
	uint32_t injected_kinds; /* mask of the kinds that occurred in a complete run */
	bool has_tried_real_disks, uses_real_disks;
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

/* Return whether more time would not have satisfied @property, as far as the run @c could wait. */
static inline bool gn_hunter_has_waited(const struct gn_hunter *h, const struct gn_candidate *c,
					const struct gn_trial_outcome *o, uint32_t property)
{
	return !h->o->subject->properties[property].is_eventual || o->extended == c->extension;
}

/* ---- execute.c ---- */

struct gn_hunter_runs {
	const struct gn_candidate *candidates;
	struct gn_trial_outcome *outcomes;
	uint32_t n;
	bool is_search;	  /* simulations are sent to other machines only for the search */
	const char *keep; /* if not NULL, run i leaves its result in the directory "@keep.N" */
	uint32_t first;	  /* N is @first + i */
	/* If not NULL, a run is executed only while this returns true. @is_done marks the runs with outcomes.
	 */
	bool (*is_needed)(void *context, const bool *is_done, uint32_t i);
	void *context;
	uint32_t n_done; /* receives the number of leading runs with an outcome, also after an error */
};

/* Look up the outcomes of @runs in the journal, and execute the others. An invalid run is retried once. A run
 * without an outcome has the status invalid. */
int gn_hunter_execute(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err);
/* Look up the outcomes, and offer the other runs to the pool without waiting for them. */
int gn_hunter_prefetch(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err);
/* Let the pool finish the runs that have outlasted their duration, because they are the likeliest to fail. */
int gn_hunter_await_overdue(struct gn_hunter *h, struct gn_err *err);
int gn_hunter_execute_one(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome *ret,
			  struct gn_err *err);

/* ---- duplicates.c ---- */

/* Return the first known shape of @property that the faults @f contain, or NULL. */
const struct gn_known_shape *gn_hunter_known_shape_in(const struct gn_hunter *h, uint32_t property,
						      const struct gn_faults *f);

/* Record that the finding @f explains the failures with the shape of @faults. */
void gn_hunter_add_shape(struct gn_hunter *h, const struct gn_faults *faults, struct gn_finding *f);

/* Build in @ret the run with which an investigation begins. Return: false if it needs no such run. */
bool gn_hunter_follow_up(const struct gn_hunter *h, const struct gn_candidate *c,
			 const struct gn_trial_outcome *o, uint32_t property, struct gn_candidate *ret);

/* ---- finding.c ---- */

/* Decide whether the failure @o of the latest run @c is new, and if so, make it a finding. @dir holds the
 * result of that run, if it exists. */
int gn_hunter_investigate(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o,
			  uint32_t property, const char *dir, struct gn_err *err);

/* Shrink, repeat and save findings[n_findings] of the result, which the caller has initialized. A worst case
 * counts as reproduced if its metric reaches @threshold. @dir is the result of the first run, or NULL. */
int gn_hunter_complete_finding(struct gn_hunter *h, double threshold, const char *dir, struct gn_err *err);

/* ---- finding_files.c ---- */

/* Give @ret the next unused name for a finding of @property, after skipping @skipped such names. */
void gn_hunter_choose_name(const struct gn_hunter *h, uint32_t property, uint32_t skipped,
			   struct gn_finding *ret);

/* Return whether the finding existed. */
bool gn_hunter_remove_finding(const struct gn_hunter *h, const char *name);

/* Make the result in @dir that of @f, with a report. A resumed hunt may have done so already. */
void gn_hunter_keep_result(const struct gn_hunter *h, const char *dir, struct gn_finding *f);

/* @dir holds the result of the run that failed, or is NULL. */
int gn_hunter_add_unconfirmed(struct gn_hunter *h, const struct gn_finding *seen, const char *dir,
			      struct gn_err *err);

/* Remove the findings that an earlier invocation saved and that are not part of this result. */
void gn_hunter_remove_stale_findings(const struct gn_hunter *h);

/* The name of the finding on which a hunt is working. */
#define GN_UNFINISHED_NAME "unfinished"

#endif
