/* SPDX-License-Identifier: MIT */
/* Plots two runs, or two sets of runs, against each other. Each side is first reduced to the median and the
 * band of its coverage or detection curves. */
#pragma once

#include "util/err.h"

struct gn_comparison_side {
	const char *name;
	char *const *databases; /* path of each run's run.db */
	size_t n;
	bool members; /* compare failure detection instead of the spread of events; equal for both sides */
};

/* One point of a plotted curve: the percentage of nodes that have received an event @t_ns after its
 * publication. @low, @median and @high are the 5th, 50th and 95th percentiles over all events. */
struct gn_compared_point {
	double t_ns, low, median, high;
};

struct gn_compared_curve {
	struct gn_compared_point *points;
	size_t n, cap;
	size_t n_events;
};

struct gn_compared_curves {
	struct gn_compared_curve of[2];
	double last_ns; /* end of the time axis */
};

/**
 * gn_compared_curves_load() - compute, for each of the two sets of runs in @sides, the curve of the
 * percentage of nodes that have received an event against the time since its publication.
 * @ret: must be zeroed. Release it with gn_compared_curves_done(), even after a failure.
 *
 * An event can be observed only until its run ends, so a curve stops when fewer than half of its events
 * are still observed.
 *
 * Return: 0, -ENODATA if no event spread in one of the runs, or another -Exxx.
 */
int gn_compared_curves_load(const struct gn_comparison_side sides[2], struct gn_compared_curves *ret,
			    struct gn_err *err);
void gn_compared_curves_done(struct gn_compared_curves *c);

/* Load those two curves and plot their medians, with a 5-95 % band if there are several events. @out is a
 * path for gn_plot_begin(). Return: as gn_compared_curves_load(). */
int gn_plot_comparison(const struct gn_comparison_side sides[2], const char *out, struct gn_err *err);
