/* SPDX-License-Identifier: MIT */
/* `gossipnet cache`: list or remove the cached simulation results and images, or add an image. */
#include <string.h>

#include "cmd/cmd.h"
#include "image/cache.h"
#include "image/image.h"
#include "report/format.h"
#include "store/cache.h"
#include "store/reader.h"

#define ROW	  "%-24s %20s %10s  %s\n"
#define IMAGE_ROW "%-32s %12.12s %10s  %s\n"

static const char *format_time(char out[GN_NUMBER_MAX], gn_time t)
{
	const time_t when = (time_t)(t / GN_SEC);
	struct tm tm;

	strftime(out, GN_NUMBER_MAX, "%Y-%m-%d %H:%M", localtime_r(&when, &tm));
	return out;
}

/* ---- simulation results ---- */

static void print_entry(const struct gn_cache_entry *e)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char name[80] = "(unfinished)", seed[24] = "-", used[GN_NUMBER_MAX];

	if (!gn_result_open(e->path, &db, NULL)) {
		gn_run_meta(db, "name", name, sizeof(name));
		gn_run_meta(db, "seed", seed, sizeof(seed));
	}
	printf(ROW, name, seed, GN_BYTES((double)e->bytes), format_time(used, e->used));
}

static int clear(const struct gn_cache *c, struct gn_err *err)
{
	for (size_t i = 0; i < c->n; i++) {
		gn_cache_remove(c->entries[i].path);
		if (!access(c->entries[i].path, F_OK))
			return gn_fail(err, -EIO, "cannot remove %s", c->entries[i].path);
	}
	return 0;
}

static int handle_results(const struct gn_options *o, bool clearing, struct gn_err *err)
{
	GN_CLEANUP(gn_cache_done) struct gn_cache c = { 0 };
	int r = gn_cache_list(&c, err);

	if (!r && clearing)
		r = clear(&c, err);
	if (r || (clearing && o->verbosity < 0))
		return r;
	if (!clearing && c.n)
		printf(ROW, "topology", "seed", "size", "last used");
	for (size_t i = 0; !clearing && i < c.n; i++)
		print_entry(&c.entries[i]);
	printf("%s%zu result%s, %s of at most %s, in %s\n", clearing ? "removed " : "", c.n, gn_plural(c.n),
	       GN_BYTES((double)c.bytes), GN_BYTES((double)c.limit), c.dir);
	return 0;
}

/* ---- images ---- */

static void print_image(const struct gn_cached_image *image, size_t index)
{
	char used[GN_NUMBER_MAX];
	const char *colon = strchr(image->id, ':');

	if (!index)
		printf(IMAGE_ROW, "image", "ID", "size", "last used");
	printf(IMAGE_ROW, image->name, colon ? colon + 1 : "", GN_BYTES((double)image->bytes),
	       format_time(used, image->used));
}

static int list_images(const struct gn_image_cache *c, struct gn_err *err)
{
	struct gn_image_cache_usage u;

	putchar('\n');
	const int r = gn_image_cache_list(c, print_image, &u, err);

	if (!r)
		printf("%zu image%s and %zu layer%s, %s of at most %s, in %s\n", u.images,
		       gn_plural(u.images), u.layers, gn_plural(u.layers), GN_BYTES((double)u.bytes),
		       GN_BYTES((double)c->limit), c->path);
	return r;
}

static int clear_images(const struct gn_options *o, const struct gn_image_cache *c, struct gn_err *err)
{
	struct gn_image_cache_usage before, after;
	int r = gn_image_cache_list(c, NULL, &before, err);

	gn_image_cache_trim(c, 0);
	if (r || (r = gn_image_cache_list(c, NULL, &after, err)) || o->verbosity < 0)
		return r;
	const size_t removed = before.images - GN_MIN(before.images, after.images);

	printf("removed %zu image%s, %s, in %s\n", removed, gn_plural(removed),
	       GN_BYTES((double)(before.bytes - GN_MIN(before.bytes, after.bytes))), c->path);
	if (after.layers)
		printf("kept %zu layer%s in use\n", after.layers, gn_plural(after.layers));
	return 0;
}

int gn_cache_add_image(const char *text, bool prints_id, char **ret_absolute, struct gn_err *err)
{
	struct gn_image_source source = { .transport = gn_image_transport_of(text),
					  .text = text,
					  .name = text };
	GN_CLEANUP(gn_free_p) char *path = NULL;
	struct gn_container_ids ids;
	struct gn_image *image;

	if (source.transport != GN_IMAGE_NAME) {
		const char *start = strchr(text, ':') + 1, *colon = strchrnul(start, ':');
		GN_CLEANUP(gn_free_p) char *relative = gn_strndup(start, (size_t)(colon - start));

		source.name = *colon ? colon + 1 : NULL;
		if (!(source.path = path = realpath(relative, NULL)))
			return gn_fail(err, -errno, "image %s: %m", text);
	}
	gn_container_ids_find(&ids, NULL);
	const int r = gn_image_get(&source, &ids, &image, err);

	if (r)
		return r;
	if (prints_id)
		printf("%s\n", image->id);
	if (ret_absolute && path)
		*ret_absolute = gn_format("%.*s:%s%s%s", (int)strcspn(text, ":"), text, path,
					  source.name ? ":" : "", source.name ?: "");
	gn_image_free(image);
	return 0;
}

int cmd_cache(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_image_cache_close) struct gn_image_cache images = { .dir = -1 };
	GN_CLEANUP(gn_free_p) char *results = gn_cache_dir();
	const bool clearing = argc > 1 && !strcmp(argv[1], "clear"),
		   adding = argc > 1 && !strcmp(argv[1], "add");

	if (adding)
		return argc == 3 ? gn_cache_add_image(argv[2], o->verbosity >= 0, NULL, err)
				 : gn_fail(err, -EINVAL, "cache: \"add\" needs an image");
	if (argc > 1 + clearing)
		return gn_fail(
			err, -EINVAL,
			"cache: unexpected argument \"%s\"; usage: gossipnet cache [clear | add IMAGE]",
			argv[1 + clearing]);
	int r = gn_image_cache_open(&images, false, err);

	/* With another user's $HOME, there is a cache of images but none of results. */
	if (!r && (results || images.dir < 0))
		r = handle_results(o, clearing, err);
	if (r || images.dir < 0)
		return r;
	return clearing ? clear_images(o, &images, err) : list_images(&images, err);
}
