/* SPDX-License-Identifier: MIT */
/* `checks:`. With `strict: false` one that names what is not there is no mistake, but fails. */
#include <string.h>

#include "config/check_keys.h"
#include "topo/check.h"
#include "topo/planning.h"

enum { CHECKS_MAX = 1000 };

static const char *const phrases[GN_CLAIMS] = {
	[GN_CLAIM_REACHES] = "reaches",
	[GN_CLAIM_DOES_NOT_REACH] = "does not reach",
	[GN_CLAIM_HAS_ADDRESS] = "has an address in",
	[GN_CLAIM_SAME_NETWORK] = "is in one network with",
	[GN_CLAIM_SAME_VLAN] = "is in one VLAN with",
	[GN_CLAIM_DIFFERENT_VLAN] = "is in another VLAN than",
};

struct draft {
	struct gn_planning *p;
	const struct gn_raw_check *raw;
	struct gn_check *check;
	struct gn_list path;
};

/* @what: follows the name. Return: GN_NONE. */
static uint32_t give_up(struct draft *d, const struct gn_field *name, const char *what, const char *remedy)
{
	if (d->p->raw->strict.number)
		gn_mistake_at(d->p->report, name->at->place, "%s %s: %s", name->text, what, remedy);
	if (!d->check->hopeless)
		d->check->hopeless = gn_arena_format(&d->p->arena, "%s %s", name->text, what);
	d->p->report->no_memory |= !d->check->hopeless;
	return GN_NONE;
}

static uint32_t find_node(struct draft *d, const struct gn_field *name)
{
	const uint32_t node = gn_topology_find(&d->p->t, name->text);

	if (node != GN_NONE)
		return node;
	if (gn_names_find(&d->p->names, name->text))
		return give_up(d, name, "is a group", "name one of its members");
	return give_up(d, name, "is missing", "add it to nodes, or name another");
}

static uint32_t find_end(struct draft *d, const struct gn_field *name)
{
	const uint32_t node = find_node(d, name);

	if (node != GN_NONE && gn_bridges(d->p->nodes[node].kind))
		return give_up(d, name, "is no host or router", "switches and hubs can only stand in a path");
	if (node != GN_NONE && !d->p->nodes[node].n_ports)
		return give_up(d, name, "has no link", "give it one");
	return node;
}

/* Return: false after a mistake. */
static bool read_claim(struct draft *d)
{
	const struct gn_schema *s = &gn_check_schema;
	struct gn_list words = { .n = 0 };
	unsigned n = 0;

	for (enum gn_claim c = 0; c < GN_CLAIMS; c++) {
		gn_list_add(&words, s->keys[c].name);
		if (d->raw->claim[c].at && !n++)
			d->check->claim = c;
	}
	if (n != 1)
		gn_mistake_at(d->p->report, d->raw->raw.place, "a check needs exactly one of %s", words.text);
	for (const struct gn_key *k = s->keys; n == 1 && k < s->keys + s->n; k++) {
		const struct gn_yaml *y = gn_field_of(d->raw, k)->at;

		if (y && k->verbs && !(k->verbs & 1u << d->check->claim))
			gn_mistake_at(d->p->report, y->key_place, "%s has no %s: leave it out",
				      s->keys[d->check->claim].name, k->name);
	}
	return n == 1;
}

static void read_network(struct draft *d, const struct gn_field *f, const char *others)
{
	if (f->at && !gn_ip_parse(f->text, &d->check->network))
		gn_mistake_at(d->p->report, f->at->place,
			      "\"%s\" is no network: write %sone such as 10.0.1.0/24", f->text, others);
}

/* Its two ends may be written too. */
static int read_path(struct draft *d, const char *to)
{
	const struct gn_field *names = d->raw->path.items;
	const uint32_t n = d->raw->path.n;
	uint32_t *path = gn_arena_alloc(&d->p->arena, (n + 1) * sizeof(*path));

	for (uint32_t i = 0; path && i < n; i++) {
		if ((i == 0 && !strcmp(names[i].text, d->raw->node.text)) ||
		    (i == n - 1 && !strcmp(names[i].text, to)))
			continue;
		gn_list_add(&d->path, names[i].text);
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

static int plan_check(struct draft *d)
{
	const struct gn_raw_check *raw = d->raw;
	struct gn_check *c = d->check;

	if (!read_claim(d))
		return 0;
	const struct gn_field *object = &raw->claim[c->claim];

	c->points = (double)raw->points.number / GN_DECIMAL_ONE;
	c->hint = raw->hint.at ? raw->hint.text : NULL;
	c->timeout = raw->timeout.number;
	c->node = find_end(d, &raw->node);
	if (c->claim != GN_CLAIM_HAS_ADDRESS && !strcmp(object->text, raw->node.text))
		gn_mistake_at(d->p->report, object->at->place, "%s is the node itself: name another",
			      object->text);
	else if (c->claim != GN_CLAIM_HAS_ADDRESS)
		c->other = find_end(d, object);
	else if (strcmp(object->text, "private"))
		read_network(d, object, "private, or ");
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

	if (list->n && p->t.ideal)
		gn_mistake_at(p->report, list->at->key_place,
			      "checks need a network that can be run: give the topology links");
	if (list->n > CHECKS_MAX)
		gn_mistake_at(p->report, list->at->key_place, "%u checks are too many: take at most %d",
			      list->n, CHECKS_MAX);
	if (!list->n || gn_report_has_mistakes(p->report))
		return 0;
	struct gn_check *checks = gn_arena_alloc(&p->arena, list->n * sizeof(*checks));
	int r = checks ? 0 : -ENOMEM;

	for (uint32_t i = 0; !r && i < list->n; i++)
		r = plan_check(&(struct draft){ .p = p, .raw = &entries[i], .check = &checks[i] });
	p->t.checks = checks;
	p->t.n_checks = list->n;
	return r;
}
