/* SPDX-License-Identifier: MIT */
/* The history of one register, in the form that its checkers work on. */
#pragma once

#include "history/checker.h"

/* An operation that did not fail. An access with an unknown outcome takes effect between its start and its
 * end, or never; its end is normally GN_FOREVER. */
struct gn_access {
	int64_t start, end;
	uint32_t op;		  /* index in h->ops */
	uint32_t value, expected; /* indexes in gn_register.values */
	uint8_t function, outcome;
};

struct gn_register_value {
	uint32_t text;
	uint32_t n_writers;
	/* Indexes of accesses, or GN_NO_OP: the writer that starts first, the read that ends first and the
	 * read that starts last. Reads that end before that writer starts are left out. */
	uint32_t writer, first_read, last_read;
};

struct gn_register {
	struct gn_checker *c;
	struct gn_access *accesses; /* by start; the first one writes the initial value and has no op */
	struct gn_register_value *values;
	uint32_t n, n_values;
	bool repeats, appends; /* whether a value has several writers; whether any access appends */
};

static inline bool gn_access_writes(const struct gn_access *a)
{
	return a->function != GN_OP_READ && a->outcome != GN_OP_REJECTED;
}

/* Record an anomaly whose witness is given as indexes of accesses, which are overwritten. */
static inline void gn_register_report(const struct gn_register *r, struct gn_anomaly a, uint32_t *witness,
				      size_t n)
{
	for (size_t i = 0; i < n; i++)
		witness[i] = witness[i] == GN_NO_OP ? GN_NO_OP : r->accesses[witness[i]].op;
	gn_checker_report(r->c, a, witness, n);
}

/* Return the indexes of the @n @accesses in the order of their ends, to free(). */
static inline uint32_t *gn_accesses_by_end(const struct gn_access *accesses, uint32_t n)
{
	struct gn_ranked *pairs = gn_alloc(n, sizeof(*pairs));

	for (uint32_t i = 0; i < n; i++)
		pairs[i] = (struct gn_ranked){ accesses[i].end, i };
	return gn_sort_ranked(pairs, n);
}

/* The newest write that a session has made, and its read of the newest value, as indexes of accesses. */
struct gn_session_view {
	uint32_t write, read; /* 0 if there is none */
};

/* Report stale reads and the violations of session guarantees. @sessions is indexed by text, and is zeroed
 * before and after the call. */
void gn_check_reads(const struct gn_register *r, struct gn_session_view *sessions);

/* Decide linearizability where every value has at most one writer and every read has its write. A violation
 * is reported. */
enum gn_finding_outcome gn_check_zones(const struct gn_register *r);

/* Search for a linearization of the @n @accesses, which are ordered by start and refer to the values of @r.
 * The steps are taken from r->c->budget, of which at most @limit may be used. */
enum gn_finding_outcome gn_search_order(const struct gn_register *r, const struct gn_access *accesses,
					uint32_t n, uint64_t limit);

/* Report that @r is not linearizable, with as small a witness as the budget allows. */
void gn_report_shrunk(const struct gn_register *r);
