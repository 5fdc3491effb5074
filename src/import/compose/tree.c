/* SPDX-License-Identifier: MIT */
/*
 * The basic operations of the Compose loader: resolving paths, reading files and building the model's tree.
 */
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>

#include "import/compose/loader.h"
#include "util/text.h"

/* Operations on the model's tree that are charged to the loader's budgets. */

void gn_model_fail(struct gn_model_loader *l, struct gn_location at, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	gn_diag_error(l->reader->diag, at, "%s", text);
	longjmp(l->abort, 1);
}

void gn_model_spend(struct gn_model_loader *l, struct gn_location at, size_t bytes, size_t steps)
{
	if (bytes > l->bytes_left || steps > l->steps_left)
		gn_model_fail(l, at,
			      "the project is too large once its aliases, variables and files are expanded");
	l->bytes_left -= bytes;
	l->steps_left -= steps;
}

void *gn_model_alloc(struct gn_model_loader *l, struct gn_location at, size_t size)
{
	gn_model_spend(l, at, size, 0);
	return gn_arena_alloc(l->reader->arena, size);
}

char *gn_model_format(struct gn_model_loader *l, struct gn_location at, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	const size_t size = (size_t)vsnprintf(NULL, 0, fmt, ap) + 1;

	va_end(ap);
	char *text = gn_model_alloc(l, at, size);

	va_start(ap, fmt);
	vsnprintf(text, size, fmt, ap);
	va_end(ap);
	return text;
}

char *gn_model_slice(struct gn_model_loader *l, struct gn_location at, const char *text, size_t n)
{
	return memcpy(gn_model_alloc(l, at, n + 1), text, n);
}

struct gn_yaml *gn_model_node(struct gn_model_loader *l, enum gn_yaml_kind kind, struct gn_location at)
{
	gn_model_spend(l, at, sizeof(struct gn_yaml), 0);
	return gn_yaml_new(l->reader->arena, kind, NULL, at);
}

struct gn_yaml *gn_model_get(struct gn_model_loader *l, const struct gn_yaml *map, const char *key)
{
	if (!map || map->kind != GN_YAML_MAP)
		return NULL;
	gn_model_spend(l, map->loc, 0, map->n);
	return gn_yaml_get(map, key);
}

const char *gn_model_text(struct gn_model_loader *l, const struct gn_yaml *map, const char *key,
			  const char *fallback)
{
	const struct gn_yaml *y = gn_model_get(l, map, key);

	return y && y->text && !gn_yaml_is_null(y) ? y->text : fallback;
}

struct gn_yaml *gn_model_take(struct gn_model_loader *l, struct gn_yaml *map, const char *key)
{
	struct gn_yaml *y = gn_model_get(l, map, key);

	if (y)
		gn_yaml_remove(map, y);
	return y;
}

struct gn_yaml *gn_model_put(struct gn_model_loader *l, struct gn_yaml *parent, const char *key,
			     struct gn_yaml *y)
{
	y->key = key;
	gn_model_spend(l, y->loc, 0, key ? parent->n : 0);
	return gn_yaml_add(parent, y);
}

struct gn_yaml *gn_model_set(struct gn_model_loader *l, struct gn_yaml *parent, const char *key,
			     const char *text)
{
	struct gn_yaml *y = gn_model_node(l, GN_YAML_SCALAR, parent->loc);

	y->text = text ? text : "null";
	y->quoted = text;
	return gn_model_put(l, parent, key, y);
}

struct gn_yaml *gn_model_open(struct gn_model_loader *l, struct gn_yaml *parent, const char *key)
{
	struct gn_yaml *y = gn_model_get(l, parent, key);

	return y && y->kind == GN_YAML_MAP
		       ? y
		       : gn_model_put(l, parent, key, gn_model_node(l, GN_YAML_MAP, parent->loc));
}

struct gn_yaml *gn_model_become(struct gn_model_loader *l, struct gn_yaml *y, enum gn_yaml_kind kind)
{
	struct gn_yaml *old = gn_model_node(l, kind, y->loc);

	*old = *y;
	old->tag = GN_YAML_UNTAGGED;
	*y = (struct gn_yaml){ .kind = kind,
			       .next = y->next,
			       .key = y->key,
			       .loc = y->loc,
			       .key_loc = y->key_loc,
			       .tag = y->tag };
	return old;
}

struct gn_yaml *gn_model_copy(struct gn_model_loader *l, const struct gn_yaml *y)
{
	struct gn_yaml *copy = gn_model_node(l, y->kind, y->loc);

	gn_model_spend(l, y->loc, (y->text ? strlen(y->text) : 0) + (y->key ? strlen(y->key) : 0), 0);
	copy->key = y->key;
	copy->key_loc = y->key_loc;
	copy->text = y->text;
	copy->quoted = y->quoted;
	copy->block = y->block;
	GN_EACH (child, y) {
		if (child->tag != GN_YAML_RESET)
			gn_yaml_append(copy, gn_model_copy(l, child));
	}
	return copy;
}

bool gn_model_equal(struct gn_model_loader *l, const struct gn_yaml *a, const struct gn_yaml *b)
{
	if (!b || a->kind != b->kind || a->n != b->n)
		return false;
	if (a->kind == GN_YAML_SCALAR)
		return a->quoted == b->quoted && !strcmp(a->text, b->text);
	for (const struct gn_yaml *x = a->first, *y = b->first; x && y; x = x->next, y = y->next) {
		if (!gn_model_equal(l, x, a->kind == GN_YAML_MAP ? gn_model_get(l, b, x->key) : y))
			return false;
	}
	return true;
}

/* Resolves the paths in Compose files, and reads the files that they name. */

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
