/* SPDX-License-Identifier: MIT */
/* Creates the links from the nodes to their networks, and applies the entries of `links:` that name them. */
#include <string.h>

#include "topo/networks/planning.h"
#include "topo/regions/regions.h"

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
	if (!e)
		return true;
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
static int note_mac(struct gn_planning *p, const struct gn_yaml *mac)
{
	struct gn_yaml *map = gn_planning_array(p, 1, sizeof(*map));
	struct gn_yaml *value = gn_yaml_scalar(p->reader, "mac", mac->text, mac->loc);

	if (!map || !value || gn_grow(&p->ends, p->n_ends, &p->cap_ends, sizeof(*p->ends)))
		return -ENOMEM;
	*map = (struct gn_yaml){ .kind = GN_YAML_MAP, .loc = mac->loc };
	gn_yaml_append(map, value);
	p->ends[p->n_ends++] = (struct gn_written_end){ map, p->t.n_links - 1, 1, 0 };
	return 0;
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
	return port->raw->mac.at ? note_mac(p, port->raw->mac.at) : 0;
}

int gn_planning_net_links(struct gn_planning *p)
{
	const size_t errors = gn_planning_errors(p);
	int r = 0;

	if (!p->nets)
		return 0;
	p->nets->first_link = p->t.n_links;
	for (uint32_t k = 0; !r && k < p->nets->n_ports && gn_planning_errors(p) == errors; k++)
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
