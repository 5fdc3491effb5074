/* SPDX-License-Identifier: MIT */
/* The folder in which a job is carried out. */
#ifndef GN_JOB_PLACE_H
#define GN_JOB_PLACE_H

#include "util/err.h"

struct gn_job_place {
	char *folder;
	int lock; /* -1 before */
};

int gn_job_place_make(struct gn_job_place *p, struct gn_err *err);
void gn_job_place_leave(struct gn_job_place *p);

#endif
