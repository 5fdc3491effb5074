/* SPDX-License-Identifier: MIT */
/* Plans the links between nodes, from the entries of `links:` to the ports at their ends. */

#include <string.h>

#include "topo/layout/layout.h"

static uint64_t hash_shapes(const struct gn_shape shape[2])
{
	uint64_t h = GN_HASH_START;

	for (int d = 0; d < 2; d++) {
		const uint64_t values[] = { shape[d].delay, shape[d].jitter, shape[d].rate_bps,
					    shape[d].loss_ppm };

		for (size_t i = 0; i < GN_ARRAY_LEN(values); i++)
			h = (h ^ values[i]) * UINT64_C(0x9e3779b97f4a7c15);
	}
	return h >> 32;
}

struct gn_shape *gn_planning_intern_shapes(struct gn_planning *p, const struct gn_shape shape[2])
{
	enum { SEEN = 1 << 14 };

	if (!p->shapes)
		p->shapes = gn_alloc(SEEN, sizeof(*p->shapes));
	struct gn_shape **seen = &p->shapes[hash_shapes(shape) % SEEN];

	if (*seen && gn_shape_equal(*seen, shape, GN_SHAPE_ALL) &&
	    gn_shape_equal(*seen + 1, shape + 1, GN_SHAPE_ALL))
		return *seen;
	return *seen = memcpy(gn_planning_array(p, 2, sizeof(*shape)), shape, 2 * sizeof(*shape));
}

int gn_planning_add_link(struct gn_planning *p, uint32_t a, uint32_t b, const struct gn_shape shape[2],
			 struct gn_location at)
{
	if (p->t.n_links >= p->limits->links) {
		gn_diag_error(p->diag, at, "the topology has more than %u links", p->limits->links);
		return -E2BIG;
	}
	const uint32_t end = gn_is_sidecar(&p->t, a) ? a : b;

	if (gn_is_sidecar(&p->t, end) && !p->t.hidden_switch && !gn_diag_has_errors(p->diag))
		gn_diag_error(p->diag, at, "%s is a sidecar and has no links of its own; name %s instead",
			      p->nodes[end].name, p->nodes[gn_network_owner(&p->t, end)].name);
	if (gn_grow(&p->links, p->t.n_links, &p->cap_links, sizeof(*p->links)) ||
	    gn_grow(&p->link_places, p->t.n_links, &p->cap_link_places, sizeof(*p->link_places)))
		return -ENOMEM;

	p->link_places[p->t.n_links] = at;
	p->links[p->t.n_links++] =
		(struct gn_link){ .node = { a, b }, .shape = gn_planning_intern_shapes(p, shape) };
	p->t.links = p->links;
	return 0;
}

/* Link every node of @a to every node of @b. If both are the same group, link each pair once. */
static int link_all(struct gn_planning *p, const struct gn_name *a, const struct gn_name *b,
		    const struct gn_shape shape[2], struct gn_location at)
{
	bool same = a->first == b->first && a->count == b->count && a->count > 1 && a->only == b->only;
	int r = 0;

	for (uint32_t i = 0; i < a->count; i++) {
		if (!gn_name_includes(a, a->first + i))
			continue;
		for (uint32_t j = same ? i + 1 : 0; !r && j < b->count; j++) {
			if (!gn_name_includes(b, b->first + j))
				continue;
			if (a->first + i == b->first + j) {
				gn_diag_error(p->diag, at, "%s would be linked to itself",
					      p->nodes[a->first + i].name);
				return 0;
			}
			r = gn_planning_add_link(p, a->first + i, b->first + j, shape, at);
		}
	}
	return r;
}

/* Check that the entry has either `between`, or both `spread` and `over`. */
static bool check_ends(struct gn_planning *p, const struct gn_raw_link *l)
{
	if (l->between.at && l->spread.at)
		gn_key_error(p, l->spread.at,
			     "a link cannot have both of the keys \"between\" and \"spread\"");
	else if (l->over.at && !l->spread.at)
		gn_key_error(p, l->over.at, "the key \"over\" requires the key \"spread\"");
	else if (l->spread.at && !l->over.at)
		gn_key_error(p, l->spread.at, "the key \"spread\" requires the key \"over\"");
	else if (!l->between.at && !l->spread.at && !l->shape.raw.bad)
		gn_diag_error(p->diag, l->shape.raw.loc,
			      "a link needs the key \"between\" or "
			      "\"spread\" to name the nodes that it connects");
	else
		return l->between.at || l->spread.at;
	return false;
}

static int link_ends(struct gn_planning *p, const struct gn_raw_link *l, const struct gn_shape shape[2])
{
	const struct gn_field *ends = l->between.items;
	struct gn_name a, b;

	if (l->between.bad || !ends) /* the error has been reported */
		return 0;
	bool found = gn_planning_resolve_any(p, &ends[0], &a);

	found &= gn_planning_resolve_any(p, &ends[1], &b);
	return found ? link_all(p, &a, &b, shape, l->between.at->loc) : 0;
}

/* Return the smaller of the MTUs set on the link's two nodes, or 0 if neither node sets one. */
static uint32_t mtu_of_ends(const struct gn_planning *p, const struct gn_link *l)
{
	const uint32_t a = p->nodes[l->node[0]].mtu, b = p->nodes[l->node[1]].mtu;

	return a && b ? GN_MIN(a, b) : GN_MAX(a, b);
}

/* Remember the `a:` and `b:` settings, which are decoded after the ports are numbered. */
static void note_ends(struct gn_planning *p, const struct gn_raw_link *l, uint32_t first_link)
{
	for (int end = 0; end < 2; end++) {
		if (!l->end[end].at || l->end[end].bad)
			continue;
		*GN_APPEND(p->ends, p->n_ends, p->cap_ends) =
			(struct gn_written_end){ l->end[end].at, first_link, p->t.n_links - first_link, end };
	}
}

static int add_written_link(void *planning, const void *decoded)
{
	struct gn_planning *p = planning;
	const struct gn_raw_link *l = decoded;
	struct gn_shape shape[2] = { 0 };
	const uint32_t first = p->t.n_links;

	/* Decode the shaping first, so that its errors are reported even if the endpoints are invalid. */
	if (!l->shape.raw.bad && !gn_planning_adjust_mesh(p, l, shape))
		gn_shape_decode(p->reader, &l->shape, l->a_to_b.items, l->b_to_a.items, shape);
	if (!check_ends(p, l) || gn_planning_defer_access(p, l, shape))
		return 0;
	const int r = l->spread.at ? gn_planning_spread(p, l, shape) : link_ends(p, l, shape);

	for (uint32_t link = first; link < p->t.n_links; link++) {
		const uint32_t ends = l->mtu.at ? 0 : mtu_of_ends(p, &p->links[link]);

		p->links[link].mtu = ends ? ends : (uint32_t)l->mtu.number;
		p->links[link].label = l->label.text;
	}
	note_ends(p, l, first);
	return r;
}

int gn_planning_links(struct gn_planning *p)
{
	static const struct gn_shape unshaped[2];
	const struct gn_field *links = &p->raw->links;
	int r = gn_schema_each(&gn_link_schema, links->bad ? NULL : links->at, p->diag, add_written_link, p);

	for (uint32_t v = 0; !r && p->t.hidden_switch && v < p->t.n_nodes - 1; v++)
		r = gn_planning_add_link(p, v, p->t.n_nodes - 1, unshaped, gn_planning_start(p));
	return r ? r : gn_generate_links(p);
}

/* The port numbers of a host or router must fit in 16 bits (struct gn_route). */
static bool too_many_ports(struct gn_planning *p)
{
	for (uint32_t v = 0; v < p->t.n_nodes; v++) {
		if (gn_bridges(p->nodes[v].kind) || p->nodes[v].n_ports <= UINT16_MAX)
			continue;
		gn_diag_error(p->diag, gn_planning_start(p), "%s has %u links; the limit is %d",
			      p->nodes[v].name, p->nodes[v].n_ports, UINT16_MAX);
		return true;
	}
	return false;
}

int gn_planning_ports(struct gn_planning *p)
{
	uint32_t first = 0;

	p->t.n_ports = 2 * p->t.n_links;
	p->ports = calloc(p->t.n_ports + 1u, sizeof(*p->ports));
	if (!p->ports)
		return -ENOMEM;
	p->t.ports = p->ports;
	for (uint32_t i = 0; i < p->t.n_links; i++) {
		/* The links to networks come first, from eth0 on. */
		const uint32_t l = (i + (p->nets ? p->nets->first_link : 0)) % p->t.n_links;

		for (int end = 0; end < 2; end++)
			p->links[l].port[end] = p->nodes[p->links[l].node[end]].n_ports++;
	}
	for (uint32_t v = 0; v < p->t.n_nodes; v++) {
		p->nodes[v].first_port = first;
		first += p->nodes[v].n_ports;
	}
	for (uint32_t l = 0; l < p->t.n_links; l++) {
		for (uint8_t end = 0; end < 2; end++) {
			const struct gn_node *n = &p->nodes[p->links[l].node[end]];

			p->ports[n->first_port + p->links[l].port[end]] =
				(struct gn_port){ .link = l, .end = end, .prefix_bits = 32 };
		}
	}
	return too_many_ports(p) ? -E2BIG : 0;
}
