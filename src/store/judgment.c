/* SPDX-License-Identifier: MIT */
#include "store/judgment.h"

#include <stdarg.h>
#include <string.h>

#include "util/printable.h"

#define UNJUDGED "cannot be judged: "

void gn_judge(struct gn_judgment *j, enum gn_check_outcome outcome, const char *fmt, ...)
{
	va_list args;

	if (j->outcome == GN_CHECK_FAILED || j->outcome == outcome)
		return;
	const int n = snprintf(j->why, sizeof(j->why), "%s", outcome == GN_CHECK_UNJUDGED ? UNJUDGED : "");

	j->outcome = outcome;
	va_start(args, fmt);
	vsnprintf(j->why + n, sizeof(j->why) - (size_t)n, fmt, args);
	va_end(args);
	gn_make_printable(j->why);
}

int gn_judge_doubt(sqlite3 *db, const char *sql, struct gn_row args, struct gn_judgment *j,
		   struct gn_err *err)
{
	int r = 0;

	if (j->outcome != GN_CHECK_PASSED)
		return 0;
	GN_EACH_ROW (q, db, sql, args, r, err) {
		gn_judge(j, GN_CHECK_UNJUDGED, "%s", gn_db_string(q, 0));
		break;
	}
	return r;
}

const char *gn_judgment_cause(const char *why)
{
	return strncmp(why, UNJUDGED, strlen(UNJUDGED)) ? why : why + strlen(UNJUDGED);
}

enum gn_check_outcome gn_judgment_outcome(const char *why)
{
	return !why || !*why		       ? GN_CHECK_PASSED
	       : gn_judgment_cause(why) == why ? GN_CHECK_FAILED
					       : GN_CHECK_UNJUDGED;
}

const char *gn_check_outcome_name(enum gn_check_outcome outcome)
{
	static const char *const names[] = {
		[GN_CHECK_PASSED] = "passed", [GN_CHECK_FAILED] = "failed", [GN_CHECK_UNJUDGED] = "unjudged"
	};

	return names[outcome];
}

struct gn_row gn_check_row(const struct gn_topology *t, uint32_t check, const char *why,
			   struct gn_value values[GN_CHECK_COLUMNS])
{
	const struct gn_check *c = &t->checks[check];
	const enum gn_check_outcome outcome = gn_judgment_outcome(why);
	const bool passed = outcome == GN_CHECK_PASSED;
	const struct gn_row row =
		GN_ROW(gn_id(check), gn_text(c->title), gn_integer(passed), gn_real(passed ? c->points : 0),
		       gn_real(c->points), gn_text(passed ? NULL : why), gn_text(passed ? NULL : c->hint),
		       gn_text(gn_check_outcome_name(outcome)));

	return (struct gn_row){ memcpy(values, row.values, row.n * sizeof(*values)), row.n };
}
