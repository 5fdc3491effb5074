/* SPDX-License-Identifier: MIT */
#include "hunt/output.h"

#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <string.h>

#include "live/roles/start.h"
#include "report/format.h"
#include "report/junit.h"
#include "store/judgment.h"
#include "topo/hunt.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/save.h"
#include "util/version.h"

enum { LINE_WIDTH = 100 };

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
	const char *counts = s->properties[f->property].counts;

	fprintf(out, "%s%s%s: ", prefix, counts ? " " : "", counts ? counts : "");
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

	if (f->is_unconfirmed)
		fputs("unconfirmed, because ", out);
	if (f->is_unfinished && f->failures)
		fprintf(out, "the hunt ended before its final repeats; so far, it %s in %u of %u repeats",
			verb, f->failures, f->repeats);
	else if (f->is_unfinished)
		fputs("the hunt ended before it had shrunk and repeated this run", out);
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

static void print_finding(const struct gn_hunt_options *o, const struct gn_hunt_result *r,
			  const struct gn_finding *f, FILE *out)
{
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(o->space, &f->shrunk.faults);

	fprintf(out, "run %u of %u ", f->run, r->coverage.runs);
	print_claim(o->subject, f, out);
	fprintf(out, " with %u fault%s", f->n_drawn, gn_plural(f->n_drawn));
	if (f->shrink_runs)
		fprintf(out, "; shrunk to %u in %u run%s", f->shrunk.faults.n, f->shrink_runs,
			gn_plural(f->shrink_runs));
	fprintf(out, "%s\n%s", f->shrunk.faults.n ? ":" : "", faults);
	if (!f->shrunk.faults.n && !f->is_unconfirmed)
		fprintf(out,
			"no drawn fault is needed: the topology%s does this by itself, which hides other causes\n",
			has_own_schedule(o->subject->topology) ? " with its own schedule" : "");
	print_reason(o->subject, f, "found", out);
	if (f->property != GN_NONE && f->property == o->subject->command)
		fputs("the command keeps its time in a longer run; its key \"within\" allows for a slow recovery\n",
		      out);
	if (f->other_kinds)
		print_kinds("other faults with this effect", f->other_kinds, NULL, out);
	print_reproduction(o->subject, f, out);
	fprintf(out, ": %s/%s.yaml\n", o->dir, f->name);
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
	print_claim(o->subject, f, text.f);
	fprintf(text.f, "; saved as %s/%s.yaml\n%s", o->dir, f->name, faults);
	print_reason(o->subject, f, "found", text.f);
	log_lines(&text);
}

struct finding_file {
	const struct gn_hunt_options *o;
	const struct gn_finding *f;
};

/* A file may write only to its own directory without --trust, and a finding is not where the topology was. */
static const char *replay_command(const struct gn_hunt_options *o, const struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s.yaml", o->dir, f->name);
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const struct gn_trial faultless = { .duration = o->space->duration };
	struct gn_subject moved = *o->subject;

	moved.load.file = path;
	if (!moved.options.live)
		return "sim";
	return !gn_trial_load(&moved, &faultless, &t, NULL) && gn_live_check_trust(t, NULL) ? "run --trust"
											    : "run";
}

static int write_finding(const void *context, FILE *out, struct gn_err *err GN_UNUSED)
{
	const struct finding_file *file = context;
	const struct gn_subject *s = file->o->subject;
	const struct gn_finding *f = file->f;
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(file->o->space, &f->shrunk.faults);
	const struct gn_trial trial = { .seed = f->shrunk.seed,
					.duration = f->shrunk.duration - f->shrunk.cut + f->outcome.extended,
					.faults = faults,
					.has_real_disks = f->shrunk.has_real_disks };
	GN_CLEANUP(gn_free_p) char *text = gn_trial_text(s, &trial);

	fputs("# In a hunt, this schedule ", out);
	print_claim(s, f, out);
	fputs(".\n", out);
	print_reason(s, f, "# Found", out);
	if (trial.duration > file->o->space->duration && f->property != GN_NONE &&
	    f->property != s->command && s->properties[f->property].is_eventual)
		fputs("# The duration is extended to show that the cluster is not merely slow to recover.\n",
		      out);
	fprintf(out, "#   gossipnet %s %s.yaml\n%s", replay_command(file->o, f), f->name, text);
	return 0;
}

static void print_images(const char *dir, const char *name, FILE *out)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s/run.db", dir, name);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_run_open(path, &db, NULL);

	if (r)
		return;
	GN_EACH_ROW (q, db, "SELECT DISTINCT printf('Image: %s %s', image, image_id) FROM container",
		     GN_NO_ARGS, r, NULL) {
		print_safely(gn_db_text(q, 0), out);
		fputc('\n', out);
	}
}

static int write_readme(const void *context, FILE *out, struct gn_err *err GN_UNUSED)
{
	static const struct {
		const char *title, *name;
	} parts[] = {
		{ "Output and files of the nodes", "nodes/" },
		{ "Packets", "packets.pcapng" },
		{ "A passing run without these faults", "baseline/" },
		{ "Programs and files", "SHA256SUMS" },
	};
	const struct finding_file *file = context;
	const struct gn_subject *s = file->o->subject;
	const struct gn_finding *f = file->f;
	GN_CLEANUP(gn_free_p) char *faults = gn_space_format(file->o->space, &f->shrunk.faults);

	fprintf(out, "A run with %s faults ", *faults ? "these" : "no added");
	print_claim(s, f, out);
	fprintf(out, "%s\n%s", *faults ? ":" : ".", faults);
	print_reason(s, f, "Found", out);
	fputs("Repeats: ", out);
	print_reproduction(s, f, out);
	fprintf(out, "\nReplay: gossipnet %s %s.yaml\nTimeline and witness: report.html%s\n",
		replay_command(file->o, f), f->name, s->options.live ? ", or as text explanation.txt" : "");
	for (size_t i = 0; i < GN_ARRAY_LEN(parts); i++) {
		GN_CLEANUP(gn_free_p)
		char *path = gn_format("%s/%s/%s", file->o->dir, f->name, parts[i].name);

		if (!access(path, F_OK))
			fprintf(out, "%s: %s\n", parts[i].title, parts[i].name);
	}
	fprintf(out, "Version: gossipnet %s\n", gn_exact_version);
	print_images(file->o->dir, f->name, out);
	fprintf(out,
		"\nA replay on another machine also needs the files and directories that %s.yaml names by their\n"
		"absolute paths. That file has the values of all variables, so look for secrets before you share it.\n",
		f->name);
	return 0;
}

int gn_finding_save(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s.yaml", o->dir, f->name);

	return gn_save(path, write_finding, &(struct finding_file){ o, f }, err);
}

static int name_property(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err)
{
	const struct gn_subject *s = o->subject;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s/run.db", o->dir, f->name);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const char *title = f->property < s->first_check
				    ? s->properties[f->property].name
				    : s->topology->checks[f->property - s->first_check].title;
	struct gn_string text;

	print_reproduction(s, f, gn_string_begin(&text));
	GN_CLEANUP(gn_free_p) char *repeats = gn_string_finish(&text);

	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL))
		return gn_db_error(db, err);
	sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0,
			  NULL); /* a worker may have written the file */
	return gn_db_execute(db, "REPLACE INTO meta VALUES('finding', ?), ('finding_repeats', ?)",
			     GN_ROW(gn_text(title), gn_text(repeats)), err);
}

int gn_finding_describe(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_format("%s/%s/%s.yaml", o->dir, f->name, f->name);
	GN_CLEANUP(gn_free_p) char *readme = gn_format("%s/%s/README", o->dir, f->name);
	const struct finding_file file = { o, f };
	const int r = gn_save(copy, write_finding, &file, err) ?: gn_save(readme, write_readme, &file, err);

	return r || f->property == GN_NONE ? r : name_property(o, f, err);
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
		fprintf(out, "the cluster starts in %g s", seconds(p->start));
	if (p->notice)
		fprintf(out, ", notices a lost node after %g s", seconds(p->notice));
	if (p->failover == GN_NEVER)
		fprintf(out, ", does not fail over within %g s", seconds(probe->limit));
	else if (p->failover)
		fprintf(out, ", fails over in %g s", seconds(p->failover));
	else if (p->recovery)
		fputs(", loses a node without a pause for its clients", out);
	if (p->recovery)
		fprintf(out,
			p->recovery == GN_NEVER ? ", and was not seen to recover" : ", and recovers in %g s",
			seconds(p->recovery));
	fputs(p->start ? "\n" : "", out);
	if (*probe->obstacle.text)
		fprintf(out, "the measurement of the cluster ended early: %s\n", probe->obstacle.text);
	fprintf(out, "long faults last %g s, quiet periods %g s, and runs %s%g s%s\n",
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
		       "an ordinary recovery takes up to %g s, and will count as a failure; raise or remove \"hunt.quiet\"",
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

/* Return the number of pairs of different kinds in the mask @kinds that were active at the same time. */
static uint32_t overlapped_pairs(const struct gn_hunt_coverage *c, uint32_t kinds)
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
	for (uint32_t i = 0; i < s->n_properties; i++) {
		const char *reason = reason_for(&c->last_unjudged[i], i);

		fprintf(out, "%8u %8u %11u  ", c->held[i], c->broken[i],
			complete - c->held[i] - c->broken[i]);
		print_safely(s->properties[i].title, out);
		if (reason) {
			fprintf(out, "\n%33slast not judged: ", "");
			print_safely(gn_judgment_cause(reason), out);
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
			overlapped_pairs(c, kinds), n * (n - 1) / 2);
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

/* The findings come first, and then the unconfirmed failures. */
static const struct gn_finding *failure_at(const struct gn_hunt_result *r, uint32_t i)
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
		const struct gn_finding *f = failure_at(r, i);
		uint32_t first = 0;

		while (failure_at(r, first)->run != f->run)
			first++;
		if (first == i || !f->is_unconfirmed || !f->is_unfinished) {
			print_finding(o, r, f, out);
		} else {
			fprintf(out, "run %u also ", f->run);
			print_claim(o->subject, f, out);
			fprintf(out, ", which the hunt has not investigated: %s/%s.yaml\n", o->dir, f->name);
			print_reason(o->subject, f, "found", out);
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
	fprintf(out, "%u %s run%s (%s)\n", c->runs, o->subject->options.live ? "live" : "simulated",
		gn_plural(c->runs), gn_duration(spent, (int64_t)r->spent));
	print_properties(o->subject, c, out);
	if (r->probe.limit && !r->probe.is_pending)
		print_pace(o->space, &r->probe, out);
	if (o->space->n_openings && !o->subject->metric)
		print_openings(o->space, r, out);
	print_coverage(o, c, out);
	for (uint32_t i = 0; o->subject->options.metric && i < o->subject->n_properties; i++)
		if (c->broken[i]) {
			fputs("some runs broke a property; hunt without --maximize to shrink them\n", out);
			break;
		}
}

/* ---- junit.xml and hunt.json ---- */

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
		if (failure_at(s->r, i)->property == property)
			print_finding(s->o, s->r, failure_at(s->r, i), text.f);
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
	for (uint32_t i = 0; i < (maximizes ? 1 : s->o->subject->n_properties); i++)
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
						finding_to_json(subject, failure_at(s->r, i)));
	for (uint32_t i = 0; i < subject->n_properties; i++)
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
			  "overlapped_pairs", overlapped_pairs(c, s->o->space->kinds));

	if (subject->options.live && !subject->metric)
		failed |= json_object_update_new(all, live_members(s->o, s->r));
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
