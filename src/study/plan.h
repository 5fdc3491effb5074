/* SPDX-License-Identifier: MIT */
/*
 * The plan of a study (a parameter sweep): its points, which are the parameter combinations, and the runs
 * of each point. The plan is constant once the study runs. Indexes start at 0 here and at 1 in study.db.
 */
#pragma once

#include "topo/load/load.h"

/* A series of a study: a set of parameter combinations (points) that differ only in the number of members. */
struct gn_study_series {
	bool live; /* false: simulated */
	const char *label;
};

struct gn_study_point {
	uint32_t series;
	uint32_t n; /* number of members */
	uint32_t first_run, n_runs;
	uint64_t topology; /* hash of the topology, from gn_topology_hash() */
	/* The settings that define this parameter combination, as "key=value" strings for the option
	 * --set. The arrays @axes and @values give the key index and the value of each setting separately. */
	const char *const *sets;
	const uint32_t *axes;
	const char *const *values;
	uint32_t n_sets;
};

/* An input file that one of a study's topologies refers to, such as a graph, a delay table or a protocol
 * plugin. */
struct gn_study_file {
	const char *path; /* absolute path */
	uint64_t hash;	  /* hash of the contents */
};

struct gn_study_plan {
	const char *name;
	const char *text;	 /* the study file as YAML, with includes resolved and without comments */
	const char *joined_text; /* @text as version 0.5.0 stored it, with each block on one line */
	const char *topology;	 /* the topology of the first run, as fully resolved YAML */
	/* description of the node at which events start, from gn_origin_text(), for the point
	 * @origin_point */
	const char *origin;
	uint32_t origin_point;
	/* combined hash of the topologies of all parameter combinations, to detect changes */
	uint64_t topologies;
	/* the input files of all topologies, without duplicates, in order of first use */
	const struct gn_study_file *files;
	uint32_t n_files;
	uint64_t seed;
	const char *shaper;	 /* the value of --shaper for the live runs, or NULL; set by the caller */
	const char *kernel;	 /* likewise, as in struct gn_live_options */
	const char *const *axes; /* the varied topology keys, spelled as for --set */
	uint32_t n_axes;
	const struct gn_study_series *series;
	uint32_t n_series;
	const struct gn_study_point *points;
	uint32_t n_points, n_runs;
	/* The number of runs that the study file asks for. The runs of the points describe this first pass;
	 * further passes repeat it with the following seeds. */
	uint32_t runs_per_pass;
	struct gn_load_options
		load; /* options for loading topologies; each run adds its own settings and seed */
};

/**
 * gn_study_plan_load() - read and validate a study file, and load the topology of each parameter
 * combination.
 * @o: load options, of which only `file` (the study's path), `find_protocol` and `protocol_at` are used.
 * The options must outlive the plan.
 * @ret: receives the plan, which the caller frees with gn_study_plan_free().
 * @diags: zeroed by the caller; receives the diagnostics if -EINVAL is returned.
 *
 * Return: 0; -EINVAL if the study or one of its topologies has errors; -ENOMEM.
 */
int gn_study_plan_load(const struct gn_load_options *o, struct gn_study_plan **ret,
		       struct gn_diag_lines *diags);
struct gn_study_plan *gn_study_plan_free(struct gn_study_plan *p);

static inline void gn_study_plan_free_p(struct gn_study_plan **p)
{
	gn_study_plan_free(*p);
}

#define GN_STUDY_RUNS_MAX 10000000

/* Add whole passes until the study has at least @runs runs. Existing runs keep their numbers and seeds.
 * Return: 0, or -EINVAL if @runs is less than one pass or the study would become too large. */
int gn_study_plan_extend(struct gn_study_plan *p, uint64_t runs, struct gn_err *err);

/* Return the index of the point (parameter combination) that @run belongs to. */
uint32_t gn_study_point_of(const struct gn_study_plan *p, uint32_t run);

static inline bool gn_study_is_live(const struct gn_study_plan *p, uint32_t run)
{
	return p->series[p->points[gn_study_point_of(p, run)].series].live;
}

/* Return the random seed of @run. Seeds count up from the study's seed. */
static inline uint64_t gn_study_seed_of(const struct gn_study_plan *p, uint32_t run)
{
	return p->seed + run;
}

/* Load the topology of @run with gn_topology_load(), without checking whether its files have changed. */
int gn_study_load_run(const struct gn_study_plan *p, uint32_t run, struct gn_topology **ret,
		      struct gn_diag_lines *diags);

/* Report in @err that @what has changed since the study started. Return: -EINVAL. */
int gn_study_fail_changed(const char *what, struct gn_err *err);

/* Load the topology of @run and check that it is unchanged. The caller frees *@ret even if the check
 * fails. */
int gn_study_load_checked(const struct gn_study_plan *p, uint32_t run, struct gn_topology **ret,
			  struct gn_err *err);

/* Size of the buffer for gn_study_point_text(). */
#define GN_STUDY_POINT_TEXT 160
/* Format the name of a study's point (parameter combination), such as "label, n = 1000" or "label (live),
 * n = 1000". Return: @buf. */
const char *gn_study_point_text(const struct gn_study_plan *p, uint32_t point, char buf[GN_STUDY_POINT_TEXT]);

/* Set an error message that names the failed run, the cause @why, and a command that reproduces the run.
 * Return: @code. */
int gn_study_fail_run(const struct gn_study_plan *p, uint32_t run, int code, const char *why,
		      struct gn_err *err);
