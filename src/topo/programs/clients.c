/* SPDX-License-Identifier: MIT */
/* Plans and validates `clients:`: each client's nodes, servers, times, and requests or operations, and the
 * histories, final reads and database connections that clients share. */
#include <inttypes.h>
#include <string.h>

#include "config/units.h"
#include "topo/check.h"
#include "topo/client.h"
#include "topo/hosts.h"
#include "topo/programs/programs.h"
#include "topo/variables.h"

enum { REQUESTS_MAX = 100000000 };

/* The defaults of transactions, and after how many for each list they turn to new lists. */
enum { TRANSACTION_RATE = 100, LISTS = 5, TRANSACTIONS_PER_LIST = 20 };

struct draft {
	struct gn_planning *p;
	const struct gn_raw_client *raw;
	struct gn_client_plan *c;
	bool uses_driver;
};

/* ---- nodes ---- */

/* Resolve a list of hosts, routers and groups of them, in the order of the file. */
static void resolve(struct gn_planning *p, const struct gn_field *written, enum gn_region_part part,
		    uint32_t max, uint32_t **ret, uint32_t *ret_n)
{
	const struct gn_field *items = written->items;
	GN_CLEANUP(gn_free_p) uint32_t *all = gn_alloc(max, sizeof(*all));
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };
	uint32_t n = 0;

	if (written->at && !written->n)
		gn_value_error(p, written->at, "%s is empty; name a node or group", written->at->key);
	for (uint32_t i = 0; i < written->n; i++, list.n = 0) {
		if (gn_planning_expand(p, &items[i], part, &list) || !list.of->count)
			continue;
		if (gn_bridges(p->nodes[list.of->first].kind))
			gn_value_error(p, items[i].at,
				       "%s is a switch or hub, which has no address; name a host or router",
				       items[i].text);
		else if (list.n * list.of->count > max - n) /* one group, or several single nodes */
			gn_value_error(p, items[i].at, "%s names too many nodes; the limit is %u",
				       written->at->key, max);
		else
			for (const struct gn_name *name = list.of; name < list.of + list.n; name++)
				for (uint32_t k = 0; k < name->count; k++)
					all[n++] = name->first + k;
	}
	*ret = gn_planning_copy(p, all, n, n + 1, sizeof(*all));
	*ret_n = n;
}

static void find_stateful(struct draft *d, const struct gn_field *state, uint32_t **ret)
{
	const struct gn_topology *t = &d->p->t;

	*ret = gn_arena_alloc(&d->p->arena, t->n_nodes * sizeof(**ret));
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_reports_states(t, v, state->text))
			(*ret)[d->c->n_targets++] = v;
	if (!d->c->n_targets || d->c->n_targets > GN_CLIENT_TARGETS_MAX)
		gn_key_error(
			d->p, state->at, "%s",
			d->c->n_targets
				? "too many nodes have a state; name the servers with \"among\""
				: "no node has a state; add the key \"state\" to the servers' entry under \"nodes\"");
}

/* Plan a target such as {state: leader} or {nearest: db}. */
static void choose_targets(struct draft *d, const struct gn_raw_target *raw, uint32_t **ret)
{
	const struct gn_field *named = raw->nearest.at ? &raw->nearest : &raw->among;
	struct gn_client_plan *c = d->c;

	c->nearest = raw->nearest.at;
	c->state = raw->state.text;
	if (c->nearest && (raw->among.at || d->raw->spread.number))
		gn_key_error(d->p, named->at,
			     "the keys \"nearest\" and \"%s\" exclude each other; remove one of them",
			     raw->among.at ? "among" : "spread");
	else if (c->state ? !*c->state : !named->at)
		gn_diag_error(d->p->diag, raw->raw.loc,
			      "the target needs a state or servers, as in {state: leader} or {nearest: db}");
	else if (named->at)
		resolve(d->p, named, c->state ? GN_REGION_STATEFUL : GN_REGION_PROCESSES,
			GN_CLIENT_TARGETS_MAX, ret, &c->n_targets);
	else
		find_stateful(d, &raw->state, ret);
	for (uint32_t i = 0; c->state && i < c->n_targets; i++) {
		if (gn_reports_states(&d->p->t, (*ret)[i], c->state))
			continue;
		gn_key_error(d->p, raw->state.at,
			     "%s has no state to follow; add the key \"state\" to its entry under \"nodes\"",
			     d->p->nodes[(*ret)[i]].name);
		break;
	}
}

static void plan_nodes(struct draft *d)
{
	struct gn_client_plan *c = d->c;
	uint32_t *nodes, *targets = NULL;

	resolve(d->p, &d->raw->node, GN_REGION_ROUTER, GN_CLIENT_INSTANCES_MAX, &nodes, &c->n_nodes);
	if (d->raw->target.at && d->raw->target.at->kind == GN_YAML_MAP)
		choose_targets(d, d->raw->target.items, &targets);
	else
		resolve(d->p, &d->raw->target, GN_REGION_PROCESSES, GN_CLIENT_TARGETS_MAX, &targets,
			&c->n_targets);
	c->n_nodes = gn_sort_unique_ids(nodes, c->n_nodes);
	c->nodes = nodes;
	c->targets = targets;
	c->spread = d->raw->spread.number;
	if (c->spread && (c->n_nodes == 1 || c->n_targets == 1 || !d->raw->target.at))
		gn_yaml_warn(
			d->p->reader, d->raw->spread.at->key_loc,
			"\"spread\" has no effect unless the client has several nodes and several targets");
	if (c->first <= GN_CLIENT_INSTANCES_MAX && c->first + c->n_nodes > GN_CLIENT_INSTANCES_MAX)
		gn_value_error(d->p, d->raw->node.at,
			       "too many clients (each counts once per node); the limit is %d",
			       GN_CLIENT_INSTANCES_MAX);
}

/* ---- times ---- */

static void plan_times(struct draft *d)
{
	const struct gn_raw_client *raw = d->raw;
	struct gn_client_plan *c = d->c;
	struct gn_topology *t = &d->p->t;

	if (raw->rate.at && raw->every.at)
		gn_key_error(d->p, raw->every.at,
			     "the keys \"rate\" and \"every\" exclude each other; remove one of them");
	c->interval = raw->every.at ? raw->every.number
				    : (GN_SEC * GN_DECIMAL_ONE + raw->rate.number - 1) / raw->rate.number;
	if (gn_has_transactions(c) && !raw->rate.at && !raw->every.at)
		c->interval = GN_SEC / TRANSACTION_RATE;
	c->timeout = raw->timeout.number;
	c->stall = raw->stall.number;
	c->start = raw->start.number;
	c->until = raw->until.at ? raw->until.number : GN_NEVER;
	const gn_time end = GN_MIN(c->until, t->duration);

	if (raw->api.number || d->p->raw->duration.bad)
		return;
	if (c->start >= end)
		gn_diag_error(d->p->diag, gn_location_of(&raw->start, &raw->raw),
			      "the client would start at %s, but %s ends at %s", GN_AS_DURATION(c->start),
			      end == c->until ? "it" : "the run", GN_AS_DURATION(end));
	else if ((end - c->start) / c->interval > REQUESTS_MAX)
		gn_diag_error(d->p->diag, raw->raw.loc,
			      "the client would send %" PRIu64
			      " requests, but the limit is %d; lower the rate or set \"until\"",
			      (end - c->start) / c->interval, REQUESTS_MAX);
	t->tail = GN_MAX(t->tail, raw->until.at ? end : c->start + c->interval);
}

/* ---- requests ---- */

static void check_variables(struct draft *d, const struct gn_exchange_plan *x, const struct gn_yaml *key)
{
	if (gn_exchange_uses(x, "{VALUE") || gn_exchange_uses(x, "{TARGET") ||
	    gn_exchange_uses(x, "{TARGET_IP"))
		gn_value_error(d->p, key,
			       "$VALUE, $TARGET and $TARGET_IP are replaced in the text and are not in the "
			       "environment; write them without braces");
	else if (gn_exchange_uses(x, "PADDING") &&
		 (x == &d->c->verify.exchange || x == &d->c->workload.operations[GN_OP_READ].exchange))
		gn_value_error(
			d->p, key,
			"a read cannot know the $PADDING of a write; keep it out of the keys, and remove it here");
	else if (d->c->workload.model && (gn_exchange_uses(x, "{KEY") || gn_exchange_uses(x, "{OLD")))
		gn_value_error(
			d->p, key,
			"$KEY and $OLD are replaced in the text and are not in the environment; write them "
			"without braces");
	else if (gn_exchange_uses_target(x) && !d->raw->target.at)
		gn_key_error(
			d->p, key,
			"the request goes to $TARGET, but the client has no target; add the key \"target\"");
}

/* Complete the plan of the client's own request, of an operation or of `verify`. */
static void plan_driver(struct draft *d, const struct gn_raw_exchange *raw, struct gn_exchange_plan *ret)
{
	const struct gn_field *command = &d->raw->exchange.of[GN_EXCHANGE_DRIVER];
	const struct gn_field *own = &raw->of[GN_EXCHANGE_DRIVER];

	d->uses_driver = true;
	ret->kind = GN_EXCHANGE_DRIVER;
	if (!command->at) {
		gn_key_error(d->p, own->at,
			     "the client has no driver; give it the key \"driver\" with a command");
		return;
	}
	gn_planning_command(d->p, command, &ret->command);
	if (gn_exchange_uses_target(&(struct gn_exchange_plan){ .command = ret->command }))
		gn_value_error(
			d->p, command->at,
			"a driver starts once and gets the target with each request; remove the variable");
	ret->text = ret->command ? gn_planning_command_text(d->p, command) : NULL;
	ret->host = d->raw->target.at ? "$TARGET" : NULL;
	if (own->at)
		ret->operation = own == command ? "add" : own->number ? "find" : "read";
}

static void connect_statement(struct draft *d, struct gn_exchange_plan *ret)
{
	const struct gn_field *written = &d->raw->database[ret->kind];
	struct gn_database_plan **database = &d->c->databases[ret->kind];

	if (written->bad)
		return;
	if (!*database) {
		const struct gn_raw_database *raw = written->items;

		*database = gn_exchange_planners[ret->kind]->connect(d->p, raw, "TARGET TARGET_IP");
		if (raw->setup_timeout.at && !raw->setup.at && !gn_has_transactions(d->c))
			gn_yaml_warn(d->p->reader, raw->setup_timeout.at->key_loc,
				     "setup_timeout has no effect without the key \"setup\"; remove it");
	}
	ret->database = *database;
	ret->host = ret->database->host;
	ret->server = ret->database->server;
}

static void report_no_kind(struct draft *d, const struct gn_raw *within)
{
	const bool is_client = within == &d->raw->raw, is_operation = !is_client && d->c->workload.model;
	struct gn_word_list keys = { .n = 0 };

	for (enum gn_transport_kind kind = GN_EXCHANGE_NONE + 1; kind < GN_TRANSPORT_KINDS; kind++)
		if (!is_operation || kind != GN_EXCHANGE_DRIVER)
			gn_word_list_add(&keys, gn_client_kinds[kind].name);
	if (is_client)
		gn_word_list_add(&keys, "api");
	const char *comma = strrchr(keys.text, ',');

	gn_diag_error(d->p->diag, within->loc, "%s needs one of the keys %.*s and%s%s",
		      is_client	     ? "a client"
		      : is_operation ? "an operation"
				     : "verify",
		      (int)(comma - keys.text), keys.text, comma + 1,
		      is_operation ? ", or the client the key \"driver\"" : "");
}

static void plan_exchange(struct draft *d, const struct gn_raw_exchange *raw, const struct gn_raw *within,
			  struct gn_exchange_plan *ret)
{
	gn_planning_exchange(d->p, raw,
			     d->c->workload.model ? "TARGET TARGET_IP KEY VALUE OLD PADDING"
						  : "TARGET TARGET_IP VALUE PADDING",
			     ret);

	if (gn_exchange_planners[ret->kind] && gn_exchange_planners[ret->kind]->connect)
		connect_statement(d, ret);
	if (ret->kind == GN_EXCHANGE_DRIVER ||
	    (!ret->kind && d->c->workload.model && d->raw->exchange.of[GN_EXCHANGE_DRIVER].at))
		plan_driver(d, raw, ret);
	else if (ret->kind)
		check_variables(d, ret, raw->of[ret->kind].at);
	else
		report_no_kind(d, within);
}

static void check_target(struct draft *d)
{
	const struct gn_client_plan *c = d->c;

	if (!c->n_targets || gn_exchange_uses_target(&c->exchange) ||
	    (c->n_targets == 1 && (c->exchange.server == *c->targets || c->exchange.server == GN_NONE)))
		return;
	for (uint32_t f = 0; f < GN_WORKLOAD_FUNCTIONS; f++)
		if (gn_exchange_uses_target(&c->workload.operations[f].exchange))
			return;
	gn_key_error(d->p, d->raw->target.at,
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
		gn_key_error(d->p, d->raw->verify.at, "%s", error);
}

static void plan_requests(struct draft *d)
{
	const struct gn_raw_verify *raw = d->raw->verify.items;
	struct gn_verify_plan *v = &d->c->verify;
	const size_t before = gn_diag_count(d->p->diag);
	plan_exchange(d, &d->raw->exchange, &d->raw->raw, &d->c->exchange);

	if (gn_diag_count(d->p->diag) == before)
		check_target(d);
	if (!raw)
		return;
	plan_exchange(d, &raw->exchange, &raw->raw, &v->exchange);
	v->per_value = gn_exchange_uses(&v->exchange, "VALUE");
	v->found = gn_planning_reply_pattern(d->p, &raw->found);
	v->timeout = raw->timeout.number;
	if (gn_diag_count(d->p->diag) == before)
		check_verify(d, raw);
}

/* ---- workloads ---- */

/* Report each key of the client that is among the space-separated @names. */
static void refuse_keys(struct draft *d, const char *names, const char *why)
{
	for (const struct gn_key *k = gn_client_schema.keys; k < gn_client_schema.keys + gn_client_schema.n;
	     k++) {
		const struct gn_yaml *y = gn_field_of(d->raw, k)->at;

		if (y && gn_has_word(names, k->name))
			gn_key_error(d->p, y, "the key \"%s\" %s", k->name, why);
	}
}

/* Report the keys that belong to another model than @own. */
static void refuse_other_models(struct draft *d, const struct gn_consistency_model *own)
{
	for (size_t i = 0; i < gn_client_schema.n; i++) {
		const struct gn_key *k = &gn_client_schema.keys[i];
		const struct gn_yaml *y = gn_field_of(d->raw, k)->at;
		size_t m = 0;

		while (m < GN_N_MODELS && !gn_has_word(gn_models[m].keys, k->name))
			m++;
		if (y && m < GN_N_MODELS && !gn_has_word(own->keys, k->name))
			gn_key_error(d->p, y, "the key \"%s\" needs \"model: %s\"; %s", k->name,
				     gn_models[m].name, own->operations);
	}
}

static struct gn_reply_test plan_reply_test(struct draft *d, const struct gn_exchange_plan *x,
					    const struct gn_field *written)
{
	uint64_t status;

	if (written->at && x->kind == GN_EXCHANGE_HTTP && gn_parse_u64(written->text, &status) &&
	    status >= 200 && status <= 599)
		return (struct gn_reply_test){ .status = (uint16_t)status };
	return (struct gn_reply_test){ .pattern = gn_planning_reply_pattern(d->p, written) };
}

static void plan_value(struct draft *d, const struct gn_raw_value *raw, struct gn_operation_plan *op)
{
	const bool is_set = d->c->workload.model->accumulates;
	const char *error = NULL;

	op->pattern = gn_planning_reply_pattern(d->p, &raw->pattern);
	op->pointer = raw->json.text;
	op->base64 = raw->decode.number;
	if (raw->json.at && raw->pattern.at)
		error = "the keys \"json\" and \"pattern\" exclude each other; remove one of them";
	else if (op->pointer && *op->pointer && *op->pointer != '/')
		error = "a JSON pointer begins with a slash; write it like /kvs/0/value";
	else if (op->pointer && !is_set && (strstr(op->pointer, "/*/") || gn_ends_with(op->pointer, "/*")))
		error = "a register has one value, but * stands for many; write the index of an element, such as 0";
	else if (op->pointer && is_set && !strstr(op->pointer, "/*"))
		error = "a set has many values; write * for the elements, as in /kvs/*/value";
	if (error)
		gn_value_error(d->p, raw->json.at, "%s", error);
}

static bool is_given(struct gn_reply_test test)
{
	return test.pattern || test.status;
}

/* Return what is wrong with the variables of the operation @f, or NULL. */
static const char *variables_error(const struct gn_workload_plan *w, enum gn_op_function f)
{
	const struct gn_operation_plan *op = &w->operations[f];
	struct gn_exchange_plan sent = op->exchange;

	sent.expect = sent.end = NULL;
	if (sent.kind == GN_EXCHANGE_DRIVER)
		return NULL;
	if (w->keys > 1 && !gn_exchange_uses(&sent, "KEY") && !gn_template_uses(op->pointer, "KEY") &&
	    !gn_template_uses(op->pattern, "KEY"))
		return "must name its register; put $KEY into the request, or set \"keys: 1\"";
	if (f == GN_OP_READ &&
	    (gn_exchange_uses(&op->exchange, "VALUE") || gn_template_uses(op->pattern, "VALUE")))
		return "has no $VALUE; to find the value in the reply, use the key \"value\" with a group such as (gn\\w+)";
	if (f != GN_OP_READ && !gn_exchange_uses(&sent, "VALUE"))
		return "must send the new value; put $VALUE into the request";
	if (f == GN_OP_CAS && !gn_exchange_uses(&sent, "OLD"))
		return "must send the value to compare with; put $OLD into the request";
	return f != GN_OP_CAS && gn_exchange_uses(&op->exchange, "OLD")
		       ? "has no $OLD, which only cas compares; remove it"
		       : NULL;
}

/* Return why the replies to the operation @f could be misunderstood, or NULL. */
static const char *replies_error(const struct gn_operation_plan *op, enum gn_op_function f)
{
	const struct gn_exchange_plan *x = &op->exchange;
	const bool has_tests = is_given(op->failed) || is_given(op->rejected);

	if (gn_client_kinds[x->kind].interprets_replies)
		return has_tests || op->pointer || op->pattern || op->base64
			       ? "needs no \"value\", \"failed\" or \"rejected\" with a driver or SQL; remove the key"
			       : NULL;
	if (x->kind == GN_EXCHANGE_TCP && !x->end && !x->resp && (f == GN_OP_READ || has_tests))
		return "must know when a TCP reply is complete; add \"end: " GN_END_RESP
		       "\" to \"tcp\" for Redis, or \"end\" with a regular expression";
	if (f != GN_OP_READ && accepts_errors(x))
		return "would take an error message for a success; give it the key \"expect\"";
	if (f == GN_OP_READ && !op->pointer && !op->pattern && !x->expect && !x->resp)
		return "would take an error message for a value; give it the key \"value\" or \"expect\"";
	if (f == GN_OP_CAS && !is_given(op->rejected))
		return "must recognize a failed comparison; set \"rejected\" to a pattern or an HTTP status";
	return NULL;
}

static void plan_operation(struct draft *d, enum gn_op_function f)
{
	const struct gn_field *written = &d->raw->operation[f];
	const struct gn_raw_operation *raw = written->items;
	struct gn_operation_plan *op = &d->c->workload.operations[f];
	const size_t before = gn_diag_count(d->p->diag);

	plan_exchange(d, &raw->exchange, &raw->raw, &op->exchange);
	op->weight = raw->weight.at ? (uint32_t)raw->weight.number : 1;
	op->failed = plan_reply_test(d, &op->exchange, &raw->failed);
	op->rejected = plan_reply_test(d, &op->exchange, &raw->rejected);
	if (raw->value.items)
		plan_value(d, raw->value.items, op);
	if (!d->c->exchange.kind)
		d->c->exchange = op->exchange;
	if (gn_diag_count(d->p->diag) > before)
		return;
	const char *error = variables_error(&d->c->workload, f);

	if (error || (error = replies_error(op, f)))
		gn_key_error(d->p, written->at, "%s %s", gn_op_function_name(f), error);
}

/* Each read of a set returns all values, so frequent reads would make the traffic grow quadratically. */
static void weigh_set(struct draft *d)
{
	const struct gn_raw_operation *read = d->raw->operation[GN_OP_READ].items,
				      *add = d->raw->operation[GN_OP_ADD].items;

	if (read && add && !read->weight.at && !add->weight.at)
		d->c->workload.operations[GN_OP_ADD].weight =
			(uint32_t)GN_MAX(GN_SEC / d->c->interval, 10u) - 1;
}

/* A transaction that only reads counts as a read, and any other as a write. */
static void plan_transactions(struct draft *d)
{
	static const struct gn_raw_exchange none;
	const struct gn_raw_client *raw = d->raw;
	struct gn_workload_plan *w = &d->c->workload;
	struct gn_exchange_plan *x = &d->c->exchange;

	gn_planning_exchange(d->p, &none, "", x);
	if (raw->exchange.of[GN_EXCHANGE_DRIVER].at) {
		plan_driver(d, &none, x);
	} else if (!raw->isolation.at) {
		gn_key_error(
			d->p, raw->model.at,
			"transactions need the key \"isolation\" for PostgreSQL, or \"driver\" for another database");
	} else {
		x->kind = GN_EXCHANGE_SQL;
		x->text = "transactions";
		x->is_atomic = true;
		connect_statement(d, x);
		if (x->database)
			gn_planning_lists_table(d->p, d->c->databases[x->kind]);
		check_variables(d, x, raw->isolation.at);
	}
	x->operation = "txn";
	if (raw->isolation.at) {
		char *level = gn_arena_format(&d->p->arena, "%s", raw->isolation.text);

		if (strchr(level, '-'))
			*strchr(level, '-') = ' ';
		x->isolation = level;
	}
	w->keys = raw->keys.at ? w->keys : LISTS;
	w->operations[GN_OP_READ] = (struct gn_operation_plan){ *x, .weight = 1 };
	w->operations[GN_OP_WRITE] = (struct gn_operation_plan){ *x, .weight = 3 };
}

#define KEY_OF_KIND(id, key, ...) key " "

static void plan_workload(struct draft *d)
{
	const struct gn_raw_client *raw = d->raw;
	struct gn_workload_plan *w = &d->c->workload;
	const size_t before = gn_diag_count(d->p->diag);

	w->history = raw->history.at ? raw->history.text : w->model->name;
	w->keys = gn_has_word(w->model->keys, "keys") ? (uint32_t)raw->keys.number : 1;
	while (!d->p->t.clients[w->history_id].workload.model ||
	       strcmp(d->p->t.clients[w->history_id].workload.history, w->history))
		w->history_id++;
	refuse_keys(d, GN_CLIENT_KINDS(KEY_OF_KIND, GN_NO_ROW) "expect",
		    w->model->has_transactions
			    ? "does not apply to transactions, which gossipnet generates; remove it"
			    : "belongs to an operation; move it into read, write, cas or add");
	refuse_keys(d, "verify",
		    "is not needed with \"model\", because every replica is read at the end; remove it");
	refuse_other_models(d, w->model);
	if (gn_diag_count(d->p->diag) > before)
		return;
	if (w->model->has_transactions)
		plan_transactions(d);
	for (enum gn_op_function f = 0; f < GN_WORKLOAD_FUNCTIONS; f++)
		if (raw->operation[f].items)
			plan_operation(d, f);
	weigh_set(d);
	if (gn_diag_count(d->p->diag) > before)
		return;
	if (raw->operation[GN_OP_CAS].at && !raw->operation[GN_OP_READ].at && !raw->operation[GN_OP_WRITE].at)
		gn_key_error(
			d->p, raw->operation[GN_OP_CAS].at,
			"cas compares with a value that the client has read or written; add the key \"read\" or \"write\"");
	else if (!d->c->exchange.kind)
		gn_key_error(d->p, raw->model.at,
			     "the client has no operation; add the keys \"read\" and \"%s\"",
			     gn_op_function_name(w->model->change));
	else
		check_target(d);
}

/* ---- histories ---- */

/* The clients, once all have been planned without errors. */
struct clients {
	struct gn_planning *p;
	const struct gn_raw_client *raw;
	struct gn_client_plan *of;
	uint32_t n;
};

static void add_replicas(uint32_t *replicas, uint32_t *n, const uint32_t *nodes, uint32_t n_nodes)
{
	memcpy(replicas + *n, nodes, n_nodes * sizeof(*nodes));
	*n = gn_sort_unique_ids(replicas, *n + n_nodes);
}

/* Choose what the client @reader reads at the end. */
static void plan_final_reads(const struct clients *all, uint32_t reader)
{
	const struct gn_raw_final *raw = all->raw[reader].final.items;
	struct gn_workload_plan *w = &all->of[reader].workload;
	const struct gn_exchange_plan *read = &w->operations[GN_OP_READ].exchange;
	uint32_t *replicas, *named, n_named;

	w->final_timeout = raw->timeout.number;
	if (!gn_exchange_uses_target(read)) {
		if (raw->replicas.at)
			gn_key_error(all->p, raw->replicas.at,
				     "read cannot address these replicas; write $TARGET or $TARGET_IP in it");
		w->replicas = read->server == GN_NONE && all->of[reader].n_targets ? all->of[reader].targets
										   : &read->server;
		w->n_replicas = 1;
		return;
	}
	w->replicas = replicas = gn_arena_alloc(&all->p->arena, (all->p->t.n_nodes + GN_CLIENT_TARGETS_MAX) *
									sizeof(*replicas));
	resolve(all->p, &raw->replicas, GN_REGION_PROCESSES, GN_CLIENT_TARGETS_MAX, &named, &n_named);
	add_replicas(replicas, &w->n_replicas, named, n_named);
	for (const struct gn_client_plan *c = all->of; !n_named && c < all->of + all->n; c++) {
		if (!gn_share_history(c, &all->of[reader]))
			continue;
		add_replicas(replicas, &w->n_replicas, c->targets, c->n_targets);
		for (const struct gn_operation_plan *op = c->workload.operations;
		     op < c->workload.operations + GN_WORKLOAD_FUNCTIONS; op++)
			add_replicas(replicas, &w->n_replicas, &op->exchange.server,
				     op->weight && op->exchange.server != GN_NONE);
	}
}

/* Return how well the client @i is suited to read the replicas; 0 if it cannot read. */
static int rank_as_reader(const struct clients *all, uint32_t i)
{
	const struct gn_operation_plan *read = &all->of[i].workload.operations[GN_OP_READ];

	return !read->weight				  ? 0
	       : all->raw[i].final.at			  ? 3
	       : gn_exchange_uses_target(&read->exchange) ? 2
							  : 1;
}

/* The clients of a history turn to new lists at the same times. */
static void plan_key_lifetime(const struct clients *all, struct gn_client_plan *c)
{
	double rate = 0;

	for (const struct gn_client_plan *other = all->of; other < all->of + all->n; other++)
		rate += gn_share_history(other, c) ? other->n_nodes / (double)other->interval : 0;
	c->workload.key_lifetime =
		(gn_dur)GN_MIN(TRANSACTIONS_PER_LIST * c->workload.keys / rate, (double)GN_RUN_MAX);
}

/* Check the history whose first client is @first, and plan its final reads. */
static void plan_history(const struct clients *all, uint32_t first)
{
	const struct gn_workload_plan *w = &all->of[first].workload;
	const enum gn_op_function change = w->model->change;
	uint32_t reader = first;
	bool changes = false;

	for (uint32_t i = first; i < all->n; i++) {
		const struct gn_workload_plan *other = &all->of[i].workload;
		const struct gn_raw_client *raw = &all->raw[i];

		if (!gn_share_history(&all->of[i], &all->of[first]))
			continue;
		if (other->model != w->model || other->keys != w->keys ||
		    strcmp(all->of[i].exchange.isolation ?: "", all->of[first].exchange.isolation ?: "")) {
			gn_diag_error(
				all->p->diag, raw->raw.loc,
				"the clients %s and %s share the history \"%s\", but differ in \"%s\"; make them agree, or set \"history\"",
				all->of[first].name, all->of[i].name, w->history,
				other->model != w->model ? "model"
				: other->keys != w->keys ? "keys"
							 : "isolation");
			return;
		}
		if (raw->final.at &&
		    (!other->operations[GN_OP_READ].weight || (reader != i && all->raw[reader].final.at)))
			gn_key_error(
				all->p, raw->final.at,
				"only one client of a history has \"final\", and it needs \"read\"; remove or move the key");
		if (w->model->has_transactions)
			plan_key_lifetime(all, &all->of[i]);
		changes |= other->operations[change].weight > 0;
		if (rank_as_reader(all, i) > rank_as_reader(all, reader))
			reader = i;
	}
	if (changes && rank_as_reader(all, reader))
		plan_final_reads(all, reader);
	else
		gn_key_error(
			all->p, all->raw[first].model.at,
			"no client of the history \"%s\" has the operation \"%s\", so nothing can be checked; add it",
			w->history, gn_op_function_name(changes ? GN_OP_READ : change));
}

/* ---- clients ---- */

/* Plan a client whose requests the node's program sends and reports. */
static void plan_reported(struct draft *d)
{
	static const struct gn_raw_exchange none;
	struct gn_client_plan *c = d->c;

	for (const struct gn_key *k = gn_client_schema.keys; k < gn_client_schema.keys + gn_client_schema.n;
	     k++) {
		const struct gn_yaml *y = gn_field_of(d->raw, k)->at;

		if (y && !gn_has_word("name node api rate every stall", k->name))
			gn_key_error(
				d->p, y,
				"with \"api: true\", the program sends the requests; remove the key \"%s\"%s",
				k->name,
				gn_has_word("verify model", k->name)
					? ", or replace \"api\" with \"driver\" to have the writes of your code checked"
					: "");
	}
	for (uint32_t i = 0; i < c->n_nodes; i++) {
		if (d->p->nodes[c->nodes[i]].program)
			continue;
		gn_key_error(
			d->p, d->raw->api.at,
			"%s has no program that could report requests; give the node the key \"command\"",
			d->p->nodes[c->nodes[i]].name);
		break;
	}
	c->timeout = 0;
	if (!d->raw->rate.at && !d->raw->every.at)
		c->interval = 0;
	gn_planning_exchange(d->p, &none, "", &c->exchange);
}

static bool has_operations(const struct gn_raw_client *raw)
{
	for (enum gn_op_function f = 0; f < GN_WORKLOAD_FUNCTIONS; f++)
		if (raw->operation[f].at)
			return true;
	return false;
}

static void plan_client(struct gn_planning *p, const struct gn_raw_client *raw, struct gn_client_plan *c)
{
	struct draft d = { .p = p, .raw = raw, .c = c };
	const size_t before = gn_diag_count(p->diag);

	c->name = raw->name.text;
	c->audit = !raw->audit.at      ? GN_AUDIT_IF_CHECKED
		   : raw->audit.number ? GN_AUDIT_ALWAYS
				       : GN_AUDIT_NEVER;
	c->first = gn_client_instances(&p->t);
	for (const struct gn_client_plan *other = p->t.clients; other < c; other++)
		if (!strcmp(other->name, c->name))
			gn_value_error(p, raw->name.at,
				       "there is already a client \"%s\"; choose another name", c->name);
	if (!raw->api.number && (raw->model.at || raw->isolation.at))
		c->workload.model = &gn_models[raw->model.at ? raw->model.number : GN_HISTORY_LIST_APPEND];
	plan_nodes(&d);
	plan_times(&d);
	p->t.n_clients++;
	if (raw->api.number) {
		plan_reported(&d);
	} else if (c->workload.model) {
		plan_workload(&d);
	} else if (has_operations(raw)) {
		gn_diag_error(
			p->diag, raw->raw.loc,
			"a client with operations needs a model; add \"model: register\" or \"model: set\"");
	} else {
		refuse_keys(&d, "keys history final",
			    "applies only to a workload; add \"model\" and operations, or remove the key");
		plan_requests(&d);
	}
	if (gn_diag_count(p->diag) > before)
		return;
	for (enum gn_transport_kind kind = 0; kind < GN_TRANSPORT_KINDS; kind++) {
		const struct gn_yaml *y = raw->database[kind].at;

		if (y && !c->databases[kind] && gn_has_transactions(c))
			gn_yaml_warn(p->reader, y->key_loc, "\"%s\" has no effect with a driver; remove it",
				     y->key);
		else if (y && !c->databases[kind])
			gn_yaml_warn(p->reader, y->key_loc,
				     "\"%s\" has no effect without the key \"%s\"; remove it", y->key,
				     gn_client_kinds[kind].name);
	}
	if (raw->exchange.of[GN_EXCHANGE_DRIVER].at && !d.uses_driver)
		gn_yaml_warn(
			p->reader, raw->exchange.of[GN_EXCHANGE_DRIVER].at->key_loc,
			"\"driver\" has no effect, because each operation has its own request; remove it");
}

bool gn_client_is_audited(const struct gn_topology *t, const struct gn_client_plan *c)
{
	if (c->audit != GN_AUDIT_IF_CHECKED)
		return c->audit == GN_AUDIT_ALWAYS;
	for (const struct gn_check *k = t->checks; k < t->checks + t->n_checks; k++) {
		if (!gn_check_concerns_requests(k) &&
		    !(gn_check_concerns_data(k) && gn_topology_has(t, k->kind->needs, c->name)))
			continue;
		for (const struct gn_client_plan *named = t->clients; named < t->clients + t->n_clients;
		     named++)
			if ((named == c || gn_share_history(named, c)) &&
			    (!k->subject || !strcmp(k->subject, named->name)))
				return true;
	}
	return false;
}

static void share_connections(struct gn_client_plan *all, uint32_t n, enum gn_transport_kind kind)
{
	uint32_t instances = 0;

	for (uint32_t i = 0; i < n; i++)
		instances += all[i].databases[kind] ? all[i].n_nodes : 0;
	for (uint32_t i = 0; i < n; i++) {
		struct gn_database_plan *database = all[i].databases[kind];

		if (database && !database->connections)
			database->connections = GN_MAX(database->shared / GN_MAX(instances, 1u), 1u);
	}
}

void gn_planning_clients(struct gn_planning *p)
{
	const struct gn_field *list = &p->raw->clients;
	const struct gn_raw_client *entries = list->items;

	if (!list->n || list->bad || p->nodes_missing)
		return;
	if (p->t.ideal || list->n > GN_CLIENT_INSTANCES_MAX) {
		gn_key_error(p, list->at,
			     p->t.ideal ? "clients require a topology with links or a \"network\" section"
					: "too many clients; the limit is 4096");
		return;
	}
	struct gn_client_plan *all = gn_arena_alloc(&p->arena, list->n * sizeof(*all));
	const size_t before = gn_diag_count(p->diag);

	p->t.clients = all;
	for (uint32_t i = 0; i < list->n; i++)
		if (!entries[i].raw.bad)
			plan_client(p, &entries[i], &all[p->t.n_clients]);
	for (enum gn_transport_kind kind = 0; kind < GN_TRANSPORT_KINDS; kind++)
		share_connections(all, p->t.n_clients, kind);
	if (p->t.n_clients < list->n || gn_diag_count(p->diag) > before)
		return;
	for (uint32_t i = 0; i < list->n; i++)
		if (all[i].workload.model && all[i].workload.history_id == i)
			plan_history(&(struct clients){ p, entries, all, list->n }, i);
}

/* Set the server of @x if its host is a further name of the same single node in all nodes of the client. */
static void identify_server(struct gn_planning *p, const struct gn_raw_client *raw,
			    const struct gn_client_plan *c, struct gn_exchange_plan *x)
{
	const struct gn_topology *t = &p->t;
	char in_url[GN_URL_HOST_SIZE];
	const char *host = x->url && !gn_url_parse(x->url, in_url) ? in_url : x->host;

	if (!host || strchr(host, '$') || x->server != GN_NONE)
		return;
	x->server = gn_node_of_host(t, *c->nodes, host);
	if (host == in_url && x->server != GN_NONE && x->server != *c->nodes &&
	    gn_ends_with(host, ".localhost")) {
		gn_yaml_warn(
			p->reader, raw->name.at->key_loc,
			"an HTTP request to %s stays in the client's own node; write %s in the URL, and %s in the header Host",
			host, t->nodes[x->server].name, host);
		x->server = GN_NONE;
	}
	for (uint32_t i = 1; x->server != GN_NONE && i < c->n_nodes; i++)
		if (gn_group_of(t, c->nodes[i]) != gn_group_of(t, c->nodes[i - 1]) &&
		    gn_node_of_host(t, c->nodes[i], host) != x->server)
			x->server = GN_NONE;
}

/* A request to 0.0.0.0 would reach the client's own node. */
void gn_planning_client_addresses(struct gn_planning *p)
{
	const struct gn_raw_client *entries = p->raw->clients.items;

	for (uint32_t i = 0; i < p->t.n_clients; i++) {
		const struct gn_client_plan *c = &p->t.clients[i];
		bool uses_ip = false;

		for (uint32_t k = 0; k < GN_CLIENT_EXCHANGES; k++) {
			identify_server(p, &entries[i], c,
					(struct gn_exchange_plan *)gn_client_exchange(c, k));
			uses_ip |= gn_exchange_uses(gn_client_exchange(c, k), "TARGET_IP");
		}
		for (uint32_t k = 0; uses_ip && k < c->n_targets + c->workload.n_replicas; k++) {
			const uint32_t node =
				k < c->n_targets ? c->targets[k] : c->workload.replicas[k - c->n_targets];
			struct gn_node_variables v;

			if (node == GN_NONE)
				continue;
			gn_node_variables(&p->t, node, &v);
			if (strcmp(v.ip, "0.0.0.0"))
				continue;
			gn_value_error(p, entries[i].target.at,
				       "%s has no static address for $TARGET_IP; give it one, or use $TARGET",
				       p->nodes[node].name);
			break;
		}
	}
}
