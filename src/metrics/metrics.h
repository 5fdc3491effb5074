/* SPDX-License-Identifier: MIT */
/*
 * The registry of metrics: their names, units and directions, and how each is computed from a result. Checks,
 * summaries, studies, hunts and comparisons all read it.
 */
#pragma once

#include "config/check_keys.h"
#include "metrics/measurement.h"
#include "store/reader.h"

enum gn_metric_unit { GN_IN_COUNT, GN_IN_NS, GN_IN_FRACTION };

/* What a metric is computed from. */
enum gn_metric_source {
	GN_FROM_EVENTS,	    /* each event has the time gn_spread.t[@stage] */
	GN_FROM_DEPARTURES, /* each departure has a gn_departure_time(), and metrics/totals.h has their mean
			     */
	GN_FROM_TOTALS,	    /* metrics/totals.h computes it */
	GN_FROM_SERVICE,    /* gn_metric_measure() computes it for a client or state, or for all of them */
	GN_FROM_MISHAPS,    /* gn_metric_measure() counts what went wrong in the run */
	GN_FROM_HORIZON,    /* a comparison computes it up to a time for which all its runs were observed */
};

/* The commands that use a metric. A check uses any metric of a service that its key names. */
enum {
	GN_FOR_STUDY = 1 << 0,	 /* study.db records it */
	GN_FOR_COMPARE = 1 << 1, /* `compare` tests it for a difference */
	GN_FOR_GATE = 1 << 2,	 /* `compare --worse-than` judges it */
	GN_FOR_HUNT = 1 << 3,	 /* `hunt --maximize` accepts it */
};

/* The tables of a study's report. */
enum gn_metric_group {
	GN_GROUP_SPREAD,
	GN_GROUP_STREAMS,
	GN_GROUP_DETECTION,
	GN_GROUP_PARTITION,
	GN_GROUP_ALARMS,
	GN_GROUP_AVAILABILITY,
	GN_GROUP_REQUESTS,
	GN_GROUP_READS,
	GN_GROUP_VALUES,
	GN_GROUP_ISOLATION,
	GN_GROUP_TRAFFIC,
	GN_GROUP_KINDS,
	GN_GROUP_OTHER,
	GN_METRIC_GROUPS
};

struct gn_metric {
	const char *key;   /* in study.db, and in the table `claim` */
	const char *title; /* for people */
	enum gn_metric_unit unit;
	enum gn_metric_source source;
	unsigned uses;	    /* GN_FOR_ */
	const char *option; /* the name in --worse-than and --maximize; metrics may share it */
	enum gn_metric_group group;
	bool less_is_worse;
	enum gn_spread_time stage;
	/* In study.db, a run in which this key is positive should have the metric; otherwise it is censored.
	 */
	const char *expected_if;
	enum gn_prerequisite needs; /* for a hunt */
	const char *worst;	    /* the title in a hunt, if it differs */
	/* If result A has none of it, once is too often for result B. What is also grave is named first, and
	 * counts even in a run that is otherwise excluded. */
	bool intolerable, grave;
	/*
	 * gn_metric_measure() runs @sql with the name of a client or state, or NULL for all. Each row has a
	 * value, of which the largest counts, and optionally the reason why that is only a lower bound, and
	 * an upper bound, and a detail. What SQL cannot express has the function @measure instead.
	 */
	const char *sql;
	int (*measure)(sqlite3 *db, const char *name, struct gn_measurement *ret, struct gn_err *err);
	bool of_history; /* a client's name selects its whole history; without evidence, there is no value */
	const char *absent; /* why a run has no value, unless its clients recorded nothing */
};

extern const struct gn_metric gn_metrics[GN_METRICS];

/* Return the metric with the key @key, or GN_METRICS. */
enum gn_metric_id gn_metric_find(const char *key);

/* Measure a metric of a service for the clients or states that are called @name, or for all of them if @name
 * is NULL; or count mishaps. For a service, call gn_run_derive_missing() first. */
int gn_metric_measure(sqlite3 *db, enum gn_metric_id id, const char *name, struct gn_measurement *ret,
		      struct gn_err *err);

/* Like gn_metric_measure(), for the percentile of the latency that @ppm gives in millionths. */
int gn_metric_measure_latency(sqlite3 *db, const char *name, uint64_t ppm, struct gn_measurement *ret,
			      struct gn_err *err);
