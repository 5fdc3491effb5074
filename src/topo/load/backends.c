/* SPDX-License-Identifier: MIT */
/* Finds what the simulator or a live run ignores or rejects in a topology. */
#include <string.h>

#include "topo/load/load.h"
#include "topo/plan/planning.h"
#include "topo/schedule/selectors.h"
#include "topo/load/warnings.h"

static bool sysctls_are_simulated(const struct gn_planning *p)
{
	if (!p->nodes || !gn_cluster_of(&p->t).streams)
		return false;
	for (const struct gn_group *g = p->groups; g < p->groups + p->t.n_groups; g++)
		for (const struct gn_sysctl *s = g->count ? p->nodes[g->first].sysctls : NULL; s && s->name;
		     s++)
			if (!gn_sysctl_is_simulated(s))
				return false;
	return true;
}

/* The first use of a key that a backend ignores or rejects. */
struct gn_unsupported_key {
	const struct gn_key *key;
	const char *place;
	const char *warning; /* NULL unless it depends on the kind of run whether the key is ignored */
	struct gn_unsupported_key *next;
};

static unsigned features_of(const struct gn_topology *t)
{
	return (gn_is_pairwise(t) ? 0 : GN_NEEDS_LINKS) | (t->capture ? GN_NEEDS_CAPTURE : 0) |
	       (t->default_program ? GN_NEEDS_COMMANDS : 0) | (t->ethernet ? GN_NEEDS_ETHERNET : 0) |
	       (t->n_checks ? GN_NEEDS_CHECKS : 0) |
	       (t->gossip.protocol && gn_cluster_of(t).streams ? GN_NEEDS_STREAMS : 0);
}

/* Return whether @y, a valid value of the key @k, is one that the key's support entry applies to. */
static bool is_affected(struct gn_planning *p, const struct gn_key *k, const struct gn_yaml *y)
{
	struct gn_field f = { 0 };
	char buf[GN_UNIT_TEXT];

	if (k->shadowable && gn_parameter_find(p->t.gossip.protocol, k->name))
		return false;
	if (!strcmp(k->name, "sysctl") && sysctls_are_simulated(p))
		return false;
	if (!strcmp(k->name, "checks"))
		return gn_planning_has_live_checks(p);
	if (y->kind != GN_YAML_SCALAR)
		return y->first != NULL;
	const char *text = y->text;

	if ((k->type == GN_TYPE_BOOL || k->type == GN_TYPE_PERCENT) && gn_schema_decode(k, y, &f, p->diag))
		text = gn_key_text(k, f.number, buf); /* these types have several spellings */
	if (k->support->value)
		return !strcmp(text, k->support->value);
	return !k->value || strcmp(text, k->value) != 0;
}

static void record(struct gn_planning *p, const struct gn_key *k, const struct gn_yaml *map,
		   const struct gn_yaml *y)
{
	const struct gn_key_support *s = k->support;
	const unsigned ignored_by = s->unless & features_of(&p->t) ? 0 : s->ignored_by;
	struct gn_unsupported_key **end = &p->unsupported;

	for (; *end; end = &(*end)->next) {
		if ((*end)->key->support == s && !strcmp((*end)->key->name, k->name))
			return;
	}
	struct gn_unsupported_key *u = *end = gn_arena_alloc(&p->arena, sizeof(*u));

	/* An error concerns the whole node or schedule entry. */
	u->place = gn_planning_location_text(p, s->error && map != p->tree ? map->loc : y->key_loc);
	u->key = k;
	if (ignored_by == GN_BACKEND_ANY && !s->unless_distributed) {
		gn_yaml_warn(p->reader, y->key_loc, "the key \"%s\" has no effect %s", k->name, s->warning);
	} else if (ignored_by) {
		u->warning = gn_arena_format(&p->arena, "%s: the key \"%s\" has no effect %s", u->place,
					     k->name, s->warning);
	}
}

/* Search @parent, which is a map with the keys of @schema or a list of such maps. */
static void search(struct gn_planning *p, const struct gn_schema *schema, const struct gn_yaml *parent)
{
	for (const struct gn_yaml *y = parent->first; y; y = y->next) {
		const struct gn_key *k = parent->kind == GN_YAML_MAP ? gn_key_find(schema, y->key) : NULL;

		if (parent->kind == GN_YAML_LIST)
			search(p, schema, y);
		if (k && k->support && is_affected(p, k, y))
			record(p, k, parent, y);
		if (k && k->inner && k->type != GN_TYPE_STRING_MAP)
			search(p, k->inner, y);
	}
}

void gn_find_unsupported_keys(struct gn_planning *p)
{
	search(p, &gn_topology_schema, p->tree);
}

static const struct gn_unsupported_key *first_of(const struct gn_topology *t)
{
	return ((const struct gn_planning *)t)->unsupported; /* t is the first member */
}

const char *gn_ignored_key_warning(const struct gn_topology *t, enum gn_backend backend, size_t i)
{
	for (const struct gn_unsupported_key *u = first_of(t); u; u = u->next) {
		if (t->placement && u->key->support->unless_distributed)
			continue;
		if (u->warning && u->key->support->ignored_by & backend && !i--)
			return u->warning;
	}
	return NULL;
}

int gn_check_rejected_keys(const struct gn_topology *t, enum gn_backend backend, struct gn_err *err)
{
	for (const struct gn_unsupported_key *u = first_of(t); u; u = u->next) {
		const struct gn_key_support *s = u->key->support;

		if (!(s->rejected_by & backend) || !s->error)
			continue;
		if (s->value) /* the setting itself identifies the place */
			return gn_fail(err, -EINVAL, "\"%s: %s\" %s", u->key->name, s->value, s->error);
		return gn_fail(err, -EINVAL, "%s: %s", u->place, s->error);
	}
	return 0;
}

static int check_selectors_for_sim(const struct gn_topology *t, struct gn_err *err)
{
	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++)
		for (uint32_t i = 0; a->chooses && i < a->selection->n; i++)
			if (a->selection->selectors[i].state)
				return gn_fail(
					err, -EINVAL,
					"%s: cannot simulate a selector with \"state\", because states come "
					"from running programs; use gossipnet run",
					a->selection->place);
	return 0;
}

static int check_ports_for_sim(const struct gn_topology *t, struct gn_err *err)
{
	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++)
		if (a->rule && a->rule->port)
			return gn_fail(
				err, -EINVAL,
				"schedule entry %u: cannot simulate a fault on one port; remove the key \"port\", or use gossipnet run",
				a->entry);
	return 0;
}

int gn_topology_check_sim(const struct gn_topology *t, struct gn_err *err)
{
	int r = check_selectors_for_sim(t, err);

	if (!r)
		r = check_ports_for_sim(t, err);
	if (!r)
		r = gn_check_rejected_keys(t, GN_BACKEND_SIM, err);
	if (r)
		return r;
	if (t->hidden_switch)
		return gn_fail(err, -EINVAL,
			       "the simulator cannot capture packets in a topology without links; "
			       "remove the key \"capture\", or use gossipnet run");
	if (t->ethernet && !t->ethernet->direct_nodes)
		return gn_fail(err, -EINVAL,
			       "cannot simulate a topology with \"lan: ethernet\" "
			       "(chosen because %s); use gossipnet run",
			       t->lan_reason);
	if (!t->gossip.n_members)
		return gn_fail(err, -EINVAL,
			       "nothing to simulate: no node of %s gossips; "
			       "add a \"gossip\" section, or use gossipnet run",
			       t->name);
	return 0;
}

int gn_topology_check_live(const struct gn_topology *t, struct gn_err *err)
{
	if (t->ideal)
		return gn_fail(err, -EINVAL,
			       "%s has no links, so it cannot run live; add links or a \"network\" section, "
			       "or use gossipnet sim",
			       t->name);
	return gn_check_rejected_keys(t, GN_BACKEND_LIVE, err);
}
