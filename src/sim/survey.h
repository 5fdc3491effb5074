/* SPDX-License-Identifier: MIT */
/*
 * The calls of a round, drawn and counted. Nothing of that depends on an order, so threads share it. And
 * there is no more to do for nine calls in ten: those between two members that both knew the event, or both
 * did not. For bit_engine.c.
 */
#ifndef GN_SIM_SURVEY_H
#define GN_SIM_SURVEY_H

#include "proto/proto.h"
#include "sim/simulation.h"

struct gn_survey;

/* Both are borrowed. Return: NULL: out of memory. */
struct gn_survey *gn_survey_new(struct gn_simulation *s, const struct gn_plain_calls *calls);
struct gn_survey *gn_survey_free(struct gn_survey *v);

/**
 * gn_survey_round() - add a round's calls to the counts of the simulation.
 * @knew: a bit for each member that may tell of the event in it.
 *
 * Return: a bit for each member that is busy: a call of its may have an effect. Its random numbers are where
 * they were, and the caller must draw its partners again.
 */
const uint64_t *gn_survey_round(struct gn_survey *v, const uint64_t *knew);

/* Calls, in the last round. */
uint32_t gn_survey_received(const struct gn_survey *v, uint32_t member);

#endif
