/* SPDX-License-Identifier: MIT */
/* The images that this process has loaded. The processes of a run inherit them. */
#include "live/node/container/container.h"

static struct loaded {
	const struct gn_image_source *source;
	struct gn_image *image;
} * loaded;
static size_t n_loaded;

const struct gn_image *gn_container_image(const struct gn_program *program)
{
	for (size_t i = 0; program && program->container && i < n_loaded; i++)
		if (loaded[i].source == &program->container->image)
			return loaded[i].image;
	return NULL;
}
