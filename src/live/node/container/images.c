/* SPDX-License-Identifier: MIT */
/* The images that this process has loaded. The processes of a run, and the runs of a study, inherit them. */
#include <string.h>

#include "live/node/container/container.h"
#include "util/log.h"

static struct {
	struct loaded {
		char *key;
		struct gn_image *image;
	} * all;
	size_t n, cap;
	struct gn_container_ids ids;
	bool has_ids;
} images;

/* Return a text that identifies @s, which outlives the topology; or NULL. The caller frees it. */
static char *key_of(const struct gn_image_source *s)
{
	const char *const texts[] = { s->path, s->name, s->platform, s->dockerfile, s->target };
	char *key = NULL;
	size_t size;
	FILE *f = open_memstream(&key, &size);

	if (!f)
		return NULL;
	fprintf(f, "%d %d", s->transport, s->pull);
	for (size_t i = 0; i < GN_ARRAY_LEN(texts); i++)
		fprintf(f, " %zu:%s", texts[i] ? strlen(texts[i]) : 0, texts[i] ? texts[i] : "");
	for (const struct gn_named_text *a = s->args; a && a < s->args + s->n_args; a++)
		fprintf(f, " %s=%zu:%s", a->name, strlen(a->text), a->text);
	fclose(f);
	return key;
}

const struct gn_image *gn_container_image(const struct gn_program *program)
{
	GN_CLEANUP(gn_free_p)
	char *key = program && program->container ? key_of(&program->container->image) : NULL;

	for (size_t i = 0; key && i < images.n; i++)
		if (!strcmp(images.all[i].key, key))
			return images.all[i].image;
	return NULL;
}

const struct gn_container_ids *gn_containers_ids(void)
{
	return images.has_ids ? &images.ids : NULL;
}

const struct gn_node *gn_first_container(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		if (gn_container_of(t, v))
			return &t->nodes[v];
	return NULL;
}

static void find_ids(void)
{
	struct gn_err why;

	if (!images.has_ids && gn_container_ids_explain(&images.ids, &why) < 0)
		gn_log(GN_LOG_WARNING,
		       "containers have only one user ID, so changes of users and file owners are only emulated: %s",
		       why.text);
	images.has_ids = true;
}

static int load(const struct gn_image_source *source, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *key = key_of(source);
	struct gn_image *image;

	if (!key || gn_grow(&images.all, images.n, &images.cap, sizeof(*images.all)))
		return gn_fail(err, -ENOMEM, "out of memory");
	const int r = gn_image_get(source, &images.ids, &image, err);

	if (r == 0)
		images.all[images.n++] = (struct loaded){ gn_steal_ptr(&key), image };
	return r;
}

static const struct gn_image_source *next_missing(const void *topology, size_t *node)
{
	const struct gn_topology *t = topology;

	while (*node < t->n_nodes) {
		const uint32_t v = (uint32_t)(*node)++;

		if (gn_container_of(t, v) && !gn_container_image(t->nodes[v].program))
			return &gn_container_of(t, v)->image;
	}
	return NULL;
}

int gn_containers_load(const struct gn_topology *t, struct gn_err *err)
{
	gn_image_expect(next_missing, t);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_container *c = gn_container_of(t, v);

		if (!c)
			continue;
		find_ids();
		const int r = gn_container_image(t->nodes[v].program) ? 0 : load(&c->image, err);

		if (r < 0)
			return gn_wrap(err, r, "node %s", t->nodes[v].name);
	}
	return 0;
}
