/* SPDX-License-Identifier: MIT */
/*
 * Assigns the nodes of a distributed run to machines.
 *
 * The nodes are merged into clusters, beginning with the shortest delays. A level says how many of these
 * merges are done. A binary search finds the highest level whose clusters fit on the machines within a
 * tolerance, which makes the shortest delay between machines as long as possible. The packing ignores which
 * clusters are neighbors, so a last step deals them out again in the order by distance.
 */
#include "topo/machines/placement.h"

#include <math.h>
#include <string.h>

#include "topo/client.h"
#include "topo/load/load.h"
#include "topo/machines/distances.h"
#include "topo/new_addresses.h"
#include "topo/plan/planning.h"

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
	gn_order_by_distance(p->t, p->order);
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
	if (gn_new_addresses_of(t))
		return gn_fail(
			err, -EINVAL,
			"%s: the other machines would not learn of a new address; remove the key \"ip\", or run on one machine",
			gn_new_addresses_of(t)->place);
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
