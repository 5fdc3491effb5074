/* SPDX-License-Identifier: MIT */
/* Saves the result of a hunt in the machine-readable files junit.xml and hunt.json. */
#include <jansson.h>

#include "hunt/output.h"
#include "report/junit.h"
#include "util/save.h"

struct summary {
	const struct gn_hunt_options *o;
	const struct gn_hunt_result *r;
};

#define CONCLUSIVE "the hunt is conclusive"

static void add_test_case(const struct summary *s, uint32_t property, struct gn_junit *suite)
{
	const struct gn_subject *subject = s->o->subject;
	const bool fails = property != GN_NONE && gn_hunt_has_finding(s->r, property);
	struct gn_string text;

	if (property != GN_NONE && !fails && !gn_hunt_doubt(s->r, property) &&
	    !s->r->coverage.complete_with_faults) {
		gn_junit_skip(suite, subject->properties[property].title, "no run with faults has ended");
		return;
	}
	gn_string_begin(&text);
	for (uint32_t i = 0; i < s->r->n_findings + s->r->n_unconfirmed; i++)
		if (gn_finding_breaks(gn_hunt_failure_at(s->r, i), property))
			gn_finding_print(s->o, s->r, gn_hunt_failure_at(s->r, i), text.f);
	gn_junit_add(suite, property == GN_NONE ? subject->metric_title : subject->properties[property].title,
		     fails ? "faults break this property" : NULL, gn_hunt_doubt(s->r, property),
		     gn_string_finish(&text));
	free(text.text);
}

/* Each property is a test case. A search for the worst case is a single one. */
static int write_junit(const void *summary, FILE *out, struct gn_err *err GN_UNUSED)
{
	const struct summary *s = summary;
	const bool maximizes = s->o->subject->options.metric;
	const struct gn_shortfall shortfall = gn_hunt_shortfall(s->o, s->r);
	struct gn_junit suite;
	struct gn_string text;

	gn_junit_begin(&suite, s->o->subject->topology->name);
	for (uint32_t i = 0; i < (maximizes ? 1 : gn_hunt_properties(s->o->subject, &s->r->coverage)); i++)
		add_test_case(s, maximizes ? GN_NONE : i, &suite);
	if (shortfall.is_failure)
		gn_junit_add(&suite, CONCLUSIVE, NULL, shortfall.text.text, NULL);
	else if (*shortfall.text.text)
		gn_junit_skip(&suite, CONCLUSIVE, shortfall.text.text);
	gn_hunt_print(s->o, s->r, gn_string_begin(&text));
	gn_junit_finish(&suite, "gossipnet hunt", s->r->spent, gn_string_finish(&text), out);
	free(text.text);
	return 0;
}

static json_t *finding_to_json(const struct gn_subject *s, const struct gn_finding *f)
{
	json_t *kinds = json_array(), *also = f->also ? json_array() : NULL;

	for (uint32_t p = 0; p < s->n_properties; p++)
		if (f->also >> p & 1)
			json_array_append_new(also, json_string(s->properties[p].title));
	for (uint32_t i = 0; i < f->shrunk.faults.n; i++)
		json_array_append_new(kinds, json_string(gn_drawn_kind_names[f->shrunk.faults.all[i].kind]));
	return json_pack("{ss ss+ si si so si si si sb so* so*}", "property",
			 f->property == GN_NONE ? s->metric_title : s->properties[f->property].title, "file",
			 f->name, ".yaml", "run", f->run, "faults", f->shrunk.faults.n, "kinds", kinds,
			 "shrink_runs", f->shrink_runs, "repeats", f->repeats, "failures", f->failures,
			 "unfinished", f->is_unfinished, "also", also, "value",
			 f->property == GN_NONE ? json_real(f->outcome.value) : NULL);
}

static json_t *time_to_json(gn_dur time)
{
	return gn_pace_known(time) ? json_integer((json_int_t)time) : json_null();
}

/* Return the members that only the summary of a live search has. */
static json_t *live_members(const struct gn_hunt_options *o, const struct gn_hunt_result *r)
{
	static const char *const statuses[GN_OPENING_STATUSES] = { "missing", "judged", "given up" };
	const struct gn_shortfall shortfall = gn_hunt_shortfall(o, r);
	const struct gn_space *s = o->space;
	const struct gn_pace *p = &r->probe.pace;
	json_t *openings = json_array();

	for (uint32_t i = 0; i < s->n_openings; i++) {
		GN_CLEANUP(gn_free_p) char *schedule = gn_space_format(s, &s->openings[i].faults);

		json_array_append_new(openings,
				      json_pack("{ss ss ss si}", "title", s->openings[i].title, "schedule",
						schedule, "status", statuses[gn_opening_status_of(s, r, i)],
						"runs", r->openings[i].runs));
	}
	return json_pack("{ss? so s{so so so so} s{so so so} so si}", "inconclusive",
			 *shortfall.text.text ? shortfall.text.text : NULL, "needed_ns",
			 time_to_json(shortfall.needed), "measured", "start_ns", time_to_json(p->start),
			 "notice_ns", time_to_json(p->notice), "failover_ns", time_to_json(p->failover),
			 "recovery_ns", time_to_json(p->recovery), "lengths", "fault_ns",
			 time_to_json(gn_space_long_fault(s)), "quiet_ns",
			 time_to_json(s->duration - s->until), "run_ns", time_to_json(s->duration),
			 "openings", openings, "overloads", r->coverage.overloads);
}

static int write_json(const void *summary, FILE *out, struct gn_err *err)
{
	const struct summary *s = summary;
	const struct gn_subject *subject = s->o->subject;
	const struct gn_hunt_coverage *c = &s->r->coverage;
	json_t *findings = json_array(), *unconfirmed = json_array(), *properties = json_array(),
	       *faults = json_object();
	int failed = 0;

	for (uint32_t i = 0; i < s->r->n_findings + s->r->n_unconfirmed; i++)
		failed |= json_array_append_new(i < s->r->n_findings ? findings : unconfirmed,
						finding_to_json(subject, gn_hunt_failure_at(s->r, i)));
	for (uint32_t i = 0; i < gn_hunt_properties(subject, c); i++)
		failed |= json_array_append_new(properties,
						json_pack("{ss si si}", "title", subject->properties[i].title,
							  "held", c->held[i], "broken", c->broken[i]));
	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		if (s->o->space->kinds >> kind & 1)
			failed |= json_object_set_new(faults, gn_drawn_kind_names[kind],
						      json_integer((json_int_t)c->faults[kind]));
	json_auto_t *all =
		json_pack("{sb sI si si si sb so so so so si}", "live", subject->options.live, "runs",
			  (json_int_t)c->runs, "invalid", c->invalid, "refused", c->refused, "recovered_late",
			  c->recovered_late, "interrupted", s->r->interrupted, "findings", findings,
			  "unconfirmed", unconfirmed, "properties", properties, "faults", faults,
			  "overlapped_pairs", gn_overlapped_pairs(c, s->o->space->kinds));

	if (subject->options.live && !subject->metric)
		failed |= json_object_update_new(all, live_members(s->o, s->r));
	if (subject->options.observes)
		failed |= json_object_set_new(all, "behavior", gn_reached_to_json(&s->r->behaviors));
	if (failed || !all)
		return gn_fail(err, -ENOMEM, "out of memory");
	json_dumpf(all, out, JSON_INDENT(2));
	fputc('\n', out);
	return 0;
}

int gn_hunt_save_summaries(const struct gn_hunt_options *o, const struct gn_hunt_result *r,
			   struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *junit = gn_format("%s/junit.xml", o->dir);
	GN_CLEANUP(gn_free_p) char *json = gn_format("%s/hunt.json", o->dir);
	const struct summary s = { .o = o, .r = r };

	const int saved = gn_save(junit, write_junit, &s, err);

	return saved ? saved : gn_save(json, write_json, &s, err);
}
