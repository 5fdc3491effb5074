/* SPDX-License-Identifier: MIT */
#include "judge/judgment.h"

#include <stdarg.h>
#include <string.h>

#include "util/printable.h"

#define UNJUDGED "cannot be judged: "

void gn_note(struct gn_note *reason, const char *fmt, ...)
{
	va_list args;

	if (reason->exists)
		return;
	reason->exists = true;
	va_start(args, fmt);
	vsnprintf(reason->text, sizeof(reason->text), fmt, args);
	va_end(args);
}

static struct gn_judgment judgment(enum gn_check_outcome outcome, const char *opening, const char *reason)
{
	struct gn_judgment j = { outcome, "" };

	snprintf(j.why, sizeof(j.why), "%s%.*s", opening, (int)(sizeof(j.why) - 1 - strlen(opening)), reason);
	gn_make_printable(j.why);
	return j;
}

struct gn_judgment gn_decide(const struct gn_evidence *e)
{
	if (e->violation.exists && e->excuse.exists)
		return judgment(GN_CHECK_UNJUDGED, UNJUDGED, e->excuse.text);
	if (e->violation.exists)
		return judgment(GN_CHECK_FAILED, "", e->violation.text);
	if (e->doubt.exists)
		return judgment(GN_CHECK_UNJUDGED, UNJUDGED, e->doubt.text);
	return judgment(GN_CHECK_PASSED, "", "");
}

const char *gn_judgment_cause(const char *why)
{
	return strncmp(why, UNJUDGED, strlen(UNJUDGED)) ? why : why + strlen(UNJUDGED);
}

/* ---- the stored form ---- */

static const char *const outcome_names[] = {
	[GN_CHECK_PASSED] = "passed", [GN_CHECK_FAILED] = "failed", [GN_CHECK_UNJUDGED] = "unjudged"
};

const char *gn_check_outcome_name(enum gn_check_outcome outcome)
{
	return outcome_names[outcome];
}

enum gn_check_outcome gn_check_outcome_named(const char *name)
{
	enum gn_check_outcome outcome = GN_CHECK_PASSED;

	while (outcome < GN_CHECK_UNJUDGED && strcmp(outcome_names[outcome], name))
		outcome++;
	return outcome;
}

struct gn_row gn_check_row(const struct gn_check *c, uint32_t index, const struct gn_judgment *j,
			   struct gn_value values[GN_CHECK_COLUMNS])
{
	const bool passed = j->outcome == GN_CHECK_PASSED;
	const struct gn_row row =
		GN_ROW(gn_id(index), gn_text(c->title), gn_integer(passed), gn_real(passed ? c->points : 0),
		       gn_real(c->points), gn_text(passed ? NULL : j->why), gn_text(passed ? NULL : c->hint),
		       gn_text(outcome_names[j->outcome]));

	return (struct gn_row){ memcpy(values, row.values, row.n * sizeof(*values)), row.n };
}

/* The value of @judgment is "passed" or the reason. The key @doubt exists only for an unjudged property. */
static const struct {
	const char *judgment, *doubt;
} keys[] = {
	[GN_EVENTUALLY_INFORMED] = { "eventually_informed", "eventually_informed_doubt" },
	[GN_EVENTUALLY_AGREED] = { "eventually_agreed", "eventually_agreed_doubt" },
	[GN_EVENTUALLY_READY] = { "eventually_ready", "eventually_ready_doubt" },
};

void gn_final_evidence_store(struct gn_store *store, enum gn_eventual property, const struct gn_evidence *e)
{
	const struct gn_judgment j = gn_decide(e);

	gn_store_meta(store, keys[property].judgment, j.outcome == GN_CHECK_PASSED ? "passed" : j.why);
	if (j.outcome == GN_CHECK_UNJUDGED)
		gn_store_meta(store, keys[property].doubt, gn_judgment_cause(j.why));
}

void gn_final_evidence_read(sqlite3 *db, enum gn_eventual property, struct gn_evidence *e)
{
	char text[sizeof(e->doubt.text)];

	if (gn_run_meta(db, keys[property].doubt, text, sizeof(text)))
		gn_note(&e->doubt, "%s", text);
	else if (!gn_run_meta(db, keys[property].judgment, text, sizeof(text)))
		gn_note(&e->doubt, "the run did not record the final state of the members");
	else if (strcmp(text, "passed"))
		gn_note(&e->violation, "%s", text);
}
