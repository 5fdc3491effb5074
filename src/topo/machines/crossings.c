/* SPDX-License-Identifier: MIT */
/* Describes a finished placement: where the nodes are, and which traffic crosses between machines. */
#include "config/units.h"
#include "link/pair_rules.h"
#include "topo/ethernet.h"
#include "topo/machines/distances.h"
#include "topo/machines/placement.h"

enum { RANGES_PRINTED = 12, CROSSINGS_PRINTED = 20 };

/* Senders or receivers, summarized by machine, so that the work does not grow with their pairs. */
struct crossing_side {
	uint32_t n;
	uint16_t machines[GN_MACHINES_MAX]; /* the @n machines that have a node */
	struct crossing_end {
		uint32_t count, node; /* the node with the shortest delay */
		gn_dur delay;
	} of[GN_MACHINES_MAX];
};

struct crossing_search {
	const struct gn_topology *t;
	struct gn_transit transit;
	struct crossing_side from, to;
	struct gn_crossing *all;
};

static void add_end(struct crossing_search *s, struct crossing_side *side, uint32_t node, gn_dur delay)
{
	const uint16_t machine = s->t->placement->machine_of[node];
	struct crossing_end *e = &side->of[machine];

	if (!e->count)
		side->machines[side->n++] = machine;
	if (!e->count++ || delay < e->delay)
		*e = (struct crossing_end){ e->count, node, delay };
}

static void clear(struct crossing_side *side)
{
	while (side->n)
		side->of[side->machines[--side->n]].count = 0;
}

/* Record the traffic from all senders to all receivers, and forget both. */
static void combine(struct crossing_search *s, const char *what)
{
	for (uint32_t i = 0; i < s->from.n * s->to.n; i++) {
		const uint32_t a = s->from.machines[i / s->to.n], b = s->to.machines[i % s->to.n];
		const struct crossing_end *from = &s->from.of[a], *to = &s->to.of[b];
		struct gn_crossing *c = &s->all[a * s->t->placement->n_machines + b];

		if (a == b)
			continue;
		if (from->delay + to->delay < c->allowed) {
			c->allowed = from->delay + to->delay;
			snprintf(c->name, sizeof(c->name), "%s %s - %s", what, s->t->nodes[from->node].name,
				 s->t->nodes[to->node].name);
		}
		c->links = (uint32_t)GN_MIN(c->links + (uint64_t)from->count * to->count, UINT32_MAX);
	}
	clear(&s->from);
	clear(&s->to);
}

/* On an Ethernet LAN, ARP goes link by link, but the later frames may bypass the switch. */
static bool has_fast_path(const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *setup = t->ethernet ? &t->ethernet->setups[node] : NULL;

	return t->nodes[node].kind == GN_SWITCH && !t->nodes[node].shared &&
	       !(setup && (setup->stp || setup->vlans));
}

static void cross_switch(struct crossing_search *s, const struct gn_node *node)
{
	for (uint32_t k = 0; k < node->n_ports; k++) {
		const struct gn_port *port = &s->t->ports[node->first_port + k];
		const uint32_t peer = gn_peer_of(s->t, port);

		if (!s->t->links[port->link].blocked)
			add_end(s, &s->from, peer, s->transit.links[gn_outgoing_direction(port) ^ 1]);
		if (!gn_bridges(s->t->nodes[peer].kind))
			add_end(s, &s->to, peer, s->transit.links[gn_outgoing_direction(port)]);
	}
	combine(s, "path");
}

static void cross_class(struct crossing_search *s, uint32_t c)
{
	const struct gn_matrix *m = s->t->matrix;

	for (uint32_t v = m->first[c]; v < m->first[c + 1]; v++)
		add_end(s, &s->from, v, 0);
	for (uint32_t v = 0; v < m->first[m->n_classes]; v++)
		add_end(s, &s->to, v, s->transit.paths[c * m->n_classes + gn_class_of(m, v)]);
	combine(s, "path");
}

static void cross_rule(struct crossing_search *s, const struct gn_pair_rule *r)
{
	for (int sender = 0; sender < (r->both_ways ? 2 : 1); sender++) {
		for (int end = 0; end < 2; end++)
			for (uint32_t v = r->first[end]; v < r->first[end] + r->count[end]; v++)
				if (gn_pair_rule_includes(r, end, v))
					add_end(s, end == sender ? &s->from : &s->to, v,
						end ? gn_transit_of_path(&r->shape) : 0);
		combine(s, "path");
	}
}

void gn_placement_crossings(const struct gn_topology *t, struct gn_crossing *ret)
{
	GN_CLEANUP(gn_transit_done) struct gn_transit transit;

	gn_transit_init(&transit, t);
	struct crossing_search s = { .t = t, .transit = transit, .all = ret };

	for (uint32_t i = 0; i < t->placement->n_machines * t->placement->n_machines; i++)
		ret[i] = (struct gn_crossing){ .allowed = GN_NEVER };
	for (uint32_t d = 0; d < 2 * t->n_links; d++) {
		if (!transit.is_hop[d])
			continue;
		add_end(&s, &s.from, t->links[d / 2].node[d % 2], transit.links[d]);
		add_end(&s, &s.to, t->links[d / 2].node[!(d % 2)], 0);
		combine(&s, "link");
	}
	for (uint32_t c = 0; t->hidden_switch && c < t->matrix->n_classes; c++)
		cross_class(&s, c);
	for (uint32_t v = 0; !t->hidden_switch && v < t->n_nodes; v++)
		if (has_fast_path(t, v))
			cross_switch(&s, &t->nodes[v]);
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_SET && gn_pair_rule_replaces_delay(t->actions[i].rule))
			cross_rule(&s, t->actions[i].rule);
}

/* ---- printing ---- */

static void print_machine(const struct gn_topology *t, uint32_t machine, FILE *out)
{
	const struct gn_placed_machine *m = &t->placement->machines[machine];
	const uint16_t *machine_of = t->placement->machine_of;
	const uint32_t n = t->n_nodes - t->hidden_switch;
	uint32_t ranges = 0, more = 0;

	fprintf(out, "machine %s", m->name);
	if (m->cores)
		fprintf(out, ", %u core%s", m->cores, m->cores == 1 ? "" : "s");
	if (m->memory)
		fprintf(out, ", %.1f GiB", (double)m->memory / (1 << 30));
	fputc(':', out);
	for (uint32_t v = 0, last; v < n; v = last + 1) {
		last = v;
		if (machine_of[v] != machine)
			continue;
		while (last + 1 < n && machine_of[last + 1] == machine &&
		       t->nodes[last + 1].group == t->nodes[v].group)
			last++;
		if (ranges++ >= RANGES_PRINTED)
			more += last - v + 1;
		else if (last > v)
			fprintf(out, " %s..%s", t->nodes[v].name, t->nodes[last].name);
		else
			fprintf(out, " %s", t->nodes[v].name);
	}
	if (more)
		fprintf(out, " and %u more", more);
	fputs(ranges ? "\n" : " no nodes\n", out);
}

/* Print one line for each pair of machines, beginning with the shortest delay. Consumes @all. */
static void print_crossings(const struct gn_placement *p, struct gn_crossing *all, FILE *out)
{
	const uint32_t n = p->n_machines;

	for (uint32_t lines = 0;; lines++) {
		uint32_t best = 0, left = 0; /* nothing crosses from machine 0 to itself */

		for (uint32_t i = 0; i < n * n; i++) {
			left += i / n < i % n && (all[i].links || all[i % n * n + i / n].links);
			best = all[i].allowed < all[best].allowed ? i : best;
		}
		if (left && lines == CROSSINGS_PRINTED)
			fprintf(out, "crossing between %u more pairs of machines, with at least %s\n", left,
				GN_AS_DURATION(all[best].allowed));
		if (!left || lines == CROSSINGS_PRINTED)
			return;
		struct gn_crossing *c = &all[best], *back = &all[best % n * n + best / n];
		const uint32_t others = GN_MAX(c->links, back->links) - 1;

		fprintf(out, "crossing %s - %s: %s, %s", p->machines[best / n].name,
			p->machines[best % n].name, c->name, GN_AS_DURATION(c->allowed));
		if (others)
			fprintf(out, ", and %u more with at least this delay", others);
		fputc('\n', out);
		*c = *back = (struct gn_crossing){ .allowed = GN_NEVER };
	}
}

void gn_placement_print(const struct gn_topology *t, FILE *out)
{
	const struct gn_placement *p = t->placement;
	GN_CLEANUP(gn_free_p) struct gn_crossing *all = gn_alloc(p->n_machines * p->n_machines, sizeof(*all));

	for (uint32_t m = 0; m < p->n_machines; m++)
		print_machine(t, m, out);
	gn_placement_crossings(t, all);
	print_crossings(p, all, out);
}
