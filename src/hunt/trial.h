/* SPDX-License-Identifier: MIT */
/* A trial is one run of a hunt: the topology under test with additional faults. This module executes a trial
 * and judges its properties. */
#ifndef GN_HUNT_TRIAL_H
#define GN_HUNT_TRIAL_H

#include "topo/load.h"

enum { GN_PROPERTIES_MAX = 64 };

/* Something that must hold in every run: a check, or the absence of crashes and of failed commands. */
struct gn_property {
	const char *name;  /* for file names, such as "lost-writes"; not necessarily unique */
	const char *title; /* such as "no acknowledged write is lost" */
	bool is_eventual;  /* a longer quiet period could satisfy the property */
};

struct gn_subject_options {
	bool live;
	const char *metric;	     /* the value of --maximize, or NULL */
	const char *kernel, *shaper; /* these and @trust are as in struct gn_live_options */
	bool trust;
	/* The options with which the topology was loaded. Trials use its hooks and its root directory. */
	struct gn_load_options load;
};

/* The system under test. It is constant after gn_subject_new(). */
struct gn_subject {
	struct gn_subject_options options;
	/* The user's topology with the default checks, and with `until: duration`. */
	const struct gn_topology *topology;
	struct gn_property properties[GN_PROPERTIES_MAX];
	uint32_t n_properties;
	const char *metric_title; /* such as "longest outage"; NULL without a metric */
	bool metric_is_time;
};

/* Prepare trials of @t. The default checks that @t already has are not added again. The strings in @o must
 * outlive the subject. For live trials, this loads the images of containers. Return: 0; -EINVAL if the metric
 * does not apply to @t, or @t has too many checks; or another -Exxx. */
int gn_subject_new(const struct gn_topology *t, const struct gn_subject_options *o, struct gn_subject **ret,
		   struct gn_err *err);
struct gn_subject *gn_subject_free(struct gn_subject *s);

/* Hash the topology with its seed, the contents of its files, and the options that affect a trial. */
int gn_subject_hash(const struct gn_subject *s, uint64_t *ret, struct gn_err *err);

struct gn_trial {
	uint64_t seed;
	gn_dur duration;
	const char *faults; /* from gn_space_format(); appended to the topology's schedule */
	const char *keep;   /* the path of a result directory to write, without a report; or NULL */
};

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
	/* One line "INDEX reason" for each property that is broken or could not be judged, as far as they
	 * fit. For an invalid or refused trial, the cause instead. Contains untrusted text. */
	char reasons[1024];
};

/* Return the trial as an ordinary topology file, which the caller frees, or NULL if out of memory. */
char *gn_trial_text(const struct gn_subject *s, const struct gn_trial *trial);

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
