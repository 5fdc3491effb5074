/* SPDX-License-Identifier: MIT */
#include "topo/lab.h"

#include <inttypes.h>

enum {
	INTERFACES_MAX = 20000,
	SWITCH_PORTS_MAX = 1023, /* of a bridge of Linux */
	CROWD = 200,		 /* hosts on a segment */
};

void *gn_lab_alloc(struct gn_lab *l, size_t n, size_t size)
{
	void *memory = gn_arena_alloc(&l->p->arena, n * size + 1);

	l->p->report->no_memory |= !memory;
	return memory;
}

static void find_entries(struct gn_lab *l)
{
	struct gn_planning *p = l->p;
	const struct gn_raw_node *entries = p->raw->nodes.items;
	struct gn_raw_node *usual = gn_lab_alloc(l, 1, sizeof(*usual));

	l->nodes = gn_lab_alloc(l, p->t.n_nodes, sizeof(*l->nodes));
	l->e->setups = gn_lab_alloc(l, p->t.n_nodes, sizeof(*l->e->setups));
	if (p->report->no_memory)
		return;
	gn_schema_walk_as(gn_schema_node(), NULL, usual, &p->arena, p->report);
	usual->raw.place = gn_planning_start(p);
	for (uint32_t g = 0; g < p->t.n_groups; g++) {
		const struct gn_raw_node *raw = g < p->raw->nodes.n ? &entries[g] : usual;

		gn_lab_check_kinds(l, gn_schema_node(), raw, p->groups[g].first);
		for (uint32_t k = 0; k < p->groups[g].count; k++)
			l->nodes[p->groups[g].first + k] = raw;
	}
}

static void set_up_nodes(struct gn_lab *l)
{
	const uint32_t most = GN_MIN(INTERFACES_MAX, 2 * l->p->limits->links);
	uint64_t interfaces = 0;

	for (uint32_t v = 0; v < l->p->t.n_nodes; v++) {
		const struct gn_node *n = &l->p->nodes[v];
		const struct gn_raw_node *raw = l->nodes[v];

		l->e->setups[v] = (struct gn_setup){
			.n_interfaces = n->n_ports + raw->interfaces.n,
			.forwards = raw->forwards.at ? raw->forwards.number : gn_forwards(n->kind),
			.dns = raw->dns.number,
			.stp = (enum gn_stp)raw->stp.number,
			.priority = (uint16_t)raw->priority.number,
		};
		interfaces += l->e->setups[v].n_interfaces;
		if (gn_bridges(n->kind) && n->n_ports > SWITCH_PORTS_MAX)
			gn_lab_mistake(
				l, raw->raw.place,
				"%s has %u links, and on an ethernet %d are possible: take several switches, or lan: direct",
				n->name, n->n_ports, SWITCH_PORTS_MAX);
	}
	if (interfaces > most)
		gn_lab_mistake(
			l, gn_planning_start(l->p),
			"an ethernet has at most %u interfaces, two a link: take fewer, or lan: direct",
			most);
	l->e->n_interfaces = (uint32_t)interfaces;
}

/* Each asks once for each other, and all get every question. */
static void count_neighbours(struct gn_lab *l)
{
	const struct gn_segment *largest = l->segments;

	for (const struct gn_segment *g = l->segments; g < l->segments + l->e->n_segments; g++) {
		l->e->neighbours += (uint64_t)g->n * g->n - g->n;
		l->e->largest_segment = GN_MAX(l->e->largest_segment, g->n);
		largest = g->n > largest->n ? g : largest;
	}
	const uint64_t n = l->e->largest_segment, pairs = (n * n - n) / 2;

	if (n > CROWD)
		gn_lab_warn(l, largest->members[n / 2]->place,
			    "%" PRIu64 " hosts hear each other's ARP: if all talk to all, %" PRIu64
			    " requests are copied %" PRIu64
			    " million times, at about 2 s of CPU a million, and the kernel keeps %" PRIu64
			    " neighbours; lan: direct has none of that",
			    n, pairs, pairs * n / 1000000, 2 * pairs);
}

/* The switches find their own tree, so nobody knows the ways beforehand. */
static void forget_direct(struct gn_lab *l)
{
	struct gn_planning *p = l->p;

	for (uint32_t i = 0; i < p->t.n_links; i++)
		p->links[i].blocked = false;
	for (uint32_t v = 0; v < p->t.n_nodes; v++) {
		p->nodes[v].uplink = GN_NONE;
		p->nodes[v].n_routes = 0;
	}
	p->t.n_routes = 0;
}

int gn_planning_ethernet(struct gn_planning *p)
{
	static void (*const steps[])(struct gn_lab *) = {
		find_entries,	     set_up_nodes,	    gn_lab_ports,	  gn_lab_devices,
		gn_lab_segments,     gn_lab_dhcp_ranges,    gn_lab_number,	  gn_lab_check_addresses,
		gn_lab_check_realms, gn_lab_written_routes, gn_lab_static_routes, gn_lab_services,
		gn_lab_dhcp_options, count_neighbours,	    forget_direct,
	};
	struct gn_lab l = { .p = p, .e = p->ethernet };

	for (size_t i = 0; l.e && i < GN_ARRAY_LEN(steps) && !gn_report_has_mistakes(p->report); i++)
		steps[i](&l);
	return p->report->no_memory ? -ENOMEM : 0;
}
