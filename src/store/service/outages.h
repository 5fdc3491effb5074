/* SPDX-License-Identifier: MIT */
/* The definition of a client's outage; see gossipnet-service(7). */
#ifndef GN_STORE_SERVICE_OUTAGES_H
#define GN_STORE_SERVICE_OUTAGES_H

#include "store/service/causes.h"

/* A period in which a client was due a successful reply and received none. */
struct gn_pause {
	int64_t begin, end; /* ns since the start of the run */
	bool recovered;	    /* a successful reply ended the pause */
	int64_t errors;	    /* the failed requests among those of @symptom */
	struct gn_symptom symptom;
	/* A pause that a delay or jitter excuses is an outage only if a fault caused it directly. One that is
	 * shorter than the client's key `stall` is none. */
	enum { GN_PAUSE_UNEXCUSED, GN_PAUSE_DELAY, GN_PAUSE_JITTER, GN_PAUSE_SHORT } excuse;
};

struct gn_pauses {
	struct gn_pause *all; /* sorted by time; the caller frees the array */
	size_t n, cap;
};

/* Find the pauses of a client that have errors or are long enough to be outages. The caller zeroes @ret.
 * Return: 0 or -ENOMEM. */
int gn_pauses_find(const struct gn_past_client *c, const struct gn_recorded_faults *f, struct gn_pauses *ret);

/* Store in @ret the length of the longest pause that only jitter or the key `stall` excuses, for the clients
 * that are called @name, or for all. A freeze of that length cannot be ruled out. */
int gn_longest_tolerated_pause(sqlite3 *db, const char *name, int64_t *ret, struct gn_err *err);

#endif
