/* SPDX-License-Identifier: MIT */
#include "image/registry.h"

#include <arpa/inet.h>
#include <pwd.h>
#include <string.h>

#include "image/tool.h"
#include "store/directory.h"
#include "util/log.h"
#include "util/privileges.h"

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
static int skopeo(const struct gn_registry *g, const char *digest, const char *destination,
		  struct gn_tool *tool, struct gn_err *err)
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

static int inspect(struct gn_registry *g, const char *digest, struct gn_err *err)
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
static int inspect_with_credentials(struct gn_registry *g, const char *digest, struct gn_err *err)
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
	struct gn_registry *g = context;
	char digest[80];

	snprintf(digest, sizeof(digest), GN_DIGEST_PREFIX "%s", path + sizeof(GN_BLOBS));
	const int r = g->document ? 0 : inspect(g, digest, err);

	if (r)
		return r;
	*ret = gn_steal_ptr(&g->document);
	*ret_n = g->n_document;
	return 0;
}

int gn_registry_find(struct gn_registry *g, struct gn_manifest *m, struct gn_err *err)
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

int gn_registry_download(struct gn_registry *g, const struct gn_manifest *m, const char *directory,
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

void gn_registry_done(struct gn_registry *g)
{
	free(g->auth_file);
	free(g->document);
}
