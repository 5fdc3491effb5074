/* SPDX-License-Identifier: MIT */
/* Chooses the target of a client's requests: by the order of the file, by delay or by state. */
#include "live/features/clients/process/client.h"
#include "topo/regions.h"

static bool is_region(const struct gn_topology *t, uint32_t node)
{
	return t->nodes[node].region && t->nodes[node].region->router == node;
}

/* Return whether packets of @source can go from the node @from to its neighbor @to. They take no detour
 * through a third region. */
static bool passes(const struct gn_topology *t, uint32_t source, uint32_t from, uint32_t to)
{
	if (t->nodes[source].region && is_region(t, from) && is_region(t, to))
		return t->nodes[source].region->router == from;
	return from == source || !gn_is_end_host(t->nodes[from].kind);
}

/* Store the least configured round-trip delay from @source to each node, or GN_NEVER (Bellman and Ford). */
static void find_delays(const struct gn_topology *t, uint32_t source, gn_dur *ret)
{
	source = gn_network_owner(t, source);
	for (uint32_t v = 0; v < t->n_nodes - t->hidden_switch; v++)
		ret[v] = !gn_is_pairwise(t) ? GN_NEVER
					    : gn_pair_shape_at(t, gn_pair_index(t, source, v)).delay +
						      gn_pair_shape_at(t, gn_pair_index(t, v, source)).delay;
	ret[source] = 0;
	for (bool changed = !gn_is_pairwise(t); changed;) {
		changed = false;
		for (uint32_t d = 0; d < 2 * t->n_links; d++) {
			const struct gn_link *l = &t->links[d / 2];
			const uint32_t from = l->node[d % 2], to = l->node[!(d % 2)];
			/* Of two paths with the same delay, the one with fewer links is shorter. */
			const gn_dur delay = l->shape[0].delay + l->shape[1].delay + 1;

			if (ret[from] == GN_NEVER || ret[from] + delay >= ret[to] ||
			    !passes(t, source, from, to))
				continue;
			ret[to] = ret[from] + delay;
			changed = true;
		}
	}
	for (uint32_t v = 0; v < t->n_nodes; v++)
		ret[v] = ret[gn_network_owner(t, v)];
}

static uint32_t first_position(const struct gn_client *c)
{
	return c->plan->spread ? c->o->instance - c->plan->first : 0;
}

void gn_client_order_targets(struct gn_client *c)
{
	GN_CLEANUP(gn_free_p) gn_dur *delays = gn_alloc(c->o->topology->n_nodes, sizeof(*delays));
	const uint32_t *targets = c->plan->targets;

	if (c->plan->nearest)
		find_delays(c->o->topology, c->o->node, delays);
	c->failovers = first_position(c);
	c->order = gn_alloc(c->plan->n_targets, sizeof(*c->order));
	for (uint32_t i = 0; i < c->plan->n_targets; i++) {
		uint32_t k = i;

		for (; k && delays[targets[i]] < delays[targets[c->order[k - 1]]]; k--)
			c->order[k] = c->order[k - 1];
		c->order[k] = i;
	}
}

uint32_t gn_client_target(const struct gn_client *c, uint32_t failovers)
{
	return c->plan->n_targets ? c->plan->targets[c->order[failovers % c->plan->n_targets]]
				  : c->plan->exchange.server;
}

static bool has(const struct gn_client *c, const struct gn_target_set *set, uint32_t position)
{
	return gn_target_set_has(set, c->order[position % c->plan->n_targets]);
}

/* Move to the first target in @set from the position @first on, if there is one. The number of failovers only
 * grows, so that the failure of an earlier request does not move the client again. */
static void move_to(struct gn_client *c, const struct gn_target_set *set, uint32_t first)
{
	const uint32_t n = c->plan->n_targets;

	for (uint32_t i = 0; i < n; i++) {
		if (!has(c, set, first + i))
			continue;
		c->failovers += ((first + i) % n + n - c->failovers % n) % n;
		return;
	}
}

void gn_client_seek_state(struct gn_client *c)
{
	if (c->plan->state)
		move_to(c, &c->in_state, c->failovers);
}

/* An isolated leader may keep its claim, so the latest claim wins unless the client has its own order. */
void gn_client_follow(struct gn_client *c, const struct gn_target_set *in_state)
{
	struct gn_target_set entered;

	for (size_t i = 0; i < sizeof(entered.bits); i++)
		entered.bits[i] = in_state->bits[i] & ~c->in_state.bits[i];
	c->in_state = *in_state;
	move_to(c, c->plan->nearest || c->plan->spread ? in_state : &entered, first_position(c));
	gn_client_seek_state(c);
}
