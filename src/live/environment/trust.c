/* SPDX-License-Identifier: MIT */
#include "live/environment/trust.h"

#include "topo/container.h"

int gn_live_check_trust(const struct gn_topology *t, struct gn_err *err)
{
	for (uint32_t v = 0; v < gn_program_slots(t); v++) {
		const struct gn_program *program = gn_program_in_slot(t, v);

		if (program && program->container && program->container->distrust)
			return gn_fail(err, -EINVAL, "%s; add --trust if you trust this file",
				       program->container->distrust);
		if (program && program->user)
			return gn_fail(err, -EINVAL,
				       "the program of node %s would run as user %s; add "
				       "--trust if you trust this topology file",
				       t->nodes[v].name, program->user);
	}
	return 0;
}
