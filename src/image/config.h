/* SPDX-License-Identifier: MIT */
/* Reads the defaults of a container from the untrusted configuration of an image. */
#ifndef GN_IMAGE_CONFIG_H
#define GN_IMAGE_CONFIG_H

#include <jansson.h>

#include "image/image.h"
#include "util/arena.h"

/* Convert the member "config" of a configuration, which may be NULL. The result points into @json and
 * @arena. Return: 0, -EBADMSG or -ENOMEM. */
int gn_image_config_parse(json_t *json, struct gn_arena *arena, struct gn_image_config *ret,
			  struct gn_err *err);

#endif
