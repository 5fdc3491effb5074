/* SPDX-License-Identifier: MIT */
#include "topo/load/inputs.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "topo/load/load.h"
#include "topo/plan/planning.h"
#include "util/version.h"

static int visit_word(const char *word, const char *dir, const struct gn_input_visitor *visitor)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, word);
	struct stat st;

	if (*word == '/' || stat(path, &st) || !S_ISREG(st.st_mode))
		return 0;
	return visitor->visit(visitor->context, path, path);
}

/* Try the whole text, each quoted string and each word as a file name, because a file name may contain
 * spaces. */
static int visit_words(const char *text, const char *dir, const struct gn_input_visitor *visitor)
{
	static const char *const separators[] = { "", "\"'", "\"' \t\n=;|&<>()`" };
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(separators); i++) {
		GN_CLEANUP(gn_free_p) char *copy = gn_strdup(text);

		for (char *rest = copy; !r && rest;)
			r = visit_word(strsep(&rest, separators[i]), dir, visitor);
	}
	return r;
}

static int visit_commands(const struct gn_yaml *y, bool within, const char *dir,
			  const struct gn_input_visitor *visitor)
{
	int r = 0;

	within |= y->key && gn_has_word("command run driver", y->key);
	if (within && y->kind == GN_YAML_SCALAR)
		return visit_words(y->text, dir, visitor);
	for (y = y->first; !r && y; y = y->next)
		r = visit_commands(y, within, dir, visitor);
	return r;
}

/* Visit a working directory and the files that any command names relative to it. Commands of events and of
 * the schedule can run in any node, and therefore in any working directory. */
static int visit_directory(const struct gn_planning *p, const char *dir,
			   const struct gn_input_visitor *visitor)
{
	const int r = visitor->visit(visitor->context, dir, NULL);

	return r ? r : visit_commands(p->tree, false, dir, visitor);
}

static int visit_directories(const struct gn_planning *p, const struct gn_input_visitor *visitor)
{
	const char *last = p->t.default_program ? p->t.default_program->directory : "";
	const struct gn_yaml *nodes = gn_yaml_get(p->tree, "nodes");
	int r = *last ? visit_directory(p, last, visitor) : 0;

	for (const struct gn_yaml *y = nodes ? nodes->first : NULL; !r && y; y = y->next) {
		const struct gn_yaml *dir = gn_yaml_get(y, "folder");

		if (dir && strcmp(dir->text, last))
			r = visit_directory(p, last = dir->text, visitor);
	}
	return r;
}

int gn_topology_inputs(const struct gn_topology *t, const struct gn_input_visitor *visitor)
{
	const struct gn_planning *p = (const struct gn_planning *)t;
	int r = visit_directories(p, visitor);

	for (size_t i = 0; !r && i < p->n_files; i++)
		r = visitor->visit(visitor->context, p->files[i], p->files[i]);
	for (const struct gn_delay_table *table = p->tables; !r && table; table = table->next) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("/usr/lib/tc/%s.dist", table->distribution.name);

		if (!strchr(table->distribution.name, '/'))
			r = visitor->visit(visitor->context, path, table->path);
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

	*ret = gn_sha256_of(gn_exact_version, strlen(gn_exact_version));
	chain(ret, gn_sha256_of(text, strlen(text)));
	return gn_topology_inputs(t, &(struct gn_input_visitor){ digest_file, ret });
}
