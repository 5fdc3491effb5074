/* SPDX-License-Identifier: MIT */
/* The steps of an explanation, in their order. Each replaces temporary tables, whose texts are untrusted. */
#pragma once

#include "store/reader.h"

/* All fields but .directory may be zero. */
struct gn_explain_options {
	const char *directory;
	const char *baseline; /* a result directory; by default "baseline" in .directory, if it exists */
	struct gn_value from, until; /* ns; by default the period around the witness */
	bool verbose;		     /* omit no entry */
	bool all;		     /* merge no entries either; the period is by default the whole run */
};

/* An SQL expression for the name of the node whose ID is in @column. */
#define GN_NAME_SQL(column) "(SELECT named.name FROM node AS named WHERE named.id = " column ")"

/* Choose the failure to explain. The table `finding` gets at most one row, and `focus` its witness. */
int gn_explain_choose_finding(sqlite3 *db, struct gn_err *err);

/* Fill `line_kind` with the kind of each row of `output`, and `usual_kind` with the kinds that occur in
 * @baseline, which may be NULL. */
int gn_explain_classify_lines(sqlite3 *db, sqlite3 *baseline, struct gn_err *err);

/* Return the kind of a single @line of the run @db. */
int64_t gn_explain_kind_of_line(sqlite3 *db, const char *line);

/* Fill `course` with the entries of the period, and `course_note` with what they lack. An entry is shown by
 * default if its column `weight` is at most 1. */
int gn_explain_derive_course(sqlite3 *db, const struct gn_explain_options *o, bool has_baseline,
			     struct gn_err *err);
