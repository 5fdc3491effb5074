/* SPDX-License-Identifier: MIT */
/* The definition of a client's outage; see gossipnet-service(7). */
#pragma once

#include "store/service/causes.h"

/* A period in which a client was due a successful reply and received none. */
struct gn_pause {
	int64_t begin, end; /* ns since the start of the run */
	int64_t least;	    /* the part of the length that neither the timetable nor a tolerance explains */
	int64_t errors;	    /* the failed requests among those of @symptom */
	struct gn_symptom symptom;
	bool recovered; /* a successful reply ended the pause */
	bool is_outage;
	bool is_excused; /* it may be a freeze, and only a tolerance keeps it from being an outage */
};

struct gn_pauses {
	struct gn_pause *all; /* sorted by time; the caller frees the array */
	size_t n, cap;
};

/* Find the outages of a client and its other pauses with errors. Unless @wait is INT64_MAX, also find those
 * that are excused, or in which the client waited for longer than @wait. @f has the related faults. The
 * caller zeroes @ret. */
int gn_pauses_find(const struct gn_past_client *c, const struct gn_recorded_faults *f, int64_t wait,
		   struct gn_pauses *ret, struct gn_err *err);

/* Insert the rows of the tables client_total, outage, candidate and impact. */
int gn_derive_outages(sqlite3 *db, struct gn_err *err);
