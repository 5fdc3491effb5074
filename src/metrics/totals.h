/* SPDX-License-Identifier: MIT */
/* Computes the metrics of gossip that have one value per run, from its failure detections and its traffic. A
 * simulation supplies its facts from memory, and a stored result from run.db, so both have the same
 * definitions. */
#pragma once

#include "metrics/metrics.h"
#include "store/membership/beliefs.h"
#include "store/messages.h"

/* By metric: NAN if it does not apply to the run, and INFINITY for a time that was never reached. */
struct gn_totals {
	double of[GN_METRICS];
};

/* Return totals to which no metric applies yet. */
struct gn_totals gn_totals_none(void);

/* How a failure detector fared in one run. */
struct gn_detections {
	const struct gn_detection *outages;
	const struct gn_false_alarm *alarms;
	size_t n_outages, n_alarms;
};

/* Read the members of the rows that metrics use. Release @ret even after a failure. */
int gn_detections_read(sqlite3 *db, struct gn_detections *ret, struct gn_err *err);
void gn_detections_done(struct gn_detections *d);

static inline bool gn_is_departure(const struct gn_detection *d)
{
	return d->what == GN_KILLED || d->what == GN_DEPARTED;
}

/* Return the time of a metric with the source GN_FROM_DEPARTURES for the departure @d, or GN_NEVER. */
gn_dur gn_departure_time(const struct gn_detection *d, enum gn_metric_id id);

void gn_totals_add_detections(struct gn_totals *t, const struct gn_detections *d);
void gn_totals_add_messages(struct gn_totals *t, const struct gn_message_totals *m);

/* Compute the totals of a stored result, and read its messages into @ret_messages. */
int gn_totals_read(sqlite3 *db, struct gn_totals *ret, struct gn_message_totals *ret_messages,
		   struct gn_err *err);
