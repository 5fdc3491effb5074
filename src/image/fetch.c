/* SPDX-License-Identifier: MIT */
#include "image/fetch.h"

#include "image/config.h"
#include "image/layers.h"
#include "image/registry.h"
#include "util/json_fields.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/spawn.h"

struct fetcher {
	const struct gn_fetch *request;
	struct gn_work_dir work;
	struct gn_bundle bundle;
	struct gn_manifest manifest;
	const char *origin, *version, *digest;
};

static int write_record(const struct fetcher *f, const char *id, json_t *settings, json_t *layers,
			struct gn_err *err)
{
	const struct gn_fetch *q = f->request;
	GN_CLEANUP(gn_free_p) char *name = gn_escape(q->source->text, "");
	json_auto_t *record = json_pack("{ss ss ss* ss sO* sO ss ss*}", "name", name, "id", id, "digest",
					f->digest, "origin", f->origin, "settings", settings, "layers",
					layers, "inputs", q->inputs.text, "version", f->version);

	return record ? gn_image_cache_write(q->cache, q->key.text, record, err)
		      : gn_fail(err, -ENOMEM, "out of memory");
}

static bool is_unchanged(const struct fetcher *f)
{
	return !strcmp(gn_json_get_str(f->request->cached, "version"), f->version);
}

static int renew_record(const struct fetcher *f, struct gn_err *err)
{
	const json_t *old = f->request->cached;

	return write_record(f, gn_json_get_str(old, "id"), json_object_get(old, "settings"),
			    json_object_get(old, "layers"), err);
}

static int open_bundle(struct fetcher *f, const char *path, struct gn_err *err)
{
	f->manifest.read = gn_bundle_read;
	f->manifest.context = &f->bundle;
	return gn_bundle_open(&f->bundle, path, f->work.fd, f->request->cache->limit, err);
}

/* Add the image that the manifest describes, from the bundle. */
static int add_image(struct fetcher *f, struct gn_err *err)
{
	struct gn_manifest *m = &f->manifest;
	json_auto_t *layers = json_array();
	struct gn_image_config config;
	int r = gn_manifest_read_config(m, err);

	if (r || (r = gn_image_config_parse(m->settings, &m->arena, &config, err)) ||
	    (r = gn_layers_add(f->request, m, &f->bundle, layers, err)))
		return r;
	return write_record(f, m->config.digest, m->settings, layers, err);
}

/* `docker save` and `podman save` write either format, or both at once. */
static int from_files(struct fetcher *f, const char *path, bool prefer_docker, struct gn_err *err)
{
	int r = open_bundle(f, path, err);

	if (r)
		return r;
	const bool has_preferred =
		json_object_get(f->bundle.members, prefer_docker ? "/manifest.json" : "/index.json");

	r = f->bundle.members && prefer_docker == has_preferred
		    ? gn_manifest_from_docker_archive(&f->manifest, err)
		    : gn_manifest_from_layout(&f->manifest, err);
	f->digest = f->digest ? f->digest : f->manifest.digest;
	return r ? r : add_image(f, err);
}

static int from_engine(struct fetcher *f, const struct gn_engine_image *image, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/image.tar", f->work.path);

	f->version = image->id;
	f->digest = gn_is_digest(image->digest) ? image->digest : NULL;
	if (is_unchanged(f))
		return renew_record(f, err);
	gn_log(GN_LOG_INFO, "copying %s from %s", f->request->source->text, image->engine);
	const int r = gn_engine_save(image, path, f->request->cache->limit, err);

	return r ? r : from_files(f, path, true, err);
}

static int from_build(struct fetcher *f, struct gn_err *err)
{
	struct gn_engine_image image;
	const int r = gn_engine_build(f->request->source, f->work.path, &image, err);

	f->origin = "build";
	return r ? r : from_engine(f, &image, err);
}

static int from_registry(struct fetcher *f, struct gn_err *err)
{
	GN_CLEANUP(gn_registry_done) struct gn_registry registry = { .name = f->request->source->name };
	int r = gn_registry_find(&registry, &f->manifest, err);

	f->origin = "registry";
	f->version = f->digest = f->manifest.digest;
	if (!r && is_unchanged(f))
		return renew_record(f, err);
	if (r ||
	    (r = gn_registry_download(&registry, &f->manifest, f->work.path, f->request->cache->limit,
				      err)) ||
	    (r = open_bundle(f, f->work.path, err)))
		return r;
	return add_image(f, err);
}

static int from_other_machine(struct fetcher *f, struct gn_err *err)
{
	const json_t *offer = f->request->offer, *offered = json_object_get(offer, "layers");
	struct gn_manifest *m = &f->manifest;
	json_auto_t *layers = json_array();
	int r = open_bundle(f, f->request->downloads, err);

	for (; m->n_layers < json_array_size(offered); m->n_layers++) {
		const char *diff_id = gn_json_get_str(json_array_get(offered, m->n_layers), "diff_id");

		m->layers[m->n_layers] = (struct gn_image_file){ .path = diff_id, .diff_id = diff_id };
	}
	f->origin = gn_json_get_str(offer, "origin");
	r = r ? r : gn_layers_add(f->request, m, &f->bundle, layers, err);
	return r ? r
		 : write_record(f, gn_json_get_str(offer, "id"), json_object_get(offer, "settings"), layers,
				err);
}

static int from_source(struct fetcher *f, struct gn_err *err)
{
	const struct gn_fetch *q = f->request;

	if (q->offer)
		return from_other_machine(f, err);
	if (q->source->transport == GN_IMAGE_BUILD)
		return from_build(f, err);
	if (q->source->transport == GN_IMAGE_NAME) {
		f->origin = q->local.engine;
		return q->local.engine ? from_engine(f, &q->local, err) : from_registry(f, err);
	}
	f->origin = q->source->transport == GN_IMAGE_OCI_LAYOUT ? "layout" : "archive";
	f->manifest.name = q->source->name;
	return from_files(f, q->source->path, q->source->transport == GN_IMAGE_DOCKER_ARCHIVE, err);
}

struct call {
	const struct gn_fetch *request;
	pid_t parent;
};

static int fetch_in_child(const void *context, struct gn_err *err)
{
	const struct call *call = context;
	const struct gn_fetch *q = call->request;
	struct fetcher f = {
		.request = q, .work.fd = -1, .bundle.fd = -1, .manifest.platform = q->source->platform
	};
	int r = gn_die_with_parent(call->parent, err);

	sigprocmask(SIG_UNBLOCK, GN_SIGSET(SIGINT, SIGTERM, SIGHUP), NULL);
	if (!r && !(r = gn_tar_load(err)) && !(r = gn_work_dir_create(q->cache, &f.work, err)))
		r = from_source(&f, err);
	gn_manifest_done(&f.manifest);
	gn_bundle_done(&f.bundle);
	gn_work_dir_remove(&f.work);
	if (r != -EDQUOT)
		return r;
	return gn_fail(err, r,
		       "refused, because it expands to more than the %.1f MB of the image cache; "
		       "if you trust the image, raise " GN_IMAGE_CACHE_VARIABLE,
		       (double)q->cache->limit / 1e6);
}

int gn_fetch(const struct gn_fetch *f, struct gn_err *err)
{
	return gn_run_in_child(fetch_in_child, &(struct call){ f, getpid() }, err);
}
