/* SPDX-License-Identifier: MIT */
/* Prints the comparison of two results as a text table with explanatory notes. */
#include "study/compare/comparison.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "report/format.h"

#define MAY_DIFFER 0.05 /* p-value below which the verdict is "may differ" */

static void print_side(FILE *f, const struct gn_compared_side *s, char letter)
{
	GN_CLEANUP(gn_free_p) char *name = gn_printable(s->given, 60);

	GN_CLEANUP(gn_free_p) char *backend = gn_settings_list(&s->settings.of[GN_SETTING_BACKEND]);

	fprintf(f, "%c  %s: %zu run%s, %s, ", letter, name, s->n, gn_plural(s->n), backend);
	if (s->fewest_members < s->most_members)
		fprintf(f, "%" PRId64 " to ", s->fewest_members);
	fprintf(f, "%" PRId64 " nodes", s->most_members);
	if (s->suspect)
		fprintf(f, "; suspect runs: %zu", s->suspect);
	if (s->invalid)
		fprintf(f, "; invalid runs: %zu", s->invalid);
	fputc('\n', f);
}

/* Different settings are only a warning, because comparing them may be the user's intent. */
static void warn_different_settings(FILE *f, const struct gn_compared_side sides[2])
{
	GN_CLEANUP(gn_free_p)
	char *text = gn_settings_differences(&sides[0].settings, &sides[1].settings);

	if (*text)
		fprintf(f, "warning: these runs have different settings: %s\n", text);
}

/* A test that finds no difference does not prove that the samples agree. */
static const char *verdict(double p, size_t n_a, size_t n_b)
{
	const char *found = gn_ks_verdict(p, n_a, n_b);

	if (p >= GN_KS_DIFFER && p < MAY_DIFFER)
		return "may differ";
	return strcmp(found, "agree") ? found : "no difference shown";
}

bool gn_comparison_row(const struct gn_comparison *c, int quantity, struct gn_comparison_row *ret)
{
	const struct gn_ks *ks = &c->tests[quantity];
	const struct gn_compared_values *a = &c->sides[0].values[quantity],
					*b = &c->sides[1].values[quantity];

	*ret = (struct gn_comparison_row){ .title = gn_metrics[quantity].title,
					   .verdict = "nothing to compare",
					   .is_time = gn_metrics[quantity].unit == GN_IN_NS,
					   .n_a = a->n,
					   .n_b = b->n,
					   .a = NAN,
					   .b = NAN,
					   .d = NAN,
					   .p = NAN };
	if (a->n && b->n) {
		ret->verdict = verdict(ks->p, a->n, b->n);
		ret->a = gn_sorted_median(a->v, a->n);
		ret->b = gn_sorted_median(b->v, b->n);
		ret->d = ks->d;
		ret->p = ks->p;
	}
	return a->n || b->n; /* false if there were no events or departures */
}

const char *gn_comparison_value_text(char out[GN_NUMBER_MAX], bool is_time, double value)
{
	if (is_time)
		return gn_duration(out, isfinite(value) ? (int64_t)value : INT64_MAX);
	if (!isfinite(value))
		return "unknown";
	snprintf(out, GN_NUMBER_MAX, value >= 1e3 && value < 1e9 ? "%.0f" : "%.4g", value);
	return out;
}

/* Return the width of the first two columns together. */
static int title_width(const struct gn_comparison *c)
{
	struct gn_comparison_row row;
	int width = 30;

	for (int i = 0; i < GN_METRICS; i++)
		if (gn_comparison_row(c, i, &row))
			width = GN_MAX(width, (int)(strlen(row.title) + strlen("20, 20")));
	return width;
}

static void print_row(FILE *f, const struct gn_comparison *c, int quantity, int width)
{
	struct gn_comparison_row row;
	char left[GN_NUMBER_MAX], right[GN_NUMBER_MAX], sizes[48];

	if (!gn_comparison_row(c, quantity, &row))
		return;
	snprintf(sizes, sizeof(sizes), "%zu, %zu", row.n_a, row.n_b);
	fprintf(f, "%s  %*s  ", row.title, width - (int)strlen(row.title), sizes);
	if (row.n_a && row.n_b)
		fprintf(f, "%9s  %9s  %5.3f  %8.3g  ", gn_comparison_value_text(left, row.is_time, row.a),
			gn_comparison_value_text(right, row.is_time, row.b), row.d, row.p);
	fprintf(f, "%s\n", row.verdict);
}

static void print_horizon(FILE *f, const struct gn_comparison *c, int quantity)
{
	static const char *const origins[][2] = { { "publication", "events" },
						  { "departure", "departures" } };
	const struct gn_compared_side *a = &c->sides[0], *b = &c->sides[1];
	const char *const *origin = origins[gn_metrics[quantity].source == GN_FROM_DEPARTURES];
	const int64_t until = c->until[quantity];
	char text[GN_NUMBER_MAX];

	if (gn_metrics[quantity].uses & GN_FOR_COMPARE && until != INT64_MAX)
		fprintf(f,
			"%s: compared up to %s after the %s; later times count as never. Excluded "
			"because they were observed for less time: %zu of %zu %s of A, %zu of %zu of B.\n",
			gn_metrics[quantity].title, gn_duration(text, until), origin[0],
			a->left_out[quantity], a->events[quantity].n, origin[1], b->left_out[quantity],
			b->events[quantity].n);
}

static void print_flaws(FILE *f, const struct gn_compared_side *s)
{
	for (size_t i = 0; i < s->n; i++) {
		GN_CLEANUP(gn_free_p)
		char *name = s->flaws[i] ? gn_printable(s->databases[i], SIZE_MAX) : NULL;

		if (name)
			fprintf(f, "The run %s %s.\n", name, s->flaws[i]);
	}
}

void gn_comparison_print_notes(const struct gn_comparison *c, FILE *f)
{
	print_flaws(f, &c->sides[0]);
	print_flaws(f, &c->sides[1]);
	for (int i = 0; i < GN_METRICS; i++)
		print_horizon(f, c, i);
	if (c->sides[0].values[GN_METRIC_STREAM_BYTES].n || c->sides[1].values[GN_METRIC_STREAM_BYTES].n)
		fputs("Duplicates and copies are per node and event, and control traffic is per node. Unreceived copies\n"
		      "were lost or still in transfer at the end, and are missing from the duplicates.\n",
		      f);
	if (c->sides[0].has_service || c->sides[1].has_service)
		fputs("Outages, errors, latency, agreement and lost writes have one value for each run: that of its\n"
		      "worst client or state. A test of these metrics needs several runs on each side.\n",
		      f);
	fprintf(f,
		"%s\nD is the largest distance between the two distribution functions, and p is the "
		"p-value of the\nKolmogorov-Smirnov test. A and B differ if p is below %g. They may differ "
		"if p is below %g, which\nhappens by chance in one of twenty comparisons of equal "
		"distributions.\n",
		c->per_run ? "Each value is one run: the mean over its events and nodes."
			   : "Each value is one event, or one run for traffic. The events "
			     "of a run are correlated, which makes p\n"
			     "too small; for a better test, compare several runs on each side.",
		GN_KS_DIFFER, MAY_DIFFER);
}

void gn_comparison_print(const struct gn_comparison *c, FILE *f)
{
	const int width = title_width(c);

	print_side(f, &c->sides[0], 'A');
	print_side(f, &c->sides[1], 'B');
	warn_different_settings(f, c->sides);
	fprintf(f, "\n  %*s  %9s  %9s  %5s  %8s\n", width, "values", "median A", "median B", "D", "p");
	for (int i = 0; i < GN_METRICS; i++)
		print_row(f, c, i, width);
	fputc('\n', f);
	gn_comparison_print_notes(c, f);
}
