/* SPDX-License-Identifier: MIT */
#include "topo/load/examples.h"

#include <dirent.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "util/data_files.h"
#include "util/util.h"

static bool is_file(const char *path)
{
	struct stat s;

	return !stat(path, &s) && !S_ISDIR(s.st_mode);
}

/* ---- lookup ---- */

struct examples {
	char dir[PATH_MAX];
	struct dirent **files;
	int n;
};

static int is_topology(const struct dirent *e)
{
	return gn_ends_with(e->d_name, GN_TOPOLOGIES) && !gn_ends_with(e->d_name, GN_STUDIES);
}

static int is_study(const struct dirent *e)
{
	return gn_ends_with(e->d_name, GN_STUDIES);
}

/* List the examples with the given suffix, and strip the suffix from their names. */
static void find_all(struct examples *e, const char *suffix)
{
	e->n = -1;
	for (size_t i = 0; e->n < 0 && gn_data_directory("topo", i, e->dir, sizeof(e->dir)); i++)
		e->n = scandir(e->dir, &e->files, strcmp(suffix, GN_STUDIES) ? is_topology : is_study,
			       alphasort);
	for (int i = 0; i < e->n; i++)
		e->files[i]->d_name[strlen(e->files[i]->d_name) - strlen(suffix)] = '\0';
}

static void release(struct examples *e)
{
	for (int i = 0; i < e->n; i++)
		free(e->files[i]);
	if (e->n >= 0)
		free(e->files);
}

static const char *name_at(const void *context, size_t i)
{
	const struct examples *e = context;

	return (int)i < e->n ? e->files[i]->d_name : NULL;
}

static bool is_example(const char *name, const char *suffix)
{
	GN_CLEANUP(release) struct examples e = { .files = NULL };
	bool found = false;

	find_all(&e, suffix);
	for (int i = 0; !found && i < e.n; i++)
		found = !strcmp(e.files[i]->d_name, name);
	return found;
}

/* Fail with a hint if @path does not exist but ends in the name of an example, as the paths in the manual
 * and the README do. */
static int fail_if_example(const char *path, const char *suffix, struct gn_err *err)
{
	const char *slash = strrchr(path, '/');
	GN_CLEANUP(gn_free_p) char *name = gn_strdup(slash ? slash + 1 : path);

	if (!access(path, F_OK))
		return 0;
	if (gn_ends_with(name, suffix))
		name[strlen(name) - strlen(suffix)] = '\0';
	if (!is_example(name, suffix))
		return 0;
	return gn_fail(err, -EINVAL, "%s: no such file; to use the shipped example, give only its name: %s",
		       path, name);
}

static int fail_with_nearest(const char *name, const char *suffix, struct gn_err *err)
{
	const bool studies = !strcmp(suffix, GN_STUDIES);

	if (is_example(name, studies ? GN_TOPOLOGIES : GN_STUDIES))
		return gn_fail(err, -EINVAL, "%s is a %s; use gossipnet %s %s", name,
			       studies ? "topology, not a study" : "study, not a topology",
			       studies ? "run" : "study", name);

	GN_CLEANUP(gn_free_p) char *file = gn_format("%s%s", name, suffix);

	if (!access(file, F_OK))
		return gn_fail(err, -EINVAL, "%s: no such file (did you mean %s?)", name, file);

	GN_CLEANUP(release) struct examples e = { .files = NULL };

	find_all(&e, suffix);
	const char *near = gn_nearest(name, name_at, &e);

	return gn_fail(err, -EINVAL, "%s: no such file or example%s%s%s", name, near ? " (did you mean " : "",
		       near ? near : "", near ? "?)" : "");
}

int gn_example_find(const char *name, const char *suffix, char **ret, struct gn_err *err)
{
	char dir[PATH_MAX];

	*ret = NULL;
	if (strpbrk(name, "/.") && fail_if_example(name, suffix, err))
		return -EINVAL;
	/* A name with a slash or a dot always refers to a file. */
	for (size_t i = 0; !*ret && !is_file(name) && !strpbrk(name, "/."); i++) {
		if (!gn_data_directory("topo", i, dir, sizeof(dir))) {
			if (!access(name, F_OK))
				break;
			return fail_with_nearest(name, suffix, err);
		}
		*ret = gn_format("%s/%s%s", dir, name, suffix);
		if (!is_file(*ret))
			free(gn_steal_ptr(ret));
	}
	if (!*ret)
		*ret = gn_strdup(name);
	return 0;
}

/* ---- listing ---- */

/* Print the first clause of the comment at the top of a file, after the line that names its schema. */
static void print_description(const char *path, FILE *f)
{
	char line[256] = "";
	FILE *file = fopen(path, "re");

	while (file && fgets(line, sizeof(line), file) && strstr(line, "yaml-language-server:"))
		;
	if (!strncmp(line, "# ", 2))
		fprintf(f, "%.*s", (int)strcspn(line + 2, ":.?\n"), line + 2);
	gn_fclose_p(&file);
}

void gn_examples_print(const char *suffix, FILE *f)
{
	GN_CLEANUP(release) struct examples e = { .files = NULL };

	find_all(&e, suffix);
	for (int i = 0; i < e.n; i++) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s%s", e.dir, e.files[i]->d_name, suffix);

		fprintf(f, "  %-15s ", e.files[i]->d_name);
		print_description(path, f);
		fputc('\n', f);
	}
}

void gn_examples_print_names(const char *suffix)
{
	GN_CLEANUP(release) struct examples e = { .files = NULL };

	find_all(&e, suffix);
	for (int i = 0; i < e.n; i++)
		puts(e.files[i]->d_name);
}
