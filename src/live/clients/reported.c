/* SPDX-License-Identifier: MIT */
#include "live/clients/reported.h"

#include "live/node/exchange/exchange.h"
#include "topo/clients/client.h"

int gn_collector_request(struct gn_collector *c, uint32_t node, const struct gn_record *r, struct gn_err *err)
{
	const struct gn_topology *t = c->topology;
	const struct gn_client_plan *plan =
		r->request.client < t->n_clients ? &t->clients[r->request.client] : NULL;
	const uint32_t instance = plan && !plan->exchange.kind ? gn_client_instance(plan, node) : GN_NONE;
	const gn_dur latency = r->request.latency;

	if (instance == GN_NONE || r->t < c->start || r->t > gn_now() || latency > r->t - c->start ||
	    r->request.outcome >= GN_REPLY_UNFINISHED ||
	    (r->request.target != GN_NONE && r->request.target >= t->n_nodes)) {
		c->refused++;
		return 0;
	}
	return gn_store_row(c->store, GN_TABLE_REQUEST,
			    GN_ROW(gn_id(instance), gn_integer((int64_t)(r->t - c->start - latency)),
				   gn_integer((int64_t)latency), gn_id(r->request.target),
				   gn_text(gn_exchange_outcome_name(r->request.outcome)),
				   gn_text(r->request.outcome ? "reported by the program" : NULL)),
			    err);
}
