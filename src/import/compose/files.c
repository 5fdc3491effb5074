/* SPDX-License-Identifier: MIT */
/* The Compose loader's access to files: resolves the paths that a project names, and reads the files within
 * the loader's limits. */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "import/compose/loader.h"
#include "util/text.h"

/* Move the heap-allocated @text into the arena. */
static const char *keep(struct gn_model_loader *l, struct gn_location at, char *text, size_t n)
{
	const char *copy = gn_arena_copy(l->reader->arena, text, n);

	free(text);
	gn_model_spend(l, at, n, 0);
	return copy;
}

const char *gn_model_clean(struct gn_model_loader *l, struct gn_location at, const char *path)
{
	char *clean = gn_path_in_root("", path);

	return keep(l, at, clean, strlen(clean));
}

const char *gn_model_directory(struct gn_model_loader *l, struct gn_location at, const char *path)
{
	return gn_model_clean(l, at, gn_model_format(l, at, "%s/..", path));
}

const char *gn_model_path(const struct gn_model_scope *s, struct gn_location at, const char *path)
{
	struct gn_model_loader *l = s->loader;
	const bool in_home = *path == '~';

	if (in_home && !l->home)
		gn_model_fail(l, at, "cannot expand the ~ in \"%.200s\", because HOME is not set", path);
	if (*path == '/' || !*path)
		return path;
	return gn_model_clean(
		l, at, gn_model_format(l, at, "%s/%s", in_home ? l->home : s->directory, path + in_home));
}

/* A file that cannot be examined counts as existing, so that reading it reports the reason. */
bool gn_model_exists(const struct gn_model_loader *l, const char *path)
{
	struct stat st;

	return l->reads_files &&
	       (stat(path, &st) ? errno != ENOENT && errno != ENOTDIR : !S_ISDIR(st.st_mode));
}

int gn_model_read_regular(const char *path, size_t max, char **ret, size_t *ret_n)
{
	struct stat st;

	if (stat(path, &st))
		return errno;
	if (!S_ISREG(st.st_mode) && strcmp(path, "/dev/null"))
		return EINVAL;
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	GN_CLEANUP(gn_fclose_p) FILE *f = fd < 0 ? NULL : fdopen(fd, "r");

	if (!f)
		return errno;
	gn_steal_fd(&fd);
	return -gn_text_slurp(f, max, ret, ret_n);
}

const char *gn_model_read(struct gn_model_loader *l, struct gn_location at, const char *path,
			  uint32_t *ret_source)
{
	char *contents = NULL;
	size_t n = 0;

	if (!l->reads_files)
		gn_model_fail(l, at, "cannot read \"%s\" because file access is disabled", path);
	if (++l->n_files > GN_MODEL_FILES)
		gn_model_fail(l, at, "the project reads more than %d files", GN_MODEL_FILES);
	const int error = gn_model_read_regular(path, l->file_bytes, &contents, &n);

	if (error)
		free(contents); /* it remains if the conversion from UTF-16 fails */
	if (error == EFBIG)
		gn_model_fail(l, at, "file \"%s\" is larger than the limit of %zu bytes", path,
			      l->file_bytes);
	if (error)
		gn_model_fail(l, at, "cannot read \"%s\": %s%s", path,
			      error == EINVAL ? "not a regular file" : strerror(error),
			      error == EACCES && l->under_sudo ? "; pass --trust to read it as root" : "");
	const char *text = keep(l, at, contents, n);

	if (strlen(text) != n)
		gn_model_fail(l, at, "cannot read \"%s\": not a text file", path);
	*ret_source = gn_diag_add_source(l->reader->diag, path);
	return text;
}
