/* SPDX-License-Identifier: MIT */
#include "study/analysis/verdict.h"

#include <math.h>
#include <stdarg.h>
#include <string.h>

/* Return chi-squared per degree of freedom, but at least 1. */
static double overdispersion(const struct gn_line *l, size_t n, unsigned parameters)
{
	return GN_MAX(l->chi2 / (double)(n - parameters), 1);
}

/* Check whether the law fits much worse than the Box-Cox curve. If lambda is at its limit, that curve does
 * not fit either, so its residuals are not used as a measure of noise. */
static bool fits_badly(const struct gn_range *r, enum gn_law law)
{
	const bool at_end = fabs(r->lambda.value) >= GN_LAMBDA_MAX;
	const double unit = at_end ? 1 : overdispersion(&r->curve, r->n, 3);

	return (r->laws[law].chi2 - r->curve.chi2) / unit > GN_REFUTED;
}

static void refute(const struct gn_range *r, bool *refuted)
{
	const struct gn_interval *l = &r->lambda;

	refuted[GN_LAW_LOG] = (l->low > 1 && fits_badly(r, GN_LAW_LOG)) ||
			      (l->high < r->lambda_two_terms && fits_badly(r, GN_LAW_TWO_TERMS));
	refuted[GN_LAW_SQRT_LOG] = (l->low > 0.5 || l->high < 0.5) && fits_badly(r, GN_LAW_SQRT_LOG);
	refuted[GN_LAW_LOG_LOG] = (l->low > 0 || l->high < 0) && fits_badly(r, GN_LAW_LOG_LOG);
}

/* Check whether the time grows with N by more than two standard errors, allowing for overdispersion. */
static bool grows(const struct gn_range *r)
{
	const struct gn_line *line = &r->laws[GN_LAW_LOG];

	return line->b > 2 * line->b_error * sqrt(overdispersion(line, r->n, 2));
}

static bool falls(const struct gn_fit *f)
{
	return f->n_windows && f->windows[f->n_windows - 1].lambda.high < f->windows[0].lambda.low;
}

static bool rises(const struct gn_fit *f)
{
	return f->n_windows && f->windows[f->n_windows - 1].lambda.low > f->windows[0].lambda.high;
}

/* Return the scatter of the means around the best curve, or 0 if chance explains it. */
static double significant_scatter(const struct gn_fit *f)
{
	return gn_chi2_probability(f->whole.curve.chi2, (unsigned)(f->whole.n - 3)) < 0.001 ? f->scatter : 0;
}

/* ---- the verdict sentence ---- */

static void GN_PRINTF(2, 3) append(struct gn_verdict *v, const char *format, ...)
{
	size_t used = strlen(v->sentence);
	va_list args;

	va_start(args, format);
	vsnprintf(v->sentence + used, sizeof(v->sentence) - used, format, args);
	va_end(args);
}

/* Append the laws that are refuted, or those that are not, as in "log N and sqrt(log N)". */
static void append_laws(struct gn_verdict *v, bool refuted)
{
	const char *separator = "";

	for (int law = GN_LAW_LOG; law <= GN_LAW_LOG_LOG; law++) {
		if (v->refuted[law] != refuted)
			continue;
		append(v, "%s%s", separator, gn_law_names[law]);
		separator = " and ";
	}
}

static void append_undecided(struct gn_verdict *v, const struct gn_range *r)
{
	int refuted = v->refuted[GN_LAW_LOG] + v->refuted[GN_LAW_SQRT_LOG] + v->refuted[GN_LAW_LOG_LOG];

	if (!grows(r)) {
		append(v, "the time does not grow significantly with N");
	} else if (refuted == 0) {
		append(v, "log N, sqrt(log N) and log log N all fit");
	} else if (refuted < 3) {
		append_laws(v, false);
		append(v, refuted == 1 ? " both fit, " : " fits, ");
		append_laws(v, true);
		append(v, refuted == 1 ? " does not" : " do not");
	} else if (r->lambda.low > 1) {
		append(v, "grows faster than log N");
	} else if (r->lambda.value > 0.5) {
		append(v, "none of the laws fits: grows more slowly than log N, faster than sqrt(log N)");
	} else if (r->lambda.value > 0) {
		append(v, "not log N; between log log N and sqrt(log N), and consistent "
			  "with either given correction terms for small N");
	} else {
		append(v,
		       "not log N; grows more slowly than log log N, or not at all among the largest sizes");
	}
}

static void append_law(struct gn_verdict *v, const struct gn_range *r)
{
	switch (v->law) {
	case GN_LAW_LOG:
		append(v,
		       v->refuted[GN_LAW_SQRT_LOG]
			       ? "log N fits, sqrt(log N) and log log N do not"
			       : "log N fits, log log N does not, and sqrt(log N) is outside the interval of lambda");
		break;
	case GN_LAW_SQRT_LOG:
		append(v, "not log N; consistent with sqrt(log N), and with log log N given correction "
			  "terms for small N; these sizes cannot distinguish the two");
		break;
	case GN_LAW_LOG_LOG:
		append(v, "not log N; consistent with log log N");
		append(v, v->refuted[GN_LAW_SQRT_LOG]
				  ? ", and with sqrt(log N) only given correction terms for small N"
				  : "; sqrt(log N) cannot be excluded");
		break;
	case GN_LAW_TWO_TERMS:
	case GN_N_LAWS:
		append_undecided(v, r);
		break;
	}
}

/* Append the rounds that a tenfold increase of N adds, at both ends of the range. */
static void append_increments(struct gn_verdict *v, const struct gn_fit *f)
{
	const double decade = log(10);

	if (!f->n_windows) {
		append(v, GN_VERDICT_DETAILS " %.2f rounds", decade * f->whole.laws[GN_LAW_LOG].b);
		return;
	}
	append(v, GN_VERDICT_DETAILS " %.2f rounds among the smallest sizes, %.2f among the largest",
	       decade * f->windows[0].laws[GN_LAW_LOG].b,
	       decade * f->windows[f->n_windows - 1].laws[GN_LAW_LOG].b);
}

/* A law "fits" only relative to the others, so mention any significant scatter around the best curve. */
static void append_scatter(struct gn_verdict *v, const struct gn_fit *f)
{
	if (significant_scatter(f) > 0)
		append(v,
		       "; the means scatter by %.3g rounds around the best "
		       "curve, beyond their standard errors",
		       f->scatter);
}

/* ---- rules ---- */

/* Return the reason why the data is insufficient for a verdict, or NULL. */
static const char *why_insufficient(const struct gn_point *points, size_t n)
{
	if (n < GN_SIZES_NEEDED)
		return "too few usable cluster sizes";
	if (points[n - 1].n < GN_SPAN_NEEDED * points[0].n)
		return "the usable cluster sizes span less than a factor of ten";
	for (size_t i = 0; i < n; i++)
		if (points[i].n_values < GN_RUNS_NEEDED)
			return "too few runs of each size";
	return NULL;
}

/* Check whether the interval of lambda contains log N and excludes sqrt(log N), even if the latter is not
 * refuted. */
static bool is_near_log(const struct gn_range *r)
{
	return r->lambda.low > 0.5 && r->lambda.low <= 1 && r->lambda.high >= r->lambda_two_terms;
}

static enum gn_law decide(const struct gn_fit *f, const struct gn_verdict *v)
{
	const bool *refuted = v->refuted;

	if (!grows(&f->whole))
		return GN_N_LAWS;
	if (!refuted[GN_LAW_LOG] && refuted[GN_LAW_LOG_LOG] && !falls(f) &&
	    (refuted[GN_LAW_SQRT_LOG] || is_near_log(&f->whole)))
		return GN_LAW_LOG;
	if (!refuted[GN_LAW_LOG] || rises(f))
		return GN_N_LAWS;
	if (!refuted[GN_LAW_LOG_LOG])
		return GN_LAW_LOG_LOG;
	return refuted[GN_LAW_SQRT_LOG] ? GN_N_LAWS : GN_LAW_SQRT_LOG;
}

void gn_growth_verdict(const struct gn_point *points, size_t n, const struct gn_fit *fit,
		       struct gn_verdict *v)
{
	const char *missing = why_insufficient(points, n);

	*v = (struct gn_verdict){ .law = GN_N_LAWS };
	if (missing || !fit) {
		append(v, "%s", missing ? missing : "too few usable cluster sizes");
		return;
	}
	v->sufficient = true;
	refute(&fit->whole, v->refuted);
	v->law = decide(fit, v);
	append_law(v, &fit->whole);
	if (v->law == GN_N_LAWS && falls(fit))
		append(v, "; lambda falls with N");
	if (v->law == GN_N_LAWS && rises(fit))
		append(v, "; lambda rises with N");
	append_increments(v, fit);
	append_scatter(v, fit);
}

/* ---- how many runs would decide ---- */

#define FACTOR_MAX	   100
#define PROBABILITY_WANTED 0.9

/* Apply the rules to an ideal fit that finds @lambda with the standard error @error. @laws has the lambda of
 * each law. */
static bool would_decide(const double *laws, double lambda, double error)
{
	struct gn_fit f = { .whole = { .n = GN_SIZES_NEEDED,
				       .lambda = { lambda, lambda - 1.96 * error, lambda + 1.96 * error },
				       .lambda_two_terms = laws[GN_LAW_TWO_TERMS] } };
	struct gn_verdict v = { .law = GN_N_LAWS };

	for (int law = 0; law < GN_N_LAWS; law++)
		f.whole.laws[law] = (struct gn_line){ .b = 1, .chi2 = pow((lambda - laws[law]) / error, 2) };
	refute(&f.whole, v.refuted);
	return decide(&f, &v) != GN_N_LAWS;
}

/*
 * Return the probability of a verdict once more runs have reduced the standard error of lambda from @before
 * to @after. Each law is weighted by its likelihood. The present runs remain part of the study, so the new
 * lambda is normally distributed around a value between the present one and that of the law.
 */
static double probability_of_verdict(const struct gn_range *r, double before, double after)
{
	const double laws[GN_N_LAWS] = { [GN_LAW_LOG] = 1,
					 [GN_LAW_SQRT_LOG] = 0.5,
					 [GN_LAW_LOG_LOG] = 0,
					 [GN_LAW_TWO_TERMS] = r->lambda_two_terms };
	const double kept = pow(after / before, 2);
	double decided = 0, all = 0;

	for (int law = 0; law < GN_N_LAWS; law++) {
		const double distance = r->lambda.value - laws[law];

		for (int step = -30; step <= 30; step++) {
			const double z = step / 10.0, weight = exp(-(pow(distance / before, 2) + z * z) / 2);
			const double lambda = laws[law] + kept * distance + z * after * sqrt(1 - kept);

			all += weight;
			decided += would_decide(laws, lambda, after) ? weight : 0;
		}
	}
	return all > 0 ? decided / all : 0;
}

/* Return the reason why the present runs do not point to any of the laws, or NULL. */
static const char *why_no_law(const struct gn_fit *f)
{
	bool refuted[GN_LAW_LOG_LOG + 1];

	refute(&f->whole, refuted);
	if (!grows(&f->whole))
		return "no growth is visible in this range of sizes; widen the range";
	if (refuted[GN_LAW_LOG] && refuted[GN_LAW_SQRT_LOG] && refuted[GN_LAW_LOG_LOG])
		return "all three laws are already refuted";
	if (falls(f) || rises(f))
		return "small and large clusters follow different laws; study larger sizes";
	if (f->whole.lambda.low > 1 || f->whole.lambda.high < 0)
		return "the interval of lambda contains none of the laws";
	return NULL;
}

struct gn_advice gn_growth_advice(const struct gn_point *points, const struct gn_fit *fit)
{
	const char *obstacle = why_no_law(fit);

	if (obstacle)
		return (struct gn_advice){ .obstacle = obstacle };
	const struct gn_range *r = &fit->whole;
	const double scatter = significant_scatter(fit), before = gn_lambda_error(points, r, 1, scatter);

	for (unsigned factor = 2; factor <= FACTOR_MAX; factor++)
		if (probability_of_verdict(r, before, gn_lambda_error(points, r, factor, scatter)) >=
		    PROBABILITY_WANTED)
			return (struct gn_advice){ .factor = factor };
	return (struct gn_advice){
		.obstacle = scatter > 0
				    ? "the means scatter around every smooth curve; widen the range of sizes"
				    : "even 100 times as many would be too few; widen the range of sizes"
	};
}

const char *gn_verdict_name(const struct gn_verdict *v)
{
	return v->law == GN_N_LAWS ? "undecided" : gn_law_names[v->law];
}
