/* SPDX-License-Identifier: MIT */
#include "store/latency.h"

#include <stdlib.h>
#include <string.h>

#include "util/util.h"

enum { STEPS = 200, TIME_STEPS = 20 };

/* The latency, number and class of the arrivals. A coverage point stands for all since the previous one. */
#define ARRIVALS(class)                                                                                               \
	"SELECT max(a.t_ns - e.t_ns, 0), 1, " class                                                                   \
		" FROM arrival AS a JOIN event AS e ON e.id = a.event"                                                \
		" JOIN node AS n ON n.id = a.node WHERE a.first = 1 AND n.counted IS NOT 0"                           \
		" UNION ALL SELECT t_ns, informed - lag(informed, 1, 0) OVER (PARTITION BY event ORDER BY informed)," \
		" NULL FROM coverage_point ORDER BY 1"

void gn_latency_done(struct gn_latency *l)
{
	for (size_t i = 0; i < l->n; i++) {
		free(l->curves[i].name);
		free(l->curves[i].points);
	}
}

static int add_curve(struct gn_latency *l, const char *name, int64_t nodes)
{
	struct gn_latency_curve *c = &l->curves[l->n++];

	*c = (struct gn_latency_curve){ .name = gn_strdup(name),
					.nodes = nodes,
					.expected = nodes * l->events,
					.t = { INT64_MAX, INT64_MAX, INT64_MAX, INT64_MAX } };
	return name && !c->name ? -ENOMEM : 0;
}

static int add_classes(sqlite3 *db, struct gn_latency *l)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = 0;

	/* The query fails for older results, which lack the column. */
	if (gn_db_select(
		    db,
		    "SELECT class, nodes FROM (SELECT class, count(*) AS nodes,"
		    " count(*) OVER () AS classes FROM node WHERE counted AND class IS NOT NULL GROUP BY class)"
		    " WHERE classes BETWEEN 2 AND ? AND EXISTS (SELECT 1 FROM arrival) ORDER BY class",
		    GN_ROW(gn_integer(GN_LATENCY_CLASSES_MAX)), &q, NULL))
		return 0;
	while (!r && sqlite3_step(q) == SQLITE_ROW)
		r = add_curve(l, (const char *)sqlite3_column_text(q, 0), sqlite3_column_int64(q, 1));
	return r;
}

/* Test whether @p can replace the last point of @c, because it is still close to the point before that. */
static bool replaces_last(const struct gn_latency_curve *c, struct gn_curve_point p)
{
	if (c->n < 2)
		return false;
	const struct gn_curve_point *kept = &c->points[c->n - 2];

	return (p.informed - kept->informed) * STEPS <= c->expected && p.t - kept->t <= kept->t / TIME_STEPS;
}

static int add_arrivals(struct gn_latency_curve *c, int64_t t, int64_t n)
{
	static const int percent[GN_SPREAD_TIMES] = { 50, 90, 99, 100 };
	const struct gn_curve_point p = { t, n + (c->n ? c->points[c->n - 1].informed : 0) };

	for (int i = 0; i < GN_SPREAD_TIMES; i++)
		if (c->t[i] == INT64_MAX && p.informed * 100 >= c->expected * percent[i])
			c->t[i] = t;
	if (replaces_last(c, p) || (c->n && c->points[c->n - 1].t == t))
		c->n--;
	if (gn_grow(&c->points, c->n, &c->cap, sizeof(*c->points)))
		return -ENOMEM;
	c->points[c->n++] = p;
	return 0;
}

static int read_arrivals(sqlite3 *db, struct gn_latency *l, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(db, l->n > 1 ? ARRIVALS("n.class") : ARRIVALS("NULL"), &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		const char *class = (const char *)sqlite3_column_text(q, 2);

		for (struct gn_latency_curve *c = l->curves; c < l->curves + l->n; c++)
			if ((!c->name || (class && !strcmp(c->name, class))) &&
			    add_arrivals(c, sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1)))
				return gn_fail(err, -ENOMEM, "out of memory");
	}
	return gn_run_end(db, step, err);
}

int gn_latency_load(sqlite3 *db, struct gn_latency *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	/* While @q is active, all queries see the same snapshot of a run that is in progress. */
	const int r = gn_db_select_one(db, "SELECT count(*) FROM event", GN_NO_ARGS, &q, err);

	if (r)
		return r;
	ret->events = sqlite3_column_int64(q, 0);
	if (add_curve(ret, NULL, gn_run_meta_int(db, "counted", gn_run_meta_int(db, "members", 0))) ||
	    add_classes(db, ret))
		return gn_fail(err, -ENOMEM, "out of memory");
	return read_arrivals(db, ret, err);
}
