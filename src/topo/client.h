/* SPDX-License-Identifier: MIT */
/* The plan of `clients:`. An entry runs as one instance in each of its nodes. The instances are numbered from
 * 0 in the order of the file, and are the rows of the table `client`. */
#pragma once

#include "config/consistency.h"
#include "topo/exchange.h"
#include "topo/names.h"
#include "topo/topology.h"

enum { GN_CLIENT_INSTANCES_MAX = 4096, GN_CLIENT_TARGETS_MAX = 4096 };

struct gn_verify_plan {
	struct gn_exchange_plan exchange; /* GN_EXCHANGE_NONE: the client verifies nothing */
	bool per_value;			  /* one request for each value, instead of one for all */
	const char *found;		  /* pattern for a reply that has the value, or NULL */
	gn_dur timeout;			  /* without a valid reply */
};

/* The keys `failed` and `rejected`. If the key is absent, both members are 0. */
struct gn_reply_test {
	const char *pattern;
	uint16_t status; /* of HTTP, instead of a pattern */
};

struct gn_operation_plan {
	struct gn_exchange_plan exchange;
	uint32_t weight; /* 0: the client does not have this operation */
	struct gn_reply_test failed, rejected;
	/* Where the reply to a read has its values. Without either, each line is one. */
	const char *pointer, *pattern;
	bool base64;
};

struct gn_workload_plan {
	const struct gn_consistency_model *model; /* NULL: the client has no workload */
	const char *history;
	uint32_t history_id; /* index of the history's first client */
	uint32_t keys;	     /* 1 for a set */
	gn_dur key_lifetime; /* after which transactions turn to new lists, so that these stay short */
	struct gn_operation_plan operations[GN_WORKLOAD_FUNCTIONS];
	/* The first instance of one client of each history reads these nodes at the end. Other clients have
	 * none. A server that is not known to be a node is GN_NONE. */
	const uint32_t *replicas;
	uint32_t n_replicas;
	gn_dur final_timeout;
};

struct gn_client_plan {
	const char *name;
	uint32_t first;		 /* number of the instance in nodes[0] */
	const uint32_t *nodes;	 /* sorted */
	const uint32_t *targets; /* in failover order */
	uint32_t n_nodes, n_targets;
	bool spread;	   /* the instance in nodes[i] begins at targets[i] */
	bool nearest;	   /* each instance orders the targets by their delay instead */
	const char *state; /* requests go to a target in this state, if there is one; or NULL */
	enum { GN_AUDIT_IF_CHECKED, GN_AUDIT_NEVER, GN_AUDIT_ALWAYS } audit;
	/* GN_EXCHANGE_NONE: the node's program reports its requests. In a workload, that of the first
	 * operation. */
	struct gn_exchange_plan exchange;
	gn_dur interval, timeout, stall; /* 0 if unknown or not set */
	gn_time start, until;		 /* since the start of the run; until may be GN_NEVER */
	struct gn_verify_plan verify;
	struct gn_workload_plan workload;
	struct gn_database_plan *databases[GN_TRANSPORT_KINDS]; /* those that its exchanges use */
};

static inline bool gn_share_history(const struct gn_client_plan *a, const struct gn_client_plan *b)
{
	return a->workload.model && b->workload.model && a->workload.history_id == b->workload.history_id;
}

static inline bool gn_has_transactions(const struct gn_client_plan *c)
{
	return c->workload.model && c->workload.model->has_transactions;
}

/* Return how many requests @c sends at once. Transactions that begin together overlap on any network. */
static inline uint32_t gn_client_burst(const struct gn_client_plan *c)
{
	return gn_has_transactions(c) ? 4 : 1;
}

/* Return whether the @instance of @c does the final reads of its history. */
static inline bool gn_reads_replicas(const struct gn_client_plan *c, uint32_t instance)
{
	return c->workload.n_replicas && instance == c->first;
}

/* Return the exchange number @i of the GN_CLIENT_EXCHANGES that @c can have. Its kind may be
 * GN_EXCHANGE_NONE. */
enum { GN_CLIENT_EXCHANGES = 2 + GN_WORKLOAD_FUNCTIONS };
static inline const struct gn_exchange_plan *gn_client_exchange(const struct gn_client_plan *c, uint32_t i)
{
	return i == 0 ? &c->exchange : i == 1 ? &c->verify.exchange : &c->workload.operations[i - 2].exchange;
}

/* Return the request for an operation. Without a workload, a client has only one. */
static inline const struct gn_exchange_plan *gn_client_request(const struct gn_client_plan *c,
							       enum gn_op_function f)
{
	return c->workload.model ? &c->workload.operations[f].exchange : &c->exchange;
}

/* Return whether @c audits its targets. By default, it does so if a check concerns it. */
bool gn_client_is_audited(const struct gn_topology *t, const struct gn_client_plan *c);

static inline uint32_t gn_client_instances(const struct gn_topology *t)
{
	return t->n_clients ? t->clients[t->n_clients - 1].first + t->clients[t->n_clients - 1].n_nodes : 0;
}

/* Return the client's value for the column client.kind, such as "http". */
static inline const char *gn_client_kind(const struct gn_client_plan *c)
{
	return c->exchange.kind ? gn_client_kinds[c->exchange.kind].name : "api";
}

/* Return the instance of @c in @node, or GN_NONE. */
static inline uint32_t gn_client_instance(const struct gn_client_plan *c, uint32_t node)
{
	const uint32_t *found = bsearch(&node, c->nodes, c->n_nodes, sizeof(node), gn_compare_ids);

	return found ? c->first + (uint32_t)(found - c->nodes) : GN_NONE;
}

static inline bool gn_client_uses(const struct gn_client_plan *c, enum gn_transport_kind kind)
{
	for (uint32_t k = 0; k < GN_CLIENT_EXCHANGES; k++)
		if (gn_client_exchange(c, k)->kind == kind)
			return true;
	return false;
}

/* Return whether a client's requests or its read-back are of this @kind. */
static inline bool gn_clients_use(const struct gn_topology *t, enum gn_transport_kind kind)
{
	for (uint32_t i = 0; i < t->n_clients; i++)
		if (gn_client_uses(&t->clients[i], kind))
			return true;
	return false;
}

enum { GN_NORMAL_LOAD = 1000000, GN_NORMAL_PADDING = 4 };

/* What a `load` entry of the schedule asks for. */
struct gn_load {
	uint32_t ppm;	     /* of a client's rate */
	uint32_t padding;    /* the length of $PADDING, a multiple of 4 */
	gn_time until;	     /* since the start of the run */
	const bool *applies; /* by entry of `clients:` */
};

static inline bool gn_client_pads(const struct gn_client_plan *c)
{
	for (uint32_t k = 0; k < GN_CLIENT_EXCHANGES; k++)
		if (gn_exchange_uses(gn_client_exchange(c, k), "PADDING"))
			return true;
	return false;
}

/* Return whether the schedule of @t accepts the action `load`, and its key `value_size`. */
bool gn_has_variable_load(const struct gn_topology *t);
bool gn_has_sized_values(const struct gn_topology *t);
