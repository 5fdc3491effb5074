/* SPDX-License-Identifier: MIT */
/* The requests of one client of a run, read into memory for analysis. */
#pragma once

#include "store/reader.h"

/* What the success of a request proves. A cas is also a write, unless its comparison has failed. */
enum gn_access { GN_ANY_ACCESS, GN_READ_ACCESS, GN_WRITE_ACCESS, GN_CAS_ACCESS, GN_ACCESSES };

struct gn_past_request {
	int64_t sent, ended; /* the planned time, and the time of the reply or failure; ns since the start */
	enum {
		GN_PAST_OK,
		GN_PAST_FAILED,
		GN_PAST_TIMED_OUT,
		GN_PAST_ABORTED, /* an error, but a reply of a working server */
		GN_PAST_UNFINISHED,
		GN_PAST_DRIVER_FAILED
	} outcome;
	int32_t target;	 /* the ID of a node, or 0 */
	int64_t connect; /* the time that the client took to open a connection for it */
	bool compares;	 /* it is a cas */
	enum gn_access access;
	enum gn_access failing; /* the other kind of access if that was failing meanwhile, or GN_ANY_ACCESS */
};

static inline bool gn_has_access(const struct gn_past_request *r, enum gn_access access)
{
	return access == GN_CAS_ACCESS ? r->compares : access == GN_ANY_ACCESS || r->access == access;
}

/* Return whether the request @r ends an outage. */
static inline bool gn_is_served(const struct gn_past_request *r)
{
	return (r->outcome == GN_PAST_OK || r->outcome == GN_PAST_ABORTED) && !r->failing;
}

static inline bool gn_has_failed(const struct gn_past_request *r)
{
	return r->outcome == GN_PAST_FAILED || r->outcome == GN_PAST_TIMED_OUT;
}

static inline bool gn_is_error(const struct gn_past_request *r)
{
	return gn_has_failed(r) || r->outcome == GN_PAST_ABORTED;
}

struct gn_past_client {
	int64_t id, node;
	char *name;
	bool reported;			  /* a program makes the requests and reports them */
	bool has_load;			  /* the schedule may have changed its rate */
	bool uses_set;			  /* its reads list a whole set, and are rare by default */
	bool needs[GN_ACCESSES];	  /* the kinds of access that must be proven to work */
	int64_t run_end;		  /* 0 if the run is in progress or was killed */
	int64_t interval, stall;	  /* ns; 0 if unknown or not set */
	struct gn_past_request *requests; /* sorted by .sent */
	size_t n, cap, n_reads;
};

/* Return for how long a low load kept the client from sending before its request @i. */
static inline int64_t gn_idle_before(const struct gn_past_client *c, size_t i)
{
	return c->has_load && i && i < c->n
		       ? GN_MAX(c->requests[i].sent - c->requests[i - 1].sent - c->interval, (int64_t)0)
		       : 0;
}

/* Return whether that time was a pause, as opposed to the usual interval of a low rate. */
static inline bool gn_resumes_at(const struct gn_past_client *c, size_t i)
{
	return gn_idle_before(c, i) &&
	       gn_idle_before(c, i) >
		       GN_MIN(gn_idle_before(c, i - 1), gn_idle_before(c, i + 1) ?: INT64_MAX) + c->interval;
}

struct gn_past_clients {
	struct gn_past_client *all; /* sorted by ID */
	size_t n, cap;
};

/* Return a time from an untrusted file, limited to a range in which sums and small multiples cannot overflow.
 */
static inline int64_t gn_time_column(sqlite3_stmt *q, int column)
{
	const int64_t limit = INT64_C(1) << 56, t = sqlite3_column_int64(q, column);

	return GN_MAX(GN_MIN(t, limit), -limit);
}

/* Read the clients that are called @name, or all clients if @name is NULL. The caller zeroes @ret and
 * releases it with gn_past_clients_done(), even after a failure. */
int gn_past_clients_read(sqlite3 *db, const char *name, struct gn_past_clients *ret, struct gn_err *err);
void gn_past_clients_done(struct gn_past_clients *c);

/* Store the latencies of the successful requests in @ret, which has room for @n values, in ascending order.
 * Return: their number. */
size_t gn_sorted_latencies(const struct gn_past_request *requests, size_t n, int64_t *ret);

/* Return the nearest-rank percentile of @n > 0 ascending values. @ppm is the fraction in millionths. */
static inline int64_t gn_percentile(const int64_t *sorted, size_t n, uint64_t ppm)
{
	return sorted[GN_MAX((n * ppm + 999999) / 1000000, (uint64_t)1) - 1];
}

void gn_sort_times(int64_t *values, size_t n);

/* Sort the @n values and return their nearest-rank median, or 0 if there are none. */
int64_t gn_lower_median(int64_t *values, size_t n);

enum { GN_P50 = 500000, GN_P99 = 990000 };

/* Compare two int64_t values, or two structs by their first member, which has that type. */
int gn_compare_times(const void *a, const void *b);
