/* SPDX-License-Identifier: MIT */
#include "hunt/output.h"

#include <inttypes.h>
#include <string.h>

#include "report/numbers.h"
#include "util/printable.h"
#include "util/save.h"

enum { LINE_WIDTH = 100 };

static const char *plural(uint64_t n)
{
	return n == 1 ? "" : "s";
}

static void print_safely(const char *text, FILE *out)
{
	struct gn_err copy;

	snprintf(copy.text, sizeof(copy.text), "%.*s", (int)strcspn(text, "\n"), text);
	gn_make_printable(copy.text);
	for (char *c = copy.text; (c = strstr(c, "\xef\xbf")); c += 2)
		if ((c[2] & 0xfe) == 0xbe) /* YAML forbids U+FFFE and U+FFFF even in comments */
			c[2] = '\xbd';
	fputs(copy.text, out);
}

/* ---- findings ---- */

/* The reason why a check of a count fails is a bare number. Return what it counts, or "". */
static const char *counted_by(const struct gn_property *p)
{
	return !strcmp(p->name, "lost-writes")	       ? " lost writes"
	       : !strcmp(p->name, "needless-election") ? " needless elections"
						       : "";
}

/* Return the line of the reasons in @o that concerns @property, or NULL. */
static const char *reason_for(const struct gn_trial_outcome *o, uint32_t property)
{
	for (const char *line = o->reasons; *line; line += strcspn(line, "\n"), line += *line == '\n') {
		char *text;

		if (strtoul(line, &text, 10) == property && text != line && *text == ' ')
			return text + 1;
	}
	return NULL;
}

static void print_reason(const struct gn_subject *s, const struct gn_finding *f, const char *prefix,
			 FILE *out)
{
	const char *reason = reason_for(&f->outcome, f->property);

	if (!reason)
		return;
	fprintf(out, "%s%s: ", prefix, counted_by(&s->properties[f->property]));
	print_safely(reason, out);
	fputc('\n', out);
}

static void print_claim(const struct gn_subject *s, const struct gn_finding *f, FILE *out)
{
	char value[GN_NUMBER_MAX];

	if (f->property != GN_NONE) {
		fputs("broke \"", out);
		print_safely(s->properties[f->property].title, out);
		fputc('"', out);
		return;
	}
	if (s->metric_is_time)
		gn_duration(value, (int64_t)f->outcome.value);
	else
		snprintf(value, sizeof(value), "%.4g", f->outcome.value);
	fprintf(out, "had the worst case (%s: %s%s)", s->metric_title, f->outcome.censored ? "at least " : "",
		value);
}

static void print_reproduction(const struct gn_subject *s, const struct gn_finding *f, FILE *out)
{
	const char *verb = f->property == GN_NONE ? "is about as bad" : "fails";

	if (f->is_unfinished)
		fputs("the hunt ended before it had shrunk and repeated this run", out);
	else if (s->options.live)
		fprintf(out, "it %s in %u of %u repeats", verb, f->failures, f->repeats);
	else if (f->failures)
		fputs("the simulation replays it exactly", out);
	else
		fputs("it did not replay, so the protocol is not deterministic", out);
}

/* Print @label and the kinds in the mask @kinds, with their @counts unless NULL, and wrap the line. */
static void print_kinds(const char *label, uint32_t kinds, const uint64_t *counts, FILE *out)
{
	int column = fprintf(out, "%s:", label);

	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		if (!(kinds >> kind & 1))
			continue;
		if (column > LINE_WIDTH - 20)
			column = fprintf(out, "\n ");
		if (counts)
			column += fprintf(out, " %" PRIu64, counts[kind]);
		column += fprintf(out, " %s%s", gn_drawn_kind_names[kind], kinds >> kind > 1 ? "," : "");
	}
	fputs(kinds ? "\n" : " none\n", out);
}

static bool has_own_schedule(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].entry)
			return true;
	return false;
}

void gn_finding_print(const struct gn_hunt_options *o, const struct gn_hunt_result *r,
		      const struct gn_finding *f, FILE *out)
{
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(o->space, &f->shrunk.faults);

	fprintf(out, "run %u of %u ", f->run, r->coverage.runs);
	print_claim(o->subject, f, out);
	fprintf(out, " with %u fault%s", f->n_drawn, plural(f->n_drawn));
	if (f->is_rare)
		fputs("; the failure is too rare to shrink", out);
	else if (f->shrink_runs)
		fprintf(out, "; shrunk to %u in %u run%s", f->shrunk.faults.n, f->shrink_runs,
			plural(f->shrink_runs));
	fprintf(out, "%s\n%s", f->shrunk.faults.n ? ":" : "", faults ? faults : "");
	if (!f->shrunk.faults.n)
		fprintf(out,
			"no drawn fault is needed: the topology%s does this by itself, which hides other causes\n",
			has_own_schedule(o->subject->topology) ? " with its own schedule" : "");
	print_reason(o->subject, f, "found", out);
	if (f->other_kinds)
		print_kinds("other faults with this effect", f->other_kinds, NULL, out);
	print_reproduction(o->subject, f, out);
	fprintf(out, ": %s/%s.yaml\n", o->dir, f->name);
	if (f->has_report)
		fprintf(out, "report: %s/%s/report.html\n", o->dir, f->name);
}

struct finding_file {
	const struct gn_hunt_options *o;
	const struct gn_finding *f;
};

static int write_finding(const void *context, FILE *out, struct gn_err *err)
{
	const struct finding_file *file = context;
	const struct gn_subject *s = file->o->subject;
	const struct gn_finding *f = file->f;
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(file->o->space, &f->shrunk.faults);
	const struct gn_trial trial = { .seed = f->shrunk.seed,
					.duration = f->shrunk.duration,
					.faults = faults };
	GN_CLEANUP(gn_free_p) char *text = faults ? gn_trial_text(s, &trial) : NULL;

	if (!text)
		return gn_fail(err, -ENOMEM, "out of memory");
	fputs("# In a hunt, this schedule ", out);
	print_claim(s, f, out);
	fputs(".\n", out);
	print_reason(s, f, "# Found", out);
	if (f->shrunk.duration != file->o->space->duration)
		fputs("# The duration is extended to show that the cluster is not merely slow to recover.\n",
		      out);
	fprintf(out, "#   gossipnet %s %s.yaml\n%s", s->options.live ? "run" : "sim", f->name, text);
	return 0;
}

int gn_finding_save(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s.yaml", o->dir, f->name);

	return path ? gn_save(path, write_finding, &(struct finding_file){ o, f }, err)
		    : gn_fail(err, -ENOMEM, "out of memory");
}

/* ---- the summary ---- */

uint32_t gn_hunt_overlapped_pairs(const struct gn_hunt_coverage *c, uint32_t kinds)
{
	uint32_t n = 0;

	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		if (kinds >> kind & 1)
			n += (uint32_t)__builtin_popcount(c->overlapped[kind] & kinds & ((1u << kind) - 1));
	return n;
}

static void print_properties(const struct gn_subject *s, const struct gn_hunt_coverage *c, FILE *out)
{
	static const char unjudged[] = "cannot be judged: ";
	const uint32_t complete = c->runs - c->invalid - c->refused;

	fputs("    held   broken  not judged  property\n", out);
	for (uint32_t i = 0; i < s->n_properties; i++) {
		const char *reason = reason_for(&c->last_unjudged[i], i);

		fprintf(out, "%8u %8u %11u  ", c->held[i], c->broken[i],
			complete - c->held[i] - c->broken[i]);
		print_safely(s->properties[i].title, out);
		if (reason) {
			fprintf(out, "\n%33slast not judged: ", "");
			print_safely(
				reason + (strncmp(reason, unjudged, strlen(unjudged)) ? 0 : strlen(unjudged)),
				out);
		}
		fputc('\n', out);
	}
}

static void print_coverage(const struct gn_hunt_options *o, const struct gn_hunt_coverage *c, FILE *out)
{
	const uint32_t kinds = o->space->kinds, n = (uint32_t)__builtin_popcount(kinds);
	uint32_t injected = 0;
	char quiet[GN_NUMBER_MAX];

	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		injected |= (uint32_t)(c->faults[kind] > 0) << kind;
	print_kinds("faults", injected, c->faults, out);
	if (injected && kinds & ~injected)
		print_kinds("not tried", kinds & ~injected, NULL, out);
	if (has_own_schedule(o->subject->topology))
		fputs("every run also had the file's own schedule; --set 'schedule=[]' leaves it out\n", out);
	if (n > 1)
		fprintf(out, "%u of the %u pairs of these kinds overlapped in some run\n",
			gn_hunt_overlapped_pairs(c, kinds), n * (n - 1) / 2);
	if (c->recovered_late)
		fprintf(out,
			"%u recover%s took longer than the quiet period of %s; set hunt.quiet to forbid that\n",
			c->recovered_late, c->recovered_late == 1 ? "y" : "ies",
			gn_duration_short(quiet, (int64_t)(o->space->duration - o->space->until)));
	if (c->unconfirmed)
		fprintf(out, "no time was left to investigate %u failure%s\n", c->unconfirmed,
			plural(c->unconfirmed));
	if (c->invalid || c->refused)
		fprintf(out,
			"not counted: %u invalid run%s and %u that could not be executed\n  the last: %s\n",
			c->invalid, plural(c->invalid), c->refused, c->last_unusable.reasons);
}

void gn_hunt_print(const struct gn_hunt_options *o, const struct gn_hunt_result *r, FILE *out)
{
	const struct gn_hunt_coverage *c = &r->coverage;
	char spent[GN_NUMBER_MAX];

	for (uint32_t i = 0; i < r->n_findings; i++) {
		gn_finding_print(o, r, &r->findings[i], out);
		fputc('\n', out);
	}
	if (!o->subject->options.metric && r->n_findings)
		fprintf(out, "%u finding%s in ", r->n_findings, plural(r->n_findings));
	else if (!o->subject->options.metric)
		fputs("no finding in ", out);
	fprintf(out, "%u %s run%s (%s)\n", c->runs, o->subject->options.live ? "live" : "simulated",
		plural(c->runs), gn_duration(spent, (int64_t)r->spent));
	print_properties(o->subject, c, out);
	print_coverage(o, c, out);
	for (uint32_t i = 0; o->subject->options.metric && i < o->subject->n_properties; i++)
		if (c->broken[i]) {
			fputs("some runs broke a property; hunt without --maximize to shrink them\n", out);
			break;
		}
}

/* ---- the verdict ---- */

bool gn_hunt_has_finding(const struct gn_hunt_result *r, uint32_t property)
{
	for (uint32_t i = 0; i < r->n_findings; i++)
		if (r->findings[i].property == property)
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
		return "a run broke the property, but the hunt did not confirm the failure";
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
	for (uint32_t i = 0; i < o->subject->n_properties; i++)
		if (gn_hunt_doubt(r, i))
			return GN_HUNT_INCONCLUSIVE;
	return GN_HUNT_PASSED;
}
