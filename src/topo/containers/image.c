/* SPDX-License-Identifier: MIT */
/* Plans where the image of a container comes from. The image itself is opened only by a live run. */
#include <ctype.h>
#include <string.h>

#include "topo/containers/planning.h"

static const struct {
	const char *prefix;
	enum gn_image_transport transport;
} transports[] = {
	{ "docker-archive:", GN_IMAGE_DOCKER_ARCHIVE },
	{ "oci-archive:", GN_IMAGE_OCI_ARCHIVE },
	{ "oci:", GN_IMAGE_OCI_LAYOUT },
};

enum gn_image_transport gn_image_transport_of(const char *text)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(transports); i++)
		if (!strncmp(text, transports[i].prefix, strlen(transports[i].prefix)))
			return transports[i].transport;
	return GN_IMAGE_NAME;
}

/* A name becomes an argument of docker and skopeo, so it must not look like an option. */
static void check_name(struct gn_planning *p, const struct gn_yaml *at, const char *name)
{
	const char *c = name;

	while (isalnum((unsigned char)*c) || (*c && c != name && strchr("._-/:@[]", *c)))
		c++;
	if (*c || c == name)
		gn_diag_error(
			p->diag, at->loc,
			"\"%s\" is not the name of an image; write NAME[:TAG], or docker-archive:FILE for a file",
			name);
}

/* Plan @written, whose text is @prefix, a path, and optionally a colon and a name. */
static void plan_file(struct gn_planning *p, const struct gn_yaml *written, const char *prefix,
		      struct gn_image_source *ret)
{
	const char *rest = written->text + strlen(prefix), *colon = strchrnul(rest, ':');
	const char *path = gn_arena_copy(&p->arena, rest, (size_t)(colon - rest));

	ret->name = *colon ? colon + 1 : NULL;
	ret->path = gn_diag_oom(p->diag, path) ? NULL : gn_planning_real_path(p, written, path);
	if (!ret->path)
		return;
	if (!*path)
		gn_diag_error(p->diag, written->loc, "a path must follow \"%s\"", prefix);
	else if (strchr(ret->path, ':'))
		gn_diag_error(p->diag, written->loc, "the path %s contains a colon; move the image",
			      ret->path);
	gn_planning_rewrite(p, written, gn_arena_format(&p->arena, "%s%s%s", prefix, ret->path, colon));
}

static void plan_build(struct gn_planning *p, const struct gn_field *written, struct gn_image_source *ret)
{
	const struct gn_raw_build *map = written->items;
	const struct gn_yaml *context = map ? map->context.at : written->at;
	const char *file = map && map->dockerfile.at ? map->dockerfile.text : "Dockerfile";

	ret->transport = GN_IMAGE_BUILD;
	ret->path = gn_planning_real_path(p, context, context->text);
	if (!ret->path)
		return;
	if (!ret->text)
		ret->text = gn_arena_format(&p->arena, "build:%s", context->text);
	ret->dockerfile = *file == '/' ? file : gn_arena_format(&p->arena, "%s/%s", ret->path, file);
	gn_diag_oom(p->diag, ret->dockerfile);
	gn_planning_rewrite(p, context, ret->path);
	if (map) {
		ret->target = map->target.text;
		gn_planning_texts(p, &map->args, &ret->args, &ret->n_args);
	}
}

void gn_planning_image(struct gn_planning *p, const struct gn_raw_node *n, struct gn_image_source *ret)
{
	ret->text = ret->name = n->image.text;
	for (size_t i = 0; ret->text && !n->build.at && i < GN_ARRAY_LEN(transports); i++) {
		if (strncmp(ret->text, transports[i].prefix, strlen(transports[i].prefix)))
			continue;
		ret->transport = transports[i].transport;
		plan_file(p, n->image.at, transports[i].prefix, ret);
	}
	if (n->build.at)
		plan_build(p, &n->build, ret);
	if (ret->name)
		check_name(p, n->image.at, ret->name);
}
