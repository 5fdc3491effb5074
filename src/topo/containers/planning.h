/* SPDX-License-Identifier: MIT */
/* Plans the nodes that run a container image. Each function adds input errors to @p->diag. */
#ifndef GN_TOPO_CONTAINERS_PLANNING_H
#define GN_TOPO_CONTAINERS_PLANNING_H

#include "config/container_keys.h"
#include "topo/container.h"
#include "topo/planning.h"

/* Return the YAML value that makes the node entry @n a container, or NULL. */
static inline const struct gn_yaml *gn_container_key(const struct gn_raw_node *n)
{
	return n->image.at ? n->image.at : n->build.at;
}

/* Plan the container of the entry @n as part of @program. Return: 0 or -ENOMEM. */
int gn_planning_container(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *program);

/* Report the keys of containers in the entry @n, which has no image. */
void gn_planning_no_container(struct gn_planning *p, const struct gn_raw_node *n);

/* Plan `image:` and `build:`, and make their paths absolute in the YAML tree. */
void gn_planning_image(struct gn_planning *p, const struct gn_raw_node *n, struct gn_container *c);

/* Plan `volumes:`, and make their paths absolute in the YAML tree. */
void gn_planning_volumes(struct gn_planning *p, const struct gn_yaml *list, struct gn_container *ret);

/* Plan the keys of `container:` that concern limits and privileges. */
void gn_planning_privileges(struct gn_planning *p, const struct gn_raw_container *c,
			    struct gn_container *ret);

/* Record that the setting at @at requires --trust, unless an earlier one does. @fmt gives the reason. */
void gn_planning_distrust(struct gn_planning *p, struct gn_location at, struct gn_container *c,
			  const char *fmt, ...) GN_PRINTF(4, 5);

/* Return the absolute form of @path, which is relative to the file that contains @beside. Symbolic links are
 * resolved in the part of the path that exists. Return: NULL if out of memory. */
const char *gn_planning_real_path(struct gn_planning *p, const struct gn_yaml *beside, const char *path);

/* Return whether the real path @path is in the project, which is the directory of the file that the user
 * named. An included file cannot extend the project. */
bool gn_planning_is_in_project(const struct gn_planning *p, const char *path);

/* Replace the text of the scalar @y, for the resolved topology. A NULL @text means that memory ran out. */
void gn_planning_rewrite(struct gn_planning *p, const struct gn_yaml *y, const char *text);

#endif
