/* SPDX-License-Identifier: MIT */
/*
 * Executes a trial of a hunt, simulated or live, and judges its properties and the metric to maximize.
 *
 * Each simulation of a plugin has its own process, with limits on CPU time and memory. That costs speed,
 * but a crash becomes a finding, and neither static variables nor corrupted memory reach the next trial.
 */
#pragma once

#include <math.h>

#include "hunt/space.h"
#include "hunt/subject.h"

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
	bool is_strained; /* the run was invalid, or short of CPU time */
};

struct gn_trial_outcome {
	enum gn_trial_status status;
	uint64_t held, broken; /* masks of properties; a property in neither could not be judged */
	double value;	       /* of the metric, or NAN */
	bool censored;	       /* @value is only a lower bound */
	gn_dur extended;       /* the part of the trial's extension that the run has used */
	struct gn_trial_notes notes;
	/* One line "INDEX reason" for each property that is broken or could not be judged, as far as they
	 * fit. The index GN_PROPERTIES_MAX has a gap of a modeled disk. For an invalid or refused trial, or a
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
