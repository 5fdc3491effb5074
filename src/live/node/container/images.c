/* SPDX-License-Identifier: MIT */
/* Loads the images of a topology's containers, each only once, and keeps them for look-up. The processes
 * of a run, and the runs of a study, inherit them. */
#include "live/node/container/stage.h"

static struct {
	struct loaded {
		char *key;
		const struct gn_image *image;
	} * all;
	size_t n, cap;
	enum gn_image_use use;
} images;

static void write_key(const void *source, FILE *f)
{
	fprintf(f, "%d %u ", ((const struct gn_image_source *)source)->pull,
		gn_ids_of_layers()->users.n_moved);
	gn_image_describe(source, f);
}

const struct gn_image *gn_container_image(const struct gn_program *program)
{
	GN_CLEANUP(gn_free_p)
	char *key = gn_image_source_of(program) ? gn_write_to_string(write_key, &program->container->image)
						: NULL;

	for (size_t i = 0; key && i < images.n; i++)
		if (!strcmp(images.all[i].key, key))
			return images.all[i].image;
	return NULL;
}

/* Return the loaded image of a build in @t that assigns the name that @s asks for, or NULL. The engine may no
 * longer have that image, and a registry may have another one with the same name. */
static const struct gn_image *find_built(const struct gn_topology *t, const struct gn_image_source *s)
{
	for (uint32_t v = 0; s->transport == GN_IMAGE_NAME && s->pull != GN_PULL_ALWAYS && v < t->n_nodes;
	     v++) {
		const struct gn_container *c = gn_container_of(t, v);

		if (c && c->image.transport == GN_IMAGE_BUILD && c->image.name &&
		    !strcmp(c->image.name, s->name))
			return gn_container_image(t->nodes[v].program);
	}
	return NULL;
}

/* Load @source as the image @built, or from @sender; both may be NULL. */
static int load(const struct gn_image_source *source, const struct gn_image *built,
		const struct gn_image_sender *sender, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *key = gn_write_to_string(write_key, source);
	const struct gn_container_ids *ids = images.use == GN_IMAGES_TO_SEND  ? &gn_image_as_archives
					     : images.use == GN_IMAGES_PACKED ? &gn_image_as_packed
									      : gn_ids_of_layers();
	struct gn_image *image = NULL;

	if (images.use == GN_IMAGES_RECEIVED && !sender)
		return gn_fail(err, -EBADMSG, "the job does not bring the image %s", source->text);
	if (ids == gn_ids_of_layers())
		gn_ids_find();
	const int r = built    ? 0
		      : sender ? gn_image_receive(sender, ids, &image, err)
			       : gn_image_get(source, ids, &image, err);

	if (r == 0)
		*GN_APPEND(images.all, images.n, images.cap) =
			(struct loaded){ gn_steal_ptr(&key), built ? built : image };
	return r;
}

bool gn_images_restore(const struct gn_program *program, json_t *record, const char *path)
{
	const struct gn_image *image = gn_container_image(program) ? NULL : gn_image_restore(record, path);

	if (image)
		*GN_APPEND(images.all, images.n, images.cap) =
			(struct loaded){ gn_write_to_string(write_key, &program->container->image), image };
	return gn_container_image(program);
}

/* Return the source of the image in the slot @v, or NULL if the slot needs no further image. */
static const struct gn_image_source *missing_image(const struct gn_topology *t, uint32_t v)
{
	const struct gn_program *p = gn_program_in_slot(t, v);

	return !p || (gn_is_agent(t) && !gn_is_local(t, gn_node_of_slot(t, v))) || gn_container_image(p)
		       ? NULL
		       : gn_image_source_of(p);
}

static int load_missing(const struct gn_topology *t, bool only_builds, struct gn_err *err)
{
	for (uint32_t v = 0; v < gn_program_slots(t); v++) {
		const struct gn_image_source *s = missing_image(t, v);
		const int r = s && (!only_builds || s->transport == GN_IMAGE_BUILD)
				      ? load(s, find_built(t, s), NULL, err)
				      : 0;

		if (r < 0)
			return gn_wrap(err, r, "node %s", t->nodes[gn_node_of_slot(t, v)].name);
	}
	return 0;
}

/* Builds come first, because other nodes may use the names that the builds assign. */
int gn_images_load(const struct gn_topology *t, struct gn_err *err)
{
	const int r = load_missing(t, true, err);

	if (r < 0)
		return r;
	for (uint32_t v = 0; v < gn_program_slots(t); v++) {
		const struct gn_image_source *s = missing_image(t, v);

		if (s && !find_built(t, s))
			gn_image_expect(s);
	}
	return load_missing(t, false, err);
}

void gn_containers_set_use(enum gn_image_use use)
{
	images.use = use;
}

int gn_containers_receive(const struct gn_program *program, const struct gn_image_sender *sender,
			  struct gn_err *err)
{
	return gn_container_image(program) ? 0 : load(&program->container->image, NULL, sender, err);
}

bool gn_images_are_received(void)
{
	return images.use == GN_IMAGES_RECEIVED;
}
