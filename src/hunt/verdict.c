/* SPDX-License-Identifier: MIT */
#include "hunt/verdict.h"

#include <inttypes.h>
#include <string.h>

#include "report/format.h"
#include "topo/operation.h"
#include "util/printable.h"

/* An opening is futile after this many valid runs without effect. An election can take long by chance. */
enum { TRIES = 2, TRIES_TO_DEPOSE = 4, TITLES_MAX = 3 };
#define MINUTE	   (60 * GN_SEC)
#define REASON_MAX 560u /* leaves room for the budget at the end of the line */

enum gn_opening_status gn_opening_status_of(const struct gn_space *s, const struct gn_hunt_result *r,
					    uint32_t i)
{
	const struct gn_opening_record *record = &r->openings[i];
	const bool must_depose = s->openings[i].deposes && gn_pace_known(r->probe.pace.failover);

	if (record->has_failed || (must_depose ? record->has_deposed : record->has_effect))
		return GN_OPENING_JUDGED;
	if (record->valid_runs >= (must_depose ? TRIES_TO_DEPOSE : TRIES) ||
	    !gn_space_contains(s, &s->openings[i].faults))
		return GN_OPENING_FUTILE;
	return GN_OPENING_MISSING;
}

/* The stand-ins for a leader share a title. */
uint32_t gn_list_openings(const struct gn_space *s, const struct gn_hunt_result *r,
			  enum gn_opening_status status, uint32_t most, FILE *out)
{
	uint32_t n = 0, titles = 0;

	for (uint32_t i = 0; i < s->n_openings; i++) {
		uint32_t first = 0;

		if (gn_opening_status_of(s, r, i) != status)
			continue;
		n++;
		while (s->openings[first].title != s->openings[i].title ||
		       gn_opening_status_of(s, r, first) != status)
			first++;
		if (out && first == i && titles++ <= most)
			fprintf(out, "%s%s", titles > 1 ? ", " : "",
				titles <= most ? s->openings[i].title : "...");
	}
	return n;
}

bool gn_faults_are_too_short(const struct gn_space *s, const struct gn_pace *pace, struct gn_err *ret)
{
	const gn_dur length = gn_space_long_fault(s);

	if (length >= gn_pace_known(pace->failover))
		return false;
	gn_fail(ret, 0, "a failover takes %s, but the file limits the faults to %s; %s",
		GN_DURATION((int64_t)pace->failover), GN_DURATION((int64_t)length), gn_space_remedy(s));
	return true;
}

static bool lacks_failover(const struct gn_space *s, const struct gn_hunt_result *r, struct gn_err *ret)
{
	if (r->coverage.failovers)
		return false;
	if (gn_faults_are_too_short(s, &r->probe.pace, ret))
		return true;
	for (uint32_t i = 0; i < s->n_openings; i++) {
		if (!s->openings[i].deposes || gn_opening_status_of(s, r, i) != GN_OPENING_FUTILE)
			continue;
		gn_fail(ret, 0, "no fault of %s led to a failover; %s",
			GN_DURATION((int64_t)gn_space_long_fault(s)), gn_space_remedy(s));
		return true;
	}
	return false;
}

/* An operation may suit only one role, so it has not failed while one of its scenarios is missing. */
static bool has_failing_operation(const struct gn_space *s, const struct gn_hunt_result *r,
				  struct gn_err *ret)
{
	const bool is_refused = r->coverage.refused_kinds & 1u << GN_DRAWN_OPERATION;
	uint64_t failing = r->coverage.tried_operations & ~r->coverage.working_operations;

	for (uint32_t i = 0; i < s->n_openings; i++) {
		const struct gn_drawn_fault *f = s->openings[i].faults.all;

		if (f->kind == GN_DRAWN_OPERATION && gn_opening_status_of(s, r, i) == GN_OPENING_MISSING)
			failing &= ~(UINT64_C(1) << f->operation);
	}
	if (is_refused)
		gn_fail(ret, 0,
			"the hunt stopped drawing operations, because one could not be executed; correct its command");
	else if (failing)
		gn_fail(ret, 0,
			"the operation %s did not work in any run; schedule it in one run, whose table \"output\" has its messages",
			s->topology->operations[__builtin_ctzll(failing)].name);
	return is_refused || failing;
}

/* Print each thing that a larger budget would have done, with a semicolon. Return: the time that this needs.
 */
static gn_dur print_undone(const struct gn_space *s, const struct gn_hunt_result *r, FILE *out)
{
	const struct gn_hunt_coverage *c = &r->coverage;
	const uint32_t missing = gn_list_openings(s, r, GN_OPENING_MISSING, 0, NULL);
	const bool may_be_slower =
		r->probe.is_pending || (r->probe.is_hasty && r->probe.pace.failover == GN_NEVER);

	if (may_be_slower)
		fputs("the hunt has not measured a failover, so its faults may have been too short; ", out);
	if (r->probe.is_pending && c->premature)
		fprintf(out, "in %u of its runs, the cluster was either slow or broken; ", c->premature);
	if (missing) {
		fprintf(out, "%u of %zu opening scenarios are not judged (", missing, s->n_openings);
		gn_list_openings(s, r, GN_OPENING_MISSING, TITLES_MAX, out);
		fputs("); ", out);
	}
	if (missing && c->invalid + c->refused)
		fprintf(out, "%u of %u runs were invalid or refused (%.*s); ", c->invalid + c->refused,
			c->runs, (int)GN_MIN(strcspn(c->last_unusable.reasons, "\n"), REASON_MAX),
			c->last_unusable.reasons);
	return may_be_slower ? r->needed[GN_HUNT_TIME] + GN_PATIENT_BUDGET
	       : missing     ? r->needed[GN_HUNT_TIME]
			     : 0;
}

struct gn_shortfall gn_hunt_shortfall(const struct gn_hunt_options *o, const struct gn_hunt_result *r)
{
	struct gn_shortfall s = { .is_failure = false };
	struct gn_string text;

	if (!o->subject->options.live || o->subject->metric || r->n_findings)
		return s;
	s.is_failure = lacks_failover(o->space, r, &s.text) || has_failing_operation(o->space, r, &s.text);
	if (!s.is_failure && r->coverage.unread_assertions) {
		gn_fail(&s.text, 0,
			"an assertion could not be read in %u of the runs, and may have been a violation; see gossipnet-behavior(7) for the format and its limits",
			r->coverage.unread_assertions);
		s.is_failure = true;
	}
	if (s.is_failure)
		return s;
	s.needed = (print_undone(o->space, r, gn_string_begin(&text)) + MINUTE - 1) / MINUTE * MINUTE;
	if (s.needed)
		fprintf(text.f, "it needs %s --for %" PRIu64 "m", r->probe.is_pending ? "at least" : "about",
			s.needed / MINUTE);
	else if (*r->probe.obstacle.text && !r->probe.pace.failover && !r->coverage.failovers)
		fprintf(text.f,
			"the faults may have been too short, because the cluster could not be measured: %s",
			r->probe.obstacle.text);
	if (s.needed && r->needed[GN_HUNT_RUNS] > o->limits[GN_HUNT_RUNS])
		fprintf(text.f, " --runs %" PRIu64, r->needed[GN_HUNT_RUNS]);
	gn_fail(&s.text, 0, "%s", gn_string_finish(&text));
	gn_make_printable(s.text.text);
	free(text.text);
	s.is_failure = *s.text.text && (o->is_strict || (r->probe.is_pending && r->coverage.premature));
	return s;
}

uint32_t gn_hunt_properties(const struct gn_subject *s, const struct gn_hunt_coverage *c)
{
	return s->n_properties - (s->assertion != GN_NONE && !(c->held_with_faults >> s->assertion & 1) &&
				  !c->broken[s->assertion] && s->n_properties > 1);
}

bool gn_hunt_has_finding(const struct gn_hunt_result *r, uint32_t property)
{
	for (uint32_t i = 0; i < r->n_findings; i++)
		if (gn_finding_breaks(&r->findings[i], property))
			return true;
	return false;
}

const char *gn_hunt_doubt(const struct gn_hunt_result *r, uint32_t property)
{
	if (property != GN_NONE && gn_hunt_has_finding(r, property))
		return NULL;
	if (r->interrupted)
		return "the hunt was interrupted";
	if (property == GN_NONE)
		return r->n_findings ? NULL : "no run measured the metric";
	if (r->coverage.broken[property])
		return "a run broke the property, but the failure is unconfirmed";
	if (r->coverage.invalid + r->coverage.refused > r->coverage.runs / 2)
		return "most runs were invalid or could not be executed";
	if (r->probe.has_restarted && !r->coverage.complete_with_faults)
		return NULL; /* the longer runs have not ended, which is a shortfall of the budget */
	return r->coverage.held_with_faults >> property & 1 ? NULL
							    : "no run with faults could judge the property";
}

enum gn_hunt_verdict gn_hunt_verdict_of(const struct gn_hunt_options *o, const struct gn_hunt_result *r)
{
	if (r->interrupted)
		return GN_HUNT_INCONCLUSIVE;
	if (o->subject->options.metric)
		return r->n_findings ? GN_HUNT_PASSED : GN_HUNT_INCONCLUSIVE;
	if (r->n_findings)
		return GN_HUNT_FOUND;
	for (uint32_t i = 0; i < gn_hunt_properties(o->subject, &r->coverage); i++)
		if (gn_hunt_doubt(r, i))
			return GN_HUNT_INCONCLUSIVE;
	return gn_hunt_shortfall(o, r).is_failure ? GN_HUNT_INCONCLUSIVE : GN_HUNT_PASSED;
}
