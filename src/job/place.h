/* SPDX-License-Identifier: MIT */
/* Where a job is carried out: a folder, and its share of the machine. */
#ifndef GN_JOB_PLACE_H
#define GN_JOB_PLACE_H

#include "util/loop.h"

struct gn_job_place {
	char *folder;
	int folder_lock, machine_lock;
};

#define GN_JOB_PLACE_NONE                             \
	{                                             \
		.folder_lock = -1, .machine_lock = -1 \
	}

/* Wait for the machine, and make the folder. @alone: no other job is at work meanwhile. Return: 0;
 * -ECANCELED; -Exxx. @p is to be left in any case. */
int gn_job_place_take(struct gn_job_place *p, bool alone, const struct gn_patience *patience,
		      struct gn_err *err);
void gn_job_place_leave(struct gn_job_place *p);

#endif
