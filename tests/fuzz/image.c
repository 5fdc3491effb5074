/* SPDX-License-Identifier: MIT */
/* Fuzz the JSON documents of an image. The input is a list of documents, one per line. The first is the index
 * or manifest.json, and the digest sha256:N... in a document refers to the document on line N. */
#include <string.h>

#include "image/config.h"
#include "image/manifest.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { DOCUMENTS = 4 };

static char *texts[DOCUMENTS];
static struct gn_sha256 hashes[DOCUMENTS];

/* A fuzzer cannot guess a hash, so the later documents' hashes are filled in. */
static void link_documents(void)
{
	for (int i = DOCUMENTS; i--;) {
		for (char *p = texts[i]; (p = strstr(p, GN_DIGEST_PREFIX));) {
			p += GN_DIGEST_PREFIX_LENGTH;
			if (*p > '0' + i && *p < '0' + DOCUMENTS && strlen(p) >= GN_SHA256_DIGITS)
				memcpy(p, hashes[*p - '0'].text, GN_SHA256_DIGITS);
		}
		hashes[i] = gn_sha256_of(texts[i], strlen(texts[i]));
	}
}

static int read_document(void *context GN_UNUSED, const char *path, char **ret, size_t *ret_n,
			 struct gn_err *err GN_UNUSED)
{
	int found = strcmp(path, "config") ? 0 : 1;

	for (int i = 1; i < DOCUMENTS; i++)
		found = strstr(path, hashes[i].text) ? i : found;
	*ret = strdup(texts[found]);
	*ret_n = strlen(*ret);
	return 0;
}

static void check(const struct gn_manifest *m, bool is_layout)
{
	for (const struct gn_image_file *f = m->layers; f < m->layers + m->n_layers; f++)
		if (!gn_is_digest(f->diff_id) || (is_layout && strstr(f->path, "..")))
			abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	GN_CLEANUP(gn_free_p) char *input = strndup((const char *)data, size);
	char *rest = input, empty[] = "";

	for (int i = 0; i < DOCUMENTS; i++)
		texts[i] = rest ? strsep(&rest, "\n") : empty;
	link_documents();
	for (int i = 0; i < 4; i++) {
		struct gn_manifest m = { .read = read_document,
					 .name = i & 2 ? "app" : NULL,
					 .platform = "linux/amd64" };
		struct gn_image_config config;
		struct gn_err err;
		const int r =
			i & 1 ? gn_manifest_from_layout(&m, &err) : gn_manifest_from_docker_archive(&m, &err);

		if (!r && !gn_manifest_read_config(&m, &err)) {
			check(&m, i & 1);
			gn_image_config_parse(m.settings, &m.arena, &config, &err);
		}
		gn_manifest_done(&m);
	}
	return 0;
}
