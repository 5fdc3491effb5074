/* SPDX-License-Identifier: MIT */
/* The state of a hunt in progress, and the steps that the files of src/hunt share. Each step returns 0,
 * -ECANCELED if the hunt has been interrupted or is out of time, or another -Exxx. */
#pragma once

#include "hunt/live_pool.h"

/* The number of faults of each kind in a schedule. */
struct gn_fault_counts {
	uint8_t of[GN_DRAWN_KINDS];
	uint64_t operations; /* mask of the indexes of those that occur */
};

/* The shape of a schedule that is known to break a property. */
struct gn_known_shape {
	struct gn_fault_counts counts;
	struct gn_finding *finding;
};

enum { GN_SHARED_RUN_MAX = 8 };

/* A run of the search. The number 0 has no faults. Only a steered run is drawn in advance. */
struct gn_planned_run {
	uint32_t number, attempt;
	uint8_t n_openings, openings[GN_SHARED_RUN_MAX];
	bool awaits_feedback, is_steered;
	struct gn_kept_run steered;
};

struct gn_hunter {
	const struct gn_hunt_options *o;
	struct gn_hunt_result *result;
	struct gn_journal *journal;
	bool live;
	bool is_exact; /* a repeat would have the same outcome: the runs are simulated, or in virtual time */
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
	bool awaits_pace;	 /* the search stops at a failure that a slow cluster would have too */
	bool has_tried_real_disks, uses_real_disks;
	struct gn_planned_run *agenda; /* the next runs of a live search, in their order */
	size_t n_agenda, cap_agenda;
	uint32_t next_number; /* of the random run that follows the agenda */
	char *baseline;	      /* the result of a passing run without faults, or NULL */
	bool has_shrunk;      /* the latest run of a live search has been shrunk */
	uint64_t explained;   /* mask of the properties of that run that need no investigation */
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

/* ---- search.c and coverage.c ---- */

/* Draw the run that the search will count after @ahead others. */
void gn_hunter_draw_run(struct gn_hunter *h, uint32_t ahead, struct gn_candidate *ret);

/* Add the next run of the search to the coverage, and stop drawing a kind of fault that caused a refusal. */
int gn_hunter_count_run(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o,
			struct gn_err *err);

uint32_t gn_hunter_runs_left(const struct gn_hunter *h);

/* Wait for one run at a time, while the pool executes those that follow. */
int gn_hunter_search_with_pool(struct gn_hunter *h, struct gn_err *err);

/* Without a pool: execute the runs in batches, whose size adapts to the time that they take. */
int gn_hunter_search_in_batches(struct gn_hunter *h, struct gn_err *err);

/* ---- maximize.c ---- */

int gn_hunter_maximize(struct gn_hunter *h, struct gn_err *err);

/* ---- execute.c ---- */

struct gn_hunter_runs {
	const struct gn_candidate *candidates;
	struct gn_trial_outcome *outcomes;
	uint32_t n;
	bool is_search; /* simulations are sent to other machines only for the search */
	bool keeps;	/* each notable run leaves its result in gn_hunter_result_dir() */
	bool captures;	/* as in struct gn_trial */
	bool is_alone;	/* each run waits until no other one is in progress */
	/* If not NULL, a run is executed only while this returns true. @is_done marks the runs with outcomes.
	 */
	bool (*is_needed)(void *context, const bool *is_done, uint32_t i);
	void *context;
	uint32_t n_done; /* receives the number of leading runs with an outcome, also after an error */
};

#define GN_KEPT_RUNS "failed" /* the directory of the results on which a hunt is working */

/* Return the place for the result of @c, which the caller frees. */
char *gn_hunter_result_dir(const struct gn_hunter *h, const struct gn_candidate *c);

/* Return whether the journal has the outcome of @c. */
bool gn_hunter_recall(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome *ret);

/* Look up the outcomes of @runs in the journal, and execute the others. An invalid run is retried once. A run
 * without an outcome has the status invalid. */
int gn_hunter_execute(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err);
/* Look up the outcomes, and offer the other runs to the pool without waiting for them. */
int gn_hunter_prefetch(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err);
/* Let the pool finish the runs that have outlasted their duration, because they are the likeliest to fail. */
int gn_hunter_await_overdue(struct gn_hunter *h, struct gn_err *err);
int gn_hunter_execute_one(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome *ret,
			  struct gn_err *err);

/* ---- measurement.c ---- */

void gn_hunter_plan_probe(struct gn_hunter *h);

typedef int gn_hunter_step(struct gn_hunter *h, struct gn_hunter_runs *runs, struct gn_err *err);

/* Pass the probe to @step, which is gn_hunter_prefetch() or gn_hunter_execute(). */
int gn_hunter_run_probe(struct gn_hunter *h, gn_hunter_step *step, struct gn_err *err);

/* Return whether the probe has an outcome that has yet to be applied. */
bool gn_hunter_has_new_pace(struct gn_hunter *h, struct gn_trial_outcome *ret);

/* Fit the times to the outcome @o of the probe, and begin the search again if they change. */
void gn_hunter_apply_pace(struct gn_hunter *h, const struct gn_trial_outcome *o);

/* Return the broken properties of @o that a merely slow cluster would break too, while its pace is unknown.
 */
uint64_t gn_hunter_premature_failures(const struct gn_hunter *h, const struct gn_trial_outcome *o);

/* ---- agenda.c ---- */

/* Begin a live search, or begin it again with other times. */
void gn_agenda_reset(struct gn_hunter *h);

/* Return the run that the search will count after @ahead others. */
struct gn_planned_run gn_agenda_peek(struct gn_hunter *h, uint32_t ahead);

void gn_agenda_draw(const struct gn_space *s, const struct gn_planned_run *run, struct gn_kept_run *ret);

/* Remove the run @c, and record what its outcome @o shows about its openings. */
void gn_agenda_record(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o);

/* Return whether @o says nothing about data that other runs could judge, as when a read-back has failed. */
bool gn_hunter_leaves_data_unjudged(const struct gn_hunter *h, const struct gn_trial_outcome *o);

/* Queue the openings that are neither judged nor queued. */
void gn_agenda_refill(struct gn_hunter *h);

/* Set h->result->needed. */
void gn_agenda_estimate(const struct gn_hunter *h);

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

/* Decide whether the failure @o of the latest run @c is new, and if so, make it a finding. */
int gn_hunter_investigate(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o,
			  uint32_t property, struct gn_err *err);

/* Shrink, repeat and save findings[n_findings] of the result, which the caller has initialized. A worst case
 * counts as reproduced if its metric reaches @threshold. */
int gn_hunter_complete_finding(struct gn_hunter *h, double threshold, struct gn_err *err);

/* ---- finding_files.c ---- */

/* Give @ret the next unused name for a finding of @property, after skipping @skipped such names. */
void gn_hunter_choose_name(const struct gn_hunter *h, uint32_t property, uint32_t skipped,
			   struct gn_finding *ret);

/* Return whether the finding existed. */
bool gn_hunter_remove_finding(const struct gn_hunter *h, const char *name);

/* Make a copy of the result of the run @f->shrunk the directory of @f, with a report. A resumed hunt may have
 * done so already. */
void gn_hunter_keep_result(const struct gn_hunter *h, struct gn_finding *f);

void gn_hunter_remove_result(const struct gn_hunter *h, const struct gn_candidate *run);

int gn_hunter_add_unconfirmed(struct gn_hunter *h, const struct gn_finding *seen, struct gn_err *err);

/* Remove the findings that an earlier invocation saved and that are not part of this result. */
void gn_hunter_remove_stale_findings(const struct gn_hunter *h);

/* The name of the finding on which a hunt is working. */
#define GN_UNFINISHED_NAME "unfinished"
