/* SPDX-License-Identifier: MIT */
#include "image/fetch.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <pwd.h>
#include <string.h>

#include "image/config.h"
#include "image/layers.h"
#include "image/manifest.h"
#include "image/tool.h"
#include "store/directory.h"
#include "util/json_fields.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/spawn.h"

enum { MEMBERS_MAX = 20000, LINKS_MAX = 8 };

/* `docker save` writes a layer that occurs twice as a link. */
static int add_member(void *context, struct gn_tar *tar GN_UNUSED, const struct gn_tar_entry *e,
		      struct gn_err *err)
{
	struct gn_bundle *b = context;
	GN_CLEANUP(gn_free_p) char *path = gn_path_in_root("", e->path);
	GN_CLEANUP(gn_free_p)
	char *link = e->symlink ? gn_format("%s/../%s", e->path, e->symlink) : gn_strdup(e->hard_link);

	if (json_object_size(b->members) >= MEMBERS_MAX ||
	    strlen(e->path) + (link ? strlen(link) : 0) >= PATH_MAX)
		return gn_fail(err, -EBADMSG,
			       "the archive has too many files, or too long a path, to be an image");
	if (link)
		gn_json_add(b->members, path, json_string_nocheck(link));
	else if (S_ISREG(e->mode) && !e->sparse)
		gn_json_add(b->members, path, json_pack("[II]", (json_int_t)e->offset, (json_int_t)e->size));
	return 0;
}

/* Open the directory or archive @path. A compressed archive is expanded into a nameless file in the
 * directory @scratch. Return: 0, -EDQUOT if the archive has more than @limit bytes, or another -Exxx. */
static int open_bundle_file(struct gn_bundle *b, const char *path, int scratch, uint64_t limit,
			    struct gn_err *err)
{
	struct stat st;

	b->fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (b->fd < 0 || fstat(b->fd, &st))
		return gn_fail(err, -errno, "cannot open %s: %m", path);
	if (S_ISDIR(st.st_mode))
		return 0;
	if (!S_ISREG(st.st_mode))
		return gn_fail(err, -EINVAL, "%s is neither a regular file nor a directory", path);
	GN_CLEANUP(gn_close_p)
	int copy = openat(scratch, "expanded.tar", O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (copy < 0 || unlinkat(scratch, "expanded.tar", 0) || !(b->members = json_object()))
		return gn_fail(err, -errno, "cannot create a file in the cache: %m");
	/* A plain archive takes no space in the cache, and may have more images than fit there. */
	const struct gn_tar_options options = { GN_MAX(limit, (uint64_t)st.st_size), copy };
	const int r = gn_tar_read((struct gn_blob){ b->fd, 0, (uint64_t)st.st_size }, options, add_member, b,
				  NULL, err);

	if (lseek(copy, 0, SEEK_CUR) > 0) {
		close(b->fd);
		b->fd = gn_steal_fd(&copy);
	}
	return r;
}

static void bundle_done(struct gn_bundle *b)
{
	gn_close_p(&b->fd);
	json_decref(b->members);
}

static int find_member(const struct gn_bundle *b, const char *path, struct gn_blob *ret)
{
	for (int links = 0; path && links < LINKS_MAX; links++) {
		GN_CLEANUP(gn_free_p) char *absolute = gn_path_in_root("", path);
		const json_t *member = json_object_get(b->members, absolute);

		if (json_is_array(member)) {
			*ret = (struct gn_blob){ fcntl(b->fd, F_DUPFD_CLOEXEC, 0),
						 (uint64_t)json_integer_value(json_array_get(member, 0)),
						 (uint64_t)json_integer_value(json_array_get(member, 1)) };
			return ret->fd < 0 ? -errno : 0;
		}
		path = json_string_value(member);
	}
	return -ENOENT;
}

/* Some build tools fill a layout with symbolic links. The digests are verified wherever those lead. */
static int find_file(const struct gn_bundle *b, const char *path, struct gn_blob *ret)
{
	struct stat st;

	if (fstatat(b->fd, path, &st, 0))
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -ENOENT;
	*ret = (struct gn_blob){ openat(b->fd, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC), 0,
				 (uint64_t)st.st_size };
	return ret->fd < 0 ? -errno : 0;
}

int gn_bundle_find(const struct gn_bundle *b, const char *path, struct gn_blob *ret, struct gn_err *err)
{
	const int r = b->members ? find_member(b, path, ret) : find_file(b, path, ret);

	if (r == -ENOENT)
		return gn_fail(err, r, "it lacks the file %.200s, so it is incomplete or not an image", path);
	return r ? gn_fail(err, r, "cannot open %.200s: %s", path, strerror(-r)) : 0;
}

/* The function gn_manifest.read for a struct gn_bundle. */
static int read_from_bundle(void *bundle, const char *path, char **ret, size_t *ret_n, struct gn_err *err)
{
	struct gn_blob blob;
	const int r = gn_bundle_find(bundle, path, &blob, err);

	if (r)
		return r;
	GN_CLEANUP(gn_close_p) int fd = blob.fd;

	if (blob.size > GN_IMAGE_JSON_MAX)
		return gn_fail(err, -EBADMSG, "%.200s is larger than %d MiB", path, GN_IMAGE_JSON_MAX >> 20);
	GN_CLEANUP(gn_free_p) char *text = gn_alloc(blob.size + 1, 1);

	if (pread(fd, text, blob.size, (off_t)blob.offset) != (ssize_t)blob.size)
		return gn_fail(err, -EIO, "cannot read %.200s", path);
	*ret = gn_steal_ptr(&text);
	*ret_n = blob.size;
	return 0;
}

/* Images of a registry, through skopeo and with the user's credentials. */

/* The caller zeroes this structure and sets @name. */
struct registry {
	const char *name;
	char *auth_file; /* of the user who started sudo, once the registry has refused root */
	char *document;	 /* what the name refers to, until the manifest reader takes it */
	size_t n_document;
};

#define INSPECT_TIMEOUT (120 * GN_SEC)

/* Like Docker, accept plain HTTP and any certificate from a registry on this machine. */
static bool is_on_loopback(const char *name)
{
	struct in_addr address;
	char host[32] = "";

	sscanf(name, "%31[^:/]", host);
	return strchr(name, '/') &&
	       (!strcmp(host, "localhost") || !strncmp(name, "[::1]", 5) ||
		(inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127));
}

/* Run `skopeo inspect` or, with a @destination, `skopeo copy`. A @digest replaces the tag of the name. */
static int skopeo(const struct registry *g, const char *digest, const char *destination, struct gn_tool *tool,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	char *source =
		digest ? gn_format("docker://%.*s@%s", (int)gn_repository_length(g->name), g->name, digest)
		       : gn_format("docker://%s", g->name);
	const char *argv[10] = { "skopeo", destination ? "copy" : "inspect",
				 destination ? "--retry-times=2" : "--raw" };
	const char **end = argv + 3;

	if (is_on_loopback(g->name))
		*end++ = destination ? "--src-tls-verify=false" : "--tls-verify=false";
	if (g->auth_file) {
		*end++ = "--authfile";
		*end++ = g->auth_file;
	}
	*end++ = source;
	*end = destination;
	const int r = gn_tool_run(tool, argv, err);

	if (r == -ENOENT)
		return gn_fail(err, r,
			       "it is not on this machine, and pulling it needs skopeo; install the package "
			       "skopeo, or fetch the image with `docker pull`");
	return r;
}

static int inspect(struct registry *g, const char *digest, struct gn_err *err)
{
	struct gn_tool tool = { .timeout = INSPECT_TIMEOUT, .file_limit = GN_IMAGE_JSON_MAX };
	const int r = skopeo(g, digest, NULL, &tool, err);

	free(g->document);
	g->document = tool.output;
	g->n_document = tool.n_output;
	return r;
}

static bool is_refusal(int r, const struct gn_err *err)
{
	return r == -EIO && (strcasestr(err->text, "unauthorized") || strstr(err->text, "denied") ||
			     strstr(err->text, "toomanyrequests"));
}

/* Under sudo, skopeo finds only root's credentials. The paths are those of containers-auth.json(5). */
static int inspect_with_credentials(struct registry *g, const char *digest, struct gn_err *err)
{
	const struct passwd *user = gn_sudo_uid() ? getpwuid(gn_sudo_uid()) : NULL;
	int r = inspect(g, digest, err);

	for (int i = 0; user && i < 3 && is_refusal(r, err); i++) {
		free(g->auth_file);
		g->auth_file = i ? gn_format("%s/%s", user->pw_dir,
					     i == 1 ? ".config/containers/auth.json" : ".docker/config.json")
				 : gn_format("/run/user/%u/containers/auth.json", user->pw_uid);
		if (!access(g->auth_file, R_OK))
			r = inspect(g, digest, err);
	}
	return is_refusal(r, err)
		       ? gn_wrap(err, r, "check the name, or log in with `skopeo login` or `docker login`")
		       : r;
}

static int read_manifest(void *context, const char *path, char **ret, size_t *ret_n, struct gn_err *err)
{
	struct registry *g = context;
	char digest[80];

	snprintf(digest, sizeof(digest), GN_DIGEST_PREFIX "%s", path + sizeof(GN_BLOBS));
	const int r = g->document ? 0 : inspect(g, digest, err);

	if (r)
		return r;
	*ret = gn_steal_ptr(&g->document);
	*ret_n = g->n_document;
	return 0;
}

/* Find the files of the image, without downloading them. */
static int find_in_registry(struct registry *g, struct gn_manifest *m, struct gn_err *err)
{
	const char *pinned = strchr(g->name, '@') ? strchr(g->name, '@') + 1 : NULL;
	char digest[80];

	gn_log(GN_LOG_INFO, "looking up %s in its registry", g->name);
	const int r = inspect_with_credentials(g, pinned, err);

	if (r)
		return r;
	const struct gn_sha256 hash = gn_sha256_of(g->document, g->n_document);

	snprintf(digest, sizeof(digest), GN_DIGEST_PREFIX "%s", hash.text);
	m->read = read_manifest;
	m->context = g;
	return gn_manifest_from_digest(m, pinned ? pinned : digest, err);
}

/* Download the files of @m into GN_BLOBS in @directory. Return: 0, -EDQUOT if they have more than @limit
 * bytes, or another -Exxx. */
static int download_from_registry(struct registry *g, const struct gn_manifest *m, const char *directory,
				  uint64_t limit, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *destination = gn_format("dir:%s/" GN_BLOBS, directory);
	struct gn_tool tool = { .file_limit = GN_IMAGE_JSON_MAX };
	uint64_t bytes = 0;

	for (const struct gn_image_file *f = m->layers; f < m->layers + m->n_layers; f++) {
		if (f->external)
			return gn_fail(err, -EPERM,
				       "refused, because a layer would come from a URL outside the registry");
		if (f->size > limit - bytes)
			return -EDQUOT;
		bytes += f->size;
		tool.file_limit = GN_MAX(tool.file_limit, f->size);
	}
	gn_log(GN_LOG_INFO, "pulling %s (%.1f MB)", g->name, (double)bytes / 1e6);
	int r = gn_mkdir_parents(destination + strlen("dir:"), err);

	if (!r)
		r = skopeo(g, m->chosen_digest, destination, &tool, err);
	free(tool.output);
	return r;
}

static void registry_done(struct registry *g)
{
	free(g->auth_file);
	free(g->document);
}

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
	f->manifest.read = read_from_bundle;
	f->manifest.context = &f->bundle;
	return open_bundle_file(&f->bundle, path, f->work.fd, f->request->cache->limit, err);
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
	GN_CLEANUP(registry_done)
	struct registry registry = { .name = f->request->source->name };
	int r = find_in_registry(&registry, &f->manifest, err);

	f->origin = "registry";
	f->version = f->digest = f->manifest.digest;
	if (!r && is_unchanged(f))
		return renew_record(f, err);
	if (r ||
	    (r = download_from_registry(&registry, &f->manifest, f->work.path, f->request->cache->limit,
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
	bundle_done(&f.bundle);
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
