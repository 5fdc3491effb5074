/* SPDX-License-Identifier: MIT */
/* Making the runs of a study, here or elsewhere, into its study.db. */
#ifndef GN_STUDY_RUNNER_H
#define GN_STUDY_RUNNER_H

#include "study/work.h"

/* The folder that -o names, or the default place, made if it is not there. @ret: its path, owned by the
 * caller. Return: 0 or -Exxx with a sentence. */
int gn_study_folder(const struct gn_study_plan *plan, const char *output, char **ret, struct gn_err *err);

struct gn_study_progress {
	uint32_t done, runs; /* in the file; all of them */
	double left_seconds; /* estimate; negative: unknown */
	bool analysing;	     /* all runs are there */
};

struct gn_study_options {
	const struct gn_study_plan *plan;
	const char *folder;    /* exists; study.db is made there, or gone on with */
	gn_study_maker *maker; /* NULL: the cores of this machine */
	const void *maker_context;
	void *context;
	/* Called about five times a second. Nonzero: stop. */
	int (*on_progress)(void *context, const struct gn_study_progress *p);
};

/**
 * gn_study_run() - make the runs that study.db lacks, and when all are there analyse them.
 * @ret_done: runs that are in the file in the end, also after a failure.
 *
 * Return: enum gn_study_ending, STOPPED also if all runs are there but not their analysis; -EINVAL: study.db
 * was not made from this plan, or another program is at work on it; or -Exxx: a run failed. What is in the
 * file stays, and the same call goes on from there.
 */
int gn_study_run(const struct gn_study_options *o, uint32_t *ret_done, struct gn_err *err);

#endif
