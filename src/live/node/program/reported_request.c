/* SPDX-License-Identifier: MIT */
#include "live/node/program/reported_request.h"

#include <string.h>

#include "live/node/enter.h"
#include "live/node/exchange/exchange.h"
#include "topo/clients/client.h"

static int find_client(const struct gn_supervisor *k, const char *name, struct gn_err *err)
{
	for (uint32_t i = 0; i < k->t->n_clients; i++) {
		const struct gn_client_plan *c = &k->t->clients[i];

		if (!c->exchange.kind && !strcmp(c->name, name) &&
		    gn_client_instance(c, k->job->node) != GN_NONE)
			return (int)i;
	}
	return gn_fail(err, -ENOENT,
		       "this node has no such client; add {name: %.63s, node: %s, api: true} to \"clients\"",
		       name, k->t->nodes[k->job->node].name);
}

static int find_outcome(const char *name, struct gn_err *err)
{
	for (enum gn_exchange_outcome o = GN_REPLY_OK; o < GN_REPLY_UNFINISHED; o++)
		if (!strcmp(gn_exchange_outcome_name(o), name))
			return (int)o;
	return gn_fail(err, -EINVAL,
		       "the outcome must be ok, timeout, refused, reset, unreachable, unexpected or error");
}

int gn_supervisor_record_request(struct gn_supervisor *k, const json_t *report, struct gn_err *err)
{
	struct gn_record r = { .type = GN_RECORD_REQUEST, .t = gn_now() };
	const char *name, *outcome_name = "ok", *target_name = NULL;
	uint32_t target = GN_NONE;
	const json_t *id;
	double latency;

	if (json_unpack((json_t *)report, "{s:s, s:F, s?s, s?s, s?o !}", "request", &name, "latency_ns",
			&latency, "outcome", &outcome_name, "target", &target_name, "id", &id) ||
	    latency < 0)
		return gn_fail(err, -EINVAL,
			       "the request \"request\" takes a client's name, a latency, and optionally an "
			       "outcome and a target: {\"request\": \"get\", \"latency_ns\": 2500000, "
			       "\"outcome\": \"ok\", \"target\": \"n2\"}");
	const int client = find_client(k, name, err),
		  outcome = client < 0 ? client : find_outcome(outcome_name, err);

	if (outcome < 0 || (target_name && gn_node_find(k->t, target_name, &target, err) < 0))
		return -EINVAL;
	const gn_time start = gn_supervisor_start_time(k);

	if (!start || r.t < start || latency > (double)(r.t - start))
		return gn_fail(err, -EAGAIN, "the request began before the start of the run");
	if (atomic_load_explicit(&k->own.control->quiet, memory_order_relaxed))
		return gn_fail(err, -ESHUTDOWN, "the run is over");
	r.request.latency = (gn_dur)latency;
	r.request.client = (uint32_t)client;
	r.request.target = target;
	r.request.outcome = (uint8_t)outcome;
	return gn_ring_write(k->own.slice, k->own.capacity, &r)
		       ? 0
		       : gn_fail(err, -ENOBUFS, "the node's log buffer is full");
}
