/* SPDX-License-Identifier: MIT */
/* Adds the layers of an image to the cache, under keys by which images can share them. */
#include "image/layers.h"

#include <fcntl.h>
#include <sha2.h>
#include <sys/sendfile.h>

#include "image/image.h"
#include "image/packed.h"
#include "util/json_fields.h"
#include "util/log.h"

#define CACHE_FORMAT 1

/* An overlay needs a lower layer, so an image without any gets an empty one. */
static const struct gn_image_file empty_layer = {
	.diff_id = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
};

struct progress {
	const struct gn_fetch *request;
	const struct gn_bundle *bundle;
	uint32_t n_layers;
	struct gn_stack stack;
	struct gn_layer_keys keys; /* of the current layer */
	uint64_t bytes;
};

static void hash_range(SHA2_CTX *hash, const struct gn_id_range *range)
{
	SHA256Update(hash, (const uint8_t *)range, offsetof(struct gn_id_range, n_moved));
	SHA256Update(hash, (const uint8_t *)range->moved, range->n_moved * sizeof(*range->moved));
}

struct gn_sha256 gn_layers_key(const struct gn_container_ids *ids, const char *text)
{
	struct gn_sha256 key;
	SHA2_CTX hash;

	SHA256Init(&hash);
	SHA256Update(&hash, &(uint8_t){ CACHE_FORMAT }, 1);
	hash_range(&hash, &ids->users);
	hash_range(&hash, &ids->groups);
	SHA256Update(&hash, (const uint8_t *)text, strlen(text));
	SHA256End(&hash, key.text);
	return key;
}

/* A plain archive needs no check here, because unpacking compares it with the diff ID. */
static int check_compressed(const struct gn_image_file *file, struct gn_blob blob, struct gn_err *err)
{
	struct gn_sha256 hash;

	if (!file->digest || !strcmp(file->digest, file->diff_id))
		return 0;
	if (gn_sha256_of_part(blob.fd, (off_t)blob.offset, (off_t)blob.size, &hash))
		return gn_fail(err, -EIO, "cannot read %.200s", file->path);
	return gn_digest_check("the file", file->digest, &hash, err);
}

static int make_root(int entry, const struct gn_container_ids *ids, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p)
	int fd =
		mkdirat(entry, "root", 0700) ? -1 : openat(entry, "root", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || fchown(fd, ids->users.root, ids->groups.root) || fchmod(fd, 0755) ||
	    fchmod(entry, 0755))
		return gn_fail(err, -errno, "cannot create a directory in the cache: %m");
	return gn_steal_fd(&fd);
}

/* Return: a descriptor that holds the new layer, whose key is s->keys.found; or -Exxx. */
static int unpack(struct progress *s, const struct gn_image_file *file, struct gn_err *err)
{
	GN_CLEANUP(gn_work_dir_remove) struct gn_work_dir work = { NULL, -1 };
	struct gn_layer_job u = { .archive.fd = -1,
				  .ids = s->request->ids,
				  .stack = s->stack,
				  .limit = s->request->cache->limit - s->bytes };
	int r = gn_work_dir_create(s->request->cache, &work, err);
	GN_CLEANUP(gn_close_p) int root = r ? r : make_root(work.fd, u.ids, err);

	if (root < 0 || (file->path && (r = gn_bundle_find(s->bundle, file->path, &u.archive, err))))
		return root < 0 ? root : r;
	GN_CLEANUP(gn_close_p) int archive GN_UNUSED = u.archive.fd;

	u.stack.layers[u.stack.n_layers++] = root;
	if (file->path) {
		gn_log(GN_LOG_INFO, "unpacking layer %u of %u of %s (%.1f MB)", u.stack.n_layers, s->n_layers,
		       s->request->source->text, (double)u.archive.size / 1e6);
		if ((r = check_compressed(file, u.archive, err)) || (r = gn_layer_unpack(&u, err)) ||
		    (r = gn_digest_check("the content", file->diff_id, &u.diff_id, err)))
			return r;
	}
	s->keys.found = u.stack.used_lower ? s->keys.chain.text : s->keys.own.text;
	return gn_image_cache_add_layer(s->request->cache, &work, s->keys.found, u.bytes, err);
}

static int skip_entry(void *context GN_UNUSED, struct gn_tar *tar GN_UNUSED,
		      const struct gn_tar_entry *e GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

/* Like unpack(), but verify the archive and keep it as it is. */
static int keep_archive(struct progress *s, const struct gn_image_file *file, struct gn_err *err)
{
	GN_CLEANUP(gn_work_dir_remove) struct gn_work_dir work = { NULL, -1 };
	const struct gn_tar_options options = { s->request->cache->limit, -1 };
	struct gn_blob blob = { .fd = -1 };
	struct gn_sha256 hash;
	int r = file->path ? gn_bundle_find(s->bundle, file->path, &blob, err) : 0;
	GN_CLEANUP(gn_close_p) int archive = blob.fd;

	if (r || (r = check_compressed(file, blob, err)) ||
	    (r = gn_tar_read(blob, options, skip_entry, NULL, &hash, err)) ||
	    (r = gn_digest_check("the content", file->diff_id, &hash, err)) ||
	    (r = gn_work_dir_create(s->request->cache, &work, err)))
		return r;
	GN_CLEANUP(gn_close_p) int copy = openat(work.fd, "archive", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	const off_t end = (off_t)(blob.offset + blob.size);

	for (off_t at = (off_t)blob.offset; copy < 0 || at < end;)
		if (copy < 0 || sendfile(copy, archive, &at, (size_t)(end - at)) <= 0)
			return gn_fail(err, -EIO, "cannot write to the cache: %m");
	s->keys.found = s->keys.own.text;
	return gn_image_cache_add_layer(s->request->cache, &work, s->keys.found, blob.size, err);
}

/* An overlay refuses a layer that occurs twice, so only the upper occurrence stays. An overlay also ignores
 * that the root of a layer is opaque, so the layers below such a layer are dropped. */
static void drop_hidden(json_t *list, const char *key, bool opaque)
{
	for (size_t i = json_array_size(list); i--;)
		if (opaque || !strcmp(gn_json_get_str(json_array_get(list, i), "key"), key))
			json_array_remove(list, i);
}

int gn_layers_hold_next(const struct gn_fetch *request, struct gn_layer_keys *keys, const char *diff_id)
{
	char chain[2 * sizeof(struct gn_sha256) + GN_DIGEST_PREFIX_LENGTH];

	snprintf(chain, sizeof(chain), "%s %s", keys->chain.text, diff_id);
	keys->chain = gn_layers_key(request->ids, chain);
	keys->own = gn_layers_key(request->ids, diff_id);
	const int held = gn_image_cache_hold(request->cache, keys->found = keys->own.text);

	return held < 0 ? gn_image_cache_hold(request->cache, keys->found = keys->chain.text) : held;
}

static int add_layer(struct progress *s, const struct gn_image_file *file, json_t *list, struct gn_err *err)
{
	const bool as_archive = s->request->ids == &gn_image_as_archives;
	int held = gn_layers_hold_next(s->request, &s->keys, file->diff_id);

	if (held < 0 && (held = as_archive ? keep_archive(s, file, err) : unpack(s, file, err)) < 0)
		return held;
	s->bytes += gn_image_cache_layer_size(s->request->cache, s->keys.found);
	if (s->bytes > s->request->cache->limit)
		return -EDQUOT;
	if (!as_archive) {
		const int root = openat(held, "root", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		if (root < 0)
			return gn_fail(err, -errno, "the cache is damaged (%m); run `gossipnet cache clear`");
		s->stack.layers[s->stack.n_layers++] = root;
		drop_hidden(list, s->keys.found, gn_stack_is_opaque(root));
	}
	gn_json_add(list, NULL, json_pack("{ss ss}", "key", s->keys.found, "diff_id", file->diff_id));
	return 0;
}

/* Return: a descriptor that holds the new packed image @key, or -Exxx. */
static int pack(const struct progress *s, const struct gn_manifest *m, const char *key, struct gn_err *err)
{
	GN_CLEANUP(gn_packed_done) struct gn_packed packed;
	int r = gn_packed_init(&packed, s->request->cache, err);

	gn_log(GN_LOG_INFO, "packing %s for the guest kernel", s->request->source->text);
	for (const struct gn_image_file *file = m->layers; !r && file < m->layers + m->n_layers; file++) {
		struct gn_blob blob = { .fd = -1 };
		struct gn_sha256 hash;

		r = gn_bundle_find(s->bundle, file->path, &blob, err) ?: check_compressed(file, blob, err)
			    ?: gn_packed_add_layer(&packed, blob, &hash, err)
			    ?: gn_digest_check("the content", file->diff_id, &hash, err);
		gn_close_p(&blob.fd);
		if (r)
			gn_wrap(err, r, "layer %td", file - m->layers + 1);
	}
	return r ?: gn_packed_finish(&packed, key, err);
}

static int add_packed(struct progress *s, const struct gn_manifest *m, json_t *list, struct gn_err *err)
{
	const struct gn_sha256 key = gn_layers_key(s->request->ids, m->config.digest);
	int held = gn_image_cache_hold(s->request->cache, key.text);

	if (held < 0 && (held = pack(s, m, key.text, err)) < 0)
		return held;
	for (uint32_t i = 0; i < GN_MAX(m->n_layers, 1); i++)
		gn_json_add(list, NULL,
			    json_pack("{ss ss}", "key", key.text, "diff_id",
				      (m->n_layers ? &m->layers[i] : &empty_layer)->diff_id));
	return gn_image_cache_layer_size(s->request->cache, key.text) > s->request->cache->limit ? -EDQUOT
												 : 0;
}

int gn_layers_add(const struct gn_fetch *request, const struct gn_manifest *m, const struct gn_bundle *bundle,
		  json_t *list, struct gn_err *err)
{
	struct progress s = { .request = request, .bundle = bundle, .n_layers = m->n_layers };

	if (request->ids == &gn_image_as_packed)
		return add_packed(&s, m, list, err);
	for (uint32_t i = 0; i < m->n_layers; i++) {
		const int r = add_layer(&s, &m->layers[i], list, err);

		if (r)
			return gn_wrap(err, r, "layer %u", i + 1);
	}
	return m->n_layers ? 0 : add_layer(&s, &empty_layer, list, err);
}
