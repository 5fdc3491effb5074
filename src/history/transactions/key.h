/* SPDX-License-Identifier: MIT */
/*
 * The analysis of transactions, one key at a time. A version of the key is named by the access that wrote it.
 * The code for lists or registers finds the version that each read saw, and which versions follow which.
 * versions.c turns these facts into dependencies, and into the anomalies that need no cycle.
 */
#pragma once

#include "history/transactions/graph.h"

#define GN_NO_ACCESS UINT32_MAX

/* A write to the key, or a read by a committed transaction. Accesses are named by their index. */
struct gn_key_access {
	uint32_t step, op;
	uint32_t earlier_write, later_write; /* the nearest of the same transaction, or GN_NO_ACCESS */
	bool is_read;

	uint32_t version;     /* of a read: what it saw, or GN_NO_ACCESS if no write explains its result */
	uint32_t next_reader; /* of a read: another one of the same version, or GN_NO_ACCESS */

	uint32_t first_reader; /* of a version: the list of the reads of other transactions */
	uint32_t updater;      /* of a version: the first of these reads that a write follows */
	bool is_observed;      /* of a version: it is in the longest list */
	bool is_reported;      /* of a version: as aborted */
	uint32_t zone;	       /* of a version: for registers.c */
};

struct gn_key_analysis {
	const struct gn_history *h;
	struct gn_txn_findings *f;
	struct gn_txn_graph graph;
	bool *is_committed;  /* by operation: it succeeded, or its outcome is unknown and it was read */
	uint32_t *writer_of; /* by value: the access that writes it, unless the entry is left from another key
			      */
	/* The accesses to the key, by transaction and then by step. One more stands for the initial version.
	 */
	struct gn_key_access *accesses;
	uint32_t n;
	uint32_t *scratch; /* room for n + 1 numbers */
	bool has_flow;	   /* a transaction has read the value of another */
};

static inline const struct gn_txn_step *gn_step_of(const struct gn_key_analysis *k, uint32_t access)
{
	return &k->h->steps[k->accesses[access].step];
}

/* Return the access that writes @value to the key, or GN_NO_ACCESS. */
static inline uint32_t gn_writer_of(const struct gn_key_analysis *k, uint32_t value)
{
	const uint32_t i = k->writer_of[value];

	return i < k->n && !k->accesses[i].is_read && gn_step_of(k, i)->value == value ? i : GN_NO_ACCESS;
}

/* Record an anomaly whose witness is the given accesses. */
#define GN_KEY_REPORT(k, kind, value, ...) \
	gn_key_report(k, kind, value, (const uint32_t[]){ __VA_ARGS__, GN_NO_ACCESS })
void gn_key_report(struct gn_key_analysis *k, enum gn_txn_anomaly kind, uint32_t value,
		   const uint32_t *witness);

/* Return the write of a @value that @read returned, or GN_NO_ACCESS if it was invented or aborted. */
uint32_t gn_key_explain_value(struct gn_key_analysis *k, uint32_t read, uint32_t value);

/* Take the .version of every read. */
void gn_key_add_reads(struct gn_key_analysis *k);

/* Take the fact that the @n @writes follow @version, given the @order. They need not follow it directly. */
void gn_key_add_successors(struct gn_key_analysis *k, uint32_t version, const uint32_t *writes, uint32_t n,
			   enum gn_txn_order order);

/* Say that the transaction @op repeats a value in its @step. Return: one printable line, to free(). */
char *gn_repeated_write_text(const struct gn_history *h, uint32_t op, const struct gn_txn_step *step);

/* What differs between lists and registers. */
struct gn_key_model {
	/* Set .is_committed for each transaction that may have committed, and whose value was read. */
	void (*find_commits)(struct gn_key_analysis *k);
	/* Call gn_key_add_reads(), and then gn_key_add_successors(). */
	void (*analyze)(struct gn_key_analysis *k);
};

extern const struct gn_key_model gn_list_model, gn_register_model;

static inline void gn_key_note_commit(struct gn_key_analysis *k, uint32_t value)
{
	const uint32_t write = gn_writer_of(k, value);

	if (write != GN_NO_ACCESS && k->h->ops[k->accesses[write].op].outcome == GN_OP_UNKNOWN)
		k->is_committed[k->accesses[write].op] = true;
}
