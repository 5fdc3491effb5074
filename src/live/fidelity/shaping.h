/* SPDX-License-Identifier: MIT */
/* One numbering for everything that a live run shapes: first the link directions (2 * link + sending end),
 * and then, in a topology with a hidden switch, the paths between its hosts. */
#pragma once

#include "topo/topology.h"

static inline uint32_t gn_shaping_count(const struct gn_topology *t)
{
	return 2 * t->n_links + (t->hidden_switch ? gn_pair_count(t) : 0);
}

/* Return the number of the path with the index @pair; see gn_pair_index(). */
static inline uint32_t gn_shaping_of_pair(const struct gn_topology *t, uint32_t pair)
{
	return 2 * t->n_links + pair;
}

/* Return the settings that the topology file gives to the link direction or path @i. */
static inline struct gn_shape gn_shaping_at(const struct gn_topology *t, uint32_t i)
{
	return i < 2 * t->n_links ? t->links[i / 2].shape[i % 2] : gn_pair_shape_at(t, i - 2 * t->n_links);
}
