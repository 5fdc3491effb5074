/* SPDX-License-Identifier: MIT */
/* Resolves the paths of this machine that the keys of a container name. */
#include <libgen.h>
#include <string.h>

#include "topo/containers/planning.h"

/* Append the components of @rest to the absolute path @path, which has room for them. */
static void append_components(char *path, const char *rest)
{
	for (size_t n; *(rest += strspn(rest, "/")); rest += n) {
		char *end = path + strlen(path);

		n = strcspn(rest, "/");
		if (n == 2 && !strncmp(rest, "..", n))
			*GN_MAX(strrchr(path, '/'), path + 1) = '\0';
		else if (n != 1 || *rest != '.')
			sprintf(end, "%s%.*s", path[1] ? "/" : "", (int)n, rest);
	}
}

/* Return an absolute copy of @path in which the longest existing prefix is resolved, or NULL. */
static char *resolve_prefix(char *path)
{
	GN_CLEANUP(gn_free_p) char *prefix = NULL;
	size_t n = strlen(path) + 1;

	while (!prefix && n--) {
		const char saved = path[n];

		if (n && saved && saved != '/')
			continue;
		path[n] = '\0';
		prefix = realpath(n ? path : saved == '/' ? "/" : ".", NULL);
		path[n] = saved;
	}
	char *all = prefix ? malloc(strlen(prefix) + strlen(path + n) + 2) : NULL;

	if (all)
		append_components(strcpy(all, prefix), path + n);
	return all;
}

const char *gn_planning_real_path(struct gn_planning *p, const struct gn_yaml *beside, const char *path)
{
	struct gn_yaml named = *beside;

	named.text = path;
	GN_CLEANUP(gn_free_p) char *joined = gn_yaml_resolve_path(p->diag, &named);
	GN_CLEANUP(gn_free_p) char *first = joined ? resolve_prefix(joined) : NULL;
	/* A ".." after a missing directory can have led to another symbolic link. */
	GN_CLEANUP(gn_free_p) char *second = first ? resolve_prefix(first) : NULL;
	const char *copy = second ? gn_arena_copy(&p->arena, second, strlen(second)) : NULL;

	gn_diag_oom(p->diag, copy);
	return copy;
}

/* A file such as /dev/stdin has no project. */
bool gn_planning_is_in_project(const struct gn_planning *p, const char *path)
{
	GN_CLEANUP(gn_free_p) char *file = gn_strdup(p->options->file);
	GN_CLEANUP(gn_free_p) char *project = file ? realpath(dirname(file), NULL) : NULL;

	return project && !gn_has_word("/ /dev /run", project) && !gn_is_below(project, "/proc") &&
	       gn_is_below(path, project);
}

void gn_planning_rewrite(struct gn_planning *p, const struct gn_yaml *y, const char *text)
{
	if (!gn_diag_oom(p->diag, text))
		((struct gn_yaml *)y)->text = text; /* the tree belongs to @p */
}
