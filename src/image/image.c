/* SPDX-License-Identifier: MIT */
/* Loads an image from the cache, after updating the cache from the source or from another machine. */
#include "image/image.h"

#include "image/layers.h"
#include "image/packed.h"
#include "util/json_fields.h"
#include "util/log.h"
#include "util/printable.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:/[]"

enum { ATTEMPTS = 4 };

const struct gn_container_ids gn_image_as_archives = { .users.root = UINT32_MAX };
const struct gn_container_ids gn_image_as_packed = { .groups.root = UINT32_MAX };

struct cached_image {
	struct gn_image image; /* points into @record and @arena */
	json_t *record;
	struct gn_arena arena;
	struct gn_image_layer layers[GN_IMAGE_LAYERS_MAX];
	int holds[GN_IMAGE_LAYERS_MAX];
};

struct gn_image *gn_image_free(struct gn_image *image)
{
	struct cached_image *c = (struct cached_image *)image;

	if (!c)
		return NULL;
	for (uint32_t i = 0; i < image->n_layers; i++)
		gn_close_p(&c->holds[i]);
	json_decref(c->record);
	gn_arena_done(&c->arena);
	free(c);
	return NULL;
}

static void cached_image_free_p(struct cached_image **c)
{
	gn_image_free((struct gn_image *)*c);
}

/* Without @f->cache, all layers are at @path. */
static bool hold_layers(const struct gn_fetch *f, const char *path, struct cached_image *c)
{
	const struct gn_image_cache *cache = f->cache;
	const char *content = f->ids == &gn_image_as_archives ? "archive"
			      : f->ids == &gn_image_as_packed ? GN_PACKED_FILE
							      : "root";
	const json_t *list = json_object_get(c->record, "layers");

	for (size_t i = 0; i < json_array_size(list) && i < GN_IMAGE_LAYERS_MAX; i++) {
		const json_t *layer = json_array_get(list, i);
		const char *key = gn_json_get_str(layer, "key");

		c->layers[i].diff_id = gn_json_get_str(layer, "diff_id");
		c->layers[i].path =
			cache ? gn_arena_format(&c->arena, "%s/layers/%s/%s", cache->path, key, content)
			      : gn_arena_format(&c->arena, "%s", path);
		if ((c->holds[i] = cache ? gn_image_cache_hold(cache, key) : -1) < 0 && cache)
			return false;
		c->image.n_layers++;
	}
	return c->image.n_layers > 0;
}

/* Take the reference to @record. Return NULL if that is NULL, or if one of its layers is missing. */
static struct cached_image *from_record(const struct gn_fetch *f, json_t *record, const char *path)
{
	GN_CLEANUP(cached_image_free_p) struct cached_image *c = gn_alloc(1, sizeof(*c));

	if (!(c->record = record) || !hold_layers(f, path, c) ||
	    gn_image_config_parse(json_object_get(c->record, "settings"), &c->arena, &c->image.config, NULL))
		return NULL;
	c->image.id = gn_json_get_str(c->record, "id");
	c->image.digest = json_string_value(json_object_get(c->record, "digest"));
	c->image.origin = "cache";
	c->image.layers = c->layers;
	return gn_steal_ptr(&c);
}

/* Replace *@image by what the cache has now. */
static void load(struct gn_fetch *f, struct cached_image **image)
{
	GN_CLEANUP(cached_image_free_p) struct cached_image *old GN_UNUSED = gn_steal_ptr(image);

	*image = from_record(f, gn_image_cache_read(f->cache, f->key.text), NULL);
	f->cached = *image ? (*image)->record : NULL;
}

json_t *gn_image_record(const struct gn_image *image)
{
	return ((const struct cached_image *)image)->record;
}

struct gn_image *gn_image_restore(json_t *record, const char *path)
{
	GN_CLEANUP(gn_image_cache_close) struct gn_image_cache cache = { .dir = -1 };
	const struct gn_fetch f = { .ids = &gn_image_as_packed, .cache = path ? NULL : &cache };

	return !path && gn_image_cache_open(&cache, false, NULL)
		       ? NULL
		       : (struct gn_image *)from_record(&f, json_incref(record), path);
}

/* ---- identifying the source and its current state ---- */

static int check_name(const char *name, struct gn_err *err)
{
	const size_t n = strspn(name, NAME_CHARACTERS);

	if (n && *name != '-' && (!name[n] || (name[n] == '@' && gn_is_digest(name + n + 1))))
		return 0;
	return gn_fail(err, -EINVAL, "invalid name; expected [REGISTRY/]NAME[:TAG][@sha256:DIGEST]");
}

void gn_image_describe(const void *source, FILE *f)
{
	const struct gn_image_source *s = source;
	const char *const fields[] = { s->path, s->name, s->platform, s->dockerfile, s->target };

	fprintf(f, "%d", s->transport);
	for (size_t i = 0; i < GN_ARRAY_LEN(fields); i++) {
		const bool lacks_tag =
			i == 1 && s->transport == GN_IMAGE_NAME && !s->name[gn_repository_length(s->name)];

		fprintf(f, "\n%s%s", fields[i] ? fields[i] : "", lacks_tag ? ":latest" : "");
	}
	for (uint32_t i = 0; i < s->n_args; i++)
		fprintf(f, "\n%s=%zu:%s", s->args[i].name, strlen(s->args[i].text), s->args[i].text);
}

/* For a layout, the state of index.json suffices, because it refers to all other files by their digests. */
static int hash_file_state(const char *path, struct gn_sha256 *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *index = gn_format("%s/index.json", path);
	struct stat st;

	if (stat(index, &st) && stat(path, &st))
		return gn_fail(err, -errno, "cannot open %s: %m", path);
	const int64_t facts[] = { (int64_t)st.st_ino, st.st_size,	 st.st_mtim.tv_sec,
				  st.st_mtim.tv_nsec, st.st_ctim.tv_sec, st.st_ctim.tv_nsec };

	*ret = gn_sha256_of(facts, sizeof(facts));
	return 0;
}

static int examine_source(struct gn_fetch *f, struct gn_err *err)
{
	const struct gn_image_source *s = f->source;

	if (s->transport != GN_IMAGE_NAME && s->transport != GN_IMAGE_BUILD)
		return hash_file_state(s->path, &f->inputs, err);
	/* A name with a digest never refers to another image. */
	if (s->name && s->pull != GN_PULL_ALWAYS && !(f->cached && strchr(s->name, '@')))
		gn_engine_find(s, &f->local);
	if (s->transport == GN_IMAGE_BUILD)
		gn_engine_hash_inputs(s, &f->inputs);
	return 0;
}

static bool is_current(const struct gn_fetch *f)
{
	const struct gn_image_source *s = f->source;

	if (s->pull == GN_PULL_ALWAYS && (s->transport == GN_IMAGE_NAME || s->transport == GN_IMAGE_BUILD))
		return false;
	return f->cached && !strcmp(gn_json_get_str(f->cached, "inputs"), f->inputs.text) &&
	       (!f->local.engine || !strcmp(gn_json_get_str(f->cached, "version"), f->local.id) ||
		!strcmp(gn_json_get_str(f->cached, "id"), f->local.id));
}

/* ---- updating the cache ---- */

/* `gossipnet cache clear` can remove the new layers before this process holds them. */
static int fetch_and_load(struct gn_fetch *f, struct cached_image **image, struct gn_err *err)
{
	for (int i = 0; i < ATTEMPTS; i++) {
		const int r = gn_fetch(f, err);

		if (r == -ENOTCONN && *image) {
			gn_log(GN_LOG_WARNING,
			       "%s may be out of date, but neither Docker nor Podman is reachable to "
			       "build it; using the image in the cache",
			       f->source->text);
			return 0;
		}
		if (r)
			return r;
		load(f, image);
		if (*image) {
			(*image)->image.origin = gn_json_get_str(f->cached, "origin");
			return 0;
		}
	}
	return gn_fail(err, -EAGAIN,
		       "other processes keep evicting it from the cache; raise " GN_IMAGE_CACHE_VARIABLE);
}

static int update(struct gn_fetch *f, struct cached_image **image, struct gn_err *err)
{
	const struct gn_image_source *s = f->source;

	if (s->transport == GN_IMAGE_NAME && s->pull == GN_PULL_NEVER && !f->local.engine)
		return gn_fail(
			err, -ENOENT,
			"it is neither in the cache nor in a reachable Docker or Podman, and the pull policy is "
			"\"never\"; build, load or pull the image first");
	GN_CLEANUP(gn_close_p) int lock = gn_image_cache_lock(f->cache, f->key.text, s->text, err);

	if (lock < 0)
		return lock;
	load(f, image);
	if (is_current(f))
		return 0;
	gn_image_cache_trim(f->cache, UINT64_MAX); /* only removes what killed processes left */
	const int r = fetch_and_load(f, image, err);

	gn_image_cache_trim(f->cache, f->cache->limit);
	return r;
}

static int get(struct gn_fetch *f, struct cached_image **image, struct gn_err *err)
{
	int r = f->source->transport == GN_IMAGE_NAME ? check_name(f->source->name, err) : 0;

	if (r)
		return r;
	GN_CLEANUP(gn_free_p) char *description = gn_write_to_string(gn_image_describe, f->source);

	f->key = gn_layers_key(f->ids, description);
	load(f, image);
	r = examine_source(f, err);
	return r || is_current(f) ? r : update(f, image, err);
}

/* ---- images from another machine ---- */

void gn_image_write_offer(const void *image, FILE *f)
{
	json_dumpf(gn_image_record(image), f, JSON_COMPACT);
}

static int download_layer(const struct gn_image_sender *sender, uint32_t layer, const char *directory,
			  const char *diff_id, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", directory, diff_id);
	FILE *file = fopen(path, "wxe");

	if (!file) /* an image can have a layer twice */
		return errno == EEXIST ? 0 : gn_fail(err, -errno, "cannot write to %s: %m", directory);
	const int r = sender->download(sender->context, layer, diff_id, file, err);

	return fclose(file) && !r ? gn_fail(err, -errno, "cannot write to %s: %m", directory) : r;
}

/* The layers that the cache has stay held, so that they are still there when the others are unpacked. */
static int download_missing(const struct gn_fetch *f, const struct gn_image_sender *sender,
			    const char *directory, struct gn_err *err)
{
	const json_t *layers = json_object_get(f->offer, "layers");
	struct gn_layer_keys keys = { 0 };
	int r = 0;

	for (uint32_t i = 0; !r && i < json_array_size(layers); i++) {
		const char *diff_id = gn_json_get_str(json_array_get(layers, i), "diff_id");

		if (!gn_is_digest(diff_id) || i == GN_IMAGE_LAYERS_MAX)
			r = gn_fail(err, -EBADMSG, "the list of its layers is invalid");
		else if (gn_layers_hold_next(f, &keys, diff_id) < 0)
			r = download_layer(sender, i, directory, diff_id, err);
	}
	return r;
}

static int receive(struct gn_fetch *f, const struct gn_image_sender *sender, struct cached_image **image,
		   struct gn_err *err)
{
	GN_CLEANUP(gn_work_dir_remove) struct gn_work_dir work = { NULL, -1 };

	f->key = gn_layers_key(f->ids, sender->offer);
	GN_CLEANUP(gn_close_p) int lock = gn_image_cache_lock(f->cache, f->key.text, f->source->text, err);

	if (lock < 0)
		return lock;
	load(f, image);
	if (*image)
		return 0;
	gn_image_cache_trim(f->cache, UINT64_MAX);
	int r = gn_work_dir_create(f->cache, &work, err);

	f->downloads = work.path;
	r = r ? r : download_missing(f, sender, work.path, err);
	r = r ? r : fetch_and_load(f, image, err);
	gn_image_cache_trim(f->cache, f->cache->limit);
	return r;
}

/* ---- the entry points ---- */

static int obtain(struct gn_fetch f, const struct gn_image_sender *sender, struct gn_image **ret,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_image_cache_close) struct gn_image_cache cache = { .dir = -1 };
	GN_CLEANUP(cached_image_free_p) struct cached_image *image = NULL;
	struct gn_err why = { "" };
	int r = gn_image_cache_open(&cache, true, &why);

	f.cache = &cache;
	if (!r && !(r = sender ? receive(&f, sender, &image, &why) : get(&f, &image, &why))) {
		*ret = gn_steal_ptr(&image);
		return 0;
	}
	gn_wrap(&why, r, "image %s", f.source->text);
	gn_make_printable(why.text);
	return gn_fail(err, r, "%s", why.text);
}

int gn_image_get(const struct gn_image_source *source, const struct gn_container_ids *ids,
		 struct gn_image **ret, struct gn_err *err)
{
	return obtain((struct gn_fetch){ .source = source, .ids = ids }, NULL, ret, err);
}

int gn_image_receive(const struct gn_image_sender *sender, const struct gn_container_ids *ids,
		     struct gn_image **ret, struct gn_err *err)
{
	json_auto_t *offer = json_loads(sender->offer, 0, NULL);
	const struct gn_image_source source = { .text = gn_json_get_str(offer, "name") };

	return offer ? obtain((struct gn_fetch){ .source = &source, .ids = ids, .offer = offer }, sender, ret,
			      err)
		     : gn_fail(err, -EBADMSG, "the description of an image is invalid");
}
