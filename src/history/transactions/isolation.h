/* SPDX-License-Identifier: MIT */
/*
 * Finds the isolation levels that a history of transactions rules out. The method is that of Kingsbury and
 * Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations" (VLDB 2020): each value is
 * written to a key only once, so a read names the transaction that it depends on. A cycle of such
 * dependencies proves that no legal order exists.
 */
#pragma once

#include "config/isolation.h"
#include "history/history.h"

#define GN_NO_STEP UINT32_MAX

/* Why one transaction precedes another. */
enum gn_txn_dependency {
	GN_WRITE_WRITE, /* the second overwrote a value of the first */
	GN_WRITE_READ,	/* the second read a value of the first */
	GN_READ_WRITE,	/* the first read a key, and did not see a value of the second */
	GN_COMMIT_BEGIN /* the first committed before the second began */
};

/* A transaction of a witness. In a cycle, it precedes the next one, and the last precedes the first. */
struct gn_txn_link {
	uint32_t op;		  /* the index in h->ops */
	uint32_t step, next_step; /* in h->steps: its own, and in a cycle the next link's; or GN_NO_STEP */
	uint8_t dependency;	  /* enum gn_txn_dependency */
	uint8_t order;		  /* the enum gn_txn_order that the dependency assumes */
	bool is_unread;		  /* no read shows the append of the next link, which may have been lost */
};

struct gn_txn_finding {
	enum gn_txn_anomaly kind;
	enum gn_txn_order order; /* that its cycle assumes */
	uint32_t value;		 /* the value concerned, or GN_NO_TEXT */
	uint32_t first_link, n_links;
};

struct gn_txn_findings {
	struct gn_txn_finding *all; /* cycles that share transactions are mostly represented by one */
	size_t n, cap;
	struct gn_txn_link *links;
	size_t n_links, links_cap;
	char *doubt; /* why no level holds even if nothing rules it out, or NULL */
};

/* The caller releases @ret with gn_txn_findings_done(). */
void gn_transactions_check(const struct gn_history *h, struct gn_txn_findings *ret);
void gn_txn_findings_done(struct gn_txn_findings *f);

static inline bool gn_rules_out(const struct gn_txn_finding *a, enum gn_level level)
{
	return gn_isolation_includes(gn_levels[level].promise,
				     (struct gn_isolation){ gn_txn_anomalies[a->kind].strength, a->order });
}

/* The anomalies of one kind that assume the same order. */
struct gn_txn_tally {
	size_t count;
	const struct gn_txn_finding *example; /* the earliest of those with the shortest witness */
};

enum { GN_N_TXN_TALLIES = (GN_REAL_TIME_ORDER + 1) * GN_N_TXN_ANOMALIES };

static inline size_t gn_txn_tally_of(const struct gn_txn_finding *a)
{
	return a->order * GN_N_TXN_ANOMALIES + a->kind;
}

/* The caller zeroes @ret. */
void gn_txn_findings_tally(const struct gn_txn_findings *f, struct gn_txn_tally ret[GN_N_TXN_TALLIES]);

/* Return the words for one or for @many anomalies like @a, such as "write skew (G2-item)", to free(). */
char *gn_txn_finding_title(const struct gn_txn_finding *a, bool many);

enum { GN_TXN_LINKS_SHOWN = 8 };

/* Describe the witness of @a. Return: printable lines of one sentence each, to free(). They quote names and
 * values, so HTML must still escape them. */
char *gn_txn_finding_text(const struct gn_history *h, const struct gn_txn_findings *f,
			  const struct gn_txn_finding *a);
