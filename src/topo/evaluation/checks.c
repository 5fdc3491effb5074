/* SPDX-License-Identifier: MIT */
/* Plans `checks:`. With `strict: false`, a check that names a missing node is not an error; it fails when
 * it runs. */
#include <string.h>

#include "config/check_keys.h"
#include "topo/check.h"
#include "topo/evaluation/evaluation.h"

enum { CHECKS_MAX = 1000 };

struct draft {
	struct gn_planning *p;
	const struct gn_raw_check *raw;
	struct gn_check *check;
	const struct gn_key *key; /* of the assertion */
	const struct gn_field *value;
	struct gn_word_list path;
};

/* Mark the check as always failing because of the node @name, and return GN_NONE. @what follows the name
 * in the message. */
static uint32_t fail_check(struct draft *d, const struct gn_field *name, const char *what, const char *remedy)
{
	if (d->p->raw->strict.number)
		gn_value_error(d->p, name->at, "%s %s; %s", name->text, what, remedy);
	if (!d->check->failure_reason)
		d->check->failure_reason = gn_arena_format(&d->p->arena, "%s %s", name->text, what);
	return GN_NONE;
}

static uint32_t find_node(struct draft *d, const struct gn_field *name)
{
	const uint32_t node = gn_topology_find(&d->p->t, name->text);

	if (node != GN_NONE)
		return gn_network_owner(&d->p->t, node);
	if (gn_names_find(&d->p->names, name->text))
		return fail_check(d, name, "is a group", "name one of its members");
	return fail_check(d, name, "is missing", "add it to nodes, or name another node");
}

static uint32_t find_endpoint(struct draft *d, const struct gn_field *name)
{
	const uint32_t node = find_node(d, name);

	if (node != GN_NONE && gn_bridges(d->p->nodes[node].kind))
		return fail_check(d, name, "is not a host or router",
				  "switches and hubs can appear only in a check's path");
	if (node != GN_NONE && !d->p->nodes[node].n_ports)
		return fail_check(d, name, "has no link", "connect it to the network");
	return node;
}

/* Determine which assertion the check makes. Return false unless it makes exactly one. */
static bool read_claim(struct draft *d)
{
	const struct gn_key *const keys = gn_check_schema.keys, *const end = keys + gn_check_schema.n;
	struct gn_word_list words = { .n = 0 };
	unsigned n = 0;

	for (const struct gn_key *k = keys; k < end; k++) {
		if (k->check)
			gn_word_list_add(&words, k->name);
		if (k->check && gn_field_of(d->raw, k)->at && !n++)
			d->key = k;
	}
	if (n != 1) {
		gn_diag_error(d->p->diag, d->raw->raw.loc, "a check needs exactly one of %s", words.text);
		return false;
	}
	d->value = gn_field_of(d->raw, d->key);
	d->check->kind = d->key->check;
	if (!d->raw->node.at && gn_has_word(d->check->kind->keys, "node")) {
		gn_diag_error(d->p->diag, d->raw->raw.loc, "a %s check needs the key node", d->key->name);
		return false;
	}
	for (const struct gn_key *k = keys; k < end; k++) {
		const struct gn_yaml *y = gn_field_of(d->raw, k)->at;

		if (y && !k->check && !gn_has_word(d->check->kind->keys, k->name))
			gn_key_error(d->p, y, "a %s check does not accept the key %s", d->key->name, k->name);
	}
	return true;
}

static void read_network(struct draft *d, const struct gn_field *f, const char *others)
{
	if (f->at && !gn_ip_parse(f->text, &d->check->network))
		gn_value_error(d->p, f->at, "invalid network \"%s\": expected %sa prefix such as 10.0.1.0/24",
			       f->text, others);
}

/* Read the expected path, which may include the two endpoints. */
static void read_path(struct draft *d, const char *to)
{
	const struct gn_field *names = d->raw->path.items;
	const uint32_t n = d->raw->path.n;
	uint32_t *path = gn_arena_alloc(&d->p->arena, (n + 1) * sizeof(*path));

	for (uint32_t i = 0; i < n; i++) {
		if ((i == 0 && !strcmp(names[i].text, d->raw->node.text)) ||
		    (i == n - 1 && !strcmp(names[i].text, to)))
			continue;
		gn_word_list_add(&d->path, names[i].text);
		path[d->check->n_path++] = find_node(d, &names[i]);
	}
	d->check->path = path;
}

static const char *make_title(struct draft *d, const char *object)
{
	const struct gn_check *c = d->check;
	const char *node = d->raw->node.text, *address = d->raw->address.at ? d->raw->address.text : "";
	const char *by = c->n_path ? " by " : " directly";

	if (c->kind->claim == GN_CLAIM_HAS_ADDRESS && !c->network.family)
		return gn_arena_format(&d->p->arena, "%s has a private address", node);
	if (c->kind->claim == GN_CLAIM_HAS_ADDRESS && !strchr(object, '/'))
		return gn_arena_format(&d->p->arena, "%s has the address %s", node, object);
	return gn_arena_format(&d->p->arena, "%s %s %s%s%s%s%s", node, c->kind->phrase, object,
			       *address ? " at " : "", address, c->path ? by : "", d->path.text);
}

/* ---- bounds on the metrics of a service ---- */

/* Refuse a key `client` or `state` that names none. */
static void check_subject(struct draft *d, bool of_state)
{
	if (gn_topology_has(&d->p->t, of_state ? GN_WITH_STATE : GN_WITH_CLIENT, d->check->subject))
		return;
	if (of_state)
		fail_check(d, &d->raw->state, "is not the name of a state",
			   "use the name of an entry of a node's key state");
	else
		fail_check(d, &d->raw->client, "is not a client", "use the name of an entry of clients");
}

/* @lack: the usual error and remedy. */
static void report_lack(struct draft *d, const struct gn_field *key, enum gn_prerequisite needs,
			const char *const *lack)
{
	const struct gn_topology *t = &d->p->t;

	if (needs != GN_WITH_LEADER && gn_topology_has(t, GN_WITH_LIST_APPEND, d->check->subject))
		fail_check(d, key, "does not apply to transactions", "use the check isolation");
	else if (needs == GN_WITH_VERIFY && gn_topology_has(t, GN_WITH_REGISTER, d->check->subject))
		fail_check(
			d, key, lack[0],
			"a register overwrites its values, so use \"model: set\" or the check linearizable");
	else
		fail_check(d, key, lack[0], lack[1]);
}

/* A check that would have nothing to measure is refused. */
static const char *plan_bound(struct draft *d)
{
	static const char *const lacks[][2] = {
		[GN_WITH_CLIENT] = { "needs a client", "add one to clients" },
		[GN_WITH_VERIFY] = { "needs a client that reads its writes back",
				     "add the key verify to the client" },
		[GN_WITH_MODEL] = { "needs a client with a model", "add the key model to the client" },
		[GN_WITH_REPLICAS] = { "needs a client with a model that reads several replicas at the end",
				       "list them in the client's key target, or under replicas in its key final" },
		[GN_WITH_STATE] = { "needs nodes with a state", "add the key state to the nodes" },
		[GN_WITH_LEADER] = { "needs a role with a single leader",
				     "remove the check, or give each group that elects a leader its own state" },
	};
	struct gn_check *c = d->check;

	if (d->raw->kind.at && gn_has_word(c->kind->keys, "kind"))
		c->kind = &gn_anomaly_checks[d->raw->kind.number];
	if (d->key->type == GN_TYPE_CHOICE)
		c->kind = &gn_anomaly_checks[gn_guarantee_of_level(d->value->number)];
	const bool of_state = gn_has_word(c->kind->keys, "state");
	const enum gn_prerequisite any = of_state ? GN_WITH_STATE : GN_WITH_CLIENT, needs = c->kind->needs;
	const struct gn_field *subject = of_state ? &d->raw->state : &d->raw->client;
	const struct gn_field key = { .at = d->value->at, .text = d->key->name };
	const char *const *lack =
		gn_prerequisite_model(needs) ? gn_prerequisite_model(needs)->lack : lacks[needs];
	char percentile[24] = "";

	c->subject = subject->at ? subject->text : NULL;
	if (d->key->type != GN_TYPE_BOOL && d->key->type != GN_TYPE_CHOICE)
		c->bound = (double)d->value->number / (d->key->type == GN_TYPE_PERCENT ? 1e6 : 1);
	else if (d->key->type == GN_TYPE_BOOL && !d->value->number)
		gn_value_error(d->p, d->value->at,
			       "\"%s: false\" asserts nothing; use true, or remove the check", d->key->name);
	if (gn_has_word(c->kind->keys, "percentile")) {
		c->percentile = (uint32_t)(d->raw->percentile.number / 100);
		snprintf(percentile, sizeof(percentile), "%g", c->percentile / 1e4);
	}
	if (!gn_topology_has(&d->p->t, any, NULL))
		fail_check(d, &key, lacks[any][0], lacks[any][1]);
	else
		check_subject(d, of_state);
	if (!c->failure_reason && !gn_topology_has(&d->p->t, needs, c->subject))
		report_lack(d, &key, needs, lack);
	if (c->kind->if_zero && !c->bound)
		return c->kind->if_zero;
	return gn_arena_format(&d->p->arena, "%s%s at most %s", c->kind->phrase, percentile,
			       d->value->at->text);
}

/* ---- properties that must hold eventually ---- */

static const struct {
	const char *title, *needs, *remedy;
} eventuals[GN_EVENTUALS] = {
	{ "every event reaches every live node", "needs an event", "add one to events" },
	{ "all members agree in the end", "needs a membership protocol or nodes with a state",
	  "use a protocol such as swim, or add the key state to the nodes" },
	{ "the clients' requests succeed again", "needs a client", "add one to clients" },
	{ "every program is ready or done in the end", "needs a program that can show its progress",
	  "give one the key ready, the key healthcheck or \"expect: exit 0\"" },
};

bool gn_checks_eventually(const struct gn_topology *t, enum gn_eventual e)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		if (t->checks[i].kind && t->checks[i].kind->claim == GN_CLAIM_EVENTUALLY &&
		    t->checks[i].eventual == e)
			return true;
	return false;
}

/* Read the key `client` or `state`, which only the property @owner accepts. */
static void read_restriction(struct draft *d, const struct gn_field *f, const char *key,
			     enum gn_eventual owner)
{
	if (f->at && d->check->eventual != owner)
		gn_key_error(d->p, f->at, "the check \"eventually: %s\" does not accept the key %s",
			     d->value->at->text, key);
	else if (f->at)
		d->check->subject = f->text;
}

static const char *plan_eventual(struct draft *d)
{
	const struct gn_raw_check *raw = d->raw;
	const struct gn_field *value = d->value;
	const struct gn_topology *t = &d->p->t;
	struct gn_check *c = d->check;
	const enum gn_eventual e = c->eventual = (enum gn_eventual)value->number;
	char key[32];

	snprintf(key, sizeof(key), "\"eventually: %s\"", value->at->text);
	read_restriction(d, &raw->state, "state", GN_EVENTUALLY_AGREED);
	read_restriction(d, &raw->client, "client", GN_EVENTUALLY_SERVED);
	if (!gn_eventual_applies(t, e))
		fail_check(d, &(struct gn_field){ .at = value->at, .text = key }, eventuals[e].needs,
			   eventuals[e].remedy);
	else if (c->subject)
		check_subject(d, e == GN_EVENTUALLY_AGREED);
	return eventuals[e].title;
}

/* ---- all checks ---- */

static const char *plan_network(struct draft *d)
{
	const struct gn_raw_check *raw = d->raw;
	const struct gn_field *object = d->value;
	struct gn_check *c = d->check;

	c->timeout = raw->timeout.number;
	c->node = find_endpoint(d, &raw->node);
	if (c->kind->claim != GN_CLAIM_HAS_ADDRESS && !strcmp(object->text, raw->node.text))
		gn_value_error(d->p, object->at, "the check compares %s with itself; name another node",
			       object->text);
	else if (c->kind->claim != GN_CLAIM_HAS_ADDRESS)
		c->other = find_endpoint(d, object);
	else if (strcmp(object->text, "private"))
		read_network(d, object, "\"private\" or ");
	read_network(d, &raw->address, "");
	if (raw->path.at)
		read_path(d, object->text);
	return make_title(d, object->text);
}

static void plan_check(struct draft *d)
{
	const struct gn_raw_check *raw = d->raw;
	struct gn_check *c = d->check;

	if (!read_claim(d))
		return;
	c->points = (double)raw->points.number / GN_DECIMAL_ONE;
	c->hint = raw->hint.at ? raw->hint.text : NULL;
	c->has_title = raw->title.at;
	c->title = c->kind->claim == GN_CLAIM_EVENTUALLY ? plan_eventual(d)
		   : c->kind->claim == GN_CLAIM_BOUND	 ? plan_bound(d)
							 : plan_network(d);
	if (c->has_title)
		c->title = raw->title.text;
	else if (c->subject)
		c->title = gn_arena_format(&d->p->arena, "%s: %s", c->subject, c->title);
}

void gn_planning_checks(struct gn_planning *p)
{
	const struct gn_field *list = &p->raw->checks;
	const struct gn_raw_check *entries = list->items;

	if (p->t.ideal && gn_planning_has_live_checks(p))
		gn_key_error(p, list->at, "checks require a topology with links or a \"network\" section");
	if (list->n > CHECKS_MAX)
		gn_key_error(p, list->at, "the topology has too many checks: found %u, the limit is %d",
			     list->n, CHECKS_MAX);
	if (!list->n || gn_diag_has_errors(p->diag))
		return;
	struct gn_check *checks = gn_arena_alloc(&p->arena, list->n * sizeof(*checks));

	for (uint32_t i = 0; i < list->n; i++)
		plan_check(&(struct draft){ .p = p, .raw = &entries[i], .check = &checks[i] });
	p->t.checks = checks;
	p->t.n_checks = list->n;
}
