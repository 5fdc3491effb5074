/* SPDX-License-Identifier: MIT */
/* The figures of a run's service that checks, comparisons and studies judge. Larger is always worse. */
#ifndef GN_STORE_SERVICE_METRICS_H
#define GN_STORE_SERVICE_METRICS_H

#include "store/reader.h"

enum gn_service_metric {
	GN_SERVICE_OUTAGE,     /* the longest outage, ns */
	GN_SERVICE_DOWNTIME,   /* the sum of the outages, ns */
	GN_SERVICE_ERROR_RATE, /* the fraction of the finished requests that failed */
	GN_SERVICE_P50,	       /* latency of the successful requests, ns */
	GN_SERVICE_P99,
	GN_SERVICE_AGREEMENT, /* the longest time until the nodes agreed after a fault, ns */
	GN_SERVICE_LOST_WRITES,
	GN_SERVICE_NEEDLESS_ELECTIONS,
	GN_SERVICE_METRICS
};

struct gn_service_metric_kind {
	const char *title; /* for people */
	const char *key;   /* in study.db */
	/* In study.db, the key that says whether the metric applies to a run, even if its value is unknown.
	 */
	const char *applies;
	bool is_time;
};

extern const struct gn_service_metric_kind gn_service_metric_kinds[GN_SERVICE_METRICS];

struct gn_service_value {
	double value;	   /* NAN if the metric does not apply to the run */
	char unknown[200]; /* "", or why @value is only a lower bound */
	double at_most;	   /* with @unknown: an upper bound, or 0 if there is none */
	char detail[200];  /* "", or the events that @value counts */
};

/* Measure the clients or states that are called @name, or all of them if @name is NULL. The result is the sum
 * for lost writes and needless elections, and otherwise the worst value. Call gn_run_derive_missing() first.
 */
int gn_service_measure(sqlite3 *db, enum gn_service_metric metric, const char *name,
		       struct gn_service_value *ret, struct gn_err *err);

/* Like gn_service_measure(), for the percentile of the latency that @ppm gives in millionths. */
int gn_service_latency(sqlite3 *db, const char *name, uint64_t ppm, struct gn_service_value *ret,
		       struct gn_err *err);

#endif
