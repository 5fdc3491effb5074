/* SPDX-License-Identifier: MIT */
#include "study/analysis/grid.h"

#include <string.h>

#include "store/reader.h"
#include "study/analysis/verdict.h"
#include "study/tables.h"

/* Selects the axes that change N, which are the only ones that vary within a series. */
#define RESIZING                                                                                  \
	"SELECT axis FROM setting AS t JOIN point AS o ON o.id = t.point GROUP BY o.series, axis" \
	" HAVING count(DISTINCT value) > 1"

/* ---- reading ---- */

static const char *copy_text(struct gn_grid *g, sqlite3_stmt *q, int column)
{
	const char *text = gn_db_text(q, column);

	return text ? gn_arena_copy(&g->arena, text, strlen(text)) : "";
}

static const char points_sql[] =
	"SELECT p.id, p.series, p.n, s.backend = 'live', " GN_SERIES_NAME
	" || CASE WHEN count(*) OVER (PARTITION BY p.series, p.n) = 1 THEN '' ELSE"
	" (SELECT group_concat(', ' || a.key || ' ' || trim(t.value, '''\"'), '') FROM setting AS t"
	" JOIN axis AS a ON a.id = t.axis WHERE t.point = p.id AND a.id IN (" RESIZING
	")) END FROM point AS p JOIN series AS s ON s.id = p.series ORDER BY p.id";

/* Return the index of the setting @quoted on the axis, adding the value if it is new. */
static uint32_t value_index(struct gn_grid *g, struct gn_grid_axis *a, const char *quoted)
{
	GN_CLEANUP(gn_free_p) char *value = gn_study_unquote(gn_strdup(quoted ? quoted : ""));

	for (size_t i = 1; i < a->n; i++)
		if (!strcmp(a->values[i], value))
			return (uint32_t)i;
	*GN_APPEND(a->values, a->n, a->cap) = gn_arena_copy(&g->arena, value, strlen(value));
	return (uint32_t)a->n - 1;
}

static int load_sizes(sqlite3 *db, struct gn_grid *g, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(db,
				 "SELECT max(sizes), (SELECT count(DISTINCT n) FROM point),"
				 " (SELECT max(n) FROM (SELECT count(*) AS n FROM series GROUP BY backend)),"
				 " EXISTS (SELECT 1 FROM result)"
				 " FROM (SELECT count(DISTINCT n) AS sizes FROM point GROUP BY series)",
				 GN_NO_ARGS, &q, err);

	if (r)
		return r;
	g->has_curves = sqlite3_column_int64(q, 0) >= GN_SIZES_NEEDED;
	g->has_laws = g->has_curves && sqlite3_column_int(q, 3);
	g->has_sizes = sqlite3_column_int64(q, 1) > 1;
	g->has_settings = sqlite3_column_int64(q, 2) > 1;
	return 0;
}

int gn_grid_load(sqlite3 *db, struct gn_grid *g, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, "SELECT key, id IN (" RESIZING ") FROM axis ORDER BY id", GN_NO_ARGS, r, err) {
		struct gn_grid_axis *a = GN_APPEND(g->axes, g->n_axes, g->cap_axes);

		*a = (struct gn_grid_axis){ .key = copy_text(g, q, 0), .resizes = sqlite3_column_int(q, 1) };
		*GN_APPEND(a->values, a->n, a->cap) = NULL;
	}
	GN_EACH_ROW (q, db, points_sql, GN_NO_ARGS, r, err)
		*GN_APPEND(g->points, g->n, g->cap) = (struct gn_grid_point){
			.id = sqlite3_column_int64(q, 0),
			.series = sqlite3_column_int64(q, 1),
			.n = sqlite3_column_int64(q, 2),
			.live = sqlite3_column_int(q, 3),
			.name = copy_text(g, q, 4),
			.values = gn_arena_alloc(&g->arena, (g->n_axes + 1) * sizeof(uint32_t)),
		};
	GN_EACH_ROW (q, db, "SELECT point, axis, value FROM setting ORDER BY point, axis", GN_NO_ARGS, r,
		     err) {
		const struct gn_grid_point *p = gn_grid_find(g, sqlite3_column_int64(q, 0));
		const size_t axis = (size_t)sqlite3_column_int64(q, 1) - 1;

		if (p && axis < g->n_axes)
			p->values[axis] = value_index(g, &g->axes[axis], gn_db_text(q, 2));
	}
	return r ? r : load_sizes(db, g, err);
}

void gn_grid_done(struct gn_grid *g)
{
	for (size_t i = 0; i < g->n_axes; i++)
		free(g->axes[i].values);
	free(g->axes);
	free(g->points);
	gn_arena_done(&g->arena);
}

struct gn_grid_point *gn_grid_find(const struct gn_grid *g, int64_t id)
{
	const size_t at = GN_BISECT(i, 0, g->n, g->points[i].id < id);

	return at < g->n && g->points[at].id == id ? &g->points[at] : NULL;
}

/* ---- comparing ---- */

/* Check whether every setting of @c comes from @a or @b, but not all from the same one. */
static bool lies_between(const struct gn_grid *g, const struct gn_grid_point *a,
			 const struct gn_grid_point *b, const struct gn_grid_point *c)
{
	bool is_a = true, is_b = true;

	for (size_t k = 0; k < g->n_axes; k++) {
		if (c->values[k] != a->values[k] && c->values[k] != b->values[k])
			return false;
		is_a &= c->values[k] == a->values[k];
		is_b &= c->values[k] == b->values[k];
	}
	return !is_a && !is_b;
}

/* Check whether the grid has the complement of @c, which takes from @b what @c takes from @a and vice
 * versa. */
static bool has_opposite(const struct gn_grid *g, const struct gn_grid_point *a,
			 const struct gn_grid_point *b, const struct gn_grid_point *c)
{
	for (size_t i = 0; i < g->n; i++) {
		const struct gn_grid_point *d = &g->points[i];
		size_t k = 0;

		while (k < g->n_axes && d->values[k] == (c->values[k] == a->values[k] ? b : a)->values[k])
			k++;
		if (k == g->n_axes)
			return true;
	}
	return false;
}

bool gn_grid_compares(const struct gn_grid *g, const struct gn_grid_point *a, const struct gn_grid_point *b)
{
	size_t differing = 0;

	if (a->live != b->live || (g->has_curves && (a->series == b->series || a->n != b->n)))
		return false;
	for (size_t k = 0; k < g->n_axes; k++)
		differing += a->values[k] != b->values[k];
	for (size_t i = 0; i < g->n && differing > 1; i++)
		if (lies_between(g, a, b, &g->points[i]) && has_opposite(g, a, b, &g->points[i]))
			return false;
	return true;
}
