/* SPDX-License-Identifier: MIT */
/* Describes the behavior that a hunt has reached. */
#include <string.h>

#include "hunt/behavior.h"
#include "report/format.h"
#include "util/save.h"

enum { EXAMPLES_MAX = 5, EXAMPLE_WIDTH = 80 };

static const char *const titles[GN_FEEDBACK_SOURCES] = {
	[GN_FEEDBACK_OUTPUT] = "kinds of log line",	 [GN_FEEDBACK_STATES] = "changes of state",
	[GN_FEEDBACK_FILES] = "kinds of file operation", [GN_FEEDBACK_COVERAGE] = "coverage counters",
	[GN_FEEDBACK_ASSERTIONS] = "assertions",
};

struct tally {
	uint32_t reached, once;
};

static struct tally tally_of(const struct gn_behaviors *b, enum gn_feedback_source source)
{
	struct tally t = { 0 };

	for (size_t i = 0; i < b->n; i++) {
		t.reached += b->all[i].example.source == source && b->all[i].runs;
		t.once += b->all[i].example.source == source && b->all[i].runs == 1;
	}
	return t;
}

static bool is_growing(const struct gn_behaviors *b)
{
	return b->is_full || b->last_novel_run > b->last_run / 4 * 3;
}

static void print_totals(const struct gn_behaviors *b, const char *indent, FILE *out)
{
	fprintf(out, "%s reached  in only one run  behavior\n", indent);
	for (enum gn_feedback_source source = 0; source < GN_FEEDBACK_SOURCES; source++) {
		const struct tally t = tally_of(b, source);

		if (!t.reached && source > GN_FEEDBACK_FILES)
			continue;
		fprintf(out, "%s%8u %16u  %s", indent, t.reached, t.once, titles[source]);
		fprintf(out, source == GN_FEEDBACK_COVERAGE ? ", of %u\n" : "\n", b->all_counters);
	}
	if (b->is_full)
		fprintf(out,
			"%sthe hunt ignored the behavior beyond its limits of %d kinds and %d counters\n",
			indent, GN_BEHAVIORS_MAX, GN_COUNTERS_MAX);
	else if (!b->n)
		fprintf(out,
			"%sthe programs showed no behavior; let them log to the standard output or error\n",
			indent);
	else if (!b->last_novel_run)
		fprintf(out, "%sno behavior was new\n", indent);
	else
		fprintf(out, "%s%s run %u of %u\n", indent,
			is_growing(b) ? "new behavior was still appearing, last in"
				      : "no new behavior appeared after",
			b->last_novel_run, b->last_run);
}

static void print_behavior(const struct gn_sighting *s, const char *text, FILE *out)
{
	fprintf(out, "%s%s%s\n", s->role, *s->role ? ": " : "", text);
}

/* List the latest behaviors that have one of the @sources, and that exactly @runs have reached. */
static void print_examples(const struct gn_behaviors *b, const char *title, uint32_t sources, uint32_t runs,
			   FILE *out)
{
	uint32_t n = 0;

	for (size_t i = b->n; i--;) {
		if (b->all[i].runs != runs || !(sources >> b->all[i].example.source & 1) ||
		    n++ >= EXAMPLES_MAX)
			continue;
		fprintf(out, "%s  ", n == 1 ? title : "");
		print_behavior(&b->all[i].example, GN_PRINTABLE(b->all[i].example.text, EXAMPLE_WIDTH), out);
	}
	if (n > EXAMPLES_MAX)
		fprintf(out, "  and %u more\n", n - EXAMPLES_MAX);
}

void gn_reached_print(const struct gn_behaviors *b, const char *dir, FILE *out)
{
	print_totals(b, "", out);
	if (b->runs > 1)
		print_examples(b, "reached in only one run:\n", ~(1u << GN_FEEDBACK_COVERAGE), 1, out);
	print_examples(b, "assertions that were never reached or never true:\n", 1u << GN_FEEDBACK_ASSERTIONS,
		       0, out);
	fprintf(out, "this behavior steered %u run%s; the whole list: %s/report.md\n", b->steered_runs,
		gn_plural(b->steered_runs), dir);
}

json_t *gn_reached_to_json(const struct gn_behaviors *b)
{
	json_t *list = json_array();

	for (size_t i = 0; i < b->n; i++) {
		const struct gn_sighting *s = &b->all[i].example;

		if (s->source != GN_FEEDBACK_COVERAGE)
			json_array_append_new(list, json_pack("{ss ss ss si si}", "source",
							      gn_feedback_names[s->source], "role", s->role,
							      "text", s->text, "runs", b->all[i].runs,
							      "first_run", b->all[i].first_run));
	}
	return json_pack("{sb si si si si so}", "growing", is_growing(b), "last_new_run", b->last_novel_run,
			 "steered_runs", b->steered_runs, "counters", b->all_counters, "reached_counters",
			 tally_of(b, GN_FEEDBACK_COVERAGE).reached, "kinds", list);
}

static int rarest_first(const void *left, const void *right)
{
	const struct gn_known_behavior *a = left, *b = right;

	if (a->example.source != b->example.source)
		return (int)a->example.source - (int)b->example.source;
	if (a->runs != b->runs)
		return gn_compare_ids(&a->runs, &b->runs);
	return strcmp(a->example.text, b->example.text) ?: strcmp(a->example.role, b->example.role);
}

/* The programs' text is in indented code blocks, where Markdown gives no character a meaning. */
static int write_report(const void *behaviors, FILE *out, struct gn_err *err GN_UNUSED)
{
	const struct gn_behaviors *b = behaviors;
	GN_CLEANUP(gn_free_p) struct gn_known_behavior *sorted = gn_alloc(b->n + 1, sizeof(*sorted));
	size_t n = 0;

	for (size_t i = 0; i < b->n; i++)
		if (b->all[i].example.source != GN_FEEDBACK_COVERAGE)
			sorted[n++] = b->all[i];
	qsort(sorted, n, sizeof(*sorted), rarest_first);
	fputs("# What the hunt reached\n\n", out);
	print_totals(b, "    ", out);
	for (const struct gn_known_behavior *k = sorted; k < sorted + n; k++) {
		if (k == sorted || k->example.source != k[-1].example.source)
			fprintf(out, "\n## The %s\n\n      runs  first run\n", titles[k->example.source]);
		fprintf(out, "    %6u %10.0u  ", k->runs, k->first_run);
		print_behavior(&k->example, k->example.text, out);
	}
	return 0;
}

int gn_reached_save(const struct gn_behaviors *b, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/report.md", dir);

	return gn_save(path, write_report, b, err);
}
