/* SPDX-License-Identifier: MIT */
/* The runs that a study lacks, as they are handed to who makes them: these cores, a queue, a batch computer.
 */
#ifndef GN_STUDY_WORK_H
#define GN_STUDY_WORK_H

#include "study/order.h"
#include "study/outcome.h"

struct gn_study_work {
	const struct gn_study_plan *plan;
	const char *folder;	     /* of the study; locked */
	struct gn_study_order order; /* those that were missing at the start, at least one */
	const uint8_t *has;	     /* by run: it is in study.db */
	uint32_t done;		     /* how many are */
};

enum gn_study_ending { GN_STUDY_COMPLETE, GN_STUDY_STOPPED };

/* Add all that are missing. Return: enum gn_study_ending, or -Exxx. */
typedef int gn_study_maker(const void *context, struct gn_study_work *w, struct gn_err *err);

/* Write a run into study.db, unless it is there. */
int gn_study_work_add(struct gn_study_work *w, uint32_t run, const struct gn_study_outcome *o,
		      struct gn_err *err);

#define GN_STUDY_PROGRESS (200 * GN_MSEC)

/* Show the progress; to be called that often. Return: false, from then on, when the user wants
 * the end. @work: a struct gn_study_work, as struct gn_patience has it. */
bool gn_study_work_goes_on(void *work);

#endif
