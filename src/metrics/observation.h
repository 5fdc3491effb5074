/* SPDX-License-Identifier: MIT */
/* Reads what a run's clients and polls observed of a service, and where they stopped observing it. */
#pragma once

#include "metrics/evidence.h"
#include "store/service/outages.h"
#include "topo/states.h"

/* A fault this close to the start or the end of a client's requests coincides with it. */
#define GN_FAULT_SLACK ((int64_t)(50 * GN_MSEC))

/* What one client saw. */
struct gn_observation {
	sqlite3 *db;
	const struct gn_check *check;
	const struct gn_past_client *c;
	struct gn_recorded_faults faults;
	struct gn_pauses pauses;
	int64_t *proven; /* by request: see proven_after() in evidence.c */
	int64_t end;	 /* of the run */
	void *result;
};

extern const char *const gn_access_names[GN_ACCESSES];

void gn_observation_done(struct gn_observation *o);
/* Return the last request of one kind that was not aborted, or NULL. */
const struct gn_past_request *gn_last_request_of(const struct gn_past_client *c, enum gn_access access);
/* Call @examine for each client of the check that has sent a request. */
int gn_observe(struct gn_observation *o, int64_t wait, int (*examine)(const struct gn_observation *),
	       struct gn_err *err);
const char *gn_remedy_for_stop(const struct gn_observation *o);
/* Return the first time after the client's last request at which a related program crashed, or 0. */
int64_t gn_find_unseen_crash(const struct gn_observation *o);

static inline double gn_in_seconds(int64_t t)
{
	return (double)t / GN_SEC;
}

#define GN_SILENT_CLIENT "the client %s has no rate, and reported nothing after %.3f s"
#define GN_UNSEEN_CRASH	 "the client %s had stopped when a program crashed or restarted at %.3f s; %s"

/* Finds the polls of the state ?1 that may have hung for longer than ?3, and still did after ?2. A row of
 * slow_poll begins one interval before its poll, and ends up to ?4 before the answer. */
extern const char gn_hanging_polls[];
#define GN_HANGING_AFTER(name, t) \
	GN_ROW(gn_text(name), gn_integer(t), gn_integer(GN_BRIEF), gn_integer(GN_SLOW_POLL))
