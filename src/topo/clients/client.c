/* SPDX-License-Identifier: MIT */
#include "topo/clients/client.h"

#include <inttypes.h>
#include <string.h>

#include "config/client_keys.h"
#include "topo/planning.h"
#include "topo/regions/regions.h"
#include "topo/variables.h"

enum { TARGETS_MAX = 4096, REQUESTS_MAX = 100000000 };

struct draft {
	struct gn_planning *p;
	const struct gn_raw_client *raw;
	struct gn_client_plan *c;
};

uint32_t gn_client_instance(const struct gn_client_plan *c, uint32_t node)
{
	const uint32_t *found = bsearch(&node, c->nodes, c->n_nodes, sizeof(node), gn_compare_ids);

	return found ? c->first + (uint32_t)(found - c->nodes) : GN_NONE;
}

bool gn_clients_use(const struct gn_topology *t, enum gn_transport_kind kind)
{
	for (uint32_t i = 0; i < t->n_clients; i++)
		if (t->clients[i].exchange.kind == kind || t->clients[i].verify.exchange.kind == kind)
			return true;
	return false;
}

/* ---- nodes ---- */

/* Resolve a list of hosts, routers and groups of them, in the order of the file. */
static int resolve(struct gn_planning *p, const struct gn_field *written, enum gn_region_part part,
		   uint32_t max, uint32_t **ret, uint32_t *ret_n)
{
	const struct gn_field *items = written->items;
	GN_CLEANUP(gn_free_p) uint32_t *all = malloc(max * sizeof(*all));
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };
	uint32_t n = 0;

	if (written->at && !written->n)
		gn_diag_error(p->diag, written->at->loc, "%s is empty; name a node or group",
			      written->at->key);
	for (uint32_t i = 0; all && i < written->n; i++, list.n = 0) {
		if (gn_planning_expand(p, &items[i], part, &list) == -ENOMEM)
			return -ENOMEM;
		if (!list.n || !list.of->count)
			continue;
		if (gn_bridges(p->nodes[list.of->first].kind))
			gn_diag_error(p->diag, items[i].at->loc,
				      "%s is a switch or hub, which has no address; name a host or router",
				      items[i].text);
		else if (list.n * list.of->count > max - n) /* one group, or several single nodes */
			gn_diag_error(p->diag, items[i].at->loc, "%s names too many nodes; the limit is %u",
				      written->at->key, max);
		else
			for (const struct gn_name *name = list.of; name < list.of + list.n; name++)
				for (uint32_t k = 0; k < name->count; k++)
					all[n++] = name->first + k;
	}
	*ret = all ? gn_arena_alloc(&p->arena, (n + 1) * sizeof(*all)) : NULL;
	if (!*ret)
		return -ENOMEM;
	memcpy(*ret, all, n * sizeof(*all));
	*ret_n = n;
	return 0;
}

static int plan_nodes(struct draft *d)
{
	struct gn_client_plan *c = d->c;
	uint32_t *nodes, *targets;

	if (resolve(d->p, &d->raw->node, GN_REGION_ROUTER, GN_CLIENT_INSTANCES_MAX, &nodes, &c->n_nodes) ||
	    resolve(d->p, &d->raw->target, GN_REGION_PROCESSES, TARGETS_MAX, &targets, &c->n_targets))
		return -ENOMEM;
	c->n_nodes = gn_sort_unique_ids(nodes, c->n_nodes);
	c->nodes = nodes;
	c->targets = targets;
	if (c->first <= GN_CLIENT_INSTANCES_MAX && c->first + c->n_nodes > GN_CLIENT_INSTANCES_MAX)
		gn_diag_error(d->p->diag, d->raw->node.at->loc,
			      "too many clients (each counts once per node); the limit is %d",
			      GN_CLIENT_INSTANCES_MAX);
	return 0;
}

/* ---- times ---- */

static void plan_times(struct draft *d)
{
	const struct gn_raw_client *raw = d->raw;
	struct gn_client_plan *c = d->c;
	struct gn_topology *t = &d->p->t;
	char text[2][GN_UNIT_TEXT];

	if (raw->rate.at && raw->every.at)
		gn_diag_error(d->p->diag, raw->every.at->key_loc,
			      "the keys \"rate\" and \"every\" exclude each other; remove one of them");
	c->interval = raw->every.at ? raw->every.number
				    : (GN_SEC * GN_DECIMAL_ONE + raw->rate.number - 1) / raw->rate.number;
	c->timeout = raw->timeout.number;
	c->stall = raw->stall.number;
	c->start = raw->start.number;
	c->until = raw->until.at ? raw->until.number : GN_NEVER;
	const gn_time end = GN_MIN(c->until, t->duration);

	if (raw->api.number || d->p->raw->duration.bad)
		return;
	if (c->start >= end)
		gn_diag_error(d->p->diag, gn_location_of(&raw->start, &raw->raw),
			      "the client would start at %s, but %s ends at %s",
			      gn_unit_format(GN_QUANTITY_DURATION, c->start, text[0]),
			      end == c->until ? "it" : "the run",
			      gn_unit_format(GN_QUANTITY_DURATION, end, text[1]));
	else if ((end - c->start) / c->interval > REQUESTS_MAX)
		gn_diag_error(d->p->diag, raw->raw.loc,
			      "the client would send %" PRIu64
			      " requests, but the limit is %d; lower the rate or set \"until\"",
			      (end - c->start) / c->interval, REQUESTS_MAX);
	t->tail = GN_MAX(t->tail, raw->until.at ? end : c->start + c->interval);
}

/* ---- requests ---- */

static const struct gn_yaml *request_key(const struct gn_raw_exchange *raw, enum gn_transport_kind kind)
{
	const struct gn_field *const keys[] = { &raw->expect, &raw->http, &raw->tcp, &raw->udp,
						&raw->command };

	return keys[kind]->at;
}

static void check_variables(struct draft *d, const struct gn_exchange_plan *x, const struct gn_yaml *key)
{
	if (gn_exchange_uses(x, "{VALUE") || gn_exchange_uses(x, "{TARGET") ||
	    gn_exchange_uses(x, "{TARGET_IP"))
		gn_diag_error(d->p->diag, key->loc,
			      "$VALUE, $TARGET and $TARGET_IP are replaced in the text and are not in the "
			      "environment; write them without braces");
	else if (gn_exchange_uses_target(x) && !d->raw->target.at)
		gn_diag_error(
			d->p->diag, key->key_loc,
			"the request goes to $TARGET, but the client has no target; add the key \"target\"");
}

static int plan_exchange(struct draft *d, const struct gn_raw_exchange *raw, const struct gn_raw *within,
			 struct gn_exchange_plan *ret)
{
	const int r = gn_planning_exchange(d->p, raw, "TARGET TARGET_IP VALUE", ret);

	if (ret->kind)
		check_variables(d, ret, request_key(raw, ret->kind));
	else if (within == &d->raw->raw)
		gn_diag_error(d->p->diag, within->loc,
			      "a client needs one of the keys http, tcp, udp, command and api");
	else
		gn_diag_error(d->p->diag, within->loc,
			      "verify needs one of the keys http, tcp, udp and command");
	return r;
}

static void check_target(struct draft *d)
{
	const struct gn_client_plan *c = d->c;

	if (!c->n_targets || gn_exchange_uses_target(&c->exchange) ||
	    (c->n_targets == 1 && (c->exchange.server == *c->targets || c->exchange.server == GN_NONE)))
		return;
	gn_diag_error(d->p->diag, d->raw->target.at->key_loc,
		      "the request does not use the target; write $TARGET or $TARGET_IP in it, or remove the "
		      "key \"target\"");
}

/* Return whether any reply over a socket would count as a success, even an error message. */
static bool accepts_errors(const struct gn_exchange_plan *x)
{
	return (x->kind == GN_EXCHANGE_TCP || x->kind == GN_EXCHANGE_UDP) && !x->expect && !x->resp;
}

static void check_verify(struct draft *d, const struct gn_raw_verify *raw)
{
	const struct gn_verify_plan *v = &d->c->verify;
	struct gn_exchange_plan sent = d->c->exchange;
	const char *error = NULL;

	sent.expect = sent.end = NULL;
	if (!gn_exchange_uses(&sent, "VALUE"))
		error = "verify looks for the values that the client wrote; put $VALUE into the client's request";
	else if (accepts_errors(&d->c->exchange))
		error = "an error message would count as an acknowledged write; give the client the key \"expect\"";
	else if (v->exchange.kind == GN_EXCHANGE_TCP && !v->exchange.end && !v->exchange.resp)
		error = "verify must know when a TCP reply is complete; add \"end: " GN_END_RESP
			"\" to \"tcp\" for Redis, or \"end\" with a regular expression";
	else if (accepts_errors(&v->exchange) ||
		 (v->found && v->exchange.kind == GN_EXCHANGE_COMMAND && !v->exchange.expect))
		error = "an error message would count as a reply without the values; give verify the key \"expect\"";
	else if (gn_template_uses(v->exchange.expect, "VALUE"))
		error = "in verify, \"expect\" must also match a reply without the value; use \"found\" for $VALUE";
	else if (raw->found.at && !v->per_value)
		error = "\"found\" applies only if each value is read separately; put $VALUE into the request of verify";
	if (error)
		gn_diag_error(d->p->diag, d->raw->verify.at->key_loc, "%s", error);
}

static int plan_requests(struct draft *d)
{
	const struct gn_raw_verify *raw = d->raw->verify.items;
	struct gn_verify_plan *v = &d->c->verify;
	const size_t before = gn_planning_errors(d->p);
	int r = plan_exchange(d, &d->raw->exchange, &d->raw->raw, &d->c->exchange);

	if (!r && gn_planning_errors(d->p) == before)
		check_target(d);
	if (r || !raw)
		return r;
	r = plan_exchange(d, &raw->exchange, &raw->raw, &v->exchange);
	v->per_value = gn_exchange_uses(&v->exchange, "VALUE");
	v->found = gn_planning_reply_pattern(d->p, &raw->found);
	v->timeout = raw->timeout.number;
	if (!r && gn_planning_errors(d->p) == before)
		check_verify(d, raw);
	return r;
}

/* Plan a client whose requests the node's program sends and reports. */
static int plan_reported(struct draft *d)
{
	static const struct gn_raw_exchange none;
	struct gn_client_plan *c = d->c;

	for (const struct gn_key *k = gn_client_schema.keys; k < gn_client_schema.keys + gn_client_schema.n;
	     k++) {
		const struct gn_yaml *y = gn_field_of(d->raw, k)->at;

		if (y && !gn_has_word("name node api rate every stall", k->name))
			gn_diag_error(
				d->p->diag, y->key_loc,
				"with \"api: true\", the program sends the requests; remove the key \"%s\"",
				k->name);
	}
	for (uint32_t i = 0; i < c->n_nodes; i++) {
		if (d->p->nodes[c->nodes[i]].program)
			continue;
		gn_diag_error(
			d->p->diag, d->raw->api.at->key_loc,
			"%s has no program that could report requests; give the node the key \"command\"",
			d->p->nodes[c->nodes[i]].name);
		break;
	}
	c->timeout = 0;
	if (!d->raw->rate.at && !d->raw->every.at)
		c->interval = 0;
	return gn_planning_exchange(d->p, &none, "", &c->exchange);
}

static int plan_client(struct gn_planning *p, const struct gn_raw_client *raw, struct gn_client_plan *c)
{
	struct draft d = { p, raw, c };

	c->name = raw->name.text;
	c->first = gn_client_instances(&p->t);
	for (const struct gn_client_plan *other = p->t.clients; other < c; other++)
		if (!strcmp(other->name, c->name))
			gn_diag_error(p->diag, raw->name.at->loc,
				      "there is already a client \"%s\"; choose another name", c->name);
	if (plan_nodes(&d))
		return -ENOMEM;
	plan_times(&d);
	p->t.n_clients++;
	return raw->api.number ? plan_reported(&d) : plan_requests(&d);
}

int gn_planning_clients(struct gn_planning *p)
{
	const struct gn_field *list = &p->raw->clients;
	const struct gn_raw_client *entries = list->items;

	if (!list->n || list->bad || p->nodes_missing)
		return 0;
	if (p->t.ideal || list->n > GN_CLIENT_INSTANCES_MAX) {
		gn_diag_error(p->diag, list->at->key_loc,
			      p->t.ideal ? "clients require a topology with links or a \"network\" section"
					 : "too many clients; the limit is 4096");
		return 0;
	}
	struct gn_client_plan *all = gn_arena_alloc(&p->arena, list->n * sizeof(*all));
	int r = all ? 0 : -ENOMEM;

	p->t.clients = all;
	for (uint32_t i = 0; !r && i < list->n; i++)
		if (!entries[i].raw.bad)
			r = plan_client(p, &entries[i], &all[p->t.n_clients]);
	return r;
}

/* A request to 0.0.0.0 would reach the client's own node. */
int gn_planning_client_addresses(struct gn_planning *p)
{
	const struct gn_raw_client *entries = p->raw->clients.items;

	for (uint32_t i = 0; i < p->t.n_clients; i++) {
		const struct gn_client_plan *c = &p->t.clients[i];
		const bool uses_ip = gn_exchange_uses(&c->exchange, "TARGET_IP") ||
				     gn_exchange_uses(&c->verify.exchange, "TARGET_IP");

		for (uint32_t k = 0; uses_ip && k < c->n_targets; k++) {
			struct gn_node_variables v;

			gn_node_variables(&p->t, c->targets[k], &v);
			if (strcmp(v.ip, "0.0.0.0"))
				continue;
			gn_diag_error(p->diag, entries[i].target.at->loc,
				      "%s has no static address for $TARGET_IP; give it one, or use $TARGET",
				      p->nodes[c->targets[k]].name);
			break;
		}
	}
	return 0;
}
