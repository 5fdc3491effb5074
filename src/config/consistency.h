/* SPDX-License-Identifier: MIT */
/*
 * The description of every consistency model and of every anomaly. The keys of clients and checks, the
 * checkers, the metrics and the summary all read these tables. gossipnet-consistency(7) has the definitions.
 *
 * The code that finds anomalies belongs to a higher layer: history/check.c has a table of checkers by model.
 */
#pragma once

#include "config/isolation.h"

/* Clients perform the first GN_WORKLOAD_FUNCTIONS; their requests for transactions count as reads or writes.
 */
enum gn_op_function { GN_OP_READ, GN_OP_WRITE, GN_OP_CAS, GN_OP_ADD, GN_OP_APPEND, GN_OP_TXN };
#define GN_WORKLOAD_FUNCTIONS GN_OP_APPEND

static inline const char *gn_op_function_name(enum gn_op_function function)
{
	return (const char *const[]){ "read", "write", "cas", "add", "append", "txn" }[function];
}

/* clang-format off */
/* MODEL(constant, name, members of its struct gn_consistency_model) */
#define GN_MODELS(MODEL) \
	MODEL(REGISTER, "register", .keys = "keys read write cas", .operations = "a register has the operations read, write and cas", \
	      .change = GN_OP_WRITE, \
	      .lack = { "needs a client with \"model: register\"", "use that model, or another check" }) \
	MODEL(SET, "set", .keys = "read add", .operations = "a set has the operations add and read", \
	      .change = GN_OP_ADD, .accumulates = true, \
	      .lack = { "of this kind needs a client with \"model: set\"", "use that model, or another kind" }) \
	MODEL(LIST_APPEND, "list-append", .keys = "keys isolation", .operations = "gossipnet generates the steps of transactions", \
	      .change = GN_OP_WRITE, .has_transactions = true, \
	      .lack = { "needs a client with transactions", "give the client the key isolation, or \"model: list-append\"" })

/* The models that occur only in history files. */
#define GN_FILE_MODELS(MODEL) MODEL(RW_REGISTER, "rw-register", .keys = "", .has_transactions = true)

#define GN_OF(model) (1u << GN_HISTORY_##model)
#define GN_PROVEN .intolerable = true, .grave = true /* no load can cause it */

/* Each isolation level is a property, whose anomalies are all those that rule it out. */
#define GN_LEVEL_ANOMALY(ANOMALY, id, name, key, strength, order) \
	ANOMALY(id, name, "not_" key, NOT_##id, LIST_APPEND, "anomalies that rule out " name, \
		(.finding = "not-" name, .if_zero = "transactions keep the level " name), \
		("not_" key, .option = "not-" name, .group = GN_GROUP_ISOLATION, .expected_if = "has_transactions", GN_PROVEN), \
		name, .models = GN_OF(LIST_APPEND), .needs_final_reads = order != GN_ANY_ORDER)

/*
 * ANOMALY(GN_GUARANTEE_ constant of the property that it violates, name of that property, its own name,
 *	GN_METRIC_ constant, GN_WITH_ constant, title of the metric,
 *	(members of its struct gn_check_kind), (members of its struct gn_metric),
 *	members of its struct gn_guarantee_info from .holds on)
 * OWN_METRIC(the same): its metric also has other sources than histories, and so a row in metrics/metrics.c.
 */
#define GN_ANOMALIES(ANOMALY, OWN_METRIC) \
	ANOMALY(LINEARIZABLE, "linearizable", "not_linearizable", NONLINEARIZABLE, REGISTER, "non-linearizable keys", \
		(.finding = "not-linearizable", .if_zero = "every key is linearizable"), \
		("nonlinearizable_keys", .option = "nonlinearizable", .group = GN_GROUP_READS, \
		 .expected_if = "has_register", GN_PROVEN), \
		"linearizable", "key is not linearizable", "keys are not linearizable", \
		.models = GN_OF(REGISTER)) \
	ANOMALY(READ_YOUR_WRITES, "read_your_writes", "missed_own_write", MISSED_OWN_WRITES, REGISTER, "missed own writes", \
		(.finding = "missed-own-write", .if_zero = "no client misses its own write"), \
		("missed_own_writes", .option = "own-writes", .group = GN_GROUP_READS, \
		 .expected_if = "has_register", GN_PROVEN), \
		"own writes are read", "read missed an own write", "reads missed an own write", \
		.models = GN_OF(REGISTER)) \
	ANOMALY(MONOTONIC_READS, "monotonic_reads", "nonmonotonic_read", NONMONOTONIC, REGISTER, "non-monotonic reads", \
		(.finding = "nonmonotonic-read", .if_zero = "no read goes back in time"), \
		("nonmonotonic_reads", .option = "nonmonotonic", .group = GN_GROUP_READS, \
		 .expected_if = "has_register", GN_PROVEN), \
		"reads are monotonic", "non-monotonic read", "non-monotonic reads", .models = GN_OF(REGISTER)) \
	ANOMALY(NO_STALE_READS, "no_stale_reads", "stale_read", STALE_READS, MODEL, "stale reads", \
		(.finding = "stale-read", .if_zero = "no read is stale"), \
		("stale_reads", .option = "stale", .group = GN_GROUP_READS, .expected_if = "has_history"), \
		"no stale reads", "stale read", "stale reads", .models = GN_OF(REGISTER) | GN_OF(SET)) \
	ANOMALY(NO_INVENTED, "no_invented_values", "invented", INVENTED, MODEL, "invented values", \
		(.finding = "invented-value", .if_zero = "no value is invented"), \
		("invented_values", .option = "invented", .group = GN_GROUP_VALUES, \
		 .expected_if = "has_history", GN_PROVEN), \
		"nothing invented", "invented value", "invented values", \
		.models = GN_OF(REGISTER) | GN_OF(SET)) \
	ANOMALY(NO_REFUSED, "no_refused_writes_applied", "refused_but_applied", REFUSED, MODEL, "applied refused writes", \
		(.finding = "refused-but-applied", .if_zero = "no refused write is applied"), \
		("refused_but_applied", .option = "refused", .group = GN_GROUP_VALUES, \
		 .expected_if = "has_history", GN_PROVEN), \
		"no refused write applied", "refused write was applied", "refused writes were applied", \
		.models = GN_OF(REGISTER) | GN_OF(SET)) \
	OWN_METRIC(NO_LOST, "no_lost_writes", "lost", LOST_WRITES, VERIFY, "lost writes", \
		(.finding = "lost-writes"), (), \
		"no acknowledged write lost", "acknowledged write was lost", "acknowledged writes were lost", \
		.models = GN_OF(SET), .needs_final_reads = true) \
	ANOMALY(NO_REVOKED, "no_revoked_values", "revoked", REVOKED, SET, "revoked values", \
		(.finding = "revoked-value", .if_zero = "no value that was read is lost"), \
		("revoked_values", .option = "revoked", .group = GN_GROUP_VALUES, .expected_if = "has_set", \
		 GN_PROVEN), \
		"nothing revoked", "value was read and then lost", "values were read and then lost", \
		.models = GN_OF(SET), .needs_final_reads = true) \
	ANOMALY(NO_DUPLICATES, "no_duplicates", "duplicated", DUPLICATED, SET, "duplicated values", \
		(.finding = "duplicated-value", .if_zero = "no value is duplicated"), \
		("duplicated_values", .option = "duplicated", .group = GN_GROUP_VALUES, \
		 .expected_if = "has_set", GN_PROVEN), \
		"nothing duplicated", "duplicated value", "duplicated values", .models = GN_OF(SET)) \
	ANOMALY(NO_FLICKER, "no_flicker", "flicker", FLICKERING, SET, "flickering values", \
		(.finding = "flicker", .if_zero = "no value disappears and returns"), \
		("flickering_values", .option = "flicker", .group = GN_GROUP_VALUES, .expected_if = "has_set", \
		 GN_PROVEN), \
		"no flicker", "value disappeared and returned", "values disappeared and returned", \
		.models = GN_OF(SET)) /* per replica */ \
	ANOMALY(CONVERGED, "converged", "diverged", DIVERGED, REPLICAS, "diverged keys", \
		(.finding = "divergence", .if_zero = "no key diverges"), \
		("diverged_keys", .option = "diverged", .group = GN_GROUP_VALUES, \
		 .expected_if = "has_replicas", .intolerable = true), \
		"converged", "key has diverged", "keys have diverged", .models = GN_OF(REGISTER) | GN_OF(SET), \
		.needs_final_reads = true) /* a set is one key */ \
	GN_LEVELS(GN_LEVEL_ANOMALY, ANOMALY)

#define GN_MODEL_CONSTANT(id, ...) GN_HISTORY_##id,
enum gn_history_model { GN_MODELS(GN_MODEL_CONSTANT) GN_FILE_MODELS(GN_MODEL_CONSTANT) GN_N_MODELS };

#define GN_GUARANTEE_CONSTANT(id, ...) GN_GUARANTEE_##id,
enum gn_guarantee { GN_ANOMALIES(GN_GUARANTEE_CONSTANT, GN_GUARANTEE_CONSTANT) GN_N_GUARANTEES };
/* clang-format on */

static inline enum gn_guarantee gn_guarantee_of_level(enum gn_level level)
{
	return (enum gn_guarantee)(GN_GUARANTEE_READ_COMMITTED + level);
}

extern const struct gn_consistency_model {
	const char *name;
	const char *keys;	    /* those of a client that depend on the model, separated by spaces */
	const char *operations;	    /* a sentence for messages */
	enum gn_op_function change; /* without it, a history has nothing to check */
	bool accumulates;	    /* no value is overwritten, and a read returns all of them */
	bool has_transactions;
	const char *lack[2]; /* the error and the remedy for a check that finds no such client */
} gn_models[GN_N_MODELS];

extern const struct gn_guarantee_info {
	const char *name, *anomaly;
	const char *holds, *one, *many; /* the summary's words for no anomaly, for one and for several */
	unsigned models;		/* GN_OF() each model that has the property */
	bool needs_final_reads;
} gn_guarantees[GN_N_GUARANTEES];

static inline bool gn_guarantee_applies(enum gn_guarantee p, enum gn_history_model model)
{
	return gn_guarantees[p].models & 1u << model;
}

static inline bool gn_is_transactional(enum gn_history_model model)
{
	return gn_models[model].has_transactions;
}
