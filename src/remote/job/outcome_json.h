/* SPDX-License-Identifier: MIT */
/* The JSON form in which runs cross machines: the outcome of a study's run, and the request and the outcome
 * of a hunt's trial. Numbers survive the round trip exactly. */
#pragma once

#include <jansson.h>

#include "hunt/trial.h"
#include "study/outcome.h"

/* Return @o as a JSON object that the caller owns, or NULL if out of memory. */
json_t *gn_outcome_to_json(const struct gn_study_outcome *o);

/*
 * Decode @json, the metrics of one run as sent by a remote worker, into @ret, which must be zeroed. The
 * caller frees @ret->times even after a failure. Return: true if the metrics are valid and can be stored
 * in the study's database.
 */
bool gn_outcome_from_json(json_t *json, struct gn_study_outcome *ret);

/* Decode an element of a job's "runs". @ret points into @request, and its `keep` is @result if the submitter
 * wants the result directory. Return: false if @request is malformed. */
bool gn_trial_from_json(json_t *request, const char *result, struct gn_trial *ret);

/* Return @o as a JSON object that the caller owns, or NULL if out of memory. */
json_t *gn_trial_outcome_to_json(const struct gn_trial_outcome *o);

/* Decode a worker's outcome for a subject with @n_properties. Return: false if @json is malformed. */
bool gn_trial_outcome_from_json(json_t *json, uint32_t n_properties, struct gn_trial_outcome *ret);
