/* SPDX-License-Identifier: MIT */
#include "study/analysis/fit.h"

#include <math.h>

#include "util/rand.h"

#define LAMBDA_STEPS 100 /* grid steps from 0 to GN_LAMBDA_MAX */
#define N_LAMBDAS    (2 * LAMBDA_STEPS + 1)
#define COARSE	     10

const char *const gn_law_names[GN_N_LAWS] = { "log N", "sqrt(log N)", "log log N", "log3 N + log2 ln N" };

/* Return the x of the law T = a + b x for @n members. */
static double law_at(enum gn_law law, double n)
{
	const double l = log(n);

	switch (law) {
	case GN_LAW_LOG:
		return l;
	case GN_LAW_SQRT_LOG:
		return sqrt(l);
	case GN_LAW_LOG_LOG:
		return log(l);
	case GN_LAW_TWO_TERMS:
		return l / log(3) + log(l) / log(2);
	case GN_N_LAWS:
		break;
	}
	return NAN;
}

/* Return the x of the Box-Cox curve with parameter @lambda for @n members. */
static double box_cox_at(double lambda, double n)
{
	const double log_l = log(log(n));

	return fabs(lambda) < 1e-9 ? log_l : (exp(lambda * log_l) - 1) / lambda;
}

void gn_point_measure(struct gn_point *p)
{
	struct gn_mean m = gn_mean(p->values, p->n_values);

	p->mean = m.mean;
	p->assumed_error = m.deviation > 1e-9 ? 0 : 1 / (double)p->n_values;
	p->error = p->assumed_error > 0 ? p->assumed_error : m.error;
}

/* ---- lambda ---- */

/*
 * For each lambda of a grid, the direction of the Box-Cox curve: x minus its weighted mean, normalized to
 * length 1. The best lambda has the largest absolute dot product with y, because chi-squared is the sum of
 * squares of y minus the square of that product.
 */
struct directions {
	size_t n;	  /* number of points in the range */
	double *weighted; /* [N_LAMBDAS][n], multiplied by the weight of each point */
};

static double lambda_of(double step)
{
	return (step - LAMBDA_STEPS) * GN_LAMBDA_MAX / LAMBDA_STEPS;
}

static void compute_direction(const struct gn_point *points, size_t n, double lambda, double *weighted)
{
	double weight = 0, mean = 0, squares = 0;

	for (size_t i = 0; i < n; i++) {
		double w = 1 / (points[i].error * points[i].error);

		weighted[i] = box_cox_at(lambda, points[i].n);
		weight += w;
		mean += w * weighted[i];
	}
	mean /= weight;
	for (size_t i = 0; i < n; i++) {
		double w = 1 / (points[i].error * points[i].error), x = weighted[i] - mean;

		squares += w * x * x;
		weighted[i] = w * x;
	}
	for (size_t i = 0; i < n; i++)
		weighted[i] /= sqrt(squares);
}

static double abs_dot_product(const struct directions *d, size_t step, const double *y)
{
	const double *x = d->weighted + step * d->n;
	double sum = 0;

	for (size_t i = 0; i < d->n; i++)
		sum += x[i] * y[i];
	return fabs(sum);
}

/* Return the step with the largest dot product, trying every @stride-th step from @from to @to. */
static size_t best_step(const struct directions *d, const double *y, size_t from, size_t to, size_t stride)
{
	size_t best = from;
	double most = -INFINITY;

	for (size_t step = from; step <= to; step += stride) {
		double p = abs_dot_product(d, step, y);

		if (p > most) {
			most = p;
			best = step;
		}
	}
	return best;
}

/* Return the best lambda for @y, which has one value per point. A coarse and a fine grid search are
 * followed by parabolic interpolation. */
static double best_lambda(const struct directions *d, const double *y)
{
	const size_t last = N_LAMBDAS - 1, coarse = best_step(d, y, 0, last, COARSE);
	const size_t best =
		best_step(d, y, coarse > COARSE ? coarse - COARSE : 0, GN_MIN(coarse + COARSE, last), 1);

	if (best == 0 || best == last)
		return lambda_of((double)best);
	double most = abs_dot_product(d, best, y);
	double before = abs_dot_product(d, best - 1, y), after = abs_dot_product(d, best + 1, y);
	double curvature = 2 * most - before - after;

	return lambda_of((double)best + (curvature > 0 ? (after - before) / (2 * curvature) : 0));
}

/* ---- one range ---- */

/* Working state for fitting one range. */
struct work {
	struct gn_range *range;
	struct directions directions;
	double *lambdas; /* GN_RESAMPLES entries */
};

static void fit_laws(const struct gn_point *points, double *x, double *y, double *error, struct work *w)
{
	struct gn_range *r = w->range;

	for (size_t i = 0; i < r->n; i++) {
		y[i] = points[i].mean;
		error[i] = points[i].error;
	}
	for (int law = 0; law < GN_N_LAWS; law++) {
		for (size_t i = 0; i < r->n; i++)
			x[i] = law_at((enum gn_law)law, points[i].n);
		r->laws[law] = gn_line_fit(x, y, error, r->n);
	}
	/* x still holds the last law, GN_LAW_TWO_TERMS */
	r->lambda_two_terms = best_lambda(&w->directions, x);
	r->lambda.value = best_lambda(&w->directions, y);
	for (size_t i = 0; i < r->n; i++)
		x[i] = box_cox_at(r->lambda.value, points[i].n);
	r->curve = gn_line_fit(x, y, error, r->n);
}

static void fit_range(const struct gn_point *points, struct work *w)
{
	const size_t n = w->range->n;
	GN_CLEANUP(gn_free_p) double *x = gn_alloc(3 * n, sizeof(*x));

	points += w->range->first;
	w->lambdas = gn_alloc(GN_RESAMPLES, sizeof(*w->lambdas));
	w->directions = (struct directions){ .n = n, .weighted = gn_alloc(N_LAMBDAS * n, sizeof(double)) };
	for (size_t i = 0; i < N_LAMBDAS; i++)
		compute_direction(points, n, lambda_of((double)i), w->directions.weighted + i * n);
	fit_laws(points, x, x + n, x + 2 * n, w);
}

/* ---- resamples ---- */

/* Estimate the excess variance v of the points beyond their errors e^2, such that the sum of r^2 / (e^2 +
 * v) equals the degrees of freedom (Paule and Mandel, J. Res. NBS 87, 1982). Return: sqrt(v). */
static double find_scatter(const struct gn_point *points, const struct gn_range *r)
{
	double low = 0, high = 0;

	for (size_t i = 0; i < r->n; i++) {
		double residual =
			points[i].mean - r->curve.a - r->curve.b * box_cox_at(r->lambda.value, points[i].n);

		high += residual * residual;
	}
	for (int halvings = 0; halvings < 60; halvings++) {
		double v = (low + high) / 2, sum = 0;

		for (size_t i = 0; i < r->n; i++) {
			double residual = points[i].mean - r->curve.a -
					  r->curve.b * box_cox_at(r->lambda.value, points[i].n);

			sum += residual * residual / (points[i].error * points[i].error + v);
		}
		if (sum > (double)(r->n - 3))
			low = v;
		else
			high = v;
	}
	return r->curve.chi2 > (double)(r->n - 3) ? sqrt(high) : 0;
}

/* Return uniform noise with mean 0 and variance 1. */
static double noise(struct gn_rand *r)
{
	return ((double)(gn_rand_next(r) >> 11) / 9007199254740992.0 - 0.5) * sqrt(12);
}

static double resampled_mean(const struct gn_point *p, double scatter, struct gn_rand *r)
{
	double sum = 0;

	for (size_t i = 0; i < p->n_values; i++)
		sum += p->values[gn_rand_below(r, p->n_values)];
	return sum / (double)p->n_values +
	       sqrt(scatter * scatter + p->assumed_error * p->assumed_error) * noise(r);
}

static void resample(const struct gn_point *points, size_t n, uint64_t index, double scatter,
		     struct work *work, size_t n_work)
{
	GN_CLEANUP(gn_free_p) double *y = gn_alloc(n, sizeof(*y));
	struct gn_rand r;

	gn_rand_init(&r, 1, GN_RAND_RESAMPLE, index);
	for (size_t k = 0; k < GN_RESAMPLES; k++) {
		for (size_t i = 0; i < n; i++)
			y[i] = resampled_mean(&points[i], scatter, &r);
		for (size_t i = 0; i < n_work; i++)
			work[i].lambdas[k] = best_lambda(&work[i].directions, y + work[i].range->first);
	}
	for (size_t i = 0; i < n_work; i++) {
		gn_sort(work[i].lambdas, GN_RESAMPLES);
		work[i].range->lambda.low = work[i].lambdas[GN_RESAMPLES / 40 - 1];
		work[i].range->lambda.high = work[i].lambdas[GN_RESAMPLES - GN_RESAMPLES / 40];
	}
}

void gn_fit(const struct gn_point *points, size_t n, uint64_t index, struct gn_fit *f)
{
	const size_t wide = GN_MAX(GN_WINDOW_MIN_POINTS, (n + 1) / 2),
		     n_windows = n > wide ? n - wide + 1 : 0;
	GN_CLEANUP(gn_free_p) struct work *work = gn_alloc(n_windows + 1, sizeof(*work));

	*f = (struct gn_fit){ .whole.n = n, .n_windows = n_windows };
	f->windows = gn_alloc(n_windows + 1, sizeof(*f->windows));
	for (size_t i = 0; i <= n_windows; i++) {
		work[i].range = i < n_windows ? &f->windows[i] : &f->whole;
		if (i < n_windows)
			f->windows[i] = (struct gn_range){ .first = i, .n = wide };
		fit_range(points, &work[i]);
	}
	f->scatter = find_scatter(points, &f->whole);
	resample(points, n, index, f->scatter, work, n_windows + 1);
	for (size_t i = 0; i <= n_windows; i++) {
		free(work[i].directions.weighted);
		free(work[i].lambdas);
	}
}

/* Exact times of the law log N fit sqrt(log N) with a chi-squared of (0.5 / error)^2, because the two laws
 * are 0.5 apart in lambda. */
double gn_lambda_error(const struct gn_point *points, const struct gn_range *whole, double factor,
		       double scatter)
{
	const size_t n = whole->n;
	GN_CLEANUP(gn_free_p) double *x = gn_alloc(3 * n, sizeof(*x));
	double *y = x + n, *error = y + n;

	for (size_t i = 0; i < n; i++) {
		x[i] = law_at(GN_LAW_SQRT_LOG, points[i].n);
		y[i] = whole->laws[GN_LAW_LOG].b * law_at(GN_LAW_LOG, points[i].n);
		error[i] = sqrt(points[i].error * points[i].error / factor + scatter * scatter);
	}
	return 0.5 / sqrt(gn_line_fit(x, y, error, n).chi2);
}

void gn_fit_done(struct gn_fit *f)
{
	free(f->windows);
	f->windows = NULL;
	f->n_windows = 0;
}
