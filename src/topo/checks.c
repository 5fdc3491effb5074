/* SPDX-License-Identifier: MIT */
/* Plans `checks:`. With `strict: false`, a check that names a missing node is not an error; it fails when
 * it runs. */
#include <string.h>

#include "config/check_keys.h"
#include "topo/check.h"
#include "topo/clients/client.h"
#include "topo/planning.h"
#include "topo/states.h"

enum { CHECKS_MAX = 1000 };

static const char *const phrases[GN_CLAIMS] = {
	[GN_CLAIM_REACHES] = "reaches",
	[GN_CLAIM_DOES_NOT_REACH] = "does not reach",
	[GN_CLAIM_HAS_ADDRESS] = "has an address in",
	[GN_CLAIM_SAME_NETWORK] = "is in one network with",
	[GN_CLAIM_SAME_VLAN] = "is in one VLAN with",
	[GN_CLAIM_DIFFERENT_VLAN] = "is in another VLAN than",
	[GN_CLAIM_MAX_OUTAGE] = "longest outage",
	[GN_CLAIM_MAX_DOWNTIME] = "downtime",
	[GN_CLAIM_MAX_ERROR_RATE] = "error rate",
	[GN_CLAIM_MAX_LATENCY] = "latency p",
	[GN_CLAIM_MAX_LOST_WRITES] = "lost writes",
	[GN_CLAIM_AGREE_WITHIN] = "time to agree",
	[GN_CLAIM_MAX_NEEDLESS_ELECTIONS] = "needless elections",
};

struct draft {
	struct gn_planning *p;
	const struct gn_raw_check *raw;
	struct gn_check *check;
	struct gn_word_list path;
};

/* Mark the check as always failing because of the node @name, and return GN_NONE. @what follows the name
 * in the message. */
static uint32_t fail_check(struct draft *d, const struct gn_field *name, const char *what, const char *remedy)
{
	if (d->p->raw->strict.number)
		gn_diag_error(d->p->diag, name->at->loc, "%s %s; %s", name->text, what, remedy);
	if (!d->check->failure_reason)
		d->check->failure_reason = gn_arena_format(&d->p->arena, "%s %s", name->text, what);
	d->p->diag->no_memory |= !d->check->failure_reason;
	return GN_NONE;
}

static uint32_t find_node(struct draft *d, const struct gn_field *name)
{
	const uint32_t node = gn_topology_find(&d->p->t, name->text);

	if (node != GN_NONE)
		return node;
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
	const struct gn_schema *s = &gn_check_schema;
	struct gn_word_list words = { .n = 0 };
	unsigned n = 0;

	for (enum gn_claim c = 0; c < GN_CLAIMS; c++) {
		gn_word_list_add(&words, s->keys[c].name);
		if (d->raw->claim[c].at && !n++)
			d->check->claim = c;
	}
	if (n != 1)
		gn_diag_error(d->p->diag, d->raw->raw.loc, "a check needs exactly one of %s", words.text);
	for (const struct gn_key *k = s->keys; n == 1 && k < s->keys + s->n; k++) {
		const struct gn_yaml *y = gn_field_of(d->raw, k)->at;

		if (y && k->verbs && !(k->verbs & 1u << d->check->claim))
			gn_diag_error(d->p->diag, y->key_loc, "a %s check does not accept the key %s",
				      s->keys[d->check->claim].name, k->name);
		if (!y && k->needed & 1u << d->check->claim) {
			gn_diag_error(d->p->diag, d->raw->raw.loc, "a %s check needs the key %s",
				      s->keys[d->check->claim].name, k->name);
			return false;
		}
	}
	return n == 1;
}

static void read_network(struct draft *d, const struct gn_field *f, const char *others)
{
	if (f->at && !gn_ip_parse(f->text, &d->check->network))
		gn_diag_error(d->p->diag, f->at->loc,
			      "invalid network \"%s\": expected %sa prefix such as 10.0.1.0/24", f->text,
			      others);
}

/* Read the expected path, which may include the two endpoints. */
static int read_path(struct draft *d, const char *to)
{
	const struct gn_field *names = d->raw->path.items;
	const uint32_t n = d->raw->path.n;
	uint32_t *path = gn_arena_alloc(&d->p->arena, (n + 1) * sizeof(*path));

	for (uint32_t i = 0; path && i < n; i++) {
		if ((i == 0 && !strcmp(names[i].text, d->raw->node.text)) ||
		    (i == n - 1 && !strcmp(names[i].text, to)))
			continue;
		gn_word_list_add(&d->path, names[i].text);
		path[d->check->n_path++] = find_node(d, &names[i]);
	}
	d->check->path = path;
	return path ? 0 : -ENOMEM;
}

static const char *make_title(struct draft *d, const char *object)
{
	const struct gn_check *c = d->check;
	const char *node = d->raw->node.text, *address = d->raw->address.at ? d->raw->address.text : "";
	const char *by = c->n_path ? " by " : " directly";

	if (c->claim == GN_CLAIM_HAS_ADDRESS && !c->network.family)
		return gn_arena_format(&d->p->arena, "%s has a private address", node);
	if (c->claim == GN_CLAIM_HAS_ADDRESS && !strchr(object, '/'))
		return gn_arena_format(&d->p->arena, "%s has the address %s", node, object);
	return gn_arena_format(&d->p->arena, "%s %s %s%s%s%s%s", node, phrases[c->claim], object,
			       *address ? " at " : "", address, c->path ? by : "", d->path.text);
}

/* ---- bounds on the figures of a service ---- */

static bool has_client(const struct gn_topology *t, const char *name, bool verifying)
{
	for (const struct gn_client_plan *c = t->clients; c && c < t->clients + t->n_clients; c++)
		if ((!name || !strcmp(c->name, name)) && (!verifying || c->verify.exchange.kind))
			return true;
	return false;
}

static bool has_state(const struct gn_topology *t, const char *name, uint32_t max_leaders)
{
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++) {
		const struct gn_program *program = t->nodes[v].program;

		for (uint32_t i = 0; program && i < program->n_states; i++)
			if ((!name || !strcmp(program->states[i].name, name)) &&
			    program->states[i].leaders <= max_leaders)
				return true;
	}
	return false;
}

bool gn_has_state(const struct gn_topology *t, const char *name)
{
	return has_state(t, name, UINT32_MAX);
}

static bool concerns_state(const struct gn_check *c)
{
	return c->claim == GN_CLAIM_AGREE_WITHIN || c->claim == GN_CLAIM_MAX_NEEDLESS_ELECTIONS;
}

/* Refuse a check that would have nothing to measure. */
static void check_subject(struct draft *d, const struct gn_field *subject, const struct gn_field *bound)
{
	const struct gn_check *c = d->check;
	const struct gn_field key = { .at = bound->at, .text = gn_check_schema.keys[c->claim].name };

	if (concerns_state(c) && !gn_has_state(&d->p->t, NULL))
		fail_check(d, &key, "needs nodes with a state", "add the key state to the nodes");
	else if (concerns_state(c) && !gn_has_state(&d->p->t, c->subject))
		fail_check(d, subject, "is not the name of a state",
			   "use the name of an entry of a node's key state");
	else if (c->claim == GN_CLAIM_MAX_NEEDLESS_ELECTIONS && !has_state(&d->p->t, c->subject, 1))
		fail_check(d, &key, "needs a role with a single leader",
			   "remove the check, or give each group that elects a leader its own state");
	else if (concerns_state(c))
		return;
	else if (!has_client(&d->p->t, NULL, false))
		fail_check(d, &key, "needs a client", "add one to clients");
	else if (!has_client(&d->p->t, c->subject, false))
		fail_check(d, subject, "is not a client", "use the name of an entry of clients");
	else if (c->claim == GN_CLAIM_MAX_LOST_WRITES && !has_client(&d->p->t, c->subject, true))
		fail_check(d, &key, "needs a client that reads its writes back",
			   "add the key verify to the client");
}

static int plan_bound(struct draft *d)
{
	const struct gn_raw_check *raw = d->raw;
	struct gn_check *c = d->check;
	const struct gn_field *bound = &raw->claim[c->claim];
	const struct gn_field *subject = concerns_state(c) ? &raw->state : &raw->client;
	char percentile[24] = "";

	c->subject = subject->at ? subject->text : NULL;
	c->bound = (double)bound->number / (c->claim == GN_CLAIM_MAX_ERROR_RATE ? 1e6 : 1);
	c->percentile = (uint32_t)(raw->percentile.number / 100);
	check_subject(d, subject, bound);
	if (c->claim == GN_CLAIM_MAX_LATENCY)
		snprintf(percentile, sizeof(percentile), "%g", c->percentile / 1e4);
	c->title = raw->title.at ? raw->title.text
				 : gn_arena_format(&d->p->arena, "%s%s%s%s at most %s",
						   c->subject ? c->subject : "", c->subject ? ": " : "",
						   phrases[c->claim], percentile, bound->at->text);
	if (c->claim == GN_CLAIM_MAX_NEEDLESS_ELECTIONS && !raw->title.at && !bound->number)
		c->title = gn_arena_format(&d->p->arena, "%s%sno leader is deposed needlessly",
					   c->subject ? c->subject : "", c->subject ? ": " : "");
	return c->title ? 0 : -ENOMEM;
}

/* ---- properties that must hold eventually ---- */

static const struct {
	const char *title, *needs, *remedy;
} eventuals[GN_EVENTUALS] = {
	{ "every event reaches every live node", "needs an event", "add one to events" },
	{ "all members agree in the end", "needs a membership protocol or nodes with a state",
	  "use a protocol such as swim, or add the key state to the nodes" },
	{ "the clients' requests succeed again", "needs a client", "add one to clients" },
};

bool gn_has_membership(const struct gn_topology *t)
{
	if (!t->gossip.n_members || !t->gossip.protocol || t->gossip.by_programs)
		return false;
	const struct gn_cluster cluster = gn_cluster_of(t);

	return gn_tracks_membership(t->gossip.protocol, &cluster);
}

bool gn_eventual_applies(const struct gn_topology *t, enum gn_eventual e)
{
	if (e == GN_EVENTUALLY_AGREED)
		return gn_has_membership(t) || gn_has_state(t, NULL);
	return e == GN_EVENTUALLY_INFORMED ? t->n_events : t->n_clients;
}

bool gn_checks_eventually(const struct gn_topology *t, enum gn_eventual e)
{
	for (uint32_t i = 0; i < t->n_checks; i++)
		if (t->checks[i].claim == GN_CLAIM_EVENTUALLY && t->checks[i].eventual == e)
			return true;
	return false;
}

/* Read the key `client` or `state`, which only the property @owner accepts. */
static void read_restriction(struct draft *d, const struct gn_field *f, const char *key,
			     enum gn_eventual owner)
{
	if (f->at && d->check->eventual != owner)
		gn_diag_error(d->p->diag, f->at->key_loc,
			      "the check \"eventually: %s\" does not accept the key %s",
			      d->raw->claim[GN_CLAIM_EVENTUALLY].at->text, key);
	else if (f->at)
		d->check->subject = f->text;
}

static int plan_eventual(struct draft *d)
{
	const struct gn_raw_check *raw = d->raw;
	const struct gn_field *value = &raw->claim[GN_CLAIM_EVENTUALLY];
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
	else if (c->subject && e == GN_EVENTUALLY_AGREED && !gn_has_state(t, c->subject))
		fail_check(d, &raw->state, "is not the name of a state",
			   "use the name of an entry of a node's key state");
	else if (c->subject && e == GN_EVENTUALLY_SERVED && !has_client(t, c->subject, false))
		fail_check(d, &raw->client, "is not a client", "use the name of an entry of clients");
	c->title = raw->title.at ? raw->title.text
				 : gn_arena_format(&d->p->arena, "%s%s%s", c->subject ? c->subject : "",
						   c->subject ? ": " : "", eventuals[e].title);
	return c->title ? 0 : -ENOMEM;
}

/* ---- all checks ---- */

bool gn_planning_has_live_checks(const struct gn_planning *p)
{
	const struct gn_raw_check *entries = p->raw->checks.items;

	for (uint32_t i = 0; i < p->raw->checks.n; i++)
		if (!entries[i].claim[GN_CLAIM_EVENTUALLY].at)
			return true;
	return false;
}

bool gn_planning_is_checked(const struct gn_planning *p)
{
	return p->raw->checks.n ? gn_planning_has_live_checks(p) : p->raw->checks.at != NULL;
}

static int plan_check(struct draft *d)
{
	const struct gn_raw_check *raw = d->raw;
	struct gn_check *c = d->check;

	if (!read_claim(d))
		return 0;
	const struct gn_field *object = &raw->claim[c->claim];

	c->points = (double)raw->points.number / GN_DECIMAL_ONE;
	c->hint = raw->hint.at ? raw->hint.text : NULL;
	c->has_title = raw->title.at;
	if (c->claim == GN_CLAIM_EVENTUALLY)
		return plan_eventual(d);
	if (c->claim >= GN_CLAIM_MAX_OUTAGE)
		return plan_bound(d);
	c->timeout = raw->timeout.number;
	c->node = find_endpoint(d, &raw->node);
	if (c->claim != GN_CLAIM_HAS_ADDRESS && !strcmp(object->text, raw->node.text))
		gn_diag_error(d->p->diag, object->at->loc,
			      "the check compares %s with itself; name another node", object->text);
	else if (c->claim != GN_CLAIM_HAS_ADDRESS)
		c->other = find_endpoint(d, object);
	else if (strcmp(object->text, "private"))
		read_network(d, object, "\"private\" or ");
	read_network(d, &raw->address, "");
	if (raw->path.at && read_path(d, object->text))
		return -ENOMEM;
	c->title = raw->title.at ? raw->title.text : make_title(d, object->text);
	return c->title ? 0 : -ENOMEM;
}

int gn_planning_checks(struct gn_planning *p)
{
	const struct gn_field *list = &p->raw->checks;
	const struct gn_raw_check *entries = list->items;

	if (p->t.ideal && gn_planning_has_live_checks(p))
		gn_diag_error(p->diag, list->at->key_loc,
			      "checks require a topology with links or a \"network\" section");
	if (list->n > CHECKS_MAX)
		gn_diag_error(p->diag, list->at->key_loc,
			      "the topology has too many checks: found %u, the limit is %d", list->n,
			      CHECKS_MAX);
	if (!list->n || gn_diag_has_errors(p->diag))
		return 0;
	struct gn_check *checks = gn_arena_alloc(&p->arena, list->n * sizeof(*checks));
	int r = checks ? 0 : -ENOMEM;

	for (uint32_t i = 0; !r && i < list->n; i++)
		r = plan_check(&(struct draft){ .p = p, .raw = &entries[i], .check = &checks[i] });
	p->t.checks = checks;
	p->t.n_checks = list->n;
	return r;
}
