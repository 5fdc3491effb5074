/* SPDX-License-Identifier: MIT */
#include "live/net/far_ends.h"

#include "live/net/state.h"
#include "topo/networks.h"

/* A node whose namespace has far ends. The ID after the last node stands for the shared namespace. */
struct place {
	uint32_t node, far_ends;
};

static int by_far_ends(const void *a, const void *b)
{
	const struct place *x = a, *y = b;

	return gn_compare_ids(&y->far_ends, &x->far_ends) ?: gn_compare_ids(&x->node, &y->node);
}

static uint32_t place_of(const struct gn_topology *t, uint32_t direction, bool has_wire)
{
	const struct gn_link *l = &t->links[direction / 2];
	const uint32_t sender = l->node[direction % 2], receiver = l->node[!(direction % 2)];

	if (!gn_is_local(t, sender))
		return GN_NONE;
	/* On the links of `networks:`, a router takes the place of a switch. */
	if (gn_bridges(t->nodes[sender].kind) || (direction % 2 && gn_nets_has_link(t->nets, direction / 2)))
		return GN_NONE;
	return has_wire || gn_bridges(t->nodes[receiver].kind) ? t->n_nodes : receiver;
}

void gn_far_ends_init(struct gn_far_ends *f, const struct gn_network *net, enum gn_shaper_kind shaper)
{
	const struct gn_topology *t = net->topology;
	const bool has_wire = shaper == GN_SHAPER_USER;
	const int shared =
		has_wire && !gn_is_coordinator(t) ? gn_network_wire(net)->netns : net->netns.switches;
	GN_CLEANUP(gn_free_p) struct place *places = gn_alloc(t->n_nodes + 1, sizeof(*places));
	GN_CLEANUP(gn_free_p) uint32_t *rank = gn_alloc(t->n_nodes + 1, sizeof(*rank));

	*f = (struct gn_far_ends){ .netns = gn_alloc(t->n_nodes + 1, sizeof(*f->netns)),
				   .netns_of = gn_alloc(2 * (size_t)t->n_links + 1, sizeof(*f->netns_of)),
				   .n_directions = 2 * t->n_links,
				   .first_ifindex = has_wire ? gn_wire_ifindex(0) : gn_link_ifindex(0, 0),
				   .flip = !has_wire };
	for (uint32_t d = 0; d < f->n_directions; d++) {
		const uint32_t node = f->netns_of[d] = place_of(t, d, has_wire);

		if (node != GN_NONE)
			places[node] = (struct place){ node, places[node].far_ends + 1 };
	}
	qsort(places, t->n_nodes + 1, sizeof(*places), by_far_ends);
	for (const struct place *p = places; p <= places + t->n_nodes && p->far_ends; p++) {
		rank[p->node] = f->n_netns;
		f->netns[f->n_netns++] = p->node == t->n_nodes ? shared : net->netns.nodes[p->node];
	}
	for (uint32_t d = 0; d < f->n_directions; d++)
		if (f->netns_of[d] != GN_NONE)
			f->netns_of[d] = rank[f->netns_of[d]];
}

void gn_far_ends_done(struct gn_far_ends *f)
{
	free(gn_steal_ptr(&f->netns));
	free(gn_steal_ptr(&f->netns_of));
}
