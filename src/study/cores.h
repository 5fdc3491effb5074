/* SPDX-License-Identifier: MIT */
/* A study's runs on the cores of this machine. */
#ifndef GN_STUDY_CORES_H
#define GN_STUDY_CORES_H

#include "study/work.h"
#include "study/worker.h"

enum { GN_STUDY_WORKERS_MAX = 256 };

/* As a gn_study_maker, by @n workers that have been started. */
int gn_study_on_cores(struct gn_study_worker *workers, uint32_t n, struct gn_study_work *w,
		      struct gn_err *err);

#endif
