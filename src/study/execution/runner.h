/* SPDX-License-Identifier: MIT */
/* Runs a study (a parameter sweep): executes the runs that are not done yet, locally or remotely, stores
 * their outcomes in study.db and analyzes them. */
#pragma once

#include "study/execution/work.h"

/* Create the study's result directory if necessary: @output (the -o option), or results/NAME if that is
 * NULL. *@ret receives the path, which the caller frees. Return: 0, or -Exxx with an error message. */
int gn_study_directory(const struct gn_study_plan *plan, const char *output, char **ret, struct gn_err *err);

struct gn_study_progress {
	uint32_t done, runs; /* runs stored so far; total number of runs */
	double left_seconds; /* estimated remaining time; negative if unknown */
	bool analyzing;	     /* all runs are done, and the analysis is in progress */
};

struct gn_study_options {
	const struct gn_study_plan *plan;
	const char *dir;	     /* existing directory in which study.db is created or resumed */
	gn_study_executor *executor; /* executes the runs; NULL to use the local CPU cores */
	const void *executor_context;
	void *context;
	/* Progress callback, called about five times a second. A nonzero result stops the study. */
	int (*on_progress)(void *context, const struct gn_study_progress *p);
};

/**
 * gn_study_run() - execute the runs that are missing from study.db, then analyze the complete study.
 * @ret_done: receives the number of stored runs, even after a failure.
 *
 * Stored runs are never lost, and calling the function again resumes the study.
 *
 * Return: GN_STUDY_COMPLETE; GN_STUDY_STOPPED if the runs or the analysis were interrupted; -EINVAL if
 * study.db belongs to a different study definition or is in use by another process; or another -Exxx if a
 * run failed.
 */
int gn_study_run(const struct gn_study_options *o, uint32_t *ret_done, struct gn_err *err);
