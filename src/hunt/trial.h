/* SPDX-License-Identifier: MIT */
/* Executes one trial of a hunt, live or through simulated_trial.c. outcome.c judges it. */
#pragma once

#include <math.h>

#include "hunt/space.h"
#include "hunt/subject.h"
#include "study/outcome.h"

enum gn_trial_status {
	GN_TRIAL_COMPLETE,
	GN_TRIAL_INVALID, /* the verdict is invalid, or a daemon or client died; nothing was judged */
	GN_TRIAL_REFUSED, /* the run did not start, or could not inject a fault */
};

/* What a live run shows besides its properties. The masks have a bit for each drawn fault. */
struct gn_trial_notes {
	struct gn_pace pace; /* of a probe */
	uint32_t futile;     /* the faults that did not happen, or met nothing to act on */
	uint32_t deposing;   /* the faults on a role during which another node became a leader */
	bool is_invalid;
	bool is_strained;  /* the run was invalid, or short of CPU time */
	uint64_t digest;   /* of the system calls of a run in virtual time */
	bool has_disk_gap; /* a real disk would close one of its gaps, or avoid its error */
	bool has_unread_assertion;
	int64_t sightings; /* their ID in the journal, or 0 */
};

struct gn_trial_outcome {
	enum gn_trial_status status;
	uint64_t held, broken; /* masks of properties; a property in neither could not be judged */
	double value;	       /* of the metric, or NAN */
	bool censored;	       /* @value is only a lower bound */
	gn_dur extended;       /* the part of the trial's extension that the run has used */
	struct gn_trial_notes notes;
	/* One line "INDEX reason" for each property that is broken or could not be judged, as far as they
	 * fit. For an invalid or refused trial, or a
	 * probe that ended early, the cause instead. Contains untrusted text. */
	char reasons[1024];
};

/* Return whether a finding could include the run, as its report or as the run without faults. */
static inline bool gn_trial_is_notable(const struct gn_trial *trial, const struct gn_trial_outcome *o)
{
	return o->broken || !isnan(o->value) || (o->held && !*trial->faults);
}

/* Set an error message that names @trial, which could not be executed, and the cause @why. Return: @code. */
int gn_trial_fail(const struct gn_trial *trial, int code, const char *why, struct gn_err *err);

/**
 * gn_trial_run() - execute and judge a trial.
 * @scratch: the path of a directory that a live run may create and then removes.
 *
 * A live run and a protocol plugin execute in a child process. A plugin that crashes, hangs or violates its
 * interface breaks a property.
 *
 * Return: 0, or -Exxx if this machine cannot execute any trial.
 */
int gn_trial_run(const struct gn_subject *s, const struct gn_trial *trial, const char *scratch,
		 struct gn_trial_outcome *ret, struct gn_err *err);

/* Remove the directory of a killed trial, whose processes may still create files for a moment. */
void gn_trial_remove_files(const char *path);

/* Record the @result of @property, which may be GN_NONE. @reason is unused if the property held. */
void gn_trial_judge(struct gn_trial_outcome *o, uint32_t property, enum gn_check_outcome result,
		    const char *reason);

/* Give the trial a @status other than complete. Return: 0. */
int gn_trial_discard(struct gn_trial_outcome *o, enum gn_trial_status status, const char *reason);

/* Take the metric from the measurements @o, and free them. For an event that never reaches the quantile, use
 * the time until the end of the run. */
void gn_trial_take_metric(const struct gn_subject *s, const struct gn_topology *t, struct gn_study_outcome *o,
			  struct gn_trial_outcome *ret);

/* Like gn_trial_run(), for a simulated trial whose outcome @ret is initialized. */
int gn_trial_simulate(const struct gn_subject *s, const struct gn_trial *trial, struct gn_trial_outcome *ret,
		      struct gn_err *err);
