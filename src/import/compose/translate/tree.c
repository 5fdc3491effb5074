/* SPDX-License-Identifier: MIT */
/* Accesses YAML trees by dotted paths for the translation of a Compose model. A new value takes the location
 * of the value that it is derived from. */
#include <string.h>

#include "import/compose/translate/internal.h"

struct gn_yaml *gn_tree_child(const struct gn_yaml *map, const char *key)
{
	return map && map->kind == GN_YAML_MAP ? gn_yaml_get(map, key) : NULL;
}

struct gn_yaml *gn_tree_get(const struct gn_yaml *map, const char *path)
{
	const size_t n = strcspn(path, ".");

	GN_EACH (y, map)
		if (y->key && !strncmp(y->key, path, n) && !y->key[n])
			return path[n] ? gn_tree_get(y, path + n + 1) : y;
	return NULL;
}

const char *gn_tree_text(const struct gn_yaml *map, const char *path)
{
	const struct gn_yaml *y = gn_tree_get(map, path);

	return y && y->kind == GN_YAML_SCALAR ? y->text : "";
}

bool gn_tree_is(const struct gn_yaml *map, const char *path, const char *text)
{
	return !strcmp(gn_tree_text(map, path), text);
}

struct gn_yaml *gn_tree_new(struct gn_translation *t, enum gn_yaml_kind kind, const struct gn_yaml *from)
{
	if (!from)
		return NULL;
	struct gn_yaml *y = gn_yaml_new(t->reader->arena, kind, NULL, from->loc);

	if (from->key)
		y->key_loc = from->key_loc;
	return y;
}

struct gn_yaml *gn_tree_scalar(struct gn_translation *t, const char *text, const struct gn_yaml *from)
{
	struct gn_yaml *y = gn_tree_new(t, GN_YAML_SCALAR, from);

	if (y) {
		y->text = text;
		y->quoted = gn_yaml_is_null(y) || strchr(text, ':');
	}
	return y;
}

struct gn_yaml *gn_tree_copy(struct gn_translation *t, const struct gn_yaml *from)
{
	if (!from || from->kind == GN_YAML_SCALAR)
		return from ? gn_tree_scalar(t, from->text, from) : NULL;
	struct gn_yaml *y = gn_tree_new(t, from->kind, from);

	GN_EACH (child, from) {
		if (gn_yaml_is_null(child))
			continue;
		gn_yaml_append(y, gn_tree_copy(t, child));
		y->last->key = child->key;
	}
	return y;
}

struct gn_yaml *gn_tree_attach(struct gn_yaml *parent, const char *key, struct gn_yaml *value)
{
	if (!parent || !value)
		return NULL;
	value->key = key;
	return gn_yaml_add(parent, value);
}

struct gn_yaml *gn_tree_put(struct gn_translation *t, struct gn_yaml *map, const char *path,
			    struct gn_yaml *value)
{
	const char *dot = strrchr(path, '.');

	if (dot && value)
		map = gn_tree_open(t, map, GN_TREE_FORMAT(t, "%.*s", (int)(dot - path), path), GN_YAML_MAP,
				   value);
	return gn_tree_attach(map, dot ? dot + 1 : path, value);
}

void gn_tree_set(struct gn_translation *t, struct gn_yaml *map, const char *path, const char *text,
		 const struct gn_yaml *from)
{
	gn_tree_put(t, map, path, gn_tree_scalar(t, text, from));
}

struct gn_yaml *gn_tree_open(struct gn_translation *t, struct gn_yaml *map, const char *path,
			     enum gn_yaml_kind kind, const struct gn_yaml *from)
{
	struct gn_yaml *y = gn_tree_get(map, path);

	return y && y->kind == kind ? y : gn_tree_put(t, map, path, gn_tree_new(t, kind, from));
}

void gn_tree_add(struct gn_translation *t, struct gn_yaml *map, const char *path, const char *text,
		 const struct gn_yaml *from)
{
	struct gn_yaml *list = gn_tree_open(t, map, path, GN_YAML_LIST, from);

	GN_EACH (y, list)
		if (y->text && !strcmp(y->text, text))
			return;
	gn_tree_attach(list, NULL, gn_tree_scalar(t, text, from));
}
