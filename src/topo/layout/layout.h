/* SPDX-License-Identifier: MIT */
/* The planning steps that create nodes and links; see plan/planning.h. */
#pragma once

#include "config/network_keys.h"
#include "topo/networks.h"
#include "topo/plan/planning.h"

int gn_planning_ports(struct gn_planning *p); /* create a port for each link end */
void gn_planning_nodes(struct gn_planning *p);
void gn_planning_sidecars(struct gn_planning *p);
int gn_planning_links(struct gn_planning *p);	/* `links:`, then the links of `generate:` */
int gn_planning_network(struct gn_planning *p); /* `network:` */

/* Decide whether the topology is an ideal network, and in which form; see struct gn_topology. */
void gn_planning_form(struct gn_planning *p);
/* Return @matrix, the value of the key `matrix` in the top-level map @section, as a map. A latency table is
 * reduced to the sites in @names. Return NULL after reporting an error. */
const struct gn_yaml *gn_planning_matrix_map(struct gn_planning *p, const char *section,
					     const struct gn_yaml *matrix, const struct gn_names *names);
/* Decode a value of a matrix: a delay, or a map of shaping keys. Return false after reporting an error. */
bool gn_planning_matrix_value(struct gn_planning *p, const struct gn_yaml *y, struct gn_pair_shape *ret,
			      uint32_t *ret_fields);

/* Create the nodes of each generated graph (an entry of `generate:` in the topology file, such as a ring). */
void gn_generate_nodes(struct gn_planning *p);
/* Create the links of each generated graph (an entry of `generate:` in the topology file, such as a ring). */
int gn_generate_links(struct gn_planning *p);

/* Add @count nodes of the given @kind to the topology, named by appending 1, 2 and so on to @name. If
 * @single is true, add one node called @name itself. */
void gn_planning_add_group(struct gn_planning *p, const struct gn_raw *raw, const struct gn_field *name,
			   uint64_t count, bool single, enum gn_kind kind);

/* Add @name to the topology's names, or report that it is taken. */
void gn_planning_add_name(struct gn_planning *p, const struct gn_name *name);

/*
 * Add a link between the nodes @a and @b to the topology, with one entry of @shape (delay, loss and so on)
 * per direction. Return 0, -ENOMEM, or -E2BIG after reporting at the file position @at that there are too
 * many links.
 */
int gn_planning_add_link(struct gn_planning *p, uint32_t a, uint32_t b, const struct gn_shape shape[2],
			 struct gn_location at);

/*
 * Create the links for an entry @l of `links:` that uses `spread:` to distribute nodes over several
 * other nodes. @shape holds the shaping of the two link directions. Add input errors to @p->diag,
 * and return 0, -ENOMEM or -E2BIG.
 */
int gn_planning_spread(struct gn_planning *p, const struct gn_raw_link *l, const struct gn_shape shape[2]);

/* Assign the nodes of the entry @n, which are the nodes from @first on, to its classes.
 */
void gn_planning_classes(struct gn_planning *p, const struct gn_raw_node *n, uint32_t first);

/* Apply the classes' shaping keys, once all links exist. */
void gn_planning_class_links(struct gn_planning *p);

/* Report the settings that conflict with `clock: rounds`. */
void gn_planning_check_rounds(struct gn_planning *p);

/* Replace the @n positive weights in @shares with their parts of @members, as for `spread:`. */
void gn_planning_apportion(uint64_t *shares, size_t n, uint32_t members);

/* Return a copy of a link's two shapes that lives as long as the topology.
 * Identical pairs share one copy, which saves memory in large meshes. */
struct gn_shape *gn_planning_intern_shapes(struct gn_planning *p, const struct gn_shape shape[2]);

/* ---- `regions:` ---- */

/*
 * The planning steps, in this order. They return 0, -ENOMEM or -E2BIG, if anything, and do nothing without
 * `regions:`.
 *
 * gn_planning_region_routers() is part of gn_planning_nodes(). It creates the routers and t.regions.
 * gn_planning_regions() follows gn_planning_links(). It completes the mesh and sets gn_node.region.
 * gn_planning_region_links() links each placed node to its router, except the nodes that have received a link
 * since the previous step. A step between the two can therefore attach nodes in its own way.
 */
void gn_planning_region_routers(struct gn_planning *p);
int gn_planning_regions(struct gn_planning *p);
int gn_planning_region_links(struct gn_planning *p);
void gn_planning_place_nodes(struct gn_planning *p); /* part of gn_planning_regions() */

/* If the entry @l of `links:` is between two regions, return true and store the shaping of their link in
 * @ret: that of the mesh, changed by the entry. The caller must add that link next. */
bool gn_planning_adjust_mesh(struct gn_planning *p, const struct gn_raw_link *l, struct gn_shape ret[2]);

/* Return the index of the region called @name, or GN_NONE after reporting an error at @at. */
uint32_t gn_planning_find_region(struct gn_planning *p, const char *name, struct gn_location at);

/* ---- `networks:` and the names of nodes ---- */

/* Return the first key `networks` of the topology or its nodes, or NULL. */
const struct gn_yaml *gn_planning_find_networks(const struct gn_planning *p);

int gn_planning_nets(struct gn_planning *p);	       /* the networks, their routers and their ports */
void gn_planning_net_addresses(struct gn_planning *p); /* subnets, gateways and the ports' addresses */
int gn_planning_net_links(struct gn_planning *p);      /* requires the regions of the nodes */
void gn_planning_naming(struct gn_planning *p);	       /* `hostname`, `aliases` and `hosts` */

/* If the entry @l of `links:` is between hosts and the router of a network or region, keep it for
 * gn_planning_net_links(), which applies it to the hosts' links, and return true. */
bool gn_planning_defer_access(struct gn_planning *p, const struct gn_raw_link *l,
			      const struct gn_shape shape[2]);

/* Validate and copy the names in @f. */
const char *const *gn_planning_aliases(struct gn_planning *p, const struct gn_field *f);
