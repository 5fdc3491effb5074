/* SPDX-License-Identifier: MIT */
/* The basic operations on a YAML tree: creating, linking, removing and inspecting nodes. */
#include "config/yaml.h"

#include <string.h>

struct gn_yaml *gn_yaml_new(struct gn_arena *arena, enum gn_yaml_kind kind, const char *key,
			    struct gn_location at)
{
	struct gn_yaml *y = gn_arena_alloc(arena, sizeof(*y));

	*y = (struct gn_yaml){ .kind = kind, .key = key, .loc = at, .key_loc = at };
	return y;
}

struct gn_yaml *gn_yaml_scalar(struct gn_yaml_reader *r, const char *key, const char *text,
			       struct gn_location at)
{
	struct gn_yaml *y = gn_yaml_new(r->arena, GN_YAML_SCALAR,
					key ? gn_arena_copy(r->arena, key, strlen(key)) : NULL, at);

	y->text = gn_arena_copy(r->arena, text, strlen(text));
	return y;
}

struct gn_yaml *gn_yaml_add(struct gn_yaml *parent, struct gn_yaml *child)
{
	if (child->key)
		gn_yaml_put(parent, child);
	else
		gn_yaml_append(parent, child);
	return child;
}

void gn_yaml_append(struct gn_yaml *parent, struct gn_yaml *child)
{
	child->next = NULL;
	if (parent->last)
		parent->last->next = child;
	else
		parent->first = child;
	parent->last = child;
	parent->n++;
}

void gn_yaml_put(struct gn_yaml *map, struct gn_yaml *value)
{
	for (struct gn_yaml **link = &map->first; *link; link = &(*link)->next) {
		struct gn_yaml *old = *link;

		if (strcmp(old->key, value->key))
			continue;
		value->next = old->next;
		*link = value;
		if (map->last == old)
			map->last = value;
		return;
	}
	gn_yaml_append(map, value);
}

void gn_yaml_remove(struct gn_yaml *map, const struct gn_yaml *child)
{
	struct gn_yaml *before = NULL;

	for (struct gn_yaml *y = map->first; y != child; y = y->next)
		before = y;
	if (before)
		before->next = child->next;
	else
		map->first = child->next;
	if (map->last == child)
		map->last = before;
	map->n--;
}

struct gn_yaml *gn_yaml_get(const struct gn_yaml *map, const char *key)
{
	for (struct gn_yaml *y = map->first; y; y = y->next) {
		if (!strcmp(y->key, key))
			return y;
	}
	return NULL;
}

bool gn_yaml_is_null(const struct gn_yaml *y)
{
	return y->kind == GN_YAML_SCALAR && !y->quoted &&
	       (!*y->text || !strcmp(y->text, "~") || !strcmp(y->text, "null") || !strcmp(y->text, "Null") ||
		!strcmp(y->text, "NULL"));
}
