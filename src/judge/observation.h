/* SPDX-License-Identifier: MIT */
/* Reads what a run's clients and polls observed of a service, and where they stopped observing it. */
#pragma once

#include "judge/steps.h"
#include "store/service/outages.h"
#include "topo/states.h"

/* A fault this close to the start or the end of a client's requests coincides with it. */
#define GN_FAULT_SLACK ((int64_t)(50 * GN_MSEC))

#define GN_BRIEF ((int64_t)GN_SEC)

/* In SQL: the rows of the client or state that the parameter names, or all rows if it is NULL. */
#define GN_NAMED "name = ifnull(?, name)"

/* What one client saw. */
struct gn_observation {
	const struct gn_topology *topology; /* only for the steps that need it */
	sqlite3 *db;
	const struct gn_check *check;
	const struct gn_past_client *c;
	struct gn_recorded_faults faults;
	struct gn_pauses pauses;
	int64_t *proven;	      /* by request: see proven_after() in bounds.c */
	int64_t end;		      /* of the run */
	struct gn_bounds *bounds;     /* receives the result for a limit */
	struct gn_evidence *evidence; /* and for a check of the final state */
};

extern const char *const gn_access_names[GN_ACCESSES];

void gn_observation_done(struct gn_observation *o);
/* Return the last request of one kind that was not aborted, or NULL. */
const struct gn_past_request *gn_last_request_of(const struct gn_past_client *c, enum gn_access access);
/* Call @examine for each client of the check that has sent a request. */
int gn_observe(struct gn_observation *o, int64_t wait, void (*examine)(const struct gn_observation *),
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

/* Note a poll of the state @name, or of any if that is NULL, that may have hung for longer than GN_BRIEF, and
 * still did after the time @after. Return: 0 or -EIO. */
int gn_find_hanging_poll(sqlite3 *db, const char *name, int64_t after, struct gn_note *ret,
			 struct gn_err *err);
