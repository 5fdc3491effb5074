/* SPDX-License-Identifier: MIT */
/* Plans `classes:`, which divides a group into classes of nodes with their own link shaping. */
#include "topo/layout/layout.h"

enum { CLASSES_MAX = 64 }; /* per group */

/* ---- the classes of nodes ---- */

/* Draw each node's class in proportion to the places that are @left, so that all assignments with these sizes
 * are equally likely. @only has one row of @count flags per class. */
static void assign(struct gn_planning *p, const struct gn_raw_node *n, uint32_t count, uint64_t *left,
		   bool *only)
{
	const struct gn_raw_class *classes = n->classes.items;
	struct gn_node *nodes = p->nodes + p->t.n_nodes - count;
	struct gn_rand rand;

	gn_rand_init(&rand, p->t.seed, GN_RAND_CLASS, p->t.n_groups);
	for (uint32_t i = 0; i < count; i++) {
		uint64_t place = gn_rand_below(&rand, count - i);
		size_t c = 0;

		while (place >= left[c])
			place -= left[c++];
		left[c]--;
		only[c * count + i] = true;
		nodes[i].class_name = classes[c].name.text;
	}
}

/* Return whether the @count nodes that the entry @n has created can be divided. If not, an error says why. */
static bool can_divide(struct gn_planning *p, const struct gn_raw_node *n, uint32_t count)
{
	const struct gn_raw_class *classes = n->classes.items;

	if (!count || !n->count.at)
		return false;
	for (uint32_t c = 0; c < n->classes.n; c++)
		if (classes[c].shape.raw.bad)
			return false;
	if (!n->classes.n || n->classes.n > CLASSES_MAX)
		gn_value_error(p, n->classes.at, "classes must be a list of 1 to %d classes", CLASSES_MAX);
	else if (gn_is_pairwise(&p->t))
		gn_key_error(
			p, n->classes.at,
			"the key \"classes\" requires links; link the group to a router, or add \"regions\"");
	else
		return true;
	return false;
}

static void find_sizes(struct gn_planning *p, const struct gn_raw_node *n, uint32_t count, uint64_t *ret)
{
	const struct gn_raw_class *classes = n->classes.items;

	for (uint32_t c = 0; c < n->classes.n; c++)
		ret[c] = classes[c].weight.number;
	gn_planning_apportion(ret, n->classes.n, count);

	for (uint32_t c = 0; c < n->classes.n; c++)
		if (!ret[c])
			gn_yaml_warn(
				p->reader, classes[c].name.at->loc,
				"the class %s gets none of the %u nodes; raise its weight or the group's count",
				classes[c].name.text, count);
}

void gn_planning_classes(struct gn_planning *p, const struct gn_raw_node *n, uint32_t first)
{
	const struct gn_raw_class *classes = n->classes.items;
	const uint32_t count = p->t.n_nodes - first;
	bool *only = NULL;

	if (n->classes.at && can_divide(p, n, count)) {
		uint64_t sizes[CLASSES_MAX] = { 0 };

		only = gn_arena_alloc(&p->arena, (size_t)n->classes.n * count * sizeof(*only));
		find_sizes(p, n, count, sizes);
		assign(p, n, count, sizes, only);
	}
	for (size_t c = 0; classes && c < n->classes.n; c++) {
		const struct gn_field *name = &classes[c].name;

		if (name->at && name->text)
			gn_planning_add_name(p, &(struct gn_name){ .text = name->text,
								   .first = first,
								   .count = count,
								   .only = only ? only + c * count : NULL,
								   .broken = !only,
								   .place = name->at->loc });
	}
}

/* ---- the shaping of classes ---- */

/* The keys that a class sets on the uplink and on the downlink. */
struct change {
	const struct gn_raw_class *raw;
	struct gn_shape values[2];
	uint32_t fields[2];
};

/* Change a link whose end @end is in the class. Return 0, or -EINVAL after reporting an error. */
static int change_link(struct gn_planning *p, const struct change *c, uint32_t link, int end)
{
	const struct gn_link *l = &p->links[link];
	const struct gn_node *own = &p->nodes[l->node[end]], *other = &p->nodes[l->node[!end]];
	struct gn_shape shape[2] = { l->shape[0], l->shape[1] };
	struct gn_err err;
	int r = other->class_name
			? gn_fail(&err, -EINVAL, "both ends have a class; put a router between them")
			: 0;

	for (int down = 0; !r && down < 2; down++) {
		gn_shape_copy(&shape[end != down], &c->values[down], c->fields[down]);
		r = gn_shape_revalidate(&shape[end != down], c->fields[down], &err);
	}
	if (r)
		gn_diag_error(p->diag, c->raw->shape.raw.loc,
			      "the class %s cannot shape the link from %s to %s: %s", own->class_name,
			      own->name, other->name, err.text);
	else
		p->links[link].shape = gn_planning_intern_shapes(p, shape);
	return r;
}

static void change_links(struct gn_planning *p, const struct gn_raw_class *raw)
{
	struct change c = { .raw = raw };
	struct gn_name name;
	int r = 0;

	if (raw->shape.raw.bad || !gn_names_resolve(&p->names, raw->name.text, &name) || !name.only ||
	    !gn_shape_decode_change(p->reader, &raw->shape, raw->up.items, &c.values[0], &c.fields[0]) ||
	    !gn_shape_decode_change(p->reader, &raw->shape, raw->down.items, &c.values[1], &c.fields[1]))
		return;
	for (uint32_t l = 0; !r && (c.fields[0] || c.fields[1]) && l < p->t.n_links; l++)
		for (int end = 0; !r && end < 2; end++)
			if (gn_name_includes(&name, p->links[l].node[end]))
				r = change_link(p, &c, l, end);
}

void gn_planning_class_links(struct gn_planning *p)
{
	const struct gn_raw_node *nodes = p->raw->nodes.items;

	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		const struct gn_raw_class *classes = nodes[i].classes.items;

		for (uint32_t c = 0; !nodes[i].raw.bad && c < nodes[i].classes.n; c++)
			change_links(p, &classes[c]);
	}
}
