/* SPDX-License-Identifier: MIT */
/* A hunt runs a topology with random faults, and shrinks each schedule that breaks a property to a small
 * topology file. See gossipnet-hunt(7). */
#pragma once

#include "hunt/behavior.h"
#include "hunt/trial.h"
#include "report/report.h"
#include "study/execution/work.h"

enum { GN_FINDINGS_MAX = 100, GN_HUNT_PARALLEL_MAX = 64 };

/* The measurement of a finding's rate of failure ends at this number of failures. */
enum { GN_RATE_FAILURES = 6 };

enum gn_hunt_limit { GN_HUNT_RUNS, GN_HUNT_TIME, GN_HUNT_FINDINGS, GN_HUNT_LIMITS };

struct gn_hunt_options {
	const struct gn_subject *subject;
	struct gn_space *space;
	const char *dir;		 /* is created or resumed; another hunt in it is moved aside */
	json_t *corpus;			 /* from which a new hunt starts, or NULL */
	bool fresh;			 /* never resume */
	uint64_t limits[GN_HUNT_LIMITS]; /* the time is in ns; UINT64_MAX means no limit */
	bool is_strict;			 /* a budget that is too short for the openings is a failure */
	uint32_t cores;
	bool has_cores; /* the user has chosen @cores, which then also is the number of live runs at a time */
	gn_study_executor *executor; /* NULL for the local cores */
	const void *executor_context;
	void *context;
	/* Called about five times a second. A nonzero result interrupts the hunt. */
	int (*on_progress)(void *context, const struct gn_status *s);
};

/* Everything that distinguishes one run of a hunt from another. */
struct gn_candidate {
	struct gn_faults faults;
	uint64_t seed;
	gn_dur duration;
	int64_t cut;	     /* the run is this much shorter than @duration; see gn_space_spare_time() */
	gn_dur extension;    /* as in struct gn_trial */
	uint64_t decisive;   /* as in struct gn_trial */
	uint32_t attempt;    /* distinguishes the repetitions of a run */
	bool has_real_disks; /* as in struct gn_trial */
	gn_dur probe;	     /* as in struct gn_trial */
	uint32_t number;     /* from which a run of the search was drawn */
	uint32_t variation;  /* as in struct gn_trial */
	bool is_steered;
};

static inline gn_dur gn_candidate_length(const struct gn_candidate *c)
{
	return (gn_dur)((int64_t)c->duration - c->cut);
}

/* A schedule that breaks a property, or the worst case of a metric. */
struct gn_finding {
	uint32_t property; /* GN_NONE for a worst case */
	uint64_t also;	   /* mask of the other properties that the shrunk schedule of a live hunt breaks */
	char name[64];	   /* of the file, without .yaml, and of the result directory */
	struct gn_candidate shrunk;
	uint32_t run, n_drawn; /* the run that revealed the finding, from 1, and its number of faults */
	uint32_t shrink_runs;
	uint32_t repeats, failures; /* the valid repeats of the shrunk schedule, and those that failed */
	uint32_t variations, failed_variations; /* in real time, the repeats serve as those */
	bool is_unfinished;  /* the hunt ended before it had shrunk and repeated the schedule */
	bool is_unconfirmed; /* no repeat has failed, so the schedule is not shrunk */
	bool has_report;
	bool is_exact;	      /* two runs in virtual time have made the same system calls */
	uint32_t other_kinds; /* mask of the kinds in other schedules that shrank to the same shape */
	struct gn_trial_outcome outcome; /* of a run of the shrunk schedule */
};

static inline bool gn_finding_breaks(const struct gn_finding *f, uint32_t property)
{
	return f->property == property || (property != GN_NONE && f->also >> property & 1);
}

/* What the runs of the search have exercised. Shrinking does not count. */
struct gn_hunt_coverage {
	uint32_t runs, invalid, refused, complete_with_faults;
	uint32_t recovered_late;    /* failures that disappeared with a longer quiet period */
	uint32_t uninvestigated;    /* failures that the hunt had no time to investigate */
	uint32_t premature;	    /* failures that only the missing pace could tell from slowness */
	uint32_t overloads;	    /* failures that occurred only beside the hunt's other runs */
	uint32_t unread_assertions; /* runs in which an assertion could not be read */
	uint32_t failovers;	    /* runs in which a fault deposed a leader */
	uint64_t held_with_faults, recovers_late;      /* masks of properties */
	uint32_t refused_kinds;			       /* mask */
	uint64_t tried_operations, working_operations; /* masks */
	uint64_t faults[GN_DRAWN_KINDS];
	uint32_t overlapped[GN_DRAWN_KINDS]; /* mask of the kinds that were active at the same time */
	uint32_t held[GN_PROPERTIES_MAX], broken[GN_PROPERTIES_MAX]; /* numbers of runs */
	struct gn_trial_outcome last_unjudged[GN_PROPERTIES_MAX];    /* by property */
	struct gn_trial_outcome last_unusable;			     /* of an invalid or refused run */
};

/* What the runs of an opening scenario have shown. */
struct gn_opening_record {
	uint32_t runs, valid_runs;
	bool is_queued;
	bool has_effect, has_deposed;
	bool has_failed; /* in a run of its own */
};

/* The probe of a live hunt. */
struct gn_hunt_probe {
	gn_dur limit;  /* of its wait for a failover, or 0 if the hunt has no probe */
	bool is_hasty; /* a short budget has lowered @limit */
	bool is_pending;
	bool has_restarted; /* the search began again with other times */
	struct gn_pace pace;
	struct gn_err obstacle; /* why @pace is incomplete, or "" */
};

/* With a shorter time limit, the probe is hasty. */
#define GN_PATIENT_BUDGET (360 * GN_SEC)

struct gn_hunt_result {
	struct gn_hunt_probe probe;
	struct gn_opening_record openings[GN_OPENINGS_MAX];
	uint64_t needed[GN_HUNT_LIMITS]; /* an estimate of the runs and the time that the openings take */
	struct gn_finding findings[GN_FINDINGS_MAX], unconfirmed[GN_FINDINGS_MAX];
	uint32_t n_findings, n_unconfirmed;
	struct gn_hunt_coverage coverage;
	struct gn_behaviors behaviors; /* the caller releases them */
	gn_dur spent;		       /* includes the time before an interruption */
	bool interrupted;
	bool is_cut_short; /* the hunt ended during the work on a failure */
};

/* Start or resume a hunt and write its files. The caller zeroes @ret. Return: 0 or -Exxx. */
int gn_hunt_run(const struct gn_hunt_options *o, struct gn_hunt_result *ret, struct gn_err *err);
