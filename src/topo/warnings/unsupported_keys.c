/* SPDX-License-Identifier: MIT */
#include "topo/warnings/unsupported_keys.h"

#include <string.h>

#include "topo/planning.h"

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
	if (!strcmp(k->name, "sysctl") && gn_sysctls_are_simulated(p))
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

static int record(struct gn_planning *p, const struct gn_key *k, const struct gn_yaml *map,
		  const struct gn_yaml *y)
{
	const struct gn_key_support *s = k->support;
	const unsigned ignored_by = s->unless & features_of(&p->t) ? 0 : s->ignored_by;
	struct gn_unsupported_key **end = &p->unsupported;
	char place[GN_LOCATION_TEXT];

	for (; *end; end = &(*end)->next) {
		if ((*end)->key->support == s && !strcmp((*end)->key->name, k->name))
			return 0;
	}
	struct gn_unsupported_key *u = *end = gn_arena_alloc(&p->arena, sizeof(*u));

	if (!u)
		return -ENOMEM;
	/* An error concerns the whole node or schedule entry. */
	gn_location_text(p->diag, s->error && map != p->tree ? map->loc : y->key_loc, place);
	*u = (struct gn_unsupported_key){ .key = k, .place = gn_arena_format(&p->arena, "%s", place) };
	if (ignored_by == GN_BACKEND_ANY && !s->unless_distributed) {
		gn_yaml_warn(p->reader, y->key_loc, "the key \"%s\" has no effect %s", k->name, s->warning);
	} else if (ignored_by) {
		u->warning = gn_arena_format(&p->arena, "%s: the key \"%s\" has no effect %s", place, k->name,
					     s->warning);
		p->diag->no_memory |= !u->warning;
	}
	return u->place ? 0 : -ENOMEM;
}

/* Search @parent, which is a map with the keys of @schema or a list of such maps. */
static int search(struct gn_planning *p, const struct gn_schema *schema, const struct gn_yaml *parent)
{
	int r = 0;

	for (const struct gn_yaml *y = parent->first; y && !r; y = y->next) {
		const struct gn_key *k = parent->kind == GN_YAML_MAP ? gn_key_find(schema, y->key) : NULL;

		if (parent->kind == GN_YAML_LIST)
			r = search(p, schema, y);
		if (k && k->support && is_affected(p, k, y))
			r = record(p, k, parent, y);
		if (!r && k && k->inner && k->type != GN_TYPE_STRING_MAP)
			r = search(p, k->inner, y);
	}
	return r;
}

int gn_find_unsupported_keys(struct gn_planning *p)
{
	return search(p, gn_schema_topology(), p->tree);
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
