/* SPDX-License-Identifier: MIT */
/* The evidence about a check, the one rule that turns it into an outcome, and the stored form of that. */
#pragma once

#include "store/reader.h"
#include "store/store.h"
#include "topo/check.h"

/* A reason, which may be absent. Only people read its text. */
struct gn_note {
	bool exists;
	char text[512];
};

/* Set @reason, unless it exists: the first one that a rule finds is the one that the user sees. */
void gn_note(struct gn_note *reason, const char *fmt, ...) GN_PRINTF(2, 3);

struct gn_evidence {
	struct gn_note violation; /* the records prove that the claim is false */
	struct gn_note excuse;	  /* the run itself may have caused the violation, which the text quotes */
	struct gn_note doubt;	  /* the records cannot rule out a violation */
	/* By how many ns each outage could be shorter and still violate the claim; 0 if that is unknown. */
	double margin;
};

struct gn_judgment {
	enum gn_check_outcome outcome;
	char why[512]; /* "" if the check passed */
};

/* A check fails by a violation without an excuse, and passes if there is neither a violation nor a doubt.
 * Otherwise it is unjudged. */
struct gn_judgment gn_decide(const struct gn_evidence *e);

/* Return @why without the opening words of an unjudged check, for a sentence that has its own. */
const char *gn_judgment_cause(const char *why);

/* Convert between an outcome and its name in run.db, JSON and tables. An unknown name is unjudged. */
const char *gn_check_outcome_name(enum gn_check_outcome outcome);
enum gn_check_outcome gn_check_outcome_named(const char *name);

enum { GN_CHECK_COLUMNS = 8 };

/* Build in @values the row of the table `grade` for the check @c, whose position is @index. */
struct gn_row gn_check_row(const struct gn_check *c, uint32_t index, const struct gn_judgment *j,
			   struct gn_value values[GN_CHECK_COLUMNS]);

/* Keep in the table `meta` what only the running cluster shows about @property. */
void gn_final_evidence_store(struct gn_store *store, enum gn_eventual property, const struct gn_evidence *e);

/* Add that record to @e. */
void gn_final_evidence_read(sqlite3 *db, enum gn_eventual property, struct gn_evidence *e);

/* Return the start of the final stretch of a run: the second half of the time between the last start or end
 * of a fault and the end of the run. */
static inline int64_t gn_final_stretch(int64_t last_fault, int64_t end)
{
	return end - GN_MAX(end - last_fault, (int64_t)0) / 2;
}
