/* SPDX-License-Identifier: MIT */
/* Plans the keys `hostname`, `aliases` and `hosts` of nodes. */
#include <limits.h>
#include <string.h>

#include "topo/networks/hosts.h"
#include "topo/networks/planning.h"
#include "topo/variables.h"
#include "util/text.h"

enum { DOMAIN_NAME_MAX = 253, ALIASES_MAX = 64 }; /* RFC 1035, section 2.3.4 */

static bool check_name(struct gn_planning *p, const char *name, size_t max, struct gn_location at)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";

	if (*name && *name != '.' && !name[strspn(name, letters)] && strlen(name) <= max)
		return true;
	gn_diag_error(p->diag, at,
		      "invalid host name \"%s\"; use 1 to %zu letters, digits, \"-\", \"_\" and \".\"", name,
		      max);
	return false;
}

const char *const *gn_planning_aliases(struct gn_planning *p, const struct gn_field *f)
{
	const struct gn_field *items = f->items;
	const char **names = gn_planning_array(p, f->n, sizeof(*names));

	if (f->n > ALIASES_MAX)
		gn_diag_error(p->diag, f->at->loc, "there are more than %d aliases; use fewer", ALIASES_MAX);
	for (uint32_t k = 0; names && k < f->n; k++)
		check_name(p, names[k] = items[k].text, DOMAIN_NAME_MAX, items[k].at->loc);
	return names;
}

struct template
{
	const struct gn_topology *t;
	uint32_t node;
	const char *text;
};

static void write_host_name(const void *context, FILE *f)
{
	const struct template *h = context;

	gn_node_variables_expand(h->t, h->node, h->text, strlen(h->text), f);
}

static const char *const *read_host_names(struct gn_planning *p, const struct gn_group *g,
					  const struct gn_field *f)
{
	const char **names = gn_planning_array(p, g->count, sizeof(*names));

	for (uint32_t k = 0; names && k < g->count; k++) {
		GN_CLEANUP(gn_free_p)
		char *name = gn_write_to_string(write_host_name,
						&(struct template){ &p->t, g->first + k, f->text });

		names[k] = name ? gn_arena_copy(&p->arena, name, strlen(name)) : NULL;
		if (gn_diag_oom(p->diag, names[k]) || !check_name(p, name, HOST_NAME_MAX, f->at->loc))
			break;
	}
	return names;
}

static void read_hosts(struct gn_planning *p, const struct gn_yaml *map, struct gn_naming *ret)
{
	size_t n = map->n;

	if (map->kind != GN_YAML_MAP) {
		gn_diag_error(p->diag, map->loc,
			      "hosts must be a map from names to addresses, such as {db: 10.0.0.5}");
		return;
	}
	for (const struct gn_yaml *y = map->first; y; y = y->next)
		n += y->n;
	struct gn_extra_host *hosts = gn_planning_array(p, n, sizeof(*hosts));

	ret->hosts = hosts;
	for (const struct gn_yaml *y = map->first; hosts && y; y = y->next) {
		const bool list = y->kind == GN_YAML_LIST;

		check_name(p, y->key, DOMAIN_NAME_MAX, y->key_loc);
		for (const struct gn_yaml *a = list ? y->first : y; a; a = list ? a->next : NULL) {
			struct gn_extra_host *h = &hosts[ret->n_hosts++];

			h->name = y->key;
			if (a->kind != GN_YAML_SCALAR || strchr(a->text, '/') ||
			    !gn_ip_parse(a->text, &h->ip))
				gn_diag_error(p->diag, a->loc,
					      "hosts: the value of %s must be an address such as 10.0.0.5",
					      y->key);
		}
	}
}

int gn_planning_naming(struct gn_planning *p)
{
	const struct gn_raw_node *entries = p->raw->nodes.items;

	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		const struct gn_raw_node *n = &entries[i];
		const struct gn_yaml *any = n->hostname.at  ? n->hostname.at
					    : n->aliases.at ? n->aliases.at
							    : n->hosts.at;
		struct gn_naming *naming = any ? gn_planning_array(p, 1, sizeof(*naming)) : NULL;

		if (!naming)
			continue;
		if (gn_bridges(p->groups[i].kind))
			gn_diag_error(p->diag, any->key_loc,
				      "a %s has no address, so it needs no names; remove the key \"%s\"",
				      n->kind.text, any->key);
		p->groups[i].naming = naming;
		naming->aliases = gn_planning_aliases(p, &n->aliases);
		naming->n_aliases = n->aliases.n;
		if (n->hostname.at && !p->t.ideal)
			naming->host_names = read_host_names(p, &p->groups[i], &n->hostname);
		if (n->hosts.at)
			read_hosts(p, n->hosts.at, naming);
	}
	return p->diag->no_memory ? -ENOMEM : 0;
}
