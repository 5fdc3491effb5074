/* SPDX-License-Identifier: MIT */
/* Which of the related faults can have caused wrong or lost data. */
#pragma once

#include "store/service/faults.h"

/* A fault that begins within this time after a write may have kept it from the other replicas. */
#define GN_SHORTLY ((int64_t)GN_SEC)

/* The faults that most likely damaged the data of the node @target between @from and @to. */
struct gn_suspects {
	const struct gn_recorded_fault *only; /* NULL if there are none or several */
	int64_t target, from, to;
	int rank; /* which they share; 0 if there are none */
};

struct gn_suspects gn_suspects_find(const struct gn_recorded_faults *f, int64_t target, int64_t from,
				    int64_t to);
bool gn_is_suspect(const struct gn_recorded_faults *f, const struct gn_suspects *s,
		   const struct gn_recorded_fault *x);

/* Return the cause of a lost write that was @sent to @target, in a series of losses that goes on until @last;
 * or NULL if the records do not decide. */
const struct gn_recorded_fault *gn_cause_of_loss(const struct gn_recorded_faults *f, int64_t target,
						 int64_t sent, int64_t last);
