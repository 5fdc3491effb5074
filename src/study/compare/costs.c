/* SPDX-License-Identifier: MIT */
#include "study/compare/costs.h"

#include <math.h>
#include <string.h>

#include "report/format.h"

/* A pass must exclude a regression of twice the limit, or of the limit plus this. Demanding that the interval
 * end at the limit itself would leave most comparisons of equal results without a verdict. */
#define MARGIN 0.1
#define EXACT  1e-9 /* an exact hit is within the limit */

/* ---- the verdict ---- */

/* Test whether the runs exclude a regression. Equal samples do, however much their runs vary. */
static bool excludes_regression(const struct gn_cost_change *c, double limit)
{
	return c->by_rank <= limit + EXACT ||
	       (c->estimate <= limit + EXACT && c->possible <= limit + fmin(limit - 1, MARGIN) + EXACT);
}

static bool is_worse(const struct gn_cost_change *c, double limit)
{
	return c->significant &&
	       (gn_cost_falls(c->cost) ? 2 - c->ratio.value : c->ratio.value) > limit + EXACT;
}

/* Test whether B would be worse if its censored values were as bad as they can be. */
static bool is_open(const struct gn_cost_change *c, double limit)
{
	return c->bounded && (isinf(c->most.value) || (c->most.value > limit && c->most.low > 1));
}

enum gn_cost_verdict gn_cost_verdict(const struct gn_cost_change *c, const struct gn_cost_limits *l)
{
	const double limit = gn_cost_limit(l, c->cost);
	const bool is_named = l->of[c->cost] != 0;

	if (!limit || (!is_named && gn_cost_is_absent(c)))
		return GN_COST_UNUSED;
	if (c->of_many)
		return c->separation > limit && is_worse(c, limit) ? GN_COST_WORSE : GN_COST_UNUSED;
	if (!c->n_a || !c->n_b)
		return GN_COST_UNJUDGED;
	if (is_worse(c, limit))
		return GN_COST_WORSE;
	if (*c->unknown)
		return GN_COST_UNJUDGED;
	if (c->unreached && !is_named)
		return GN_COST_UNREACHED;
	return !is_open(c, limit) && excludes_regression(c, limit) ? GN_COST_WITHIN : GN_COST_UNJUDGED;
}

/* ---- stating the verdicts ---- */

/* Format a ratio as a relative change, such as "+12 %". */
static const char *change(char out[GN_NUMBER_MAX], double ratio)
{
	const double percent = 100 * (ratio - 1);

	snprintf(out, GN_NUMBER_MAX, isfinite(ratio) ? "%+.*f %%" : "infinite", fabs(percent) < 9.95,
		 percent);
	return out;
}

struct gn_cost_texts gn_cost_texts(const struct gn_cost_change *c, enum gn_cost_verdict verdict)
{
	struct gn_cost_texts t = { .change = "?", .low = "?", .high = "?" };
	char text[GN_NUMBER_MAX];

	snprintf(t.a, sizeof(t.a), "%s%s", c->a_censored ? ">" : "",
		 gn_comparison_value_text(text, c->is_time, c->a));
	snprintf(t.b, sizeof(t.b), "%s%s", c->b_censored ? ">" : "",
		 gn_comparison_value_text(text, c->is_time, c->b));
	if (c->ratio.value == c->most.value || !c->bounded)
		change(t.change, c->ratio.value);
	else if (verdict == GN_COST_WORSE)
		snprintf(t.change, sizeof(t.change), ">%s", change(text, c->ratio.value));
	else if (verdict == GN_COST_WITHIN)
		snprintf(t.change, sizeof(t.change), "<%s", change(text, c->most.value));
	if (!c->bounded || c->ratio.low > 0)
		change(t.low, c->ratio.low);
	if (!c->bounded || isfinite(c->most.high))
		change(t.high, c->bounded ? c->most.high : c->ratio.high);
	return t;
}

static void print_row(FILE *f, int width, const struct gn_cost_change *c, double limit,
		      enum gn_cost_verdict verdict)
{
	static const char *const remarks[] = { [GN_COST_WITHIN] = "",
					       [GN_COST_UNREACHED] = "  reached by neither",
					       [GN_COST_UNJUDGED] = "  cannot be judged",
					       [GN_COST_WORSE] = "  worse" };
	const struct gn_cost_texts t = gn_cost_texts(c, verdict);
	char allowed[GN_NUMBER_MAX];

	fprintf(f, "%-*s  %9s  %9s  %8s  %8s to %-8s  %8s%s\n", width, c->title, t.a, t.b, t.change, t.low,
		t.high, change(allowed, gn_cost_allowed(c, limit)), remarks[verdict]);
}

/* Warn about small samples, in which all runs of B can cost more than all runs of A by chance. */
static void warn_few_runs(FILE *f, const struct gn_cost_change *c)
{
	const double cases = 2 / gn_ks_min_p(c->n_a, c->n_b);

	if (cases < 40)
		fprintf(f,
			"There are too few runs for a reliable result: chance alone produces "
			"such a difference once in %.0f comparisons.\n",
			cases);
}

static bool has_row(const struct gn_cost_change *c, const struct gn_cost_limits *l)
{
	return c->n_a && c->n_b && gn_cost_verdict(c, l) != GN_COST_UNUSED;
}

static void print_table(FILE *f, const struct gn_cost_changes *changes, const struct gn_cost_limits *l)
{
	const struct gn_cost_change *last = NULL;
	int width = 18;

	for (size_t i = 0; i < changes->n; i++)
		if (has_row(&changes->all[i], l))
			width = GN_MAX(width, (int)strlen(changes->all[i].title));
	for (size_t i = 0; i < changes->n; i++) {
		if (!has_row(&changes->all[i], l))
			continue;
		if (!last)
			fprintf(f, "\n%-*s  %9s  %9s  %8s  %20s  %8s\n", width, "", "A", "B", "change",
				"95 % interval", "allowed");
		last = &changes->all[i];
		print_row(f, width, last, gn_cost_limit(l, last->cost), gn_cost_verdict(last, l));
	}
	if (last)
		warn_few_runs(f, last);
}

static void add_worse(char worse[GN_COSTS_WORSE], const struct gn_cost_change *c)
{
	const struct gn_cost_texts t = gn_cost_texts(c, GN_COST_WORSE);
	const size_t n = strlen(worse);

	snprintf(worse + n, GN_COSTS_WORSE - n, "%s%s %s", n ? ", " : "", c->title, t.change);
}

static int cannot_judge(const struct gn_cost_change *c, double limit, struct gn_err *err)
{
	const char *why = "the runs differ in length; give both results the same duration";
	char text[GN_NUMBER_MAX];

	if ((!c->n_a || !c->n_b) && c->cost == GN_METRIC_DUPLICATES)
		return gn_fail(err, -ENODATA,
			       "--worse-than cannot judge duplicates: only runs with streams, events and "
			       "'until: duration' count them; repeat the runs, or name other metrics");
	if (!c->n_a || !c->n_b)
		return gn_fail(err, -ENODATA,
			       "--worse-than cannot judge %s: %s; check the runs, or name other metrics",
			       c->title,
			       c->n_a	? "B has no value for it"
			       : c->n_b ? "A has no value for it"
					: "neither result has a value for it");
	if (!*c->unknown && !is_open(c, limit))
		return gn_fail(err, -ENODATA,
			       "--worse-than cannot judge %s: the runs vary too much to exclude a regression "
			       "(%s); compare more runs, or raise the limit",
			       c->title, change(text, gn_cost_allowed(c, fmax(c->estimate, c->possible))));
	if (*c->unknown)
		why = c->unknown;
	else if (c->is_time)
		why = "too many runs ended before reaching it; use a longer duration, or name other metrics";
	return gn_fail(err, -ENODATA, "--worse-than cannot judge %s: %s", c->title, why);
}

/* Return the metric for step @i of two passes, the first over the crashes and lost writes; or NULL. */
static const struct gn_cost_change *gravest_first(const struct gn_cost_changes *changes, size_t i)
{
	const struct gn_cost_change *c = &changes->all[i % changes->n];

	return gn_metrics[c->cost].grave == (i < changes->n) ? c : NULL;
}

/* Of the median and the mean of a time, only one is named. */
static void list_worse(const struct gn_cost_changes *changes, const struct gn_cost_limits *l,
		       char worse[GN_COSTS_WORSE])
{
	bool named[GN_METRICS] = { false };

	*worse = '\0';
	for (size_t i = 0; i < 2 * changes->n; i++) {
		const struct gn_cost_change *c = gravest_first(changes, i);

		if (!c || gn_cost_verdict(c, l) != GN_COST_WORSE)
			continue;
		if (gn_cost_namesake(c->cost) == c->cost || !named[gn_cost_namesake(c->cost)])
			add_worse(worse, c);
		named[gn_cost_namesake(c->cost)] = true;
	}
}

int gn_costs_judge(const struct gn_cost_changes *changes, const struct gn_cost_limits *l, FILE *f,
		   char ret_worse[GN_COSTS_WORSE], struct gn_err *err)
{
	bool judged = false;

	if (f)
		print_table(f, changes, l);
	list_worse(changes, l, ret_worse);
	if (*ret_worse)
		return 0;
	if (*changes->unusable.text)
		return gn_fail(err, -ENODATA, "%s", changes->unusable.text);
	for (size_t i = 0; i < 2 * changes->n; i++) {
		const struct gn_cost_change *c = gravest_first(changes, i);
		const enum gn_cost_verdict verdict = c ? gn_cost_verdict(c, l) : GN_COST_UNUSED;

		if (verdict == GN_COST_UNJUDGED)
			return cannot_judge(c, gn_cost_limit(l, c->cost), err);
		judged |= verdict == GN_COST_WITHIN;
	}
	return judged ? 0 : gn_fail(err, -ENODATA, "--worse-than: the two results have no metric in common");
}
