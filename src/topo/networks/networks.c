/* SPDX-License-Identifier: MIT */
/* Plans `networks:` at the top level and in nodes: which networks exist, and which nodes are on them. */
#include <string.h>

#include "topo/networks/planning.h"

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
		gn_diag_error(p->diag, f->at->loc,
			      "networks must be a list of names or a map (name: settings), such as [%s]",
			      f->at->text);
	else if (f->at->n > NETS_MAX)
		gn_diag_error(p->diag, f->at->loc, "there are more than %d networks; use fewer", NETS_MAX);
	else
		return f->at->first;
	return NULL;
}

static struct gn_location place_of(const struct gn_yaml *item)
{
	return item->key ? item->key_loc : item->loc;
}

/* Decode the settings of an item into @raw. Return the item's name, or NULL after reporting an error. */
static const char *read_item(struct gn_planning *p, const struct gn_yaml *y, const struct gn_schema *s,
			     struct gn_raw *raw)
{
	const char *name = y->key ? y->key : y->kind == GN_YAML_SCALAR ? y->text : NULL;
	const bool has_settings = y->key && !gn_yaml_is_null(y);

	gn_schema_walk_as(s, has_settings && y->kind == GN_YAML_MAP ? y : NULL, raw, &p->arena, p->diag);
	raw->loc = place_of(y);
	if (!name)
		gn_diag_error(p->diag, y->loc, "a list of networks can hold only names; write {NAME: %s}",
			      s->example);
	else if (gn_name_error(name))
		gn_diag_error(p->diag, raw->loc, "the network name \"%s\" %s", name, gn_name_error(name));
	else if (has_settings && y->kind != GN_YAML_MAP)
		gn_diag_error(p->diag, y->loc, "the settings of %s must be a map, such as %s", s->what,
			      s->example);
	return name && !gn_name_error(name) ? name : NULL;
}

static const char *net_name(const void *context, size_t i)
{
	const struct gn_nets *nets = context;

	return i < nets->n ? nets->all[i].name : NULL;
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
	const char *name = raw ? read_item(p, y, &gn_net_schema, &raw->raw) : NULL;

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
	const char *name = raw ? read_item(p, y, &gn_net_port_schema, &raw->raw) : NULL;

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
			      name, gn_diag_suggest(p->diag, name, net_name, p->nets, p->nets->n));
	return ret->port.net != GN_NONE;
}

static int compare_choices(const void *pa, const void *pb)
{
	const struct choice *a = pa, *b = pb;
	const int64_t x = (int64_t)a->port.raw->priority.number, y = (int64_t)b->port.raw->priority.number;

	return x != y ? (x < y) - (x > y) : strcmp(a->name, b->name);
}

/* Give each node of the group @g the @n @chosen ports. */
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

	if (!gn_is_end_host(g->kind)) {
		if (written)
			gn_diag_error(
				p->diag, f->at->key_loc,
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

static int add_router(struct gn_planning *p, struct gn_net *net)
{
	struct gn_field name = { .text = net->name };
	uint32_t number;

	while (name.text &&
	       (gn_names_find(&p->names, name.text) || gn_names_group_of(&p->names, name.text, &number)))
		name.text = gn_arena_format(&p->arena, "%s-network", name.text);
	if (name.text && gn_name_error(name.text)) {
		gn_diag_error(p->diag, net->raw->raw.loc, "a node is named %s too; rename the network",
			      net->name);
		return 0;
	}
	net->router = p->t.n_nodes;
	return name.text ? gn_planning_add_group(p, &net->raw->raw, &name, 1, true, GN_ROUTER) : -ENOMEM;
}

static int index_ports(struct gn_planning *p)
{
	struct gn_nets *nets = p->nets;

	nets->first_port = gn_planning_array(p, p->t.n_nodes + 1, sizeof(*nets->first_port));
	for (uint32_t v = 0, k = 0; nets->first_port && v <= p->t.n_nodes; v++) {
		while (k < nets->n_ports && nets->ports[k].node < v)
			k++;
		nets->first_port[v] = k;
	}
	return p->diag->no_memory ? -ENOMEM : 0;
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

	if (!nets || !(nets->all = gn_planning_array(p, NETS_MAX + 1, sizeof(*nets->all))) ||
	    !(nets->ports = gn_planning_array(p, GN_MIN((size_t)p->t.n_nodes * NETS_MAX, (size_t)PORTS_MAX),
					      sizeof(*nets->ports))))
		return -ENOMEM;
	p->t.nets = p->nets = nets;
	for (const struct gn_yaml *y = first_item(p, &p->raw->networks); y; y = y->next)
		define(p, y);
	for (uint32_t g = 0; !r && g < n_groups; g++)
		r = attach(p, &p->groups[g], g < p->raw->nodes.n ? &entries[g].networks : NULL);
	for (uint32_t i = 0; !r && !p->t.regions && i < nets->n; i++)
		r = add_router(p, &nets->all[i]);
	return r ? r : index_ports(p);
}

const struct gn_net_port *gn_nets_shared_port(const struct gn_nets *nets, uint32_t from, uint32_t to)
{
	if (!nets)
		return NULL;
	for (uint32_t own = nets->first_port[from]; own < nets->first_port[from + 1]; own++)
		for (uint32_t k = nets->first_port[to]; k < nets->first_port[to + 1]; k++)
			if (nets->ports[k].net == nets->ports[own].net)
				return &nets->ports[k];
	return NULL;
}

static void print_ips(const char *before, const struct gn_ip ips[2], bool prefixes, FILE *f)
{
	fputs(before, f);
	for (int v6 = 0; v6 < 2 && ips[v6].family; v6++)
		fprintf(f, " %s", prefixes ? GN_PREFIX(&ips[v6]) : GN_IP(&ips[v6]));
}

void gn_nets_print(const struct gn_topology *t, FILE *f)
{
	const struct gn_nets *nets = t->nets;

	for (const struct gn_net *net = nets->all; net < nets->all + nets->n; net++) {
		fprintf(f, "network %s", net->name);
		print_ips("", net->subnet, true, f);
		print_ips(" gateway", net->gateway, false, f);
		fputs(net->internal ? " internal\n" : "\n", f);
	}
	for (uint32_t k = 0; k < nets->n_ports; k++) {
		const struct gn_net_port *port = &nets->ports[k];

		fprintf(f, "attach %s eth%u to %s", t->nodes[port->node].name,
			k - nets->first_port[port->node], nets->all[port->net].name);
		print_ips("", port->ip, false, f);
		for (uint32_t a = 0; a < port->n_aliases; a++)
			fprintf(f, "%s %s", a ? "" : " aliases", port->aliases[a]);
		fputc('\n', f);
	}
}
