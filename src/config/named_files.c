/* SPDX-License-Identifier: MIT */
/* Finds and reads a file that a YAML value names, such as a delay table or an edge list. */
#include <string.h>
#include <sys/stat.h>

#include "config/relocation.h"
#include "util/text.h"

static struct {
	const char *(*locate)(const void *context, const char *path);
	const void *context;
} relocation;

void gn_yaml_relocate(const char *(*locate)(const void *context, const char *path), const void *context)
{
	relocation.locate = locate;
	relocation.context = context;
}

const char *gn_yaml_relocated(const struct gn_yaml *written)
{
	return relocation.locate && written && written->text && *written->text == '/'
		       ? relocation.locate(relocation.context, written->text)
		       : NULL;
}

static char *relative_to(const char *includer, const char *path)
{
	const char *slash = strrchr(includer, '/');

	if (*path == '/' || !slash)
		return gn_strdup(path);
	return gn_format("%.*s/%s", (int)(slash - includer), includer, path);
}

char *gn_yaml_resolve_path(const struct gn_diagnostics *r, const struct gn_yaml *written)
{
	const char *file = written->loc.line ? r->sources[written->loc.source] : r->sets_from;

	return r->root ? gn_path_in_root(r->root, written->text)
		       : relative_to(file ? file : "", written->text);
}

const char *gn_yaml_path(struct gn_yaml_reader *r, const struct gn_yaml *written)
{
	GN_CLEANUP(gn_free_p)
	char *path = gn_strdup(gn_yaml_relocated(written)) ?: gn_yaml_resolve_path(r->diag, written);

	return gn_arena_copy(r->arena, path, strlen(path));
}

bool gn_yaml_read_named(struct gn_yaml_reader *r, const struct gn_yaml *named, const char *path, size_t max,
			char **ret_text, size_t *ret_size)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = NULL;
	struct stat st;
	/* Reading a pipe or a device could block forever. */
	int error = stat(path, &st) ? errno : S_ISREG(st.st_mode) ? 0 : EINVAL;

	if (!error && !(f = fopen(path, "re")))
		error = errno;
	if (!error)
		error = -gn_text_slurp(f, max, ret_text, ret_size);
	if (error == ENOMEM)
		r->diag->no_memory = true;
	else if (error == EFBIG)
		gn_diag_error(r->diag, named->loc, "file \"%s\" is larger than the limit of %zu bytes", path,
			      max);
	else if (error)
		gn_diag_error(r->diag, named->loc, "cannot read \"%s\": %s", path,
			      error == EINVAL ? "not a regular file" : strerror(error));
	return !error;
}

FILE *gn_yaml_open_named(struct gn_yaml_reader *r, const struct gn_yaml *named, const char *path, size_t max,
			 char **ret_text)
{
	size_t n = 0;

	if (!gn_yaml_read_named(r, named, path, max, ret_text, &n))
		return NULL;
	FILE *text = fmemopen(*ret_text, n, "r");

	if (!text)
		gn_out_of_memory();
	return text;
}
