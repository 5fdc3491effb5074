/* SPDX-License-Identifier: MIT */
/* Builds the judgment of a check (its outcome and reason), and converts it to and from its stored form. */
#pragma once

#include "store/reader.h"
#include "store/store.h"
#include "topo/check.h"

struct gn_judgment {
	enum gn_check_outcome outcome;
	char why[512]; /* "" if the check passed */
};

/* Set the outcome and its reason, unless @j has already failed or already has this outcome. */
void gn_judge(struct gn_judgment *j, enum gn_check_outcome outcome, const char *fmt, ...) GN_PRINTF(3, 4);

/* If @j has passed so far and the query @sql returns a row, make @j unjudged with that row's text as the
 * reason. Return: 0 or -EIO. */
int gn_judge_doubt(sqlite3 *db, const char *sql, struct gn_row args, struct gn_judgment *j,
		   struct gn_err *err);

/* Return the outcome that the reason @why of a judgment stands for. NULL is the same as "". */
enum gn_check_outcome gn_judgment_outcome(const char *why);

/* Return @why without the words that mark it as unjudged. */
const char *gn_judgment_cause(const char *why);

/* Return the name of an outcome in run.db, JSON and tables. */
const char *gn_check_outcome_name(enum gn_check_outcome outcome);

/* Return the start of the final stretch of a run: the second half of the time between the last start or end
 * of a fault and the end of the run. */
static inline int64_t gn_final_stretch(int64_t last_fault, int64_t end)
{
	return end - GN_MAX(end - last_fault, (int64_t)0) / 2;
}

#define GN_BRIEF ((int64_t)GN_SEC)

/* Return whether a disturbance from @begin to the @end of the observation is too brief to be a violation. */
static inline bool gn_is_brief(int64_t begin, int64_t end, int64_t final_stretch)
{
	return begin > final_stretch && end - begin < GN_BRIEF;
}

enum { GN_CHECK_COLUMNS = 8 };

/* Build in @values the row of the table `grade` for a check. @why is the reason of its judgment. */
struct gn_row gn_check_row(const struct gn_topology *t, uint32_t check, const char *why,
			   struct gn_value values[GN_CHECK_COLUMNS]);
