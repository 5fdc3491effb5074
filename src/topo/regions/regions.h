/* SPDX-License-Identifier: MIT */
/* The topology keys `regions:` and `region:`. A region is a router that has the region's name. The routers
 * form a full mesh, and each node of a region (gn_node.region) is attached to the region's router. */
#ifndef GN_TOPO_REGIONS_REGIONS_H
#define GN_TOPO_REGIONS_REGIONS_H

#include <stdlib.h>

#include "topo/names.h"
#include "topo/topology.h"

struct gn_planning;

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

/*
 * The planning steps, in this order. Each returns 0, -ENOMEM or -E2BIG, and does nothing without `regions:`.
 *
 * gn_planning_region_routers() is part of gn_planning_nodes(). It creates the routers and t.regions.
 * gn_planning_regions() follows gn_planning_links(). It completes the mesh and sets gn_node.region.
 * gn_planning_region_links() links each placed node to its router, except the nodes that have received a link
 * since the previous step. A step between the two can therefore attach nodes in its own way.
 */
int gn_planning_region_routers(struct gn_planning *p);
int gn_planning_regions(struct gn_planning *p);
int gn_planning_region_links(struct gn_planning *p);

/* If the entry @l of `links:` is between two regions, return true and store the shaping of their link in
 * @ret: that of the mesh, changed by the entry. The caller must add that link next. */
struct gn_raw_link;
bool gn_planning_adjust_mesh(struct gn_planning *p, const struct gn_raw_link *l, struct gn_shape ret[2]);

/* Return the region that @name stands for, or NULL if it is another node or a group. */
static inline const struct gn_region *gn_region_named(const struct gn_topology *t, const struct gn_name *name)
{
	const struct gn_region *r = t->regions && name->count ? t->nodes[name->first].region : NULL;

	return r && r->router == name->first ? r : NULL;
}

/* A growing list of nodes and groups. The owner frees @of. */
struct gn_name_list {
	struct gn_name *of;
	size_t n, cap;
};

static inline void gn_name_list_done(struct gn_name_list *l)
{
	free(l->of);
}

/* Which nodes of a region its name stands for. */
enum gn_region_part {
	GN_REGION_ROUTER,
	GN_REGION_HOSTS,
	GN_REGION_PROCESSES,
	GN_REGION_MEMBERS,
	GN_REGION_STATEFUL
};

/* Resolve @written like gn_planning_resolve(), and append the result to @list. For a region, append each node
 * of its @part instead, and likewise for a class. Return 0, -ENOMEM, or -EINVAL after reporting an error,
 * such as an empty part. */
struct gn_field;
int gn_planning_expand(struct gn_planning *p, const struct gn_field *written, enum gn_region_part part,
		       struct gn_name_list *list);

/* Print one line per region with its hosts, such as "region tokyo: etcd3 client"; long lists are shortened.
 * Print nothing for a topology without regions. */
void gn_regions_print_placement(const struct gn_topology *t, FILE *f);
/* Print the matrix of the one-way delays between the regions' hosts. */
void gn_regions_print_delays(const struct gn_topology *t, FILE *f);

#endif
