/* SPDX-License-Identifier: MIT */
#include "study/analysis/estimates.h"

#include <math.h>

#include "study/analysis/grid.h"
#include "study/analysis/metrics.h"
#include "study/interval.h"
#include "study/tables.h"

const char gn_estimate_tables[] =
	"DROP TABLE IF EXISTS estimate; DROP TABLE IF EXISTS difference;"
	/* Each run gives one value, and is censored if it ended before that value could be measured. */
	"CREATE TABLE estimate(point INTEGER NOT NULL, quantity TEXT NOT NULL, runs INTEGER NOT NULL,"
	"  censored INTEGER NOT NULL, zeros INTEGER NOT NULL, mean REAL, low REAL, high REAL, at_least REAL,"
	"  PRIMARY KEY(point, quantity)) WITHOUT ROWID;"
	"CREATE TABLE difference(point INTEGER NOT NULL, other INTEGER NOT NULL, quantity TEXT NOT NULL,"
	"  difference REAL, low REAL, high REAL, p REAL, p_holm REAL, verdict TEXT NOT NULL,"
	"  PRIMARY KEY(point, other, quantity)) WITHOUT ROWID;";

/* ---- reading ---- */

/* The runs of one point. */
struct sample {
	size_t first, n; /* range in samples.values */
	size_t censored;
	double bounds, least_bound; /* the sum and the minimum of the lower bounds of the censored runs */
};

/* The values of one metric for all runs. */
struct samples {
	struct sample *points; /* in the order of the grid's points */
	double *values;	       /* uncensored values, grouped by point */
	size_t n, cap;
};

static void samples_done(struct samples *s)
{
	free(s->points);
	free(s->values);
}

/* Return a query for (point, value, lower bound). ?1 is the metric key or the quantile, and ?2 the key in
 * expected_if. */
static const char *query_of(const struct gn_study_metric *q)
{
	if (q->quantile)
		return "SELECT r.point, CASE WHEN count(x.t_ns) = count(*) THEN avg(x.t_ns) END, 0"
		       " FROM run AS r JOIN result AS x ON x.run = r.id"
		       " WHERE x.quantile = ?1 GROUP BY r.id ORDER BY r.point, r.id";
	if (q->expected_if)
		return "SELECT r.point, m.value, b.value FROM run AS r JOIN metric AS c ON c.run = r.id AND c.key = ?2"
		       " LEFT JOIN metric AS b ON b.run = r.id AND b.key = '" GN_METRIC_AT_LEAST "' || ?1"
		       " LEFT JOIN metric AS m ON m.run = r.id AND m.key = ?1 WHERE c.value > 0"
		       " ORDER BY r.point, r.id";
	return "SELECT r.point, m.value, 0 FROM run AS r JOIN metric AS m ON m.run = r.id WHERE m.key = ?1"
	       " ORDER BY r.point, r.id";
}

static void add_run(struct samples *s, struct sample *to, sqlite3_stmt *q)
{
	const double bound = sqlite3_column_double(q, 2);

	if (!to->n && !to->censored)
		to->first = s->n;
	if (gn_db_is_null(q, 1)) {
		to->least_bound = to->censored++ ? fmin(to->least_bound, bound) : bound;
		to->bounds += bound;
		return;
	}
	*GN_APPEND(s->values, s->n, s->cap) = sqlite3_column_double(q, 1);
	to->n++;
}

static int load(sqlite3 *db, const struct gn_grid *g, const struct gn_study_metric *what, struct samples *ret,
		struct gn_err *err)
{
	const struct gn_value key = what->quantile ? gn_integer(what->quantile) : gn_text(what->key);
	int r = 0;

	ret->points = gn_alloc(g->n, sizeof(*ret->points));
	GN_EACH_ROW (q, db, query_of(what), GN_ROW(key, gn_text(what->expected_if)), r, err) {
		const struct gn_grid_point *p = gn_grid_find(g, sqlite3_column_int64(q, 0));

		if (p)
			add_run(ret, &ret->points[p - g->points], q);
	}
	return r;
}

/* ---- points ---- */

static int write_estimate(sqlite3 *db, int64_t point, const struct gn_study_metric *what,
			  const double *values, const struct sample *s, struct gn_err *err)
{
	struct gn_interval i = { NAN, NAN, NAN };
	int64_t zeros = 0;
	double sum = s->bounds;

	for (size_t k = 0; k < s->n; k++) {
		zeros += values[s->first + k] == 0;
		sum += values[s->first + k];
	}
	if (s->n)
		i = gn_mean_interval(values + s->first, s->n);
	if (s->censored) /* the mean covers only the faster runs, so an interval would mislead */
		i.low = i.high = NAN;
	return gn_db_execute(db, "INSERT INTO estimate VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(point), gn_text(what->key),
				    gn_integer((int64_t)(s->n + s->censored)),
				    gn_integer((int64_t)s->censored), gn_integer(zeros), gn_rounded(i.value),
				    gn_rounded(i.low), gn_rounded(i.high),
				    gn_rounded(s->censored && what->of_service && sum > 0
						       ? sum / (double)(s->n + s->censored)
						       : NAN)),
			     err);
}

/* ---- pairs ---- */

struct pair {
	uint32_t a, b; /* indexes of grid points */
};

struct compared {
	const struct gn_study_metric *what;
	struct pair pair;
	struct gn_difference d;
};

struct differences {
	struct pair *pairs;
	size_t n_pairs, cap_pairs;
	struct compared *items;
	size_t n, cap;
};

static void differences_done(struct differences *d)
{
	free(d->pairs);
	free(d->items);
}

/* Find the pairs of points to compare, or none if there are too many. */
static void find_pairs(const struct gn_grid *g, struct differences *d)
{
	if (g->n > GN_COMPARED_POINTS)
		return;
	for (uint32_t a = 0; a < g->n; a++)
		for (uint32_t b = a + 1; b < g->n; b++) {
			if (!gn_grid_compares(g, &g->points[a], &g->points[b]))
				continue;
			if (d->n_pairs == GN_COMPARED_PAIRS) {
				d->n_pairs = 0;
				return;
			}
			*GN_APPEND(d->pairs, d->n_pairs, d->cap_pairs) = (struct pair){ a, b };
		}
}

/* Return the sorted values with INFINITY for each censored run. The caller frees
 * them. */
static double *with_censored(const struct samples *s, const struct sample *of)
{
	double *all = gn_alloc(of->n + of->censored, sizeof(*all));

	for (size_t i = 0; i < of->n + of->censored; i++)
		all[i] = i < of->n ? s->values[of->first + i] : INFINITY;
	gn_sort(all, of->n);
	return all;
}

/* Censored runs have no mean, but they rank after all others, so a rank test applies. */
static void compare_censored(const struct samples *s, const struct sample *a, const struct sample *b,
			     struct gn_difference *ret)
{
	GN_CLEANUP(gn_free_p) double *x = with_censored(s, a);
	GN_CLEANUP(gn_free_p) double *y = with_censored(s, b);
	const struct gn_ks ks = gn_ks_test(x, a->n + a->censored, y, b->n + b->censored);
	const bool enough_runs = gn_ks_min_p(a->n + a->censored, b->n + b->censored) < 0.05;

	*ret = (struct gn_difference){ .of = { NAN, NAN, NAN }, .p = enough_runs ? ks.p : NAN };
}

/* Test whether the censored runs of @a are known to be worse than all runs of @b. */
static bool ranks_last(const struct samples *s, const struct sample *a, const struct sample *b)
{
	for (size_t i = 0; a->censored && i < b->n; i++)
		if (s->values[b->first + i] >= a->least_bound)
			return false;
	return !a->censored || !b->censored;
}

static void compare_points(const struct samples *s, const struct gn_study_metric *what, struct differences *d)
{
	for (size_t i = 0; i < d->n_pairs && !what->constant; i++) {
		const struct sample *a = &s->points[d->pairs[i].a], *b = &s->points[d->pairs[i].b];
		struct compared c = { .what = what, .pair = d->pairs[i] };

		if (!(a->n + a->censored) || !(b->n + b->censored))
			continue;
		if (!a->censored && !b->censored)
			c.d = gn_mean_difference(s->values + a->first, a->n, s->values + b->first, b->n);
		else if (what->of_service && !(ranks_last(s, a, b) && ranks_last(s, b, a)))
			c.d = (struct gn_difference){ .of = { NAN, NAN, NAN }, .p = NAN };
		else
			compare_censored(s, a, b, &c.d);
		*GN_APPEND(d->items, d->n, d->cap) = c;
	}
}

static const char *verdict(const struct compared *c, double p_holm)
{
	if (isnan(c->d.p))
		return "too few to tell";
	if (p_holm < 0.05)
		return "differ";
	return c->d.p < 0.05 ? "may differ" : "no difference shown";
}

static int write_differences(sqlite3 *db, const struct gn_grid *g, const struct differences *d,
			     struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) double *p = gn_alloc(d->n, sizeof(*p));
	int r = 0;

	for (size_t i = 0; i < d->n; i++)
		p[i] = d->items[i].d.p;
	gn_holm(p, d->n);
	for (size_t i = 0; i < d->n && !r; i++) {
		const struct compared *c = &d->items[i];

		r = gn_db_execute(db, "INSERT INTO difference VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?)",
				  GN_ROW(gn_integer(g->points[c->pair.a].id),
					 gn_integer(g->points[c->pair.b].id), gn_text(c->what->key),
					 gn_rounded(c->d.of.value), gn_rounded(c->d.of.low),
					 gn_rounded(c->d.of.high), gn_rounded(c->d.p), gn_rounded(p[i]),
					 gn_text(verdict(c, p[i]))),
				  err);
	}
	return r;
}

/* ---- all metrics ---- */

static int estimate_metric(sqlite3 *db, const struct gn_grid *g, const struct gn_study_metric *what,
			   struct differences *d, struct gn_err *err)
{
	GN_CLEANUP(samples_done) struct samples s = { .n = 0 };
	int r = load(db, g, what, &s, err);

	for (size_t i = 0; i < g->n && !r; i++)
		if (s.points[i].n + s.points[i].censored)
			r = write_estimate(db, g->points[i].id, what, s.values, &s.points[i], err);
	if (!r)
		compare_points(&s, what, d);
	return r;
}

int gn_study_estimate(sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_grid_done) struct gn_grid g = { .n = 0 };
	GN_CLEANUP(gn_free_p) struct gn_study_metric *metrics = NULL;
	GN_CLEANUP(differences_done) struct differences d = { .n = 0 };
	size_t n = 0;
	int r = gn_grid_load(db, &g, err);

	if (!r)
		r = gn_metrics_load(db, &metrics, &n, err);
	if (!r)
		find_pairs(&g, &d);
	for (size_t i = 0; i < n && !r; i++)
		r = estimate_metric(db, &g, &metrics[i], &d, err);
	return r ? r : write_differences(db, &g, &d, err);
}
