/* SPDX-License-Identifier: MIT */
#include "topo/machines/placement.h"

#include <string.h>

#include "topo/planning.h"

int gn_topology_set_placement(struct gn_topology *t, const struct gn_placement *p, struct gn_err *err)
{
	struct gn_arena *arena = &((struct gn_planning *)t)->arena; /* t is the first member */
	struct gn_placement *copy = gn_arena_alloc(arena, sizeof(*copy));
	struct gn_placed_machine *machines = gn_arena_alloc(arena, p->n_machines * sizeof(*machines));
	uint16_t *machine_of = gn_arena_alloc(arena, t->n_nodes * sizeof(*machine_of));

	if (!copy || !machines || !machine_of)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t m = 0; m < p->n_machines; m++) {
		machines[m] = p->machines[m];
		machines[m].name = gn_arena_format(arena, "%s", p->machines[m].name);
		if (!machines[m].name)
			return gn_fail(err, -ENOMEM, "out of memory");
	}
	memcpy(machine_of, p->machine_of, t->n_nodes * sizeof(*machine_of));
	*copy = (struct gn_placement){ machines, p->n_machines, machine_of, p->here };
	t->placement = copy;
	return 0;
}

int gn_topology_place(struct gn_topology *t, const struct gn_placed_machine *machines, uint32_t n,
		      struct gn_err *err)
{
	uint16_t *machine_of = calloc(t->n_nodes, sizeof(*machine_of));
	uint64_t hosts = 0, placed = 0;

	if (!machine_of)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t v = 0; v < t->n_nodes; v++)
		hosts += gn_is_end_host(t->nodes[v].kind);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_node *node = &t->nodes[v];

		if (gn_is_end_host(node->kind))
			machine_of[v] = (uint16_t)(placed++ * n / hosts);
		else if (node->n_ports)
			machine_of[v] = machine_of[gn_peer_of(t, &t->ports[node->first_port])];
	}
	const int r =
		gn_topology_set_placement(t, &(struct gn_placement){ machines, n, machine_of, GN_NONE }, err);

	free(machine_of);
	return r;
}
