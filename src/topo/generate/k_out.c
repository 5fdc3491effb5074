/* SPDX-License-Identifier: MIT */
/* The random k-out graph. Each vertex draws its targets with Floyd's algorithm (Bentley and Floyd, CACM
 * 30(9), 1987), which needs one random number per target. */
#include "topo/generate/graph.h"

#include <errno.h>

#include "util/util.h"

int gn_graph_make_k_out(uint32_t nodes, uint32_t degree, struct gn_rand *rand, struct gn_edges *ret)
{
	if ((uint64_t)nodes * degree > ret->max)
		return -E2BIG;
	/* by position among the other vertices: the last vertex that drew it, plus 1 */
	GN_CLEANUP(gn_free_p) uint32_t *drawn_by = calloc(nodes, sizeof(*drawn_by));
	int r = drawn_by ? 0 : -ENOMEM;

	for (uint32_t v = 0; !r && v < nodes; v++)
		for (uint32_t last = nodes - 1 - degree; !r && last < nodes - 1; last++) {
			uint32_t other = (uint32_t)gn_rand_below(rand, last + 1);

			if (drawn_by[other] == v + 1)
				other = last;
			drawn_by[other] = v + 1;
			r = gn_edges_add(ret, v, other + (other >= v));
		}
	return r;
}
