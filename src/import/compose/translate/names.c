/* SPDX-License-Identifier: MIT */
/* Maps the names of services to nodes. A node has the name of its service unless a topology does not allow
 * that name; the service's own name then remains as an alias. */
#include <string.h>

#include "config/keys.h"
#include "import/compose/translate/internal.h"
#include "topo/load/load.h"

enum { SHORTENED = 48 }; /* leaves room for a suffix and for the number of a replica */

struct gn_compose_service *gn_compose_find(const struct gn_translation *t, const char *name, size_t n)
{
	for (struct gn_compose_service *s = t->services; s < t->services + t->n_services; s++)
		if (!strncmp(s->in->key, name, n) && !s->in->key[n])
			return s;
	return NULL;
}

/* Return whether @name may be that of a member of the group @group. */
static bool is_member(const char *name, const char *group, uint64_t count)
{
	const size_t n = strlen(group);
	uint64_t number;

	return !strncmp(name, group, n) && name[n] != '0' && gn_parse_u64(name + n, &number) &&
	       number <= count;
}

static bool clashes(const struct gn_compose_service *s, const char *name, const char *other)
{
	return !strcmp(name, other) || (s->is_group && is_member(other, name, s->replicas));
}

/* Return whether the node of @s cannot have @name. Of a group and a service that is named like one of its
 * members, the group gives way, because the service's name must not resolve to that member. */
static bool is_taken(const struct gn_translation *t, const struct gn_compose_service *s, const char *name)
{
	const struct gn_yaml *regions = gn_tree_get(t->out, "regions"),
			     *names = gn_tree_get(regions, "names");

	if (gn_has_word("all localhost", name))
		return true;
	GN_EACH (y, names ? names : regions)
		if (clashes(s, name, y->text ? y->text : gn_tree_text(y, "name")))
			return true;
	for (const struct gn_compose_service *o = t->services; o < t->services + t->n_services; o++) {
		if (o == s || !o->replicas)
			continue;
		if (clashes(s, name, o->in->key) || (o->node && clashes(s, name, o->node)) ||
		    (o->node && o->is_group && is_member(name, o->node, o->replicas)))
			return true;
	}
	return false;
}

static bool fits(const struct gn_compose_service *s, const char *name)
{
	const int digits = s->is_group ? snprintf(NULL, 0, "%llu", (unsigned long long)s->replicas) : 0;

	return !gn_name_error(name) && strlen(name) + (size_t)digits <= GN_NODE_NAME_MAX;
}

void gn_compose_name_node(struct gn_translation *t, struct gn_compose_service *s)
{
	const char *name = s->in->key;
	char base[GN_NODE_NAME_MAX + 1];

	if (!fits(s, name) || is_taken(t, s, name)) {
		gn_name_of_file(name, base);
		base[SHORTENED] = '\0';
		name = GN_TREE_FORMAT(t, "%s%s", base, s->is_group ? "-" : "-1");
		for (unsigned i = 2; is_taken(t, s, name); i++)
			name = GN_TREE_FORMAT(t, "%s-%u%s", base, i, s->is_group ? "-" : "");
		gn_yaml_warn(t->reader, s->in->key_loc,
			     "the %s of this service is called \"%s\", because the service's name is %s; "
			     "programs can still use that name",
			     s->is_group ? "group" : "node", name,
			     fits(s, s->in->key) ? "in conflict with another" : "not valid for a node");
	}
	s->node = name;
	gn_tree_set(t, s->out, "name", name, &(struct gn_yaml){ .loc = s->in->key_loc });
}
