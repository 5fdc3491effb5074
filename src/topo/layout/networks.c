/* SPDX-License-Identifier: MIT */
/* Plans `networks:` at the top level and in nodes: which networks exist, and the links of their nodes. */
#include <string.h>

#include "topo/layout/layout.h"

#define DEFAULT "default"
enum { NETS_MAX = 1000, PORTS_MAX = 10000 };

/* One network of an entry of `nodes:`. */
struct choice {
	struct gn_net_port port;
	const char *name;
};

const struct gn_yaml *gn_planning_find_networks(const struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;
	const struct gn_yaml *y = p->raw->networks.at;

	for (uint32_t i = 0; !y && i < p->raw->nodes.n; i++)
		y = nodes[i].networks.at;
	return y;
}

/* Return the first item of a key `networks`, or NULL. */
static const struct gn_yaml *first_item(struct gn_planning *p, const struct gn_field *f)
{
	if (!f->at || f->bad)
		return NULL;
	if (f->at->kind == GN_YAML_SCALAR)
		gn_value_error(p, f->at,
			       "networks must be a list of names or a map (name: settings), such as [%s]",
			       f->at->text);
	else if (f->at->n > NETS_MAX)
		gn_value_error(p, f->at, "there are more than %d networks; use fewer", NETS_MAX);
	else
		return f->at->first;
	return NULL;
}

/* Decode the settings of an item into @raw. Return the item's name, or NULL after reporting an error. */
static const char *read_item(struct gn_planning *p, const struct gn_yaml *y, const struct gn_schema *s,
			     struct gn_raw *raw)
{
	const char *name = y->key ? y->key : y->kind == GN_YAML_SCALAR ? y->text : NULL;
	const bool has_settings = y->key && !gn_yaml_is_null(y);

	gn_schema_walk_as(s, has_settings && y->kind == GN_YAML_MAP ? y : NULL, raw, &p->arena, p->diag);
	raw->loc = y->key ? y->key_loc : y->loc;
	if (!name)
		gn_value_error(p, y, "a list of networks can hold only names; write {NAME: %s}", s->example);
	else if (gn_name_error(name))
		gn_diag_error(p->diag, raw->loc, "the network name \"%s\" %s", name, gn_name_error(name));
	else if (has_settings && y->kind != GN_YAML_MAP)
		gn_value_error(p, y, "the settings of %s must be a map, such as %s", s->what, s->example);
	return name && !gn_name_error(name) ? name : NULL;
}

static uint32_t find_net(const struct gn_nets *nets, const char *name)
{
	for (uint32_t i = 0; i < nets->n; i++)
		if (!strcmp(nets->all[i].name, name))
			return i;
	return GN_NONE;
}

static void define(struct gn_planning *p, const struct gn_yaml *y)
{
	struct gn_raw_net *raw = gn_planning_array(p, 1, sizeof(*raw));
	const char *name = read_item(p, y, &gn_net_schema, &raw->raw);

	if (name && find_net(p->nets, name) != GN_NONE)
		gn_diag_error(p->diag, raw->raw.loc, "the network %s is listed twice; remove one", name);
	else if (name)
		p->nets->all[p->nets->n++] =
			(struct gn_net){ .name = name,
					 .domain = raw->domain.at ? raw->domain.text : name,
					 .router = GN_NONE,
					 .internal = raw->internal.number,
					 .raw = raw };
}

/* Read an item of a node's networks. Return false after reporting an error. */
static bool choose(struct gn_planning *p, const struct gn_yaml *y, struct choice *ret)
{
	struct gn_raw_net_port *raw = gn_planning_array(p, 1, sizeof(*raw));
	const char *name = read_item(p, y, &gn_net_port_schema, &raw->raw);

	if (!name || raw->raw.bad)
		return false;
	if (!strcmp(name, DEFAULT) && find_net(p->nets, name) == GN_NONE)
		define(p, &(struct gn_yaml){ .text = DEFAULT, .loc = raw->raw.loc });
	*ret = (struct choice){ { .net = find_net(p->nets, name),
				  .aliases = gn_planning_aliases(p, &raw->aliases),
				  .n_aliases = raw->aliases.n,
				  .raw = raw },
				name };
	if (ret->port.net == GN_NONE)
		gn_diag_error(p->diag, raw->raw.loc,
			      "unknown network \"%s\"%s; define it under the top-level key \"networks\"",
			      name, GN_SUGGEST(p->diag, name, p->nets->all, p->nets->n, name));
	return ret->port.net != GN_NONE;
}

static int compare_choices(const void *pa, const void *pb)
{
	const struct choice *a = pa, *b = pb;
	const int64_t x = (int64_t)a->port.raw->priority.number, y = (int64_t)b->port.raw->priority.number;

	return x != y ? (x < y) - (x > y) : strcmp(a->name, b->name);
}

static int add_ports(struct gn_planning *p, const struct gn_group *g, const struct choice *chosen, uint32_t n)
{
	struct gn_nets *nets = p->nets;

	if (nets->n_ports + (uint64_t)g->count * n > PORTS_MAX) {
		gn_diag_error(p->diag, chosen->port.raw->raw.loc,
			      "the nodes have more than %d interfaces on networks; use \"links\" instead",
			      PORTS_MAX);
		return -E2BIG;
	}
	for (uint32_t v = g->first; v < g->first + g->count; v++) {
		for (uint32_t k = 0; k < n; k++) {
			nets->ports[nets->n_ports] = chosen[k].port;
			nets->ports[nets->n_ports++].node = v;
		}
	}
	return 0;
}

/* @f is the key `networks` of the group's entry, or NULL for generated nodes. */
static int attach(struct gn_planning *p, const struct gn_group *g, const struct gn_field *f)
{
	const struct gn_yaml implied = { .text = DEFAULT, .loc = gn_planning_find_networks(p)->key_loc };
	const bool written = f && f->at;
	struct choice chosen[NETS_MAX];
	uint32_t n = 0;

	if (!gn_is_end_host(g->kind) || (g->count && gn_is_sidecar(&p->t, g->first))) {
		if (written)
			gn_key_error(
				p, f->at,
				"only hosts can be attached to networks; remove the key, and connect %s with \"links\"",
				g->name);
		return 0;
	}
	for (const struct gn_yaml *y = written ? first_item(p, f) : &implied; y; y = y->next)
		n += choose(p, y, &chosen[n]);
	qsort(chosen, n, sizeof(*chosen), compare_choices);
	for (uint32_t k = 1; k < n; k++)
		if (chosen[k].port.net == chosen[k - 1].port.net)
			gn_diag_error(p->diag, chosen[k].port.raw->raw.loc,
				      "the network %s is listed twice; remove one", chosen[k].name);
	return add_ports(p, g, chosen, n);
}

static void add_router(struct gn_planning *p, struct gn_net *net)
{
	struct gn_field name = { .text = net->name };
	uint32_t number;

	while (gn_names_find(&p->names, name.text) || gn_names_group_of(&p->names, name.text, &number))
		name.text = gn_arena_format(&p->arena, "%s-network", name.text);
	if (gn_name_error(name.text)) {
		gn_diag_error(p->diag, net->raw->raw.loc, "a node is named %s too; rename the network",
			      net->name);
		return;
	}
	net->router = p->t.n_nodes;
	gn_planning_add_group(p, &net->raw->raw, &name, 1, true, GN_ROUTER);
}

static void index_ports(struct gn_planning *p)
{
	struct gn_nets *nets = p->nets;

	nets->first_port = gn_planning_array(p, p->t.n_nodes + 1, sizeof(*nets->first_port));
	for (uint32_t v = 0, k = 0; v <= p->t.n_nodes; v++) {
		while (k < nets->n_ports && nets->ports[k].node < v)
			k++;
		nets->first_port[v] = k;
	}
}

int gn_planning_nets(struct gn_planning *p)
{
	const struct gn_raw_node *entries = p->raw->nodes.items;
	/* After an error, the groups may not correspond to the entries. */
	const uint32_t n_groups = gn_diag_has_errors(p->diag) ? 0 : p->t.n_groups;
	int r = 0;

	if (!gn_planning_find_networks(p))
		return 0;
	struct gn_nets *nets = gn_planning_array(p, 1, sizeof(*nets));

	nets->all = gn_planning_array(p, NETS_MAX + 1, sizeof(*nets->all));
	nets->ports = gn_planning_array(p, GN_MIN((size_t)p->t.n_nodes * NETS_MAX, (size_t)PORTS_MAX),
					sizeof(*nets->ports));
	p->t.nets = p->nets = nets;
	for (const struct gn_yaml *y = first_item(p, &p->raw->networks); y; y = y->next)
		define(p, y);
	for (uint32_t g = 0; !r && g < n_groups; g++)
		r = attach(p, &p->groups[g], g < p->raw->nodes.n ? &entries[g].networks : NULL);
	for (uint32_t i = 0; !r && !p->t.regions && i < nets->n; i++)
		add_router(p, &nets->all[i]);
	index_ports(p);
	return r;
}

/* ---- the links to the networks, and the entries of `links:` that name them ---- */

/* An entry of `links:` between hosts and the router of a network or region. */
struct gn_access_entry {
	struct gn_access_entry *next;
	struct gn_name hosts;
	uint32_t router, mtu;
	const char *label;
	struct gn_shape shape[2]; /* from and to the hosts */
	struct gn_location place;
	bool used;
};

static bool is_router(const struct gn_planning *p, const struct gn_name *name)
{
	for (uint32_t i = 0; i < p->nets->n; i++)
		if (p->nets->all[i].router == name->first)
			return true;
	return gn_region_named(&p->t, name);
}

bool gn_planning_defer_access(struct gn_planning *p, const struct gn_raw_link *l,
			      const struct gn_shape shape[2])
{
	const struct gn_field *written = l->between.items;
	struct gn_name ends[2];

	if (!p->nets || !written || l->between.bad ||
	    !gn_names_resolve(&p->names, written[0].text, &ends[0]) ||
	    !gn_names_resolve(&p->names, written[1].text, &ends[1]))
		return false;
	const int host = is_router(p, &ends[0]);

	if (!is_router(p, &ends[!host]) || !gn_is_end_host(p->nodes[ends[host].first].kind))
		return false;
	struct gn_access_entry *e = gn_planning_array(p, 1, sizeof(*e));

	if (l->end[0].at || l->end[1].at)
		gn_diag_error(
			p->diag, l->end[!l->end[0].at].at->key_loc,
			"a link to a network has no keys \"a\" and \"b\"; use the node's key \"networks\"");
	*e = (struct gn_access_entry){ .next = p->access_entries,
				       .hosts = ends[host],
				       .router = ends[!host].first,
				       .mtu = (uint32_t)l->mtu.number,
				       .label = l->label.text,
				       .shape = { shape[host], shape[!host] },
				       .place = l->between.at->loc };
	p->access_entries = e;
	return true;
}

/* Return the last entry for the link from @port to @router, or NULL. */
static const struct gn_access_entry *find_entry(struct gn_planning *p, const struct gn_net_port *port,
						uint32_t router)
{
	const struct gn_access_entry *found = NULL;

	for (struct gn_access_entry *e = p->access_entries; e; e = e->next) {
		if (e->router != router || !gn_name_includes(&e->hosts, port->node) ||
		    (e->label && strcmp(e->label, p->nets->all[port->net].name)))
			continue;
		e->used = true;
		found = found ? found : e;
	}
	return found;
}

/* Pass the key `mac` on as a setting of the node's end of the latest link. */
static void note_mac(struct gn_planning *p, const struct gn_yaml *mac)
{
	struct gn_yaml *map = gn_yaml_new(&p->arena, GN_YAML_MAP, NULL, mac->loc);

	gn_yaml_append(map, gn_yaml_scalar(p->reader, "mac", mac->text, mac->loc));
	*GN_APPEND(p->ends, p->n_ends, p->cap_ends) = (struct gn_written_end){ map, p->t.n_links - 1, 1, 0 };
}

static int add_link(struct gn_planning *p, const struct gn_net_port *port)
{
	const struct gn_net *net = &p->nets->all[port->net];
	const struct gn_node *node = &p->nodes[port->node];
	const uint32_t router = node->region ? node->region->router : net->router;
	struct gn_shape usual[2] = { 0 };

	if (router == GN_NONE) {
		gn_diag_error(p->diag, port->raw->raw.loc,
			      "%s is on the network %s but in no region; add the key \"region\"", node->name,
			      net->name);
		return 0;
	}
	if (node->region)
		usual[0] = usual[1] = node->region->access;
	const struct gn_access_entry *e = find_entry(p, port, router);
	const int r = gn_planning_add_link(p, port->node, router, e ? e->shape : usual,
					   e ? e->place : port->raw->raw.loc);

	if (r)
		return r;
	struct gn_link *link = &p->links[p->t.n_links - 1];

	link->label = net->name;
	link->mtu = e && e->mtu ? e->mtu : net->raw->mtu.at ? (uint32_t)net->raw->mtu.number : node->mtu;
	if (port->raw->mac.at)
		note_mac(p, port->raw->mac.at);
	return 0;
}

int gn_planning_net_links(struct gn_planning *p)
{
	const size_t errors = gn_diag_count(p->diag);
	int r = 0;

	if (!p->nets)
		return 0;
	p->nets->first_link = p->t.n_links;
	for (uint32_t k = 0; !r && k < p->nets->n_ports && gn_diag_count(p->diag) == errors; k++)
		r = add_link(p, &p->nets->ports[k]);
	for (const struct gn_access_entry *e = p->access_entries; !r && e && !gn_diag_has_errors(p->diag);
	     e = e->next)
		if (!e->used)
			gn_diag_error(
				p->diag, e->place,
				"%s has no link to %s%s%s that this entry could shape; check its keys \"networks\" and \"region\"",
				e->hosts.text, p->nodes[e->router].name, e->label ? " on the network " : "",
				e->label ? e->label : "");
	return r;
}
