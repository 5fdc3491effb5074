/* SPDX-License-Identifier: MIT */
/*
 * The layout of one line plot of a study's results, with one data point per parameter combination. The x
 * axis is a varied topology key or the number of members. If neither is suitable, the combinations are
 * shown side by side as categories.
 */
#pragma once

#include "study/analysis/grid.h"

struct gn_lines {
	char file[40];	   /* file name of the plot in figures/ */
	const char *title; /* axis title with its unit, such as "network.delay (ms)" */
	bool logarithmic;
	const char *const *categories; /* category labels at x = 0, 1, 2, ...; NULL for a numeric axis */
	size_t n_categories;
	bool rotate_labels; /* the labels are too long to fit unless they are rotated */
	/* For each parameter combination of the study, the line that it belongs to and its x coordinate.
	 * The combinations on one line differ only in the parameter on the x axis. */
	struct gn_line_place {
		uint32_t line; /* GN_LINE_NONE if the point is not drawn */
		double x;
	} * places;
	const char **names; /* name of each line */
	size_t n;
};

#define GN_LINE_NONE UINT32_MAX

enum { GN_LINES_MAX = 24 }; /* maximum number of lines in a plot */

/* Choose the line plots for a study's parameter grid @g, normally one per varied key. Return: an array of
 * *@ret_n layouts, which @g owns. */
struct gn_lines *gn_lines_find(struct gn_grid *g, size_t *ret_n);
