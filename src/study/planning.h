/* SPDX-License-Identifier: MIT */
/* The state of a study while it is planned: study_file.c fills it from the file, and plan.c expands it. */
#pragma once

#include "config/keys.h"
#include "study/plan.h"

enum { GN_STUDY_KEYS_MAX = 32, GN_STUDY_VALUES_MAX = 1000, GN_STUDY_POINTS_MAX = 100000 };
enum { GN_STUDY_WARNINGS_MAX = 20 };

struct gn_study_value {
	const char *text; /* in the form that --set takes */
	struct gn_location place;
};

/* A topology key that a study varies or sets, with its values. */
struct gn_study_key {
	uint32_t axis;
	struct gn_study_value *values;
	uint32_t n;
	bool resizes;	      /* the key changes the number of members */
	const char *reported; /* last error reported for one of the values */
};

/* A rule for how often a study repeats a parameter combination: combinations with at most @up_to members
 * are run with @seeds different random seeds. */
struct gn_study_seeds {
	uint64_t up_to, seeds;
};

/* One item of the `series:` list in a study file, or the whole study if it has no such list. The study
 * runs every combination of the values of the item's keys. */
struct gn_study_entry {
	const char *label; /* NULL if none was given */
	struct gn_location place;
	struct gn_study_key keys[GN_STUDY_KEYS_MAX];
	uint32_t n_keys;
	/* rules for the number of runs by cluster size; the first match applies, and the last matches any
	 * size */
	const struct gn_study_seeds *seeds;
	bool refused; /* "cannot run live" has been reported for this entry */
	/* this entry's range of parameter combinations, among those of one backend (simulated or live) */
	uint32_t first_point, n_points;
};

enum gn_study_backend { GN_STUDY_SIM, GN_STUDY_LIVE, GN_STUDY_BOTH };

struct gn_study_planning {
	struct gn_study_plan p; /* the public part; must be the first member */
	struct gn_arena arena;	/* owns the plan's data, except for its YAML texts and the arrays below */
	const char **axes;
	size_t cap_axes;
	struct gn_study_series *series;
	size_t cap_series;
	struct gn_study_point *points;
	const char **protocols; /* protocol name of each point (parameter combination) */
	/* factor by which the peer count of the publishing node differs from the average; see
	 * gn_origin_text() */
	double origin_ratio;
	struct gn_study_file *files;
	size_t cap_files;

	/* The remaining fields are valid only while gn_study_plan_load() runs. */
	struct gn_diagnostics *diag;
	enum gn_study_backend backend;
	struct gn_study_entry *entries;
	uint32_t n_entries;
	uint64_t warnings[GN_STUDY_WARNINGS_MAX]; /* hashes of the warnings that have been logged */
	uint32_t n_warnings;
};

/* Parse the study @file into @p->entries, one per item of its `series:` list. Diagnostics go to @p->diag. */
void gn_study_file_read(struct gn_study_planning *p, const char *file);

/*
 * Hash the topology @t of the parameter combination number @point, and the files that the topology refers
 * to, so that later changes can be detected. An unreadable file is reported at the location @place in the
 * study file.
 */
void gn_study_hash_inputs(struct gn_study_planning *p, uint32_t point, const struct gn_topology *t,
			  struct gn_location place);
