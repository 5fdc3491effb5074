/* SPDX-License-Identifier: MIT */
/* The node key `classes:`, which divides a group at random. A class is a name for some nodes of the group
 * (see gn_name.only), and changes the shaping of their links. */
#ifndef GN_TOPO_CLASSES_H
#define GN_TOPO_CLASSES_H

#include "topo/planning.h"

/* Assign the nodes of the entry @n, which are the nodes from @first on, to its classes. Return 0 or -ENOMEM.
 */
int gn_planning_classes(struct gn_planning *p, const struct gn_raw_node *n, uint32_t first);

/* Apply the classes' shaping keys, once all links exist. Return 0 or -ENOMEM. */
int gn_planning_class_links(struct gn_planning *p);

/* Return false after reporting that @name, which the file mentions at @written, is a class without nodes. */
bool gn_planning_check_class(struct gn_planning *p, const struct gn_field *written,
			     const struct gn_name *name);

#endif
