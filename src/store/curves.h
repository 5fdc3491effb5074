/* SPDX-License-Identifier: MIT */
/* The coverage curves of a run and their quantiles. A curve is read from run.db, and gives the number of
 * nodes informed of one event as a function of time. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

/* One point of the curve that shows how far an event has spread: @informed nodes know the event from time
 * @t on, in ns since its publication. */
struct gn_curve_point {
	int64_t t, informed;
};

/*
 * The coverage curve of one event: the number of nodes that know the event, as a function of time. The
 * curve has a point for each newly informed node, and for each time at which informed nodes died. Runs
 * with `log: coverage` store only a sample of those points.
 */
struct gn_curve {
	int64_t event;
	char *label;		       /* the event's label, or NULL */
	struct gn_curve_point *points; /* sorted by t, then by informed */
	size_t n, cap;
	/* How long the event was observed, in ns from its publication to the end of the run; INT64_MAX if
	 * it reached all members. */
	int64_t observed;
};

struct gn_curves {
	struct gn_curve *curves;
	size_t n, cap;
	int64_t members; /* number of members that are included in the statistics, which is 100 % coverage */
	int64_t last;	 /* largest time in any curve, ns */
	size_t complete; /* number of events that all members know at the end */
};

/**
 * gn_curves_load() - read from run.db, for every event, the number of informed nodes as a function of
 * time.
 * @ret: zeroed by the caller, and released with gn_curves_done() even after a failure.
 *
 * Return: 0; -ENODATA if no event was published or none arrived anywhere; or another -Exxx.
 */
int gn_curves_load(sqlite3 *db, struct gn_curves *ret, struct gn_err *err);

/*
 * Read the number of informed nodes over time like gn_curves_load(), but keep counting a node after it
 * dies, so that the curves never fall. The run.db must have the SQL view `learned`, which older results
 * lack.
 */
int gn_curves_load_learned(sqlite3 *db, struct gn_curves *ret, struct gn_err *err);
void gn_curves_done(struct gn_curves *c);

/* Return the number of nodes that knew the event @t ns after its publication. */
int64_t gn_curve_at(const struct gn_curve *c, int64_t t);
/* Return the number of nodes that knew the event at the end of the run. */
int64_t gn_curve_informed(const struct gn_curve *c);

/*
 * Return the longest duration for which at least half of the events were observed. @observed holds, for
 * each of @n > 0 events, the time from its publication to the end of the run, and is sorted in place.
 * Beyond the returned duration, too few events remain to compute a median.
 */
int64_t gn_half_observed(int64_t *observed, size_t n);

/* Return the longest time after publication for which at least half of the events in @c were observed
 * before the run ended. */
int64_t gn_curves_half_observed(const struct gn_curves *c);

/*
 * Count, for each event, the nodes that knew it @t ns after its publication, and return the @percent
 * percentile of those counts. Events whose observation ended before @t are left out; at least one must
 * remain. The percentile is the nearest rank, or the usual median for 50.
 */
double gn_curves_quantile(const struct gn_curves *c, int64_t t, unsigned percent);

/* Return the time after publication from which all members know the event of the curve @c, or INT64_MAX if
 * some do not know it at the end of the run. @all supplies the number of members. */
int64_t gn_curve_complete(const struct gn_curves *all, const struct gn_curve *c);

/*
 * Return the median, over all events, of the time that an event took to reach all members. Return
 * INT64_MAX if the run ended too early to determine that median.
 */
int64_t gn_curves_median_complete(const struct gn_curves *c);
