/* SPDX-License-Identifier: MIT */
#include "live/shaper/shapes.h"

#include "live/netlink/request.h"

static void put(struct gn_shapes *s, uint32_t direction, const struct gn_shape *shape)
{
	s->current[direction] = *shape;
	s->has_netem[direction] = true;
	s->had_table[direction] |= gn_netem_needs_table(shape);
}

void gn_shapes_set(struct gn_shapes *s, uint32_t direction, const struct gn_shape *shape)
{
	put(s, direction, shape);
	s->changes[direction]++;
}

void gn_shapes_init(struct gn_shapes *s, const struct gn_topology *t)
{
	const size_t n = 2 * (size_t)t->n_links;

	*s = (struct gn_shapes){ .t = t,
				 .current = gn_alloc(n, sizeof(*s->current)),
				 .has_netem = gn_alloc(n, sizeof(*s->has_netem)),
				 .had_table = gn_alloc(n, sizeof(*s->had_table)),
				 .changes = gn_alloc(n, sizeof(*s->changes)) };
	for (uint32_t i = 0; i < 2 * t->n_links; i++)
		if (gn_shape_is_set(&t->links[i / 2].shape[i % 2]))
			put(s, i, &t->links[i / 2].shape[i % 2]);
	for (uint32_t link = 0; t->hidden_switch && link < t->n_links; link++)
		s->has_netem[2 * link + 1] = true; /* see user/paths.h */
	/* Directions that the schedule will shape get their netem now, before any packet is in flight. */
	for (uint32_t i = 0; i < t->n_actions; i++) {
		const struct gn_action *a = &t->actions[i];

		for (uint32_t k = 0; a->what == GN_ACTION_SET && k < a->n_targets; k++)
			s->has_netem[a->targets[k]] = true;
	}
}

struct gn_shapes gn_shapes_copy(const struct gn_shapes *s)
{
	const size_t n = 2 * (size_t)s->t->n_links;

	return (struct gn_shapes){ .t = s->t,
				   .current = gn_memdup(s->current, n * sizeof(*s->current)),
				   .has_netem = gn_memdup(s->has_netem, n * sizeof(*s->has_netem)),
				   .had_table = gn_memdup(s->had_table, n * sizeof(*s->had_table)),
				   .changes = gn_memdup(s->changes, n * sizeof(*s->changes)) };
}

void gn_shapes_done(struct gn_shapes *s)
{
	free(s->current);
	free(s->has_netem);
	free(s->had_table);
	free(s->changes);
	*s = (struct gn_shapes){ 0 };
}

bool gn_shapes_any(const struct gn_shapes *s)
{
	for (uint32_t i = 0; i < 2 * s->t->n_links; i++)
		if (s->has_netem[i])
			return true;
	return false;
}

uint32_t gn_shapes_shared_queue_at(const struct gn_topology *t, uint32_t direction)
{
	const struct gn_link *l = &t->links[direction / 2];
	const uint32_t from = l->node[direction % 2], to = l->node[!(direction % 2)];

	if (t->nodes[to].shared && !gn_bridges(t->nodes[from].kind))
		return gn_shapes_shared_queue(t, to, GN_TO_SWITCH);
	if (t->nodes[from].shared && !gn_bridges(t->nodes[to].kind))
		return gn_shapes_shared_queue(t, from, GN_FROM_SWITCH);
	return GN_NONE;
}

uint32_t *gn_shapes_queues_of(const struct gn_topology *t, const uint32_t *directions, uint32_t n,
			      uint32_t *ret_n)
{
	GN_CLEANUP(gn_free_p) bool *listed = gn_alloc(gn_shapes_queues(t), sizeof(*listed));
	uint32_t *queues = gn_alloc(2 * (size_t)n, sizeof(*queues));

	*ret_n = 0;
	for (uint32_t i = 0; i < n; i++) {
		const uint32_t shared = gn_shapes_shared_queue_at(t, directions[i]);

		queues[(*ret_n)++] = directions[i];
		if (shared == GN_NONE || listed[shared])
			continue;
		listed[shared] = true;
		queues[(*ret_n)++] = shared;
	}
	return queues;
}

bool gn_shapes_has_queue(const struct gn_shapes *s, uint32_t queue)
{
	return queue < 2 * s->t->n_links ? s->has_netem[queue]
					 : s->t->nodes[queue / 2 - s->t->n_links].shared;
}

static int own_shape(const struct gn_shapes *s, uint32_t direction, struct gn_shape *ret, struct gn_err *err)
{
	static const struct gn_shape none;

	*ret = s->current[direction];
	if (gn_shape_is_set(ret) && !ret->limit) /* the kernel would accept it and drop every packet */
		return gn_fail(err, -EINVAL, "the queue limit is 0, which would drop every packet");
	if (gn_shapes_shared_queue_at(s->t, direction) != GN_NONE) {
		ret->keep_order |= ret->rate_bps > 0; /* a rate would have kept the order */
		gn_shape_copy(ret, &none, GN_SHAPE_RATE);
	}
	return 0;
}

/* @ret_first receives the first link direction that shares the queue, or 0 if there is none. */
static int shared_shape(const struct gn_shapes *s, uint32_t queue, struct gn_shape *ret, uint32_t *ret_first,
			struct gn_err *err)
{
	const struct gn_node *n = &s->t->nodes[queue / 2 - s->t->n_links];
	bool found = false;

	*ret = (struct gn_shape){ 0 };
	*ret_first = 0;
	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &s->t->ports[n->first_port + k];
		const uint32_t direction =
			2 * port->link + (queue % 2 == GN_TO_SWITCH ? !port->end : port->end);
		const struct gn_shape *shape = &s->current[direction];

		if (gn_shapes_shared_queue_at(s->t, direction) != queue)
			continue;
		if (!found) {
			*ret_first = direction;
			gn_shape_copy(ret, shape, GN_SHAPE_RATE);
		}
		found = true;
		if (!gn_shape_equal(ret, shape, GN_SHAPE_RATE))
			return gn_fail(err, -EINVAL,
				       "switch %s: its members share one rate, so all of "
				       "their links must have the same rate",
				       n->name);
		ret->limit = GN_MAX(ret->limit, shape->limit);
	}
	return 0;
}

int gn_shapes_of_queue(const struct gn_shapes *s, uint32_t queue, struct gn_shape *ret, struct gn_err *err)
{
	uint32_t first;

	return queue < 2 * s->t->n_links ? own_shape(s, queue, ret, err)
					 : shared_shape(s, queue, ret, &first, err);
}

int gn_shapes_netem(const struct gn_shapes *s, uint32_t queue, struct gn_netem *ret, struct gn_err *err)
{
	struct gn_shape shape;
	uint32_t direction = queue;
	const int r = queue < 2 * s->t->n_links ? own_shape(s, queue, &shape, err)
						: shared_shape(s, queue, &shape, &direction, err);

	if (!r)
		gn_netem_of(&shape, s->t->seed, gn_direction_stream(s->t, direction), s->changes[direction],
			    ret);
	return r;
}

void gn_shapes_direction_name(const struct gn_topology *t, uint32_t direction,
			      char name[GN_DIRECTION_NAME_MAX])
{
	const struct gn_link *l = &t->links[direction / 2];
	const char *a = t->nodes[l->node[0]].name, *b = t->nodes[l->node[1]].name;
	const bool back = direction % 2;

	snprintf(name, GN_DIRECTION_NAME_MAX, "link %s - %s, %s to %s", a, b, back ? b : a, back ? a : b);
}

int gn_shapes_queue(const struct gn_shapes *s, struct gn_nl_batch *b, uint32_t queue, bool built,
		    struct gn_err *err)
{
	const struct gn_topology *t = s->t;
	enum gn_netem_mode mode = built ? GN_NETEM_CHANGE : GN_NETEM_NEW;
	char name[GN_DIRECTION_NAME_MAX], what[GN_NL_WHAT_MAX];
	struct gn_netem netem;
	const int r = gn_shapes_netem(s, queue, &netem, err);

	if (queue >= 2 * t->n_links) {
		const uint32_t node = queue / 2 - t->n_links;

		snprintf(what, sizeof(what), "switch %s: cannot limit the shared rate", t->nodes[node].name);
		return r ? r : gn_netem_queue(b, gn_shared_ifindex(node, queue % 2), &netem, mode, what, err);
	}
	const uint32_t index = gn_link_ifindex(queue / 2, (int)(queue % 2));

	gn_shapes_direction_name(t, queue, name);
	if (r)
		return gn_wrap(err, r, "%s", name);
	snprintf(what, sizeof(what), "%.255s: cannot configure netem", name);
	/* A switch forwards only frames that are already segmented. */
	if (!gn_bridges(t->nodes[t->links[queue / 2].node[queue % 2]].kind))
		gn_msg_one_segment(gn_nl_request(b, "%s", what), index);
	return gn_netem_queue(b, index, &netem, built && s->had_table[queue] ? GN_NETEM_REPLACE : mode, what,
			      err);
}
