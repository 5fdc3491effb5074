/* SPDX-License-Identifier: MIT */
/* What checks have come to, for people and as JSON. */
#ifndef GN_VIEW_GRADES_H
#define GN_VIEW_GRADES_H

#include <sqlite3.h>

#include "topo/check.h"
#include "view/json.h"

/* Zeros at first; gn_grades_done() releases it, also after a failure. */
struct gn_grades {
	struct gn_grade_line *lines;
	size_t n, cap, passed;
	double points, possible;
};

/* Of a result, or of its folder; of the checks of @t, which all fail for one @reason. Return: 0 or -Exxx. */
int gn_grades_read(sqlite3 *db, struct gn_grades *ret, struct gn_err *err);
int gn_grades_read_folder(const char *folder, struct gn_grades *ret, struct gn_err *err);
int gn_grades_fail_all(const struct gn_topology *t, const char *reason, struct gn_grades *ret,
		       struct gn_err *err);
void gn_grades_done(struct gn_grades *g);

/* "7 of 10 points, 4 of 6 checks passed" */
enum { GN_GRADES_TEXT = 128 };
const char *gn_grades_total(const struct gn_grades *g, char buf[GN_GRADES_TEXT]);

/* Nothing if there are none. */
void gn_grades_print(const struct gn_grades *g, FILE *f);

/* Into an object that is open. */
void gn_grades_write(const struct gn_grades *g, struct gn_json *j);

#endif
