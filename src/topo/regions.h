/* SPDX-License-Identifier: MIT */
/* The topology keys `regions:` and `region:`. A region is a router that has the region's name. The routers
 * form a full mesh, and each node of a region (gn_node.region) is attached to the region's router. */
#pragma once

#include "topo/names.h"
#include "topo/topology.h"

/* A router has at most 65535 ports. */
enum { GN_REGIONS_MAX = 128, GN_REGION_NODES_MAX = 65000 };
/* The remedy for a topology that is too large for regions. */
#define GN_USE_MATRIX "; for more, replace \"regions\" with one group per region and \"network.matrix\""

struct gn_region {
	const char *name;
	uint32_t router;	/* node ID */
	struct gn_shape access; /* shaping of each direction of a link that attaches a node to the region */
	const uint32_t *nodes;	/* ascending, without the router; set by gn_planning_region_links() */
	uint32_t n_nodes;
};

/* The path from one region to another. */
struct gn_region_path {
	uint32_t link;	/* their link, whose direction may be the opposite; GN_NONE within a region */
	bool estimated; /* the delay was computed from the distance */
};

struct gn_regions {
	const struct gn_region *all; /* in file order; the routers have consecutive IDs */
	uint32_t n;
	const struct gn_region_path *paths; /* from region a to region b at a * n + b */
};

/* Return the region that @name stands for, or NULL if it is another node or a group. */
static inline const struct gn_region *gn_region_named(const struct gn_topology *t, const struct gn_name *name)
{
	const struct gn_region *r = t->regions && name->count ? t->nodes[name->first].region : NULL;

	return r && r->router == name->first ? r : NULL;
}
