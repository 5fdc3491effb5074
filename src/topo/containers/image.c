/* SPDX-License-Identifier: MIT */
/* Plans where the image of a container comes from. The image itself is opened only by a live run. */
#include <ctype.h>
#include <fcntl.h>
#include <string.h>

#include "topo/containers/planning.h"
#include "util/privileges.h"

enum gn_image_transport gn_image_transport_of(const char *text)
{
	static const char *const prefixes[] = {
		[GN_IMAGE_DOCKER_ARCHIVE] = "docker-archive:",
		[GN_IMAGE_OCI_ARCHIVE] = "oci-archive:",
		[GN_IMAGE_OCI_LAYOUT] = "oci:",
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(prefixes); i++)
		if (prefixes[i] && !strncmp(text, prefixes[i], strlen(prefixes[i])))
			return (enum gn_image_transport)i;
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

/* Return whether gossipnet runs under sudo, and the user who invoked sudo may not read the image at @path. */
static bool only_root_can_read(const char *path)
{
	const char *uid = geteuid() ? NULL : getenv("SUDO_UID"), *gid = getenv("SUDO_GID");
	GN_CLEANUP(gn_free_p) char *index = uid ? gn_format("%s/index.json", path) : NULL;

	if (!uid)
		return false;
	gn_set_effective_user((uid_t)strtoul(uid, NULL, 10), (gid_t)strtoul(gid ? gid : uid, NULL, 10));
	const bool denied = !index || (faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) && errno == EACCES) ||
			    (faccessat(AT_FDCWD, index, R_OK, AT_EACCESS) && errno == EACCES);

	gn_restore_root();
	return denied;
}

/* Plan @written, whose text is the prefix of a transport, a path, and optionally a colon and a name. */
static void plan_file(struct gn_planning *p, const struct gn_yaml *written, struct gn_container *c)
{
	struct gn_image_source *ret = &c->image;
	const char *rest = strchr(written->text, ':') + 1, *colon = strchrnul(rest, ':');
	const int prefix = (int)(rest - written->text);
	const char *path = gn_arena_copy(&p->arena, rest, (size_t)(colon - rest));

	ret->name = *colon ? colon + 1 : NULL;
	ret->path = gn_diag_oom(p->diag, path) ? NULL : gn_planning_real_path(p, written, path);
	if (!ret->path)
		return;
	if (!*path)
		gn_diag_error(p->diag, written->loc, "a path must follow \"%.*s\"", prefix, written->text);
	else if (strchr(ret->path, ':'))
		gn_diag_error(p->diag, written->loc, "the path %s contains a colon; move the image",
			      ret->path);
	else if (!gn_planning_is_in_project(p, ret->path) && only_root_can_read(ret->path))
		gn_planning_distrust(p, written->loc, c,
				     "the user who invoked sudo may not read the image %s", ret->path);
	gn_planning_rewrite(p, written,
			    gn_arena_format(&p->arena, "%.*s%s%s", prefix, written->text, ret->path, colon));
}

/* Unlike a container, a build can send the files that it reads to the Internet. */
static void check_build_input(struct gn_planning *p, const struct gn_yaml *at, const char *path,
			      struct gn_container *c)
{
	const char *real = gn_planning_real_path(p, at, path);

	if (real && !gn_planning_is_in_project(p, real))
		gn_planning_distrust(p, at->loc, c,
				     "the build would read %s, outside the project's directory", real);
}

static void plan_build(struct gn_planning *p, const struct gn_field *written, struct gn_container *c)
{
	struct gn_image_source *ret = &c->image;
	const struct gn_raw_build *map = written->items;
	const struct gn_yaml *context = map ? map->context.at : written->at;
	const char *file = map && map->dockerfile.at ? map->dockerfile.text : "Dockerfile";

	ret->transport = GN_IMAGE_BUILD;
	ret->path = gn_planning_real_path(p, context, context->text);
	if (!ret->path)
		return;
	check_build_input(p, context, ret->path, c);
	if (!ret->text)
		ret->text = gn_arena_format(&p->arena, "build:%s", context->text);
	ret->dockerfile = *file == '/' ? file : gn_arena_format(&p->arena, "%s/%s", ret->path, file);
	if (!gn_diag_oom(p->diag, ret->dockerfile))
		check_build_input(p, context, ret->dockerfile, c);
	gn_planning_rewrite(p, context, ret->path);
	if (map) {
		ret->target = map->target.text;
		gn_planning_texts(p, &map->args, &ret->args, &ret->n_args);
	}
}

void gn_planning_image(struct gn_planning *p, const struct gn_raw_node *n, struct gn_container *c)
{
	struct gn_image_source *image = &c->image;

	image->text = image->name = n->image.text;
	image->transport = image->text ? gn_image_transport_of(image->text) : GN_IMAGE_NAME;
	if (n->build.at && image->transport != GN_IMAGE_NAME)
		gn_diag_error(
			p->diag, n->image.at->loc,
			"with \"build\", the key \"image\" names the new image, so it cannot be a file");
	else if (n->build.at)
		plan_build(p, &n->build, c);
	else if (image->transport != GN_IMAGE_NAME)
		plan_file(p, n->image.at, c);
	if (image->name)
		check_name(p, n->image.at, image->name);
}
