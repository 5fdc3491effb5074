/* SPDX-License-Identifier: MIT */
/* What a study keeps of a run, on its way between machines. Numbers keep their last bit. */
#ifndef GN_JOB_OUTCOME_JSON_H
#define GN_JOB_OUTCOME_JSON_H

#include <jansson.h>

#include "study/outcome.h"

/* The caller's; NULL without memory. */
json_t *gn_outcome_to_json(const struct gn_study_outcome *o);

/* Return: whether it is one that study.db can hold. @ret: zeroed by the caller, whose its times are in any
 * case. */
bool gn_outcome_from_json(json_t *json, struct gn_study_outcome *ret);

#endif
