/* SPDX-License-Identifier: MIT */
/* Collects the grades of a run and presents them as a table, JSON or JUnit cases: which of the topology's
 * checks (assertions such as "h1 reaches h2") passed, and how many points they earned. */
#pragma once

#include <sqlite3.h>

#include "report/json.h"
#include "report/junit.h"
#include "topo/check.h"

/* Start with a zeroed struct and release it with gn_grades_done(), even after a failure. */
struct gn_grades {
	struct gn_grade_line *lines;
	size_t n, cap, passed, unjudged;
	double points, possible;
	bool has_points; /* print the points; they only repeat the count if each check is worth one */
};

/* Read the outcome and points of each check from a run's database or its result directory. Return: 0 or
 * -Exxx. */
int gn_grades_read(sqlite3 *db, struct gn_grades *ret, struct gn_err *err);
int gn_grades_read_directory(const char *directory, struct gn_grades *ret, struct gn_err *err);
/* Fill @ret with a failed outcome, explained by @reason, for every check of the topology @t. */
void gn_grades_fail_all(const struct gn_topology *t, const char *reason, struct gn_grades *ret);
void gn_grades_done(struct gn_grades *g);

enum { GN_GRADES_TEXT = 160 };
/* Format the total score of a graded run in @buf, such as "7 of 10 points, 4 of 6 checks passed". */
const char *gn_grades_total(const struct gn_grades *g, char buf[GN_GRADES_TEXT]);

/* Print a table with the outcome and points of each graded check in @g, followed by the total score. Print
 * nothing if there are no checks. Unless @above is NULL, do not repeat a long doubt from that text or from an
 * earlier check. */
void gn_grades_print(const struct gn_grades *g, const char *above, FILE *f);

/* Return the worst outcome of the checks. */
const char *gn_grades_outcome(const struct gn_grades *g);

/* Write the total score and the checks as members of the JSON object that is open in @j. */
void gn_grades_write(const struct gn_grades *g, struct gn_json *j);

/* Add a test case for each check to @suite. */
void gn_grades_add_cases(const struct gn_grades *g, struct gn_junit *suite);
