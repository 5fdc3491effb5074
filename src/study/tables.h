/* SPDX-License-Identifier: MIT */
/* The format of study.db: the tables that hold a study's plan and runs, and the form in which settings and
 * computed numbers are stored. See gossipnet-study(5). */
#pragma once

#include "store/reader.h"

#define GN_STUDY_SCHEMA_VERSION 2

/* SQL that creates the tables of study.db for a study's plan and runs. The tables start empty, except for
 * the schema version in the table `meta`. */
extern const char gn_study_tables[];

/* The definition of the table `build`, which records the exact gossipnet build of each run. A study.db that
 * version 0.4.0 wrote lacks this table. */
#define GN_STUDY_BUILD_TABLE "build(run INTEGER PRIMARY KEY REFERENCES run, version TEXT NOT NULL)"

/* Number of quantiles that the table `result` stores per event. For each quantile q, the table holds the
 * time until q % of the members knew the event, interpolated linearly between arrivals. */
#define GN_STUDY_N_QUANTILES 4
extern const int gn_study_quantiles[GN_STUDY_N_QUANTILES]; /* the quantiles in percent: 50, 90, 99, 100 */

/* The start of the keys that count one kind of stream message, such as "sent_iwant". */
#define GN_METRIC_OF_KIND "sent_"

/* The start of the key of a censored metric's lower bound, such as "at_least_outage_ns". */
#define GN_METRIC_AT_LEAST "at_least_"

/* Remove the YAML quotes from @value, a value in the table `setting`, in place. Line breaks stay escaped,
 * except that the final ones are removed. Return: @value, which may be NULL. */
char *gn_study_unquote(char *value);

/* Round @x to nine digits, so that study.db does not depend on the math library. NAN is stored as NULL. */
struct gn_value gn_rounded(double x);
