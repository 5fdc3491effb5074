/* SPDX-License-Identifier: MIT */
/* Shows what happened around the witness of a run's failure, as text or as data for the HTML report. */
#pragma once

#include "report/explain/steps.h"
#include "report/json.h"

/* Write the output of `gossipnet explain` to the file @out; "-" means standard output. */
int gn_explanation_save(const struct gn_explain_options *o, const char *out, struct gn_err *err);

/* Write the tables `finding`, `course` and `course_note` of gossipnet-view(7), unless nothing has failed. The
 * derived tables must exist. */
int gn_explanation_write(sqlite3 *db, const char *directory, struct gn_json *j, struct gn_err *err);

/* After gn_explanation_write(), return whether the run has a failure that inaccurate timing cannot explain.
 */
bool gn_explanation_is_proof(sqlite3 *db);
