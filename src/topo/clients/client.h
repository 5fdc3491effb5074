/* SPDX-License-Identifier: MIT */
/* The plan of `clients:`. An entry runs as one instance in each of its nodes. The instances are numbered from
 * 0 in the order of the file, and are the rows of the table `client`. */
#ifndef GN_TOPO_CLIENTS_CLIENT_H
#define GN_TOPO_CLIENTS_CLIENT_H

#include "topo/clients/exchange.h"
#include "topo/topology.h"

enum { GN_CLIENT_INSTANCES_MAX = 4096 };

struct gn_verify_plan {
	struct gn_exchange_plan exchange; /* GN_EXCHANGE_NONE: the client verifies nothing */
	bool per_value;			  /* one request for each value, instead of one for all */
	const char *found;		  /* pattern for a reply that has the value, or NULL */
	gn_dur timeout;			  /* without a valid reply */
};

struct gn_client_plan {
	const char *name;
	uint32_t first;		 /* number of the instance in nodes[0] */
	const uint32_t *nodes;	 /* sorted */
	const uint32_t *targets; /* in failover order */
	uint32_t n_nodes, n_targets;
	struct gn_exchange_plan exchange; /* GN_EXCHANGE_NONE: the node's program reports its requests */
	gn_dur interval, timeout, stall;  /* 0 if unknown or not set */
	gn_time start, until;		  /* since the start of the run; until may be GN_NEVER */
	struct gn_verify_plan verify;
};

static inline uint32_t gn_client_instances(const struct gn_topology *t)
{
	return t->n_clients ? t->clients[t->n_clients - 1].first + t->clients[t->n_clients - 1].n_nodes : 0;
}

/* Return the client's value for the column client.kind, such as "http". */
static inline const char *gn_client_kind(const struct gn_client_plan *c)
{
	return c->exchange.kind ? gn_exchange_kind_name(c->exchange.kind) : "api";
}

/* Return the instance of @c in @node, or GN_NONE. */
uint32_t gn_client_instance(const struct gn_client_plan *c, uint32_t node);

/* Return whether a client's requests or its read-back are of this @kind. */
bool gn_clients_use(const struct gn_topology *t, enum gn_transport_kind kind);

/* Print the clients for `gossipnet plan`. */
void gn_clients_print(const struct gn_topology *t, FILE *f);

/* Plan `clients:`, before the schedule. Return: 0 or -ENOMEM. */
int gn_planning_clients(struct gn_planning *p);

/* Check that each $TARGET_IP is known, once the nodes have addresses. Return: 0. */
int gn_planning_client_addresses(struct gn_planning *p);

#endif
