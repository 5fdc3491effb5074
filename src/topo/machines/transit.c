/* SPDX-License-Identifier: MIT */
/* Computes where frames could cross between machines: which link directions they take as hops, and how much
 * real transit each emulated delay can absorb at any time of the schedule. */
#include "link/pair_rules.h"
#include "topo/machines/distances.h"

enum { TABLE_SCALE = 8192 }; /* see struct gn_distribution */

gn_dur gn_transit_of_path(const struct gn_pair_shape *s)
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
	*least = s.reorder_ppm ? 0 : GN_MIN(*least, gn_transit_of_path(now));
}

/* Replay the schedule, because one entry may shorten a delay while another has widened its jitter. */
static void find_shortest(const struct gn_topology *t, gn_dur *least)
{
	const uint32_t n = gn_direction_count(t);
	GN_CLEANUP(gn_free_p) struct gn_pair_shape *now = gn_alloc(n, sizeof(*now));

	for (uint32_t i = 0; i < n; i++) {
		const struct gn_shape s = gn_written_shape(t, i);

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
									   : gn_written_shape(t, place);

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
		const bool bypasses = gn_is_bypassed_switch(t, node)
					      ? trunks <= gn_bridges(t->nodes[peer].kind)
					      : !gn_bridges(n->kind) && gn_is_bypassed_switch(t, peer);

		is_hop[gn_outgoing_direction(&t->ports[k]) ^ 1] =
			!bypasses && !t->links[t->ports[k].link].blocked;
	}
}

void gn_transit_init(struct gn_transit *x, const struct gn_topology *t)
{
	*x = (struct gn_transit){ .links = gn_alloc(2 * t->n_links + 1, sizeof(*x->links)),
				  .paths = gn_alloc(gn_pair_count(t), sizeof(*x->paths)),
				  .is_hop = gn_alloc(2 * t->n_links + 1, sizeof(*x->is_hop)) };

	for (uint32_t v = 0; v < t->n_nodes; v++)
		mark_hops(t, v, x->is_hop);
	find_shortest(t, t->hidden_switch ? x->paths : x->links);
}

void gn_transit_done(struct gn_transit *x)
{
	free(x->links);
	free(x->paths);
	free(x->is_hop);
}
