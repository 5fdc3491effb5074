/* SPDX-License-Identifier: MIT */
/* Writes one test suite as JUnit XML, which CI systems display. */
#pragma once

#include "util/time.h"
#include "util/util.h"

struct gn_junit {
	const char *warnings;	/* for the element system-err, or NULL; borrowed */
	const char *class_name; /* borrowed */
	struct gn_string cases;
	unsigned tests, failures, errors;
};

void gn_junit_begin(struct gn_junit *j, const char *class_name);

/* Add a test case. It could not be judged if it has the message @error, and otherwise failed if it has the
 * message @failure. @detail explains either, and may be NULL. */
void gn_junit_add(struct gn_junit *j, const char *name, const char *failure, const char *error,
		  const char *detail);

/* Add a test case that was not completed, and that does not fail the suite. */
void gn_junit_skip(struct gn_junit *j, const char *name, const char *why);

/* Write the suite @name with its @output to @out, and release @j. */
void gn_junit_finish(struct gn_junit *j, const char *name, gn_dur spent, const char *output, FILE *out);
