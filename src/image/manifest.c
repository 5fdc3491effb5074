/* SPDX-License-Identifier: MIT */
#include "image/manifest.h"

#include <string.h>
#include <sys/utsname.h>

#include "util/json_fields.h"

enum { NESTING_MAX = 4 };

/* ---- digests, names and platforms ---- */

bool gn_is_digest(const char *text)
{
	const size_t n = GN_DIGEST_PREFIX_LENGTH;

	return !strncmp(text, GN_DIGEST_PREFIX, n) &&
	       strspn(text + n, "0123456789abcdef") == GN_SHA256_DIGITS && !text[n + GN_SHA256_DIGITS];
}

int gn_digest_check(const char *what, const char *expected, const struct gn_sha256 *actual,
		    struct gn_err *err)
{
	if (!expected || !strcmp(expected + GN_DIGEST_PREFIX_LENGTH, actual->text))
		return 0;
	return gn_fail(
		err, -EBADMSG,
		"wrong digest: %s is sha256:%.12s instead of %.19s; the image is damaged or was altered",
		what, actual->text, expected);
}

size_t gn_repository_length(const char *name)
{
	const size_t n = strcspn(name, "@");
	const char *colon = memrchr(name, ':', n);

	return colon && !memchr(colon, '/', n - (size_t)(colon - name)) ? (size_t)(colon - name) : n;
}

/* The tag "latest" may be left out of @wanted, and so may the registry and the namespace unless @exact is
 * set. */
static bool is_named(const char *name, const char *wanted, bool exact)
{
	const size_t n = wanted[gn_repository_length(wanted)] || !gn_ends_with(name, ":latest")
				 ? strlen(name)
				 : strlen(name) - strlen(":latest");
	const size_t length = strlen(wanted);

	return (n == length || (!exact && n > length && name[n - length - 1] == '/')) &&
	       !strncmp(name + n - length, wanted, length);
}

struct platform {
	char architecture[sizeof(((struct utsname *)0)->machine)], variant[16];
};

/* The syntax is [linux/]ARCHITECTURE[/VARIANT]. */
static struct platform parse_platform(const char *text)
{
	static const char *const aliases[][2] = { { "x86_64", "amd64" }, { "aarch64", "arm64" },
						  { "i386", "386" },	 { "i686", "386" },
						  { "armv7l", "arm" },	 { "loongarch64", "loong64" } };
	struct platform p = { "", "" };
	struct utsname machine;

	uname(&machine);
	text = !text || !strcmp(text, "linux") ? machine.machine
					       : text + (strncmp(text, "linux/", 6) ? 0 : 6);
	sscanf(text, "%63[^/]/%15s", p.architecture, p.variant);
	for (size_t i = 0; i < GN_ARRAY_LEN(aliases); i++)
		if (!strcmp(p.architecture, aliases[i][0]))
			strcpy(p.architecture, aliases[i][1]);
	return p;
}

bool gn_platform_has_architecture(const char *platform, const char *architecture)
{
	const struct platform a = parse_platform(platform), b = parse_platform(architecture);

	return !strcmp(a.architecture, b.architecture);
}

/* Return how well the @offered platform of an index suits @text: 0 for not at all, and 2 for best. */
static int rate_platform(const char *text, const json_t *offered)
{
	const struct platform wanted = parse_platform(text);
	const char *variant = gn_json_get_str(offered, "variant");

	if (!json_is_object(offered))
		return 1;
	if (strcmp(gn_json_get_str(offered, "os"), "linux") ||
	    !gn_platform_has_architecture(text, gn_json_get_str(offered, "architecture")))
		return 0;
	if (*wanted.variant)
		return !strcmp(variant, wanted.variant) ? 2 : !*variant;
	return !*variant || gn_has_word("v1 v7 v8", variant) ? 2 : 1;
}

/* ---- documents ---- */

/* A file without a digest receives one. */
static int load(struct gn_manifest *m, struct gn_image_file *file, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t n;
	int r = m->read(m->context, file->path, &text, &n, err);

	if (r)
		return r;
	const struct gn_sha256 hash = gn_sha256_of(text, n);

	if ((r = gn_digest_check("a manifest or configuration", file->digest, &hash, err)))
		return r;
	file->digest = gn_arena_format(&m->arena, GN_DIGEST_PREFIX "%s", hash.text);
	*ret = json_loadb(text, n, 0, NULL);
	return *ret ? 0 : gn_fail(err, -EBADMSG, "%.200s is not valid JSON", file->path);
}

static int describe_blob(struct gn_manifest *m, const char *digest, struct gn_image_file *ret,
			 struct gn_err *err)
{
	if (!gn_is_digest(digest))
		return gn_fail(err, -EBADMSG, "\"%.80s\" is not a SHA-256 digest", digest);
	ret->digest = gn_arena_copy(&m->arena, digest, strlen(digest));
	ret->path = gn_arena_format(&m->arena, GN_BLOBS "/%s", digest + GN_DIGEST_PREFIX_LENGTH);
	return 0;
}

static int count_layers(struct gn_manifest *m, const json_t *layers, struct gn_err *err)
{
	if (json_array_size(layers) > GN_IMAGE_LAYERS_MAX)
		return gn_fail(err, -EBADMSG, "it has %zu layers, and the limit is %d",
			       json_array_size(layers), GN_IMAGE_LAYERS_MAX);
	m->n_layers = (uint32_t)json_array_size(layers);
	return 0;
}

static int fail_selection(const struct gn_manifest *m, bool ambiguous, struct gn_err *err)
{
	if (ambiguous)
		return gn_fail(err, -EINVAL, "it contains several images; append :NAME to select one");
	return m->name ? gn_fail(err, -ENOENT, "it contains no image named %s", m->name)
		       : gn_fail(err, -ENOENT, "it contains no image");
}

/* ---- OCI layouts and registries ---- */

static int read_manifest(struct gn_manifest *m, const json_t *manifest, struct gn_err *err)
{
	const json_t *layers = json_object_get(manifest, "layers"),
		     *config = json_object_get(manifest, "config");
	int r = config ? count_layers(m, layers, err)
		       : gn_fail(err, -EBADMSG,
				 "its manifest is neither OCI nor Docker schema 2; rebuild the image");

	for (uint32_t i = 0; !r && i < m->n_layers; i++) {
		const json_t *layer = json_array_get(layers, i);

		m->layers[i].size = (uint64_t)gn_json_get_int(layer, "size");
		m->layers[i].external = json_array_size(json_object_get(layer, "urls")) > 0;
		r = describe_blob(m, gn_json_get_str(layer, "digest"), &m->layers[i], err);
	}
	return r ? r : describe_blob(m, gn_json_get_str(config, "digest"), &m->config, err);
}

/* Docker writes only the tag into the standard annotation. */
static const char *annotation(const json_t *entry, bool standard)
{
	return gn_json_get_str(json_object_get(entry, "annotations"),
			       standard ? "org.opencontainers.image.ref.name" : "io.containerd.image.name");
}

/* Return whether @json, a manifest or an entry of an index, is a signature, an attestation or the like. A tag
 * that is a digest lists such referrers (OCI Distribution Specification 1.1, "Referrers Tag Schema"). */
static bool is_referrer(const json_t *json)
{
	const json_t *notes = json_object_get(json, "annotations");
	const char *type = gn_json_get_str(json, "artifactType"), *tag = annotation(json, true);

	return json_is_object(json_object_get(json, "subject")) ||
	       json_object_get(notes, "io.containerd.manifest.subject") ||
	       json_object_get(notes, "vnd.docker.reference.type") ||
	       (!strncmp(tag, "sha256-", GN_DIGEST_PREFIX_LENGTH) && strlen(tag) > GN_SHA256_DIGITS) ||
	       (*type && !gn_has_word("application/vnd.oci.image.config.v1+json "
				      "application/vnd.docker.container.image.v1+json",
				      type));
}

/* Remove the referrers from the @entries of an index, unless nothing else would remain. */
static void drop_referrers(struct gn_manifest *m, json_t *entries)
{
	enum { LOADS_MAX = 64 }; /* an index is untrusted */

	for (size_t i = json_array_size(entries), loads = 0; i-- && json_array_size(entries) > 1;) {
		const json_t *entry = json_array_get(entries, i);
		struct gn_image_file file = { 0 };
		json_auto_t *manifest = NULL;
		struct gn_err ignored;

		if (!is_referrer(entry) && !json_object_get(entry, "platform") && loads++ < LOADS_MAX &&
		    !describe_blob(m, gn_json_get_str(entry, "digest"), &file, &ignored))
			load(m, &file, &manifest, &ignored);
		if (is_referrer(entry) || is_referrer(manifest))
			json_array_remove(entries, i);
	}
}

static int follow(struct gn_manifest *m, const char *digest, unsigned depth, struct gn_err *err);

static int choose_platform(struct gn_manifest *m, const json_t *entries, unsigned depth, struct gn_err *err)
{
	const struct platform wanted = parse_platform(m->platform);
	const json_t *best = NULL;
	int best_rating = 0;

	for (size_t i = 0; i < json_array_size(entries); i++) {
		const json_t *entry = json_array_get(entries, i);
		const int rating = rate_platform(m->platform, json_object_get(entry, "platform"));

		if (rating > best_rating) {
			best = entry;
			best_rating = rating;
		}
	}
	if (!best)
		return gn_fail(err, -ENOENT,
			       "it has no variant for linux/%s%s%s; select another with the key \"platform\"",
			       wanted.architecture, *wanted.variant ? "/" : "", wanted.variant);
	return follow(m, gn_json_get_str(best, "digest"), depth, err);
}

static int follow(struct gn_manifest *m, const char *digest, unsigned depth, struct gn_err *err)
{
	struct gn_image_file file = { 0 };
	json_auto_t *json = NULL;
	int r = depth < NESTING_MAX ? describe_blob(m, digest, &file, err)
				    : gn_fail(err, -EBADMSG, "its indexes are nested too deeply");

	if (r || (r = load(m, &file, &json, err)))
		return r;
	m->chosen_digest = file.digest;
	if (!depth)
		m->digest = file.digest;
	json_t *entries = json_object_get(json, "manifests");

	drop_referrers(m, entries);
	return entries ? choose_platform(m, entries, depth + 1, err) : read_manifest(m, json, err);
}

int gn_manifest_from_digest(struct gn_manifest *m, const char *digest, struct gn_err *err)
{
	return follow(m, digest, 0, err);
}

static bool is_selected(const json_t *entry, const char *name, bool exact)
{
	if (name && strchr(name, '@'))
		return !strcmp(strchr(name, '@') + 1, gn_json_get_str(entry, "digest"));
	return !name || is_named(annotation(entry, true), name, exact) ||
	       is_named(annotation(entry, false), name, exact);
}

/* Entries with the same name are one image if their platforms tell them apart. */
static bool is_same_image(const json_t *a, const json_t *b)
{
	return !strcmp(gn_json_get_str(a, "digest"), gn_json_get_str(b, "digest")) ||
	       (json_object_get(a, "platform") && json_object_get(b, "platform") &&
		!strcmp(annotation(a, true), annotation(b, true)) &&
		!strcmp(annotation(a, false), annotation(b, false)));
}

int gn_manifest_from_layout(struct gn_manifest *m, struct gn_err *err)
{
	json_auto_t *index = NULL, *selected = json_array();
	const int r = load(m, &(struct gn_image_file){ .path = "index.json" }, &index, err);
	const json_t *entries = json_object_get(index, "manifests");

	if (r)
		return r;
	for (int exact = 1; exact >= 0 && !json_array_size(selected); exact--) {
		for (size_t i = 0; i < json_array_size(entries); i++) {
			json_t *entry = json_array_get(entries, i);

			if (is_selected(entry, m->name, exact))
				json_array_append(selected, entry);
		}
	}
	drop_referrers(m, selected);
	for (size_t i = 1; i < json_array_size(selected); i++)
		if (!is_same_image(json_array_get(selected, 0), json_array_get(selected, i)))
			return fail_selection(m, true, err);
	return json_array_size(selected) ? choose_platform(m, selected, 0, err)
					 : fail_selection(m, false, err);
}

/* ---- archives of `docker save` ---- */

/* Only names of the forms HASH.json and blobs/sha256/HASH give the digest of a member. */
static int describe_member(struct gn_manifest *m, const json_t *name, struct gn_image_file *ret,
			   struct gn_err *err)
{
	const char *path = json_string_value(name);

	if (!path)
		return gn_fail(err, -EBADMSG, "manifest.json lacks the name of a file");
	const bool is_blob = !strncmp(path, GN_BLOBS "/", sizeof(GN_BLOBS));
	char *digest =
		gn_arena_format(&m->arena, GN_DIGEST_PREFIX "%.64s", path + (is_blob ? sizeof(GN_BLOBS) : 0));

	ret->path = gn_arena_copy(&m->arena, path, strlen(path));
	ret->digest = gn_is_digest(digest) && (is_blob || gn_ends_with(path, ".json")) ? digest : NULL;
	return 0;
}

static bool has_tag(const json_t *entry, const char *name, bool exact)
{
	const json_t *tags = json_object_get(entry, "RepoTags");

	for (size_t i = 0; name && i < json_array_size(tags); i++)
		if (json_is_string(json_array_get(tags, i)) &&
		    is_named(json_string_value(json_array_get(tags, i)), name, exact))
			return true;
	return !name;
}

int gn_manifest_from_docker_archive(struct gn_manifest *m, struct gn_err *err)
{
	json_auto_t *entries = NULL;
	const json_t *found = NULL;
	int r = load(m, &(struct gn_image_file){ .path = "manifest.json" }, &entries, err);

	for (int exact = 1; !r && exact >= 0 && !found; exact--) {
		for (size_t i = 0; !r && i < json_array_size(entries); i++) {
			if (!has_tag(json_array_get(entries, i), m->name, exact))
				continue;
			r = found ? fail_selection(m, true, err) : 0;
			found = json_array_get(entries, i);
		}
	}
	const json_t *layers = json_object_get(found, "Layers");

	if (!r)
		r = found ? count_layers(m, layers, err) : fail_selection(m, false, err);
	for (uint32_t i = 0; !r && i < m->n_layers; i++)
		r = describe_member(m, json_array_get(layers, i), &m->layers[i], err);
	return r ? r : describe_member(m, json_object_get(found, "Config"), &m->config, err);
}

/* ---- the configuration ---- */

static int check_platform(const struct gn_manifest *m, const json_t *config, struct gn_err *err)
{
	const char *os = gn_json_get_str(config, "os"),
		   *architecture = gn_json_get_str(config, "architecture");

	if (*os && strcmp(os, "linux"))
		return gn_fail(err, -ENOEXEC, "it is an image for %.20s, not for Linux", os);
	if (!*architecture || gn_platform_has_architecture(m->platform, architecture))
		return 0;
	return gn_fail(
		err, -ENOEXEC,
		"it is an image for linux/%.20s; if this machine can run that, set the key \"platform\" to it",
		architecture);
}

int gn_manifest_read_config(struct gn_manifest *m, struct gn_err *err)
{
	json_auto_t *config = NULL;
	int r = load(m, &m->config, &config, err);
	const json_t *diff_ids = json_object_get(json_object_get(config, "rootfs"), "diff_ids");

	if (r || (r = check_platform(m, config, err)))
		return r;
	if (json_array_size(diff_ids) != m->n_layers)
		return gn_fail(err, -EBADMSG, "its manifest has %u layers, but its configuration has %zu",
			       m->n_layers, json_array_size(diff_ids));
	for (uint32_t i = 0; !r && i < m->n_layers; i++) {
		const char *diff_id = json_string_value(json_array_get(diff_ids, i));
		struct gn_image_file uncompressed = { 0 };

		r = describe_blob(m, diff_id ? diff_id : "", &uncompressed, err);
		m->layers[i].diff_id = uncompressed.digest;
	}
	m->settings = json_incref(json_object_get(config, "config"));
	return r;
}

void gn_manifest_done(struct gn_manifest *m)
{
	json_decref(m->settings);
	gn_arena_done(&m->arena);
}
