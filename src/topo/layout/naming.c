/* SPDX-License-Identifier: MIT */
/* Plans the host names that a node has and resolves: the keys `hostname`, `domainname`, `aliases`, `hosts`
 * and `resolv_conf`. */
#include <limits.h>
#include <string.h>

#include "topo/layout/layout.h"
#include "topo/hosts.h"
#include "topo/variables.h"

enum { DOMAIN_NAME_MAX = 253 }; /* RFC 1035, section 2.3.4 */
enum { ALIASES_MAX = 64, NAMES_MAX = 100000, LINES_MAX = 16 };

static bool check_name(struct gn_planning *p, const char *name, size_t max, struct gn_location at)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";

	if (*name && *name != '.' && !name[strspn(name, letters)] && strlen(name) <= max)
		return true;
	gn_diag_error(p->diag, at,
		      "invalid host name \"%s\"; use 1 to %zu ASCII letters, digits, \"-\", \"_\" and \".\"",
		      name, max);
	return false;
}

static void check_count(struct gn_planning *p, const struct gn_field *aliases)
{
	if (aliases->n > ALIASES_MAX)
		gn_value_error(p, aliases->at, "there are more than %d aliases; use fewer", ALIASES_MAX);
}

const char *const *gn_planning_aliases(struct gn_planning *p, const struct gn_field *f)
{
	const struct gn_field *items = f->items;

	check_count(p, f);
	for (uint32_t k = 0; k < f->n; k++)
		check_name(p, items[k].text, DOMAIN_NAME_MAX, items[k].at->loc);
	return gn_planning_words(p, f);
}

/* Expand the @n names of @items, which have at most @max characters, for each member of @g in turn. */
static const char *const *expand_names(struct gn_planning *p, const struct gn_group *g,
				       const struct gn_field *items, uint32_t n, size_t max)
{
	/* An ideal network has no data by node, and no use for names. */
	const size_t total = p->t.ideal || n > ALIASES_MAX ? 0 : (size_t)g->count * n;

	if (total > NAMES_MAX) {
		gn_value_error(p, items->at, "the group %s would have more than %d such names; use fewer",
			       g->name, NAMES_MAX);
		return NULL;
	}
	const char **names = gn_planning_array(p, total, sizeof(*names));

	for (size_t k = 0; k < total; k++) {
		struct gn_string s;

		gn_node_variables_expand(&p->t, g->first + (uint32_t)(k / n), items[k % n].text,
					 strlen(items[k % n].text), gn_string_begin(&s));
		GN_CLEANUP(gn_free_p) char *name = gn_string_finish(&s);

		names[k] = gn_arena_copy(&p->arena, name, s.n);
		if (!check_name(p, name, max, items[k % n].at->loc))
			break;
	}
	return names;
}

static void read_address(struct gn_planning *p, const struct gn_yaml *y, struct gn_extra_host *ret)
{
	const char *text = y->kind == GN_YAML_SCALAR ? y->text : "";
	struct gn_name nodes;

	if (!strchr(text, '/') && gn_ip_parse(text, &ret->ip))
		return;
	if (gn_names_resolve(&p->names, text, &nodes) && nodes.count && !nodes.only) {
		ret->first = nodes.first;
		ret->count = nodes.count;
		return;
	}
	gn_value_error(p, y, "hosts: the value of %s must be an address such as 10.0.0.5, or a node",
		       ret->name);
}

static void read_hosts(struct gn_planning *p, const struct gn_yaml *map, struct gn_naming *ret)
{
	size_t n = map->n;

	if (map->kind != GN_YAML_MAP) {
		gn_value_error(p, map, "hosts must be a map from names to addresses, such as {db: 10.0.0.5}");
		return;
	}
	for (const struct gn_yaml *y = map->first; y; y = y->next)
		n += y->n;
	struct gn_extra_host *hosts = gn_planning_array(p, n, sizeof(*hosts));

	ret->hosts = hosts;
	for (const struct gn_yaml *y = map->first; y; y = y->next) {
		const bool list = y->kind == GN_YAML_LIST;

		check_name(p, y->key, DOMAIN_NAME_MAX, y->key_loc);
		for (const struct gn_yaml *a = list ? y->first : y; a; a = list ? a->next : NULL) {
			struct gn_extra_host *h = &hosts[ret->n_hosts++];

			h->name = y->key;
			read_address(p, a, h);
		}
	}
}

static const char *read_resolv_conf(struct gn_planning *p, const struct gn_field *f)
{
	const struct gn_field *items = f->items;
	const char *text = "";

	if (f->n > LINES_MAX)
		gn_value_error(p, f->at, "resolv_conf has more than %d lines; use fewer", LINES_MAX);
	for (uint32_t k = 0; k < GN_MIN(f->n, (uint32_t)LINES_MAX); k++)
		text = gn_arena_format(&p->arena, "%s%s\n", text, items[k].text);
	return text;
}

static void read_naming(struct gn_planning *p, const struct gn_raw_node *n, struct gn_group *g)
{
	struct gn_naming *naming = gn_planning_array(p, 1, sizeof(*naming));

	if (gn_bridges(g->kind))
		gn_diag_error(p->diag, n->raw.loc, "a %s has no address; remove the keys that give it names",
			      n->kind.text);
	check_count(p, &n->aliases);
	naming->aliases = expand_names(p, g, n->aliases.items, n->aliases.n, DOMAIN_NAME_MAX);
	naming->n_aliases = n->aliases.n;
	if (n->hostname.at)
		naming->host_names = expand_names(p, g, &n->hostname, 1, HOST_NAME_MAX);
	if (n->domainname.at && check_name(p, n->domainname.text, HOST_NAME_MAX, n->domainname.at->loc))
		naming->domain = n->domainname.text;
	if (n->hosts.at)
		read_hosts(p, n->hosts.at, naming);
	naming->resolv_conf = read_resolv_conf(p, &n->resolv_conf);
	g->naming = p->t.ideal ? NULL : naming;
}

void gn_planning_naming(struct gn_planning *p)
{
	const struct gn_raw_node *n = p->raw->nodes.items;

	for (uint32_t i = 0; i < p->raw->nodes.n; i++, n++)
		if (n->hostname.at || n->domainname.at || n->aliases.at || n->hosts.at || n->resolv_conf.at)
			read_naming(p, n, &p->groups[i]);
}
