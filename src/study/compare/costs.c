/* SPDX-License-Identifier: MIT */
#include "study/compare/costs.h"

#include <math.h>
#include <string.h>

#include "report/numbers.h"

/* The names in --worse-than. A name applies to all metrics that have it. */
static const char *const names[GN_COSTS] = { "t50",	   "t99",	"t100",	    "datagrams", "bytes",
					     "duplicates", "t50",	"t99",	    "t100",	 "detected",
					     "detected",   "outage",	"downtime", "errors",	 "p50",
					     "p99",	   "agreement", "lost",	    "elections", "coverage",
					     "coverage" };

/* ---- limits ---- */

/* Convert a percentage such as "10%" to the ratio 1.1. Return 0 if the text is invalid. */
static double read_limit(const char *text, size_t n)
{
	char *end;
	const double percent = strtod(text, &end);

	return end == text || end != text + n - 1 || *end != '%' || !(percent >= 0) || !isfinite(percent)
		       ? 0
		       : 1 + percent / 100;
}

static double *find_limit(struct gn_cost_limits *l, const char *name, size_t n)
{
	for (size_t i = 0; i < GN_COSTS; i++)
		if (strlen(names[i]) == n && !strncasecmp(names[i], name, n))
			return &l->of[i];
	return NULL;
}

int gn_cost_limits_add(struct gn_cost_limits *l, const char *text, struct gn_err *err)
{
	for (const char *item = text, *end; item; item = *end ? end + 1 : NULL) {
		end = item + strcspn(item, ",");
		const char *equals = memchr(item, '=', (size_t)(end - item));
		const char *percent = equals ? equals + 1 : item;
		double *place = equals ? find_limit(l, item, (size_t)(equals - item)) : &l->all;
		const double limit = percent < end ? read_limit(percent, (size_t)(end - percent)) : 0;

		if (!place || !limit)
			return gn_fail(
				err, -EINVAL,
				"--worse-than %s: expected a percentage such as 10%%, or a list "
				"such as t50=10%%,t99=10%%,t100=10%%,datagrams=10%%,bytes=10%%,"
				"duplicates=10%%,coverage=10%%,detected=10%%; the metrics of a service are outage, downtime, "
				"errors, p50, p99, agreement, lost and elections",
				text);
		*place = limit;
	}
	return 0;
}

/* Return the first metric that has the same name as @cost, under which their limit is stored. */
static size_t namesake(size_t cost)
{
	size_t i = 0;

	while (strcmp(names[i], names[cost]))
		i++;
	return i;
}

double gn_cost_limit(const struct gn_cost_limits *l, enum gn_cost cost)
{
	const size_t first = namesake(cost);
	double limit = l->of[first] ? l->of[first] : l->all;

	if (limit || first != GN_COST_COVERAGE)
		return limit;
	/* Times say nothing about events that were never published or delivered, so the strictest limit
	 * on a time also applies to the coverage. */
	for (size_t i = GN_COST_T50; i <= GN_COST_T100; i++)
		if (l->of[i] && (!limit || l->of[i] < limit))
			limit = l->of[i];
	return limit;
}

bool gn_cost_limits_given(const struct gn_cost_limits *l)
{
	bool given = false;

	for (size_t i = 0; i < GN_COSTS; i++)
		given |= gn_cost_limit(l, i) != 0;
	return given;
}

/* ---- the verdict ---- */

static bool exceeds(const struct gn_interval *ratio, double limit)
{
	return ratio->value > limit && ratio->low > 1;
}

/* A loss in a minority of the runs does not move the median ratio. If it takes the mean beyond the
 * limit, it is neither significant nor negligible. */
static enum gn_cost_verdict judge_fall(const struct gn_cost_change *c, double limit)
{
	const double allowed = gn_cost_allowed(c, limit) - 1e-9; /* an exact hit is within the limit */

	if (c->ratio.value < allowed && c->ratio.high < 1)
		return GN_COST_WORSE;
	return c->b < allowed * c->a ? GN_COST_UNJUDGED : GN_COST_WITHIN;
}

enum gn_cost_verdict gn_cost_verdict(const struct gn_cost_change changes[GN_COSTS],
				     const struct gn_cost_limits *l, enum gn_cost cost)
{
	const struct gn_cost_change *c = &changes[cost];
	const double limit = gn_cost_limit(l, cost);

	if (!limit || (!c->n_a && !c->n_b && !l->of[cost]))
		return GN_COST_UNUSED;
	if (!c->n_a || !c->n_b)
		return GN_COST_UNJUDGED;
	if (c->falls)
		return judge_fall(c, limit);
	if (exceeds(&c->ratio, limit))
		return GN_COST_WORSE;
	if (c->unknown[1])
		return GN_COST_UNJUDGED;
	if (c->unreached && !l->of[cost])
		return GN_COST_UNREACHED;
	return c->bounded && (isinf(c->most.value) || exceeds(&c->most, limit)) ? GN_COST_UNJUDGED
										: GN_COST_WITHIN;
}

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

static void print_row(FILE *f, const struct gn_cost_change *c, double limit, enum gn_cost_verdict verdict)
{
	static const char *const remarks[] = { [GN_COST_WITHIN] = "",
					       [GN_COST_UNREACHED] = "  reached by neither",
					       [GN_COST_UNJUDGED] = "  cannot be judged",
					       [GN_COST_WORSE] = "  worse" };
	const struct gn_cost_texts t = gn_cost_texts(c, verdict);
	char allowed[GN_NUMBER_MAX];

	fprintf(f, "%-18s  %9s  %9s  %8s  %8s to %-8s  %8s%s\n", c->title, t.a, t.b, t.change, t.low, t.high,
		change(allowed, gn_cost_allowed(c, limit)), remarks[verdict]);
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

static void print_table(FILE *f, const struct gn_cost_change changes[GN_COSTS],
			const struct gn_cost_limits *l)
{
	const struct gn_cost_change *last = NULL;

	for (size_t i = 0; i < GN_COSTS; i++) {
		const enum gn_cost_verdict verdict = gn_cost_verdict(changes, l, i);

		if (verdict == GN_COST_UNUSED || !changes[i].n_a || !changes[i].n_b)
			continue;
		if (!last)
			fprintf(f, "\n%-18s  %9s  %9s  %8s  %20s  %8s\n", "", "A", "B", "change",
				"95 % interval", "allowed");
		last = &changes[i];
		print_row(f, last, gn_cost_limit(l, i), verdict);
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

static int cannot_judge(const struct gn_cost_change *c, struct gn_err *err)
{
	const char *why = "the runs differ in length; give both results the same duration";

	if ((!c->n_a || !c->n_b) && !strcmp(c->title, names[GN_COST_DUPLICATES]))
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
	if (c->falls)
		why = "its mean fell by more than the limit, but the runs vary too much; compare more runs";
	else if (c->unknown[0] || c->unknown[1])
		why = c->unknown[c->unknown[1] != NULL];
	else if (c->is_time)
		why = "too many runs ended before reaching it; use a longer duration, or name other metrics";
	return gn_fail(err, -ENODATA, "--worse-than cannot judge %s: %s", c->title, why);
}

int gn_costs_judge(const struct gn_cost_change changes[GN_COSTS], const struct gn_cost_limits *l, FILE *f,
		   char ret_worse[GN_COSTS_WORSE], struct gn_err *err)
{
	const struct gn_cost_change *unjudged = NULL;
	bool judged = false, named[GN_COSTS] = { false };

	*ret_worse = '\0';
	if (f)
		print_table(f, changes, l);
	for (size_t i = 0; i < GN_COSTS; i++) {
		const enum gn_cost_verdict verdict = gn_cost_verdict(changes, l, i);

		if (verdict == GN_COST_WORSE && !named[namesake(i)]) {
			add_worse(ret_worse, &changes[i]);
			named[namesake(i)] = true;
		}
		if (verdict == GN_COST_UNJUDGED && !unjudged)
			unjudged = &changes[i];
		judged |= verdict == GN_COST_WITHIN;
	}
	if (*ret_worse)
		return 0;
	if (unjudged)
		return cannot_judge(unjudged, err);
	return judged ? 0 : gn_fail(err, -ENODATA, "--worse-than: the two results have no metric in common");
}
