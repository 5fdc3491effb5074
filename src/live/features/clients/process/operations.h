/* SPDX-License-Identifier: MIT */
/* The state and the operations of a client with a model, which workload.c, transactions.c and final_reads.c
 * share. */
#pragma once

#include "live/features/clients/process/client.h"
#include "util/rand.h"

enum { KEY_TEXT_SIZE = 13, STEPS_MAX = 4 };

/* An operation in flight. Its address is the tag of its exchange. */
struct operation {
	enum gn_op_function function;
	uint32_t key, target;
	uint64_t request; /* the tag for gn_client_complete(), or the index of a replica or of a probe */
	bool is_audit;
	gn_time started;
	bool is_outdated; /* a cas compares with an earlier value than the latest */
	char key_text[KEY_TEXT_SIZE], old[GN_VALUE_TEXT_SIZE];
	struct gn_request_variables variables;
	struct drawn_step {
		uint32_t key;
		uint64_t value; /* to append, or 0 for a read */
	} steps[STEPS_MAX];
	uint32_t n_steps; /* of a transaction */
};

struct final_reads {
	struct gn_exchanger *reader;
	struct gn_timer pause;
	uint32_t round, keys;
	uint64_t next; /* the next read of the round: key * replicas + replica */
	struct replica {
		uint64_t hash;
		bool failed, refused;
		size_t missing; /* of the acknowledged adds */
	} * replicas;
	bool knows_adds;    /* gn_workload.adds has those of all instances */
	uint64_t agreed_on; /* the hash of all replicas since .agreed_since */
	gn_time began, agreed_since, give_up;
	gn_dur delay;
	bool over;
};

struct gn_workload {
	struct gn_client *c;
	const struct gn_workload_plan *plan;
	struct gn_exchanger *exchangers[GN_WORKLOAD_FUNCTIONS];
	uint32_t total_weight;
	uint32_t n_values; /* that this instance has sent */
	/* For each register, the last two different values that were read or acknowledged, or "". */
	struct seen {
		char latest[GN_VALUE_TEXT_SIZE], earlier[GN_VALUE_TEXT_SIZE];
	} * seen;
	uint64_t *adds; /* the gn_value_id() of each acknowledged add */
	size_t n_adds, cap_adds;
	/* What each replica has done with this instance's reads before the final ones. */
	enum answers { NO_ANSWER, ONLY_REFUSED, SERVED } * answers;
	bool is_proven, has_doubted; /* see struct gn_reading_options, and GN_CLIENT_DOUBT */
	/* The audit reads the same register for as long as a target lags, so that it sees the whole
	 * staleness. */
	struct {
		uint32_t key, current_reads;
	} audited;
	struct final_reads final;
};

/* Some replicas, such as a standby, answer every read with an error. */
static inline bool gn_reply_is_refusal(const struct gn_exchange_result *reply)
{
	return !reply->local && (reply->outcome == GN_REPLY_UNEXPECTED || reply->outcome == GN_REPLY_ERROR);
}

/* Send a copy of @drawn, which the callback of @x frees. Return: its start. */
gn_time gn_workload_send(struct gn_workload *w, struct gn_exchanger *x, const struct operation *drawn,
			 gn_time deadline);

/* Report the read @op, and correct the outcome of its @reply. Return: whether @ret has its values. */
bool gn_workload_finish_read(struct gn_workload *w, const struct operation *op, gn_time ended,
			     struct gn_exchange_result *reply, struct gn_reading *ret);

/* ---- transactions.c ---- */

/* Return the first of the lists that are in use at the time @t since the start of the run. */
uint32_t gn_first_list_at(const struct gn_workload *w, gn_time t);

/* Draw the steps of @op, which is due at the time @t. Only a write has appends. */
void gn_transaction_draw(struct gn_workload *w, struct operation *op, gn_time t, struct gn_rand *rand);

/* Describe the steps of @op in JSON, with the lists in the @reply unless that is NULL. Return: a string to
 * free(), or NULL if the reply does not have a list of our numbers for each read. */
char *gn_transaction_text(const struct gn_workload *w, const struct operation *op, const char *reply);

/* ---- final_reads.c ---- */

/* The callback of final_reads.reader. @context is the workload. */
void gn_workload_on_final_read(void *context, uint64_t tag, const struct gn_exchange_result *result);
