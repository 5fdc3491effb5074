/* SPDX-License-Identifier: MIT */
/* The cumulative distribution (CDF) of the time from the publication of an event to its first arrival at a
 * node, pooled over all events of a run. */
#pragma once

#include "store/curves.h"
#include "store/reader.h"

/* A run with more classes of nodes than this has only the curve of all nodes. */
enum { GN_LATENCY_CLASSES_MAX = 7 };

struct gn_latency_curve {
	char *name;	  /* of the class; NULL for all nodes */
	int64_t nodes;	  /* counted nodes */
	int64_t expected; /* 100 %: one arrival for each node and event */
	/* The exact percentiles in ns; INT64_MAX if too many arrivals are missing. */
	int64_t t[GN_SPREAD_TIMES];
	/* A sample of the curve that is accurate to 0.5 % of @expected. @informed counts arrivals. */
	struct gn_curve_point *points;
	size_t n, cap;
};

struct gn_latency {
	struct gn_latency_curve curves[1 + GN_LATENCY_CLASSES_MAX]; /* the first is that of all nodes */
	size_t n;
	int64_t events;
};

/* The caller zeroes @ret and releases it with gn_latency_done(), even after a failure. */
int gn_latency_load(sqlite3 *db, struct gn_latency *ret, struct gn_err *err);
void gn_latency_done(struct gn_latency *l);
