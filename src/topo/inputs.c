/* SPDX-License-Identifier: MIT */
#include "topo/inputs.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "config/decode.h"
#include "topo/planning.h"
#include "util/version.h"

static int take_word(const char *word, const char *folder, const struct gn_input_taker *taker)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", folder, word);
	struct stat st;

	if (!path)
		return -ENOMEM;
	if (*word == '/' || stat(path, &st) || !S_ISREG(st.st_mode))
		return 0;
	return taker->take(taker->context, path, path);
}

/* The whole text, what stands in quotes, and single words: a file's name may have blanks. */
static int take_words(const char *text, const char *folder, const struct gn_input_taker *taker)
{
	static const char *const separators[] = { "", "\"'", "\"' \t\n=;|&<>()`" };
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(separators); i++) {
		GN_CLEANUP(gn_free_p) char *copy = gn_strdup(text);

		r = copy ? 0 : -ENOMEM;
		for (char *rest = copy; !r && rest;)
			r = take_word(strsep(&rest, separators[i]), folder, taker);
	}
	return r;
}

static int take_commands(const struct gn_yaml *y, bool within, const char *folder,
			 const struct gn_input_taker *taker)
{
	int r = 0;

	within |= y->key && gn_has_word("command run", y->key);
	if (within && y->kind == GN_YAML_SCALAR)
		return take_words(y->text, folder, taker);
	for (y = y->first; !r && y; y = y->next)
		r = take_commands(y, within, folder, taker);
	return r;
}

/* A command of an event or of the schedule may run in any node, and so in any folder. */
static int take_folder(const struct gn_planning *p, const char *folder, const struct gn_input_taker *taker)
{
	const int r = taker->take(taker->context, folder, NULL);

	return r ? r : take_commands(p->tree, false, folder, taker);
}

static int take_folders(const struct gn_planning *p, const struct gn_input_taker *taker)
{
	const char *last = p->t.no_program ? p->t.no_program->folder : "";
	const struct gn_yaml *nodes = gn_yaml_get(p->tree, "nodes");
	int r = *last ? take_folder(p, last, taker) : 0;

	for (const struct gn_yaml *y = nodes ? nodes->first : NULL; !r && y; y = y->next) {
		const struct gn_yaml *folder = gn_yaml_get(y, "folder");

		if (folder && strcmp(folder->text, last))
			r = take_folder(p, last = folder->text, taker);
	}
	return r;
}

int gn_topology_inputs(const struct gn_topology *t, const struct gn_input_taker *taker)
{
	const struct gn_planning *p = (const struct gn_planning *)t;
	int r = take_folders(p, taker);

	for (size_t i = 0; !r && i < p->n_files; i++)
		r = taker->take(taker->context, p->files[i], p->files[i]);
	for (const struct gn_delay_table *table = p->tables; !r && table; table = table->next) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("/usr/lib/tc/%s.dist", table->distribution.name);

		if (!strchr(table->distribution.name, '/'))
			r = path ? taker->take(taker->context, path, table->path) : -ENOMEM;
	}
	return r;
}

bool gn_topology_has_plugin(const struct gn_topology *t)
{
	const struct gn_yaml *gossip = gn_yaml_get(((const struct gn_planning *)t)->tree, "gossip");
	const struct gn_yaml *protocol = gossip ? gn_yaml_get(gossip, "protocol") : NULL;

	return protocol && strchr(protocol->text, '/');
}

static void chain(struct gn_sha256 *digest, struct gn_sha256 more)
{
	const struct gn_sha256 both[] = { *digest, more };

	*digest = gn_sha256_of(both, sizeof(both));
}

static int digest_file(void *digest, const char *path GN_UNUSED, const char *from)
{
	if (!from)
		return 0;
	GN_CLEANUP(gn_close_p) int fd = open(from, O_RDONLY | O_CLOEXEC);
	struct gn_sha256 hash = { "" };
	struct stat st;
	const int r = fd < 0 || fstat(fd, &st) ? -errno : gn_sha256_of_file(fd, st.st_size, &hash);

	chain(digest, hash);
	return r;
}

int gn_topology_digest(const struct gn_topology *t, struct gn_sha256 *ret)
{
	const char *text = gn_topology_resolved(t);

	if (!text)
		return -ENOMEM;
	*ret = gn_sha256_of(gn_exact_version, strlen(gn_exact_version));
	chain(ret, gn_sha256_of(text, strlen(text)));
	return gn_topology_inputs(t, &(struct gn_input_taker){ digest_file, ret });
}
