/* SPDX-License-Identifier: MIT */
/* The operations of one history of a run, read into memory for the checkers and for export. */
#pragma once

#include "history/history.h"
#include "store/reader.h"

/* A query for the names of a run's histories. It fails in results from before workloads existed. */
#define GN_HISTORIES_SQL "SELECT history FROM client WHERE history NOT NULL GROUP BY 1 ORDER BY min(id)"

struct gn_past_history {
	struct gn_history h;
	struct gn_operation_source {
		int64_t row;		/* in the table `operation` */
		int32_t client, target; /* IDs; the client's is at most GN_CLIENT_INSTANCES_MAX */
		bool is_audit;
	} * sources; /* one for each of h.ops */
	size_t sources_cap;
	bool has_one_replica;
	/* Clients may share the default history although no packets connect their servers. Each such store
	 * then gets its own registers, unless the servers may be replicas that never replicated. */
	enum { GN_ONE_STORE, GN_SEPARATED_STORES, GN_MIXED_STORES } stores;
	char *doubt;  /* why the clients could not interpret some replies, or NULL */
	char *unread; /* why the final reads are missing or were left out, or NULL */
};

/*
 * Read the history called @name. Final reads are left out unless they ran to their end, and so are the rounds
 * in which a replica was still catching up. The caller releases @ret with gn_past_history_done(), even after
 * a failure.
 */
int gn_past_history_read(sqlite3 *db, const char *name, struct gn_past_history *ret, struct gn_err *err);
void gn_past_history_done(struct gn_past_history *p);

/* Insert the rows of the tables consistency, anomaly, witness, witness_transaction and read_impact. */
int gn_derive_consistency(sqlite3 *db, struct gn_err *err);
