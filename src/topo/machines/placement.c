/* SPDX-License-Identifier: MIT */
/*
 * Assigns the nodes of a distributed run to machines, and describes the links that cross.
 *
 * The nodes are merged into clusters, beginning with the shortest delays. A level says how many of these
 * merges are done. A binary search finds the highest level whose clusters fit on the machines within a
 * tolerance, which makes the shortest delay between machines as long as possible. The packing ignores which
 * clusters are neighbors, so a last step deals them out again in the order by distance.
 */
#include "topo/machines/placement.h"

#include <math.h>
#include <string.h>

#include "config/units.h"
#include "link/pair_rules.h"
#include "topo/client.h"
#include "topo/container.h"
#include "topo/load/load.h"
#include "topo/plan/planning.h"
#include "util/heap.h"

/*
 * How much real transit the emulated delays can absorb.
 *
 * A frame is sent to the next machine at once, together with its departure time, so the transit must fit into
 * the shortest delay of its link direction. A frame that bypasses a switch goes from the machine before the
 * switch straight to that of the receiving host or router, within the delays of both links.
 */
struct transit {
	/* The shortest delay at any time of the schedule, by link direction (2 * link + the sender's end). */
	gn_dur *links;
	gn_dur *paths; /* likewise by gn_pair_index(), if the topology has a hidden switch */
	bool *is_hop;  /* by link direction: frames travel between the machines of the link's two nodes */
};

/* Return whether unicast frames bypass @node; see live/shaper/user/switches.h. */
static bool is_bypassed_switch(const struct gn_topology *t, uint32_t node)
{
	return !t->ethernet && gn_bridges(t->nodes[node].kind) && !t->nodes[node].shared;
}

/* Return the link direction that leaves through @port. Its lowest bit inverted gives the other direction. */
static uint32_t outgoing(const struct gn_port *port)
{
	return 2 * port->link + port->end;
}

enum { TABLE_SCALE = 8192 }; /* see struct gn_distribution */

/* Return the shortest delay of @s. A distribution has long tails, so its first percentile counts. */
static gn_dur transit_of_path(const struct gn_pair_shape *s)
{
	const struct gn_distribution *table = s->distribution;
	const int64_t deviation = table ? table->values[table->n / 100] : -TABLE_SCALE;

	return (gn_dur)GN_MAX((int64_t)s->delay + (int64_t)s->jitter * deviation / TABLE_SCALE, 0);
}

/* Change the @fields of @now to those of @to, and lower @least to the result. */
static void change(struct gn_pair_shape *now, const struct gn_shape *to, uint32_t fields, gn_dur *least)
{
	struct gn_shape s = gn_shape_of_pair(now);

	gn_shape_copy(&s, to, fields);
	*now = gn_pair_shape_of(&s);
	*least = s.reorder_ppm ? 0 : GN_MIN(*least, transit_of_path(now));
}

static struct gn_shape written_shape(const struct gn_topology *t, uint32_t place)
{
	return t->hidden_switch ? gn_pair_shape_at(t, place) : t->links[place / 2].shape[place % 2];
}

/* Replay the schedule, because one entry may shorten a delay while another has widened its jitter. */
static void find_shortest(const struct gn_topology *t, gn_dur *least, uint32_t n)
{
	GN_CLEANUP(gn_free_p) struct gn_pair_shape *now = gn_alloc(n, sizeof(*now));

	for (uint32_t i = 0; i < n; i++) {
		const struct gn_shape s = written_shape(t, i);

		least[i] = GN_NEVER;
		change(&now[i], &s, GN_SHAPE_ALL, &least[i]);
	}
	for (uint32_t k = 0; k < t->n_actions; k++) {
		const struct gn_action *a = &t->actions[k];

		if ((a->what != GN_ACTION_SET && a->what != GN_ACTION_RESET) || a->rule)
			continue;
		for (uint32_t i = 0; i < a->n_targets + a->n_pairs; i++) {
			const uint32_t place = gn_action_place(a, i);
			const struct gn_shape s = a->what == GN_ACTION_SET ? a->values[a->n_targets ? i : 0]
									   : written_shape(t, place);

			change(&now[place], &s, a->fields, &least[place]);
		}
	}
}

/* Mark the directions that lead to @node. A bypassed switch receives only the frames for other switches. */
static void mark_hops(const struct gn_topology *t, uint32_t node, bool *is_hop)
{
	const struct gn_node *n = &t->nodes[node];
	uint32_t trunks = 0;

	for (uint32_t k = n->first_port; k < n->first_port + n->n_ports; k++)
		trunks += !t->links[t->ports[k].link].blocked &&
			  gn_bridges(t->nodes[gn_peer_of(t, &t->ports[k])].kind);
	for (uint32_t k = n->first_port; k < n->first_port + n->n_ports; k++) {
		const uint32_t peer = gn_peer_of(t, &t->ports[k]);
		const bool bypasses = is_bypassed_switch(t, node)
					      ? trunks <= gn_bridges(t->nodes[peer].kind)
					      : !gn_bridges(n->kind) && is_bypassed_switch(t, peer);

		is_hop[outgoing(&t->ports[k]) ^ 1] = !bypasses && !t->links[t->ports[k].link].blocked;
	}
}

static void transit_init(struct transit *x, const struct gn_topology *t)
{
	*x = (struct transit){ .links = gn_alloc(2 * t->n_links + 1, sizeof(*x->links)),
			       .paths = gn_alloc(gn_pair_count(t), sizeof(*x->paths)),
			       .is_hop = gn_alloc(2 * t->n_links + 1, sizeof(*x->is_hop)) };

	for (uint32_t v = 0; v < t->n_nodes; v++)
		mark_hops(t, v, x->is_hop);
	if (t->hidden_switch)
		find_shortest(t, x->paths, gn_pair_count(t));
	else
		find_shortest(t, x->links, 2 * t->n_links);
}

static void transit_done(struct transit *x)
{
	free(x->links);
	free(x->paths);
	free(x->is_hop);
}

/* ---- the order by distance ---- */

/* The gap between nodes that must be on one machine. It is less than any delay. */
enum { GN_GAP_INSEPARABLE = -1 };

struct gn_ordered_node {
	uint32_t node;
	int64_t gap; /* the shortest delay to any earlier node; INT64_MAX if there is no link */
};

struct order_edge {
	uint32_t to, next; /* edges are numbered from 1, and 0 ends a list */
	int64_t delay;
};

struct order_vertex {
	uint32_t edges;
	uint32_t slot; /* in the heap, from 1; 0 before the vertex is reached, and GN_NONE once it is ordered
			*/
	int64_t gap;
	uint64_t priority; /* the higher one wins among equal gaps */
};

struct order_graph {
	const struct gn_topology *t;
	struct transit transit;
	struct order_vertex *vertices;
	struct order_edge *edges;
	size_t n_edges, cap_edges;
	uint32_t *heap, n_heap;
	uint64_t offers;
};

/* ---- the graph, whose edges connect the nodes that exchange frames directly ---- */

static void join(struct order_graph *g, uint32_t a, uint32_t b, int64_t delay)
{
	for (int end = 0; end < 2 && a != b; end++) {
		uint32_t *first = &g->vertices[end ? b : a].edges;

		*GN_APPEND(g->edges, g->n_edges, g->cap_edges) =
			(struct order_edge){ end ? a : b, *first, delay };
		*first = (uint32_t)g->n_edges;
	}
}

/* Instead of all pairs of ports, join each port with the nearest sender and the nearest receiver. Those edges
 * connect every pair without a longer delay than the pair's own, so they give the same clusters. */
static void join_across(struct order_graph *g, uint32_t node)
{
	const struct gn_topology *t = g->t;
	const struct gn_port *first = &t->ports[t->nodes[node].first_port], *in = NULL, *out = NULL;
	const struct gn_port *end = first + t->nodes[node].n_ports;
	const gn_dur *delay = g->transit.links;
	bool has_trunk = false;

	for (const struct gn_port *p = first; p < end; p++) {
		if (t->links[p->link].blocked)
			continue;
		if (!in || delay[outgoing(p) ^ 1] < delay[outgoing(in) ^ 1])
			in = p;
		if (gn_bridges(t->nodes[gn_peer_of(t, p)].kind))
			has_trunk = true;
		else if (!out || delay[outgoing(p)] < delay[outgoing(out)])
			out = p;
	}
	for (const struct gn_port *p = first; out && !t->hidden_switch && p < end; p++) {
		const uint32_t peer = gn_peer_of(t, p);

		if (!t->links[p->link].blocked)
			join(g, peer, gn_peer_of(t, out), delay[outgoing(p) ^ 1] + delay[outgoing(out)]);
		if (!gn_bridges(t->nodes[peer].kind))
			join(g, gn_peer_of(t, in), peer, delay[outgoing(in) ^ 1] + delay[outgoing(p)]);
	}
	/* Such a switch receives only broadcasts, which should stay on one machine if the whole LAN does. */
	if (in && !has_trunk && !t->nodes[node].pinned_to)
		join(g, node, gn_peer_of(t, in), GN_GAP_INSEPARABLE);
}

/* The hosts of a class are as close to each other as to any class. See offer_classes() for the rest. */
static void join_class(struct order_graph *g, uint32_t c)
{
	const struct gn_matrix *m = g->t->matrix;
	const gn_dur *paths = g->transit.paths;
	gn_dur least = GN_NEVER;

	for (uint32_t d = 0; d < m->n_classes; d++)
		least = GN_MIN(least, GN_MIN(paths[c * m->n_classes + d], paths[d * m->n_classes + c]));
	for (uint32_t v = m->first[c] + 1; v < m->first[c + 1]; v++)
		join(g, v - 1, v, least);
}

static void join_rule(struct order_graph *g, const struct gn_pair_rule *r)
{
	uint32_t first = GN_NONE;

	for (int end = 0; end < 2; end++)
		for (uint32_t v = r->first[end]; v < r->first[end] + r->count[end]; v++)
			if (gn_pair_rule_includes(r, end, v))
				join(g, first = first == GN_NONE ? v : first, v, transit_of_path(&r->shape));
}

/* A named volume is a directory on one machine, so all containers that mount it must run there. */
static void join_volumes(struct order_graph *g)
{
	GN_CLEANUP(gn_names_done) struct gn_names names = { 0 };

	for (uint32_t v = 0; v < g->t->n_nodes; v++) {
		const struct gn_program *program = g->t->nodes[v].program;

		for (uint32_t i = 0; program && program->container && i < program->container->n_volumes;
		     i++) {
			const struct gn_volume *volume = &program->container->volumes[i];
			const struct gn_name name = { .text = volume->source, .first = v, .count = 1 };

			if (volume->type != GN_VOLUME_MANAGED || !volume->source)
				continue;
			const struct gn_name *first = gn_names_add(&names, &name);

			if (first)
				join(g, first->first, v, GN_GAP_INSEPARABLE);
		}
	}
}

static void add_edges(struct order_graph *g)
{
	const struct gn_topology *t = g->t;

	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		if (g->transit.is_hop[d])
			join(g, t->links[d / 2].node[0], t->links[d / 2].node[1], g->transit.links[d]);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (is_bypassed_switch(t, v) && t->nodes[v].n_ports)
			join_across(g, v);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		join(g, v, gn_network_owner(t, v), GN_GAP_INSEPARABLE);
	for (uint32_t c = 0; t->hidden_switch && c < t->matrix->n_classes; c++)
		join_class(g, c);
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_SET && gn_pair_rule_replaces_delay(t->actions[i].rule))
			join_rule(g, t->actions[i].rule);
	join_volumes(g);
}

/* ---- Prim's algorithm ---- */

static bool precedes(const struct order_graph *g, uint32_t a, uint32_t b)
{
	const struct order_vertex *x = &g->vertices[a], *y = &g->vertices[b];

	return x->gap != y->gap ? x->gap < y->gap : x->priority > y->priority;
}

GN_DEFINE_HEAP(heap, struct order_graph *, uint32_t, h->heap[i], precedes(h, *a, *b),
	       h->vertices[h->heap[i]].slot = (uint32_t)i + 1)

/* Offer an edge to @v. Leaves come first, so that a router's hosts precede the next router. */
static void offer(struct order_graph *g, uint32_t v, int64_t delay)
{
	struct order_vertex *x = &g->vertices[v];

	if (x->slot == GN_NONE || (x->slot && delay > x->gap))
		return;
	x->gap = delay;
	x->priority = ++g->offers | (uint64_t)(g->t->nodes[v].n_ports == 1) << 63;
	heap_up(g, x->slot ? x->slot - 1 : g->n_heap++, v);
}

static uint32_t take_nearest(struct order_graph *g)
{
	const uint32_t nearest = heap_pop(g, g->n_heap--);

	g->vertices[nearest].slot = GN_NONE;
	return nearest;
}

/* The edges between the first hosts of the classes are not stored, because there can be millions. */
static void offer_classes(struct order_graph *g, uint32_t host)
{
	const struct gn_matrix *m = g->t->matrix;
	const uint32_t c = gn_class_of(m, host), n = m->n_classes;

	for (uint32_t d = n; host == m->first[c] && d--;)
		offer(g, m->first[d], GN_MIN(g->transit.paths[c * n + d], g->transit.paths[d * n + c]));
}

/*
 * Store all nodes in @ret in the order in which Prim's algorithm adds them to a minimum spanning tree. For
 * any delay, the nodes that shorter delays connect (a single-linkage cluster) are then consecutive. Among
 * equal delays the order is depth-first, which keeps neighbors close.
 */
static void order_nodes(const struct gn_topology *t, struct gn_ordered_node *ret)
{
	struct order_graph g = { .t = t,
				 .vertices = gn_alloc(t->n_nodes, sizeof(*g.vertices)),
				 .heap = gn_alloc(t->n_nodes, sizeof(*g.heap)) };

	transit_init(&g.transit, t);
	add_edges(&g);
	for (uint32_t i = 0, start = 0; i < t->n_nodes; i++) {
		while (!g.n_heap)
			offer(&g, start++, INT64_MAX);
		const uint32_t v = take_nearest(&g);

		ret[i] = (struct gn_ordered_node){ v, g.vertices[v].gap };
		if (t->hidden_switch && v != t->n_nodes - 1)
			offer_classes(&g, v);
		for (uint32_t e = g.vertices[v].edges; e; e = g.edges[e - 1].next)
			offer(&g, g.edges[e - 1].to, g.edges[e - 1].delay);
	}
	transit_done(&g.transit);
	free(g.vertices);
	free(g.edges);
	free(g.heap);
}

/* ---- clusters ---- */

#define TOLERANCE	1.1	      /* of a machine's load, relative to the best balance */
#define SHORT_DELAY	(5 * GN_MSEC) /* a real path may be too slow for a shorter delay */
#define SHORT_TOLERANCE 1.5	      /* applies instead if that keeps short delays on one machine */
#define LIGHT_LOAD	0.25	      /* the utilization up to which short delays matter more than balance */
#define MARGIN		1.01	      /* loads that differ only in routers and ports count as equal */
#define MIB		1048576.0

struct place_load {
	double cores, memory;
	uint32_t busy; /* nodes that run a process */
};

/* Rough estimates. A topology does not say what its programs need, apart from their memory limits. */
static const struct place_load program_load = { 0.1, 64 * MIB, 1 }, client_load = { 0.01, MIB, 1 },
			       gossip_load = { 0.002, MIB, 1 }, node_load = { 0.0002, MIB / 4, 0 },
			       port_load = { 0.00002, MIB / 32, 0 };

/* The positions first .. end - 1 of the order. */
struct place_cluster {
	uint32_t first, end;
	uint32_t pin, machine; /* pin is GN_NONE if any machine will do */
	struct place_load load;
	double size;
};

/* The merge of the node at @position with its predecessor, which forms the cluster at @first. */
struct place_merge {
	int64_t gap;
	double size;
	uint32_t first, position;
};

struct place_bin {
	double per_core, per_byte; /* the reciprocals of the capacity */
	double balanced, limit;	   /* utilizations */
	double quota;		   /* the size of the clusters that are dealt out again */
	struct place_load load, dealt;
};

struct placer {
	const struct gn_topology *t;
	struct gn_arena arena;
	struct place_bin *bins, all; /* @all has the sum of the capacities and loads */
	uint32_t n_bins, n_busy_bins;
	struct place_load *loads; /* by node */
	uint32_t *pins;		  /* by node */
	struct gn_ordered_node *order;
	uint32_t *levels; /* by position: the level from which the node is merged with its predecessor */
	int64_t *cut;	  /* by level: the shortest delay between its clusters */
	uint32_t top;
	struct place_cluster *clusters, **sorted;
	uint32_t n_clusters;
	uint32_t conflict[2]; /* nodes of one cluster that are pinned to different machines */
};

static struct place_load sum(struct place_load a, struct place_load b)
{
	return (struct place_load){ a.cores + b.cores, a.memory + b.memory, a.busy + b.busy };
}

static double utilization(const struct place_bin *b, struct place_load load)
{
	return GN_MAX(load.cores * b->per_core, load.memory * b->per_byte);
}

/* ---- loads and capacities ---- */

static void weigh_nodes(struct placer *p)
{
	const struct gn_topology *t = p->t;
	struct place_load *loads = p->loads;
	const bool idle = !t->gossip.n_runners && !t->n_clients;

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		loads[v] = t->nodes[v].program ? program_load : node_load;
		loads[v] = gn_gossips(t, v) ? sum(loads[v], gossip_load) : loads[v];
		loads[v].busy += idle && gn_is_end_host(t->nodes[v].kind); /* commands may run there */
	}
	for (uint32_t i = 0; i < t->n_actions; i++) {
		const struct gn_action *a = &t->actions[i];

		for (uint32_t k = 0; a->what == GN_ACTION_MEMORY && !a->entry && a->value && k < a->n_targets;
		     k++)
			loads[a->targets[k]].memory = (double)a->value;
	}
	for (uint32_t i = 0; i < t->n_clients; i++)
		for (uint32_t k = 0; k < t->clients[i].n_nodes; k++)
			loads[t->clients[i].nodes[k]] = sum(loads[t->clients[i].nodes[k]], client_load);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		loads[v].cores += t->nodes[v].n_ports * port_load.cores;
		loads[v].memory += t->nodes[v].n_ports * port_load.memory;
		p->all.load = sum(p->all.load, loads[v]);
	}
}

/* An unknown capacity is the mean of the known ones. */
static void set_capacities(struct placer *p, const struct gn_placed_machine *machines)
{
	double cores = 0, memory = 0, with_cores = 0, with_memory = 0;

	for (uint32_t m = 0; m < p->n_bins; m++) {
		cores += machines[m].cores;
		memory += (double)machines[m].memory;
		with_cores += machines[m].cores > 0;
		with_memory += machines[m].memory > 0;
	}
	cores = with_cores ? cores / with_cores : 1;
	memory = with_memory ? memory / with_memory : INFINITY;
	/* Cores can be overcommitted. Count them as at most half used, so that scarce memory comes first. */
	const double scale = GN_MIN(1, cores * p->n_bins / p->all.load.cores / 2);

	for (uint32_t m = 0; m < p->n_bins; m++)
		p->bins[m] = (struct place_bin){
			.per_core = scale / (machines[m].cores ? machines[m].cores : cores),
			.per_byte = 1 / (machines[m].memory ? (double)machines[m].memory : memory),
			.limit = INFINITY
		};
	p->all.per_core = scale / cores / p->n_bins;
	p->all.per_byte = 1 / memory / p->n_bins;
}

static int find_pins(struct placer *p, const struct gn_placed_machine *machines, struct gn_err *err)
{
	for (uint32_t v = 0, m = 0; v < p->t->n_nodes; v++) {
		const struct gn_node *node = &p->t->nodes[v];
		struct gn_word_list names = { .n = 0 };

		for (uint32_t tried = 0; node->pinned_to && strcmp(machines[m].name, node->pinned_to);) {
			m = (m + 1) % p->n_bins;
			if (++tried < p->n_bins)
				continue;
			for (m = 0; m < p->n_bins; m++)
				gn_word_list_add(&names, machines[m].name);
			return gn_fail(
				err, -EINVAL,
				"%s has \"machine: %s\", which is not a machine of this run; use one of %s",
				node->group, node->pinned_to, names.text);
		}
		p->pins[v] = node->pinned_to ? m : GN_NONE;
	}
	return 0;
}

/* ---- levels ---- */

static int compare_merges(const void *a, const void *b)
{
	const struct place_merge *x = a, *y = b;

	if (x->gap != y->gap)
		return x->gap < y->gap ? -1 : 1;
	return x->size != y->size ? (x->size < y->size ? -1 : 1)
				  : (x->first > y->first) - (x->first < y->first);
}

/* Each level completes one cluster, which extends to the next longer gap on either side. Of the clusters with
 * the same gap, the smallest comes first. Level 0 merges only the inseparable nodes. */
static void find_levels(struct placer *p)
{
	const uint32_t n = p->t->n_nodes;
	struct place_merge *merges = gn_arena_alloc(&p->arena, n * sizeof(*merges));
	double *before = gn_arena_alloc(&p->arena, (n + 1) * sizeof(*before));
	uint32_t *ends = gn_arena_alloc(&p->arena, n * sizeof(*ends));

	for (uint32_t i = 0; i < n; i++)
		before[i + 1] = before[i] + utilization(&p->all, p->loads[p->order[i].node]);
	for (uint32_t i = n; --i;)
		for (ends[i] = i + 1; ends[i] < n && p->order[ends[i]].gap <= p->order[i].gap;)
			ends[i] = ends[ends[i]];
	for (uint32_t i = 1; i < n; i++) {
		uint32_t first = i - 1;

		while (first && p->order[first].gap <= p->order[i].gap)
			first = merges[first].first;
		merges[i] =
			(struct place_merge){ p->order[i].gap, before[ends[i]] - before[first], first, i };
	}
	qsort(merges + 1, n - 1, sizeof(*merges), compare_merges);
	for (uint32_t i = 1; i < n; i++) {
		if (merges[i].gap != GN_GAP_INSEPARABLE &&
		    (i == 1 || compare_merges(&merges[i - 1], &merges[i])))
			p->cut[p->top++] = merges[i].gap;
		p->levels[merges[i].position] = p->top;
	}
	p->cut[p->top] = INT64_MAX;
}

/* Return false if a cluster has nodes that are pinned to different machines. */
static bool form_clusters(struct placer *p, uint32_t level)
{
	struct place_cluster *c = NULL;

	p->n_clusters = 0;
	for (uint32_t i = 0; i < p->t->n_nodes; i++) {
		const uint32_t v = p->order[i].node;

		if (!c || p->levels[i] > level) {
			c = p->sorted[p->n_clusters] = &p->clusters[p->n_clusters];
			*c = (struct place_cluster){ .first = i, .pin = GN_NONE };
			p->n_clusters++;
		}
		c->end = i + 1;
		c->load = sum(c->load, p->loads[v]);
		c->size = utilization(&p->all, c->load);
		if (p->pins[v] == GN_NONE)
			continue;
		p->conflict[c->pin != GN_NONE] = v;
		if (c->pin != GN_NONE && c->pin != p->pins[v])
			return false;
		c->pin = p->pins[v];
	}
	return true;
}

/* ---- packing ---- */

/* Pinned clusters come first, and then the largest. */
static int compare_clusters(const void *a, const void *b)
{
	const struct place_cluster *x = *(struct place_cluster *const *)a,
				   *y = *(struct place_cluster *const *)b;

	if (x->pin != y->pin)
		return x->pin < y->pin ? -1 : 1;
	return x->size != y->size ? (x->size > y->size ? -1 : 1) : (x > y) - (x < y);
}

/* Return the machine that has the lowest utilization with @c, or GN_NONE if @c fits nowhere. */
static uint32_t choose_bin(const struct placer *p, const struct place_cluster *c, bool only_idle)
{
	const bool pinned = c->pin != GN_NONE;
	uint32_t best = GN_NONE;
	double lowest = INFINITY;

	for (uint32_t m = pinned ? c->pin : 0; m < (pinned ? c->pin + 1 : p->n_bins); m++) {
		const struct place_bin *b = &p->bins[m];
		const double u = utilization(b, sum(b->load, c->load));

		if (u < lowest && u <= b->limit && (pinned || !only_idle || !b->load.busy)) {
			lowest = u;
			best = m;
		}
	}
	return best;
}

/* Assign the clusters of @level by the rule "longest processing time first". Return false if they exceed a
 * limit, or give processes to fewer machines than level 0 does. */
static bool pack(struct placer *p, uint32_t level)
{
	uint32_t busy_left = 0, idle = p->n_bins;

	if (!form_clusters(p, level))
		return false;
	qsort(p->sorted, p->n_clusters, sizeof(*p->sorted), compare_clusters);
	for (uint32_t m = 0; m < p->n_bins; m++)
		p->bins[m].load = (struct place_load){ 0 };
	for (uint32_t i = 0; i < p->n_clusters; i++)
		busy_left += p->clusters[i].load.busy > 0;
	for (uint32_t i = 0; i < p->n_clusters; i++) {
		struct place_cluster *c = p->sorted[i];

		c->machine = choose_bin(p, c, c->load.busy && busy_left-- <= idle);
		if (c->machine == GN_NONE)
			return false;
		idle -= c->load.busy && !p->bins[c->machine].load.busy;
		p->bins[c->machine].load = sum(p->bins[c->machine].load, c->load);
	}
	if (!level)
		p->n_busy_bins = p->n_bins - idle;
	return p->n_bins - idle >= p->n_busy_bins;
}

/* No tolerance overcommits a machine's memory if the best balance does not. */
static void set_limits(struct placer *p, double tolerance, double at_least)
{
	for (struct place_bin *b = p->bins; b < p->bins + p->n_bins; b++)
		b->limit = b->balanced > 1 ? b->balanced * TOLERANCE
					   : GN_MIN(1, GN_MAX(b->balanced * tolerance, at_least));
}

/* Return the highest level from @low to @high that fits; @low is known to fit. */
static uint32_t search(struct placer *p, uint32_t low, uint32_t high)
{
	while (low < high) {
		const uint32_t middle = high - (high - low) / 2;

		if (pack(p, middle))
			low = middle;
		else
			high = middle - 1;
	}
	return low;
}

/* Given the packing of level 0, which is the best balance, find the packing to use. */
static void pack_highest_level(struct placer *p)
{
	uint32_t past_short = 0;

	for (struct place_bin *b = p->bins; b < p->bins + p->n_bins; b++)
		b->balanced = GN_MAX(utilization(b, b->load), utilization(&p->all, p->all.load));
	set_limits(p, TOLERANCE, 0);
	const uint32_t strict = search(p, 0, p->top);

	while (p->cut[past_short] < (int64_t)SHORT_DELAY)
		past_short++;
	set_limits(p, SHORT_TOLERANCE, LIGHT_LOAD);
	const uint32_t lenient = search(p, strict, past_short);

	/* A slightly longer delay is not worth the imbalance. */
	if (lenient == strict || p->cut[lenient] / 2 < p->cut[strict]) {
		set_limits(p, TOLERANCE, 0);
		pack(p, strict);
		return;
	}
	/* Longer delays may be within reach at the imbalance that the short ones have cost. */
	pack(p, lenient);
	for (struct place_bin *b = p->bins; b < p->bins + p->n_bins; b++)
		b->limit =
			GN_MIN(b->limit, GN_MAX(b->balanced * TOLERANCE, utilization(b, b->load) * MARGIN));
	pack(p, search(p, lenient, p->top));
}

/* ---- keeping neighbors together ---- */

/* Return whether a machine's part should rather end before @a than before @b: at a longer delay, or else not
 * between a router and its hosts. */
static int compare_ends(const struct placer *p, const struct place_cluster *a, const struct place_cluster *b)
{
	const struct gn_ordered_node *x = &p->order[a->first], *y = &p->order[b->first];

	if (x->gap != y->gap)
		return x->gap > y->gap ? 1 : -1;
	return (p->t->nodes[x->node].n_ports > 1) - (p->t->nodes[y->node].n_ports > 1);
}

/* Return how many of the @n clusters @c have a total size of @wanted, or else within @slack of it. */
static uint32_t choose_end(const struct placer *p, struct place_cluster **c, uint32_t n, double wanted,
			   double slack)
{
	uint32_t best = 0;
	double miss = INFINITY;

	for (uint32_t i = 0; i <= n; wanted -= c[i++]->size) {
		const bool both_fit = i < n && miss <= slack && fabs(wanted) <= slack;
		const int better = both_fit ? compare_ends(p, c[i], c[best]) : 0;

		if (better ? better > 0 : fabs(wanted) < miss) {
			best = i;
			miss = fabs(wanted);
		}
		if (i == n || wanted < -slack)
			break;
	}
	return best;
}

static void give(struct placer *p, const struct place_cluster *c, uint32_t machine, uint16_t *machine_of)
{
	p->bins[machine].dealt = sum(p->bins[machine].dealt, c->load);
	for (uint32_t i = c->first; i < c->end; i++)
		machine_of[p->order[i].node] = (uint16_t)machine;
}

/* Give each machine consecutive clusters in place of its clusters up to @max_size, and store the result in
 * @ret. Return false if that spoils the balance. */
static bool deal(struct placer *p, double max_size, uint16_t *ret)
{
	uint32_t n = 0, next = 0;
	double wanted = 0, slack = INFINITY;

	for (struct place_bin *b = p->bins; b < p->bins + p->n_bins; b++) {
		b->quota = 0;
		b->dealt = (struct place_load){ 0 };
		if (b->load.cores > 0) /* both ends of a part together stay within the tolerance */
			slack = GN_MIN(slack, utilization(&p->all, b->load) * (TOLERANCE - 1) / 2.5);
	}
	for (struct place_cluster *c = p->clusters; c < p->clusters + p->n_clusters; c++) {
		if (c->pin == GN_NONE && c->size <= max_size) {
			p->bins[c->machine].quota += c->size;
			p->sorted[n++] = c;
		} else {
			give(p, c, c->machine, ret);
		}
	}
	for (uint32_t m = 0; m < p->n_bins; m++) {
		const struct place_bin *b = &p->bins[m];

		wanted += b->quota;
		for (uint32_t k = b->quota > 0 ? choose_end(p, p->sorted + next, n - next, wanted, slack) : 0;
		     k; k--) {
			wanted -= p->sorted[next]->size;
			give(p, p->sorted[next++], m, ret);
		}
		if (n && ((b->load.busy && !b->dealt.busy) ||
			  utilization(b, b->dealt) > GN_MAX(b->limit, utilization(b, b->load) * MARGIN)))
			return false;
	}
	return next == n;
}

static int place(struct placer *p, const struct gn_placed_machine *machines, uint16_t *ret,
		 struct gn_err *err)
{
	const int r = find_pins(p, machines, err);
	double max_size = 0;

	if (r)
		return r;
	weigh_nodes(p);
	set_capacities(p, machines);
	order_nodes(p->t, p->order);
	find_levels(p);
	if (!pack(p, 0))
		return gn_fail(
			err, -EINVAL,
			"%s and %s are pinned to different machines, but are connected by shared volumes or sidecars; use the same \"machine\" for both",
			p->t->nodes[p->conflict[0]].name, p->t->nodes[p->conflict[1]].name);
	pack_highest_level(p);
	for (uint32_t i = 0; i < p->n_clusters; i++)
		max_size = GN_MAX(max_size, p->clusters[i].size);
	while (!deal(p, max_size, ret)) /* at the latest, no cluster is small enough to move */
		max_size /= 2;
	return 0;
}

int gn_topology_place(struct gn_topology *t, const struct gn_placed_machine *machines, uint32_t n,
		      struct gn_err *err)
{
	if (t->ideal) /* it has no array of nodes, and cannot run */
		return gn_topology_check_live(t, err);
	struct placer p = { .t = t, .n_bins = n };
	uint16_t *machine_of = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*machine_of));

	p.bins = gn_arena_alloc(&p.arena, n * sizeof(*p.bins));
	p.loads = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*p.loads));
	p.pins = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*p.pins));
	p.order = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*p.order));
	p.levels = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*p.levels));
	p.cut = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*p.cut));
	p.clusters = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*p.clusters));
	p.sorted = gn_arena_alloc(&p.arena, t->n_nodes * sizeof(*p.sorted));
	const int r = place(&p, machines, machine_of, err);

	if (!r)
		gn_topology_set_placement(t, &(struct gn_placement){ machines, n, machine_of, GN_NONE });
	gn_arena_done(&p.arena);
	return r;
}

void gn_topology_set_placement(struct gn_topology *t, const struct gn_placement *p)
{
	struct gn_arena *arena = &((struct gn_planning *)t)->arena; /* t is the first member */
	struct gn_placement *copy = gn_arena_alloc(arena, sizeof(*copy));
	struct gn_placed_machine *machines = gn_arena_alloc(arena, p->n_machines * sizeof(*machines));
	uint16_t *machine_of = gn_arena_alloc(arena, t->n_nodes * sizeof(*machine_of));

	for (uint32_t m = 0; m < p->n_machines; m++) {
		machines[m] = p->machines[m];
		machines[m].name = gn_arena_format(arena, "%s", p->machines[m].name);
	}
	memcpy(machine_of, p->machine_of, t->n_nodes * sizeof(*machine_of));
	*copy = (struct gn_placement){ machines, p->n_machines, machine_of, p->here };
	t->placement = copy;
}

/* ---- crossings ---- */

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
	struct transit transit;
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
			add_end(s, &s->from, peer, s->transit.links[outgoing(port) ^ 1]);
		if (!gn_bridges(s->t->nodes[peer].kind))
			add_end(s, &s->to, peer, s->transit.links[outgoing(port)]);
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
						end ? transit_of_path(&r->shape) : 0);
		combine(s, "path");
	}
}

void gn_placement_crossings(const struct gn_topology *t, struct gn_crossing *ret)
{
	GN_CLEANUP(transit_done) struct transit transit;

	transit_init(&transit, t);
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
	char text[GN_UNIT_TEXT];

	for (uint32_t lines = 0;; lines++) {
		uint32_t best = 0, left = 0; /* nothing crosses from machine 0 to itself */

		for (uint32_t i = 0; i < n * n; i++) {
			left += i / n < i % n && (all[i].links || all[i % n * n + i / n].links);
			best = all[i].allowed < all[best].allowed ? i : best;
		}
		if (left && lines == CROSSINGS_PRINTED)
			fprintf(out, "crossing between %u more pairs of machines, with at least %s\n", left,
				gn_unit_format(GN_QUANTITY_DURATION, all[best].allowed, text));
		if (!left || lines == CROSSINGS_PRINTED)
			return;
		struct gn_crossing *c = &all[best], *back = &all[best % n * n + best / n];
		const uint32_t others = GN_MAX(c->links, back->links) - 1;

		fprintf(out, "crossing %s - %s: %s, %s", p->machines[best / n].name,
			p->machines[best % n].name, c->name,
			gn_unit_format(GN_QUANTITY_DURATION, c->allowed, text));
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
