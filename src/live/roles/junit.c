/* SPDX-License-Identifier: MIT */
/* Saves the outcome of a live run and of its checks as a JUnit XML report. */
#include "live/roles/roles.h"
#include "report/grades.h"
#include "report/remarks.h"
#include "store/gaps.h"
#include "util/save.h"

struct suite {
	const struct gn_run *run;
	gn_dur spent;
	const char *failure;
};

static int write_junit(const void *context, FILE *out, struct gn_err *err)
{
	const struct suite *s = context;
	GN_CLEANUP(gn_grades_done) struct gn_grades grades = { 0 };
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = s->run->has_database ? gn_result_open(s->run->dir.path, &db, err) : 0;
	struct gn_junit junit;
	struct gn_string gaps;

	gn_string_begin(&gaps);
	if (db) {
		r = gn_grades_read(db, &grades, err);
		gn_gaps_print(db, gaps.f);
	}
	GN_CLEANUP(gn_free_p) char *warnings = gn_string_finish(&gaps);

	gn_junit_begin(&junit, s->run->topology->name);
	junit.warnings = warnings;
	gn_junit_add(&junit, "the run succeeds", s->failure, NULL, NULL);
	gn_grades_add_cases(&grades, &junit);
	gn_junit_finish(&junit, "gossipnet run", s->spent, s->run->dir.path, out);
	return r;
}

int gn_run_save_junit(const struct gn_run *r, const char *path, gn_dur spent, const char *failure,
		      struct gn_err *err)
{
	return gn_save(path, write_junit, &(struct suite){ r, spent, failure }, err);
}
