/* SPDX-License-Identifier: MIT */
/*
 * Assigns each host and router one address from 10.0.0.0/8, in a layout that lets routes aggregate. Each
 * LAN gets an aligned block. So do the stub hosts of each router (hosts whose only link goes to that
 * router), together with the router if it is not on a LAN. All other nodes get single addresses.
 */
#include "topo/paths.h"
#include "topo/routing/routing.h"

struct allocation {
	struct gn_planning *p;
	uint32_t next; /* offset in the pool */
	bool exhausted;
};

static bool needs_address(const struct gn_planning *p, uint32_t v)
{
	return !gn_bridges(p->nodes[v].kind) && !p->nodes[v].ip;
}

/* Allocate an aligned, power-of-two block for @n addresses. Return its offset in the pool, and its size in
 * *ret_size. */
static uint32_t allocate_block(struct allocation *a, uint32_t n, uint32_t *ret_size)
{
	uint64_t size = 1, start;

	while (size < n)
		size *= 2;
	start = (a->next + size - 1) / size * size;
	if (start + size > a->p->limits->addresses) {
		a->exhausted = true;
		start = 0;
	} else {
		a->next = (uint32_t)(start + size);
	}
	*ret_size = (uint32_t)size;
	return (uint32_t)start;
}

static void assign(struct gn_planning *p, uint32_t v, uint32_t offset)
{
	p->nodes[v].ip = GN_ADDRESS_POOL + offset;
	p->by_address[p->n_addresses++] = v;
}

/* Return the first LAN that a node is connected to, or GN_NONE. */
static uint32_t first_lan(const struct gn_planning *p, uint32_t v)
{
	const struct gn_node *n = &p->nodes[v];

	for (uint32_t k = 0; k < n->n_ports; k++) {
		uint32_t lan = gn_port_lan(&p->t, &p->ports[n->first_port + k]);

		if (lan != GN_NONE)
			return lan;
	}
	return GN_NONE;
}

static void address_lan(struct allocation *a, uint32_t number)
{
	struct gn_planning *p = a->p;
	struct gn_lan *lan = &p->lans[number];
	const uint32_t *members = &p->lan_members[lan->first_member];
	uint32_t size, start;

	for (uint32_t i = 0; i < lan->n_members; i++)
		lan->n_own += needs_address(p, members[i]) && first_lan(p, members[i]) == number;
	if (!lan->n_own)
		return;
	start = allocate_block(a, lan->n_own + 2, &size); /* plus the network and broadcast addresses */
	if (a->exhausted)
		return;
	lan->prefix = GN_ADDRESS_POOL + start;
	lan->bits = (uint8_t)(32 - __builtin_ctz(size));
	for (uint32_t i = 0; i < lan->n_members; i++) {
		if (needs_address(p, members[i]) && first_lan(p, members[i]) == number)
			assign(p, members[i], ++start);
	}
}

/* Return the router at the other end of a host's only link, or GN_NONE. */
static uint32_t router_of(const struct gn_planning *p, uint32_t v)
{
	const struct gn_node *n = &p->nodes[v];
	uint32_t other;

	if (!gn_is_end_host(n->kind) || n->n_ports != 1)
		return GN_NONE;
	other = gn_peer_of(&p->t, &p->ports[n->first_port]);
	return gn_forwards(p->nodes[other].kind) ? other : GN_NONE;
}

static void address_stubs(struct allocation *a, uint32_t router)
{
	struct gn_planning *p = a->p;
	const struct gn_node *n = &p->nodes[router];
	bool with_router = needs_address(p, router);
	uint32_t stubs = 0, size, start;

	for (uint32_t k = 0; k < n->n_ports; k++)
		stubs += router_of(p, gn_peer_of(&p->t, &p->ports[n->first_port + k])) == router;
	if (!stubs)
		return;
	start = allocate_block(a, stubs + with_router, &size);
	if (a->exhausted)
		return;
	if (with_router)
		assign(p, router, start++);
	for (uint32_t k = 0; k < n->n_ports; k++) {
		uint32_t other = gn_peer_of(&p->t, &p->ports[n->first_port + k]);

		if (router_of(p, other) == router)
			assign(p, other, start++);
	}
}

static void set_prefix_bits(struct gn_planning *p)
{
	for (struct gn_port *port = p->ports; port < p->ports + p->t.n_ports; port++) {
		const uint32_t lan = gn_port_lan(&p->t, port), ip = p->nodes[gn_port_node(&p->t, port)].ip;

		if (lan != GN_NONE && p->lans[lan].n_own &&
		    gn_in_prefix(ip, p->lans[lan].prefix, p->lans[lan].bits))
			port->prefix_bits = p->lans[lan].bits;
	}
}

void gn_planning_addresses(struct gn_planning *p)
{
	struct allocation a = { .p = p };
	uint32_t size;

	if (!gn_planning_one_ip_per_node(p))
		return;
	p->by_address = gn_alloc(p->t.n_nodes, sizeof(*p->by_address));
	for (uint32_t i = 0; i < p->t.n_lans && !a.exhausted; i++)
		address_lan(&a, i);
	a.next = GN_MAX(a.next, 1u); /* never assign 10.0.0.0 */
	for (uint32_t v = 0; v < p->t.n_nodes && !a.exhausted; v++) {
		if (gn_forwards(p->nodes[v].kind))
			address_stubs(&a, v);
	}
	for (uint32_t v = 0; v < p->t.n_nodes && !a.exhausted; v++) {
		if (!needs_address(p, v))
			continue;
		uint32_t start = allocate_block(&a, 1, &size);

		if (!a.exhausted)
			assign(p, v, start);
	}
	if (a.exhausted)
		gn_diag_error(p->diag, gn_planning_start(p),
			      "out of addresses: 10.0.0.0/8 cannot hold all subnets of the topology");
	else
		set_prefix_bits(p);
}
