/* SPDX-License-Identifier: MIT */
/* Checks that the gossip members can reach each other over IP. */
#include "topo/gossip/gossip.h"

/* Linked switches and routers form a domain, and all nodes with a port in a domain can reach each other.
 * Hosts do not connect domains, but a host can reach the other end of a direct link. */
struct reach {
	struct gn_planning *p;
	uint32_t *parent;	/* by node: union-find over switches and routers */
	uint32_t *first, *list; /* by domain (the node ID of its root): members with a port in it */
	uint32_t *seen;		/* by member */
};

static void find_domains(struct reach *c)
{
	const struct gn_topology *t = &c->p->t;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		c->parent[v] = v;
	for (uint32_t l = 0; l < t->n_links; l++) {
		const uint32_t *end = t->links[l].node;

		if (!gn_is_end_host(t->nodes[end[0]].kind) && !gn_is_end_host(t->nodes[end[1]].kind))
			c->parent[gn_find_root(c->parent, end[0])] = gn_find_root(c->parent, end[1]);
	}
}

/* Return the domain behind a host's k-th port (GN_NONE for a direct link), or a router's own domain. */
static uint32_t domain_of(struct reach *c, const struct gn_node *n, uint32_t k)
{
	const struct gn_topology *t = &c->p->t;

	if (gn_forwards(n->kind))
		return gn_find_root(c->parent, (uint32_t)(n - t->nodes));
	uint32_t other = gn_peer_of(t, &t->ports[n->first_port + k]);

	return gn_is_end_host(t->nodes[other].kind) ? GN_NONE : gn_find_root(c->parent, other);
}

/* A router is in exactly one domain, regardless of its ports. */
static uint32_t n_domains(const struct gn_node *n)
{
	return gn_forwards(n->kind) ? 1 : n->n_ports;
}

/* List the members by domain. A member with several ports in a domain appears several times in a row. */
static void list_domains(struct reach *c)
{
	const struct gn_topology *t = &c->p->t;
	uint32_t sum = 0;

	for (int fill = 0; fill < 2; fill++) {
		for (uint32_t m = 0; m < t->gossip.n_members; m++) {
			const struct gn_node *n = &t->nodes[t->gossip.members[m]];

			for (uint32_t k = 0; k < n_domains(n); k++) {
				uint32_t d = domain_of(c, n, k);

				if (d != GN_NONE && fill)
					c->list[--c->first[d]] = m;
				else if (d != GN_NONE)
					c->first[d]++;
			}
		}
		if (fill)
			return;
		for (uint32_t v = 0; v <= t->n_nodes; v++)
			sum = c->first[v] += sum;
		c->list = gn_alloc(sum, sizeof(*c->list));
	}
}

/* Mark the members that member @m can reach, and return their number, including @m. */
static uint32_t mark_reached(struct reach *c, uint32_t m)
{
	const struct gn_topology *t = &c->p->t;
	const struct gn_node *n = &t->nodes[t->gossip.members[m]];
	uint32_t reached = 1;

	c->seen[m] = m + 1;
	for (uint32_t k = 0; k < n->n_ports; k++) {
		uint32_t other = t->nodes[gn_peer_of(t, &t->ports[n->first_port + k])].member;

		if (other != GN_NONE && c->seen[other] != m + 1) {
			c->seen[other] = m + 1;
			reached++;
		}
	}
	for (uint32_t k = 0; k < n_domains(n); k++) {
		uint32_t d = domain_of(c, n, k);

		for (uint32_t i = d == GN_NONE ? 0 : c->first[d]; d != GN_NONE && i < c->first[d + 1]; i++) {
			reached += c->seen[c->list[i]] != m + 1;
			c->seen[c->list[i]] = m + 1;
		}
	}
	return reached;
}

static void report_unreachable(struct reach *c, struct gn_location at, uint32_t m)
{
	const struct gn_topology *t = &c->p->t;
	uint32_t other = 0;

	while (c->seen[other] == m + 1)
		other++;
	gn_diag_error(c->p->diag, at,
		      "%s cannot reach its gossip peer %s (hosts do not forward); connect "
		      "them through routers or switches, or use \"overlay: neighbours\"",
		      t->nodes[t->gossip.members[m]].name, t->nodes[t->gossip.members[other]].name);
}

/* Return the domain with the most member ports, or GN_NONE. */
static uint32_t largest_domain(const struct reach *c)
{
	uint32_t best = GN_NONE, size = 0;

	for (uint32_t v = 0; v < c->p->t.n_nodes; v++) {
		if (c->first[v + 1] - c->first[v] > size) {
			best = v;
			size = c->first[v + 1] - c->first[v];
		}
	}
	return best;
}

static bool is_in_domain(struct reach *c, uint32_t m, uint32_t domain)
{
	const struct gn_node *n = &c->p->nodes[c->p->members[m]];

	for (uint32_t k = 0; k < n_domains(n); k++) {
		if (domain != GN_NONE && domain_of(c, n, k) == domain)
			return true;
	}
	return false;
}

/* The members of the largest domain reach each other, so only the remaining members need an individual
 * check. */
static void check_all_pairs(struct reach *c, struct gn_location at)
{
	uint32_t n = c->p->t.gossip.n_members, largest = largest_domain(c);

	for (uint32_t m = 0; m < n; m++) {
		if (is_in_domain(c, m, largest) || mark_reached(c, m) == n)
			continue;
		report_unreachable(c, at, m);
		return;
	}
}

void gn_overlay_check_reachable(struct gn_planning *p, struct gn_location at)
{
	size_t n = p->t.n_nodes + 1u;
	GN_CLEANUP(gn_free_p) uint32_t *parent = gn_alloc(n, sizeof(*parent));
	GN_CLEANUP(gn_free_p) uint32_t *first = gn_alloc(n, sizeof(*first));
	GN_CLEANUP(gn_free_p) uint32_t *seen = gn_alloc(n, sizeof(*seen));
	struct reach c = { .p = p, .parent = parent, .first = first, .seen = seen };

	find_domains(&c);
	list_domains(&c);
	check_all_pairs(&c, at);
	free(c.list);
}
