/* SPDX-License-Identifier: MIT */
/*
 * Usage: get_image [-p PLATFORM] [-P always|never] [-b CONTEXT [-t TARGET] [-a NAME=VALUE]] [-o DIRECTORY]
 * IMAGE
 *
 * Print the result of gn_image_get() as a line of JSON, and hold the image until standard input ends. With
 * -o, instead mount its overlay on DIRECTORY as root of a container, and run the shell command in $IN_OVERLAY
 * there.
 */
#include <fcntl.h>
#include <jansson.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>

#include "image/image.h"

static json_t *list(gn_strv words)
{
	json_t *array = json_array();

	while (*words)
		json_array_append_new(array, json_string(*words++));
	return array;
}

static void print(const struct gn_image *image)
{
	const struct gn_image_config *c = &image->config;
	json_t *layers = json_array();

	for (uint32_t i = 0; i < image->n_layers; i++)
		json_array_append_new(layers, json_string(image->layers[i].path));
	json_auto_t *json = json_pack(
		"{ss ss? ss so s{so so so so ss ss si s[oIIIIi]}}", "id", image->id, "digest", image->digest,
		"origin", image->origin, "layers", layers, "config", "entrypoint", list(c->entrypoint),
		"command", list(c->command), "environment", list(c->environment), "volumes", list(c->volumes),
		"user", c->user, "working_dir", c->working_dir, "stop_signal", c->stop_signal, "health",
		list(c->health.command), (json_int_t)c->health.interval, (json_int_t)c->health.timeout,
		(json_int_t)c->health.start_period, (json_int_t)c->health.start_interval,
		(int)c->health.retries);

	json_dumpf(json, stdout, 0);
	putchar('\n');
	fflush(stdout);
}

struct overlay {
	const struct gn_image *image;
	int layers; /* the directory of all layers, whose parent is closed to root of a container */
	const char *target;
};

static int run_in_overlay(const void *context, struct gn_err *err)
{
	const struct overlay *o = context;
	char options[4096] = "userxattr,lowerdir=";

	for (uint32_t i = o->image->n_layers; i--;)
		sprintf(options + strlen(options),
			"%s:", strstr(o->image->layers[i].path, "/layers/") + strlen("/layers/"));
	strcat(options, o->target); /* an overlay without an upper layer needs two lower ones */
	if (fchdir(o->layers) || unshare(CLONE_NEWNS) ||
	    mount("overlay", o->target, "overlay", MS_RDONLY, options) || chdir(o->target))
		return gn_fail(err, -errno, "cannot mount the overlay: %m");
	return system(getenv("IN_OVERLAY")) ? gn_fail(err, -EIO, "the command failed") : 0;
}

static int inspect(const struct gn_image *image, const struct gn_container_ids *ids, const char *target,
		   struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/../..", image->layers[0].path);
	GN_CLEANUP(gn_close_p) int layers = open(path, O_RDONLY | O_CLOEXEC);

	return gn_run_as_container_root(ids, run_in_overlay, &(struct overlay){ image, layers, target }, err);
}

static const char *parse_arguments(int argc, char **argv, struct gn_image_source *s,
				   struct gn_named_text *argument)
{
	const char *overlay = NULL;

	for (int option; (option = getopt(argc, argv, "p:P:b:t:a:o:")) > 0;) {
		s->platform = option == 'p' ? optarg : s->platform;
		s->path = option == 'b' ? optarg : s->path;
		s->target = option == 't' ? optarg : s->target;
		overlay = option == 'o' ? optarg : overlay;
		if (option == 'P')
			s->pull = strcmp(optarg, "never") ? GN_PULL_ALWAYS : GN_PULL_NEVER;
		if (option == 'a') {
			argument->name = strsep(&optarg, "=");
			argument->text = optarg;
			s->n_args = 1;
		}
	}
	s->text = s->name = argv[optind];
	s->transport = s->path ? GN_IMAGE_BUILD : gn_image_transport_of(s->text);
	if (s->transport != GN_IMAGE_NAME && !s->path) {
		static char copy[4096];
		char *rest = strcpy(copy, strchr(s->text, ':') + 1);

		s->path = strsep(&rest, ":");
		s->name = rest;
	}
	return overlay;
}

int main(int argc, char **argv)
{
	struct gn_named_text argument;
	struct gn_image_source source = { .args = &argument };
	const char *overlay = parse_arguments(argc, argv, &source, &argument);
	struct gn_container_ids ids;
	struct gn_image *image = NULL;
	struct gn_err err;

	gn_container_ids_find(&ids, NULL);
	int r = gn_image_get(&source, &ids, &image, &err);

	if (!r && overlay) {
		r = inspect(image, &ids, overlay, &err);
	} else if (!r) {
		print(image);
		while (getchar() != EOF)
			continue;
	}
	if (r)
		fprintf(stderr, "error: %s\n", err.text);
	gn_image_free(image);
	return r < 0;
}
