/* SPDX-License-Identifier: MIT */
/* Running the program of a node, and the commands in that node, in a container. */
#ifndef GN_LIVE_NODE_CONTAINER_CONTAINER_H
#define GN_LIVE_NODE_CONTAINER_CONTAINER_H

#include "image/image.h"

/* Return the image of @program, or NULL if @program is NULL or no container. The images are loaded before a
 * run creates its first process, so every process of the run can call this function. */
const struct gn_image *gn_container_image(const struct gn_program *program);

#endif
