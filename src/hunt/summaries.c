/* SPDX-License-Identifier: MIT */
/* The summaries of a hunt that other programs read: junit.xml and hunt.json. */
#include <jansson.h>
#include <math.h>
#include <string.h>

#include "hunt/output.h"
#include "util/printable.h"
#include "util/save.h"
#include "util/text.h"

struct summary {
	const struct gn_hunt_options *o;
	const struct gn_hunt_result *r;
	uint32_t property; /* for write_findings(); GN_NONE selects a worst case */
};

/* ---- JUnit ---- */

static void write_xml(const char *text, FILE *out)
{
	while (text && *text) {
		const size_t n = gn_printable_length(text);

		if (strchr("<>&\"", *text))
			fprintf(out, "&#%d;", *text);
		else if (n && strncmp(text, "\xef\xbf\xbe", 3) && strncmp(text, "\xef\xbf\xbf", 3))
			fwrite(text, 1, n, out); /* XML forbids U+FFFE and U+FFFF */
		else
			fputc(*text == '\n' ? '\n' : '?', out);
		text += GN_MAX(n, 1u);
	}
}

static void write_findings(const void *summary, FILE *out)
{
	const struct summary *s = summary;

	for (uint32_t i = 0; i < s->r->n_findings; i++)
		if (s->r->findings[i].property == s->property)
			gn_finding_print(s->o, s->r, &s->r->findings[i], out);
}

static void write_text_summary(const void *summary, FILE *out)
{
	const struct summary *s = summary;

	gn_hunt_print(s->o, s->r, out);
}

static void write_test_case(struct summary s, uint32_t property, FILE *out)
{
	const struct gn_subject *subject = s.o->subject;
	const char *error = gn_hunt_doubt(s.r, property);

	s.property = property;
	GN_CLEANUP(gn_free_p) char *findings = gn_write_to_string(write_findings, &s);

	fputs("  <testcase classname=\"", out);
	write_xml(subject->topology->name, out);
	fputs("\" name=\"", out);
	write_xml(property == GN_NONE ? subject->metric_title : subject->properties[property].title, out);
	fputs("\">", out);
	if (error) {
		fprintf(out, "<error message=\"%s\"/>", error);
	} else if (property != GN_NONE && gn_hunt_has_finding(s.r, property)) {
		fputs("<failure message=\"faults break this property\">", out);
		write_xml(findings, out);
		fputs("</failure>", out);
	}
	fputs("</testcase>\n", out);
}

/* Each property is a test case. A search for the worst case is a single one. */
static int write_junit(const void *summary, FILE *out, struct gn_err *err GN_UNUSED)
{
	const struct summary *s = summary;
	const bool maximizes = s->o->subject->options.metric;
	const uint32_t n = maximizes ? 1 : s->o->subject->n_properties;
	GN_CLEANUP(gn_free_p) char *text = gn_write_to_string(write_text_summary, s);
	uint32_t failures = 0, errors = 0;

	for (uint32_t i = 0; i < n; i++) {
		failures += gn_hunt_has_finding(s->r, i);
		errors += gn_hunt_doubt(s->r, maximizes ? GN_NONE : i) != NULL;
	}
	fprintf(out,
		"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
		"<testsuite name=\"gossipnet hunt\" tests=\"%u\" failures=\"%u\" errors=\"%u\" time=\"%.3f\">\n",
		n, failures, errors, (double)s->r->spent / 1e9);
	for (uint32_t i = 0; i < n; i++)
		write_test_case(*s, maximizes ? GN_NONE : i, out);
	fputs("  <system-out>", out);
	write_xml(text, out);
	fputs("</system-out>\n</testsuite>\n", out);
	return 0;
}

/* ---- JSON ---- */

static json_t *finding_to_json(const struct gn_subject *s, const struct gn_finding *f)
{
	json_t *kinds = json_array();

	for (uint32_t i = 0; i < f->shrunk.faults.n; i++)
		json_array_append_new(kinds, json_string(gn_drawn_kind_names[f->shrunk.faults.all[i].kind]));
	return json_pack("{ss ss+ si si so si si si sb so*}", "property",
			 f->property == GN_NONE ? s->metric_title : s->properties[f->property].title, "file",
			 f->name, ".yaml", "run", f->run, "faults", f->shrunk.faults.n, "kinds", kinds,
			 "shrink_runs", f->shrink_runs, "repeats", f->repeats, "failures", f->failures,
			 "unfinished", f->is_unfinished, "value",
			 f->property == GN_NONE ? json_real(f->outcome.value) : NULL);
}

static int write_json(const void *summary, FILE *out, struct gn_err *err)
{
	const struct summary *s = summary;
	const struct gn_subject *subject = s->o->subject;
	const struct gn_hunt_coverage *c = &s->r->coverage;
	json_t *findings = json_array(), *properties = json_array(), *faults = json_object();
	int failed = 0;

	for (uint32_t i = 0; i < s->r->n_findings; i++)
		failed |= json_array_append_new(findings, finding_to_json(subject, &s->r->findings[i]));
	for (uint32_t i = 0; i < subject->n_properties; i++)
		failed |= json_array_append_new(properties,
						json_pack("{ss si si}", "title", subject->properties[i].title,
							  "held", c->held[i], "broken", c->broken[i]));
	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		if (s->o->space->kinds >> kind & 1)
			failed |= json_object_set_new(faults, gn_drawn_kind_names[kind],
						      json_integer((json_int_t)c->faults[kind]));
	json_auto_t *all = json_pack("{sb sI si si si sb so so so si}", "live", subject->options.live, "runs",
				     (json_int_t)c->runs, "invalid", c->invalid, "refused", c->refused,
				     "recovered_late", c->recovered_late, "interrupted", s->r->interrupted,
				     "findings", findings, "properties", properties, "faults", faults,
				     "overlapped_pairs", gn_hunt_overlapped_pairs(c, s->o->space->kinds));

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

	if (!junit || !json)
		return gn_fail(err, -ENOMEM, "out of memory");
	const int saved = gn_save(junit, write_junit, &s, err);

	return saved ? saved : gn_save(json, write_json, &s, err);
}
