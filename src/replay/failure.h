/* SPDX-License-Identifier: MIT */
/* The failure with which the explanation of a result leads, and whether another result has the same one. */
#pragma once

#include "util/err.h"
#include "util/time.h"

struct gn_run_failure {
	enum {
		GN_FAILED_NOTHING,
		GN_FAILED_CHECK,
		GN_FAILED_COMMAND,
		GN_FAILED_PROGRAM,
		GN_FAILED_RUN,
		GN_FAILED_ASSERTION
	} kind;
	struct gn_err text; /* printable */
	/* The title of the check, the text of the command or assertion, or the status of the program. */
	struct gn_err name;
	int64_t words;	/* the kind of the program's last words, or of the reason why the run failed; or 0 */
	uint64_t stack; /* a hash of the functions in its core file, or 0 */
	struct gn_err output; /* the program's last line */
	gn_time at;	      /* when the latest record of the witness begins, or @end if there is none */
	gn_time end;	      /* of the part of the run that a replay can repeat */
	bool has_witness;
	uint32_t node; /* of that record, or GN_NONE */
};

/* Describe the failure of the result in @dir. Return: 0, also if nothing has failed; or -Exxx. */
int gn_run_failure_read(const char *dir, struct gn_run_failure *ret, struct gn_err *err);

enum gn_recurrence {
	GN_FAILURE_GONE,
	GN_FAILURE_RECURS,
	GN_FAILURE_UNJUDGED,
	GN_FAILURE_SIMILAR, /* a crash without last words has only its status in common */
};

/* Look for @f among all failures of the result in @dir, at any time and in any node. Return: an enum
 * gn_recurrence, or -Exxx. */
int gn_run_failure_recurs(const struct gn_run_failure *f, const char *dir, struct gn_err *err);
