/* SPDX-License-Identifier: MIT */
/*
 * The isolation levels of transactions, and the anomalies that rule them out. gossipnet-transactions(7) has
 * the definitions, which follow Adya, "Weak Consistency" (MIT, 1999).
 */
#pragma once

#include <stdbool.h>

/* What a level promises. Each strength includes those before it, and so does each order. */
struct gn_isolation {
	enum gn_strength { GN_READ_COMMITTED, GN_SNAPSHOT, GN_SERIALIZABLE } strength;
	/* Which transactions must take effect before one that begins after their commit. */
	enum gn_txn_order { GN_ANY_ORDER, GN_SESSION_ORDER, GN_REAL_TIME_ORDER } order;
};

static inline bool gn_isolation_includes(struct gn_isolation stronger, struct gn_isolation weaker)
{
	return stronger.strength >= weaker.strength && stronger.order >= weaker.order;
}

/* clang-format off */
/* LEVEL(the argument X, constant, name, the same as an identifier, strength, order). No level follows one that
 * is stronger. Adya's repeatable read differs from serializability only for predicates. */
#define GN_LEVELS(LEVEL, X) \
	LEVEL(X, READ_COMMITTED, "read-committed", "read_committed", GN_READ_COMMITTED, GN_ANY_ORDER) \
	LEVEL(X, SNAPSHOT, "snapshot-isolation", "snapshot_isolation", GN_SNAPSHOT, GN_ANY_ORDER) \
	LEVEL(X, REPEATABLE_READ, "repeatable-read", "repeatable_read", GN_SERIALIZABLE, GN_ANY_ORDER) \
	LEVEL(X, SERIALIZABLE, "serializable", "serializable", GN_SERIALIZABLE, GN_ANY_ORDER) \
	LEVEL(X, SESSION_SNAPSHOT, "strong-session-snapshot-isolation", "strong_session_snapshot_isolation", GN_SNAPSHOT, GN_SESSION_ORDER) \
	LEVEL(X, SESSION_SERIALIZABLE, "strong-session-serializable", "strong_session_serializable", GN_SERIALIZABLE, GN_SESSION_ORDER) \
	LEVEL(X, STRONG_SNAPSHOT, "strong-snapshot-isolation", "strong_snapshot_isolation", GN_SNAPSHOT, GN_REAL_TIME_ORDER) \
	LEVEL(X, STRICT_SERIALIZABLE, "strict-serializable", "strict_serializable", GN_SERIALIZABLE, GN_REAL_TIME_ORDER)

#define GN_LEVEL_NAME(x, id, name, ...) name,
#define GN_LEVEL_CONSTANT(prefix, id, ...) prefix##id,
enum gn_level { GN_LEVELS(GN_LEVEL_CONSTANT, GN_LEVEL_) GN_N_LEVELS };
/* clang-format on */

extern const struct gn_level_info {
	const char *name;
	struct gn_isolation promise;
} gn_levels[GN_N_LEVELS];

/* Return the level called @name, or GN_N_LEVELS. */
enum gn_level gn_level_named(const char *name);

enum gn_txn_anomaly {
	GN_TXN_INVENTED,
	GN_TXN_DUPLICATED,
	GN_TXN_ABORTED_READ,
	GN_TXN_INTERMEDIATE_READ,
	GN_TXN_INTERNAL,
	GN_TXN_INCOMPATIBLE_ORDER,
	GN_TXN_NONREPEATABLE_READ,
	GN_TXN_LOST_UPDATE,
	GN_TXN_G0, /* from here on, the witness is a cycle */
	GN_TXN_G1C,
	GN_TXN_G_SINGLE,
	GN_TXN_G_NONADJACENT,
	GN_TXN_G2_ITEM,
	GN_N_TXN_ANOMALIES
};

extern const struct gn_txn_anomaly_info {
	const char *name;	/* in the table `anomaly`; it begins with G if it is that of the literature */
	const char *one, *many; /* the summary's words */
	enum gn_strength strength; /* the weakest that forbids it */
} gn_txn_anomalies[GN_N_TXN_ANOMALIES];

/* What the order of a cycle adds to its name, as in Elle, and to its words. */
extern const struct gn_txn_order_info {
	const char *suffix, *words;
} gn_txn_orders[GN_REAL_TIME_ORDER + 1];
