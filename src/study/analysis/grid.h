/* SPDX-License-Identifier: MIT */
/* The parameter grid of a study as loaded from study.db: its parameter combinations, called points, the
 * settings that distinguish them, and which pairs of points are neighbors and therefore compared. */
#pragma once

#include <sqlite3.h>

#include "util/arena.h"
#include "util/err.h"

/* SQL expression for the display name of a series, in a query that selects from `series AS s`. The name is
 * the series label, followed by "sim" or "live" if the study has both simulated and live runs. */
#define GN_SERIES_NAME                                                                               \
	"s.label || CASE (SELECT count(DISTINCT backend) FROM series) WHEN 2 THEN ', ' || s.backend" \
	" ELSE '' END"

struct gn_grid_axis {
	const char *key;
	const char **values; /* without quotes; values[0] is NULL and means "not set" */
	size_t n, cap;
	bool resizes; /* varying this key changes the number of members */
};

struct gn_grid_point {
	int64_t id, series, n;
	bool live;
	/* name of the point's series, plus the settings that distinguish it from points of the same
	 * cluster size */
	const char *name;
	uint32_t *values; /* for each axis, an index into its values */
};

struct gn_grid {
	struct gn_arena arena;
	struct gn_grid_point *points; /* sorted by ID */
	size_t n, cap;
	struct gn_grid_axis *axes;
	size_t n_axes, cap_axes;
	bool has_sizes;	   /* the study has more than one cluster size */
	bool has_settings; /* the study has several series, so it varies more than the cluster size */
	bool has_curves;   /* some series has enough cluster sizes to plot results against the size */
	/* has_curves is set, and the runs have dissemination times to fit against the cluster size */
	bool has_laws;
};

/* Load a study's parameter grid from study.db. The caller zeroes @ret and releases it with gn_grid_done(),
 * even after a failure. Return: 0 or -Exxx. */
int gn_grid_load(sqlite3 *db, struct gn_grid *ret, struct gn_err *err);
void gn_grid_done(struct gn_grid *g);

/* Return the point (parameter combination) whose ID in study.db is @id, or NULL. */
struct gn_grid_point *gn_grid_find(const struct gn_grid *g, int64_t id);

/**
 * gn_grid_compares() - decide whether a study's report compares the parameter combinations @a and @b.
 *
 * Two combinations are compared if they differ in exactly one factor: one key, or several settings that
 * always change together. For example, fanout 2 at 0 % loss is not compared with fanout 3 at 10 % loss if
 * the study also has the two mixed combinations. Different cluster sizes are not compared if the study has
 * enough sizes to plot them as a curve.
 */
bool gn_grid_compares(const struct gn_grid *g, const struct gn_grid_point *a, const struct gn_grid_point *b);
