/* SPDX-License-Identifier: MIT */
#include "store/latency.h"

#include <string.h>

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

static void add_curve(struct gn_latency *l, const char *name, int64_t nodes)
{
	l->curves[l->n++] = (struct gn_latency_curve){ .name = gn_strdup(name),
						       .nodes = nodes,
						       .expected = nodes * l->events,
						       .t = { INT64_MAX, INT64_MAX, INT64_MAX, INT64_MAX } };
}

/* Older results lack the column. */
static const char classes[] =
	"SELECT class, nodes FROM (SELECT class, count(*) AS nodes,"
	" count(*) OVER () AS classes FROM node WHERE counted AND class IS NOT NULL GROUP BY class)"
	" WHERE classes BETWEEN 2 AND ? AND EXISTS (SELECT 1 FROM arrival) ORDER BY class";

/* Test whether @p can replace the last point of @c, because it is still close to the point before that. */
static bool replaces_last(const struct gn_latency_curve *c, struct gn_curve_point p)
{
	if (c->n < 2)
		return false;
	const struct gn_curve_point *kept = &c->points[c->n - 2];

	return (p.informed - kept->informed) * STEPS <= c->expected && p.t - kept->t <= kept->t / TIME_STEPS;
}

static void add_arrivals(struct gn_latency_curve *c, int64_t t, int64_t n)
{
	static const int percent[GN_SPREAD_TIMES] = { 50, 90, 99, 100 };
	const struct gn_curve_point p = { t, n + (c->n ? c->points[c->n - 1].informed : 0) };

	for (int i = 0; i < GN_SPREAD_TIMES; i++)
		if (c->t[i] == INT64_MAX && p.informed * 100 >= c->expected * percent[i])
			c->t[i] = t;
	if (replaces_last(c, p) || (c->n && c->points[c->n - 1].t == t))
		c->n--;
	*GN_APPEND(c->points, c->n, c->cap) = p;
}

int gn_latency_load(sqlite3 *db, struct gn_latency *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *events = NULL;
	/* While @events is active, all queries see the same snapshot of a run that is in progress. */
	int r = gn_db_select_one(db, "SELECT count(*) FROM event", GN_NO_ARGS, &events, err);

	if (r)
		return r;
	ret->events = sqlite3_column_int64(events, 0);
	add_curve(ret, NULL, gn_run_meta_int(db, "counted", gn_run_meta_int(db, "members", 0)));
	GN_EACH_OPTIONAL_ROW (q, db, classes, GN_ROW(gn_integer(GN_LATENCY_CLASSES_MAX)))
		add_curve(ret, gn_db_text(q, 0), sqlite3_column_int64(q, 1));
	GN_EACH_ROW (q, db, ret->n > 1 ? ARRIVALS("n.class") : ARRIVALS("NULL"), GN_NO_ARGS, r, err) {
		const char *class = gn_db_text(q, 2);

		for (struct gn_latency_curve *c = ret->curves; c < ret->curves + ret->n; c++)
			if (!c->name || (class && !strcmp(c->name, class)))
				add_arrivals(c, sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1));
	}
	return r;
}
