/* SPDX-License-Identifier: MIT */
/*
 * The topology that a hunt tests, its properties, and the topologies of its trials. A finding is an
 * ordinary topology: the default properties about recovery are ordinary checks, and each trial loads the
 * text that its finding would contain.
 */
#pragma once

#include "metrics/metrics.h"
#include "topo/check.h"
#include "topo/hunt.h"
#include "topo/load/load.h"

enum { GN_PROPERTIES_MAX = 64 };

/* Something that must hold in every run: a check, or the absence of a failure such as a crash. */
struct gn_property {
	const char *name;   /* for file names, such as "lost-writes"; not necessarily unique */
	const char *title;  /* such as "no acknowledged write is lost" */
	bool is_eventual;   /* a longer quiet period could satisfy the property */
	const char *counts; /* what the bare number in the reason of a failure counts, or NULL */
	bool is_relative; /* it bounds a rate or a percentile, which the same fault affects more in a shorter
			     run */
	/* Only wrong data breaks the property, and load cannot cause that. A wrong read is evident at once.
	 */
	bool is_about_reads, is_about_lost_writes;
};

static inline bool gn_property_is_about_data(const struct gn_property *p)
{
	return p->is_about_reads || p->is_about_lost_writes;
}

struct gn_subject_options {
	bool live;
	const char *metric;	     /* the value of --maximize, or NULL */
	const char *kernel, *shaper; /* these and @trust are as in struct gn_live_options */
	bool trust;
	bool observes; /* the search is live and local, and learns from the behavior of the programs */
	/* If not NULL, the topology is a finding: it gets no default checks, and needs all of its faults. */
	const struct gn_retest_plan *retest;
	const struct gn_live_options *original; /* the options with which live runs begin, or NULL */
	/* The options with which the topology was loaded. Trials use its hooks and its root directory. */
	struct gn_load_options load;
};

/* The system under test. It is constant after gn_subject_new(). */
struct gn_subject {
	struct gn_subject_options options;
	/* The user's topology with the default checks, and with `until: duration`. */
	struct gn_topology *topology;
	struct gn_property properties[GN_PROPERTIES_MAX];
	uint32_t n_properties;
	const char *metric_title; /* such as "longest outage"; NULL without a metric */
	bool metric_is_time;
	struct gn_retest_plan retest; /* in a hunt, what its findings have in common */

	/* The remaining members are for the code that loads and judges trials. */
	struct gn_load_options load; /* for the texts of the subject and its trials */
	/* A trial's text is @head, its seed and duration, the key `schedule`, @entries and its faults. */
	char *head, *entries;
	uint32_t n_entries;
	char *real_head; /* @head with real disks, or NULL if they would change what the file means */
	/* Indexes of properties, or GN_NONE. The checks follow @first_check in the order of the topology. */
	uint32_t crash, command, undo, first_check, assertion;
	const struct gn_metric *metric; /* or NULL */
};

/* Prepare trials of @t. The default checks that @t already has are not added again. The strings in @o must
 * outlive the subject. For live trials, this loads the images of containers. Return: 0; -EINVAL if the metric
 * does not apply to @t, or @t has too many checks; or another -Exxx. */
int gn_subject_new(const struct gn_topology *t, const struct gn_subject_options *o, struct gn_subject **ret,
		   struct gn_err *err);
struct gn_subject *gn_subject_free(struct gn_subject *s);

/* Hash the topology with its seed, the contents of its files, and the options that affect a trial. */
int gn_subject_hash(const struct gn_subject *s, uint64_t *ret, struct gn_err *err);

/* One run of a hunt: the topology under test with additional faults. */
struct gn_trial {
	uint64_t seed;
	gn_dur duration;
	const char *faults; /* from gn_space_format(); appended to the topology's schedule */
	const char *keep;   /* the path of a result directory to write, without a report; or NULL */
	gn_dur extension; /* a live run continues for up to this time while a check `eventually` does not pass
			   */
	uint64_t decisive;   /* mask of properties about reads; a live run ends as soon as it breaks one */
	bool has_real_disks; /* the trial uses gn_subject.real_head; only on this machine */
	bool captures;	     /* packets, if possible; only on this machine */
	gn_dur probe; /* if not 0, the trial only measures the pace, and waits this long for a failover */
	uint32_t variation;   /* see variation.h; 0 for none; only on this machine */
	uint64_t may_be_slow; /* mask of properties; a trial that breaks only these is repeated with more time
			       */
};

/* Return a hash of all that distinguishes the attempt @attempt of @trial, except for .keep, .captures and
 * .may_be_slow. */
uint64_t gn_trial_key(const struct gn_trial *trial, uint32_t attempt);

/* Return the trial as an ordinary topology file, which the caller frees. */
char *gn_trial_text(const struct gn_subject *s, const struct gn_trial *trial);

/* Load @trial and check that its backend supports it. The caller frees *@ret even after a failure. Return: 0,
 * -EINVAL with the first diagnostic in @err, or -ENOMEM. */
int gn_trial_load(const struct gn_subject *s, const struct gn_trial *trial, struct gn_topology **ret,
		  struct gn_err *err);

/* Return the name by which a result and the key `retest` refer to @property. */
const char *gn_property_label(const struct gn_subject *s, uint32_t property);

/* Return the index of the check of @t that demands @what of all clients or states, or GN_NONE. */
uint32_t gn_find_eventual(const struct gn_topology *t, enum gn_eventual what);
