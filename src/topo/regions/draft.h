/* SPDX-License-Identifier: MIT */
/* The state of the planning steps of regions.h. */
#ifndef GN_TOPO_REGIONS_DRAFT_H
#define GN_TOPO_REGIONS_DRAFT_H

#include "topo/planning.h"
#include "topo/regions/cities.h"
#include "topo/regions/regions.h"

struct gn_region_site {
	struct gn_city city; /* .name is NULL if the position is unknown */
	struct gn_location place;
	bool reported; /* an error says that the position is unknown */
};

/* The shaping that the file gives to the path from one region to another. */
struct gn_region_pair {
	struct gn_shape shape;
	uint32_t fields; /* enum gn_shape_field bits of the keys that the file sets */
	bool end_to_end; /* the delay includes the links within the two regions */
};

/* All parts are allocated in the topology's arena. */
struct gn_regions_draft {
	struct gn_regions plan; /* t.regions points here; must be the first member */
	struct gn_region *all;
	struct gn_region_path *paths;
	struct gn_region_site *sites;
	struct gn_region_pair *pairs; /* indexed like @paths */
	struct gn_location place;
	uint32_t n_links; /* number of links at the end of gn_planning_regions() */
};

static inline struct gn_regions_draft *gn_regions_draft(const struct gn_planning *p)
{
	return (struct gn_regions_draft *)p->t.regions;
}

/* Return the index of the region called @name, or GN_NONE after reporting an error at @at. */
uint32_t gn_planning_find_region(struct gn_planning *p, const char *name, struct gn_location at);
/* Link the regions that `links:` has not linked. Return 0, -ENOMEM or -E2BIG. */
int gn_planning_mesh(struct gn_planning *p);

#endif
