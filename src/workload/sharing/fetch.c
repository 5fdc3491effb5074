/* SPDX-License-Identifier: MIT */
/* The workload "fetch": downloads a shared file. Nodes are not trusted, so no byte is written to the
 * destination before the hash of the whole file is verified. */
#include <string.h>

#include "util/save.h"
#include "workload/common/app.h"
#include "workload/sharing/client.h"
#include "workload/sharing/hash.h"

enum { PATH_TEXT = 128 };

struct fetch {
	const struct gn_app_options *o;
	struct gn_sha256 hash;
	struct gn_authority servers[GN_AUTHORITIES_MAX];
	int n_servers;
	json_t *tried;		  /* {node: true} */
	struct gn_authority node; /* the node that was tried last */
	FILE *content;		  /* the verified download, or NULL */
};

/* Search through the first server that responds, which may be a supernode or a node. */
static int search(const struct fetch *f, bool all, json_t **ret, struct gn_err *err)
{
	static const char *const routes[] = { "/supernode/search", "/node/resources/find" };
	char path[PATH_TEXT];
	int r = -ENOENT;

	for (int i = 0; r < 0 && i < f->n_servers; i++) {
		const struct gn_share_client_request call = { &f->servers[i], path,
							      .timeout = f->o->timeout };

		r = -ENOENT;
		for (size_t k = 0; r == -ENOENT && k < GN_ARRAY_LEN(routes); k++) {
			snprintf(path, sizeof(path), "%s?hash_ids=%s%s", routes[k], f->hash.text,
				 all ? "&all=true" : "");
			r = gn_share_request_json(&call, ret, err);
		}
	}
	return r;
}

static int download(struct fetch *f, struct gn_err *err)
{
	char path[PATH_TEXT];
	const struct gn_share_client_request call = { &f->node, path, .timeout = f->o->timeout };
	GN_CLEANUP(gn_fclose_p) FILE *content = tmpfile();
	struct gn_sha256 got;

	if (!content)
		return gn_fail(err, -errno, "cannot create a temporary file in %s: %m", P_tmpdir);
	snprintf(path, sizeof(path), "/node/resources/%s/content", f->hash.text);
	int r = gn_share_download(&call, content, f->o->size, err);

	if (r == -EFBIG && !ferror(content))
		/* cppcheck-suppress resourceLeak ; GN_CLEANUP() closes the file */
		return gn_fail(err, r, "the file from %s exceeds the limit size=%llu", f->node.text,
			       (unsigned long long)f->o->size);
	if (r < 0)
		return r; /* cppcheck-suppress resourceLeak */
	r = gn_sha256_of_file(fileno(content), ftello(content), &got);
	if (r < 0)
		return gn_fail(err, r, "cannot read the temporary file in %s: %s", P_tmpdir, strerror(-r));
	if (gn_sha256_compare(&got, &f->hash))
		return gn_fail(err, -EBADMSG, "%s sent a different file, with the SHA-256 %s", f->node.text,
			       got.text);
	f->content = gn_steal_ptr(&content);
	return 0;
}

/*
 * Only the host and port of a location are used, so that a peer cannot make this client request an
 * arbitrary path. Return: the result of the search; @err also receives the error of the last failed
 * download.
 */
static int try_locations(struct fetch *f, bool all, struct gn_err *err)
{
	json_auto_t *found = NULL;
	struct gn_err search_err;
	const int r = search(f, all, &found, &search_err);
	const json_t *locations = json_object_get(json_array_get(found, 0), "locations");

	for (size_t i = 0; !f->content && i < json_array_size(locations); i++) {
		const char *location = json_string_value(json_array_get(locations, i));

		if (!location || !gn_authority_parse(location, &f->node) ||
		    json_object_get(f->tried, f->node.text))
			continue;
		json_object_set_new(f->tried, f->node.text, json_true());
		download(f, err);
	}
	return r < 0 ? gn_fail(err, r, "%s", search_err.text) : 0;
}

static int get_content(struct fetch *f, struct gn_err *err)
{
	int r = try_locations(f, false, err);

	if (r == 0 && !json_object_size(f->tried))
		return gn_fail(err, -ENOENT, "no node has the file %s", f->hash.text);
	if (r == 0 && !f->content) /* the nearest nodes are down or sent wrong data */
		r = try_locations(f, true, err);
	if (r == 0 && !f->content)
		return gn_wrap(err, -EIO, "cannot download the file from any node (%zu tried)",
			       json_object_size(f->tried));
	return r;
}

static int copy_content(const void *context, FILE *to, struct gn_err *err)
{
	const struct fetch *f = context;
	char block[65536];

	rewind(f->content);
	for (size_t n; !ferror(to) && (n = fread(block, 1, sizeof(block), f->content));)
		fwrite(block, 1, n, to);
	return ferror(f->content) ? gn_fail(err, -EIO, "cannot read the temporary file in %s: %m", P_tmpdir)
				  : 0;
}

int gn_app_fetch(const struct gn_app_options *o, struct gn_err *err)
{
	json_auto_t *tried = json_object();
	struct fetch f = { .o = o, .tried = tried };
	const char *to = o->to ? o->to : f.hash.text;

	if (!gn_sha256_parse(o->hash, strlen(o->hash), &f.hash))
		return gn_fail(err, -EINVAL, "app fetch: invalid file hash: " GN_HASH_SYNTAX ", not \"%s\"",
			       o->hash);
	f.n_servers = gn_authority_parse_list(o->server, f.servers, err);
	if (f.n_servers < 0)
		return f.n_servers;
	if (gn_share_client_load(err))
		return -ELIBACC;
	int r = get_content(&f, err);

	if (r == 0)
		r = gn_save(to, copy_content, &f, err);
	if (r == 0 && strcmp(to, "-"))
		gn_app_log("%s: %lld bytes from %s, verified", to, (long long)ftello(f.content), f.node.text);
	gn_fclose_p(&f.content);
	return r;
}
