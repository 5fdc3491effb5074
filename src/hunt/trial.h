/* SPDX-License-Identifier: MIT */
/* Executes a trial of a hunt and judges its properties. */
#ifndef GN_HUNT_TRIAL_H
#define GN_HUNT_TRIAL_H

#include <math.h>

#include "hunt/subject.h"

enum gn_trial_status {
	GN_TRIAL_COMPLETE,
	GN_TRIAL_INVALID, /* the verdict is invalid, or a daemon or client died; nothing was judged */
	GN_TRIAL_REFUSED, /* the run did not start, or could not inject a fault */
};

struct gn_trial_outcome {
	enum gn_trial_status status;
	uint64_t held, broken; /* masks of properties; a property in neither could not be judged */
	double value;	       /* of the metric, or NAN */
	bool censored;	       /* @value is only a lower bound */
	gn_dur extended;       /* the part of the trial's extension that the run has used */
	/* One line "INDEX reason" for each property that is broken or could not be judged, as far as they
	 * fit. The index GN_PROPERTIES_MAX has a gap of a modeled disk. For an invalid or refused trial, the
	 * cause instead. Contains untrusted text. */
	char reasons[1024];
};

/* Return whether the run could become the report of a finding. */
static inline bool gn_outcome_is_notable(const struct gn_trial_outcome *o)
{
	return o->broken || !isnan(o->value);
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

#endif
