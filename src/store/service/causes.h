/* SPDX-License-Identifier: MIT */
/* The faults of a run, read into memory, and which of them can have caused a client's symptom. */
#ifndef GN_STORE_SERVICE_CAUSES_H
#define GN_STORE_SERVICE_CAUSES_H

#include "store/service/requests.h"

/* A fault is recorded after it has taken effect, so its first symptom can be slightly older. */
#define GN_RECORDING_DELAY ((int64_t)(10 * GN_MSEC))

struct gn_recorded_fault {
	int64_t id, begin, end; /* @end is INT64_MAX if the fault never ended */
	int64_t delay, jitter;	/* see the table fault_delay; otherwise 0 */
	enum gn_action_what what;
	bool involved; /* private: the fault acts on a node or link that the last client depends on */
};

struct gn_recorded_faults {
	struct gn_recorded_fault *all; /* sorted by .begin */
	size_t n, cap;
	/* Private: rows of the tables fault_node and route, and the nodes with their part of the traffic. */
	struct gn_sorted_rows {
		int64_t (*all)[3];
		size_t n, cap;
	} places, routes, nodes;
	int64_t part; /* for which .involved has been computed */
};

/* Read the faults. The caller zeroes @ret and releases it with gn_recorded_faults_done(), even after a
 * failure.
 */
int gn_recorded_faults_read(sqlite3 *db, struct gn_recorded_faults *ret, struct gn_err *err);
void gn_recorded_faults_done(struct gn_recorded_faults *f);

/* Return the number of faults that had begun at @t. */
size_t gn_faults_begun(const struct gn_recorded_faults *f, int64_t t);

/* Requests of a client that had no successful reply in time. */
struct gn_symptom {
	size_t first, after; /* their range */
	int64_t healthy;     /* when the last successful request before them was sent */
	int64_t replied;     /* the earliest time at which its reply can have left the server */
	int64_t noticed;     /* when the service had certainly stopped working */
};

struct gn_causes {
	size_t *all; /* indexes of faults, the likeliest first; the caller provides room for all faults */
	size_t n;
	bool direct; /* a new fault stopped a target of the requests, or blocked the path to it */
};

void gn_causes_find(struct gn_recorded_faults *f, const struct gn_past_client *c, const struct gn_symptom *s,
		    struct gn_causes *ret);

/* A fault that begins within this time after a write may have kept it from the other replicas. */
#define GN_SHORTLY ((int64_t)GN_SEC)

/* The faults that most likely damaged the data of the node @target between @from and @to. */
struct gn_suspects {
	const struct gn_recorded_fault *only; /* NULL if there are none or several */
	int64_t target, from, to;
	int rank; /* which they share; 0 if there are none */
};

struct gn_suspects gn_suspects_find(struct gn_recorded_faults *f, int64_t target, int64_t from, int64_t to);
bool gn_is_suspect(struct gn_recorded_faults *f, const struct gn_suspects *s,
		   const struct gn_recorded_fault *x);

/* Return the cause of a lost write that was @sent to @target, in a series of losses that goes on until @last;
 * or NULL if the records do not decide. */
const struct gn_recorded_fault *gn_cause_of_loss(struct gn_recorded_faults *f, int64_t target, int64_t sent,
						 int64_t last);

#endif
