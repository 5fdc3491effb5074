/* SPDX-License-Identifier: MIT */
#include "store/curves.h"

#include "store/reader.h"

void gn_curves_done(struct gn_curves *c)
{
	for (size_t i = 0; i < c->n; i++) {
		free(c->curves[i].label);
		free(c->curves[i].points);
	}
	free(c->curves);
	*c = (struct gn_curves){ 0 };
}

static int load_events(sqlite3 *db, struct gn_curves *c, struct gn_err *err)
{
	int64_t end = 0;
	int r = gn_run_observed(db, &end, err);

	GN_EACH_ROW (q, db, "SELECT id, nullif(label, ''), t_ns FROM event ORDER BY id", GN_NO_ARGS, r, err)
		*GN_APPEND(c->curves, c->n, c->cap) = (struct gn_curve){
			.event = sqlite3_column_int64(q, 0),
			.label = gn_strdup(gn_db_text(q, 1)),
			.observed = GN_MAX(end - sqlite3_column_int64(q, 2), 0),
		};
	return r;
}

static void find_complete(struct gn_curves *c)
{
	for (size_t i = 0; i < c->n; i++) {
		if (gn_curve_informed(&c->curves[i]) < c->members)
			continue;
		c->curves[i].observed = INT64_MAX;
		c->complete++;
	}
}

static int load_points(sqlite3 *db, const char *points, struct gn_curves *c, struct gn_err *err)
{
	size_t i = 0;
	int r = 0;

	GN_EACH_ROW (q, db, points, GN_NO_ARGS, r, err) {
		const int64_t event = sqlite3_column_int64(q, 0), t = sqlite3_column_int64(q, 2);

		while (i < c->n && c->curves[i].event < event) /* both lists are sorted by event */
			i++;
		if (i == c->n || c->curves[i].event != event)
			continue;
		struct gn_curve *curve = &c->curves[i];

		if (gn_grow(&curve->points, curve->n, &curve->cap, sizeof(*curve->points)))
			return gn_fail(err, -ENOMEM, "out of memory");
		curve->points[curve->n++] =
			(struct gn_curve_point){ GN_MAX(t, 0), sqlite3_column_int64(q, 1) };
		c->last = GN_MAX(c->last, t);
		/* A last datagram may arrive while the run is shutting down. */
		curve->observed = GN_MAX(curve->observed, t);
	}
	return r;
}

static int anything_to_draw(const struct gn_curves *c, struct gn_err *err)
{
	if (!c->n)
		return gn_fail(err, -ENODATA, "nothing to plot: no event was published in this run");
	for (size_t i = 0; i < c->n; i++)
		if (c->curves[i].n)
			return 0;
	return gn_fail(err, -ENODATA, "nothing to plot: no event arrived at any node in this run");
}

/* @points is the query that selects the points of the curves. */
static int load(sqlite3 *db, const char *points, struct gn_curves *c, struct gn_err *err)
{
	/* Use one transaction, to get a consistent snapshot of a run that is still in progress. */
	sqlite3_exec(db, "BEGIN", NULL, NULL, NULL);
	/* Older results lack the meta key `counted`. */
	c->members = gn_db_number(db,
				  "SELECT coalesce((SELECT value FROM meta WHERE key = 'counted'),"
				  " (SELECT count(member) FROM node))",
				  GN_NO_ARGS);
	int r = load_events(db, c, err);

	if (!r)
		r = load_points(db, points, c, err);
	if (!r)
		find_complete(c);
	sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
	return r ? r : anything_to_draw(c, err);
}

int gn_curves_load(sqlite3 *db, struct gn_curves *ret, struct gn_err *err)
{
	return load(db, "SELECT event, informed, t_ns FROM coverage ORDER BY event, t_ns, informed", ret,
		    err);
}

int gn_curves_load_learned(sqlite3 *db, struct gn_curves *ret, struct gn_err *err)
{
	return load(db, "SELECT event, learned, t_ns FROM learned ORDER BY event, learned", ret, err);
}

int64_t gn_curve_informed(const struct gn_curve *c)
{
	return c->n ? c->points[c->n - 1].informed : 0;
}

int64_t gn_curve_at(const struct gn_curve *c, int64_t t)
{
	const size_t n = GN_BISECT(i, 0, c->n, c->points[i].t <= t);

	return n ? c->points[n - 1].informed : 0;
}

static int compare(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

/* Return the zero-based index of the nearest-rank quantile among @n sorted values. */
static size_t rank(size_t n, unsigned percent)
{
	size_t k = (n * percent + 99) / 100;

	return k ? k - 1 : 0;
}

int64_t gn_half_observed(int64_t *observed, size_t n)
{
	qsort(observed, n, sizeof(*observed), compare);
	return observed[n / 2];
}

int64_t gn_curves_half_observed(const struct gn_curves *c)
{
	GN_CLEANUP(gn_free_p) int64_t *values = gn_alloc(c->n, sizeof(*values));

	for (size_t i = 0; i < c->n; i++)
		values[i] = c->curves[i].observed;
	return gn_half_observed(values, c->n);
}

double gn_curves_quantile(const struct gn_curves *c, int64_t t, unsigned percent)
{
	GN_CLEANUP(gn_free_p) int64_t *values = gn_alloc(c->n, sizeof(*values));
	size_t n = 0;

	for (size_t i = 0; i < c->n; i++)
		if (c->curves[i].observed >= t)
			values[n++] = gn_curve_at(&c->curves[i], t);
	qsort(values, n, sizeof(*values), compare);
	if (percent == 50)
		return (double)(values[(n - 1) / 2] + values[n / 2]) / 2;
	return (double)values[rank(n, percent)];
}

int64_t gn_curve_complete(const struct gn_curves *all, const struct gn_curve *c)
{
	size_t first = c->n; /* index from which all members stay informed */

	while (first && c->points[first - 1].informed >= all->members)
		first--;
	return first < c->n ? c->points[first].t : INT64_MAX;
}

/* Return the median completion time of the events that were observed until @t. More than half of them must
 * be complete at @t. */
static int64_t median_of_complete(const struct gn_curves *c, int64_t t)
{
	GN_CLEANUP(gn_free_p) int64_t *values = gn_alloc(c->n, sizeof(*values));
	size_t n = 0;

	for (size_t i = 0; i < c->n; i++)
		if (c->curves[i].observed >= t)
			values[n++] = gn_curve_complete(c, &c->curves[i]);
	qsort(values, n, sizeof(*values), compare);
	const int64_t below = values[(n - 1) / 2], above = values[n / 2];

	return above == INT64_MAX ? t : below + (above - below) / 2;
}

int64_t gn_curves_median_complete(const struct gn_curves *c)
{
	const double members = (double)c->members;
	int64_t low = -1, high = GN_MIN(gn_curves_half_observed(c), c->last);

	if (gn_curves_quantile(c, high, 50) < members)
		return INT64_MAX;
	/* Binary search works because the median coverage stays at 100 % once it gets there, unless
	 * informed nodes die. */
	while (high - low > 1) {
		int64_t middle = low + (high - low) / 2;

		if (gn_curves_quantile(c, middle, 50) < members)
			low = middle;
		else
			high = middle;
	}
	return median_of_complete(c, high);
}
