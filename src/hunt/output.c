/* SPDX-License-Identifier: MIT */
/* Prints the results of a hunt as text: its findings, the cluster's pace and what the runs have covered. */
#include "hunt/output.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "judge/judgment.h"
#include "live/environment/virtual_time.h"
#include "live/uml/virtual_kernel.h"
#include "report/format.h"
#include "topo/hunt.h"
#include "util/log.h"
#include "util/printable.h"

enum { LINE_WIDTH = 100 };

void gn_print_first_line(const char *text, FILE *out)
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

void gn_finding_print_reason(const struct gn_subject *s, const struct gn_finding *f, const char *prefix,
			     FILE *out)
{
	const char *reason = reason_for(&f->outcome, f->property);

	if (!reason)
		return;
	const char *counts = s->properties[f->property].counts;

	fprintf(out, "%s%s%s: ", prefix, counts ? " " : "", counts ? counts : "");
	gn_print_first_line(reason, out);
	fputc('\n', out);
}

void gn_finding_print_claim(const struct gn_subject *s, const struct gn_finding *f, FILE *out)
{
	char value[GN_NUMBER_MAX];

	if (f->property != GN_NONE) {
		fputs("broke \"", out);
		gn_print_first_line(s->properties[f->property].title, out);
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

void gn_finding_print_repeats(const struct gn_subject *s, const struct gn_finding *f, FILE *out)
{
	const char *verb = f->property == GN_NONE ? "is about as bad" : "fails";

	if (f->is_unconfirmed)
		fputs("unconfirmed, because ", out);
	if (f->is_unfinished && f->failures)
		fprintf(out, "the hunt ended before its final repeats; so far, it %s in %u of %u repeats",
			verb, f->failures, f->repeats);
	else if (f->is_unfinished)
		fputs("the hunt ended before it had shrunk and repeated this run", out);
	else if (f->is_exact)
		fputs("it replays exactly in virtual time", out);
	else if (gn_virtual_time_environment(s->options.kernel).is_repeatable && f->repeats)
		fprintf(out, "it %s in %u of %u repeats, which were not equal; gossipnet replay shows why",
			verb, f->failures, f->repeats);
	else if (s->options.live && !f->repeats)
		fputs("no repeat could be judged", out);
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
	gn_finding_print_claim(o->subject, f, out);
	fprintf(out, " with %u fault%s", f->n_drawn, gn_plural(f->n_drawn));
	if (f->shrink_runs)
		fprintf(out, "; shrunk to %u in %u run%s", f->shrunk.faults.n, f->shrink_runs,
			gn_plural(f->shrink_runs));
	fprintf(out, "%s\n%s", f->shrunk.faults.n ? ":" : "", faults);
	if (!f->shrunk.faults.n && !f->is_unconfirmed)
		fprintf(out,
			"no drawn fault is needed: the topology%s does this by itself, which hides other causes\n",
			has_own_schedule(o->subject->topology) ? " with its own schedule" : "");
	gn_finding_print_reason(o->subject, f, "found", out);
	for (struct gn_finding other = *f; other.also; other.also &= other.also - 1) {
		other.property = (uint32_t)__builtin_ctzll(other.also);
		fputs("it also ", out);
		gn_finding_print_claim(o->subject, &other, out);
		fputc('\n', out);
		gn_finding_print_reason(o->subject, &other, "found", out);
	}
	if (f->property != GN_NONE && f->property == o->subject->command)
		fputs("the command keeps its time in a longer run; its key \"within\" allows for a slow recovery\n",
		      out);
	if (f->other_kinds)
		print_kinds("other faults with this effect", f->other_kinds, NULL, out);
	gn_finding_print_repeats(o->subject, f, out);
	fprintf(out, ": %s/%s.yaml\n", o->dir, f->name);
	if (f->variations)
		fprintf(out, "it fails in %u of %u %s; test a correction with gossipnet retest\n",
			f->failed_variations, f->variations, gn_retest_runs_name(&o->subject->retest));
	if (f->has_report)
		fprintf(out, "report: %s/%s/report.html\n", o->dir, f->name);
}

static void log_lines(struct gn_string *text)
{
	for (char *rest = gn_string_finish(text), *line; (line = strsep(&rest, "\n")) && *line;)
		gn_log(GN_LOG_INFO, "%s", line);
	free(text->text);
}

void gn_finding_announce(const struct gn_hunt_options *o, const struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(o->space, &f->shrunk.faults);
	struct gn_string text;

	fprintf(gn_string_begin(&text), "run %u ", f->run);
	gn_finding_print_claim(o->subject, f, text.f);
	fprintf(text.f, "; saved as %s/%s.yaml\n%s", o->dir, f->name, faults);
	gn_finding_print_reason(o->subject, f, "found", text.f);
	log_lines(&text);
}

/* ---- the summary ---- */

static double seconds(gn_dur time)
{
	return round((double)time / 1e8) / 10;
}

static void print_pace(const struct gn_space *s, const struct gn_hunt_probe *probe, FILE *out)
{
	const struct gn_pace *p = &probe->pace;

	if (p->start)
		fprintf(out, "the cluster starts in %.10g s", seconds(p->start));
	if (p->notice)
		fprintf(out, ", notices a lost node after %.10g s", seconds(p->notice));
	if (p->failover == GN_NEVER)
		fprintf(out, ", does not fail over within %.10g s", seconds(probe->limit));
	else if (p->failover)
		fprintf(out, ", fails over in %.10g s", seconds(p->failover));
	else if (p->recovery)
		fputs(", loses a node without a pause for its clients", out);
	if (p->recovery)
		fprintf(out,
			p->recovery == GN_NEVER ? ", and was not seen to recover"
						: ", and recovers in %.10g s",
			seconds(p->recovery));
	fputs(p->start ? "\n" : "", out);
	if (*p->roles[1] && (strcmp(p->roles[0], "leader") || strcmp(p->roles[1], "follower")))
		fprintf(out, "its leader has the state \"%s\", and a follower \"%s\"\n", p->roles[0],
			p->roles[1]);
	if (*probe->obstacle.text)
		fprintf(out, "the measurement of the cluster ended early: %s\n", probe->obstacle.text);
	fprintf(out, "long faults last %.10g s, quiet periods %.10g s, and runs %s%.10g s%s\n",
		seconds(gn_space_long_fault(s)), seconds(s->duration - s->until), s->hold ? "up to " : "",
		seconds(s->duration), s->hold ? "" : ", as the file implies");
}

void gn_hunt_announce_pace(const struct gn_space *s, const struct gn_hunt_probe *probe)
{
	const gn_dur quiet = s->topology->hunt->quiet;
	const gn_dur usual = GN_MAX(gn_pace_known(probe->pace.failover), gn_pace_known(probe->pace.recovery));
	struct gn_string text;
	struct gn_err why;

	print_pace(s, probe, gn_string_begin(&text));
	log_lines(&text);
	if (gn_faults_are_too_short(s, &probe->pace, &why))
		gn_log(GN_LOG_WARNING, "%s", why.text);
	if (quiet && quiet < usual)
		gn_log(GN_LOG_WARNING,
		       "an ordinary recovery takes up to %.10g s, and will count as a failure; raise or remove \"hunt.quiet\"",
		       seconds(usual));
}

static void print_openings(const struct gn_space *s, const struct gn_hunt_result *r, FILE *out)
{
	fprintf(out, "%u of %zu opening scenarios are judged\n",
		gn_list_openings(s, r, GN_OPENING_JUDGED, 0, NULL), s->n_openings);
	if (!gn_list_openings(s, r, GN_OPENING_FUTILE, 0, NULL))
		return;
	fputs("  given up, for lack of an effect or of data to judge: ", out);
	gn_list_openings(s, r, GN_OPENING_FUTILE, GN_OPENINGS_MAX, out);
	fputc('\n', out);
}

uint32_t gn_overlapped_pairs(const struct gn_hunt_coverage *c, uint32_t kinds)
{
	uint32_t n = 0;

	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		if (kinds >> kind & 1)
			n += (uint32_t)__builtin_popcount(c->overlapped[kind] & kinds & ((1u << kind) - 1));
	return n;
}

static void print_properties(const struct gn_subject *s, const struct gn_hunt_coverage *c, FILE *out)
{
	const uint32_t complete = c->runs - c->invalid - c->refused;

	fputs("    held   broken  not judged  property\n", out);
	for (uint32_t i = 0; i < gn_hunt_properties(s, c); i++) {
		const char *reason = reason_for(&c->last_unjudged[i], i);

		fprintf(out, "%8u %8u %11u  ", c->held[i], c->broken[i],
			complete - c->held[i] - c->broken[i]);
		gn_print_first_line(s->properties[i].title, out);
		if (reason) {
			fprintf(out, "\n%33slast not judged: ", "");
			gn_print_first_line(gn_judgment_cause(reason), out);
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
		print_kinds(c->invalid ? "in no valid run" : "not tried", kinds & ~injected, NULL, out);
	if (has_own_schedule(o->subject->topology))
		fputs("every run also had the file's own schedule; --set 'schedule=[]' leaves it out\n", out);
	if (n > 1)
		fprintf(out, "%u of the %u pairs of these kinds overlapped in some run\n",
			gn_overlapped_pairs(c, kinds), n * (n - 1) / 2);
	if (c->recovered_late)
		fprintf(out,
			"%u recover%s took longer than the quiet period of %s; set hunt.quiet to forbid that\n",
			c->recovered_late, c->recovered_late == 1 ? "y" : "ies",
			gn_duration_short(quiet, (int64_t)(o->space->duration - o->space->until)));
	if (c->overloads)
		fprintf(out,
			"not counted: %u failure%s that occurred only under the load of the other runs\n",
			c->overloads, gn_plural(c->overloads));
	if (c->uninvestigated)
		fprintf(out, "the hunt ended before it had investigated %u failure%s\n", c->uninvestigated,
			gn_plural(c->uninvestigated));
	if (c->invalid || c->refused)
		fprintf(out,
			"not counted: %u invalid run%s and %u that could not be executed\n  the last: %s\n",
			c->invalid, gn_plural(c->invalid), c->refused, c->last_unusable.reasons);
}

const struct gn_finding *gn_hunt_failure_at(const struct gn_hunt_result *r, uint32_t i)
{
	return i < r->n_findings ? &r->findings[i] : &r->unconfirmed[i - r->n_findings];
}

void gn_hunt_print(const struct gn_hunt_options *o, const struct gn_hunt_result *r, FILE *out)
{
	const struct gn_hunt_coverage *c = &r->coverage;
	const struct gn_shortfall shortfall = gn_hunt_shortfall(o, r);
	char spent[GN_NUMBER_MAX];

	if (*shortfall.text.text)
		fprintf(out, "inconclusive: %s\n", shortfall.text.text);
	for (uint32_t i = 0; i < r->n_findings + r->n_unconfirmed; i++) {
		const struct gn_finding *f = gn_hunt_failure_at(r, i);
		uint32_t first = 0;

		while (gn_hunt_failure_at(r, first)->run != f->run)
			first++;
		if (first == i || !f->is_unconfirmed || !f->is_unfinished) {
			gn_finding_print(o, r, f, out);
		} else {
			fprintf(out, "run %u also ", f->run);
			gn_finding_print_claim(o->subject, f, out);
			fprintf(out, ", which the hunt has not investigated: %s/%s.yaml\n", o->dir, f->name);
			gn_finding_print_reason(o->subject, f, "found", out);
		}
		fputc('\n', out);
	}
	if (!o->subject->options.metric) {
		fprintf(out, r->n_findings ? "%u finding%s" : "no finding", r->n_findings,
			gn_plural(r->n_findings));
		if (r->n_unconfirmed)
			fprintf(out, " and %u unconfirmed failure%s", r->n_unconfirmed,
				gn_plural(r->n_unconfirmed));
		fputs(" in ", out);
	}
	fprintf(out, "%u %s run%s (%s)\n", c->runs,
		gn_is_virtual_kernel(o->subject->options.kernel) ? "virtual-time"
		: o->subject->options.live			 ? "live"
								 : "simulated",
		gn_plural(c->runs), gn_duration(spent, (int64_t)r->spent));
	print_properties(o->subject, c, out);
	if (r->probe.limit && !r->probe.is_pending)
		print_pace(o->space, &r->probe, out);
	if (o->space->n_openings && !o->subject->metric)
		print_openings(o->space, r, out);
	print_coverage(o, c, out);
	if (o->space->environment.computes_instantly)
		fputs("threads switched only in system calls; a race between two calls needs a hunt in real time\n",
		      out);
	if (r->behaviors.runs)
		gn_reached_print(&r->behaviors, o->dir, out);
	else if (o->executor && gn_has_programs(o->subject->topology))
		fputs("the behavior of programs on other machines is not observed, and has not steered the hunt\n",
		      out);
	for (uint32_t i = 0; o->subject->options.metric && i < o->subject->n_properties; i++)
		if (c->broken[i]) {
			fputs("some runs broke a property; hunt without --maximize to shrink them\n", out);
			break;
		}
}
