/* SPDX-License-Identifier: MIT */
/* Lays out a plot of several panels that share one set of lines and one legend. */
#pragma once

#include "report/plot/plot.h"

/* Set the position of the next panel, in fractions of the whole plot. */
void gn_panel_place(FILE *f, double left, double right, double bottom, double top);

/* Write the gnuplot style of line @i, with error bars. */
void gn_panel_line_style(FILE *f, size_t i);

/*
 * Draw the legend for @n lines as a separate panel, from the horizontal position @left to the right edge
 * of the plot. Inside a data panel, gnuplot would wrap a legend that is taller than the panel. The
 * callback @name returns the name of line i.
 */
void gn_panel_legend(struct gn_plot_script *figure, double left,
		     const char *(*name)(const void *context, size_t i), const void *context, size_t n);
