/* SPDX-License-Identifier: MIT */
/* gossipnet itself, except that every topology has `gossip.processes: shared`. The linker wraps the planning
 * step, and the library has main(). tests/run uses this program for a test whose name ends in "@shared". */
#include "topo/gossip/gossip.h"

int __real_gn_planning_gossip(struct gn_planning *p);
int __wrap_gn_planning_gossip(struct gn_planning *p);

int __wrap_gn_planning_gossip(struct gn_planning *p)
{
	const int r = __real_gn_planning_gossip(p);

	p->t.gossip.shares_processes = p->t.gossip.n_members && !p->t.gossip.by_programs;
	return r;
}
